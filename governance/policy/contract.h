/* The documents of docs/reference/contracts.md as structs: parsing with exact reasons, and printing
 * back. Parsing is strict: an unknown field is an error that names the nearest known one, and a
 * field or value whose behaviour is not built yet is refused by name. A parsed document is
 * immutable; its strings live in its own arena. */
#ifndef POLICY_CONTRACT_H
#define POLICY_CONTRACT_H

#include "base/arena.h"
#include "base/json.h"
#include "policy/access/access.h"
#include "policy/replies/reply.h"
#include "schema/frame.h"
#include "schema/schema.h"

enum document_kind {
    DOCUMENT_TOPIC,
    DOCUMENT_TEAM,
    DOCUMENT_PRODUCER,
    DOCUMENT_POLICY,
    DOCUMENT_GRANT,
    DOCUMENT_QUOTA,
    DOCUMENT_WEBHOOK, /* since 0.3.0 */
    DOCUMENT_LINK,    /* since 0.4.0 */
    DOCUMENT_KINDS,
};
/* `timestamp.past: forever`, which overrides the default of a Policy. */
#define CONTRACT_PAST_FOREVER INT64_MAX

enum contract_event { CONTRACT_EVENT, CONTRACT_COMMAND, CONTRACT_CHANGE };
enum contract_mode { MODE_ENFORCE, MODE_QUARANTINE, MODE_SHADOW, MODE_OFF };
/* Of a schema's versions. Each accepts what the one before it accepts. */
enum contract_accept { ACCEPT_LATEST, ACCEPT_COMPATIBLE, ACCEPT_RESOLVABLE };
enum contract_fallback { FALLBACK_UNSET, FALLBACK_OLDER, FALLBACK_NONE };
/* Unset: null values are allowed if the topic is compacted. */
enum contract_tombstones { TOMBSTONES_UNSET, TOMBSTONES_ALLOW, TOMBSTONES_REFUSE };
/* Whether one signature may cover a group of records. Unset: no. */
enum contract_groups { GROUPS_UNSET, GROUPS_ALLOW, GROUPS_REFUSE };
enum contract_foreign { FOREIGN_UNSET, FOREIGN_REJECT, FOREIGN_IGNORE };
enum contract_cleanup { CLEANUP_DELETE, CLEANUP_COMPACT, CLEANUP_COMPACT_DELETE };
/* The later ones have a schema, as values have. */
enum contract_key_format {
    KEY_ANY,
    KEY_STRING,
    KEY_BYTES,
    KEY_JSON,
    KEY_AVRO,
    KEY_PROTOBUF,
    KEY_MSGPACK,
};
/* What Kafka Streams appends to the key of a windowed aggregation. */
enum contract_window { KEY_WINDOW_NONE, KEY_WINDOW_TIME, KEY_WINDOW_SESSION };
/* Whether subscriptions by pattern match the topic's derived topics. Unset: they do. */
enum contract_derived { DERIVED_UNSET, DERIVED_LISTED, DERIVED_UNLISTED };
/* Under which subjects producers register the schemas of values. Unset: the topic's. */
enum contract_subjects { SUBJECTS_UNSET, SUBJECTS_TOPIC, SUBJECTS_RECORD };
/* The hash by which senders choose a key's partition. Unset: each has its own. */
enum contract_partitioner { PARTITIONER_UNSET, PARTITIONER_MURMUR2, PARTITIONER_CRC32 };
/* Whether the topic's team has rights to it without a Producer or a Grant. */
enum contract_access { CONTRACT_ACCESS_TEAM, CONTRACT_ACCESS_LISTED };
enum contract_flush { FLUSH_SYNC, FLUSH_REPLICATED };
/* Whose time a record has: its producer's (also when unset), or that of the node that appends it.
 */
