/* An erasure reaches the store in two stages, whose progress is committed in the row:
 *
 * 1. A pass replaces each object that may have erased records. The row's `erased` rises when a
 *    whole pass has found none, and no older upload awaits its commit.
 * 2. Once no old object can arrive any more, a sweep queues those that the manifest does not have.
 *    The row's `swept` rises when they are deleted.
 *
 * A node confirms an erasure only when all the rows that it covers are swept. */
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/steps.h"

#include "base/minmax.h"

/* ---- replacing objects ---- */

void tier_erase_reset(struct broker *b, struct tier_leader *l)
{
    tier_rewrite_cancel(b, l);
    mem_free(l->erase.staged);
    l->erase = (struct tier_erase){.seen = l->erase.seen};
}

static void stage(struct tier_erase *x, const struct tier_entry *old, const struct tier_entry *with)
{
    MEM_ROOM(x->staged, x->staged_n, x->staged_cap, 2);
    x->staged[x->staged_n++] = (struct tier_replacement){*old, *with};
    x->pass.next = old->end;
    x->has_replaced = true;
}

/* Returns true if the pass has reached the row's end. */
static bool pass_advance(struct broker *b, struct tier_leader *l,
                         const struct partition_erasures *erasures)
{
    struct tier_erase *x = &l->erase;
    struct tier_asker a;
    struct tier_stale stale;
    tier_asker_init(&a, b, l->partition);
    while (x->staged_n < 2 * (size_t)TIER_REPLACEMENTS_DUE) {
        enum tier_result result = tier_find_stale(&a.source, &l->row, erasures, &x->pass, &stale);
        if (result == TIER_WAIT)
            return false;
        if (result != TIER_FOUND) {
            tier_rewrite_cancel(b, l);
            return result == TIER_NONE;
        }
        /* An entry whose offsets have all been given up needs no copy, only a placeholder. */
        struct tier_entry with =
            tier_placeholder(stale.entry.first, stale.entry.end, stale.entry.newest_ms);
        if (stale.is_lost)
            tier_rewrite_cancel(b, l);
        else if (!tier_rewrite_step(b, l, &stale, &with))
            return false;
        stage(x, &stale.entry, &with);
    }
    return false;
}

/* The row claims a step only after a pass that has found nothing. Later steps wait for the next
 * pass, so that it ends however fast they come. */
static void pass_look(struct broker *b, struct tier_leader *l,
                      const struct partition_erasures *erasures)
{
    struct tier_erase *x = &l->erase;
    ASSERT(erasures->sequence > l->row.erased);
    if (x->pass.sequence <= l->row.erased) {
        x->pass = (struct tier_pass){.sequence = erasures->sequence};
        x->has_replaced = false;
    }
    bool is_through = pass_advance(b, l, erasures);
    /* The replacements of this pass are committed, so another one checks the result. */
    if (is_through && x->has_replaced && x->staged_n == 0) {
        x->pass.next = 0;
        x->has_replaced = false;
        is_through = pass_advance(b, l, erasures);
    }
    const struct tier_upload *first = TAILQ_FIRST(&l->uploads); /* it has the lowest version */
    x->awaits_uploads = first && first->entry.version < (uint64_t)x->pass.sequence;
    x->commits_staged = x->staged_n >= (is_through ? 1 : TIER_REPLACEMENTS_DUE);
    x->is_complete = is_through && !x->has_replaced && !x->awaits_uploads;
}

/* ---- deleting what is left ---- */

/* Can no object with an erased record arrive in the store any more? Any node may have led the
 * partition, and confirms its logs only when it has no stray uploads. */
static bool uploads_have_ended(const struct broker *b, const struct tier_leader *l)
{
    const struct tiering *all = b->partitions.tiering;
    const struct view *v = b->view;
    for (const struct view_node *n = v->node; n < v->node + v->nodes_n; n++) {
        if (n->id == b->config.node_id || view_node_is_gone(n) || view_node_is_awaited(n))
            continue;
        if (view_erasure_confirmed(v, n->id, ERASURE_LOGS) < l->row.erased)
            return false;
    }
    return all->cancelled_puts_n == 0 && b->now_ms >= all->late_puts_until_ms &&
           b->now_ms >= l->foreign_puts_until_ms;
}

static void sweep_look(struct broker *b, struct tier_leader *l)
{
    struct tier_erase *x = &l->erase;
    const struct tiering *all = b->partitions.tiering;
    if (!all->twin_search.is_alone) /* the deletions may have been given up */
        x->listed = 0;
    if (x->settled < l->row.erased && uploads_have_ended(b, l)) {
        x->settled = l->row.erased;
        x->sweep_ms = 0;
    }
    if (x->listed < x->settled && all->sweep.leader != l && b->now_ms >= x->sweep_ms) {
        l->sweep_ms = min_i64(l->sweep_ms, b->now_ms);
        x->sweep_ms = b->now_ms + TIER_RECHECK_MS; /* in case it fails */
    }
}

void tier_erase_look(struct broker *b, struct tier_leader *l)
{
    const struct partition_erasures *erasures =
        view_erased(l->partition->topic->view, l->partition->index);
    struct tier_erase *x = &l->erase;
    x->awaits_uploads = x->commits_staged = x->is_complete = false;
    if (erasures && erasures->sequence > x->seen) {
        x->seen = erasures->sequence;
        tier_uploads_cancel_erased(b, l, erasures);
        tier_reindex_cancel_upload(b, l);
    }
    if (!erasures || l->row.version == 0 || l->is_detached || l->is_cutting) {
        tier_erase_reset(b, l);
        return;
    }
    if (l->reindex || l->needs_reindex)
        return;
    if (l->row.erased < erasures->sequence && tier_is_usable(b) &&
        !standby_lacks_erasure_start(b, l->partition, erasures))
        pass_look(b, l, erasures);
    if (l->row.swept < l->row.erased)
        sweep_look(b, l);
}

/* ---- every node ---- */

static int64_t topic_progress(const struct broker *b, const struct view_topic *t, int64_t most)
{
    const struct topic_row *own = topic_by_id(b, t->id.bytes);
    for (int32_t i = 0; i < t->partitions_n; i++) {
        const struct partition_erasures *erasures = view_erased(t, i);
        const struct partition *p = own && i < own->partitions_n ? own->partition[i] : NULL;
        struct partition_tier row = view_tier(t, i);
        if (!erasures)
            continue;
        if (row.version > 0 && row.swept < erasures->sequence)
            most = min_i64(most, row.swept);
        if (p && p->tier && p->tier->is_detached) /* the store may have more than the row shows */
            most = 0;
    }
    return most;
}

/* A node waits also for the partitions of other nodes, because replicas can move. */
int64_t tier_erase_progress(struct broker *b)
{
    const struct view *v = b->view;
    const struct view_erasure *e;
    struct tiering *all = b->partitions.tiering;
    int64_t most = view_erasure_sequence(v);
    if (all->erased >= most) {
        all->erased = most;
        return most;
    }
    for (size_t i = 0; i < v->topics_all_n; i++)
        if (view_topic_at(v, i)->erasures)
            most = topic_progress(b, view_topic_at(v, i), most);
    for (size_t i = 0; (e = view_pending_erasure(v, i)); i++)
        if (e->sequence <= most && (erasure_awaits_purge(v, e) || tier_unaccounted_hold(b, e)))
            most = e->sequence - 1;
    if (most > all->erased)
        tier_cache_drop_erased(b);
    all->erased = max_i64(all->erased, most);
    return all->erased;
}
