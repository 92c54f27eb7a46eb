/* Implements schema/cursor.h for this format, with the shapes of its JSON Schema. */
#ifndef MSGPACK_CURSOR_H
#define MSGPACK_CURSOR_H

#include "json/cursor.h"

extern const struct json_syntax msgpack_syntax;

/* Some libraries read a binary key as the string with the same bytes. If the valid *value has such
 * keys in UTF-8, replaces it with a copy in the arena, in which they are strings. False: that
 * gives a map a duplicate key, and *value must not be read. */
bool msgpack_keys_to_strings(struct slice *value, struct arena *a);

#endif
