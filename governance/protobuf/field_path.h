/* Implements schema/field_path.h for this format. */
#ifndef PROTOBUF_FIELD_PATH_H
#define PROTOBUF_FIELD_PATH_H

#include "protobuf/protobuf.h"

struct field_match;

bool proto_path_may_match(const struct proto_message *m, struct slice pointer,
                          const struct field_match *match);
bool proto_path_step(const struct proto_message **m, struct slice name, struct slice *shown);

#endif
