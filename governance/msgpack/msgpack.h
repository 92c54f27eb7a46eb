/* MessagePack (the specification of 2017, with str, bin and timestamps) under a JSON Schema. The
 * room json compiles and runs the schema; this one reads values into what it runs over.
 * docs/reference/schemas-msgpack.md says what stands for what. */
#ifndef MSGPACK_MSGPACK_H
#define MSGPACK_MSGPACK_H

#include "base/record_format.h"

/* The row of this format in schema/schema.c. */
extern const struct record_format msgpack_record_format;

#endif
