/* Read-only descriptions of this node's replicas, for searches on other threads. */
#ifndef BROKER_REPLICA_LIST_H
#define BROKER_REPLICA_LIST_H

#include "base/json.h"
#include "broker/broker.h"
#include "catalogue/erasure/erasures.h"
#include "log/segment_list.h"

struct listed_replica {
    const struct view_topic *topic;
    struct plog_segments log;
    int64_t high_watermark;
    int64_t stable, end;        /* the log's offsets; `log` has no batch from `stable` on */
    struct erasure_start start; /* as clients and a standby are told it; only on the leader */
    int64_t headerless_from, headerless_to; /* no record at these offsets has headers */
    bool leads;
    bool has_tiered; /* only the tier has the records below log.start */
};

struct replica_list {
    const struct view *view; /* a new reference; NULL before the first view */
    uint64_t store_id;
    struct listed_replica *replica; /* in the arena */
    size_t n;
};

struct replica_list broker_list_replicas(struct broker *b, struct arena *a);
/* The state of the transaction that wrote this offset: "committed", "aborted" or "open". */
const char *broker_transaction_state(struct broker *b, const struct plog_id *id,
                                     int64_t producer_id, int64_t offset);
/* Writes an object for each queue that this node leads and that has not finished the record, and
 * counts it off *room. Returns false if that did not suffice. */
bool broker_put_unfinished(struct broker *b, const struct topic_id *topic, int32_t partition,
                           int64_t offset, size_t *room, struct json_writer *w);

#endif
