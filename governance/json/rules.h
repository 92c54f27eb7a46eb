/* A compiled schema's rules. Readers of other formats may judge by them while they read, where the
 * rules are plain enough; what they cannot tell is for json_program_run_tape. */
#ifndef JSON_RULES_H
#define JSON_RULES_H

#include "base/decimal.h"
#include "base/slice.h"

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
    uint64_t hash;
    uint32_t node;
    struct slice text; /* unescaped, when it is a string */
};

struct rule_values {
    uint32_t n;
    uint32_t slots; /* 0: search in order; else a power of two */
    uint8_t types;  /* type bits that occur; numbers as TYPE_NUMBER */
    struct constant *list;
    const uint32_t *table; /* slot -> index + 1 */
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
    uint64_t head;         /* its first 8 bytes, with zeros behind a shorter one */
    uint64_t mask;         /* which of 8 bytes these are */
    const struct rule *is; /* where the schema is plain: what holds for the member's value */
    uint32_t hash;
    uint32_t rule;     /* RULE_NONE: only required */
    uint32_t room;     /* bytes that a text must have left to be compared with it (plain.h) */
    uint16_t required; /* 1 or 0 */
    uint16_t bit;      /* its number */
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
    struct property *properties; /* of "properties" and "required", and one that has no text */
    uint32_t properties_n;       /* without that */
    uint32_t mask;               /* slots - 1 */
    const uint32_t *table;       /* slot -> index + 1 */
    uint32_t required_n;
    uint64_t required; /* by their bits, when there are at most 64 properties */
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
    uint32_t items; /* for what follows the prefix */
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
    uint32_t rule; /* MUST, NOT, IF, DEPENDENT; DYNAMIC: where the reference points at first */
    uint32_t then_rule, else_rule; /* IF; RULE_NONE when missing */
    uint32_t *branches;            /* ANY, ONE */
    uint32_t branches_n;
    uint32_t anchor;   /* DYNAMIC: number of the anchor's name */
    struct slice name; /* DEPENDENT: the property */
};

struct rule {
    uint8_t types;  /* that are allowed */
    uint8_t leaf;   /* types for which values, number or string say something */
    uint8_t frames; /* types for which array, object or ops say something */
    bool never;     /* the schema false */
    bool unevaluated;
    bool draft4_integer; /* 1.0 is no integer */
    uint8_t free;        /* where the schema is plain: types of which nothing else is said */
    bool in_range;       /* low and high are all that is said of numbers (plain.h) */
    uint32_t resource;
    uint32_t document, node; /* where it stands in the program's sources */
    int64_t low, high;
    uint32_t ops_n;
    const struct rule_op *ops;
    const struct rule_values *values;   /* enum */
    const struct rule_values *constant; /* const */
    const struct rule_number *number;
    const struct rule_string *string;
    const struct rule_array *array;
    const struct rule_object *object;
};

/* The rule of a whole value is list[root]. */
const struct rule *json_program_rules(const struct json_program *program, uint32_t *n,
                                      uint32_t *root);

#endif
