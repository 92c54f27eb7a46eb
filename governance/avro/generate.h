/* Makes values from compiled Avro schemas (docs/internals/validation.md). */
#ifndef AVRO_GENERATE_H
#define AVRO_GENERATE_H

#include "base/generation.h"

struct avro_schema;

/* Appends a value in the binary encoding, which the caller validates. False: none was found. */
bool avro_generate(const struct avro_schema *s, struct generation *g, struct bytes *out);

/* Fills in the zeroed *out with a value of `writer` that shows a conflict of avro_preserves or,
 * with by_position, of avro_takes. With by_position or is_unframed, the reader decodes the value
 * without the writer's schema. */
void avro_find_counterexample(const struct avro_schema *reader, const struct avro_schema *writer,
                              const struct schema_conflict *conflict, bool by_position,
                              bool is_unframed, struct generation *g, struct counterexample *out);

#endif
