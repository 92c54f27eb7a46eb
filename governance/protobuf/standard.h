/* Files that serializers take every schema registry to know, and so never register: Google's common
 * types (google/type/money.proto, ...) and Confluent's. Protobuf's own come with libprotobuf. */
#ifndef PROTOBUF_STANDARD_H
#define PROTOBUF_STANDARD_H

#include "base/slice.h"

/* Its text, for ever; SLICE_NULL: it is none of them. */
struct slice proto_standard_file(struct slice name);

#endif
