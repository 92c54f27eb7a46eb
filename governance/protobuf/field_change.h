/* Implements schema/field_change.h for Protobuf. */
#ifndef PROTOBUF_FIELD_CHANGE_H
#define PROTOBUF_FIELD_CHANGE_H

#include "base/field_change.h"

struct proto_message;

void proto_compare_fields(const struct proto_message *older, const struct proto_message *newer,
                          struct field_conditions conditions, struct field_change *field, size_t n);

#endif
