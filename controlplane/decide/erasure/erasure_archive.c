#include "decide/erasure/erasure_archive.h"

#include "base/check.h"
#include "base/codec.h"
#include "catalogue/erasure/erasure_limits.h"
#include "catalogue/erasure/erasure_members.h"
#include "catalogue/erasure/erasure_summary.h"
#include "decide/erasure/decide_erasure.h"

enum {
    /* A summary takes further erasures until it has so many members, or as many as partitions. */
    SUMMARY_MEMBERS = 1024,
    SUMMARY_FULL_BYTES = 1 << 20,
    RECEIPT_MAX_BYTES = 1 << 19, /* by which the summary of one erasure can be larger than it */
    RECENT_SHARES = 4, /* one request summarizes this part of the recent erasures' limit */
    /* Each finished erasure looks at so many partitions of summaries for expired ranges. */
    REVISED_PARTITIONS_MAX = 20000,
    REVISED_RANGES_LEAST = 16,
    REVISED_SHARES = 4, /* a summary is written again if that removes this part of its ranges */
};

static size_t stored_bytes(const struct view_erasure *e)
{
    const struct packed_erasure packed = erasure_as_packed(e);
    return packed_erasure_bytes(&packed);
}

static bool is_recent(const struct view_erasure *e)
{
    return e->done_ms && !erasure_is_summary(e) && !erasure_is_oversized(e);
}

/* A pack keeps its name when it loses its first erasure, which can then begin another. */
static void name_pack(const struct plan *p, const uint8_t *first, uint8_t name[ERASURE_KEY_BYTES])
{
    memset(name, 0, ERASURE_KEY_BYTES);
    be64_put(name, p->c->version);
    erasure_key_extend(name, first);
}

/* --- packing --- */

struct open_pack {
    uint8_t name[ERASURE_KEY_BYTES];
    struct erasure_pack pack;
    size_t size_bytes;
};

static bool has_room(const struct open_pack *o, size_t size_bytes)
{
    if (o->pack.n == 0) /* an erasure that is larger than a full pack gets one for itself */
        return true;
    return o->pack.n < ERASURE_PACK_MEMBERS_MAX &&
           o->size_bytes + size_bytes <= ERASURE_PACK_FULL_BYTES;
}

/* That of the newest packed erasure if it has room for `first`, or else a new one. */
static struct open_pack open_pack_for(struct plan *p, const struct view_erasure *first)
{
    struct open_pack o = {0};
    for (size_t i = view_erasures_n(p->v); i > 0 && o.pack.n == 0; i--) {
        const struct view_erasure *e = view_erasure_at(p->v, i - 1);
        if (!erasure_home_of(e)->is_packed || erasure_is_summary(e))
            continue;
        memcpy(o.name, erasure_home_of(e)->pack, sizeof o.name);
        o.pack = erasure_pack_in_view(p, o.name);
    }
    for (size_t i = 0; i < o.pack.n; i++)
        o.size_bytes += packed_erasure_bytes(&o.pack.item[i]);
    if (o.pack.n > 0 && has_room(&o, stored_bytes(first)) && !erasure_is_summary(first))
        return o;
    o = (struct open_pack){
        .pack.item = arena_zalloc(&p->c->scratch, ERASURE_PACK_MEMBERS_MAX, sizeof *o.pack.item)};
    name_pack(p, first->key, o.name);
    return o;
}

static void add_to_pack(struct plan *p, struct open_pack *o, const struct view_erasure *e,
                        struct packed_erasure packed)
{
    ASSERT(o->pack.n < ERASURE_PACK_MEMBERS_MAX);
    erasure_take_out(p, e);
    o->pack.item[o->pack.n++] = packed;
    o->size_bytes += packed_erasure_bytes(&packed);
}

static bool needs_packing(const struct view_erasure *e)
{
    return e->done_ms && !erasure_home_of(e)->is_packed && !erasure_is_oversized(e);
}

