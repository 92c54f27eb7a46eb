/* Fetches from the admin API what is needed to show a topic's records: the contract, the schemas
 * that values name, and the keys of signatures. Each is fetched once. */
#ifndef COMMANDS_SOURCES_H
#define COMMANDS_SOURCES_H

#include "commands/records/schema_cache.h"
#include "events/shown_key.h"
#include "policy/contract.h"

struct signer_key {
    char kid[SIGN_PROTECTED_MAX_BYTES];
    struct producer_key key;
    bool known;
};

struct sources {
    struct named named;
    struct bytes path, response; /* of the request for the topic */
    struct document *document;   /* the contract, owned; NULL: none */
    uint64_t key_identity;       /* named_identity of its key schema; 0: not yet computed */
    struct signer_key *key;      /* owned */
    size_t keys_n, keys_cap;
};

/* Prepares *v with the topic's contract. With may_lack, a missing topic is not an error (a
 * quarantine can outlive its topic). Returns 0, or an exit code after printing a message. Call
 * sources_close in either case. */
int sources_open(struct sources *s, struct values *v, const struct cli *c, struct slice topic,
                 bool may_lack);
/* Fetches the contract again if records cannot be decoded without it. A failure changes nothing. */
void sources_refresh(struct sources *s, struct values *v);
/* The schema's ID is known only if `key` has it in its prefix. */
struct key_rules sources_key_rules(struct sources *s, const struct values *v, struct slice key);
/* Finds how a version of the topic's schema (0: the latest) is identified in a record. Returns its
 * number, or 0. */
int64_t sources_find_version(struct sources *s, const char *topic, bool is_key, int64_t version,
                             struct frame_name *name);
/* The same for the contract's schema. Returns 0, or an exit code after printing a message. */
int sources_find_current(struct sources *s, const char *topic, bool is_key,
                         struct frame_name *name);
void sources_close(struct sources *s, struct values *v);
const struct producer_key *sources_find_key(void *arg, const char *kid); /* a signer_find_key */

#endif
