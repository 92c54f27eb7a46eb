/* MessagePack (the specification of 2017, with str, bin and timestamps) with a JSON Schema. The
 * json module compiles and runs the schema, and this module reads values into the tape that it
 * validates. docs/reference/schemas-msgpack.md describes the mapping to JSON. */
#ifndef MSGPACK_MSGPACK_H
#define MSGPACK_MSGPACK_H

#include "base/record_format.h"

/* This format's entry in the table in schema/schema.c. */
extern const struct record_format msgpack_record_format;

#endif
