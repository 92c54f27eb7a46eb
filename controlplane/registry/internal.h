/* Declarations private to the registry module. */
#ifndef REGISTRY_INTERNAL_H
#define REGISTRY_INTERNAL_H

#include "registry/registry.h"

#include "base/json.h"

enum {
    REGISTRY_SCHEMAS_MAX = 1000,           /* per response that includes schema texts */
    REGISTRY_SCHEMAS_MAX_BYTES = 16 << 20, /* per such response; any client may request one */
    REGISTRY_NAMES_MAX = 100000,           /* per response that lists names or IDs */
    REGISTRY_REFERENCES_MAX = 64,
    REGISTRY_RULES_MAX = 500,
    REGISTRY_SUBJECT_MAX_BYTES = 600, /* the longest topic name plus ample margin */
    REGISTRY_CONFLICTS_MAX = 50,      /* conflicts reported individually */
};

/* Stands for the whole registry in /config and /mode paths. New subjects may not use this name. */
#define REGISTRY_GLOBAL "__GLOBAL"

/* Error codes: the first three digits are the HTTP status. */
enum registry_error {
    BODY_WRONG = 400,
    TOKEN_NEEDED = 40101,
    SUBJECT_DENIED = 40301,
    SUBJECT_UNKNOWN = 40401,
    VERSION_UNKNOWN = 40402,
    SCHEMA_UNKNOWN = 40403,
    SUBJECT_DELETED = 40404,
    SUBJECT_NOT_DELETED = 40405,
    VERSION_DELETED = 40406,
    VERSION_NOT_DELETED = 40407,
    LEVEL_UNSET = 40408,
    MODE_UNSET = 40409,
    INCOMPATIBLE = 40901,
    SCHEMA_WRONG = 42201,
    VERSION_WRONG = 42202,
    LEVEL_WRONG = 42203,
    MODE_WRONG = 42204,
    NOT_PERMITTED = 42205,
    REFERENCED = 42206,
    ID_WRONG = 42207,
    SUBJECT_WRONG = 42208,
    SCHEMA_TOO_LARGE = 42209,
    RULES_WRONG = 42210,
    STORE_FAILED = 50001,
    TIMED_OUT = 50002,
    NOT_FORWARDED = 50003,
    NO_CONTROLLER = 50004,
};

struct registry_ctx {
    const struct view *view;
    const struct registry_call *call;
    struct arena *arena;
    struct registry_answer *out;
    bool would_resolve;           /* errors then suggest `accept: resolvable` */
    bool has_uncompared_versions; /* registry_known has reached a limit */
    bool needs_thorough_search;   /* and a thorough search has a higher one */
};

/* A subject in its context; name "" is the context itself. */
struct registry_name {
    struct slice context, name;
    bool anywhere; /* ":*:prefix": in all contexts */
};

struct registry_files {
    struct slice text;
    struct view_reference *reference;
    size_t n;
};

/* ---- name.c ---- */
struct registry_name registry_name_parse(struct slice path_context, struct slice text);
struct slice registry_name_text(struct slice context, struct slice name, struct arena *a);
bool registry_sees(const struct registry_ctx *x, const struct view_subject *s);
/* Parses the subject in the path. If it is invalid, responds with an error and returns false. */
bool registry_subject(struct registry_ctx *x, struct registry_name *out);

/* ---- query.c ---- */
/* The i-th value of a parameter, decoded; SLICE_NULL: there are no more. */
struct slice registry_query(const struct registry_ctx *x, const char *name, size_t i);
bool registry_flag(const struct registry_ctx *x, const char *name); /* true only for "true" */
/* The requested range of a list. */
struct registry_page {
    size_t skip, left;
};
struct registry_page registry_page(const struct registry_ctx *x, size_t most);
bool registry_page_take(struct registry_page *p); /* advances; true if the item is in the page */
/* Parses an integer from `least` to INT32_MAX. */
bool registry_number(struct slice text, int32_t least, int32_t *out);

