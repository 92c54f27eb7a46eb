/* Implements schema/cursor.h for this format, with the shapes of its JSON Schema. */
#ifndef MSGPACK_CURSOR_H
#define MSGPACK_CURSOR_H

#include "json/cursor.h"

extern const struct json_syntax msgpack_syntax;

#endif
