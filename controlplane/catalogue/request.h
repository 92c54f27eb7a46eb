/* Requests to the catalogue and their results. Requests come from the broker, the API and the
 * controller, and cross threads: each is one owned object that gets exactly one result. */
#ifndef CATALOGUE_REQUEST_H
#define CATALOGUE_REQUEST_H

#include "base/bytes.h"
#include "catalogue/changes.h"
#include "catalogue/request_payloads.h"
#include "policy/access/caller.h"

enum request_kind {
#define REQUEST(kind, payload, result, wait) REQUEST_##kind,
#include "catalogue/requests.def"
#undef REQUEST
    REQUEST_KINDS
};

/* Which nodes must enforce a change before its response is sent. */
enum request_wait {
    REQUEST_WAIT_THIS_NODE, /* the change is protected by epochs, or needs no protection */
    REQUEST_WAIT_ALL_NODES,
    /* All nodes as well. The request changes the rules that data threads apply, so it is not
     * decided during a large decision, and is repeated only with an idempotency key. */
    REQUEST_WAIT_GOVERNANCE,
};

enum result_type { RESULT_NONE, RESULT_TOPIC, RESULT_PRODUCER_IDS, RESULT_NODE, RESULT_PARTITIONS };

enum request_wait request_wait_of(enum request_kind kind);
enum result_type request_result_type(enum request_kind kind); /* RESULT_NONE for an unknown kind */

struct recovery;

struct request {
    enum request_kind kind;
    uint64_t id; /* chosen by the sender; returned in the result */
    struct slice principal;
    /* How the principal authenticated, for the audit log. If zeroed, it is a client of a listener
     * without logins or, with another principal, the cluster itself. */
    struct caller caller;
    struct slice reason; /* for the audit log; may be NULL */
    struct slice correlation_id;
    struct slice idempotency_key; /* may be NULL */
    int64_t now_ms;
    uint8_t random[64];  /* entropy for new IDs, because deciding is pure */
    bool dry_run;        /* decide as usual, but write nothing */
    uint64_t if_version; /* 0: any; else no document has changed since this catalogue version */
    /* The version (view.h) that the request's one resource must have. 0: any. UINT64_MAX: the
     * resource must not exist (If-None-Match: *). */
    uint64_t if_resource_version;
    bool owner_checked;      /* the principal may change only what its teams own */
    struct name_list accept; /* guards overridden by name, such as "loses-records" */
    struct slice name;       /* the resource that the request is about, if requests.def says so */

    /* The original API call, stored if the change must wait for approval (empty: it cannot wait),
     * and the approval that it has (changes.h). Neither is forwarded. */
    struct slice call;
    struct consent consent;

    /* Only the member that requests.def gives for `kind` may be used. */
    union {
        struct request_apply apply;
        struct request_deletion deletion;
        struct request_grants grants;
        struct request_change change;
        struct producer_key key;
        struct request_subject *subject;
        struct request_topic topic;
        struct request_partitions partitions;
        struct request_tier tier;
        struct request_cut cut;
        struct request_redrive redrive;
        struct request_damage damage;
        struct request_producer_ids producer_ids;
        struct request_group group;
        struct request_audit audit;
        struct request_bootstrap bootstrap;
        struct request_registration registration;
        struct request_node node;
        struct request_join_token join_token;
        struct request_join join;
        struct request_restore restore;
        const struct recovery *recovery; /* borrowed */
        struct request_access access;
        struct request_credentials credentials;
        struct request_token token;
        struct request_admin_token admin_token;
        struct request_authority authority;
        struct request_webhook webhook;
        struct request_relation relation;
        struct request_dismissal dismissal;
        struct request_link link;
        struct request_link_rules link_rules;
        struct request_site site;
        struct request_erasure erasure;
    };

    struct arena arena; /* owns every slice and array above */
};

struct request *request_new(enum request_kind kind);
/* For code that handles several kinds: the payload, or an empty one if r has another payload. */
const struct request_apply *request_as_apply(const struct request *r);
const struct request_topic *request_as_topic(const struct request *r);
bool request_is_about_site(const struct request *r);    /* its payload is `site` */
bool request_is_about_erasure(const struct request *r); /* likewise */
/* Does it only record what has happened, or is it a part of logging in, reading or writing? */
bool request_is_bookkeeping(const struct request *r);
/* The audit log's name for what a request with the payload `audit` reports. */
const char *request_audited_action(enum request_kind kind, const struct view_config *value,
                                   size_t n);
/* Whether it only records the result of a run of writ backup. */
bool request_reports_backup(const struct request *r);
/* Computes the canonical texts and digests of the documents, and compresses them. The API worker
 * calls this before it sends the request, to spare the control thread that work. */
void request_prepare(struct request *r);
/* Follows request_prepare, for the same reason: parses the Protobuf schemas of the contracts that
 * differ from those of the view, and the schemas that they replace. */
void request_parse_schemas(struct request *r, const struct view *v);
void request_free(struct request *r);
/* Frees at most this many documents, since there may be thousands. False: none are left. */
bool request_free_some(struct request *r, size_t documents);

/* The outcome of one request_partition. */
struct result_partition {
    /* ERR_OK, ERR_NOT_FOUND, ERR_CONFLICT (a stale partition, leader or broker epoch), ERR_INVALID
     * or ERR_UNAVAILABLE (no eligible leader). */
    enum err_code code;
    char reason[32]; /* a stable code: "partition-epoch", "fenced", "not-needed", ... */
    int32_t leader, leader_epoch, partition_epoch; /* after the change */
};

struct result {
    uint64_t request_id;
    enum err_code code; /* ERR_OK, ERR_INVALID (violations), ERR_CONFLICT, ERR_NOT_FOUND, ... */
    char reason[48];    /* a stable code for the API and Kafka: "topic.exists", "if-version", ... */
    char message[512];
    uint64_t version;                          /* the catalogue version after the decision */
    bool changed;                              /* false: nothing had to be done */
    struct bytes body;                         /* owned; JSON, usually the plan; may be empty */
    struct document_errors violations;         /* owned; pointers start with /documents/<i> */
    struct incompatibility *incompatibilities; /* owned; set only on the controller */
    int64_t waiting_change; /* not 0: the request was stored as this change, to await approval */
    bool is_for_standby;    /* a standby should copy the change; set only on the controller */

    enum result_type type; /* RESULT_NONE, with a zeroed union, if the request was never decided */
    union {
        struct topic_id topic_id;  /* RESULT_TOPIC: the last topic affected, or zero */
        int64_t first_producer_id; /* RESULT_PRODUCER_IDS */
        struct {
            int32_t id;
            uint64_t broker_epoch;
        } node; /* RESULT_NODE */
        struct {
            struct result_partition *item; /* owned; in the order of the request */
            size_t n;
        } partitions; /* RESULT_PARTITIONS */
    };
};

void result_free(struct result *r);

/* False if the encoding omits part of the request, such as documents. The API forwards such a
 * request to the controller as the HTTP call that caused it. */
bool request_can_be_forwarded(const struct request *r);
/* Decoding checks every length and fails with ERR_INVALID. */
void request_encode(const struct request *r, struct bytes *out); /* for this release */
void request_encode_at(const struct request *r, enum view_level level, struct bytes *out);
int request_decode(struct slice in, struct request **out, struct err *err);
void result_encode(const struct result *r, struct bytes *out);
int result_decode(enum request_kind kind, struct slice in, struct result **out, struct err *err);

#endif