enum contract_ordering { QUEUE_ORDERING_UNSET, QUEUE_ORDERING_NONE, QUEUE_ORDERING_KEY };
enum contract_dead_letters { DEAD_LETTERS_UNSET, DEAD_LETTERS_KEEP, DEAD_LETTERS_DROP };
enum contract_timestamp { TIMESTAMP_UNSET, TIMESTAMP_CREATE, TIMESTAMP_APPEND };

/* By what a record is known as a repeat, and where its first copy is looked for. */
enum contract_once { ONCE_NONE, ONCE_SIGNATURE, ONCE_HEADER, ONCE_CLOUDEVENT };
enum contract_replay { REPLAY_UNSET, REPLAY_PARTITION, REPLAY_TOPIC };

/* Must the topics of a name space have contracts, and do contracts count? */
enum governance {
    GOVERNANCE_UNSET, /* in a policy: the next shorter prefix decides, last the cluster */
    GOVERNANCE_ON,
    GOVERNANCE_OFF,
    GOVERNANCE_OPTIONAL,
};

/* What becomes of a schema that a client of the registry wants for a contract: its team decides, or
 * one that is compatible is accepted by itself. */
enum proposals { PROPOSALS_UNSET, PROPOSALS_REVIEW, PROPOSALS_COMPATIBLE };

/* What a value has that a Protobuf schema does not know. */
enum contract_unknown { UNKNOWN_REFUSE, UNKNOWN_ACCEPT };

struct name_list {
    struct slice *item;
    size_t n;
};

enum rule_mode { RULE_IGNORE, RULE_SHADOW, RULE_ENFORCE };
enum rule_dialect { RULE_DIALECT_CEL, RULE_DIALECT_CONFLUENT };

/* A condition on records (rule_set.h). */
struct contract_rule {
    struct slice name, expression, message;
    enum rule_mode mode; /* never RULE_IGNORE */
    enum rule_dialect dialect;
};

struct rule_list {
    struct contract_rule *item;
    size_t n;
};

enum personal_mode { PERSONAL_UNSTATED, PERSONAL_NONE, PERSONAL_LABEL, PERSONAL_MASK };

/* Where records have personal data (personal.h). */
struct personal {
    enum personal_mode mode;
    struct name_list show; /* its item is NULL if it is unset (shown.h) */
    struct name_list pseudonym_places, pseudonym_kinds; /* parallel */
    struct name_list fields;                            /* personal_item_parse */
    struct name_list tags;                              /* of the schema's fields */
    struct slice subject;             /* an item of the contract's index; empty: none */
    struct name_list former_subjects; /* such items, for records without the subject */
    struct name_list subject_places, subject_kinds;    /* parallel (subjects.h) */
    struct name_list replace_pointers, replace_values; /* parallel; the values are JSON texts */
};

/* Values for omitted fields (defaults.h): paths such as "retention.time", and JSON texts. */
struct defaults {
    struct name_list paths, values; /* parallel */
};

/* Rows of a field table, by their index. */
struct field_set {
    uint64_t word[2];
};

/* Defaults stand in policy/contract.c's field table, from which docs/reference/contracts.md is
 * generated. */
