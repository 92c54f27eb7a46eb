/* The schema registry's part of a view: subjects, their versions, and schemas by their numbers. One
 * catalogue for all: the subject `<topic>-value` (and `<topic>-key`) of a topic that has a contract
 * is the contract's, and its versions are the schemas that the contract has had. */
#ifndef CATALOGUE_SUBJECTS_H
#define CATALOGUE_SUBJECTS_H

#include "catalogue/view.h"
#include "schema/compatible.h"

/* Each context has its own subjects and its own numbers; "" is the default one. */

struct view_reference {
    struct slice name; /* as the schema's text calls it */
    struct slice subject;
    int32_t version;
};

/* A schema that has a number. Equal ones (schema_normal, with the same references, metadata, rules
 * and custom options) have one number in their context for ever. */
struct view_schema {
    struct slice context;
    int32_t id; /* from 1 */
    uint8_t guid[16];
    enum schema_format format;
    const struct view_reference *reference;
    size_t references_n;
    struct slice metadata, rules; /* JSON objects as they came; NULL: none. Kept, not executed */
};

struct view_version {
    int32_t version; /* from 1; not given again while the subject has others */
    int32_t since;   /* of a contract's: the oldest version whose values this one reads; else 0 */
    bool deleted;    /* softly: found when it is asked for by its id, or with deleted=true */
    int64_t time_ms; /* when it was registered */
    const struct view_schema *schema;
    const struct view_subject *subject;
};

enum subject_mode {
    SUBJECT_UNSET, /* that of the context, else the cluster's, else READWRITE */
    SUBJECT_READWRITE,
    SUBJECT_READONLY,
    SUBJECT_READONLY_OVERRIDE,
    SUBJECT_IMPORT,
    SUBJECT_FORWARD,
};
extern const char *const subject_modes[]; /* "UNSET", "READWRITE", ... */

struct view_subject {
    struct slice context, name;         /* name "": what the whole context is set to */
    const struct view_version *version; /* ascending */
    size_t versions_n;
    size_t living_n;     /* not deleted */
    int32_t level;       /* enum schema_level; -1: unset */
    struct slice config; /* further settings, a JSON object as it came; NULL: none */
    enum subject_mode mode;
    uint64_t rev; /* rises with each change of the subject, and never repeats */
};

/* Also those that have no version, but settings: living_n says which ones clients are told of. */
size_t view_subjects_n(const struct view *v);
/* By context, then name. */
const struct view_subject *view_subject_at(const struct view *v, size_t i);
/* Where the subjects of a context with this prefix begin. */
size_t view_subject_find(const struct view *v, struct slice context, struct slice prefix);
/* What a list with an offset counts; several can be combined. */
enum view_counted {
    VIEW_LIVING_SUBJECTS = 1,
    VIEW_DELETED_SUBJECTS = 2, /* all of their versions are */
    VIEW_LIVING_VERSIONS = 4,
    VIEW_DELETED_VERSIONS = 8,
};
/* Passes over the subjects from index `from` on that count for at most *skip together, without
 * visiting them all. Returns the index after them, and leaves the rest in *skip. */
size_t view_subject_skip(const struct view *v, size_t from, unsigned counted, size_t *skip);
/* The same for the i of view_schema_use. */
size_t view_schema_use_skip(const struct view *v, const struct view_schema *s, unsigned counted,
                            size_t *skip);
const struct view_subject *view_subject_by_name(const struct view *v, struct slice context,
                                                struct slice name);
/* The topic with a contract whose subject this is; *is_key says for what. NULL: an ordinary one. */
const struct view_topic *view_subject_topic(const struct view *v, struct slice context,
                                            struct slice name, bool *is_key);
/* The other way round: the subject of a topic's values, or keys, whether there is a contract or
 * not; NULL: it has none. */
const struct view_subject *view_topic_subject(const struct view *v, const struct view_topic *t,
                                              bool is_key);
