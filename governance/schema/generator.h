/* Generates records from a schema of any format. Each has passed the validator. */
#ifndef SCHEMA_GENERATOR_H
#define SCHEMA_GENERATOR_H

#include "base/generation.h"
#include "schema/schema.h"

/* Zero-initialize. It can be reused. */
struct generated_record {
    struct bytes payload; /* without a framing */
    struct bytes json;    /* the same value, as schema_print writes it */
};

/* The same schema, seed and index always give the same record. Those below GENERATION_EDGE_CASES
 * are edge cases, beginning with the smallest record, and the others are random. A record has only
 * members that the schema declares, unless it cannot be valid otherwise. False: none was found. */
bool schema_generate(const struct schema *s, uint64_t seed, uint64_t index,
                     struct schema_scratch *scratch, struct generated_record *out);
void generated_record_free(struct generated_record *record);

#endif
