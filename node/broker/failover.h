/* The last failover of the site, as a partition's history has recorded it. */
#ifndef BROKER_FAILOVER_H
#define BROKER_FAILOVER_H

#include "broker/partitions/partition.h"

/* NULL if there was none. */
static inline const struct history_change *partition_failover(const struct partition *p)
{
    struct partition_history h = view_history(p->topic->view, p->index);
    while (h.n > 0 && h.change[h.n - 1].cause != HISTORY_BY_FAILOVER)
        h.n--;
    return h.n > 0 ? &h.change[h.n - 1] : NULL;
}

/* The epoch is exact, whereas the change's offset may be lower than the end of the copy. */
static inline bool failover_follows(const struct history_change *failover,
                                    const struct partition *p, int64_t offset)
{
    int32_t epoch = plog_epoch_at(p->log, offset);
    return epoch >= 0 ? epoch < failover->leader_epoch : offset < failover->offset;
}

#endif
