/* State shared by the broker's transaction files: outgoing messages (txn/post.h), requests to
 * coordinators (txn_gate.c), and markers that are not yet replicated (txn_markers.c). */
#ifndef BROKER_TXN_STATE_H
#define BROKER_TXN_STATE_H

#include "broker/partition.h"
#include "txn/coordinator.h"

struct marker_wait;

struct transactions {
    struct txn_out out;   /* sent before the step ends */
    struct txn_out taken; /* the messages being sent */
    struct bytes payload; /* scratch: those for one node, encoded */
    struct idmap questions;
    struct deadlines questions_due;
    uint64_t next_question;
    struct marker_wait *marker; /* owned */
    size_t markers_n, markers_cap;
    bool markers_moved;    /* some may be replicated now */
    struct txn_stats gone; /* counters of coordinators that ended */
    uint64_t asked;
};

static inline struct txn_time txn_now(const struct broker *b)
{
    return (struct txn_time){b->now_ms, b->group_time.doubted ? -1 : b->time_ms};
}

/* Returns the partition that a message refers to, if this node leads it. Includes soft-deleted
 * topics, because they may be restored. */
static inline struct partition *txn_led(const struct broker *b, const struct wire_txn_post *post)
{
    const struct topic_row *t = topic_by_id(b, post->topic_id);
    bool has = t && post->partition >= 0 && post->partition < t->partitions_n;
    struct partition *p = has ? t->partition[post->partition] : NULL;
    return p && p->lead ? p : NULL;
}

#endif
