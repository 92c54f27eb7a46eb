#include "broker/partitions/standby/standby.h"
#include "broker/failover.h"

#include "base/minmax.h"
#include "catalogue/links/links.h"
#include "catalogue/standby/checkpoint.h"
#include "catalogue/standby/site_histories.h"
#include "log/clean.h"

bool standby_is_saved_unrelated_log(const struct broker *b, const struct partition *p,
                                    int32_t last_epoch)
{
    return view_is_saved_unrelated_log(b->view, p->topic->view, p->index, last_epoch);
}

bool standby_surplus_is_saved(const struct broker *b, const struct partition *p, int64_t end,
                              int32_t last_epoch)
{
    struct partition_history all = view_history(p->topic->view, p->index);
    struct partition_history saved = history_until(all, b->view->site.status.resynced_ms);
    int64_t replaced_from, saved_from;
    if (standby_is_saved_unrelated_log(b, p, last_epoch))
        return true;
    (void)history_locate(saved, end, last_epoch, &saved_from);
    return history_changed_since(saved, last_epoch) &&
           history_locate(all, end, last_epoch, &replaced_from) != HISTORY_PENDING &&
           replaced_from >= saved_from;
}

bool standby_is_from_before_resync(const struct broker *b, const struct partition *p, int64_t end,
                                   int32_t last_epoch)
{
    return b->view->site.status.resynced_ms > 0 && !p->topic->view->internal &&
           standby_surplus_is_saved(b, p, end, last_epoch);
}

int64_t standby_replaced_from(const struct partition *p)
{
    int64_t offset;
    (void)history_locate(view_history(p->topic->view, p->index), plog_end_offset(p->log),
                         standby_last_epoch(p), &offset);
    return offset;
}

int64_t standby_hidden_from(const struct broker *b, const struct partition *p)
{
    /* Only until the standby has caught up. The tests below can also match records that both sites
     * have, which would otherwise stay hidden. */
    if (!standby_holds_copies(b) || view_checkpoint(b->view)->state != CHECKPOINT_AWAITED)
        return INT64_MAX;
    int32_t last_epoch = standby_last_epoch(p);
    int64_t from = INT64_MAX;
    if (standby_is_from_before_resync(b, p, plog_end_offset(p->log), last_epoch))
        from = standby_is_saved_unrelated_log(b, p, last_epoch) ? 0 : standby_replaced_from(p);
    from = view_abandoned_from(p->topic->view, p->index, from, last_epoch);
    return max_i64(from, partition_start(p));
}

/* In each case the leader may be copying the log again, and so have less than any follower. */
bool standby_accepts_loss(const struct broker *b, const struct partition *p, int64_t end,
                          int32_t last_epoch)
{
    return end < plog_purged_offset(p->log) || end < p->checkpoint.again_end ||
           standby_surplus_is_saved(b, p, end, last_epoch);
}

enum missed_resync standby_missed_resync(const struct broker *b, const struct partition *p,
                                         struct follower_log log, int64_t leader_start)
{
    if (log.start <= leader_start || view_ids_have(p->view->isr, p->view->isr_n, log.node) ||
        !standby_is_from_before_resync(b, p, log.end, log.last_epoch))
        return MISSED_RESYNC_NONE;
    return log.start > partition_tier_row(p).end ? MISSED_RESYNC_COPY_AGAIN : MISSED_RESYNC_TIERED;
}

bool standby_holds_tier(const struct broker *b, const struct partition *p)
{
    const struct view_site *site = &b->view->site;
    struct partition_tier row = partition_tier_row(p);
    if (row.end == 0 || (!p->outcomes && row.markers_end <= 1))
        return false;
    if (site->status.role == SITE_DEPOSED || b->site.holds_writes)
        return true;
    if (!site_copies(site) || site->status.resynced_ms == 0 ||
        view_checkpoint(b->view)->state != CHECKPOINT_AWAITED)
        return false;
    if (site->copied_version == 0) /* the primary's histories are not known yet */
        return true;
    const struct history_change *failover = partition_failover(p);
    int64_t end = plog_end_offset(p->log);
    return failover && row.end <= failover->offset && end >= failover->offset &&
           (standby_last_epoch(p) < failover->leader_epoch ||
            end - failover->offset < STANDBY_FAILOVER_OFFSETS);
}

/* A start that a leader has reported never falls within a term and a history, so the copy reaches
 * it. Any other start may be above the primary's for ever. */
bool standby_lacks_erasure_start(const struct broker *b, const struct partition *p,
                                 const struct partition_erasures *e)
{
    const struct view_topic *t = p->topic->view;
    return e && site_copies(&b->view->site) && !t->deleted && !t->is_retained &&
           partition_start(p) < e->start.offset && e->start.term == b->view->site.status.term &&
           !history_changed_since(view_history(t, p->index), e->start.leader_epoch);
}

/* Such a step would leave only records of the abandoned history. Their transactions would stay
 * open after the records have expired. The leader reports no divergence for a log that ends exactly
 * at its start. */
static bool keeps_only_abandoned(const struct broker *b, const struct partition *p,
                                 const struct replica_decision *d, int64_t leader_start)
{
    int64_t end = plog_end_offset(p->log);
    if (plog_start_offset(p->log) >= leader_start || !site_copies(&b->view->site))
        return false;
    int32_t last_epoch = standby_last_epoch(p);
    if (d->step == REPLICA_APPEND)
        return end == leader_start && last_epoch >= 0 && standby_replaced_from(p) < end &&
               standby_surplus_is_saved(b, p, end, last_epoch);
    return d->step == REPLICA_TRUNCATE && d->offset == leader_start && d->offset < end &&
           standby_is_from_before_resync(b, p, end, last_epoch);
}

/* A replica that was down may learn of a resync only when its site is the primary again. Records
 * below the start matter most where a rewrite or the tier was to replace them. */
bool standby_start_is_outdated(const struct broker *b, const struct partition *p,
                               const struct replica_decision *d, int64_t leader_start)
{
    if (leader_start < 0 || plog_start_wanted(p->log) <= leader_start)
        return keeps_only_abandoned(b, p, d, leader_start);
    const struct view_topic *t = p->topic->view;
    bool is_in_sync = view_ids_have(p->view->isr, p->view->isr_n, b->config.node_id);
    if (d->step != REPLICA_TRUNCATE && d->step != REPLICA_APPEND)
        return false;
    const struct follower_log own = {.node = b->config.node_id,
                                     .start = plog_start_wanted(p->log),
                                     .end = plog_end_offset(p->log),
                                     .last_epoch = standby_last_epoch(p)};
    if (site_copies(&b->view->site)
            ? standby_is_from_before_resync(b, p, own.end, own.last_epoch)
            : standby_missed_resync(b, p, own, leader_start) == MISSED_RESYNC_COPY_AGAIN)
        return true;
    if (d->step == REPLICA_TRUNCATE)
        return d->loses_acknowledged && (standby_holds_copies(b) || b->view->site.status.term > 0);
    return standby_holds_copies(b) && (t->internal || t->tier) && !is_in_sync;
}
