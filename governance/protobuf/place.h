/* What a Protobuf message allows at one place of a value. */
#ifndef PROTOBUF_PLACE_H
#define PROTOBUF_PLACE_H

#include "base/value_place.h"
#include "protobuf/protobuf.h"

struct value_place proto_find_place(const struct proto_message *m, struct place_path path);

#endif
