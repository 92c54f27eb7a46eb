#include "events/read/feed.h"

#include "base/check.h"
#include "base/mem.h"
#include "events/read/limits.h"
#include "wire/error.h"

/* ---- the cache ---- */

void feeds_init(struct feeds *all)
{
    *all = (struct feeds){0};
    TAILQ_INIT(&all->cache);
    TAILQ_INIT(&all->unsent);
}

void feeds_free(struct feeds *all)
{
    ASSERT(TAILQ_EMPTY(&all->cache) && all->cache_bytes == 0);
    chunk_scratch_free(&all->scratch);
}

static void drop(struct chunk *c)
{
    ASSERT(c->feed->chunks_n > 0 && c->feed->feeds->cache_bytes >= c->counted_bytes);
    struct feed *f = c->feed;
    TAILQ_REMOVE(&f->chunks, c, in_feed);
    TAILQ_REMOVE(&f->feeds->cache, c, in_cache);
    f->chunks_n--;
    f->feeds->cache_bytes -= c->counted_bytes;
    chunk_free(c);
}

/* The oldest chunks of the node go first, whichever cache has them. */
static bool is_displaced(const struct feeds *all, const struct chunk *c, size_t max_bytes)
{
    return all->cache_bytes + all->others_bytes > max_bytes &&
           all->clock_bytes - c->cached_at_bytes > max_bytes;
}

void feeds_evict(struct feeds *all, size_t max_bytes, int64_t now_ms)
{
    struct chunk *c;
    while ((c = TAILQ_FIRST(&all->cache)) != NULL &&
           (is_displaced(all, c, max_bytes) || now_ms - c->fetched_ms >= FEED_CACHE_MS))
        drop(c);
}

void feed_recount(struct chunk *c)
{
    size_t bytes = chunk_bytes(c);
    c->feed->feeds->cache_bytes += bytes - c->counted_bytes;
    c->feed->feeds->clock_bytes += bytes > c->counted_bytes ? bytes - c->counted_bytes : 0;
    c->counted_bytes = bytes;
}

static void keep(struct feed *f, struct chunk *c, uint64_t serial, int64_t now_ms)
{
    if (f->chunks_n == FEED_CHUNKS_MAX)
        drop(TAILQ_LAST(&f->chunks, chunk_list));
    c->feed = f;
    c->serial = serial;
    c->fetched_ms = now_ms;
    c->cached_at_bytes = f->feeds->clock_bytes;
    TAILQ_INSERT_HEAD(&f->chunks, c, in_feed);
    TAILQ_INSERT_TAIL(&f->feeds->cache, c, in_cache);
    f->chunks_n++;
    feed_recount(c);
}

void feed_init(struct feed *f, struct feeds *all, int32_t partition, void *owner)
{
    *f = (struct feed){.feeds = all, .partition = partition, .owner = owner};
    TAILQ_INIT(&f->chunks);
}

void feed_clear(struct feed *f)
{
    while (f->chunks_n > 0)
        drop(TAILQ_FIRST(&f->chunks));
}

void feed_close(struct feed *f)
{
    ASSERT(LIST_EMPTY(&f->demands));
    feed_clear(f);
}

struct chunk *feed_chunk_after(const struct feed *f, struct position at)
{
    struct chunk *c = at.offset < f->start ? NULL : TAILQ_FIRST(&f->chunks);
    while (c != NULL && !chunk_continues(c, at))
        c = TAILQ_NEXT(c, in_feed);
    return c;
}

struct chunk *feed_chunk_before(const struct feed *f, int64_t offset)
{
    return feed_chunk_after(f, (struct position){offset - 1, -1});
}

/* ---- demands ---- */

static void demand_free(struct feed_demand *d)
{
    ASSERT(LIST_EMPTY(&d->waiters));
    LIST_REMOVE(d, in_feed);
    mem_free(d);
}

void feed_wait(struct feed *f, struct position at, bool waits, struct feed_waiter *w)
{
    ASSERT(w->demand == NULL);
    struct feed_demand *d = LIST_FIRST(&f->demands);
    while (d != NULL && (d->at.offset != at.offset || d->at.epoch != at.epoch || d->waits != waits))
        d = LIST_NEXT(d, in_feed);
    if (d == NULL) {
        d = MEM_NEW(struct feed_demand);
        *d = (struct feed_demand){.feed = f, .at = at, .waits = waits, .leader_epoch = -1};
        LIST_INSERT_HEAD(&f->demands, d, in_feed);
        TAILQ_INSERT_TAIL(&f->feeds->unsent, d, in_unsent);
    }
    w->demand = d;
    LIST_INSERT_HEAD(&d->waiters, w, link);
}

void feed_leave(struct feed_waiter *w)
{
    struct feed_demand *d = w->demand;
    if (d == NULL)
        return;
    LIST_REMOVE(w, link);
    w->demand = NULL;
    if (d->serial != 0 || !LIST_EMPTY(&d->waiters))
        return;
    TAILQ_REMOVE(&d->feed->feeds->unsent, d, in_unsent);
    demand_free(d);
}

