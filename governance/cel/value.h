/* CEL's types and values, and the interface by which a host presents its data without decoding it.
 * A value owns nothing: it points into the record, the program or the run's scratch memory. */
#ifndef CEL_VALUE_H
#define CEL_VALUE_H

#include "base/arena.h"

enum cel_kind {
    CEL_NULL,
    CEL_BOOL,
    CEL_INT,
    CEL_UINT,
    CEL_DOUBLE,
    CEL_DECIMAL,
    CEL_STRING,
    CEL_BYTES,
    CEL_TIMESTAMP,
    CEL_DURATION,
    CEL_LIST,
    CEL_MAP,
    CEL_MESSAGE,
    CEL_TYPE,
    CEL_ERROR,   /* only of values */
    CEL_DYN,     /* only of types: known at run time */
    CEL_PARAM_A, /* only in signatures: the same type wherever it occurs */
    CEL_PARAM_B,
    CEL_KINDS
};

struct cel_field {
    struct slice name;
    const struct cel_type *type;
    bool optional;    /* may be absent or null, so reading it without has() gets a warning */
    const void *host; /* not used by this module */
    uint32_t number;  /* identifies it across versions of a schema; 0: its name does */
};

/* Another name under which readers see a field: a Protobuf JSON name, or an Avro alias. */
struct cel_alias {
    struct slice name;
    const struct cel_field *field;
};

/* Message types are compared by address, and may be recursive. Other types must be finite. */
struct cel_type {
    enum cel_kind kind;
    const struct cel_type *key;     /* of a map */
    const struct cel_type *element; /* of a list; the values of a map */
    const char *name;               /* of a message; may be NULL */
    const struct cel_field *fields;
    uint32_t n_fields;
    bool open;  /* the message may have other members, which m["name"] reads through `find` */
    bool packs; /* readers see the fields of another message in it, as in Protobuf's Any */
    const struct cel_alias *aliases;
    uint32_t n_aliases;
    const void *host;
    /* Of a string that is an enum. They serve only for warnings. */
    struct slice (*symbol)(const void *host, uint32_t i);
    uint32_t n_symbols;
};

/* One type for each kind. The list and the map hold dyn, and the message matches any message. */
extern const struct cel_type cel_types[CEL_KINDS];
#define CEL_T(kind) (&cel_types[CEL_##kind])

const struct cel_type *cel_list_type(struct arena *a, const struct cel_type *element);
const struct cel_type *cel_map_type(struct arena *a, const struct cel_type *key,
                                    const struct cel_type *element);
/* The symbols are not copied. */
const struct cel_type *cel_enum_type(struct arena *a, const struct slice *symbols, uint32_t n);
const struct cel_field *cel_type_field(const struct cel_type *t, struct slice name); /* or NULL */
/* The field that readers see under the name, also through an alias, or NULL. If that cannot be
 * known, *hidden is set to the reason, a static text to which the name is appended. */
const struct cel_field *cel_type_visible_field(const struct cel_type *t, struct slice name,
                                               const char **hidden);
const char *cel_type_text(struct arena *a, const struct cel_type *t); /* "list(string)" */
const char *cel_kind_name(enum cel_kind kind); /* as type() gives it: "int", "null_type" */

/* (high * 2^64 + low) * 10^exponent, with a coefficient below 10^38. */
struct cel_decimal {
    uint64_t low, high;
    int32_t exponent;
    bool negative;
};

/* A timestamp since 1970, or a duration. 0 <= nanos < 10^9, also if seconds is negative. */
struct cel_time {
    int64_t seconds;
    int32_t nanos;
};

/* A list, map or message. The class defines the meaning of p and n, and of the value's `aux`. */
struct cel_object {
    const struct cel_class *cls;
    const void *p;
    size_t n;
};

struct cel_error {
    const char *why;   /* static, and never quotes the record */
    struct slice name; /* the field or function concerned; may be empty */
};

struct cel_value {
    enum cel_kind kind;
    uint32_t aux;
    union {
        bool b;
        int64_t i;
        uint64_t u;
        struct {
            double d;
            /* Of a literal, its value as written, which counts beside a decimal. Else NULL. */
            const struct cel_decimal *exact;
        };
        struct cel_decimal decimal;
        struct slice s; /* a string (valid UTF-8), bytes, or the name of a type */
        struct cel_time time;
        struct cel_object object;
        struct cel_error error;
    };
};

