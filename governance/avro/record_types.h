/* Implements schema/record_types.h for Avro. */
#ifndef AVRO_RECORD_TYPES_H
#define AVRO_RECORD_TYPES_H

#include "avro/avro.h"

/* A union lists types only if all its branches are records. */
struct slice avro_listed_type(const struct avro_schema *list, size_t i);
struct slice avro_own_type(const struct avro_schema *s); /* SLICE_NULL: it is not a record */

typedef bool avro_comparison(const struct avro_schema *reader, const struct avro_schema *writer);
avro_comparison avro_type_is_same, avro_type_is_read;
/* Compares the writer's record with the list's record of that name. */
bool avro_type_fits(const struct avro_schema *list, const struct avro_schema *writer,
                    avro_comparison *fits);

/* inline.c: as avro_inline, with each named type that `newer` has in newer's definition. */
bool avro_inline_replacing(const struct avro_schema *s, const struct avro_schema *newer,
                           struct bytes *out);

#endif
