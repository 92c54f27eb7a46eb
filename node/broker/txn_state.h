/* What the broker's files for transactions share: messages on their way out (txn/post.h), questions
 * to coordinators (txn_gate.c), markers that are not replicated yet (txn_markers.c). */
#ifndef BROKER_TXN_STATE_H
#define BROKER_TXN_STATE_H

#include "broker/partition.h"
#include "txn/coordinator.h"

struct marker_wait;

struct transactions {
    struct txn_out out;   /* sent before the step ends */
    struct txn_out taken; /* while it is */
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

/* The partition that a message is about, if this node leads it. Also of a topic that is deleted and
 * kept: it may come back. */
static inline struct partition *txn_led(const struct broker *b, const struct wire_txn_post *post)
{
    const struct topic_row *t = topic_by_id(b, post->topic_id);
    bool has = t && post->partition >= 0 && post->partition < t->partitions_n;
    struct partition *p = has ? t->partition[post->partition] : NULL;
    return p && p->lead ? p : NULL;
}

#endif