struct contract {
    struct slice name;
    struct slice team;
    struct slice description;
    enum contract_access access;
    enum contract_event event;
    struct slice type;
    struct {
        enum schema_format format;
        struct slice schema_text; /* empty for bytes */
        bool check_formats;       /* value.formats: assert */
        enum contract_unknown unknown_fields;
        enum framing framing;
        enum contract_accept accept;
        enum contract_fallback fallback;
        enum contract_subjects subjects;
        enum contract_tombstones tombstones;
        enum rule_mode protovalidate;
        /* Other subjects' schemas: what the schema calls them, and "subject@version". The API puts
         * them into schema_text: a stored contract has none. */
        struct name_list reference_names, references;
        struct slice compatibility; /* what schema_level_parse takes */
        struct name_list examples;  /* texts, each must be valid */
    } value;
    struct {
        enum contract_key_format format;
        bool required;
        struct slice schema_text; /* of a format that has one */
        struct name_list examples;
        enum framing framing;
        enum contract_window window;
        bool canonical;
        enum contract_partitioner partitioner;
    } key;
    struct name_list headers_required;
    struct {
        bool required;
        int64_t window_ms;           /* default 2 min */
        struct name_list headers;    /* names that the signature must cover */
        enum contract_replay replay; /* short for `once`: unset in a parsed document */
        enum contract_groups groups;
        enum contract_foreign foreign;
    } signing;
    struct { /* all are set, or none */
        enum contract_once id;
        struct slice header; /* with ONCE_HEADER */
        int64_t window_ms;
        enum contract_replay replay;
    } once;
    struct {
        int64_t time_ms;    /* -1: forever */
        int64_t size_bytes; /* -1: unlimited */
        enum contract_cleanup cleanup;
        int64_t local_ms, local_bytes; /* -1: unset; see contract_is_tiered */
    } retention;
    struct {
        int64_t min_lag_ms, max_lag_ms, delete_retention_ms; /* -1: unset */
        int32_t dirty_percent;                               /* likewise */
    } compaction;
    struct {
        enum contract_timestamp source;
        int64_t past_ms;       /* -1: unset; see contract_past_ms */
        int64_t future_ms;     /* how far it may lie ahead; -1: any */
        bool had_past_default; /* a node of 0.7.0 reads an unset `past` as the retention */
    } timestamp;
    struct {
        int64_t max_bytes;         /* of an uploaded object; -1: no uploads */
        int64_t unused_ms;         /* -1: unset */
        struct name_list prefixes; /* of URLs in external stores */
    } attachments;
    struct {
        enum contract_ordering ordering;
        enum contract_dead_letters dead_letters;
    } queue;
    int32_t partitions;
    int32_t replicas;
    int32_t min_insync_replicas;
    int64_t record_limit_bytes;
    enum contract_flush flush;
    enum contract_mode mode;
    enum contract_derived derived_topics;
    struct name_list retry;                 /* delays, each a duration (retry.h) */
    struct name_list index;                 /* further IDs of a record (index.h) */
    struct name_list tag_names, tag_values; /* parallel */
    struct rule_list rules;
    struct personal personal;
    struct {
        struct slice successor; /* a topic's name; may be empty */
        int64_t sunset_ms;      /* 0: none */
    } deprecated;
    struct defaults defaults; /* those of the Policies when the first contract was applied */
    struct slice supplied;    /* not stored: a JSON array of the values that Policies supply now */
    struct field_set stated;  /* not in the text: the fields that its author gave (stated.h) */
    struct field_set provisional; /* earlier defaults that the next change ends (kept_values.h) */
};

struct team {
    struct slice name, description, contact;
    struct name_list members; /* principals */
};

enum key_state { KEY_ACTIVE, KEY_REVOKED };

struct producer_key {
    struct slice id; /* unique within the producer; the signature's kid is "<producer>/<id>" */
    uint8_t public_key[32];
    enum key_state state;
    int64_t not_before_ms; /* 0: none */
    int64_t not_after_ms;  /* 0: none */
    int64_t revoked_at_ms;
    struct slice reason;
};

/* What a service relies on in a topic that it reads. */
struct producer_read {
    struct slice topic;
    struct name_list fields; /* JSON Pointers, in which * stands for any item */
};

struct producer_reads {
    struct producer_read *item;
    size_t n;
};

struct producer {
    struct slice name, team, description;
    struct producer_key *key;
    size_t keys_n;
    struct name_list topics;     /* exact names, or prefixes ending in '*' */
    struct name_list principals; /* who may write unsigned as this producer */
    struct name_list groups;     /* by which the service reads: names or prefixes */
    struct name_list internal;   /* topics without a contract: names, or a group and "-*" */
    struct producer_reads reads;
    struct producer_replies replies;
    bool deleted; /* only its name, team and topics are left, for its retired keys */
};

