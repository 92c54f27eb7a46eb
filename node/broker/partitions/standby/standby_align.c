#include "broker/partitions/standby/standby_align.h"
#include "broker/partitions/cleaner.h"
#include "broker/partitions/cut.h"
#include "broker/partitions/role.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/start.h"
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
    if (d.step != REPLICA_TRUNCATE)
        return d;

    /* If the local log is empty and the last tiered record is newer than the primary's epoch, the
     * logs diverge somewhere in the tier. This log lacks the epochs that would show where, so the
     * whole tier is removed. */
    bool is_empty = log.start == log.end;
    bool lacks_epoch = a.diverging_epoch >= 0 && log.own_epoch < 0;
    if (is_empty && lacks_epoch && d.offset == log.end && log.last_epoch > a.diverging_epoch)
        d.offset = min_i64(d.offset, partition_tier_row(p).start);
    return d;
}

/* Returns the offset at which the tier must end if the log is cut at `offset`. Objects list their
 * aborted transactions, and one that spans the cut may now end differently. If that is possible,
 * nothing is kept that the primary can send again. */
static int64_t tiered_end_to_keep(const struct partition *p, int64_t offset, int64_t primary_start)
{
    struct partition_tier row = partition_tier_row(p);
    int64_t final_from = tiering_markers_end(p); /* a cut from here on changes no outcome */
    if (offset < row.end) {
        /* The log may lack the epochs of these records, so the change of history counts too. */
        offset = min_i64(offset, standby_replaced_from(p));
        /* Only a tier without transactions can be cut in the middle. */
        final_from = max_i64(final_from, p->outcomes ? row.end : row.start);
    }
    if (offset < final_from)
        return min_i64(offset, primary_start);
    return offset;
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
    struct replica_decision truncation = {.step = REPLICA_TRUNCATE, .offset = offset};
    if (row.version > 0) {
        /* The tier has been cut already. No gap may remain between it and the log. */
        if (start > row.end)
            return (struct replica_decision){.step = REPLICA_RESET, .offset = row.end};
        return truncation;
    }

    /* Compaction deletes a record because of a later one, which may be among the removed. */
    bool may_be_compacted = t->compaction.on || offset < plog_cleaned_offset(p->log);
    /* A coordinator raises the start after it has rewritten its state, and the rewritten records
     * may be among the removed too. */
    bool may_be_rewritten = t->internal && start > primary_start;
    if (may_be_compacted || may_be_rewritten || offset < start)
        return (struct replica_decision){.step = REPLICA_RESET, .offset = primary_start};
    return truncation;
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
    if (b->view->site.status.role != SITE_DEPOSED || !l || !standby_holds_tier(b, p))
        return 0;
    /* The bound is valid only if neither the tier nor compaction can pass it during the resync. A
     * detached tier has no known end, and a lack of space forces uploads. */
    if (l->is_detached || l->space_end > l->row.end || p->topic->view->compaction.on)
        return 0;
    int64_t end = max_i64(partition_tier_row(p).end, tiering_markers_end(p));
    for (const struct tier_upload *u = TAILQ_FIRST(&l->uploads); u; u = TAILQ_NEXT(u, link))
        end = max_i64(end, max_i64(u->entry.end, u->markers_end));
    return max_i64(end, plog_cleaned_offset(p->log));
}

/* The leadership begins again in the same epoch, without what it knew of the followers. Returns
 * false if the log could not be truncated. */
static bool change_log(struct broker *b, struct partition *p, struct replica_decision d,
                       const struct wire_append_request_alignment *in)
{
    ASSERT(d.step == REPLICA_TRUNCATE || d.step == REPLICA_RESET);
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
    start_lower_held(p);
    role_apply(b, p);
    if (p->tier)
        tiering_delete_before(b, p, min_i64(in->log_start_offset, plog_end_offset(p->log)));
    return is_done;
}

/* Does the request's alignment describe this log, this term and this copier? Any other is ignored,
 * and the copier then fetches again. */
static bool is_current(const struct broker *b, const struct partition *p,
                       const struct wire_append_request *req)
{
    const struct wire_append_request_alignment *in = &req->alignment;
    const struct view_site *site = &b->view->site;
    int64_t end = plog_end_offset(p->log);
    if (in->fetch_offset != end || in->log_start_offset < 0 || in->purged_offset < 0)
        return false;

    /* A delayed request of an earlier session or term must not remove what was copied since. */
    if (req->session != p->link_session || !site_copies(site) || req->term != site->status.term)
        return false;

    /* Only the primary's changes of history show which records a resync has saved. */
    if (site->copied_version == 0 || (uint64_t)req->catalogue_version > b->view->version)
        return false;

    /* A cut reads the records that it removes, and counts as a write. */
    return plog_stable_offset(p->log) == end && replica_leader_accepts(p->lead);
}

int64_t standby_own_start(const struct broker *b, const struct partition *p)
{
    struct partition_tier row = partition_tier_row(p);
    int64_t start = plog_start_wanted(p->log);
    bool lacks_history = b->view->site.copied_version == 0;
    if (p->checkpoint.must_copy_again) /* above any start of the primary */
        return INT64_MAX;
    if (!lacks_history &&
        !standby_is_from_before_resync(b, p, plog_end_offset(p->log), standby_last_epoch(p)))
        return 0;
    if (p->tier && p->tier->is_cutting) /* the alignment has begun, and must be completed */
        return INT64_MAX;
    if (row.version > 0 && start <= row.end) /* the tier has the records below the local start */
        return row.start;
    return start;
}

int16_t standby_align(struct broker *b, struct partition *p, const struct wire_append_request *req,
                      const char **why)
{
    const struct wire_append_request_alignment *in = &req->alignment;
    if (!is_current(b, p, req))
        return 0;
    struct replica_decision d = decide(p, in);

    /* A log that the primary's continues is copied again all the same if it has missed tombstones,
     * or lacks records at its start that the primary still has. */
    if (d.step == REPLICA_APPEND) {
        bool has_missed = cleaner_has_missed(b, p, in->purged_offset);
        if (!has_missed && standby_own_start(b, p) <= in->log_start_offset)
            return 0;
        d = (struct replica_decision){.step = REPLICA_RESET, .offset = in->log_start_offset};
    }

    /* Records that only this site has may be the last copy, so they stay until they are saved. */
    bool is_unsaved = d.step == REPLICA_TRUNCATE &&
                      !standby_surplus_is_saved(b, p, in->fetch_offset, standby_last_epoch(p));
    if (d.step == REPLICA_WAIT || is_unsaved) {
        *why = "the log has records that the primary lacks";
        return WIRE_E_POLICY_VIOLATION;
    }

    /* The tier is cut first. Otherwise the next leader would find a log that ends below the tiered
     * end, and continue after the records that were to be removed. */
    if (p->tier && !tiering_cut(b, p, tiered_start_to_keep(p, d),
                                tiered_end_to_keep(p, d.offset, in->log_start_offset))) {
        *why = "the records that the primary no longer has are being removed from the tier";
        return WIRE_E_NOT_ENOUGH_REPLICAS;
    }

    if (d.step == REPLICA_TRUNCATE)
        d = widen_truncation(p, d.offset, in->log_start_offset);
    if (!change_log(b, p, d, in)) {
        *why = "the log could not be truncated";
        return WIRE_E_KAFKA_STORAGE_ERROR;
    }
    return 0;
}
