/* A human-readable diff of two schema texts. */
#ifndef SCHEMA_DIFFERENCE_H
#define SCHEMA_DIFFERENCE_H

#include "base/arena.h"
#include "base/json.h"

/* What comparisons need to know about a Protobuf text. */
struct protobuf_summary {
    struct slice normal; /* schema_normal */
    uint64_t options;    /* schema_custom_options */
};
struct protobuf_summary *schema_summarize_protobuf(struct slice text, struct arena *a);

/* Writes at most `most` lines as strings into the open JSON array. Returns the number of
 * differences; a result of `most` or more is only a lower bound. `parsed` has what is already
 * known about old and now; it, and each of its items, may be NULL. Without `w`, it only counts. */
size_t schema_difference(struct slice old, struct slice now,
                         const struct protobuf_summary *const *parsed, size_t most,
                         struct json_writer *w);

#endif
