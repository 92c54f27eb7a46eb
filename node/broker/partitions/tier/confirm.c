#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/damage.h"
#include "broker/partitions/tier/steps.h"

#include "base/minmax.h"

/* ---- the end of an orphan, which only its footer has ---- */

/* `end` is 0 if the footer is missing or damaged. No rebuild can use such an object, so it counts
 * as having only its first offset. */
static void end_found(struct broker *b, struct tier_deletion *d, int64_t end)
{
    d->object.end = max_i64(end, d->object.first + 1);
    broker_timer_set(b, &d->call.timer, 0);
}

static void orphan_read_failed(struct broker *b, struct tier_call *call, const struct tier_op *op)
{
    struct tier_deletion *d = OWNER_OF(call, struct tier_deletion, probe.call);
    d->probe.lost_n += op->status == TIER_DAMAGED;
    if (op->status != TIER_MISSING && d->probe.lost_n < TIER_DAMAGE_FAILURES)
        return;
    tier_call_cancel(b, call);
    end_found(b, d, 0);
}

static void orphan_read(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tier_deletion *d = OWNER_OF(call, struct tier_deletion, probe.call);
    struct tier_entry object = d->object;
    if (op->size_bytes > 0) {
        end_found(b, d, tier_describe(&object, buf_bytes(op->body), 0, 0, 0) ? object.end : 0);
    } else if (op->object_bytes < object.block_bytes) {
        end_found(b, d, 0);
    } else {
        struct tier_op *footer = tier_op_new(TIER_OP_GET, op->name);
        tier_op_select_block(footer, &object);
        footer->position = op->object_bytes - object.block_bytes;
        tier_call_begin(b, call, footer);
    }
}

bool tier_confirm_end(struct broker *b, struct tier_deletion *d)
{
    ASSERT(tier_call_is_pending(&d->call));
    if (d->object.end > 0)
        return true;
    if (tier_probe_is_idle(&d->probe)) {
        d->probe = (struct tier_probe){.call = {.done = orphan_read, .failed = orphan_read_failed}};
        tier_call_begin(b, &d->probe.call, tier_op_new(TIER_OP_GET, d->call.request->name));
    }
    return false;
}

/* ---- the objects that replace it ---- */

static void replacement_probed(struct broker *b, struct tier_probe *probe, const struct tier_op *op)
{
    struct tier_deletion *d = OWNER_OF(probe, struct tier_deletion, probe);
    /* A probe that had to be repeated took so long that the earlier ones no longer count. */
    bool has_delayed_others = probe->call.failures > 0 && d->confirmed_end > 0;
    if (op->status == TIER_OK && !has_delayed_others)
        d->confirmed_end = probe->object.end;
    else
        d->confirmed_end = 0;
    d->confirmed_ms = b->now_ms;
    broker_timer_set(b, &d->call.timer, op->status == TIER_OK ? 0 : TIER_TICK_MS);
}

/* Probes the manifest's objects that have the offsets of the old one, one with each call. */
static enum tier_deletion_verdict replacements_probe(struct broker *b, struct tier_deletion *d)
{
    const struct tier_leader *l = d->leader;
    int64_t first = max_i64(d->object.first, l->row.start);
    int64_t end = min_i64(d->object.end, l->row.end);
    const struct tier_damage *damage = tier_damage_from(l, first);
    struct tier_query query = {.offset = max_i64(first, d->confirmed_end),
                               .least_ms = INT64_MIN,
                               .level = TIER_LEVEL_OBJECT};
    struct tier_asker a;
    ASSERT(d->object.end > 0 && tier_probe_is_idle(&d->probe));
    if (damage && max_i64(damage->first, first) < end)
        return TIER_DELETION_DENIED;
    tier_asker_init(&a, b, l->partition);
    for (struct tier_place place; query.offset < end; query.offset = place.entry.end) {
        if (tier_find(&a.source, &l->row, query, &place) != TIER_FOUND)
            return TIER_DELETION_WAITS;
        if (place.is_gap)
            continue;
        d->probe.done = replacement_probed;
        tier_probe_begin(b, &d->probe, l, &place.entry, &place.entry);
        return TIER_DELETION_WAITS;
    }
    d->confirmed_end = 0; /* for the next attempt */
    return TIER_DELETION_BEGINS;
}

enum tier_deletion_verdict tier_confirm_replacements(struct broker *b, struct tier_deletion *d)
{
    const struct tier_leader *l = d->leader;
    ASSERT(l && d->object.level == TIER_LEVEL_OBJECT);
    if (!tier_probe_is_idle(&d->probe))
        return TIER_DELETION_WAITS;

    /* All its records are below the log start, so nothing has to replace them. */
    if (d->object.end > 0 && d->object.end <= l->row.start)
        return TIER_DELETION_BEGINS;

    /* The row may be outdated or a file is lost, and a rebuild may need this object. */
    if (l->is_detached || l->needs_reindex || d->probe.is_lost)
        return TIER_DELETION_DENIED;

    /* It has no offset between the log start and the tiered end. From that end on, the logs have
     * the records (invariant 88). */
    if (max_i64(d->object.first, l->row.start) >= l->row.end)
        return TIER_DELETION_BEGINS;

    /* The store can lose a file at any time, so the probes begin again after a pause. */
    if (b->now_ms - d->confirmed_ms >= TIER_CONFIRMED_MS)
        d->confirmed_end = 0;
    if (!tier_confirm_end(b, d))
        return TIER_DELETION_WAITS;
    return replacements_probe(b, d);
}
