#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/damage.h"
#include "broker/partitions/tier/steps.h"

#include "base/minmax.h"

static void turn_end(struct broker *b, struct tier_read_back *r)
{
    ASSERT(b->partitions.tiering->read_backs_n >= r->has_turn);
    b->partitions.tiering->read_backs_n -= r->has_turn;
    r->has_turn = false;
}

/* Partitions whose records are not waiting to go leave most turns to the others. */
static bool turn_begin(struct broker *b, struct tier_leader *l, bool is_awaited)
{
    struct tiering *all = b->partitions.tiering;
    if (l->read_back.has_turn)
        return true;
    uint32_t turns_max = is_awaited ? TIER_READ_BACKS_MAX : TIER_READ_BACKS_MAX / 4;
    if (all->read_backs_n >= turns_max) {
        if (is_awaited)
            tier_cache_await(b, l->partition);
        return false;
    }
    all->read_backs_n++;
    l->read_back.has_turn = true;
    return true;
}

void tier_read_back_reset(struct broker *b, struct tier_leader *l)
{
    tier_call_cancel(b, &l->read_back.probe.call);
    turn_end(b, &l->read_back);
    l->read_back = (struct tier_read_back){0};
}

/* seen_end vouches for all local records below it, so it cannot pass over unread ones. */
void tier_read_back_uploaded(struct tier_leader *l, int64_t first, int64_t end)
{
    struct tier_read_back *r = &l->read_back;
    int64_t local = max_i64(l->partition->start_wish, l->row.start);
    if (max_i64(r->seen_end, local) >= first)
        r->seen_end = max_i64(r->seen_end, end);
}

static void offsets_found(const struct broker *b, struct tier_read_back *r, int64_t end)
{
    r->seen_end = max_i64(r->seen_end, end);
    if (!r->is_awaited)
        return;
    r->checked_end = end;
    r->awaited_ms = b->now_ms;
}

static void footer_read_back(struct broker *b, struct tier_probe *probe, const struct tier_op *op)
{
    struct tier_leader *l = OWNER_OF(probe, struct tier_leader, read_back.probe);
    if (op->status == TIER_OK) {
        b->partitions.tiering->read_back_ms = b->now_ms;
        offsets_found(b, &l->read_back, probe->object.end);
    } else {
        l->read_back.again_ms = b->now_ms + TIER_TICK_MS;
    }
    tier_wake(b, l);
}

/* Reads the next object whose records wait to go. If none do, it reads those that this leader has
 * never seen, in case the store fails later. Returns false if it needs no turn for now. */
static bool read_next(struct broker *b, struct tier_leader *l, int64_t local, int64_t wanted)
{
    struct tier_read_back *r = &l->read_back;
    struct tier_place place;
    struct tier_asker a;
    ASSERT(tier_probe_is_idle(&r->probe));
    tier_asker_init(&a, b, l->partition);
    do { /* each round passes a gap, whose records have been given up and have no object */
        r->is_awaited = max_i64(r->checked_end, local) < wanted;
        int64_t offset = max_i64(r->is_awaited ? r->checked_end : r->seen_end, local);
        if (offset >= l->row.end)
            return false;
        const struct tier_damage *damage = tier_damage_from(l, offset);
        if (damage && damage->first <= offset)
            return false;
        if (!turn_begin(b, l, r->is_awaited))
            return false;
        struct tier_query query = {
            .offset = offset, .least_ms = INT64_MIN, .level = TIER_LEVEL_OBJECT};
        enum tier_result result = tier_find(&a.source, &l->row, query, &place);
        if (result != TIER_FOUND)
            return result == TIER_WAIT;
        if (place.is_gap)
            offsets_found(b, r, place.entry.end);
    } while (place.is_gap);
    r->probe.done = footer_read_back;
    tier_probe_begin(b, &r->probe, l, &place.entry, &place.entry);
    return true;
}

/* Have records waited for a tick without any response from the store? That an object is missing or
 * damaged is a response. A partition that only waits for its turn knows nothing about the store, so
 * the readings of the others count. */
static bool store_is_silent(const struct broker *b, const struct tier_read_back *r)
{
    bool has_found_loss = tier_probe_is_idle(&r->probe) ? r->probe.is_lost : r->probe.lost_n > 0;
    if (!r->awaited_ms || has_found_loss)
        return false;
    int64_t since_ms = max_i64(r->awaited_ms, b->partitions.tiering->read_back_ms);
    return b->now_ms - since_ms >= TIER_TICK_MS;
}

/* Does a footer that was read show that the records from `local` on are safe in the store? */
static bool readings_count(const struct broker *b, const struct tier_leader *l, int64_t local)
{
    /* Without the marker, the store may not be the cluster's. */
    if (!tier_is_usable(b))
        return false;
    /* A file is missing or the row may be outdated, and a rebuild may need the local records. */
    if (l->needs_reindex || l->is_detached)
        return false;
    /* A deletion that was sent earlier may yet remove such an object (tier_garbage_reclaim). */
    if (b->now_ms < l->at_risk_until_ms && local < l->at_risk_end)
        return false;
    return true;
}

int64_t tier_read_back(struct broker *b, struct tier_leader *l, int64_t wanted)
{
    struct tier_read_back *r = &l->read_back;
    int64_t local = max_i64(l->partition->start_wish, l->row.start);
    bool may_trim = readings_count(b, l, local);
    wanted = min_i64(wanted, l->row.end);
    if (max_i64(r->checked_end, local) >= wanted)
        r->awaited_ms = 0;
    else if (!r->awaited_ms)
        r->awaited_ms = b->now_ms;

    if (tier_probe_is_idle(&r->probe)) {
        bool keeps_turn = false;
        if (may_trim && b->now_ms >= r->again_ms)
            keeps_turn = read_next(b, l, local, wanted);
        if (!keeps_turn)
            turn_end(b, r);
    }
    if (!may_trim)
        return 0;

    /* If a disk is filling up while the store does not respond, an earlier reading by this leader
     * has to do, but only for the records whose space a replica has requested. */
    if (store_is_silent(b, r))
        return max_i64(r->checked_end, min_i64(r->seen_end, l->space_end));
    return r->checked_end;
}
