#include "broker/partitions/standby/standby_align.h"
#include "broker/partitions/cleaner.h"
#include "broker/partitions/cut.h"
#include "broker/partitions/role.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/tier/state.h"
#include "broker/partitions/tier/tiering.h"
#include "broker/partitions/transactions/stable.h"

#include "base/log.h"
#include "base/minmax.h"
#include "log/clean.h"

/* The leader is to the primary what a follower is to its leader. */
static struct replica_decision decide(const struct partition *p,
                                      const struct wire_append_request_alignment *in)
{
    struct replica_answer a = {.error =
                                   in->is_out_of_range ? REPLICA_E_OUT_OF_RANGE : REPLICA_E_NONE,
                               .leader_start = in->log_start_offset,
                               .diverges = in->diverging_end >= 0,
                               .diverging_epoch = in->diverging_epoch,
                               .diverging_end = in->diverging_end};
    struct replica_log log = {.start = plog_start_offset(p->log),
                              .end = plog_end_offset(p->log),
                              .last_epoch = standby_last_epoch(p)};
    plog_epoch_end(p->log, a.diverging_epoch, &log.own_epoch, &log.own_end);
    struct replica_decision d = replica_follower_decide(&a, &log);
    /* The logs diverge somewhere in the tier, whose epochs this log does not have. */
    if (d.step == REPLICA_TRUNCATE && d.offset == log.end && log.start == log.end &&
        log.own_epoch < 0 && a.diverging_epoch >= 0 && log.last_epoch > a.diverging_epoch)
        d.offset = min_i64(d.offset, partition_tier_row(p).start);
    return d;
}

/* Objects list the aborted transactions, and one that spans the cut may now end differently. */
static int64_t tiered_end_to_keep(const struct partition *p, int64_t offset, int64_t primary_start)
{
    struct partition_tier row = partition_tier_row(p);
    if (row.end <= offset)
        return offset < tiering_markers_end(p) ? min_i64(offset, primary_start) : offset;
    offset = min_i64(offset, standby_replaced_from(p));
    int64_t final_end = max_i64(p->outcomes ? row.end : row.start, tiering_markers_end(p));
    return offset < final_end ? min_i64(offset, primary_start) : offset;
}

/* Before a log begins again beyond its tier, all that may have been uploaded is deleted. Another
 * leader would otherwise take the offsets in between for lost ones. The primary's start is not
 * awaited, because it may rise faster than it can be committed here. */
static int64_t tiered_start_to_keep(const struct partition *p, struct replica_decision d)
{
    struct partition_tier row = partition_tier_row(p);
    if (d.step != REPLICA_RESET || row.version == 0 || d.offset <= row.end)
        return 0;
    return max_i64(row.end, min_i64(d.offset, partition_stable_offset(p)));
}

/* A truncation is not enough if the removed records have caused earlier ones to be deleted. */
static struct replica_decision widen_truncation(const struct partition *p, int64_t offset,
                                                int64_t primary_start)
{
    const struct view_topic *t = p->topic->view;
    struct partition_tier row = partition_tier_row(p);
    int64_t start = plog_start_wanted(p->log);
    if (row.version > 0 && start > row.end)
        return (struct replica_decision){.step = REPLICA_RESET, .offset = row.end};
    if (row.version == 0 && (t->compaction.on || offset < plog_cleaned_offset(p->log) ||
                             offset < start || (t->internal && start > primary_start)))
        return (struct replica_decision){.step = REPLICA_RESET, .offset = primary_start};
    return (struct replica_decision){.step = REPLICA_TRUNCATE, .offset = offset};
}

/* An upper bound for tiered_end_to_keep, widen_truncation and checkpoint_takes_batch. It ignores
 * how far compaction and the tier have come, because they continue during a resync. */
int64_t standby_emptied_below(const struct partition *p)
{
    const struct view_topic *t = p->topic->view;
    struct partition_tier row = partition_tier_row(p);
    bool has_transactions = p->outcomes || row.markers_end > 1; /* a tier without any has 1 */
    if (t->compaction.on || (has_transactions && (t->tiering.on || row.version > 0)))
        return INT64_MAX;
    return max_i64(row.start, plog_cleaned_offset(p->log));
}

