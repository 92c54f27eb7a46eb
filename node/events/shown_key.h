/* Compaction and partitioning compare the bytes of keys, but decoded JSON does not determine them.
 * These functions show a key so that a script can send it again, and recognize it when it does. */
#ifndef EVENTS_SHOWN_KEY_H
#define EVENTS_SHOWN_KEY_H

#include "events/value.h"
#include "policy/contract.h"

/* How a topic converts the keys that it is sent. The pointers are borrowed, and may be NULL. */
struct key_rules {
    const struct contract *contract;
    const struct schema *schema;
    int32_t schema_id; /* that a converted key gets in its prefix; 0: unknown */
};

struct shown_key {
    enum shown kind;
    struct slice text;
    bool is_changed;  /* this very text would be stored as other bytes */
    bool needs_bytes; /* the decoded key would be, at least after a script has parsed it */
};

/* `kind` and `text` are the result of values_show for the key `stored`. The result borrows `text`,
 * or is in the arena. */
struct shown_key shown_key_of(struct key_rules rules, struct slice stored, enum shown kind,
                              struct slice text, struct arena *a);
/* Writes the member "key", or "key_base64", or both. */
void shown_key_put(struct json_writer *w, struct shown_key key, struct slice stored);

/* Is `json` a string that holds the JSON object or array which is stored, after any prefix? */
bool shown_key_spells(struct slice json, struct slice stored);
/* Could the topic of `v` have shown the record's key as `json`, before a script parsed it and wrote
 * it again? If not, the script has changed the key, or the topic has another format. */
bool shown_key_matches(struct values *v, const struct sign_record *r, struct slice json);

#endif
