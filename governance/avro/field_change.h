/* Implements schema/field_change.h for Avro. */
#ifndef AVRO_FIELD_CHANGE_H
#define AVRO_FIELD_CHANGE_H

#include "base/field_change.h"

struct avro_schema;

void avro_compare_fields(const struct avro_schema *older, const struct avro_schema *newer,
                         struct field_conditions conditions, struct field_change *field, size_t n);

#endif
