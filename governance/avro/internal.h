/* Declarations private to the avro module, chiefly the tree of types. */
#ifndef AVRO_INTERNAL_H
#define AVRO_INTERNAL_H

#include "avro/avro.h"
#include "avro/limits.h"
#include "base/arena.h"
#include "base/json.h"

/* The order matters: primitive types, then named types, then containers. */
enum avro_kind {
    AVRO_NULL,
    AVRO_BOOLEAN,
    AVRO_INT,
    AVRO_LONG,
    AVRO_FLOAT,
    AVRO_DOUBLE,
    AVRO_BYTES,
    AVRO_STRING,
    AVRO_FIXED,
    AVRO_ENUM,
    AVRO_RECORD,
    AVRO_ARRAY,
    AVRO_MAP,
    AVRO_UNION,
    AVRO_KINDS,
};

/* The logical types that constrain a value. Dates and timestamps do not. */
enum avro_logical {
    LOGICAL_NONE,
    LOGICAL_DECIMAL,
    LOGICAL_UUID,
    LOGICAL_TIME_MILLIS,
    LOGICAL_TIME_MICROS,
};

struct avro_field {
    struct slice name;
    uint32_t standard; /* node of the default, or JSON_NONE */
    uint32_t aliases;  /* node of the alias list, or JSON_NONE */
};

/* Types are allocated in the schema's arena and may refer to each other cyclically. */
struct avro_type {
    uint8_t kind;
    uint8_t logical;
    uint8_t meaning;               /* logical type for logical_name; 0: none */
    uint32_t n;                    /* fields, branches, symbols or fixed size; array, map: 1 */
    const struct avro_type **part; /* types of the fields, branches or items */
    struct avro_field *field;      /* of a record; parallel to part */
    struct slice *symbol;          /* of an enum */
    struct slice name;             /* full name, for named types */
    uint32_t precision;            /* of a decimal */
    uint32_t scale;
    uint32_t aliases;        /* node of the alias list, or JSON_NONE */
    uint32_t document, node; /* location of the definition */
};

struct avro_warning {
    struct slice path, message;
};

struct avro_schema {
    struct arena arena; /* owns everything but the documents' nodes */
    const struct avro_type *root;
    struct json_doc *documents; /* the references, then the schema itself */
    struct slice *names;        /* of the references */
    uint32_t documents_n;
    struct avro_warning warnings[AVRO_WARNINGS_MAX];
    uint32_t warnings_n;
};

/* names.c */
extern const char *const avro_kind_names[AVRO_KINDS];
bool avro_is_name(struct slice s);     /* [A-Za-z_][A-Za-z0-9_]* */
bool avro_is_fullname(struct slice s); /* names separated by dots */
/* Qualifies a name with the namespace `space`. Returns a copy in the arena, or `name` itself. */
struct slice avro_fullname(struct slice name, struct slice space, struct arena *a);
struct slice avro_space_of(struct slice fullname);
/* How JSON names a branch of a union: a type's full name, or its kind. */
struct slice avro_branch_name(const struct avro_type *t);
/* Appends the type's location, such as "/fields/3/type", preceded by the reference's name if it
 * is in one. */
void avro_place(const struct avro_schema *s, const struct avro_type *t, struct bytes *out);
/* Initializes a problem with its path and rule. The caller sets the message. */
void avro_problem(struct schema_problem *out, struct bytes *path, const char *rule);

/* logical.c: reads logicalType of the type at node. Returns why it is ignored, or NULL. */
const char *logical_read(const struct json_doc *doc, uint32_t node, struct avro_type *t);
const char *logical_name(const struct avro_type *t); /* NULL: it has none */
/* Returns the Kafka Connect name of a number without a logical type, such as
 * "io.debezium.time.MicroTimestamp", or an empty slice. */
struct slice logical_connect_name(const struct avro_schema *s, const struct avro_type *t);
/* Do both have the same unit of time, which at least one of them states by its connect.name? */
bool logical_same_time(const struct avro_schema *a, const struct avro_type *of_a,
                       const struct avro_schema *b, const struct avro_type *of_b);