/* A summary has a pack of its own, which is not compressed, because it has few repetitions. Those
 * that a restore has imported are packed several at a time. */
static size_t pack_finished(struct plan *p)
{
    struct open_pack shared = {0};
    size_t n = 0;
    for (size_t i = 0; i < view_erasures_n(p->v) && p->facts.ops.n < ERASURE_PACK_FULL_BYTES / 4;
         i++) {
        const struct view_erasure *e = view_erasure_at(p->v, i);
        if (!needs_packing(e))
            continue;
        /* A large erasure is packed by a request of its own, which limits the log entry. */
        bool is_large = stored_bytes(e) > ERASURE_PACK_FULL_BYTES;
        if (is_large && n > 0)
            continue;
        if (erasure_is_summary(e)) {
            struct open_pack own = open_pack_for(p, e);
            add_to_pack(p, &own, e, erasure_as_packed(e));
            erasure_put_pack(p, own.name, own.pack, false);
        } else {
            if (!shared.pack.item)
                shared = open_pack_for(p, e);
            if (!has_room(&shared, stored_bytes(e)))
                break;
            add_to_pack(p, &shared, e, erasure_as_packed(e));
        }
        n++;
        if (is_large)
            break;
    }
    if (shared.pack.n > 0)
        erasure_put_pack(p, shared.name, shared.pack, true);
    return n;
}

/* --- summarizing --- */

/* Replaces the erasures by their summary in the same entry, so that their records stay erased.
 * Returns false, and changes nothing, if the summary would be too large. */
static bool put_summary(struct plan *p, const struct view_erasure *const *e, size_t n)
{
    struct erasure_summary s = erasures_summarize(p->v, e, n, &p->arena);
    const struct erasure_head head = {.e = s.e, .checked_steps = 1, .done_steps = 1};
    struct packed_erasure packed = packed_erasure_of(&head, &s.step, 1, &p->arena);
    const struct view_erasure *same = view_erasure_by_key(p->v, packed.key);
    uint8_t name[ERASURE_KEY_BYTES];
    if (erasure_step_problem(&s.step) ||
        packed_erasure_bytes(&packed) > ERASURE_PACKED_MAX_BYTES + RECEIPT_MAX_BYTES)
        return false;
    if (same && same != e[0]) /* an import has brought a summary of the same members */
        name_pack(p, same->key, packed.key);
    for (size_t i = 0; i < n; i++)
        erasure_take_out(p, e[i]);
    name_pack(p, packed.key, name);
    erasure_put_pack(p, name, (struct erasure_pack){&packed, 1}, false);
    return true;
}

struct gathering {
    const struct view_erasure **e;
    size_t n, members, size_bytes, ranges_n;
};

static bool can_gather(const struct gathering *g, const struct view_erasure *e)
{
    if (g->n == 0)
        return true;
    if (g->members >= SUMMARY_MEMBERS && g->members >= erasure_body_of(e)->partitions_n)
        return false;
    if (g->size_bytes + ((const struct leaf_erasure *)e)->head.n > SUMMARY_FULL_BYTES)
        return false;
    /* A summary has a single step. */
    if (g->ranges_n + erasure_body_of(e)->ranges_n > ERASURE_STEP_RANGES_MAX)
        return false;
    return erasures_can_be_summarized_together(g->e[0], e);
}

static void gather(struct gathering *g, const struct view_erasure *e)
{
    g->e[g->n++] = e;
    g->members += erasure_members_n(e);
    g->size_bytes += ((const struct leaf_erasure *)e)->head.n;
    g->ranges_n += erasure_body_of(e)->ranges_n;
}

/* Begins with the newest summary that can take the erasure, if there is one. */
static void gather_open_summary(struct plan *p, struct gathering *g, const struct view_erasure *e)
{
    const struct view_erasure *summary, *newest = NULL;
    for (size_t i = 0; (summary = view_erasure_summary(p->v, i)); i++)
        if (summary->done_ms && erasures_can_be_summarized_together(summary, e))
            newest = summary;
    if (newest)
        gather(g, newest);
    if (!can_gather(g, e))
        *g = (struct gathering){.e = g->e};
}

