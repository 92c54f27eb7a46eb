/* Implements schema/cursor.h for this format. Values are read as a consumer with this schema reads
 * them, by field number, so the writer's schema is not needed. */
#ifndef PROTOBUF_CURSOR_H
#define PROTOBUF_CURSOR_H

#include "cel/value.h"
#include "protobuf/protobuf.h"

struct proto_types;

/* The types of all messages in the root's schema, in the arena. They borrow the schema. */
const struct proto_types *proto_types_new(const struct proto_message *root, bool standard,
                                          struct arena *a);

/* A message as expressions see it, where a well-known type may be a scalar, a list or a map. */
const struct cel_type *proto_value_type(const struct proto_types *t, const struct proto_message *m);
/* Always a CEL_MESSAGE. Its host is m, and the host of fields[i] is &m->field[i]. */
const struct cel_type *proto_message_type(const struct proto_types *t,
                                          const struct proto_message *m);

/* Implements schema_types_same_field. */
bool proto_same_field(const struct cel_field *a, const struct cel_field *b);

/* The message of another version that has the root's name, or else `writer`, its root. */
const struct proto_message *proto_counterpart(const struct proto_message *root,
                                              const struct proto_message *writer);

/* Reads any bytes as a value of proto_value_type or proto_message_type, given as `type`. A list,
 * map or message changes when it is read, so it cannot be a constant of a program. */
void proto_cursor_read(const struct cel_type *type, struct slice data, struct cel_run *run,
                       struct cel_value *out);

static inline struct cel_value proto_cursor_open(const struct cel_type *type, struct slice data,
                                                 struct cel_run *run)
{
    struct cel_value value;
    proto_cursor_read(type, data, run, &value);
    return value;
}

#endif
