/* The schema registry's part of a view: subjects, their versions, and schemas by ID. Contracts
 * and the registry share one catalogue: if a topic has a contract, the subject `<topic>-value`
 * (and `<topic>-key`) belongs to the contract, and its versions are the schemas that the
 * contract has had. */
#ifndef CATALOGUE_SUBJECTS_H
#define CATALOGUE_SUBJECTS_H

#include "catalogue/view.h"
#include "schema/compatible.h"

/* Each context has its own subjects and schema IDs; "" is the default context. */

struct view_reference {
    struct slice name; /* the name used in the schema's text */
    struct slice subject;
    int32_t version;
};

/* A schema with an ID. Equal schemas (by schema_normal, with the same references, metadata,
 * rules and custom options) always have the same ID within a context. */
struct view_schema {
    struct slice context;
    int32_t id; /* from 1 */
    uint8_t guid[16];
    enum schema_format format;
    const struct view_reference *reference;
    size_t references_n;
    struct slice metadata, rules; /* JSON as received, not executed; NULL: none */
};

struct view_version {
    int32_t version; /* from 1; not reused while the subject has others */
    int32_t since;   /* contracts: the oldest version it can read; else 0 */
    bool deleted;    /* soft-deleted: found by ID or with deleted=true */
    /* Its registrant could read all that it refers to, directly or not, or a Link has copied it.
     * This belongs to the version, because anyone can register another subject's schema. */
    bool shares_references;
    int64_t time_ms; /* when it was registered */
    const struct view_schema *schema;
    const struct view_subject *subject;
};

enum subject_mode {
    SUBJECT_UNSET, /* inherit from the context, then the cluster, else READWRITE */
    SUBJECT_READWRITE,
    SUBJECT_READONLY,
    SUBJECT_READONLY_OVERRIDE,
    SUBJECT_IMPORT,
    SUBJECT_FORWARD,
};
extern const char *const subject_modes[]; /* "UNSET", "READWRITE", ... */

struct view_subject {
    struct slice context, name;         /* name "": the settings of the whole context */
    const struct view_version *version; /* ascending */
    size_t versions_n;
    size_t living_n;     /* not deleted */
    int32_t level;       /* enum schema_level; -1: unset */
    struct slice config; /* other settings, JSON as received; NULL: none */
    enum subject_mode mode;
    uint64_t rev; /* increases with each change; never repeats */
};

/* Includes subjects that have settings but no version. living_n determines which ones clients
 * see. */
size_t view_subjects_n(const struct view *v);
/* Ordered by context, then name. */
const struct view_subject *view_subject_at(const struct view *v, size_t i);
/* Returns the index of the context's first subject with this prefix. */
size_t view_subject_find(const struct view *v, struct slice context, struct slice prefix);
/* What the offset of a paged list counts. The flags can be combined. */
enum view_counted {
    VIEW_LIVING_SUBJECTS = 1,
    VIEW_DELETED_SUBJECTS = 2, /* subjects whose versions are all deleted */
    VIEW_LIVING_VERSIONS = 4,
    VIEW_DELETED_VERSIONS = 8,
};
/* Starting at index `from`, skips the subjects whose counts add up to at most *skip, without
 * visiting them all. Returns the index after them and leaves the remainder in *skip. */
size_t view_subject_skip(const struct view *v, size_t from, unsigned counted, size_t *skip);
/* The same for the index i of view_schema_use. */
size_t view_schema_use_skip(const struct view *v, const struct view_schema *s, unsigned counted,
                            size_t *skip);
const struct view_subject *view_subject_by_name(const struct view *v, struct slice context,
                                                struct slice name);
/* Returns the topic whose contract owns this subject, or NULL for an ordinary subject. *is_key
 * tells whether it is the key subject. */
const struct view_topic *view_subject_topic(const struct view *v, struct slice context,
                                            struct slice name, bool *is_key);
/* The inverse: returns the subject of a topic's values or keys, with or without a contract. NULL
 * if there is none. */
const struct view_subject *view_topic_subject(const struct view *v, const struct view_topic *t,
                                              bool is_key);
/* The subject that holds the schemas which resolve to the contract's (`accept: resolvable`),
 * and those of the record types that it lists. They need IDs, but are not versions of the contract.
 * NULL: there is none. */
