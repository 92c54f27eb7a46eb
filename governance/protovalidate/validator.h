/* A compiled validator. Internal to the module. */
#ifndef PROTOVALIDATE_VALIDATOR_H
#define PROTOVALIDATE_VALIDATOR_H

#include "base/map.h"
#include "protobuf/cursor.h"
#include "protobuf/internal.h"
#include "protovalidate/protovalidate.h"

enum { PV_THIS, PV_NOW, PV_RULES, PV_RULE, PV_VARIABLES };

/* Numbered as in validate.proto. */
enum pv_ignore { PV_IGNORE_UNSET, PV_IGNORE_ZERO, PV_IGNORE_DEFAULT, PV_IGNORE_ALWAYS };

/* It fails if its result is false, or a string that is not empty. */
struct pv_rule {
    struct cel_program *program;
    const char *id, *message;
    bool custom; /* its result may quote the record */
    bool reads_now;
    struct pv_rule *next;  /* for the same value */
    struct pv_rule *older; /* in the list of all rules */
};

/* What applies to a message, a field, or an item, key or value in a field. */
struct pv_value {
    struct pv_rule *first, *last;
    const struct proto_enum *defined; /* for enum.defined_only */
    enum pv_ignore ignore;
    bool is_message; /* on the wire; a wrapper is a scalar in expressions */
};

/* Shared by the fields that have the same type and options. */
struct pv_field_rules {
    struct pv_value whole, key, item;
    bool required, sets_ignore;
};

struct pv_field {
    const struct cel_field *field;
    const struct pv_field_rules *rules;
    struct pv_message *owner;
    struct pv_message *held;      /* the message to descend into, or NULL */
    struct pv_field *next_holder; /* of the same message */
    bool skips_unset;
    bool has_items; /* that must be visited */
};

/* At most one of the fields may be set. */
struct pv_oneof {
    struct slice name; /* empty unless it is declared with `oneof` */
    const char *names; /* of the fields, for messages */
    uint32_t *index;
    uint32_t n;
    bool required;
};

struct pv_message {
    const struct cel_type *type;
    struct pv_value whole;
    struct pv_oneof *oneof;
    struct pv_field *field; /* those with something to check */
    uint32_t oneofs_n, fields_n;
    bool has_rules; /* directly or in a message that it holds */
    struct pv_field *holders;
    struct pv_message *next, *next_marked; /* the compiler's queues */
};

struct protovalidate {
    struct arena arena;
    const struct proto_message *root;
    struct pv_message *first; /* the root's */
    struct map messages;      /* by full name */
    struct pv_rule *rules;
    bool reads_now;
};

/* Whether the field meets its rules whenever it is unset. False if the budget is exhausted. */
bool pv_accepts_unset(const struct pv_field *f, struct cel_run *run);

static inline bool pv_value_has_rules(const struct pv_value *v)
{
    return v->first || v->defined;
}

#endif
