#include "broker/partitions/tier/skip.h"
#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/damage.h"
#include "broker/partitions/tier/steps.h"

#include "base/minmax.h"

uint64_t tier_skip_request(struct broker *b, struct tier_leader *l, int64_t first, int64_t last)
{
    uint64_t n = 0;
    for (struct tier_damage *d = l->damages; d && d < l->damages + l->damages_n; d++) {
        if (!d->is_lost || d->first < first || d->end - 1 > last)
            continue;
        /* Records are given up only after another search for them has failed (enum tier_skip). */
        if (d->skip == TIER_SKIP_NO) {
            d->skip = TIER_SKIP_WANTED;
            l->needs_reindex = true;
        }
        d->look_ms = 0;
        n++;
    }
    tier_wake(b, l);
    return n;
}

static bool is_out_of_sync(const struct partition *p, int32_t node)
{
    return !view_ids_have(p->view->isr, p->view->isr_n, node);
}

int32_t tier_skip_absent_replica(const struct partition *p)
{
    for (int32_t i = 0; i < p->view->replicas_n - p->view->adding_n; i++)
        if (is_out_of_sync(p, p->view->replicas[i]))
            return p->view->replicas[i];
    return -1;
}

bool tier_replica_has_last_copy(const struct partition *p, int32_t node, struct tier_gap log)
{
    const struct tier_damage *d = p->tier ? tier_damage_from(p->tier, log.first) : NULL;
    return d && is_out_of_sync(p, node) &&
           max_i64(d->first, log.first) < min_i64(log.end, plog_start_wanted(p->log));
}

const char *tier_skip_obstacle(const struct broker *b)
{
    const struct tiering *all = b->partitions.tiering;
    if (!tier_is_usable(b))
        return "this node does not find the cluster's marker in the tier store";
    for (const struct tier_call *c = TAILQ_FIRST(&all->calls); c; c = TAILQ_NEXT(c, link))
        if (c->failures > 0 && c->request->status != TIER_MISSING &&
            c->request->status != TIER_DAMAGED)
            return "the tier store fails; see writ status";
    return all->recheck_failed ? "the tier store fails; see this node's log" : NULL;
}

/* A file that is back with other damage is noted anew, with the range that is really lost. */
static void rechecked(struct broker *b, struct tier_probe *probe, const struct tier_op *op)
{
    struct tier_leader *l = tier_leader_by_id(b, &probe->partition);
    struct tier_damage *d = l ? tier_damage_of(l, &probe->entry) : NULL;
    b->partitions.tiering->recheck_failed = op->status != TIER_OK && !probe->is_lost;
    if (l)
        tier_wake(b, l);
    if (!d || !probe->is_lost || d->skip == TIER_SKIP_PROPOSED)
        return;
    if (d->status == TIER_MISSING && op->status == TIER_DAMAGED &&
        d->object.level == TIER_LEVEL_OBJECT) {
        enum tier_skip skip = d->skip;
        tier_damage_remove(l, d);
        tier_damage_note(b, l->partition, &probe->entry, &probe->object, op, false);
        d = tier_damage_of(l, &probe->entry);
        if (d && skip != TIER_SKIP_NO)
            d->skip = TIER_SKIP_WANTED;
    } else if (d->skip == TIER_SKIP_SEARCHED && d->look_ms > 0) {
        d->skip = TIER_SKIP_CONFIRMED;
    }
}

/* One commit makes one gap, of as many adjacent ranges as are confirmed. */
static void propose_skip(struct tier_leader *l)
{
    for (size_t i = 0; i < l->damages_n; i++) {
        struct tier_damage *d = &l->damages[i];
        if (d->skip != TIER_SKIP_CONFIRMED || (l->skip.end > 0 && l->skip.end != d->first))
            continue;
        l->skip = (struct tier_gap){l->skip.end > 0 ? l->skip.first : d->first,
                                    min_i64(d->end, l->row.end)};
        d->skip = TIER_SKIP_PROPOSED;
    }
}

void tier_skip_look(struct broker *b, struct tier_leader *l)
{
    struct tier_probe *probe = &b->partitions.tiering->recheck;
    struct tier_damage *next = NULL;
    if (l->damages_n == 0 || !tier_is_usable(b) || l->reindex)
        return;
    for (size_t i = l->damages_n; i-- > 0;)
        if (l->damages[i].skip != TIER_SKIP_PROPOSED &&
            tier_cache_is_replaced(b, l->partition, &l->damages[i].object))
            tier_damage_remove(l, &l->damages[i]);
    if (l->skip.end == 0 && !l->needs_reindex)
        propose_skip(l);
    for (struct tier_damage *d = l->damages; d < l->damages + l->damages_n; d++)
        if (d->skip <= TIER_SKIP_SEARCHED && (!next || d->look_ms < next->look_ms))
            next = d;
    if (!next || next->look_ms > b->now_ms || !tier_probe_is_idle(probe))
        return;
    next->look_ms = b->now_ms + TIER_RECHECK_MS * (int64_t)l->damages_n;
    probe->done = rechecked;
    tier_probe_begin(b, probe, l, &next->entry, &next->object);
}
