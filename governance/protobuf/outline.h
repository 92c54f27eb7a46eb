/* The fields of a compiled message, for programs that display a schema. */
#ifndef PROTOBUF_OUTLINE_H
#define PROTOBUF_OUTLINE_H

#include "base/arena.h"
#include "protobuf/protobuf.h"

struct proto_outline {
    const char *name;
    const char *type;       /* as in a .proto file: "repeated Line", "map<string, int32>" */
    const char *oneof;      /* "" if the field is in none */
    const char *symbols;    /* of an enum, separated by commas; otherwise "" */
    struct slice enum_name; /* its full name; otherwise empty */
    uint32_t number;
    bool required, repeated, map;
    /* The message type of the field, or of the values of a map. NULL for other types and for
     * well-known ones such as Timestamp. */
    const struct proto_message *message;
};

struct slice proto_message_name(const struct proto_message *m);
/* Describes the i-th field in the order of field numbers, with texts in the arena. Returns false
 * past the last field. */
bool proto_outline(const struct proto_message *m, uint32_t i, struct arena *a,
                   struct proto_outline *out);
/* The index of the field with this name, or the number of fields if there is none. */
uint32_t proto_outline_index(const struct proto_message *m, const char *name);
/* The first top-level message of the main file that is not the type of a field, or else `root`.
 * *candidates receives the number of such messages. */
const struct proto_message *proto_outermost(const struct proto_message *root, size_t *candidates);

#endif