/* Where webhooks may connect (destination.h). */
struct destination_rules {
    struct name_list networks, hosts;
};

struct policy {
    struct slice name;
    struct slice prefix; /* of topic names; "" is the root */
    enum governance governance;
    /* Unset: NULL slice, empty list, or -1, and the next shorter prefix decides. */
    struct slice owner;   /* the only team that creates topics here, besides administrators */
    int32_t discoverable; /* all who are signed in may read the contracts; -1 unset, 0, 1 */
    int32_t team_logins;  /* the owner may create logins for its services; -1 unset, 0, 1 */
    struct slice naming_pattern;
    struct name_list required_fields; /* JSON pointers into the contract document */
    struct name_list allowed_formats;
    struct slice compatibility; /* that schemas keep, whatever their contracts say */
    int64_t retention_min_ms, retention_max_ms;
    int32_t replicas_min;
    int32_t min_insync_min;   /* of min_insync_replicas */
    int32_t signing_required; /* -1 unset, 0, 1 */
    struct name_list modes_allowed, flush_allowed;
    int64_t record_limit_max_bytes;
    struct { /* the terms of contracts that are made from registered schemas (policy_adopting) */
        struct slice team, compatibility, mode, accept, event, rules;
    } adopt;
    enum proposals proposals;
    int64_t deletion_grace_ms; /* how long a deleted topic can be brought back */
    int32_t deletion_approval; /* a second person agrees to what loses records; -1 unset, 0, 1 */
    struct destination_rules webhooks;
    struct name_list personal_modes; /* if there are any, a contract must state one of them */
    int32_t personal_closed;         /* contracts need personal.show; -1 unset, 0, 1 */
    struct rule_list rules;          /* these accumulate, so policy_resolve leaves them out */
    struct name_list default_names, default_values; /* `defaults` as it was written */
    struct defaults defaults;                       /* policy_resolve leaves these out too */
};

/* Who may do what: a role, or Kafka's operations, on names. */
struct grant {
    struct slice name, description;
    struct name_list principals; /* also "*" and "team:name" */
    struct name_list issuer_groups;
    enum access_role role;
    struct name_list operation_names;
    uint32_t operations; /* the same as bits (1 << enum access_operation) */
    struct name_list topics, groups, transactional_ids; /* exact, or beginnings that end in '*' */
    bool cluster;
    struct name_list hosts; /* addresses; empty: any */
    bool deny;
    bool personal; /* clearance for the personal data of its topics */
};

/* How much somebody may use. -1: as much as it wants. */
struct quota {
    struct slice name, description;
    /* Whom it is for. Empty: it does not matter; "*": each one that has no quota of its own. */
    struct slice principal, client_id, address;
    int64_t produce, fetch; /* bytes a second on each node */
    int32_t requests;       /* percent of one processor */
    int32_t connections;    /* new ones a second */
    int32_t mutations;      /* partitions made or deleted a second */
    int32_t partitions;     /* of a team's topics */
    int64_t storage;        /* bytes of a team's topics */
};

enum webhook_format { WEBHOOK_VALUE, WEBHOOK_CLOUDEVENT, WEBHOOK_RECORD, WEBHOOK_RAW };

struct webhook {
    struct slice name, team, description, topic, url;
    struct {
        struct name_list keys, headers, values;
    } filter;
    bool from_earliest, ordered;
    enum webhook_format format;
    int32_t batch_size, concurrency;
    int32_t rate;           /* requests a second; 0: no limit */
    struct name_list retry; /* replaces the delays of the contract */
    int64_t timeout_ms;
    bool decodes_cloudevents; /* behaviour.cloudevent_data: decoded */
    bool keeps_pace;          /* behaviour.overload: pause */
};

