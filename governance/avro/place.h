/* What an Avro schema allows at one place of a value. */
#ifndef AVRO_PLACE_H
#define AVRO_PLACE_H

#include "avro/avro.h"
#include "base/value_place.h"

struct value_place avro_find_place(const struct avro_schema *s, struct place_path path);

#endif