int64_t standby_held_tier_end(const struct broker *b, const struct partition *p)
{
    const struct tier_leader *l = p->tier;
    if (b->view->site.status.role != SITE_DEPOSED || !l || !standby_holds_tier(b, p) ||
        l->is_detached || l->space_end > l->row.end || p->topic->view->compaction.on)
        return 0;
    int64_t end = max_i64(partition_tier_row(p).end, tiering_markers_end(p));
    for (const struct tier_upload *u = TAILQ_FIRST(&l->uploads); u; u = TAILQ_NEXT(u, link))
        end = max_i64(end, max_i64(u->entry.end, u->markers_end));
    return max_i64(end, plog_cleaned_offset(p->log));
}

/* The leadership begins again in the same epoch, without what it knew of the followers. */
static bool change_log(struct broker *b, struct partition *p, struct replica_decision d,
                       const struct wire_append_request_alignment *in)
{
    bool is_done = true;
    log_event(LOG_INFO, "broker",
              d.step == REPLICA_RESET ? "the copy of the primary's log begins anew"
                                      : "truncated to the primary's log",
              LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
              LOG_I("from", plog_end_offset(p->log)), LOG_I("to", d.offset));
    role_resign(b, p);
    if (d.step == REPLICA_RESET) {
        struct cut_start start = {.offset = d.offset,
                                  .producers = in->producers,
                                  .purged_offset = in->purged_offset,
                                  .last_epoch = -1};
        cut_reset(b, p, &start);
    } else {
        is_done = cut_truncate(b, p, d.offset, NULL) == 0;
        b->metrics.truncations += is_done;
    }
    /* Unlike that of any other leader, this log's start may have fallen. */
    p->start_held = min_i64(p->start_held, plog_start_offset(p->log));
    role_apply(b, p);
    if (p->tier)
        tiering_delete_before(b, p, min_i64(in->log_start_offset, plog_end_offset(p->log)));
    return is_done;
}

static bool is_current(const struct broker *b, const struct partition *p,
                       const struct wire_append_request *req)
{
    int64_t end = plog_end_offset(p->log);
    return req->alignment.fetch_offset == end && plog_stable_offset(p->log) == end &&
           req->alignment.log_start_offset >= 0 && req->alignment.purged_offset >= 0 &&
           req->session == p->link_session && site_copies(&b->view->site) &&
           b->view->site.copied_version > 0 && req->term == b->view->site.status.term &&
           (uint64_t)req->catalogue_version <= b->view->version && replica_leader_accepts(p->lead);
}

int64_t standby_own_start(const struct broker *b, const struct partition *p)
{
    struct partition_tier row = partition_tier_row(p);
    int64_t start = plog_start_wanted(p->log);
    bool lacks_history = b->view->site.copied_version == 0;
    if (p->checkpoint.must_copy_again)
        return INT64_MAX;
    if (!lacks_history &&
        !standby_is_from_before_resync(b, p, plog_end_offset(p->log), standby_last_epoch(p)))
        return 0;
    if (p->tier && p->tier->is_cutting) /* the alignment has begun, and must be completed */
        return INT64_MAX;
    return row.version > 0 && start <= row.end ? row.start : start;
}

int16_t standby_align(struct broker *b, struct partition *p, const struct wire_append_request *req,
                      const char **why)
{
    const struct wire_append_request_alignment *in = &req->alignment;
    if (!is_current(b, p, req))
        return 0;
    struct replica_decision d = decide(p, in);
    bool truncates = d.step == REPLICA_TRUNCATE;
    if (d.step == REPLICA_APPEND && !cleaner_has_missed(b, p, in->purged_offset) &&
        standby_own_start(b, p) <= in->log_start_offset)
        return 0;
    if (d.step == REPLICA_APPEND)
        d = (struct replica_decision){.step = REPLICA_RESET, .offset = in->log_start_offset};
    if (d.step == REPLICA_WAIT ||
        (truncates && !standby_surplus_is_saved(b, p, in->fetch_offset, standby_last_epoch(p)))) {
        *why = "the log has records that the primary lacks";
        return WIRE_E_POLICY_VIOLATION;
    }
    if (p->tier && !tiering_cut(b, p, tiered_start_to_keep(p, d),
                                tiered_end_to_keep(p, d.offset, in->log_start_offset))) {
        *why = "the records that the primary no longer has are being removed from the tier";
        return WIRE_E_NOT_ENOUGH_REPLICAS;
    }
    if (change_log(b, p, truncates ? widen_truncation(p, d.offset, in->log_start_offset) : d, in))
        return 0;
    *why = "the log could not be truncated";
    return WIRE_E_KAFKA_STORAGE_ERROR;
}
