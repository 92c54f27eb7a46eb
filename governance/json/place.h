/* What a JSON Schema allows at one place of a value. A member counts as described only if a keyword
 * gives it a schema, and not merely because the object is open. */
#ifndef JSON_PLACE_H
#define JSON_PLACE_H

#include "base/json.h"
#include "base/value_place.h"

/* `schema` is the parsed text of a schema that compiles. */
struct value_place json_find_place(const struct json_doc *schema, struct place_path path);

#endif
