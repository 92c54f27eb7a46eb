#include "broker/partitions/tier/tiering.h"
#include "broker/partitions/produce_steps.h"
#include "broker/partitions/standby/checkpoint_hold.h"
#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/skip.h"
#include "broker/partitions/tier/steps.h"

#include "base/minmax.h"

static struct tier_config config_in_force(struct tier_config c)
{
    c.cache_bytes = c.cache_bytes ? c.cache_bytes : 256 << 20;
    c.upload_after_ms = c.upload_after_ms ? c.upload_after_ms : 3600000;
    c.object_bytes = c.object_bytes ? c.object_bytes : 16 << 20;
    c.piece_bytes = c.piece_bytes ? c.piece_bytes : 1 << 20;
    c.page_entries = c.page_entries ? c.page_entries : 128;
    c.commit_ms = c.commit_ms ? c.commit_ms : min_i64(60000, c.upload_after_ms);
    c.sweep_ms = c.sweep_ms ? c.sweep_ms : 86400000;
    c.purge_ms = c.purge_ms ? c.purge_ms : 900000;
    return c;
}

void tiering_init(struct broker *b)
{
    struct tiering *all = b->partitions.tiering = MEM_NEW(struct tiering);
    all->config = config_in_force(b->config.tier);
    map_init(&all->cache, b->config.seed);
    map_init(&all->purge.begun, 0);
    TAILQ_INIT(&all->calls);
    TAILQ_INIT(&all->pieces.blocks);
    TAILQ_INIT(&all->index.blocks);
    TAILQ_INIT(&all->pieces.done);
    TAILQ_INIT(&all->index.done);
    TAILQ_INIT(&all->leaders);
    TAILQ_INIT(&all->woken);
    TAILQ_INIT(&all->uploaders);
    TAILQ_INIT(&all->writers);
}

void tiering_free(struct broker *b)
{
    struct tiering *all = b->partitions.tiering;
    while (!TAILQ_EMPTY(&all->leaders))
        tiering_resign(b, TAILQ_FIRST(&all->leaders)->partition);
    stored_batch_waits_free(b);
    tier_cache_free(b);
    tier_twin_search_free(b);
    tier_sweep_free(b);
    tier_verify_free(b);
    tier_call_cancel(b, &all->recheck.call);
    tier_call_cancel(b, &all->marker.probe);
    tier_call_cancel(b, &all->marker.check);
    ASSERT(TAILQ_EMPTY(&all->calls));
    idmap_free(&all->attempts);
    mem_free(all);
}

void tiering_returned(struct broker *b, struct tier_op *op)
{
    tier_call_returned(b, op);
}

/* ---- leaders ---- */

/* A replica that has begun its log again accepts the revoking marker (checkpoint_takes_batch). That
 * has not cut the tier if another node was the leader. */
static bool has_revoked_commits(const struct broker *b, const struct tier_leader *l)
{
    const struct partition *p = l->partition;
    return site_copies(&b->view->site) && p->checkpoint.again_end > plog_end_offset(p->log) &&
           max_i64(p->checkpoint.again_from, l->row.start) < l->row.end;
}

static void leader_begin(struct broker *b, struct partition *p)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_leader *l = p->tier = MEM_NEW(struct tier_leader);
    l->partition = p;
    l->row = partition_tier_row(p);
    if (has_revoked_commits(b, l))
        checkpoint_set_copy_again(p, true);
    l->inherited_end = plog_end_offset(p->log);
    l->retention = (struct tier_retention){.expired_ms = INT64_MIN, .keep_bytes = -1};
    /* Late enough for the requests of the previous leader to have ended. */
    l->sweep_ms = b->now_ms + min_i64(all->config.sweep_ms, TIER_IDLE_MS);
    if (p->leader_epoch > 0)
        l->foreign_puts_until_ms = b->now_ms + min_i64(all->config.sweep_ms, TIER_LATE_PUT_MS);
    l->inherited_ms = p->leader_epoch > 0 ? b->now_ms : 0;
    tier_prefix(b->view->cluster_id, &p->topic->id, p->index, l->prefix);
    TAILQ_INIT(&l->uploads);
    TAILQ_INSERT_TAIL(&all->leaders, l, link);
    tier_attach_look(b, l);
}

void tiering_resign(struct broker *b, struct partition *p)
{
    struct tiering *all = b->partitions.tiering;
    struct tier_leader *l = p->tier;
    if (!l)
        return;
    tier_uploads_cancel(b, l);
    tier_proposal_end(b, l);
    tier_attach_reset(b, l);
    tier_sweep_cancel(b, l);
    tier_garbage_spare(b, l, false); /* the next leader may need these files for a rebuild */
    tier_reindex_cancel(b, l);
    tier_read_back_reset(b, l);
    tier_erase_reset(b, l);
    tier_writers_leave(b, l);
    if (l->is_woken)
        TAILQ_REMOVE(&all->woken, l, woken_link);
    TAILQ_REMOVE(&all->leaders, l, link);
    mem_free(l->damages);
    mem_free(l->need);
    mem_free(l);
    p->tier = NULL;
}

