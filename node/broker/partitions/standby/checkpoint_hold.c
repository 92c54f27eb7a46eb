#include "broker/partitions/standby/checkpoint_hold.h"
#include "broker/partitions/standby/checkpoint_tail.h"
#include "broker/partitions/start.h"
#include "broker/partitions/tier/state.h"

#include "base/log.h"
#include "catalogue/standby/checkpoint.h"
#include "log/clean.h"

/* ---- The start of the groups' log ---- */

/* A rewrite repeats the offsets of transactions that a failover may still leave out. The values
 * before them are in the old records, which therefore stay until the checkpoint has the rewrite. */
static void await_wanted_start(struct partition *p)
{
    struct partition_checkpoint *c = &p->checkpoint;
    if (c->start > p->start_wish || c->wanted_start <= p->start_wish)
        return;
    c->start = c->wanted_start;
    c->start_end = plog_end_offset(p->log);
}

bool checkpoint_delays_start(struct partition *p, int64_t offset)
{
    if (!p->checkpoint.holds || !p->outcomes || !p->topic->view->internal)
        return false;
    p->checkpoint.wanted_start = max_i64(p->checkpoint.wanted_start, offset);
    await_wanted_start(p);
    return true;
}

static void follow_delayed_start(struct broker *b, struct partition *p)
{
    const struct partition_checkpoint *c = &p->checkpoint;
    if (!p->lead || c->wanted_start == 0 || !site_copies(&b->view->site))
        return;
    if (!c->holds || c->end >= c->start_end)
        start_wish(b, p, c->holds ? c->start : c->wanted_start);
    await_wanted_start(p);
}

/* ---- Following the view ---- */

void checkpoint_apply(struct broker *b, struct partition *p)
{
    const struct site_checkpoint *site = view_checkpoint(b->view);
    const struct checkpoint_partition *row =
        checkpoint_find_partition(site, (struct checkpoint_place){p->topic->id, p->index});
    struct partition_checkpoint *c = &p->checkpoint, old = *c;
    c->is_pending = site->state == CHECKPOINT_DECIDED && row;
    c->holds = c->is_pending || (site->state == CHECKPOINT_HOLDING && !p->topic->view->is_retained);
    c->stable = row ? row->stable : 0;
    c->end = row ? row->end : 0;
    if (c->end < old.end)
        c->first_held = 0;
    if (site_role_leads(b->view->site.status.role) && p->view->leader == b->config.node_id) {
        c->must_copy_again = false; /* no other log is left to copy */
        c->again_end = 0;
    }
    if (c->holds != old.holds || c->is_pending != old.is_pending || c->stable != old.stable ||
        c->end != old.end) {
        checkpoint_tail_drop(p);
        c->has_readers = false;
        if (p->outcomes)
            partition_note(b, p, CHANGED_WATERMARK);
    }
    follow_delayed_start(b, p);
}

bool checkpoint_view_moved(struct broker *b)
{
    uint64_t version = view_checkpoint(b->view)->version;
    if (version == b->site.checkpoint_version)
        return false;
    b->site.checkpoint_version = version;
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++)
            if (t->partition[i])
                checkpoint_apply(b, t->partition[i]);
    }
    return true;
}

void checkpoint_resign(struct partition *p)
{
    checkpoint_tail_drop(p);
    p->checkpoint.wanted_start = p->checkpoint.start = p->checkpoint.start_end = 0;
}

/* ---- Revocations that come too late ---- */

/* An upload lists its aborted transactions when it begins, long before it is committed. */
static int64_t uploaded_end(const struct partition *p)
{
    const struct tier_upload *last = TAILQ_LAST(&p->tier->uploads, tier_uploads);
    return max_i64(partition_tier_row(p).end, last ? last->entry.end : p->tier->row.end);
}

/* Only a standby's leader answers for the tier. A follower shares its leader's. */
static bool has_made_final(const struct partition *p, int64_t offset)
{
    return max_i64(offset, plog_start_offset(p->log)) < plog_cleaned_offset(p->log) ||
           (p->tier && max_i64(offset, partition_start(p)) < uploaded_end(p));
}

bool checkpoint_takes_batch(struct partition *p, const struct wire_batch *batch)
{
    struct partition_checkpoint *c = &p->checkpoint;
    struct txn_marker marker;
    if (c->must_copy_again)
        return false;
    if (batch->base_offset >= c->again_end)
        c->again_end = 0;
    int64_t first =
        txn_marker_read(batch, &marker) ? txn_aborted_first_revoked(marker.index) : INT64_MAX;
    bool is_held = c->again_end > 0 && first >= c->again_from;
    if (first == INT64_MAX || is_held || !has_made_final(p, first))
        return true;
    c->must_copy_again = true;
    c->again_from = first;
    c->again_end = max_i64(c->again_end, batch->base_offset + 1);
    log_event(LOG_WARN, "transactions",
              "a failover has left out transactions that this replica has already compacted or "
              "tiered, so the log is copied again",
              LOG_S("topic", p->topic->name), LOG_I("partition", p->index), LOG_I("offset", first));
    return false;
}
