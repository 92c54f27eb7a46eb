/* A bounded table of who writes and reads each topic. A flow is one writer or reader of one topic,
 * with its totals and an hour of history. Each node keeps what it has seen itself, and the tables
 * of several nodes can be merged. */
#ifndef FLOWS_FLOWS_H
#define FLOWS_FLOWS_H

#include "base/bytes.h"

enum {
    FLOWS_MAX = 30000, /* on one node */
    FLOW_TEXT_MAX = 512,
    FLOW_CLIENT_ID_MAX = 128,
    FLOW_TOPIC_ID_BYTES = 16,
    FLOW_MINUTES = 61, /* an hour, and the current minute */
    FLOW_MINUTE_MS = 60000,
    FLOW_TRANSACTIONS = 8,
};
#define FLOWS_KEEP_MS (35 * INT64_C(86400000))

enum flow_kind {
    FLOW_PRODUCER,
    FLOW_GROUP,
    FLOW_CONSUMER, /* a Kafka client that fetches, in a group or not */
    FLOW_HTTP_READER,
    /* A principal has used its permission, possibly without any traffic. These are not listed. */
    FLOW_READ_PERMISSION,
    FLOW_WRITE_PERMISSION,
    FLOW_KINDS
};
enum { FLOW_TRAFFIC_KINDS = FLOW_READ_PERMISSION };

static inline bool flow_is_traffic(enum flow_kind kind)
{
    return kind < FLOW_READ_PERMISSION;
}

/* A group is identified by its name, and any other flow by its name and principal. The client ID
 * is part of the identity only if there is nothing else: no name, and the principal "anonymous".
 * Fields that do not identify the flow keep their latest value. Long texts are truncated. */
struct flow_id {
    enum flow_kind kind;
    struct slice topic;
    const uint8_t *topic_id; /* distinguishes topics that had the same name */
    struct slice name;       /* the signing key's ID or the group; may be empty */
    struct slice principal, client_id;
    struct slice transactional_id; /* may be empty; only flows_count reads it */
};

/* A flow keeps a sample of the transactional IDs in use: those with the smallest hashes, so that
 * the flows of one application keep the same ones however many instances it has. */
struct flow_transaction {
    uint64_t hash; /* 0: unused */
    int64_t last_ms;
};

struct flow_counts {
    uint64_t records, bytes, rejected;
    uint64_t neighbours; /* valid records that were rejected with their batch; not in `rejected` */
    /* Stored records whose key belongs in another partition, and the key_layout_id by which it
     * does. A flow keeps only the count for its latest layout. */
    uint64_t misplaced, layout;
};

struct flow_minute {
    uint64_t bytes;
    uint32_t records, rejected;
    uint32_t lag_records, lag_ms; /* the largest of the minute, plus 1; 0: not measured */
};

/* A measurement of a group on one topic. */
struct flow_lag {
    int64_t measured_ms; /* 0: none */
    int64_t records, ms; /* -1: not known */
    uint64_t offsets;    /* the sum of its committed offsets */
    uint32_t partitions; /* that have one */
};

struct flow {
    struct flow_id id; /* owns its texts */
    struct flow_counts total;
    int64_t first_ms, last_ms;
    int64_t neighbours_ms; /* when total.neighbours last rose; 0: never */
    int64_t misplaced_ms;  /* the same for total.misplaced */
    struct flow_lag lag;
    struct flow_minute *history; /* a ring; NULL: nothing happened within the hour */
    int64_t minute;              /* the newest in the ring, counted from the epoch */
    size_t index;
    struct flow_transaction *transaction; /* FLOW_TRANSACTIONS of them, or NULL */
};

struct flows;
struct flows *flows_new(uint64_t seed, size_t max, int64_t now_ms);
void flows_free(struct flows *f); /* NULL is allowed */

/* Records activity, possibly with all counts zero. If the table is full, this first evicts the
 * flows that were seen least recently, preferring those that only a client ID identifies. */
void flows_count(struct flows *f, const struct flow_id *id, struct flow_counts counts,
                 int64_t now_ms);
/* Records a group's lag, and counts the advance of its offsets since the previous measurement. */
void flows_measure(struct flows *f, const struct flow_id *id, const struct flow_lag *lag,
                   int64_t committed_ms);
/* Ends a round, whose measurements all had this time. Any other group was deleted or has moved
 * to another node, so its lag is dropped. */
void flows_end_round(struct flows *f, int64_t measured_ms);
/* Adds a flow of another table. */
void flows_merge(struct flows *f, const struct flow *other);
/* Drops flows after five weeks, and histories after an hour. */
void flows_expire(struct flows *f, int64_t now_ms);

/* Flows are borrowed until the table changes. */
const struct flow *flows_find(struct flows *f, const struct flow_id *id);
size_t flows_size(const struct flows *f);
const struct flow *flows_at(const struct flows *f, size_t i);
void flows_sort(struct flows *f); /* by topic, kind, name, principal and client ID */

struct flows_summary {
    int64_t since_ms; /* when recording began; of merged tables, the latest such time */
    uint64_t evicted; /* flows dropped because the table was full */
    uint64_t changes, additions;
};
struct flows_summary flows_summary(const struct flows *f);
void flows_merge_summary(struct flows *f, int64_t since_ms, uint64_t evicted);

struct flow_minute flow_minute_at(const struct flow *flow, int64_t minute);
struct flow_rates {
    double records, bytes, rejected;
};
/* For each second, averaged over about the last minute. */
struct flow_rates flow_rates(const struct flow *flow, int64_t now_ms);

#endif
