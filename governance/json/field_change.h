/* Implements schema/field_change.h for JSON Schema. */
#ifndef JSON_FIELD_CHANGE_H
#define JSON_FIELD_CHANGE_H

#include "base/field_change.h"

struct json_program;

void json_compare_fields(const struct json_program *older, const struct json_program *newer,
                         struct field_change *field, size_t n);

#endif
