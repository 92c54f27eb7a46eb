/* Implements schema/field_path.h for this format. */
#ifndef JSON_FIELD_PATH_H
#define JSON_FIELD_PATH_H

#include "json/program.h"

struct field_match;

bool json_path_may_match(const struct json_program *program, struct slice schema_text,
                         struct slice pointer, const struct field_match *match);

#endif
