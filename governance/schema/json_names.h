/* Names the types of a JSON Schema for code generators. A name has ASCII letters and digits, and
 * begins with a capital. It is in the arena, and is empty if the text has no letter. */
#ifndef SCHEMA_JSON_NAMES_H
#define SCHEMA_JSON_NAMES_H

#include "base/arena.h"
#include "base/bytes.h"

enum { JSON_NAME_MAX_BYTES = 80 };

/* "order placed" -> "OrderPlaced" */
const char *json_name_from_text(struct slice text, struct arena *a);
/* The key of a definition, which is a path or a URI for a bundled file: "a/money.json" -> "Money"
 */
const char *json_name_from_key(struct slice key, struct arena *a);
/* A contract's type: "com.example.OrderPlaced.v1" -> "OrderPlacedV1" */
const char *json_name_from_type(struct slice type, struct arena *a);
/* Replaces `out` with the alternative to a name that is in use: "ShopMoney" at attempt 1, then
 * "ShopMoney2" and so on. */
void json_name_alternative(const char *prefix, const char *name, size_t attempt, struct bytes *out);

#endif