/* Do both types have a logical type that is ignored here, and do these differ in name or scale?
 * Applications and Kafka Connect may still interpret them. */
bool logical_ignored_differ(const struct avro_schema *a, const struct avro_type *of_a,
                            const struct avro_schema *b, const struct avro_type *of_b);
/* Returns why a value violates its logical type, or NULL. v is the value of an int or long;
 * `bytes` is that of a fixed, bytes or string. */
const char *logical_check(const struct avro_type *t, int64_t v, struct slice bytes);

/* readable.c: if the value at *r has a human-readable form, consumes it and sets *out to that
 * JSON. */
struct reader;
bool readable_put(const struct avro_schema *s, const struct avro_type *t, struct reader *r,
                  struct bytes *out);
struct avro_clock {
    const char *name;
    enum { CLOCK_DATE, CLOCK_TIME, CLOCK_LOCAL_TIMESTAMP, CLOCK_TIMESTAMP } shape;
    int digits; /* of the fraction of a second */
};
/* The kind of date or time that an int or long holds, or NULL. */
const struct avro_clock *readable_clock(const struct avro_schema *s, const struct avro_type *t);
bool readable_is_scaled_decimal(const struct avro_type *t); /* Debezium's record */
bool readable_is_decimal_bytes(const struct avro_type *t);  /* decimal or big-decimal */

/* resolve.c: the position of the writer's field for the reader's i-th, or w->n. */
uint32_t resolve_field(const struct avro_schema *reader, const struct avro_type *r, uint32_t i,
                       const struct avro_type *w);
/* Returns `r`, or its branch, if that reads `w`, which is `written` or one of its branches. The
 * parts of the types are not compared. */
const struct avro_type *resolve_type(const struct avro_schema *reader, const struct avro_type *r,
                                     const struct avro_type *written, const struct avro_type *w);

/* encode.c */
struct encoder {
    const struct avro_schema *schema;
    const struct json_doc *doc;
    struct arena *arena;
    struct bytes *out;
    bool is_default;    /* union values then omit the branch name */
    bool counts_bytes;  /* also charge for long names and numbers (defaults repeat) */
    bool converts;      /* the JSON is a sender's, and not an example or a default */
    bool readable;      /* also accept the human-readable form */
    bool in_union;      /* the value is being tried as a branch that it does not name */
    bool lacked_branch; /* Avro's own JSON was rejected for a missing branch name */
    bool took_number;   /* a decimal was a number, which it never is in Avro's own JSON */
    bool lenient;       /* see struct conversion */
    bool is_generated;  /* see struct conversion */
    struct {
        bool number;     /* one is a number, and not valid as bytes */
        bool bytes;      /* one is not text, or names its branch as Avro's own JSON does */
        bool text;       /* one is other text, and was read as bytes */
    } decimal_strings;   /* what the strings for decimals show about their sender's notation */
    uint32_t named_node; /* the last value that has named its branch; 0: none */
    enum dialect dialect;
    uint32_t
        ambiguous; /* a string that was read as a number, but is valid as bytes too; or JSON_NONE */
    /* A string that the dialect reads as bytes, although it looks like the readable form. */
    struct {
        uint32_t node;
        const char *why; /* NULL: there is none */
    } unclear;
    uint32_t depth;
    int64_t steps;                  /* remaining work budget */
    struct schema_problem *problem; /* NULL: only the verdict */
};
bool encode_value(struct encoder *e, const struct avro_type *t, uint32_t node);
void encode_long(struct bytes *out, int64_t v);
void encode_sized(struct bytes *out, struct slice s);

/* encode_readable.c: returns false if the node is not in the type's human-readable form. Otherwise
 * the value is appended, or *why is set. */
bool readable_encode(struct encoder *e, const struct avro_type *t, uint32_t node, const char **why);
/* Whether the text spells a number, and its bytes are not a value of this decimal type. */
bool readable_is_only_number(const struct avro_type *t, struct slice text);

#endif
