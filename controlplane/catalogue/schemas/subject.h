/* The schema registry inside the catalogue: how views represent subjects, schemas with IDs, and
 * proposals. Internal to this module; other modules use subjects.h. */
#ifndef CATALOGUE_SUBJECT_H
#define CATALOGUE_SUBJECT_H

#include "catalogue/internal.h"

/* These follow the document kinds in the list of what an entry touched. They are in the order in
 * which a view is built, because a subject's leaf points to schemas. */
enum registry_kind { REGISTRY_SCHEMA = 64, REGISTRY_SUBJECT, REGISTRY_PROPOSAL };
static inline bool is_registry(unsigned kind)
{
    return kind >= REGISTRY_SCHEMA;
}

enum { SUBJECT_KEY_MAX = 2 * CATALOGUE_SUBJECT_NAME_MAX_BYTES + 8 };

/* view_version.shares_references in the cell VERSION_SINCE. */
#define VERSION_SHARES_REFERENCES (INT64_C(1) << 32)

/* A version that a schema refers to. */
struct leaf_reference {
    const struct view_reference *to;
    const struct leaf_schema *from;
};

struct leaf_schema {
    struct view_schema v; /* must be first */
    _Atomic uint32_t refs;
    atomic_bool broken;
    _Atomic(struct schema *) compiled[2]; /* references; by contract_variant */
    atomic_bool options_known;
    _Atomic uint64_t options;  /* view_schema_options */
    _Atomic uint64_t relation; /* cached for the last contract schema (subject_accepted.c) */
    uint64_t rev;
    uint8_t identity[DIGEST_BYTES];
    struct packed_text text; /* n == 0: used by no version, and not found by lookups */
    bool is_value;           /* the text is a JSON value of a contract */
    struct leaf_reference *reference;
    _Alignas(16) uint8_t data[];
};

struct leaf_subject {
    struct view_subject v; /* must be first; its versions reference their schemas */
    _Atomic uint32_t refs;
    struct view_version *version;              /* writable alias of v.version */
    const int32_t *schema_id;                  /* one per version */
    int32_t last;                              /* highest version ever assigned */
    _Atomic(_Atomic uint64_t *) type_statuses; /* owned; a cache of record_subjects.c, or NULL */
    _Alignas(16) uint8_t data[];
};

struct leaf_proposal {
    struct view_proposal v; /* must be first */
    _Atomic uint32_t refs;
    uint64_t rev;
    uint8_t identity[DIGEST_BYTES];
    struct packed_text text;
    _Alignas(16) uint8_t data[];
};

/* Shared between views for as long as the registry does not change. */
struct part_subjects {
    _Atomic uint32_t refs;
    struct sorted subjects, schemas, proposals; /* hold the references */
    struct sorted by_identity, by_guid;         /* struct leaf_schema */
    struct sorted uses;                         /* struct view_version, by schema */
    struct sorted references;                   /* struct leaf_reference, by what it refers to */
    struct subject_counts *subjects_before, *uses_before; /* owned (subject_pages.c) */
};
extern const struct sorted_kind kind_schema, kind_subject, kind_proposal, kind_identity, kind_guid,
    kind_use, kind_reference;
const struct part_subjects *subjects_of(const struct view *v); /* never NULL */
struct part_subjects *subjects_ref(struct part_subjects *p);   /* NULL: there are none */
void subjects_unref(struct part_subjects *p);
struct part_subjects *subjects_all(struct catalogue *c);
struct part_subjects *subjects_change(struct catalogue *c, const struct part_subjects *old,
                                      const struct touched_name *name, size_t n);

/* subject_pages.c: the counts of a new part, and view_subject_skip for its two lists. */
void subjects_count(struct part_subjects *p, const struct part_subjects *old,
                    const struct sorted_kind *of_subjects, const struct sorted_kind *of_uses);
size_t subjects_skip(const struct part_subjects *p, size_t from, unsigned counted, size_t *skip);
size_t subjects_skip_uses(const struct part_subjects *p, size_t from, unsigned counted,
                          size_t *skip);

/* Returns the name, built in `key`, of the item that an entry touched by writing this row. */
struct slice subject_touched(const struct row *r, enum registry_kind *kind,
                             uint8_t key[SUBJECT_KEY_MAX]);
const void *subject_leaf_make(struct catalogue *c, enum registry_kind kind, struct slice name);
void subject_leaf_unref(enum registry_kind kind, const void *leaf);

/* Build leaves from rows (subject_leaf.c). leaf_subject_make also consumes the subject's rows
 * from `versions`, and leaves the statement on the next row or sets *more to false. The
 * versions' schemas are not set yet. */
struct leaf_schema *leaf_schema_make(const struct row *r, const struct packed_text *text);
struct leaf_subject *leaf_subject_make(const struct row *r, sqlite3_stmt *versions, bool *more);
struct leaf_proposal *leaf_proposal_make(const struct row *r, const struct packed_text *text);
void leaf_schema_unref(const void *schema);
void leaf_subject_unref(const void *subject);
void leaf_proposal_unref(const void *proposal);

/* ":context:name", as stored in rows. */
struct slice subject_key(struct slice context, struct slice name, struct arena *a);
void subject_split(struct slice key, struct slice *context, struct slice *name);
struct reference_list {
    const struct view_reference *item;
    size_t n;
};
/* Convert references to and from their form in rows. Unpacking returns false if they are
 * malformed. */
void references_pack(const struct view_reference *refs, size_t n, struct bytes *out);
size_t references_count(struct slice packed);
bool references_unpack(struct slice packed, struct view_reference *out, size_t n);

const struct leaf_schema *schema_leaf(const struct view *v, struct slice context, int32_t id);
const struct leaf_schema *schema_leaf_by_identity(const struct view *v, struct slice context,
                                                  const uint8_t identity[DIGEST_BYTES]);
/* Finds the schema with this identity and these custom options, even if its text is gone. */
const struct leaf_schema *schema_leaf_find(const struct view *v, struct slice context,
                                           const uint8_t identity[DIGEST_BYTES], uint64_t options);
/* Selects the compiled variant that a contract needs: whether JSON Schema's "format" is
 * asserted, or whether Protobuf values may have unknown fields. */
static inline bool contract_variant(const struct contract *c, const struct view_schema *s)
{
    return s->format == SCHEMA_PROTOBUF ? c->value.unknown_fields == UNKNOWN_ACCEPT
                                        : c->value.check_formats;
}
bool schema_leaf_compiled(const struct view *v, const struct leaf_schema *s, bool variant,
                          struct schema **out);
/* A version 8 UUID (RFC 9562) derived from the schema's identity. */
void schema_guid(const uint8_t identity[DIGEST_BYTES], uint8_t guid[16]);
/* The GUID for a schema that gets a new ID: schema_guid, unless custom options distinguish it
 * from other schemas. */
void schema_new_guid(const struct view *v, struct slice context, enum schema_format format,
                     const uint8_t identity[DIGEST_BYTES], uint64_t options, uint8_t guid[16]);
/* A contract's schema as its author wrote it, from the JSON value that is stored. */
struct slice contract_text(struct slice value, struct arena *a);
/* Writes the registry for a backup, as members of an object. Writes nothing if it is empty. */
void subjects_export(const struct view *v, struct json_writer *w);
void check_subjects(struct catalogue *c);
void check_none(struct catalogue *c, const char *sql); /* check.c: asserts an empty result */
void subject_prepare(struct request_subject *s);

/* text.c: builds the row of a text whose digest is already set. */
void text_compress(struct text_part *part, struct arena *a);

#endif