/* ---- answer.c ---- */
void registry_json(struct registry_ctx *x, struct json_writer *w); /* starts a 200 response */
void registry_fail(struct registry_ctx *x, enum registry_error code, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void registry_need_token(struct registry_ctx *x);
const char *registry_type_name(enum schema_format f); /* e.g. "AVRO"; NULL: not a registry type */
bool registry_type_parse(struct slice name, enum schema_format *out);
/* Returns the text in the format that the call requests. *files receives the references to a
 * contract's imported files (files.c). version: the version that has this schema, or NULL. */
struct slice registry_schema_text(struct registry_ctx *x, const struct view_schema *schema,
                                  const struct view_version *version, struct registry_files *files);
/* Writes a schema's JSON members, without the braces. If `subject` is not NULL, also writes the
 * subject, version and ID. */
void registry_put_schema(struct registry_ctx *x, struct json_writer *w,
                         const struct view_subject *subject, const struct view_version *version,
                         const struct view_schema *schema);
void registry_put_version(struct registry_ctx *x, const struct view_subject *subject,
                          const struct view_version *version);

/* ---- find.c ---- */
/* Finds the subject in the path, including soft-deleted ones if `deleted`. If there is none,
 * responds with an error and returns NULL. */
const struct view_subject *registry_find_subject(struct registry_ctx *x, struct registry_name *name,
                                                 bool deleted);
/* `text` is a version number or "latest". */
const struct view_version *registry_find_version(struct registry_ctx *x,
                                                 const struct view_subject *s, struct slice text,
                                                 bool deleted);
const struct view_version *registry_version(const struct view_subject *s, int32_t number);
const struct view_version *registry_latest(const struct view_subject *s, bool deleted);

/* ---- files.c ---- */
/* Splits a contract's bundled text into the schema's own file and its references, allocated in
 * the arena. out->n is 0 if there is nothing to split. */
void registry_files(struct registry_ctx *x, const struct view_schema *s,
                    const struct view_version *version, struct slice text,
                    struct registry_files *out);

/* The contract's version that imports this version of a file; NULL: there is none. */
const struct view_version *registry_file_user(struct registry_ctx *x,
                                              const struct view_version *file);

/* imports.c reports a contract's file with its schema ID plus this as the version, because clients
 * reuse the number for other topics, in which the file has other versions. */
enum { REGISTRY_IMPORT_VERSION = 1000 * 1000 * 1000 };
/* Is this the subject of a contract's file of that name, and may the caller write to the topic? */
bool registry_is_own_file(const struct registry_ctx *x, const struct view_subject *s,
                          struct slice file);
/* If the reference has such a version, points it at the subject of the contract's file. */
void registry_resolve_import(const struct registry_ctx *x, struct view_reference *r);

/* ---- body.c ---- */
struct registration {
    enum schema_format format;
    struct slice text; /* NULL: none was sent */
    struct view_reference *reference;
    size_t references_n;
    struct slice metadata, rules; /* canonical JSON, or NULL */
    int32_t version, id;          /* 0: unset */
    uint8_t guid[16];             /* used only with an ID; zeros: generate one */
    bool lenient;                 /* set by registry_compile: valid only as lenient Avro */
};
bool registry_body(struct registry_ctx *x, struct json_doc *doc);
bool registry_read(struct registry_ctx *x, struct slice context, struct registration *out);
/* Compiles the schema with its references, leniently if necessary. If it is invalid, responds
 * with an error and returns false. */
bool registry_compile(struct registry_ctx *x, struct slice context, struct registration *r,
                      struct schema **out);
/* Responds with an error and returns false if the schema compiled only leniently, unless the
 * subject (which may be NULL) is being imported or its latest version is also such a schema. */
bool registry_is_valid(struct registry_ctx *x, struct registry_name name,
                       const struct view_subject *s, const struct registration *r);
/* How the custom options of Protobuf count when a schema is looked up. */
enum options_rule {
    OPTIONS_SAME,
    OPTIONS_ANY,
    /* Any, but only among legacy versions: release 0.2.0 gave one ID to all schemas that differ
     * in them, and with normalize=true it did not store them. */
    OPTIONS_LEGACY,
};
uint64_t registry_options(struct registry_ctx *x, struct slice context,
                          const struct registration *r); /* schema_custom_options */
/* Finds the version that already has this schema. Omitted metadata or rules match those of the
 * version. */
const struct view_version *registry_same(struct registry_ctx *x, const struct view_subject *s,
                                         const struct registration *r, bool deleted,
                                         enum options_rule rule);

/* Reads only the metadata and rules. */
bool registry_read_metadata(struct registry_ctx *x, const struct json_doc *doc,
                            struct registration *out);
/* Reads the member as canonical JSON (NULL if absent). If clients could not use the rules,
 * responds with an error and returns false. */
bool registry_read_rules(struct registry_ctx *x, const struct json_doc *doc, const char *member,
                         struct slice *out);

/* ---- known.c ---- */
struct registry_search {
    const struct registration *schema;
    const struct schema *compiled;
    bool deleted;     /* include soft-deleted versions */
    bool registers;   /* false: a lookup */
    bool is_thorough; /* set only by registry_known */
};
/* Returns the version whose ID a serializer with this schema should use, or NULL. For a
 * contract, it may belong to the subject that view_topic_writers returns. */
const struct view_version *registry_known(struct registry_ctx *x, const struct view_subject *s,
                                          const struct registry_search *q);
/* Does the schema resolve to the contract's, so that `accept: resolvable` accepts it? */
bool registry_resolves(const struct view_topic *t, bool is_key, const struct schema *writer);

/* ---- pydantic.c ---- */
/* Returns the text in which a contract would have the client's schema, in the arena, or SLICE_NULL
 * if that is the client's own. */
struct slice registry_repaired_text(struct registry_ctx *x, const struct registration *r);
/* If the subject's contract has a repaired schema of pydantic, gives the client's schema the same
 * repair, so that a proposal differs from the contract only where the models do. */
void registry_repair_proposal(struct registry_ctx *x, const struct view_subject *s,
                              struct registration *r);

/* ---- masked_tags.c ---- */
/* Does the client's schema tag a field that the subject's topic would show in values of this
 * version? False unless the topic masks by tags, and if `s` or `v` is NULL. */
bool registry_adds_tags(struct registry_ctx *x, const struct view_subject *s,
                        const struct schema *client, const struct view_version *v);
/* Would the topic's mask show more of its stored records if it kept the client's schema? */
bool registry_widens_mask(struct registry_ctx *x, const struct view_topic *t, bool is_key,
                          const struct schema *client);
/* Responds with an error and returns false if the metadata has a tag by which the topic masks. */
bool registry_check_metadata_tags(struct registry_ctx *x, struct registry_name name,
                                  const struct registration *r);

/* ---- references.c ---- */
bool registry_may_read(const struct registry_ctx *x, const struct view_version *v);
/* May the caller read all versions that these references lead to? False if there are none. */
bool registry_may_share(const struct registry_ctx *x, struct slice context,
                        const struct view_reference *reference, size_t n);
/* Would the caller's registration make this existing version share its references? */
bool registry_begins_sharing(const struct registry_ctx *x, const struct view_version *known);

/* ---- change.c ---- */
/* Sets out->change to a catalogue request that the caller may complete. r and s may be NULL. */
void registry_change(struct registry_ctx *x, enum subject_change change, struct registry_name name,
                     const struct view_subject *s, const struct registration *r);
/* The same, to register the schema of a version in its subject again. */
void registry_register_again(struct registry_ctx *x, const struct view_version *known);

/* ---- register.c ---- */
/* Registers a new version of a subject that has no contract, or responds with an error. */
void registry_register(struct registry_ctx *x, struct registry_name name,
                       const struct view_subject *s, struct registration *r,
                       const struct schema *newer);

/* ---- record_types.c: each returns false if the ordinary rules decide ---- */
/* A registration, and a lookup, of a schema that the subject does not have. */
bool registry_add_type(struct registry_ctx *x, struct registry_name name, struct registration *r,
                       struct schema *compiled);
bool registry_find_type(struct registry_ctx *x, struct registry_name name, struct registration *r,
                        struct schema *compiled);
/* Registers a known version again if a topic should keep it and does not, as after it was
 * registered while the topic was deleted. */
bool registry_keep_again(struct registry_ctx *x, const struct view_version *known);

/* ---- proposal.c ---- */
void registry_tell_proposal(struct registry_ctx *x, struct registry_name name, int32_t id);
/* Would the contract stop checking something that it describes now, or get other Protovalidate
 * rules? Such a schema is compatible, as `{}` is with every JSON Schema, but only the team may
 * approve it. `of_values` is NULL for a key's schema. */
bool registry_needs_review(struct registry_ctx *x, const struct view_subject *s,
                           const struct contract *of_values, const struct schema *newer);
/* If the same schema was proposed recently, responds with that proposal and returns true. */
bool registry_proposed(struct registry_ctx *x, struct registry_name name,
                       const struct registration *r);

/* ---- schemas.c ---- */
/* Parses "4b0e...", with or without hyphens. False: malformed. */
bool registry_guid_parse(struct slice text, uint8_t out[16]);
void registry_put_text(struct registry_ctx *x, const struct view_schema *s);

/* ---- level.c ---- */
enum schema_level registry_level(const struct view *v, struct registry_name name);
/* Checks `newer` against the subject's live versions, or against `only` if that is set. Messages
 * are also written to w unless it is NULL. `metadata` is that of the new version, which selects its
 * compatibility group; if it is empty, the latest version's is inherited. */
bool registry_compatible(struct registry_ctx *x, struct registry_name name,
                         const struct view_subject *s, const struct view_version *only,
                         const struct schema *newer, struct slice metadata, struct bytes *reasons,
                         struct json_writer *w);

/* ---- route handlers, one for each row of routes.def ---- */
#define REGISTRY_ROUTE(operation, ...) void registry_##operation(struct registry_ctx *x);
#include "registry/routes.def"
#undef REGISTRY_ROUTE

#endif
