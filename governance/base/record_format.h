/* The interface of a record format. Each format is a separate module that fills in one
 * `record_format`. Callers use governance/schema, which has the table of formats.
 *
 * A compiled schema is immutable and may be used by many threads at once, each with its own
 * scratch space. Validation does not recurse, and does not allocate once the scratch space has
 * grown. */
#ifndef BASE_RECORD_FORMAT_H
#define BASE_RECORD_FORMAT_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/slice.h"

/* A schema that other schemas may refer to by `name`. */
struct schema_reference {
    struct slice name;
    struct slice text;
};

struct schema_options {
    bool check_formats;  /* enforce JSON Schema "format"; default: annotation only */
    struct slice type;   /* the contract's type; selects one of several messages */
    bool unknown_fields; /* Protobuf: accept fields that are not in the schema */
    bool brief;          /* untrusted schema: reject if slow to compile (ERR_LIMIT) */
    /* For a new schema: limit work that grows faster than the text (ERR_LIMIT). Do not set it
     * for a stored schema, which an earlier release may have accepted without that limit. */
    bool bounded;
    bool no_values;   /* only used as a reference; Protobuf needs no message */
    bool lists_types; /* Protobuf: values are the listed types (schema/record_types.h) */
    bool lenient;     /* Avro: accept the invalid names and defaults that other registries hold */
};

/* Forms of a schema text that some registries' clients ask for. */
enum schema_form {
    SCHEMA_AS_TEXT,
    SCHEMA_AS_SERIALIZED, /* Protobuf: the base64 of a FileDescriptorProto */
    SCHEMA_AS_RESOLVED,   /* Avro: with its references inlined */
};

/* How a serializer's schema relates to a known one. */
enum schema_likeness {
    SCHEMA_DIFFERENT,
    /* It writes the same bytes with the same meaning, and adds or changes annotations such as
     * defaults, aliases or custom options. */
    SCHEMA_ANNOTATED,
    SCHEMA_SAME_BYTES, /* likewise, but it only omits annotations or has other documentation */
    SCHEMA_SAME,       /* only the text differs, as when a library reprints it */
};

/* Describes an error in a schema or a payload. path is a JSON Pointer into the validated text
 * ("" is the root); rule names the keyword or the kind of error ("required", "type",
 * "malformed", ...); message is a short sentence fragment such as "must be >= 0". Strings that
 * do not fit are truncated. */
struct schema_problem {
    char path[256];
    char rule[48];
    char message[256];
};

/* One incompatibility between two schemas. A path is a JSON Pointer into the schema's text (""
 * is the root) or, for schemas that are not JSON, the names that lead to the element
 * ("/Order/lines"). */
struct schema_conflict {
    char rule[48];
    char path[256], other_path[256]; /* in the reader (newer); in the writer (older) */
    char text[160], other_text[160]; /* the text at each path, truncated; "": none */
    char message[256];               /* "is not written, and has no default" */
    char remedy[160];                /* "give the field a default": for the newer schema */
    bool forward;                    /* the newer schema is the writer's */
};

/* The rule of a conflict from `takes`: a value that does not name its message would now be read
 * as a different message. */
#define SCHEMA_RULE_ROOT "root"
/* The rule of a conflict in which a field has a number that the older schema reserves. */
#define SCHEMA_RULE_REUSED "reused"
/* The rule of a conflict that no record shows yet, because the writer only announces values. */
#define SCHEMA_RULE_EXTENSIBLE "x-extensible-enum"
/* The rules and remedies of the conflicts from schema_keeps_meaning. */
#define SCHEMA_RULE_DEFAULT   "changed-default"
#define SCHEMA_RULE_RENAMED   "renamed"
#define SCHEMA_REMEDY_DEFAULT "keep the default, or add a new field"
#define SCHEMA_REMEDY_RENAMED "keep both fields for now, and remove the old one in a later change"

/* The conflicts that a comparison finds, in the order of the reader schema. The caller owns
 * item, which has cap elements. n counts all conflicts, including those that did not fit. */
struct schema_conflicts {
    struct schema_conflict *item;
    size_t cap, n;
    bool forward; /* input: the writer is the newer schema, which remedies address */
    bool unknown; /* too much work to compare; the false result is inconclusive */
    /* How many of the n say only that the writer's schema has more: a value of an enum, a member of
     * a closed object, or a further type of record. */
    size_t additions_n;
};

/* Classifies the conflict that was counted last. `found` may be NULL. */
static inline void schema_conflicts_count_addition(struct schema_conflicts *found)
{
    if (found)
        found->additions_n++;
}

enum schema_verdict {
    SCHEMA_VALID,
    SCHEMA_MALFORMED, /* not in the format at all: payload.malformed */
    SCHEMA_INVALID,   /* violates the schema: payload.invalid */
};

