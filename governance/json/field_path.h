/* Implements schema/field_path.h for this format. */
#ifndef JSON_FIELD_PATH_H
#define JSON_FIELD_PATH_H

#include "base/slice.h"

bool json_path_may_match(struct slice schema_text, struct slice pointer, unsigned options);

#endif
