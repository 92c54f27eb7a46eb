/* Copies an object without its erased records. Nothing is deleted here: the old object stays until
 * a commit has replaced it by the copy, which is offered only once the store has it. */
#include "broker/partitions/tier/build.h"
#include "broker/partitions/tier/cache.h"
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/damage.h"
#include "broker/partitions/tier/steps.h"

#include "base/log.h"
#include "base/minmax.h"

struct tier_rewrite {
    struct tier_leader *leader;
    struct tier_entry old, with;
    int64_t first;          /* of the copy */
    struct bytes batches;   /* those of the pieces before: */
    uint32_t piece;         /* the next one */
    struct tier_build *job; /* on another thread; else NULL */
    struct tier_call put;
    bool is_stored;
};

void tier_rewrite_cancel(struct broker *b, struct tier_leader *l)
{
    struct tier_rewrite *r = l->erase.rewrite;
    if (!r)
        return;
    if (r->job)
        r->job->rewrite = NULL; /* it keeps its place until it returns */
    else
        b->partitions.tiering->rewrites_n--;
    tier_call_cancel(b, &r->put);
    bytes_free(&r->batches);
    mem_free(r);
    l->erase.rewrite = NULL;
}

static void postpone(struct broker *b, struct tier_leader *l)
{
    tier_rewrite_cancel(b, l);
    l->erase.again_ms = b->now_ms + TIER_RECHECK_MS;
}

static void copy_stored(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tier_rewrite *r = OWNER_OF(call, struct tier_rewrite, put);
    (void)op;
    r->is_stored = true;
    tier_wake(b, r->leader);
}

static void copy_built(struct broker *b, struct work *work)
{
    struct tier_build *job = (struct tier_build *)work;
    struct tier_rewrite *r = job->rewrite;
    if (!r) { /* it was cancelled, and has kept its place until now */
        b->partitions.tiering->rewrites_n--;
        tier_build_free(work);
        return;
    }
    ASSERT(r->job == job);
    r->job = NULL;
    if (!job->body) {
        log_event(LOG_ERROR, "tier", "an object cannot be rewritten for an erasure",
                  LOG_T("why", job->err.msg), LOG_S("topic", r->leader->partition->topic->name),
                  LOG_I("partition", job->partition), LOG_I("offset", job->failed_offset));
        postpone(b, r->leader);
    } else {
        r->with = job->entry;
        r->with.newest_ms = max_i64(r->with.newest_ms, r->old.newest_ms); /* for retention */
        tier_call_begin(b, &r->put, tier_put_file(r->leader->prefix, &r->with, false, job->body));
    }
    tier_build_free(work);
}

static void copy_build(struct broker *b, struct tier_rewrite *r, struct tier_build *job)
{
    r->job = job;
    job->rewrite = r;
    job->time_ms = r->old.newest_ms; /* in case no timestamp is left */
    job->work.done = copy_built;
    broker_effect(b, EFFECT_WORK)->work = &job->work;
}

static void add_empty_batches(struct bytes *out, int64_t first, int64_t end)
{
    uint8_t batch[WIRE_BATCH_HEADER_BYTES];
    for (int64_t next; first < end; first = next) {
        next = min_i64(end, first + INT32_MAX);
        wire_batch_put_empty(batch, first, next - 1, 0);
        bytes_add(out, batch, sizeof batch);
    }
}

/* Appends the next pieces to r->batches. Those in a gap may be damaged, and are not downloaded.
 * Returns true after the last. */
static bool gather(struct tier_asker *a, struct tier_rewrite *r, const struct tier_block *footer,
                   struct slice gaps)
{
    for (uint32_t i = r->piece; i < footer->entries_n && i < r->piece + TIER_REWRITE_AHEAD; i++) {
        struct tier_entry piece = tier_block_entry(footer, i);
        int64_t first = max_i64(piece.first, r->first), end = min_i64(piece.end, r->old.end);
        struct tier_cached *c = NULL;
        a->is_ahead = i > r->piece;
        /* Only a gap may become empty batches. Any other piece is awaited, or the copy would lose
         * records that are not erased. */
        bool is_in_gap = tier_gaps_include(gaps, first, end);
        if (!is_in_gap && tier_cache_get(a, &piece, &r->old, &c) != TIER_FOUND)
            continue;
        if (i > r->piece) /* an earlier piece has not arrived */
            continue;
        if (c) {
            bytes_add_slice(&r->batches, buf_bytes(c->bytes));
            tier_cache_release(c);
        } else {
            add_empty_batches(&r->batches, first, end);
        }
        r->piece++;
    }
    return r->piece == footer->entries_n;
}

static void download(struct broker *b, struct tier_rewrite *r, struct slice gaps)
{
    struct tier_leader *l = r->leader;
    const struct tier_damage *d = tier_damage_from(l, r->first);
    struct tier_asker a;
    struct tier_block footer;
    if (d && d->first < r->old.end) { /* other partitions go first until it is back or skipped */
        postpone(b, l);
        return;
    }
    tier_asker_init(&a, b, l->partition);
    a.is_urgent = true; /* readers must not hold up an erasure */
    a.extra = TIER_EXTRA_PIECE;
    if (tier_source_open(&a.source, &r->old, &footer) != TIER_FOUND)
        return;
    if (!gather(&a, r, &footer, gaps))
        return;
    struct tier_build *job =
        tier_build_of_batches(b, l->partition, r->first, r->old.end, &r->batches);
    bytes_add_slice(&job->aborted, tier_block_section(&footer, TIER_SECTION_ABORTED));
    copy_build(b, r, job);
}

bool tier_rewrite_step(struct broker *b, struct tier_leader *l, const struct tier_stale *stale,
                       struct tier_entry *out)
{
    ASSERT(stale->entry.level == TIER_LEVEL_OBJECT && tier_is_usable(b));
    struct tiering *all = b->partitions.tiering;
    if (l->erase.rewrite && !tier_name_eq(&l->erase.rewrite->old, &stale->entry))
        tier_rewrite_cancel(b, l);
    struct tier_rewrite *r = l->erase.rewrite;
    if (!r) {
        if (b->now_ms < l->erase.again_ms)
            return false;
        if (all->rewrites_n >= TIER_REWRITES_MAX) {
            tier_cache_await(b, l->partition);
            return false;
        }
        r = l->erase.rewrite = MEM_NEW(struct tier_rewrite);
        *r = (struct tier_rewrite){.leader = l,
                                   .old = stale->entry,
                                   .first = max_i64(stale->entry.first, l->row.start),
                                   .put.done = copy_stored};
        all->rewrites_n++;
    }
    if (r->is_stored) {
        ASSERT(!r->job && !tier_call_is_pending(&r->put));
        *out = r->with;
        tier_rewrite_cancel(b, l);
        return true;
    }
    if (!r->job && !tier_call_is_pending(&r->put))
        download(b, r, stale->gaps);
    return false;
}
