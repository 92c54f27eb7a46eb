/* The rules of a compiled schema, one for each subschema. */
#ifndef JSON_RULES_H
#define JSON_RULES_H

#include "base/decimal.h"
#include "json/name_index.h"

struct json_program;
struct pattern;

#define RULE_NONE UINT32_MAX

enum type_bit {
    TYPE_NULL = 1,
    TYPE_BOOLEAN = 2,
    TYPE_INTEGER = 4,
    TYPE_NUMBER = 8, /* includes integers */
    TYPE_STRING = 16,
    TYPE_ARRAY = 32,
    TYPE_OBJECT = 64,
    TYPE_ANY = 127,
};

/* A set of constants. Values are nodes of program->constants. */
struct constant {
    struct slice text; /* unescaped, when it is a string */
    uint64_t hash;
    uint32_t node;
};

struct rule_values {
    uint32_t n;
    uint32_t slots; /* 0: linear search; else a power of two */
    uint8_t types;  /* type bits that occur; numbers as TYPE_NUMBER */
    struct constant *list;
    const uint32_t *table;   /* slot -> index + 1 */
    struct name_index texts; /* of the strings, if there are slots */
};

struct bound {
    bool present;
    bool small; /* an integer that fits in 64 bits */
    int64_t small_value;
    struct decimal value;
};

struct rule_number {
    struct bound minimum, maximum, exclusive_minimum, exclusive_maximum;
    bool has_divisor;
    struct decimal divisor;
    uint64_t divisor_digits; /* the divisor is divisor_digits * 10^divisor_power */
    int64_t divisor_power;
};

typedef bool (*format_check)(struct slice s);

struct rule_string {
    uint64_t min_length; /* code points */
    uint64_t max_length; /* UINT64_MAX: none */
    const struct pattern *pattern;
    format_check format;
    const char *format_name;
};

struct property {
    struct slice name;
    uint32_t hash;
    uint32_t rule;     /* RULE_NONE: listed only in "required" */
    uint16_t required; /* 1 or 0 */
    bool has_default;
    uint32_t default_rule; /* the subschema that has it */
};

struct pattern_property {
    const struct pattern *pattern;
    uint32_t rule;
};

struct dependent_required {
    struct slice name;
    struct slice *required;
    uint32_t n;
};

struct rule_object {
    struct property *properties; /* from "properties" and "required" */
    uint32_t properties_n;
    uint32_t required_n;
    struct name_index index; /* of the properties */
    struct pattern_property *patterns;
    uint32_t patterns_n;
    uint32_t additional; /* RULE_NONE: anything */
    uint32_t names;      /* propertyNames */
    uint32_t unevaluated;
    uint32_t min, max;
    struct dependent_required *dependents;
    uint32_t dependents_n;
};

struct rule_array {
    uint32_t *prefix;
    uint32_t prefix_n;
    uint32_t items; /* the rule of the items after the prefix */
    uint32_t contains;
    uint32_t min_contains, max_contains;
    uint32_t unevaluated;
    uint32_t min, max;
    bool unique;
    bool contains_evaluates; /* 2020-12: what contains accepts counts as evaluated */
    bool closed_by_items;    /* "items" follows "prefixItems", else "additionalItems" */
};

enum op_kind { OP_MUST, OP_ANY, OP_ONE, OP_NOT, OP_IF, OP_DEPENDENT, OP_DYNAMIC };

/* A subschema that applies to the same value. */
struct rule_op {
    uint8_t kind;
    uint32_t rule;                 /* MUST, NOT, IF, DEPENDENT; DYNAMIC: the initial target */
    uint32_t then_rule, else_rule; /* IF; RULE_NONE when missing */
    uint32_t *branches;            /* ANY, ONE */
    uint32_t branches_n;
    uint32_t anchor;   /* DYNAMIC: number of the anchor's name */
    struct slice name; /* DEPENDENT: the property */
};

struct rule {
    uint8_t types;  /* the allowed types */
    uint8_t leaf;   /* types constrained by values, number or string */
    uint8_t frames; /* types constrained by array, object or ops */
    bool never;     /* the schema false */
    bool unevaluated;
    bool draft4_integer; /* 1.0 is not an integer */
    bool is_extensible;  /* `values` is an x-extensible-enum */
    uint32_t resource;
    uint32_t document, node; /* its location in the program's sources */
    uint8_t dialect;         /* enum json_dialect */
    uint32_t ops_n;
    const struct rule_op *ops;
    const struct rule_values *values;   /* enum */
    const struct rule_values *constant; /* const */
    const struct rule_number *number;
    const struct rule_string *string;
    const struct rule_array *array;
    const struct rule_object *object;
};

/* Does every text of this size have an allowed length? A character takes one to four bytes. */
static inline bool string_size_fits(const struct rule_string *r, size_t size_bytes)
{
    return r->max_length >= size_bytes && r->min_length <= (size_bytes + 3) / 4;
}

/* Returns NULL if the object has no such property. */
static inline const struct property *object_property(const struct rule_object *o, struct slice name)
{
    return o->properties_n > 0 ? name_index_find(&o->index, name, json_name_hash(name)) : NULL;
}

/* Can a member that the rule does not name decide whether an object satisfies it? */
static inline bool object_reads_all_members(const struct rule_object *o)
{
    return o->patterns_n > 0 || o->additional != RULE_NONE || o->names != RULE_NONE ||
           o->unevaluated != RULE_NONE || o->min > 0 || o->max != UINT32_MAX;
}

/* Does the same rule apply to each item, regardless of the others? */
static inline bool array_is_uniform(const struct rule_array *a)
{
    return a->prefix_n == 0 && a->contains == RULE_NONE && a->unevaluated == RULE_NONE &&
           !a->unique;
}

#endif