void tiering_forget(struct partition *p)
{
    ASSERT(!p->tier);
    tier_cache_forget_partition(p);
}

static bool is_tiered(const struct broker *b, const struct partition *p)
{
    const struct view_topic *t = p->topic->view;
    return tiering_is_on(b, t) || (t->tier && partition_tier_row(p).version > 0);
}

void tiering_apply(struct broker *b, struct partition *p)
{
    if (!p->lead || !is_tiered(b, p) || b->config.borrowed)
        tiering_resign(b, p);
    else if (p->tier)
        tier_commit_observe(b, p->tier);
    else
        leader_begin(b, p);
}

void tiering_delete_before(struct broker *b, struct partition *p, int64_t offset)
{
    p->tier->start_wish = max_i64(p->tier->start_wish, offset);
    tier_wake(b, p->tier);
}

bool tiering_cut(struct broker *b, struct partition *p, int64_t start, int64_t end)
{
    struct tier_leader *l = p->tier;
    l->is_cutting = true;
    l->start_wish = start;
    l->cut_end = end;
    tier_wake(b, l);
    return l->row.start >= start && l->row.end <= end && l->proposal.state < PROPOSAL_READY;
}

int64_t tiering_markers_end(const struct partition *p)
{
    struct partition_tier row = partition_tier_row(p);
    if (row.start == row.end)
        return 0;
    if (row.markers_end == 0)
        return txn_outcomes_last_marker(p->outcomes) + 1;
    return min_i64(row.markers_end, plog_end_offset(p->log));
}

/* A replica that has not found the store could not serve what it gives up. It gives up only what is
 * deleted, or what the leader no longer has. While it is in sync, the leader waits for it. */
int64_t tiering_local_start_consent(const struct broker *b, const struct partition *p, int64_t wish,
                                    int64_t held)
{
    if (tier_is_usable(b) || !is_tiered(b, p))
        return wish;
    return min_i64(wish, max_i64(held, partition_tier_row(p).start));
}

/* ---- the step ---- */

static void leader_step(struct broker *b, struct tier_leader *l)
{
    tier_attach_look(b, l);
    tier_reindex_look(b, l);
    tier_skip_look(b, l);
    tier_erase_look(b, l);
    tier_retain(b, l);
    tier_trim(b, l);
    tier_upload_look(b, l);
    tier_propose(b, l);
    if (l->uploads_n > 0 || l->awaits_upload || l->row.root.size_bytes > 0)
        l->written_ms = b->now_ms;
}

static void tick(struct broker *b)
{
    struct tiering *all = b->partitions.tiering;
    all->tick_ms = b->now_ms + TIER_TICK_MS;
    all->is_routine = b->now_ms >= all->routine_ms;
    tier_cache_tick(b);
    for (struct tier_leader *l = TAILQ_FIRST(&all->leaders); l; l = TAILQ_NEXT(l, link)) {
        tier_retain_locally(b, l);
        tier_wake(b, l);
    }
}

static bool is_idle(const struct broker *b)
{
    const struct tiering *all = b->partitions.tiering;
    return !b->view || (!all->config.has_store && TAILQ_EMPTY(&all->leaders) &&
                        all->verify.at == all->verify.n);
}

void tiering_step(struct broker *b)
{
    struct tiering *all = b->partitions.tiering;
    bool is_tick = b->now_ms >= all->tick_ms;
    if (is_idle(b) || tiering_deadline_ms(b) > b->now_ms)
        return;
    if (is_tick)
        tick(b);
    if (all->config.has_store && !b->config.borrowed)
        tier_marker_step(b);
    tier_twin_search_step(b);
    while (!TAILQ_EMPTY(&all->woken) || tier_writers_wake(b)) {
        struct tier_leader *l = TAILQ_FIRST(&all->woken);
        leader_step(b, l);
        TAILQ_REMOVE(&all->woken, l, woken_link);
        l->is_woken = false;
        if (all->is_routine && (l->is_routine || l->proposal.state != PROPOSAL_NONE))
            all->routine_ms = b->now_ms + all->config.commit_ms;
    }
    all->is_routine = false;
    tier_uploads_start(b);
    tier_sweep_step(b, is_tick);
    tier_verify_step(b);
    tier_commit_step(b);
    all->is_due = false;
}

int64_t tiering_deadline_ms(const struct broker *b)
{
    const struct tiering *all = b->partitions.tiering;
    if (is_idle(b))
        return INT64_MAX;
    return all->is_due ? b->now_ms : earlier_ms(all->tick_ms, tier_commit_deadline_ms(b));
}
