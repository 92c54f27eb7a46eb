/* What a reply reads of its topics' records, and whether that fits their schemas. All results are
 * in the arena. */
#ifndef POLICY_REPLY_FIELDS_H
#define POLICY_REPLY_FIELDS_H

#include "policy/contract.h"

#define REPLY_ALL_HEADERS "headers"

/* The places that `id` and `when` read in reply_topic_at(r, i), each once. They are items of
 * `index`, "value" for all of it, or REPLY_ALL_HEADERS. */
struct name_list reply_places(const struct reply *r, size_t i, struct arena *a);

/* The service's `reads`, to which the topics and the value's fields of its `replies` are added. */
struct producer_reads producer_all_reads(const struct producer *service, struct arena *a);

/* The records of a topic. Everything is borrowed, and NULL if the topic lacks it. */
struct reply_schemas {
    const struct contract *contract; /* with the text of its schemas */
    struct schema *value, *key;
};

enum reply_id_fit {
    REPLY_ID_FITS,       /* also a header, or a whole key */
    REPLY_ID_UNDECLARED, /* no schema says what is there */
    REPLY_ID_WRONG,
};
/* Unless it fits, *why is a clause such as `the schema has no field "id"`. */
enum reply_id_fit reply_id_check(struct slice id, const struct reply_schemas *of, struct arena *a,
                                 const char **why);
/* Why `when` cannot be evaluated for stored records, or NULL. `warnings` may be NULL. */
const char *reply_when_problem(struct slice when, const struct reply_schemas *of, struct arena *a,
                               struct document_errors *warnings);

#endif
