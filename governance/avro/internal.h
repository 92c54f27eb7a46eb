/* The inside of the room: the tree of types, shared by its files and by nobody else. */
#ifndef AVRO_INTERNAL_H
#define AVRO_INTERNAL_H

#include "avro/avro.h"
#include "avro/limits.h"
#include "base/arena.h"
#include "base/json.h"

/* In this order: what stands for itself, what has a name, what holds others. */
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

/* Those that say something about a value; dates and timestamps do not. */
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
    uint32_t aliases;  /* that of their list, or JSON_NONE */
};

/* Types live in the schema's arena and refer to each other, in circles too. */
struct avro_type {
    uint8_t kind;
    uint8_t logical;
    uint8_t meaning;               /* of any logical type, for logical_name; 0: it has none */
    uint32_t n;                    /* fields, branches, symbols, bytes of a fixed; 1 of items */
    const struct avro_type **part; /* of fields or branches; what an array or a map holds */
    struct avro_field *field;      /* of a record, beside part */
    struct slice *symbol;          /* of an enum */
    struct slice name;             /* with its namespace, of what has one */
    uint32_t precision;            /* of a decimal */
    uint32_t scale;
    uint32_t aliases;        /* node of their list, or JSON_NONE */
    uint32_t document, node; /* where it stands */
};

struct avro_warning {
    struct slice path, message;
};

struct avro_schema {
    struct arena arena; /* owns all but the documents' nodes */
    const struct avro_type *root;
    struct json_doc *documents; /* the references, last the schema itself */
    struct slice *names;        /* of the references */
    uint32_t documents_n;
    struct avro_warning warnings[AVRO_WARNINGS_MAX];
    uint32_t warnings_n;
};

/* names.c */
extern const char *const avro_kind_names[AVRO_KINDS];
bool avro_is_name(struct slice s);     /* one part: a letter or _, then digits too */
bool avro_is_fullname(struct slice s); /* parts with dots between them */
/* What a name means where `space` is the namespace; a copy in the arena, or `name` itself. */
struct slice avro_fullname(struct slice name, struct slice space, struct arena *a);
struct slice avro_space_of(struct slice fullname);
/* How JSON names a branch of a union: a type's full name, or its kind. */
struct slice avro_branch_name(const struct avro_type *t);
/* Where the type stands: "/fields/3/type", behind a reference's name if it is in one. */
void avro_place(const struct avro_schema *s, const struct avro_type *t, struct bytes *out);
/* Where something is wrong, and the rule that it breaks; the message is the caller's. */
void avro_problem(struct schema_problem *out, struct bytes *path, const char *rule);

/* logical.c: reads logicalType of the type at node. Returns why it is ignored, or NULL. */
const char *logical_read(const struct json_doc *doc, uint32_t node, struct avro_type *t);
const char *logical_name(const struct avro_type *t); /* NULL: it has none */
/* What Kafka Connect calls a number without a logical type, such as
 * "io.debezium.time.MicroTimestamp"; or an empty text. */
struct slice logical_connect_name(const struct avro_schema *s, const struct avro_type *t);
/* Do both state a logical type that is ignored here, but not the same one or with another scale?
 * Applications and Kafka Connect may interpret it all the same. */
bool logical_ignored_differ(const struct avro_schema *a, const struct avro_type *of_a,
                            const struct avro_schema *b, const struct avro_type *of_b);
/* The words for what a value breaks, or NULL; v is the number of an int or a long, bytes those of a
 * fixed, bytes or string. */
const char *logical_check(const struct avro_type *t, int64_t v, struct slice bytes);

/* readable.c: if the value at *r has a form for people, reads it and sets *out to that JSON. */
struct reader;
bool readable_put(const struct avro_schema *s, const struct avro_type *t, struct reader *r,
                  struct bytes *out);

/* encode.c */
struct encoder {
    const struct avro_schema *schema;
    const struct json_doc *doc;
    struct arena *arena;
    struct bytes *out;
    bool is_default;   /* a union's value then stands without the branch's name */
    bool counts_bytes; /* long names and numbers cost steps, too: a default is used many times */
    uint32_t depth;
    int64_t steps;                  /* that are left */
    struct schema_problem *problem; /* NULL: only the verdict */
};
bool encode_value(struct encoder *e, const struct avro_type *t, uint32_t node);

#endif
