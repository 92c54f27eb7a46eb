/* Queries to the running node, and their payloads. The shell finds the handler by the operation
 * (node/admin/answers.def) and fills the reply. Everything is owned by the pending call. */
#ifndef API_QUESTION_H
#define API_QUESTION_H

#include "api/api.h"
#include "asyncapi/write.h"
#include "catalogue/report.h"
#include "flows/encoding.h"
#include "proof/proof.h"

/* Where the list of one node stands: entries after this number come next. */
struct api_cursor {
    int32_t node;
    int64_t after;
};

/* Long work that the node does by running one of its own commands for the caller. The reply is
 * the operation as JSON. */
struct api_operation {
    enum { API_OPERATION_START, API_OPERATION_GET, API_OPERATION_CANCEL } step;
    const char *id;
    const char *owner; /* who may see it; NULL: the caller may see all */
    /* Of API_OPERATION_START: */
    const char *principal; /* whose share of the node's operations it uses */
    const char *kind;
    const char *const *word; /* the command's options and arguments */
    size_t words_n;
    struct slice input; /* a line with the bearer token, and then the command's document, if any */
};

/* The groups that listGroups wants: the first `limit` by name that match, and that the caller may
 * see. Slices with a NULL pointer do not filter. */
struct api_groups_page {
    struct slice after, prefix, state, protocol_type;
    size_t limit;
    const struct api_ctx *asker; /* the API's own */
    /* A further filter; see control_groups_query. NULL: none. */
    bool (*wants)(void *arg, struct slice name, int64_t lag, int64_t lag_ms, bool has_problem);
    void *wants_arg;
};
bool api_groups_page_sees(const void *page, struct slice name); /* from any thread */

/* A page of the ledger or the audit log. Slices with a NULL pointer do not filter. */
struct api_entries {
    struct slice topic, code, principal, key_id, correlation_id, action, target;
    struct slice topics;        /* that the caller may see, each between newlines */
    struct slice site;          /* names a copied audit log; empty: this cluster's own */
    struct slice creations;     /* see auditstore/ledger.h */
    int64_t since_ms, until_ms; /* 0: open */
    int64_t after;              /* the sequence number at which the previous page ended; -1: none */
    int32_t limit;
    bool ascending;
    bool by_people; /* omits what the cluster does by itself */
};

struct api_logs {
    struct slice level, correlation_id;
    int64_t since_ms, until_ms;
    const struct api_cursor *cursors;
    size_t cursors_n;
    int32_t node, limit;
    bool ascending;
};

struct api_trace {
    struct slice id, topics, cursor, places; /* see trace/thread/tracer.h */
    struct slice creations;                  /* see auditstore/ledger.h */
    int64_t since_ms, until_ms;
    int32_t limit;
    bool sees_audit, audit_log; /* audit_log: and this node has the file */
};

struct api_record {
    struct slice topic;
    int32_t partition;
    int64_t offset;
    struct slice origin; /* the topic whose contract applies */
};

struct api_scrub {
    struct slice topic; /* empty: all */
    bool with_tier;
};

struct api_skip {
    struct slice topic, reason;
    int32_t partition;
    int64_t first_offset, last_offset;
    bool force;
};

struct api_unused {
    struct slice principal;
    int64_t for_ms;
    bool deletes;
};

/* The reply is empty if the group was deleted. If waiting records prevent that, it has the numbers
 * of retries and of dead letters, each in 64 bits, big-endian. */
struct api_group_deletion {
    struct slice name;
    bool discards;
};

struct api_kafka {
    int32_t node; /* 0: this one */
    bool backs_up;
    bool beyond_limit; /* admitted beyond max-connections */
};

struct api_promotion {
    int32_t node;
    struct slice correlation_id;
};

/* Writes the reply, on the thread that owns the table. */
struct api_scan {
    void (*write)(const void *arg, const struct flows *table, struct bytes *out);
    const void *arg;
    /* Optional: appends to the reply. */
    void (*write_partitions)(const void *arg, const struct report *report, struct bytes *out);
};

struct api_source {
    struct slice document, secret; /* as in mirror/migrate/inspect.h */
};

struct api_question {
    const char *operation; /* static: of a route */
    const struct caller *caller;
    const struct view *view; /* a reference, if the payload or the continuation needs one */
    union {
        struct slice name;              /* of the topic, group or webhook; listOverdue: a request */
        struct slice join;              /* joinCluster: the request's body */
        struct api_entries entries;     /* listRejections, listAudit, listRefusals */
        struct api_logs logs;           /* listLogs */
        struct slice search;            /* searchRecords: an encoded record_search */
        struct api_trace trace;         /* getTrace */
        struct api_record record;       /* getRecordStatement */
        struct proof_subject evidence;  /* getEvidenceStatement */
        struct api_scrub scrub;         /* startScrub */
        struct api_source source;       /* checkLink, listLinkAcls */
        struct api_skip skip;           /* skipDamage */
        struct api_unused unused;       /* getUnused, deleteUnused */
        struct api_kafka kafka;         /* takeKafka */
        struct api_promotion promotion; /* promoteNode */
        struct api_scan scan;           /* getActivity */
        struct flows_selection flows;   /* listFlows */
        struct asyncapi_scope asyncapi; /* getAsyncApi, getAsyncApiYaml */
        struct api_groups_page groups;  /* listGroups */
        struct api_group_deletion group_deletion; /* deleteGroup */
        struct api_issuer_step issuer;            /* beginIssuerSignIn */
        struct api_operation work;                /* getOperation */
    };
};

#endif
