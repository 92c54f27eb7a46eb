/* Searches for records that show the conflicts between two schemas. They are made from the schemas
 * alone, and have only members that the writer's schema declares. */
#ifndef SCHEMA_COUNTEREXAMPLE_H
#define SCHEMA_COUNTEREXAMPLE_H

#include "base/generation.h"
#include "schema/schema.h"

enum { COUNTEREXAMPLE_STEPS = 5 * GENERATION_STEPS }; /* for all searches of one request */

/* Everything is borrowed. */
struct counterexample_query {
    const struct schema *reader, *writer;
    const struct schema_conflict *conflict; /* those of comparing the two in this direction */
    size_t conflicts_n;
    bool by_position; /* they come from schema_takes, and not from schema_reads */
    bool is_unframed; /* Avro: the reader lacks the writer's schema, whatever found the conflicts */
};

/* Fills in one element of `out` for each conflict, or a single one if there is no conflict. If no
 * conflict has a record of its own, the first element gets any that the reader rejects. The caller
 * frees each `json`. It reduces *steps by the work, and does nothing once that is negative. */
void schema_find_counterexamples(const struct counterexample_query *q, int64_t *steps,
                                 struct counterexample *out);

#endif
