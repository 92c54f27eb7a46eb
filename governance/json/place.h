/* What a JSON Schema allows at one place of a value. A member counts as described only if a keyword
 * gives it a schema, and not merely because the object is open. */
#ifndef JSON_PLACE_H
#define JSON_PLACE_H

#include "base/json.h"
#include "base/value_place.h"

struct json_places;
struct json_program;

/* `schema` is the parsed text of `program`, which may be NULL. Both are borrowed. The result lives
 * in the arena, where searches add to it. Call json_places_free before the arena is freed. */
struct json_places *json_places_index(const struct json_doc *schema,
                                      const struct json_program *program, struct arena *a);
struct value_place json_find_place(struct json_places *places, struct place_path path);
void json_places_free(struct json_places *places); /* NULL is allowed */

#endif
