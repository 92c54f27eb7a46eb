/* What a schema of any format allows at one place of a value. */
#ifndef SCHEMA_PLACE_H
#define SCHEMA_PLACE_H

#include "base/json.h"
#include "base/value_place.h"
#include "schema/schema.h"

struct schema_places {
    const struct schema *schema;
    struct json_doc doc;      /* of a JSON Schema */
    struct json_places *json; /* or NULL */
    struct arena arena;
};

/* `s` was compiled from `text`. Both are borrowed until schema_places_close, and *p must not move.
 */
void schema_places_open(struct schema_places *p, const struct schema *s, struct slice text);
/* `places` is a struct schema_places. */
struct value_place schema_places_find(const void *places, struct place_path path);
void schema_places_close(struct schema_places *p);

#endif
