/* Writes a corrected value with its frame, and chooses the version of the schema that it names.
 * Internal to this directory. */
#ifndef EVENTS_EXPRESSION_REWRITE_H
#define EVENTS_EXPRESSION_REWRITE_H

#include "events/expression/correction.h"
#include "schema/edit.h"

/* A version of the schema, and how a value names it. */
struct rewrite_target {
    struct schema *schema; /* borrowed; NULL: the value is JSON, or any bytes */
    enum framing framing;
    struct frame_name name;
};

/* Zero-initialize it, and set the first three members. */
struct rewrite {
    const struct contract *contract; /* may be NULL */
    struct rewrite_target current;
    struct schema_scratch *scratch; /* borrowed */

    /* The last result, which is valid until the next call: */
    struct corrected result;
    struct rule_payload payload; /* its schema is borrowed, and may be NULL */

    struct rewrite_version *version; /* of the writers that were seen; owned */
    size_t versions_n, versions_cap;
    struct schema *any_json; /* a reference; NULL: no value has needed it */
    struct schema_editor editor;
    struct bytes value, header;
};

void rewrite_free(struct rewrite *w);

/* These return 0, or ERR_INVALID with a message that does not quote the value. */

/* Changes fields. `stored` is the value as it is stored, and `original` is how it was decoded.
 * `last_parsed` is the JSON that was parsed last, which is often its payload. */
int rewrite_fields(struct rewrite *w, struct slice stored, struct rule_payload original,
                   const struct json_doc *last_parsed, const struct value_edit *edit, size_t n,
                   struct err *err);
/* Writes the edit's result as the whole value. `original` need not have a schema. */
int rewrite_whole(struct rewrite *w, struct rule_payload original, const struct value_edit *edit,
                  struct err *err);

#endif
