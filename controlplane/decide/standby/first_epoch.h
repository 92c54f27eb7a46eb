/* The leader epoch in which a new partition begins. Internal to the module. */
#ifndef DECIDE_FIRST_EPOCH_H
#define DECIDE_FIRST_EPOCH_H

#include "base/minmax.h"
#include "catalogue/history/partition_history.h"
#include "catalogue/links/links.h"

/* The primary of an earlier term may have added a partition with the same number. A resync tells
 * the two apart by the failover's epoch in partition 0 (standby_is_saved_namesake), which can be
 * several jumps ahead of the term. `t` is NULL for a new topic. */
static inline int32_t site_first_epoch(const struct view *v, const struct view_topic *t)
{
    int64_t term = v->site.status.term;
    struct partition_history h = t ? view_history(t, 0) : (struct partition_history){0};
    /* Any cause counts, because an election can replace a failover's pending change. */
    int64_t changed = h.n > 0 ? h.change[h.n - 1].leader_epoch : 0;
    int64_t jumps = changed / SITE_EPOCH_JUMP;
    if (term == 0 || jumps <= term)
        return (int32_t)min_i64(term * SITE_EPOCH_JUMP, INT32_MAX / 2);
    /* A site of release 0.4.0 would use the first epochs of this jump again in a later term. */
    return (int32_t)max_i64(changed, jumps * SITE_EPOCH_JUMP + SITE_EPOCH_JUMP / 2);
}

#endif
