/* The logs of a standby site, which are copies of the primary's with its leader epochs
 * (docs/internals/standby.md). These rules replace or relax those of ordinary replicas. */
#ifndef BROKER_PARTITIONS_STANDBY_H
#define BROKER_PARTITIONS_STANDBY_H

#include "broker/partitions/partition.h"
#include "catalogue/erasure/erasures.h"
#include "replica/follower.h"

static inline bool standby_holds_copies(const struct broker *b)
{
    return site_copies(&b->view->site) || b->view->site.status.role == SITE_TAKING_OVER;
}

/* The epoch of the last record; -1: unknown. A former primary may have later, empty epochs.
 * A log can forget the epochs of records that are only in the tier. */
static inline int32_t standby_last_epoch(const struct partition *p)
{
    struct partition_tier row = partition_tier_row(p);
    int64_t end = plog_end_offset(p->log);
    int32_t epoch = plog_epoch_at(p->log, end - 1);
    return epoch < 0 && end > 0 && row.end == end ? row.last_epoch : epoch;
}

/* Is this the log of a partition that a deposed site had added, and a resync has saved? The primary
 * has added another one with the same number. */
bool standby_is_saved_unrelated_log(const struct broker *b, const struct partition *p,
                                    int32_t last_epoch);
/* Has a resync saved all that the primary has replaced of a log with this end? */
bool standby_surplus_is_saved(const struct broker *b, const struct partition *p, int64_t end,
                              int32_t last_epoch);
/* The offset from which the primary's changes of history have replaced this log, or its end. */
int64_t standby_replaced_from(const struct partition *p);
/* The offset from which clients may not read, or INT64_MAX. A resync brings the primary's catalogue
 * before the surplus is removed, and that may lack the masks and Grants which protected it. */
int64_t standby_hidden_from(const struct broker *b, const struct partition *p);
/* On the leader: may a follower with this log delete acknowledged records that the leader lacks? */
bool standby_accepts_loss(const struct broker *b, const struct partition *p, int64_t end,
                          int32_t last_epoch);

struct follower_log {
    int32_t node;
    int64_t start, end;
    int32_t last_epoch;
};
enum missed_resync {
    MISSED_RESYNC_NONE,
    MISSED_RESYNC_TIERED,    /* the tier has the records below the follower's start */
    MISSED_RESYNC_COPY_AGAIN /* the follower copies the log again before it joins the ISR */
};
/* Is the follower out of sync, with a start from before a resync that is above the leader's? */
enum missed_resync standby_missed_resync(const struct broker *b, const struct partition *p,
                                         struct follower_log log, int64_t leader_start);
/* On a follower: was its log start raised in a history that the leader has abandoned? */
bool standby_start_is_outdated(const struct broker *b, const struct partition *p,
                               const struct replica_decision *d, int64_t leader_start);

/* Does a replica's log end before a change of history for which the site was resynced? */
bool standby_is_from_before_resync(const struct broker *b, const struct partition *p, int64_t end,
                                   int32_t last_epoch);

/* A failover's markers normally lie within this many offsets after it. */
enum { STANDBY_FAILOVER_OFFSETS = 1024 };
/* Do uploads wait, because a failover may have changed the outcome of their transactions? */
bool standby_holds_tier(const struct broker *b, const struct partition *p);

/* May the replica have or still receive records that the primary had deleted before an erasure
 * searched it? `e` may be NULL. */
bool standby_lacks_erasure_start(const struct broker *b, const struct partition *p,
                                 const struct partition_erasures *e);

#endif
