/* Files that serializers expect every schema registry to know, and therefore never register:
 * Google's common types (google/type/money.proto, ...) and Confluent's. Protobuf's own files
 * come with libprotobuf. */
#ifndef PROTOBUF_STANDARD_H
#define PROTOBUF_STANDARD_H

#include "base/slice.h"

/* Returns the file's static text, or SLICE_NULL if it is not a standard file. */
struct slice proto_standard_file(struct slice name);

#endif
