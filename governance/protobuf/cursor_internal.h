/* How each message and field is read. cursor_types.c builds these tables, and cursor.c uses them.
 */
#ifndef PROTOBUF_CURSOR_INTERNAL_H
#define PROTOBUF_CURSOR_INTERNAL_H

#include "cel/lazy.h"
#include "protobuf/cursor.h"
#include "protobuf/internal.h"

enum proto_view {
    VIEW_MESSAGE,
    VIEW_ONLY_FIELD, /* a wrapper, Struct or ListValue */
    VIEW_VALUE,
    VIEW_TIMESTAMP,
    VIEW_DURATION,
    VIEW_SCALED_DECIMAL,
    VIEW_TEXT_DECIMAL,
    VIEW_DATE,
    VIEW_TIME_OF_DAY,
};

struct proto_view_type {
    struct cel_type type;
    enum proto_view view;
    const struct proto_class *of;
};

struct proto_access {
    const struct proto_field *field;
    const struct proto_class *message;
    const struct cel_lazy_class *collection; /* of a repeated field; its host is this */
    struct cel_value unset;                  /* of a scalar */
    enum cel_kind kind;                      /* of one item */
    bool standard;
};

struct proto_class {
    struct cel_class cls;
    const struct proto_message *message;
    struct proto_access *access; /* parallel to the fields */
    struct proto_view_type as_message, as_value;
};

struct cel_class proto_message_class(const struct cel_type *type);
cel_lazy_next proto_next_element, proto_next_entry;

#endif