/* The subject that holds the schemas which resolve to the contract's (`accept: resolvable`). They
 * need ids, but are not versions of the contract. NULL: there is none. */
#define SUBJECT_WRITERS_SUFFIX "/writers"
const struct view_subject *view_topic_writers(const struct view *v, const struct view_topic *t,
                                              bool is_key);
bool view_subject_is_writers(const struct view *v, struct slice context, struct slice name);
/* The version that is the contract's own schema now; NULL: the subject has none of a contract. */
const struct view_version *view_contract_version(const struct view_subject *s);
/* The i-th subject that holds a file which schemas of this contract's subject import, by the same
 * number of a version: "orders-value/common/money.proto" of "orders-value". NULL: no more. */
const struct view_subject *view_subject_file(const struct view *v, struct slice subject, size_t i);
/* The topic whose contract has made such a subject; NULL: it is none. */
const struct view_topic *view_subject_file_topic(const struct view *v, struct slice context,
                                                 struct slice name);
/* In force: the subject's own, that of its context, the default context's; then -1, READWRITE. */
int32_t view_subject_level(const struct view *v, struct slice context, struct slice name);
enum subject_mode view_subject_mode(const struct view *v, struct slice context, struct slice name);

const struct view_schema *view_schema_by_id(const struct view *v, struct slice context, int32_t id);
/* The i-th by context and number: contexts have it each with a number of their own. */
const struct view_schema *view_schema_by_guid(const struct view *v, const uint8_t guid[16],
                                              size_t i);
/* `identity` is schema_identity's. That leaves out the custom options of Protobuf
 * (schema_custom_options), so schemas that differ only in these have the same. */
bool view_schema_has_identity(const struct view_schema *s, const uint8_t identity[32]);
uint64_t view_schema_options(const struct view *v, const struct view_schema *s);
void schema_identity(enum schema_format format, struct slice text,
                     const struct view_reference *refs, size_t refs_n, struct slice metadata,
                     struct slice rules, uint8_t out[32]);
/* For who asks again and again: the text is in its normal form already (schema_normal). */
void schema_identity_normal(enum schema_format format, struct slice normal,
                            const struct view_reference *refs, size_t refs_n, struct slice metadata,
                            struct slice rules, uint8_t out[32]);
/* All that have a number, by context and number; NULL: no version has it any more. */
size_t view_schemas_n(const struct view *v);
const struct view_schema *view_schema_at(const struct view *v, size_t i);
/* The i-th version that has the schema, by subject; NULL: no more. */
const struct view_version *view_schema_use(const struct view *v, const struct view_schema *s,
                                           size_t i);
/* The i-th schema that refers to this version; NULL: no more. */
const struct view_schema *view_schema_referring(const struct view *v, struct slice context,
                                                struct slice subject, int32_t version, size_t i);

/* Its text as it was registered, in the arena. */
struct slice view_schema_text(const struct view_schema *s, struct arena *a);
/* Compiled with its references for the caller, who unrefs it; any thread. Nothing is kept: of all
 * that people register, most is compared once. NULL: it does not compile here. */
struct schema *view_schema_compile(const struct view *v, const struct view_schema *s);
/* The texts that references stand for, those of their own included, in the arena: for
 * schema_compile. False: refs[*missing], or what it refers to, is not there, or there are too many.
 */
bool view_references(const struct view *v, struct slice context, const struct view_reference *refs,
                     size_t refs_n, struct arena *a, struct schema_reference **out, size_t *out_n,
                     size_t *missing);

/* The schema with its references embedded, as a contract has it, in the arena; unchanged where that
 * is not possible. */
struct slice view_schema_whole(const struct view *v, enum schema_format format, struct slice text,
                               const struct view_reference *refs, size_t refs_n, struct arena *a);

/* May a value (or key) of the topic have this schema? *out has it compiled, also when it is
 * retired. */
