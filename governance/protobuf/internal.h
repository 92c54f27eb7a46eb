/* The tables of a compiled schema. Only this module and protovalidate read them. */
#ifndef PROTOBUF_INTERNAL_H
#define PROTOBUF_INTERNAL_H

#include "base/arena.h"
#include "protobuf/limits.h"
#include "protobuf/protobuf.h"

/* Numbered as in descriptor.proto. */
enum proto_type {
    PROTO_DOUBLE = 1,
    PROTO_FLOAT,
    PROTO_INT64,
    PROTO_UINT64,
    PROTO_INT32,
    PROTO_FIXED64,
    PROTO_FIXED32,
    PROTO_BOOL,
    PROTO_STRING,
    PROTO_GROUP,
    PROTO_MESSAGE,
    PROTO_BYTES,
    PROTO_UINT32,
    PROTO_ENUM,
    PROTO_SFIXED32,
    PROTO_SFIXED64,
    PROTO_SINT32,
    PROTO_SINT64,
    PROTO_TYPES,
};

/* Well-known types, which have a special JSON form. */
enum proto_known {
    KNOWN_NONE,
    KNOWN_ANY,
    KNOWN_TIMESTAMP,
    KNOWN_DURATION,
    KNOWN_FIELD_MASK,
    KNOWN_STRUCT,
    KNOWN_VALUE,
    KNOWN_LIST,
    KNOWN_WRAPPER,
};

/* An entry of a sorted list for lookup by name. */
struct proto_name {
    struct slice name;
    uint32_t index;
};

struct proto_range {
    int64_t from, to; /* inclusive */
};

struct proto_symbol {
    struct slice name;
    int32_t number;
    bool is_redacted; /* it has the option debug_redact */
};

struct proto_enum {
    struct slice name;           /* with its package, like all full names: "shop.v1.Order.State" */
    struct proto_symbol *symbol; /* sorted by number, then by declaration order */
    uint32_t n;
    struct proto_name *by_name;
    bool closed;             /* as in proto2: other numbers are invalid */
    bool dense;              /* the numbers are consecutive from symbol[0].number */
    struct slice options;    /* an encoded EnumOptions */
    struct proto_enum *next; /* in the schema's list */

    struct slice symbol_options; /* the encoded EnumValueOptions of all symbols, concatenated */
};

struct proto_field {
    struct slice name;     /* for an extension: "[shop.v1.gift]" */
    struct slice json;     /* its name in JSON */
    struct slice standard; /* its declared default, as in a descriptor; empty: none */
    uint32_t number;
    uint32_t oneof; /* from 1; 0: not in a oneof */
    uint32_t bit;   /* its index among the required fields */
    uint8_t type;   /* enum proto_type */
    uint8_t wire;   /* enum wire_kind of one item */
    bool repeated;  /* maps too */
    bool packs;     /* its items may be packed */
    bool required;
    bool text;     /* must be UTF-8 */
    bool presence; /* a zero value differs from an absent one */
    bool packed;   /* is written packed */
    const struct proto_message *message;
    const struct proto_enum *symbols;
    struct slice options; /* an encoded FieldOptions */
};

struct proto_message {
    struct proto_schema *schema;
    struct slice name;
    uint32_t local;            /* offset in name after the main file's package */
    bool imported;             /* if so, its full name is shown */
    struct proto_field *field; /* sorted by number */
    uint32_t n;
    const struct proto_field **near; /* indexed by field number, below near_n */
    uint32_t near_n;
    uint32_t required_n;
    struct proto_name *by_name; /* the fields' declared names and JSON names */
    uint32_t by_name_n;
    bool has_shared_name; /* the JSON name of a field is also a name of another */
    struct slice *oneof;
    uint32_t oneofs_n;
    struct proto_range *open, *reserved; /* extension numbers; numbers of removed fields */
    uint32_t open_n, reserved_n;
    struct slice *reserved_name;
    uint32_t reserved_names_n;
    struct proto_message **inner; /* in declaration order, which message indexes use */
    uint32_t inner_n;
    bool entry;    /* is a map entry */
    bool held;     /* is the type of some field */
    uint8_t known; /* enum proto_known */

    struct slice options;        /* an encoded MessageOptions */
    struct slice *oneof_options; /* an encoded OneofOptions for each oneof */
};

struct proto_schema {
    struct arena arena;         /* owns everything */
    struct proto_message **top; /* of the main file, in declaration order */
    uint32_t top_n;
    struct proto_message **message; /* all messages, sorted by name */
    uint32_t messages_n;
    struct proto_enum *enums; /* the first of all */
    const struct proto_message *root;
    bool named;        /* the contract's type names the root */
    bool unknown;      /* unknown fields and enum values are accepted */
    bool lists_types;  /* as in schema_options */
    bool is_type_list; /* the root is not named, and is only a oneof of messages */
    struct slice warning;
    uint64_t digest, custom_options; /* of all declarations; of custom options only */
    struct slice package;            /* of the main file */
};

extern const char *const proto_type_names[PROTO_TYPES];
/* NULL: the message has no field of this number. */
const struct proto_field *proto_field_far(const struct proto_message *m, uint32_t number);
static inline const struct proto_field *proto_field_at(const struct proto_message *m,
                                                       uint32_t number)
{
    return number < m->near_n ? m->near[number] : proto_field_far(m, number);
}
/* Returns UINT32_MAX if the name is not found. */
uint32_t proto_find_name(const struct proto_name *list, uint32_t n, struct slice name);
const struct proto_symbol *proto_symbol_at(const struct proto_enum *e, int32_t number);
const struct proto_message *proto_find_message(const struct proto_schema *s, struct slice name);
bool proto_in_ranges(const struct proto_range *range, uint32_t n, int64_t number);
/* Appends a location in the schema, such as "/Order/lines". The field may be NULL. */
void proto_place(const struct proto_message *m, const struct proto_field *f, struct bytes *out);

/* tables.c: builds the tables from a FileDescriptorSet. */
struct proto_schema *proto_tables(struct slice set);
/* likeness.c: computes the digests from the same set. */
void proto_set_digests(struct proto_schema *s, struct slice set);

#endif