/* Functions marked as optional may be NULL; all others are required. `compiled` is the result of
 * compile, and `scratch` is the result of scratch_new. */
struct record_format {
    /* Returns 0, or ERR_INVALID or ERR_LIMIT with the reason in *problem and *err, each of which
     * may be NULL. All slices are borrowed during the call only. */
    int (*compile)(struct slice text, const struct schema_reference *refs, size_t refs_n,
                   const struct schema_options *options, void **compiled,
                   struct schema_problem *problem, struct err *err);
    void (*free)(void *compiled);
    size_t (*size_bytes)(const void *compiled);
    /* Returns the i-th of a few warnings about parts of the schema that have no effect.
     * Optional. */
    bool (*warning)(const void *compiled, size_t i, struct slice *path, struct slice *message);
    /* How many further warnings there are. *is_exact is cleared if counting stopped. Optional. */
    size_t (*warnings_omitted)(const void *compiled, bool *is_exact);
    /* Do two schema texts mean the same, though their bytes differ? */
    bool (*same_text)(struct slice a, struct slice b);
    /* Appends the normal form of the text, in which equivalent schemas have the same bytes. The
     * registry identifies a schema by this form. The text must have compiled before. */
    void (*normal)(struct slice text, const struct schema_reference *refs, size_t refs_n,
                   struct bytes *out);
    /* Appends the text in another form. Optional if the format has only one form. */
    bool (*convert)(struct slice text, const struct schema_reference *refs, size_t refs_n,
                    enum schema_form form, struct bytes *out);
    /* Can everything that is valid under `writer` be read with `reader`? `found`, which may be
     * NULL, receives all conflicts. Optional if the format cannot decide this. */
    bool (*reads)(const void *reader, const void *writer, struct schema_conflicts *found);
    /* Like `reads`, but by the rules of a schema registry, for subjects without a contract.
     * Optional; the default is `reads`. */
    bool (*registry_reads)(const void *reader, const void *writer, struct schema_conflicts *found);
    /* Does `reader` receive all the data of a value written under `writer`, ignoring type names?
     * Optional. */
    bool (*resolves)(const void *reader, const void *writer);
    /* Optional; by default, schemas with different normal forms are different. */
    enum schema_likeness (*likeness)(const void *writer, const void *known);
    /* A digest of the options that `normal` leaves out; 0 if there are none, or if the text does
     * not compile. Optional. */
    uint64_t (*custom_options)(struct slice text, const struct schema_reference *refs,
                               size_t refs_n);
    /* Is every payload that is valid under `older` also valid under `newer`, unchanged and with
     * the same meaning? Optional; `found` is as for `reads`. */
    bool (*takes)(const void *newer, const void *older, struct schema_conflicts *found);
    /* See schema_keeps_meaning. */
    bool (*keeps_meaning)(const void *reader, const void *writer, struct schema_conflicts *found);
    /* Can it be proved that both schemas accept exactly the same values? Optional; the default
     * is false. */
    bool (*same_values)(const void *a, const void *b);

    /* Serializers that use a registry write a message index, which selects one of the schema's
     * messages. Consumes it from the front of *index and returns the part of `compiled` with
     * which to validate and print the value, or NULL with the reason. Optional if the format has
     * no index. */
    const void *(*indexed)(const void *compiled, struct slice *index,
                           struct schema_problem *problem);

    /* Returns the message that a contract's `type` selects in a schema that was compiled without
     * a type, or NULL if there is no message of that name. Optional, like `indexed`. */
    const void *(*typed)(const void *compiled, struct slice type);

    /* Appends the index of the message that values are validated against. Optional, like
     * `indexed`. */
    void (*put_index)(const void *compiled, struct bytes *out);

    /* Is this a value that registry serializers write without any encoding? If so, its encoded
     * form is appended to `encoded`, which may be NULL. Optional. */
    bool (*unencoded)(const void *compiled, struct slice payload, struct bytes *encoded);

    void *(*scratch_new)(void);
    void (*scratch_free)(void *scratch);
    /* Validates a payload and reports its first problems in payload order, up to max (0 for the
     * verdict alone). *found receives their number; found may be NULL. */
    enum schema_verdict (*judge)(const void *compiled, struct slice payload, void *scratch,
                                 struct schema_problem *problems, size_t max, size_t *found);
    /* Convert a payload to JSON (print) and back (encode), appending to out. NULL for formats
     * whose payloads are JSON. */
    bool (*print)(const void *compiled, struct slice payload, void *scratch, struct bytes *out);
    /* Like print, but with decimals, dates and the like in human-readable form, which encode
     * cannot read. Optional; the default is print. */
    bool (*print_readable)(const void *compiled, struct slice payload, void *scratch,
                           struct bytes *out);
    enum schema_verdict (*encode)(const void *compiled, struct slice json, struct bytes *out,
                                  struct schema_problem *problem);
};

#endif