enum view_taken { VIEW_TAKEN, VIEW_UNKNOWN, VIEW_OTHER_SUBJECT, VIEW_RETIRED, VIEW_BROKEN };
enum view_taken view_topic_takes(const struct view *v, const struct view_topic *t, bool is_key,
                                 const struct view_schema *s, struct schema **out);

/* A schema that somebody wants for a contract's subject: its owner accepts or refuses it. */
struct view_proposal {
    int32_t id;
    struct slice topic;
    bool is_key;
    enum schema_format format;
    const struct view_reference *reference;
    size_t references_n;
    struct slice metadata, rules;
    struct slice principal, client; /* who proposed it first; client: its address or name, or "" */
    int64_t first_ms, last_ms;
    int64_t times;
};
size_t view_proposals_n(const struct view *v);
const struct view_proposal *view_proposal_at(const struct view *v, size_t i); /* by id */
const struct view_proposal *view_proposal_by_id(const struct view *v, int32_t id);
struct slice view_proposal_text(const struct view_proposal *p, struct arena *a);

/* --- changes (REQUEST_SUBJECT) ---------------------------------------------------------------- */

enum subject_change {
    SUBJECT_REGISTER, /* a version; also one that is there: its number is the answer */
    SUBJECT_PROPOSE,  /* the same for a contract's subject */
    SUBJECT_DELETE,   /* version, or 0: all of the subject; softly, or for good */
    SUBJECT_CONFIG,   /* level, config; remove: unset. subject "": of the context */
    SUBJECT_MODE,     /* mode; remove: unset; force: though there are versions */
    SUBJECT_REFUSE,   /* the proposal `id` goes */
    SUBJECT_RESTORE,  /* text: subjects, numbers and proposals as the catalogue's export has them */
    SUBJECT_ADOPT,    /* the controller's: contracts from before the registry get their versions */
    SUBJECT_RESERVE,  /* no new schema of the context gets a number up to `id` */
    SUBJECT_CONTRACT, /* a policy gives the subject's topic a contract (adoption.h) */
};

struct request_prepared;

struct request_subject {
    enum subject_change change;
    struct slice context, subject;
    int32_t version; /* REGISTER: 0, or the one that it is to have (IMPORT) */
    int32_t id;      /* REGISTER: 0, or the number that it is to have (IMPORT) */
    bool permanent, remove, force;
    bool would_resolve; /* PROPOSE: for the response; `accept: resolvable` would accept it */
    enum schema_format format;
    struct slice text; /* it compiles */
    bool lenient;      /* but only with schema_options.lenient */
    uint64_t options;  /* its schema_custom_options */
    const struct view_reference *reference;
    size_t references_n;
    uint8_t guid[16]; /* REGISTER in mode IMPORT: that it is to have; zeros: one is made */
    struct slice metadata, rules, client;
    int32_t level;
    struct slice config;
    enum subject_mode mode;
    /* REGISTER: the rev of the subject beside whose versions the API has judged compatibility (0:
     * it had none); when it has moved the result is "subject.moved", and the call begins again. */
    uint64_t judged;
    struct request_prepared *prepared; /* owned; by request_prepare, or NULL */
};
/* result.reason: "subject.invalid" "subject.unknown" "subject.deleted" "subject.not-deleted"
 * "subject.contract" (it belongs to one) "subject.moved" "version.unknown" "version.deleted"
 * "version.not-deleted" "version.taken" "schema.referenced" "reference.unknown" "id.taken"
 * "mode.read-only" "mode.not-import" "mode.not-empty" "proposals.full" "proposal.unknown"
 * "nodes.older" "registry.starting" (try again) "limit.subjects" "limit.versions" "limit.schemas".
 * result.body has, behind the catalogue's own "version": {"id":..,"subject_version":..,"guid":".."}
 * of REGISTER,
 * {"proposal":..} of PROPOSE, {"versions":[..]} of DELETE. */

#endif
