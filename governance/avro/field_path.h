/* Implements schema/field_path.h for this format. */
#ifndef AVRO_FIELD_PATH_H
#define AVRO_FIELD_PATH_H

#include "avro/avro.h"

struct field_match;

bool avro_path_may_match(const struct avro_schema *s, struct slice pointer,
                         const struct field_match *match);
bool avro_names_container(const struct avro_schema *s, struct slice name);
struct slice avro_field_alias(const struct avro_schema *s, struct slice name, size_t i);

#endif