enum link_source_kind { LINK_KIND_KAFKA, LINK_KIND_WRIT };
enum link_login {
    LINK_LOGIN_NONE,
    LINK_LOGIN_PLAIN,
    LINK_LOGIN_SCRAM_256,
    LINK_LOGIN_SCRAM_512,
    LINK_LOGIN_OAUTHBEARER
};
/* What a producer is told before its topic is promoted. */
enum link_producers { LINK_PRODUCERS_REJECT, LINK_PRODUCERS_WAIT };

/* The link's secret is the password, the certificate's key in PEM, or the key and then a line with
 * the password. With OAUTHBEARER, a token takes the place of the password. */
struct link_source {
    enum link_source_kind kind;
    struct name_list servers; /* "host:port" */
    struct link_tls {
        bool is_off;
        struct slice ca;          /* PEM; empty: the system's authorities */
        struct slice certificate; /* PEM, of the client; may be empty */
    } tls;
    struct {
        enum link_login mechanism;
        struct slice user;                                  /* may be empty with a token */
        struct name_list extension_names, extension_values; /* of OAUTHBEARER (KIP-342) */
    } login;
};

struct link_document {
    struct slice name, description, registry;
    struct link_source source;
    struct name_list topics, groups; /* patterns */
    int64_t rate_bytes;              /* a second, for all nodes together; 0: no limit */
    struct name_list exclude;        /* patterns of topics that are not copied */
    int64_t start_ms;                /* a first copy leaves out older records; 0: none */
    struct name_list follow;         /* "acls", "quotas", "schemas" */
    struct slice registry_ca;        /* PEM; empty: the system's authorities */
    enum link_producers producers;
    struct { /* patterns of this cluster's own names that followed rules may cover */
        struct name_list users, groups, transactional_ids;
    } shared;
};

struct document {
    enum document_kind kind;
    struct slice name;
    struct arena arena; /* owns every slice below */
    union {
        struct contract topic;
        struct team team;
        struct producer producer;
        struct policy policy;
        struct grant grant;
        struct quota quota;
        struct webhook webhook;
        struct link_document link;
    };
};

/* One reason why a document is refused. pointer is a JSON Pointer into the document. */
struct document_error {
    char code[48]; /* of plan_codes.def, possibly that of a newer node */
    char pointer[160];
    char detail[320];
};

struct document_errors {
    struct document_error *item; /* owned */
    size_t n, cap;
    size_t omitted; /* further errors, for which there was no room */
};
/* Adds an error that was found elsewhere. plan_code.h has the function that reports a new one. */
void document_errors_copy(struct document_errors *es, const char *code, const char *pointer,
                          const char *detail);
void document_errors_append(struct document_errors *es, const struct document_errors *more);
/* As a JSON array, whole: each with code, pointer and detail. */
void document_errors_write(const struct document_errors *es, struct json_writer *w);
void document_errors_free(struct document_errors *es);

/* Reads a document that a user wrote, and gives the omitted fields their defaults. node is its
 * object in doc. Returns a new document (document_free) or NULL with at least one error. */
struct document *document_parse(const struct json_doc *doc, uint32_t node,
                                struct document_errors *errors);
/* Reads a complete document, as a node shows it in a response. */
struct document *document_parse_response(const struct json_doc *doc, uint32_t node,
                                         struct document_errors *errors);
/* Reads a text that any release has stored: in the catalogue, a backup, a topic's history or a
 * proof. A contract that had earlier defaults keeps those that clients rely on (kept_values.h). */
struct document *document_parse_stored(const struct json_doc *doc, uint32_t node,
                                       struct document_errors *errors);
/* A stored Topic whose schema and examples were cut out of its text (null and [] stand there).
 * `schema` is what was cut out, which matters only if document_needs_schema... */
struct document *document_parse_cut(const struct json_doc *doc, uint32_t node, struct slice schema,
                                    struct document_errors *errors);
