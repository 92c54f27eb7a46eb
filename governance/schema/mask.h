/* Hides marked fields in values (docs/internals/erasure.md).
 *
 * A mask covers all schema versions of a topic, because a field that one version tags or renames
 * must be hidden in the values of the others too. Any number of threads may use a mask at once. It
 * compiles the plan of a version on first use. */
#ifndef SCHEMA_MASK_H
#define SCHEMA_MASK_H

#include "base/mask_plan.h"
#include "schema/schema.h"

struct schema_marks {
    const struct slice *pointer; /* JSON Pointers, in which a step may be `*`; "" is the value */
    size_t pointers_n;
    const struct slice *tag;
    size_t tags_n;
    const struct slice *replace_pointer, *replace_json; /* parallel */
    size_t replacements_n;
    struct slice type; /* the contract's */
    bool is_framed;    /* values name their version */
    /* If it is closed, only `shown` and the pseudonyms are visible. Their pointers match exact
     * names. A last step of two asterisks, or a shown "", stands for everything inside. */
    bool is_closed;
    const struct slice *shown;
    size_t shown_n;
    const struct slice *pseudonym_pointer, *pseudonym_kind; /* parallel */
    size_t pseudonyms_n;
    /* What no pointer names exactly is visible only if the newest version declares it. That limits
     * a mask that is not closed, and the wildcards of one that is. A wildcard still shows all of a
     * part for which the schema declares no members, if it stands directly there. */
    bool needs_declaration;
    bool is_text;     /* values without a schema are strings */
    bool lists_types; /* a version may be one of the types that the newest lists (record_types.h) */
};

struct schema_mask;

/* `version` is ordered from oldest to newest, and the last is the contract's. NULL stands for the
 * format bytes. Takes references to the schemas, copies the marks, and cannot fail. */
struct schema_mask *schema_mask_new(struct schema *const *version, size_t n,
                                    const struct schema_marks *marks);
void schema_mask_free(struct schema_mask *m); /* NULL is allowed */

/* ---- questions ---- */

/* Can it hide anything? Otherwise values are copied without being validated. */
bool schema_mask_has_marks(const struct schema_mask *m);
/* The index of the contract's own version, to compare with schema_mask_field.version. */
size_t schema_mask_newest(const struct schema_mask *m);
/* Does any version describe a field at this pointer, which need not be marked? */
bool schema_mask_matches(const struct schema_mask *m, struct slice pointer);
/* A step that no schema lists. It matches only where members can have any name. */
#define MASK_ANY_KEY "/\x01"
/* In any version, is the field at this pointer hidden, inside a hidden field, or a container of
 * one that is declared? The pointer is read as those of `index` are. True if the schema is too
 * complex to tell. */
bool schema_mask_hides(const struct schema_mask *m, struct slice pointer);
/* Is the whole field hidden in every version that has it, and does one have it? */
bool schema_mask_covers(const struct schema_mask *m, struct slice pointer);
/* Does `m` hide the field as far as `other` does, in all versions or in at least one? */
bool schema_mask_also_hides(const struct schema_mask *m, const struct schema_mask *other,
                            struct slice pointer);
/* Finds a field that the newest version of `now` declares and shows, and that `was` hid. The fields
 * of `was` may not list it: it can be an entry of a map there, or deep in a recursive type.
 * `*pointer` is in `a`, or SLICE_NULL if there is none. False: it is too complex to tell. */
bool schema_mask_find_shown(const struct schema_mask *was, const struct schema_mask *now,
                            struct arena *a, struct slice *pointer);
/* The same for Avro and Protobuf values of any version of `was` that are read without a frame
 * under the newest version of `now`, so that positions or numbers identify their fields. */
bool schema_mask_find_moved(const struct schema_mask *was, const struct schema_mask *now,
                            struct arena *a, struct slice *pointer);
/* The same for entries that `was` removes with their keys, and whose values `now` replaces. */
bool schema_mask_find_shown_keys(const struct schema_mask *was, const struct schema_mask *now,
                                 struct arena *a, struct slice *pointer);
/* The same for any part that `now` shows, or gives a pseudonym, in a version in which `was` hid it.
 * A closed mask hides the parts that its schema lacks too, except below two asterisks, and
 * so does one that needs declarations. The versions of `now` must begin with those of `was`. */
bool schema_mask_find_exposed(const struct schema_mask *was, const struct schema_mask *now,
                              struct arena *a, struct slice *pointer);
/* The same for a visible field that the newest version of `now` declares, and that of `was` lacks.
 */