/* The budgets of one record, which any number of evaluations may share. */
struct cel_run {
    int64_t steps;         /* remaining; negative: one of the budgets is exhausted */
    size_t memory_bytes;   /* remaining */
    struct arena *scratch; /* without a limit of its own; the caller resets it */
    void *host;            /* for the host's classes and functions */
    /* The data may violate its types. A string that is not in its declared format is then a string,
     * and dyn finds the members that a closed message must not have. */
    bool expects_invalid;
};

enum { CEL_BYTES_PER_STEP = 8 }; /* scanned or created */

/* False: the budget is exhausted. Return any value then, because the evaluator stops. */
static inline bool cel_charge(struct cel_run *run, size_t steps)
{
    run->steps -= steps < INT32_MAX ? (int64_t)steps : INT32_MAX;
    return run->steps >= 0;
}

static inline bool cel_charge_bytes(struct cel_run *run, size_t size_bytes)
{
    return cel_charge(run, size_bytes / CEL_BYTES_PER_STEP);
}

/* Uninitialized scratch memory, charged to both budgets. NULL: one of them is exhausted. */
void *cel_alloc(struct cel_run *run, size_t size_bytes);

/* A position in a list or map. It starts zeroed, and the class defines its meaning. */
struct cel_iterator {
    const void *p;
    uint64_t at[3];
};

/* The operations of a list, map or message. A host embeds this as the first member of its own
 * description of a schema node. An operation charges for the bytes or items that it passes over.
 * Any value that it gives may be a CEL_ERROR. `self` and `key` never overlap an output. */
struct cel_class {
    /* Messages. `f` is always one of type->fields, so f - type->fields is its index. */
    const struct cel_type *type;
    /* False: absent, which is an error. A field with a default gives the default. */
    bool (*field)(struct cel_run *run, const struct cel_value *self, const struct cel_field *f,
                  struct cel_value *out);
    /* May be NULL: a field is then present if `field` gives anything but null. */
    bool (*has)(struct cel_run *run, const struct cel_value *self, const struct cel_field *f);

    /* Lists and maps. */
    size_t (*size)(struct cel_run *run, const struct cel_value *self);
    /* The next element, or key and value, in stored order. False: the end. For a list `key` is
     * NULL, and for a map `out` may be NULL. */
    bool (*next)(struct cel_run *run, const struct cel_value *self, struct cel_iterator *it,
                 struct cel_value *key, struct cel_value *out);
    /* The element at an index (an int, not negative), or the value of a key (of any kind; equal
     * numbers are one key). False: there is none. May be NULL: cel_find then uses `next`. */
    bool (*find)(struct cel_run *run, const struct cel_value *self, const struct cel_value *key,
                 struct cel_value *out);
    const char *no_such_key; /* of a map: the error's text; may be NULL */
};

/* Call these instead of the class's optional operations. */
bool cel_find(struct cel_run *run, const struct cel_value *self, const struct cel_value *key,
              struct cel_value *out);
bool cel_has(struct cel_run *run, const struct cel_value *self, const struct cel_field *f);

/* Over borrowed arrays. A map has 2 * n items, each key before its value, and distinct keys. */
struct cel_value cel_list(const struct cel_value *items, size_t n);
struct cel_value cel_map(const struct cel_value *items, size_t n);

static inline struct cel_value cel_null(void)
{
    return (struct cel_value){.kind = CEL_NULL};
}

static inline struct cel_value cel_bool(bool b)
{
    return (struct cel_value){.kind = CEL_BOOL, .b = b};
}

static inline struct cel_value cel_int(int64_t i)
{
    return (struct cel_value){.kind = CEL_INT, .i = i};
}

static inline struct cel_value cel_uint(uint64_t u)
{
    return (struct cel_value){.kind = CEL_UINT, .u = u};
}

static inline struct cel_value cel_double(double d)
{
    return (struct cel_value){.kind = CEL_DOUBLE, .d = d, .exact = NULL};
}

static inline struct cel_value cel_string(struct slice s)
{
    return (struct cel_value){.kind = CEL_STRING, .s = s};
}

static inline struct cel_value cel_bytes(struct slice s)
{
    return (struct cel_value){.kind = CEL_BYTES, .s = s};
}

static inline struct cel_value cel_error(const char *why)
{
    return (struct cel_value){.kind = CEL_ERROR, .error = {.why = why}};
}

#endif