void feed_demand_send(struct feed_demand *d)
{
    ASSERT(d->serial == 0);
    struct feeds *all = d->feed->feeds;
    TAILQ_REMOVE(&all->unsent, d, in_unsent);
    d->serial = ++all->serial;
}

/* It goes first, because a response that is full leaves out the last partitions of its request. */
void feed_demand_again(struct feed_demand *d)
{
    ASSERT(d->serial != 0);
    d->serial = 0;
    if (LIST_EMPTY(&d->waiters))
        demand_free(d);
    else
        TAILQ_INSERT_HEAD(&d->feed->feeds->unsent, d, in_unsent);
}

void feed_demand_failed(struct feed_demand *d, int64_t now_ms)
{
    for (struct feed_waiter *w = LIST_FIRST(&d->waiters); w != NULL; w = LIST_NEXT(w, link))
        w->notify(w, &(struct feed_result){.news = FEED_FAILED});
    d->failed = true;
    d->not_before_ms = now_ms + FEED_RETRY_MS;
    feed_demand_again(d);
}

static void finish(struct feed_demand *d, enum feed_news news, int64_t offset)
{
    struct feed_result result = {news, offset, d->serial, d->leader_epoch};
    struct feed_waiter *w;
    while ((w = LIST_FIRST(&d->waiters)) != NULL) {
        LIST_REMOVE(w, link);
        w->demand = NULL;
        w->notify(w, &result);
    }
    demand_free(d);
}

static void await_download(struct feed_demand *d, int64_t now_ms)
{
    d->download_since_ms = d->is_downloading ? d->download_since_ms : now_ms;
    d->is_downloading = true;
    if (d->failed || now_ms - d->download_since_ms >= FEED_DOWNLOAD_MS)
        feed_demand_failed(d, now_ms);
    else
        feed_demand_again(d);
}

static size_t take_records(struct feed_demand *d, const struct wire_fetch_response_partition *got,
                           size_t max_bytes, int64_t now_ms)
{
    struct feed *f = d->feed;
    struct chunk *c = NULL;
    bool known = feed_chunk_after(f, d->at) != NULL;
    if (!known && got->records.n > 0 && !LIST_EMPTY(&d->waiters))
        c = chunk_new(got, d->at, max_bytes, &f->feeds->scratch);
    if (c != NULL)
        keep(f, c, d->serial, now_ms);
    bool behind = d->at.offset < got->last_stable_offset;
    if (known || c != NULL)
        finish(d, FEED_RECORDS, 0);
    else if (behind ? got->records.n > 0 : d->at.offset < got->unconfirmed_end)
        feed_demand_failed(d, now_ms);
    else if (behind && d->at.offset < f->tiered_end)
        await_download(d, now_ms);
    else if (behind || (d->waits && !d->failed))
        feed_demand_again(d);
    else
        finish(d, FEED_END, d->at.offset);
    return c != NULL ? c->counted_bytes : 0;
}

/* The log's own epochs locate the divergence wrongly if a replica was elected that had missed an
 * earlier change, or if a restore has refilled the partition. The catalogue's record does not. */
static void diverged(struct feed_demand *d, int64_t end, int64_t now_ms)
{
    int64_t resume;
    if (history_locate(d->history, d->at.offset, d->at.epoch, &resume) == HISTORY_PENDING)
        feed_demand_failed(d, now_ms);
    else if (history_changed_since(d->history, d->at.epoch))
        finish(d, FEED_TRUNCATED, resume);
    else
        finish(d, FEED_TRUNCATED, end < d->at.offset ? end : d->at.offset);
}

/* Drops the chunks if the leader's log has been cut since they were read. Returns false if the
 * response may be from before a cut that is already known, because responses can overtake each
 * other. */
static bool follow_generation(const struct feed_demand *d, int64_t generation)
{
    struct feed *f = d->feed;
    if (generation == f->generation)
        return true;
    if (d->serial <= f->generation_serial)
        return false;
    feed_clear(f);
    f->generation = generation;
    f->generation_serial = f->feeds->serial;
    return true;
}

size_t feed_demand_done(struct feed_demand *d, const struct wire_fetch_response_partition *got,
                        size_t max_bytes, int64_t now_ms)
{
    ASSERT(d->serial != 0);
    struct feed *f = d->feed;
    bool outside = got->error_code == WIRE_E_OFFSET_OUT_OF_RANGE;
    int64_t end = got->diverging_epoch.end_offset;
    if ((got->error_code != 0 && !outside) || got->log_start_offset < 0) {
        feed_demand_failed(d, now_ms);
        return 0;
    }
    if (!follow_generation(d, got->log_generation)) {
        feed_demand_again(d);
        return 0;
    }
    f->start = got->log_start_offset;
    f->serial = d->serial > f->serial ? d->serial : f->serial;
    if (d->at.offset < f->start)
        finish(d, FEED_DELETED, f->start);
    else if (end >= 0)
        diverged(d, end, now_ms);
    else if (outside && got->last_stable_offset >= 0 && got->last_stable_offset < d->at.offset)
        finish(d, FEED_TRUNCATED, got->last_stable_offset);
    else if (outside)
        feed_demand_failed(d, now_ms);
    else
        return take_records(d, got, max_bytes, now_ms);
    return 0;
}
