/* A format of records as the rest of the program knows it. Each format is a room of its own that
 * fills in one `record_format`; governance/schema has the table of them and is what callers use.
 *
 * A compiled schema is immutable and may be used by many threads at once, each with a scratch of
 * its own. Judging does not recurse, and does not allocate once the scratch has grown. */
#ifndef BASE_RECORD_FORMAT_H
#define BASE_RECORD_FORMAT_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/slice.h"

/* A schema that others may refer to: `name` is how they call it. */
struct schema_reference {
    struct slice name;
    struct slice text;
};

struct schema_options {
    bool check_formats;  /* JSON Schema "format" asserts; default: annotation only */
    struct slice type;   /* the contract's: where a schema has several messages, it names one */
    bool unknown_fields; /* Protobuf: fields that the schema does not know are taken, not refused */
    bool brief;          /* nobody vouches for it: what would take long is refused (ERR_LIMIT) */
    /* It is new: work that grows faster than the text is limited (ERR_LIMIT). Not for a stored
     * schema, which an earlier release may have accepted without that limit. */
    bool bounded;
    bool no_values; /* it is only there for others: of Protobuf it needs no message */
    bool lenient;   /* Avro: accept the invalid names and defaults that other registries hold */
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
    SCHEMA_SAME,       /* only the spelling differs, as when a library parses and prints it */
};

/* Where a schema or a payload is wrong. path is a JSON Pointer into what was judged ("" is the
 * whole); rule names the keyword or the kind ("required", "type", "malformed", ...); message is one
 * short sentence fragment such as "must be >= 0". Texts that do not fit are cut. */
struct schema_problem {
    char path[256];
    char rule[48];
    char message[256];
};

/* One way in which two schemas do not go together. A place is a JSON Pointer into the schema's text
 * ("" is the whole); where schemas are no JSON, the names on the way to it ("/Order/lines"). */
struct schema_conflict {
    char rule[48];
    char path[256], other_path[256]; /* in the reader (the newer one); in the writer (the older) */
    char text[160], other_text[160]; /* what stands there, cut; "": nothing does */
    char message[256];               /* "is not written, and has no default" */
    char remedy[160];                /* "give the field a default": for the newer schema */
    bool forward;                    /* the newer schema is the writer's */
};

/* The rule of a conflict in `takes`: a value that does not name its message is now another one. */
#define SCHEMA_RULE_ROOT "root"

/* What a comparison finds, in the reader's order. item has room for cap of them and is the
 * caller's; n counts all, also those that have no room. */
struct schema_conflicts {
    struct schema_conflict *item;
    size_t cap, n;
    bool forward; /* by the caller: the newer schema, to which remedies go, is the writer's */
    bool unknown; /* it takes too much work to compare: the answer is no, and says nothing */
};

enum schema_verdict {
    SCHEMA_VALID,
    SCHEMA_MALFORMED, /* not a text of the format at all: payload.malformed */
    SCHEMA_INVALID,   /* breaks the schema: payload.invalid */
};

/* Functions that may be missing say so; all others must be there. `compiled` is what compile gave,
 * `scratch` what scratch_new gave. */
struct record_format {
    /* 0, or ERR_INVALID, ERR_LIMIT with the reason in *problem and *err, each of which may be NULL.
     * All slices are borrowed during the call only. */
    int (*compile)(struct slice text, const struct schema_reference *refs, size_t refs_n,
                   const struct schema_options *options, void **compiled,
                   struct schema_problem *problem, struct err *err);
    void (*free)(void *compiled);
    size_t (*size_bytes)(const void *compiled);
    /* What the schema says without effect: the i-th of a few. May be missing. */
    bool (*warning)(const void *compiled, size_t i, struct slice *path, struct slice *message);
    /* What a node must know to compile it, as a word that nodes tell each other; NULL: every
     * release can. May be missing. */
    const char *(*needs)(const void *compiled);
    /* Do two schema texts mean the same, though their bytes differ? */
    bool (*same_text)(struct slice a, struct slice b);
    /* Appends the text in the form in which schemas that mean the same are the same bytes: what a
     * schema is known by in the registry. It compiled before. */
    void (*normal)(struct slice text, const struct schema_reference *refs, size_t refs_n,
                   struct bytes *out);
    /* Appends the text in another form. May be missing: there is one. */
    bool (*convert)(struct slice text, const struct schema_reference *refs, size_t refs_n,
                    enum schema_form form, struct bytes *out);
    /* Can everything that is valid under `writer` be read with `reader`? `found`, which may be
     * NULL, gets every reason. May be missing: the format cannot tell. */
    bool (*reads)(const void *reader, const void *writer, struct schema_conflicts *found);
    /* The same as a schema registry decides it, for subjects without a contract. May be missing:
     * `reads` applies. */
    bool (*registry_reads)(const void *reader, const void *writer, struct schema_conflicts *found);
    /* Does `reader` get all that a value under `writer` holds, whatever the types are named? May be
     * missing. */
    bool (*resolves)(const void *reader, const void *writer);
    /* May be missing: schemas with different normal forms are different. */
    enum schema_likeness (*likeness)(const void *writer, const void *known);
    /* A digest of the options that `normal` leaves out; 0 if there are none, or if the text does
     * not compile. May be missing. */
    uint64_t (*custom_options)(struct slice text, const struct schema_reference *refs,
                               size_t refs_n);
    /* Does a payload that is valid under `older` stay so under `newer`, as it stands, and mean the
     * same? As above. */
    bool (*takes)(const void *newer, const void *older, struct schema_conflicts *found);
    /* Can it be shown that the very same values are valid? May be missing: it cannot. */
    bool (*same_values)(const void *a, const void *b);

    /* Serializers that use a registry write which of the schema's messages a value is. Takes that
     * off the front of *index, and gives what the value is to be judged and printed by: a part of
     * `compiled`, or NULL with the reason. May be missing: nothing is written. */
    const void *(*indexed)(const void *compiled, struct slice *index,
                           struct schema_problem *problem);

    /* The message that a contract with this type means, of a schema that was compiled without it;
     * NULL: it has none of that name. Missing as well. */
    const void *(*typed)(const void *compiled, struct slice type);

    /* Appends that for the message that values are judged by. Missing as well. */
    void (*put_index)(const void *compiled, struct bytes *out);

    /* Is this a value as such serializers write it without any encoding? If so, its encoded form is
     * appended to `encoded`, which may be NULL. May be missing. */
    bool (*unencoded)(const void *compiled, struct slice payload, struct bytes *encoded);

    void *(*scratch_new)(void);
    void (*scratch_free)(void *scratch);
    /* The first problems in the payload's order, up to max (0 is allowed: the verdict alone);
     * *found, which may be NULL, says how many. */
    enum schema_verdict (*judge)(const void *compiled, struct slice payload, void *scratch,
                                 struct schema_problem *problems, size_t max, size_t *found);
    /* A payload as JSON and back, appended to out. Missing where payloads are JSON themselves. */
    bool (*print)(const void *compiled, struct slice payload, void *scratch, struct bytes *out);
    /* Like print, with decimals, dates and the like as people write them; encode cannot read that.
     * May be missing: print does so. */
    bool (*print_readable)(const void *compiled, struct slice payload, void *scratch,
                           struct bytes *out);
    enum schema_verdict (*encode)(const void *compiled, struct slice json, struct bytes *out,
                                  struct schema_problem *problem);
};

#endif