bool document_needs_schema(const struct json_doc *doc, uint32_t node);
/* ... and the whole one again. The two are JSON as document_write has it in their places; n 0: the
 * document has none. Lives in the arena, borrows the rest from `cut`, and is never freed. */
struct document *document_join(const struct document *cut, struct slice schema,
                               struct slice examples, struct arena *a);
void document_free(struct document *d);
/* The document as JSON with every field, in the order of the field table, defaults included; equal
 * documents give equal bytes, so comparing texts is comparing documents. */
void document_write(const struct document *d, struct bytes *out);
/* As the catalogue keeps it. A contract gets a marker, which says that it has today's defaults. */
void document_write_stored(const struct document *d, struct bytes *out);
/* Can a node of release 0.7.0 read the stored text, and will it enforce the same? */
bool document_fits_release_0_7(const struct document *d);
/* The text whose digest the audit log has. For all but some early contracts, it is `stored`. */
void document_write_audited(struct slice stored, struct bytes *out);
/* Of a violation field.unknown, whose detail begins with the kind: does this release have the
 * field? */
bool document_knows_field(struct slice detail, struct slice pointer);
/* Its JSON Schema: what document_parse takes, but for what hangs on other documents. in_path: kind
 * and name stand in the path of a request; the document need not repeat them. */
void document_describe(enum document_kind kind, bool in_path, struct json_writer *w);
/* Field by field: appends one entry per difference to a JSON array being written:
 * {"pointer": "/retention/time", "old": ..., "new": ...}. */
void document_diff(const struct document *old, const struct document *now, struct json_writer *w);

const char *document_kind_name(enum document_kind k); /* "Topic" */
bool document_kind_parse(struct slice name, enum document_kind *out);

/* Compiles a Topic's value schema and judges its examples by it. 0 and one reference in *out (NULL
 * for format bytes and for other kinds), or ERR_INVALID with at least one error at /value/schema or
 * /value/examples/<i>. Costly: run it on a worker. */
int document_compile(const struct document *d, struct schema **out, struct document_errors *errors);

/* With `once` the time in a batch's header is at most so much before its storing. */
enum { CONTRACT_ONCE_SLACK_MS = 60000 };
/* Signatures are read from the log after a start: so long after the time in its header a batch is
 * needed for that. */
int64_t contract_remembers_ms(const struct contract *c);

static inline bool contract_is_tiered(const struct contract *c)
{
    return c->retention.local_ms > 0 || c->retention.local_bytes > 0;
}

static inline bool contract_allows_tombstones(const struct contract *c)
{
    return c->value.tombstones == TOMBSTONES_UNSET ? c->retention.cleanup != CLEANUP_DELETE
                                                   : c->value.tombstones == TOMBSTONES_ALLOW;
}

/* The format of a key's schema; SCHEMA_BYTES: keys have none. */
enum schema_format contract_key_schema(const struct contract *c);
/* How the schema of the contract's values, or keys, is compiled. The type is borrowed. */
static inline struct schema_options contract_schema_options(const struct contract *c, bool is_key)
{
    return (struct schema_options){.check_formats = c->value.check_formats,
                                   .type = is_key ? SLICE_NULL : c->type,
                                   .lists_types = !is_key && c->value.subjects == SUBJECTS_RECORD,
                                   .unknown_fields = c->value.unknown_fields == UNKNOWN_ACCEPT};
}
/* The same for its key: errors at /key/schema or /key/examples/<i>. */
int document_compile_key(const struct document *d, struct schema **out,
                         struct document_errors *errors);
/* Both, for a document that is not stored yet. A schema is limited (schema_options.bounded) unless
 * `stored`, the topic's present document or NULL, has it too. *out is the value's schema, also when
 * only the key's is rejected. */
int document_compile_new(const struct document *d, const struct document *stored,
                         struct schema **out, struct document_errors *errors);

#endif
