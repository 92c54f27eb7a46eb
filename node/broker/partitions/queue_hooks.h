/* All that partitions know of queues. The functions are called only if p->queues is set. */
#ifndef BROKER_PARTITIONS_QUEUE_HOOKS_H
#define BROKER_PARTITIONS_QUEUE_HOOKS_H

#include "broker/partitions/unfinished.h"

struct clean_removals;

/* What keeps some records in the log. */
enum eviction { EVICTION_DONE, EVICTION_AWAITS_LETTERS, EVICTION_AWAITS_LOCKS };

struct queue_hooks {
    void (*moved)(struct broker *b, struct partition *p); /* the high watermark or the log start */
    void (*resign)(struct broker *b, struct partition *p, int16_t error); /* clears p->queues */
    void (*deleted)(struct broker *b, struct partition *p); /* its topic is soft-deleted */
    /* The first such record from this offset on; INT64_MAX: there is none. */
    int64_t (*first_unfinished)(const struct broker *b, const struct partition *p,
                                enum unfinished_kind kind, int64_t from);
    void (*expiring)(struct broker *b, struct partition *p); /* p->unfinished has changed */
    /* Compaction is about to remove these records. Call it again each tick until it is done. */
    enum eviction (*evict)(struct broker *b, struct partition *p,
                           const struct clean_removals *removals, bool ends_locks);
};

#endif