#define SUBJECT_WRITERS_SUFFIX "/writers"
const struct view_subject *view_topic_writers(const struct view *v, const struct view_topic *t,
                                              bool is_key);
/* Rises when these subjects of the topic, or of its parent, get a schema. A node with a lower one
 * than the leader's may be unable to decode the newest records. */
int64_t view_schemas_revision(const struct view *v, const struct view_topic *t);
bool view_subject_is_writers(const struct view *v, struct slice context, struct slice name);
/* Is it that subject of a topic with value.subjects: record (record_subjects.h)? */
bool view_subject_is_kept_types(const struct view *v, struct slice context, struct slice name);
/* Returns the version that is the contract's current schema, or NULL if no version belongs to a
 * contract. */
const struct view_version *view_contract_version(const struct view_subject *s);
/* Returns the i-th subject that holds a file imported by the schemas of this contract subject,
 * or NULL past the end. It uses the same version numbers. Example:
 * "orders-value/common/money.proto" for "orders-value". */
const struct view_subject *view_subject_file(const struct view *v, struct slice subject, size_t i);
/* Returns the topic whose contract created such a file subject, or NULL if this is not one. */
const struct view_topic *view_subject_file_topic(const struct view *v, struct slice context,
                                                 struct slice name);
/* The effective setting: the subject's own, else its context's, else the default context's, else
 * -1 or READWRITE. */
int32_t view_subject_level(const struct view *v, struct slice context, struct slice name);
enum subject_mode view_subject_mode(const struct view *v, struct slice context, struct slice name);

const struct view_schema *view_schema_by_id(const struct view *v, struct slice context, int32_t id);
/* Returns the i-th schema with this GUID, ordered by context and ID. Each context assigns its
 * own ID. */
const struct view_schema *view_schema_by_guid(const struct view *v, const uint8_t guid[16],
                                              size_t i);
/* `identity` comes from schema_identity. It excludes Protobuf custom options
 * (schema_custom_options), so schemas that differ only in those have the same identity. */
bool view_schema_has_identity(const struct view_schema *s, const uint8_t identity[32]);
uint64_t view_schema_options(const struct view *v, const struct view_schema *s);
void schema_identity(enum schema_format format, struct slice text,
                     const struct view_reference *refs, size_t refs_n, struct slice metadata,
                     struct slice rules, uint8_t out[32]);
/* For repeated calls: takes a text that is already in normal form (schema_normal). */
void schema_identity_normal(enum schema_format format, struct slice normal,
                            const struct view_reference *refs, size_t refs_n, struct slice metadata,
                            struct slice rules, uint8_t out[32]);
/* All schemas that have an ID, ordered by context and ID. view_schema_at returns NULL for one
 * that no version uses any more. */
size_t view_schemas_n(const struct view *v);
const struct view_schema *view_schema_at(const struct view *v, size_t i);
/* Returns the i-th version that uses the schema, ordered by subject, or NULL past the end. */
const struct view_version *view_schema_use(const struct view *v, const struct view_schema *s,
                                           size_t i);
/* Returns the i-th schema that refers to this version, or NULL past the end. */
const struct view_schema *view_schema_referring(const struct view *v, struct slice context,
                                                struct slice subject, int32_t version, size_t i);

/* Its text as it was registered, in the arena. */
struct slice view_schema_text(const struct view_schema *s, struct arena *a);
/* Compiles the schema with its references; callable from any thread. The caller must unref the
 * result. It is not cached, because most registered schemas are compared only once. Returns NULL
 * if the schema does not compile here. */
struct schema *view_schema_compile(const struct view *v, const struct view_schema *s);
/* Resolves references, transitively, to their texts in the arena, for schema_compile. Returns
 * false if refs[*missing] or something that it refers to does not exist, or if there are too
 * many. */
bool view_references(const struct view *v, struct slice context, const struct view_reference *refs,
                     size_t refs_n, struct arena *a, struct schema_reference **out, size_t *out_n,
                     size_t *missing);

/* The schema with its references embedded, as a contract has it, in the arena; unchanged where that
 * is not possible. */
