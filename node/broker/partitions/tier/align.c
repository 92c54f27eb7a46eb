#include "broker/partitions/cut.h"
#include "broker/partitions/history_start.h"
#include "broker/partitions/tier/steps.h"

#include "base/log.h"

/* Did the log miss a change of history, after which another leader may have written the tier? The
 * epoch of the election does not show that: the leader that a recovery has chosen begins in a later
 * epoch than the change. */
static bool predates_tier(const struct partition *p, const struct partition_tier *row)
{
    int32_t record_epoch = plog_epoch_at(p->log, plog_end_offset(p->log) - 1);
    int32_t last_epoch = plog_last_epoch(p->log);
    if (record_epoch < 0)
        return false;
    if (!history_changed_since(view_history(p->topic->view, p->index), last_epoch))
        return false;
    /* After an unclean election, the tier can have records of an earlier epoch in place of the
     * log's, so the epoch of the leader that wrote its root counts too. */
    return record_epoch < row->last_epoch || last_epoch < row->root.leader_epoch;
}

bool tier_tail_is_provisional(const struct partition *p)
{
    struct partition_history h = view_history(p->topic->view, p->index);
    int64_t end = plog_end_offset(p->log);
    if (!h.refilling || end <= plog_start_wanted(p->log))
        return false;
    /* A refill writes in an epoch of the new history, so an older last record shows that it has not
     * begun. */
    return history_changed_since(h, plog_epoch_at(p->log, end - 1));
}

bool tier_log_is_misaligned(const struct partition *p)
{
    struct partition_tier row = partition_tier_row(p);
    /* New records would get offsets that the tier already has. */
    if (plog_end_offset(p->log) < row.end)
        return true;

    /* The two are compared by the epoch of the last tiered record, which both must know. */
    if (row.version == 0 || row.last_epoch < 0 || plog_start_wanted(p->log) >= row.end)
        return false;

    /* Within one history, every eligible replica has the records that were uploaded. */
    if (!history_starts_in_this_epoch(p) && !predates_tier(p, &row))
        return false;
    return plog_epoch_at(p->log, row.end - 1) != row.last_epoch;
}

void tier_log_align(struct broker *b, struct partition *p)
{
    struct partition_tier row = partition_tier_row(p);
    ASSERT(p->role == ROLE_NONE && !p->tier);
    log_event(LOG_WARN, "tier", "the elected replica begins again at the tiered end",
              LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
              LOG_I("from", plog_end_offset(p->log)), LOG_I("to", row.end));
    /* Followers compare their logs by the epoch of the last tiered record. The new leader's own
     * epoch is recorded later, and must be the highest. */
    struct cut_start start = {.offset = row.end, .last_epoch = -1};
    if (row.last_epoch < p->view->leader_epoch)
        start.last_epoch = row.last_epoch;
    cut_reset(b, p, &start);
    ASSERT(!tier_log_is_misaligned(p));
}