bool schema_mask_find_added(const struct schema_mask *was, const struct schema_mask *now,
                            struct arena *a, struct slice *pointer);

/* What a pointer finds by exact names in all versions, as bits. 0: none has such a field. */
enum {
    LISTED_SHOWN = 1,       /* a scalar that is visible, or has the pseudonym */
    LISTED_CONTAINER = 2,   /* an object, a record, an array or a map */
    LISTED_OVERRIDDEN = 4,  /* a scalar that is hidden nevertheless */
    LISTED_TOO_NARROW = 8,  /* in the newest version, a type that cannot hold the pseudonym */
    LISTED_UNDECLARED = 16, /* in the newest version, it shows members that are not declared */
    LISTED_IN_MAP = 32,     /* in the newest version, `*` meets keys that the mask does not list */
    LISTED_IN_OPAQUE = 64,  /* alone: it only leads into a Protobuf Struct or Any */
};
/* `kind` is that of a pseudonym, or SLICE_NULL. */
unsigned schema_mask_follow_listed(const struct schema_mask *m, struct slice pointer,
                                   struct slice kind);

/* Does a record that can be the newest version's whole value have a tag that hides nothing? */
bool schema_mask_ignores_root_tag(const struct schema_mask *m);

struct schema_mask_field {
    struct slice pointer; /* with `*` for items and map values; valid during the call */
    size_t version;       /* the newest that has the field, as an index */
    bool is_tagged;       /* a tag selects it */
    bool rejects_given;   /* the given replacement is not valid there */
    enum mask_replacement replacement;
    bool is_compared;                /* what is around it may reject the replacement */
    bool is_entry;                   /* it is the value of any key that the schema does not list */
    const struct mask_place *parent; /* NULL: it is the whole value */
    const struct mask_edge *edge;
    /* The outermost container around the field that is also declared as a scalar, such as an
     * address in one string. It is a prefix of `pointer`, and empty if there is none. */
    struct slice scalar_pointer;
};
typedef void (*schema_mask_field_seen)(void *arg, const struct schema_mask_field *field);
/* Visits each hidden field once, those of the newest version first, except undeclared members.
 * A recursive type is entered once on each path, and at most MASK_LISTED_MAX fields are visited.
 * False: a version is too complex to be masked, and its values are withheld. */
enum { MASK_LISTED_MAX = 10000 };
bool schema_mask_fields(const struct schema_mask *m, schema_mask_field_seen seen, void *arg);
/* If the field's record is recursive, and the nested one shows the field, returns the name of the
 * member that holds it, and otherwise SLICE_NULL. Only direct recursion is found. */
struct slice schema_mask_recursion(const struct schema_mask_field *f);
/* Like schema_mask_fields, for the fields and undeclared members that have no replacement in some
 * version, with the newest such one. */
void schema_mask_impossible_fields(const struct schema_mask *m, schema_mask_field_seen seen,
                                   void *arg);

/* ---- values ---- */

enum mask_outcome {
    MASK_DONE,
    /* The value must be withheld: */
    MASK_UNREADABLE,     /* it is valid under no version that it may have */
    MASK_AMBIGUOUS,      /* versions disagree on which of its bytes are hidden */
    MASK_NO_REPLACEMENT, /* the result would not be valid */
    MASK_ENVELOPE,       /* it is a whole CloudEvent, and the marks are meant for its parts */
    MASK_TOO_COMPLEX,    /* the schema is */
};
/* A fragment of a sentence about a record, without any of its data. */
const char *mask_outcome_text(enum mask_outcome outcome);

/* These append the masked payload to `out`, or nothing unless they return MASK_DONE. The payload
 * may be any bytes, but not null. If `ids` is NULL, IDs are replaced like other hidden fields. */

/* For a value whose frame names its version. `index` and `payload` are those of
 * schema_validate_indexed. A message index in front of the payload is copied. */
enum mask_outcome schema_mask_framed(const struct schema_mask *m, size_t version,
                                     struct slice *index, struct slice *payload,
                                     const struct mask_ids *ids, struct schema_scratch *scratch,
                                     struct bytes *out);
/* For a value without a frame. It is masked under the newest version that accepts it. Avro values
 * must also have the same hidden bytes under all versions from `oldest` on that accept them. */
enum mask_outcome schema_mask_bare(const struct schema_mask *m, size_t oldest, struct slice payload,
                                   const struct mask_ids *ids, struct schema_scratch *scratch,
                                   struct bytes *out);

#endif