/* Summarizes the oldest of the recent erasures, and those like it that follow. */
static size_t summarize_oldest(struct plan *p)
{
    struct gathering g = {.e = (const struct view_erasure **)arena_zalloc(
                              &p->arena, view_erasures_n(p->v) + 1, sizeof(void *))};
    size_t weight = 0, taken = 0;
    for (size_t i = 0;
         i < view_erasures_n(p->v) && weight <= erasure_recent_weight_max() / RECENT_SHARES; i++) {
        const struct view_erasure *e = view_erasure_at(p->v, i);
        if (!is_recent(e))
            continue;
        weight += erasure_weight(e);
        if (view_supersedes_erasure(p->v, e)) { /* two lists had it in different forms */
            erasure_take_out(p, e);
            taken++;
            continue;
        }
        if (g.n == 0)
            gather_open_summary(p, &g, e);
        if (can_gather(&g, e))
            gather(&g, e);
    }
    if (g.n == 0)
        return taken;
    size_t summaries_n = erasure_is_summary(g.e[0]) ? 1 : 0;
    ASSERT(summaries_n < g.n);
    if (put_summary(p, g.e, g.n))
        return taken + g.n - summaries_n;

    /* They are too large together. The oldest one alone still makes progress. */
    if (put_summary(p, g.e + summaries_n, 1))
        return taken + 1;
    return taken;
}

/* Looks at some summaries and oversized erasures, from a random one on, and writes the first again
 * whose records have expired in good part. */
static void drop_expired_ranges(struct plan *p)
{
    size_t n = view_erasures_n(p->v), start = (size_t)be32_get(p->r->random), partitions = 0;
    for (size_t i = 0; i < n && partitions < REVISED_PARTITIONS_MAX; i++) {
        const struct view_erasure *e = view_erasure_at(p->v, (start + i) % n);
        size_t ranges_n = erasure_body_of(e)->ranges_n;
        if (ranges_n <= REVISED_RANGES_LEAST || !e->done_ms || is_recent(e))
            continue;
        partitions += erasure_body_of(e)->partitions_n;
        size_t expired = erasure_expired_ranges(p->v, e);
        bool is_worth_writing =
            expired >= REVISED_RANGES_LEAST && expired >= ranges_n / REVISED_SHARES;
        bool fits_summary = ranges_n - expired <= ERASURE_SUMMARY_RANGES_MAX;
        if (!is_worth_writing || !fits_summary)
            continue;
        (void)put_summary(p, &e, 1);
        return;
    }
}

/* --- requests --- */

void archive_finished(struct plan *p, const struct view_erasure *e, const struct erasure_head *head)
{
    if (erasure_is_oversized(e)) {
        erasure_put_head(p, head);
    } else {
        struct open_pack o = open_pack_for(p, e);
        struct packed_erasure packed = erasure_as_packed(e);
        packed.head = packed_erasure_of(head, NULL, 0, &p->arena).head;
        add_to_pack(p, &o, e, packed);
        erasure_put_pack(p, o.name, o.pack, !erasure_is_summary(e));
    }
    if (p->facts.ops.n < ERASURE_PACK_FULL_BYTES) {
        size_t written = p->facts.ops.n;
        drop_expired_ranges(p);
        if (p->facts.ops.n > written)
            erasure_settle_packs(p);
    }
}

void archive_continue(struct plan *p)
{
    size_t summarized = 0, packed = 0;
    if (view_erasures_need_summaries(p->v))
        summarized = summarize_oldest(p);
    if (summarized > 0)
        erasure_settle_packs(p);
    else
        packed = pack_finished(p);
    plan_add_detail(p, ",\"packed\":%zu,\"summarized\":%zu", packed, summarized);
}
