/* The inside of the room: the tables of a schema, shared by its files and by nobody else. */
#ifndef PROTOBUF_INTERNAL_H
#define PROTOBUF_INTERNAL_H

#include "base/arena.h"
#include "protobuf/limits.h"
#include "protobuf/protobuf.h"

/* As descriptor.proto numbers them. */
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

/* Messages that stand in JSON in their own way. */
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

/* Names in order, for whoever looks for one. */
struct proto_name {
    struct slice name;
    uint32_t index;
};

struct proto_range {
    int64_t from, to; /* both are in it */
};

struct proto_symbol {
    struct slice name;
    int32_t number;
};

struct proto_enum {
    struct slice name; /* with its package, as all full names here: "shop.v1.Order.State" */
    struct proto_symbol *symbol; /* by number; of equal ones the first declared comes first */
    uint32_t n;
    struct proto_name *by_name;
    bool closed; /* of proto2: no other numbers */
    bool dense;  /* the numbers are symbol[0].number and on, without a gap */
};

struct proto_field {
    struct slice name; /* of an extension "[shop.v1.gift]" */
    struct slice json; /* its name in JSON */
    uint32_t number;
    uint32_t oneof; /* from 1; 0: in none */
    uint32_t bit;   /* of a required one: its place among these */
    uint8_t type;   /* enum proto_type */
    uint8_t wire;   /* enum wire_kind of one item */
    bool repeated;  /* maps too */
    bool packs;     /* its items may stand in one piece */
    bool required;
    bool text;     /* must be UTF-8 */
    bool presence; /* a zero is not the same as none */
    bool packed;   /* is written in one piece */
    const struct proto_message *message;
    const struct proto_enum *symbols;
};

struct proto_message {
    struct proto_schema *schema;
    struct slice name;
    uint32_t local;            /* where its name goes on behind the text's package */
    bool imported;             /* then it is shown whole */
    struct proto_field *field; /* by number */
    uint32_t n;
    const struct proto_field **near; /* by number, of those below near_n */
    uint32_t near_n;
    uint32_t required_n;
    struct proto_name *by_name; /* of fields: as declared, and as in JSON */
    uint32_t by_name_n;
    struct slice *oneof;
    uint32_t oneofs_n;
    struct proto_range *open, *reserved; /* numbers of extensions; of fields that are gone */
    uint32_t open_n, reserved_n;
    struct slice *reserved_name;
    uint32_t reserved_names_n;
    struct proto_message **inner; /* as declared: the message index of serializers counts them */
    uint32_t inner_n;
    bool entry;    /* of a map */
    bool held;     /* a field has it as its type */
    uint8_t known; /* enum proto_known */
};

struct proto_schema {
    struct arena arena;         /* owns all */
    struct proto_message **top; /* of the text itself, as declared */
    uint32_t top_n;
    struct proto_message **message; /* all, by name */
    uint32_t messages_n;
    const struct proto_message *root;
    bool named;   /* the contract's type names the root */
    bool unknown; /* what the schema does not know is taken */
    struct slice warning;
    uint64_t digest, custom_options; /* of all declarations; of those options alone */
    struct slice package;            /* of the text itself */
};

extern const char *const proto_type_names[PROTO_TYPES];
/* NULL: the message has no field of this number. */
const struct proto_field *proto_field_far(const struct proto_message *m, uint32_t number);
static inline const struct proto_field *proto_field_at(const struct proto_message *m,
                                                       uint32_t number)
{
    return number < m->near_n ? m->near[number] : proto_field_far(m, number);
}
/* UINT32_MAX: there is none. */
uint32_t proto_find_name(const struct proto_name *list, uint32_t n, struct slice name);
const struct proto_symbol *proto_symbol_at(const struct proto_enum *e, int32_t number);
const struct proto_message *proto_find_message(const struct proto_schema *s, struct slice name);
bool proto_in_ranges(const struct proto_range *range, uint32_t n, int64_t number);
/* "/Order/lines": where something stands in the schema; field may be NULL. */
void proto_place(const struct proto_message *m, const struct proto_field *f, struct bytes *out);

/* tables.c: from a FileDescriptorSet. */
struct proto_schema *proto_tables(struct slice set);
/* likeness.c: from the same set. */
void proto_set_digests(struct proto_schema *s, struct slice set);

#endif