struct slice view_schema_whole(const struct view *v, enum schema_format format, struct slice text,
                               const struct view_reference *refs, size_t refs_n, struct arena *a);

/* May a value (or key) of the topic use this schema? *out receives the compiled schema, even if
 * it is retired. */
enum view_taken { VIEW_TAKEN, VIEW_UNKNOWN, VIEW_OTHER_SUBJECT, VIEW_RETIRED, VIEW_BROKEN };
enum view_taken view_topic_takes(const struct view *v, const struct view_topic *t, bool is_key,
                                 const struct view_schema *s, struct schema **out);

/* A schema proposed for a contract's subject. The contract's owner accepts or rejects it. */
struct view_proposal {
    int32_t id;
    struct slice topic;
    bool is_key;
    enum schema_format format;
    const struct view_reference *reference;
    size_t references_n;
    struct slice metadata, rules;
    struct slice principal, client; /* first proposer; client: address, name or "" */
    int64_t first_ms, last_ms;
    int64_t times;
};
size_t view_proposals_n(const struct view *v);
const struct view_proposal *view_proposal_at(const struct view *v, size_t i); /* ordered by ID */
const struct view_proposal *view_proposal_by_id(const struct view *v, int32_t id);
struct slice view_proposal_text(const struct view_proposal *p, struct arena *a);

/* --- changes (REQUEST_SUBJECT) ---------------------------------------------------------------- */

enum subject_change {
    SUBJECT_REGISTER, /* add a version, or return the ID of an existing one */
    SUBJECT_PROPOSE,  /* the same for a contract's subject */
    SUBJECT_DELETE,   /* `version`, or 0: the whole subject; soft or permanent */
    SUBJECT_CONFIG,   /* level, config; remove: unset; subject "": the context */
    SUBJECT_MODE,     /* mode; remove: unset; force: even if it has versions */
    SUBJECT_REFUSE,   /* reject the proposal `id` */
    SUBJECT_RESTORE,  /* text: subjects, IDs and proposals in the export format */
    SUBJECT_ADOPT,    /* by the controller: add versions for pre-registry contracts */
    SUBJECT_RESERVE,  /* no new schema of the context gets an ID up to `id` */
    SUBJECT_CONTRACT, /* a policy gives the subject's topic a contract (adoption.h) */
};

struct request_prepared;

struct request_subject {
    enum subject_change change;
    struct slice context, subject;
    int32_t version; /* REGISTER: 0, or the version to assign (IMPORT) */
    int32_t id;      /* REGISTER: 0, or the ID to assign (IMPORT) */
    bool permanent, remove, force;
    bool would_resolve; /* PROPOSE: for the response; `accept: resolvable` would accept it */
    enum schema_format format;
    struct slice text; /* known to compile */
    bool lenient;      /* text compiles only with schema_options.lenient */
    uint64_t options;  /* schema_custom_options of text */
    const struct view_reference *reference;
    size_t references_n;
    bool shares_references; /* REGISTER: as in view_version; also for an existing version */
    uint8_t guid[16];       /* REGISTER in mode IMPORT: the GUID; zeros: generate */
    struct slice metadata, rules, client;
    int32_t level;
    struct slice config;
    enum subject_mode mode;
    /* REGISTER: the rev of the subject against whose versions the API checked compatibility (0:
     * it had none). If the rev has changed, the result is "subject.moved" and the request starts
     * over. */
    uint64_t judged;
    struct request_prepared *prepared; /* owned; set by request_prepare, or NULL */
};
/* result.reason is one of: "subject.invalid" "subject.unknown" "subject.deleted"
 * "subject.not-deleted" "subject.contract" (it belongs to a contract) "subject.moved"
 * "version.unknown" "version.deleted" "version.not-deleted" "version.taken" "schema.referenced"
 * "reference.unknown" "id.taken" "mode.read-only" "mode.not-import" "mode.not-empty"
 * "proposals.full" "proposal.unknown" "nodes.older" "registry.starting" (try again)
 * "limit.subjects" "limit.versions" "limit.schemas".
 * After the catalogue's own "version", result.body contains:
 *   REGISTER  {"id":..,"subject_version":..,"guid":".."}
 *   PROPOSE   {"proposal":..}
 *   DELETE    {"versions":[..]} */

#endif
