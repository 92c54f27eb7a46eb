/* A queue from its stored form, and back. The store writes the pages of a save before its head, and
 * a crash may keep any prefix of them. That is safe: each page is true by itself, and spans from
 * the stored front on are ignored. */
#include "queue/internal.h"

#include "base/minmax.h"

/* ---- opening ---- */

static void span_inherit(struct queue *q, struct queue_span *span,
                         const struct queue_stored_lock *lock, struct queue_time time)
{
    span->state = SPAN_HELD;
    span->number = time.now_ms + min_i64(lock->until_ms - time.wall_ms, QUEUE_LOCK_MAX_MS);
    span->holder = lock->holder;
    span->is_member = lock->is_member;
    span->is_alone = lock->is_alone;
    span->is_inherited = true;
    if (span->deliveries < INT16_MAX)
        span->deliveries++;
    q->has_inherited |= lock->is_member;
}

static struct queue_span span_from(struct queue *q, const struct queue_stored_span *in,
                                   int64_t base, struct queue_time time)
{
    struct queue_span span = {.key = in->key,
                              .first = in->first,
                              .last = in->last,
                              .deliveries = in->deliveries,
                              .cause = in->cause,
                              .has_failed =
                                  in->cause == QUEUE_RELEASED || in->cause == QUEUE_REJECTED};
    int64_t wait_ms = in->number - time.wall_ms;
    if (in->given_up) {
        span.state = SPAN_GIVEN_UP;
        span.number = in->number;
        if (span.key && !queue_key_join(q, span.key, base + span.first))
            span.key = 0; /* a redrive has put an earlier record in front of it */
        return span;
    }
    if (in->number && wait_ms > 0) {
        span.state = SPAN_WAITING;
        span.number = time.now_ms + (wait_ms < QUEUE_DELAY_MAX_MS ? wait_ms : QUEUE_DELAY_MAX_MS);
    }
    bool is_behind = span.key && !queue_key_join(q, span.key, base + span.first);
    if (in->lock.until_ms && in->lock.until_ms > time.wall_ms) {
        span_inherit(q, &span, &in->lock, time);
        span.is_behind = is_behind;
    } else if (is_behind) {
        span.state = SPAN_BEHIND;
    }
    return span;
}

static void page_open(struct queue *q, int64_t number, struct slice bytes, struct queue_time time)
{
    struct queue_page *page = queue_page_get(q, number);
    struct queue_stored_span in;
    uint16_t next = 0;
    int64_t base = page_base(page);
    if (page->stored)
        return;
    page->stored = true;
    while (bytes.n > 0 && queue_span_get(&bytes, &next, &in) && base + in.first < q->front) {
        if (base + in.last >= q->front)
            in.last = (uint16_t)(q->front - 1 - base);
        queue_span_insert(q, page, span_from(q, &in, base, time));
    }
    queue_page_settle(q, page);
    if (page->spans_n == 0 || base + next > q->front) /* before the front passes what was ignored */
        queue_page_touch(q, page);
}

struct queue *queue_open(const struct queue_state *state, int64_t log_end, struct queue_time time,
                         struct queue_counters *counters)
{
    ASSERT(log_end >= 0 && counters);
    struct queue *q = MEM_NEW(struct queue);
    struct slice pages = state->pages, page;
    int64_t number;
    q->head = state->head;
    q->front = state->head.front < log_end ? state->head.front : log_end;
    q->changes = q->front != state->head.front;
    q->redrive = state->head.redrive;
    q->resumed_ms = state->head.resumed_ms;
    q->workers_until_ms = state->head.workers_until_ms;
    q->counters = counters;
    map_init(&q->keys, state->head.token);
    while (pages.n > 0 && queue_pages_next(&pages, &number, &page))
        page_open(q, number, page, time);
    return q;
}

void queue_free(struct queue *q)
{
    if (!q)
        return;
    deadlines_free(&q->due);
    deadlines_free(&q->ready);
    deadlines_free(&q->given_up);
    for (size_t at = 0; at < q->pages_n; at++) {
        mem_free(q->page[at]->span);
        mem_free(q->page[at]);
    }
    mem_free(q->page);
    queue_keys_free(q);
    mem_free(q);
}

const struct queue_head *queue_head(const struct queue *q)
{
    return &q->head;
}

/* ---- saving ---- */

void queue_note_worker(struct queue *q, int64_t until_ms, int64_t precision_ms)
{
    if (until_ms < q->workers_until_ms + precision_ms &&
        until_ms > q->workers_until_ms - precision_ms)
        return;
    q->workers_until_ms = until_ms;
    q->changes++;
}

uint64_t queue_changes(const struct queue *q)
{
    return q->changes;
}

uint64_t queue_saved(const struct queue *q)
{
    return q->saved;
}

/* A held record is stored as it was before it was acquired, with its lock beside that. */
static struct queue_stored_span span_stored(const struct queue *q, const struct queue_span *span,
                                            struct queue_time time)
{
    struct queue_stored_span out = {.first = span->first,
                                    .last = span->last,
                                    .deliveries = span->deliveries,
                                    .cause = span->cause,
                                    .given_up = span->state == SPAN_GIVEN_UP,
                                    .key = span->key};
    if (span->state == SPAN_HELD)
        out.deliveries--;
    else if (out.given_up)
        out.number = span->number;
    else if (span->number && span->number > time.now_ms && time.wall_ms >= 0)
        out.number = time.wall_ms + span->number - time.now_ms;
    if (span->state == SPAN_HELD && q->stores_locks && span->number > time.now_ms &&
        time.wall_ms >= 0)
        out.lock = (struct queue_stored_lock){time.wall_ms + span->number - time.now_ms,
                                              span->holder, span->is_member, span->is_alone};
    return out;
}

static void save_pages(struct queue *q, struct queue_time time, size_t max_bytes, struct bytes *out)
{
    struct bytes bytes = {0};
    while (q->dirty_first && out->n < max_bytes) {
        struct queue_page *page = q->dirty_first;
        uint16_t next = 0;
        q->dirty_first = page->dirty_next;
        page->dirty = false;
        bytes_clear(&bytes);
        for (uint32_t i = 0; i < page->spans_n; i++) {
            struct queue_stored_span span = span_stored(q, &page->span[i], time);
            queue_span_put(&bytes, &next, &span);
        }
        if (page->stored || page->spans_n > 0)
            queue_pages_add(out, page->number, bytes_slice(&bytes));
        page->stored = page->spans_n > 0;
        if (!page->stored)
            queue_page_remove(q, page);
    }
    bytes_free(&bytes);
}

void queue_save_begin(struct queue *q, const struct queue_name *name, struct queue_time time,
                      size_t max_bytes, struct bytes *out)
{
    ASSERT(max_bytes > 0);
    struct bytes pages = {0};
    bool changed = q->changes > q->saved;
    if (changed) {
        q->head.sequence++;
        q->head.workers_until_ms = q->workers_until_ms;
        save_pages(q, time, max_bytes, &pages);
    }
    if (changed && !q->dirty_first) { /* otherwise the old front stands until the next save */
        struct queue_stats stats = queue_stats(q);
        q->head.start = stats.start;
        q->head.front = stats.front;
        q->head.unfinished = stats.unfinished;
        q->head.waiting = stats.waiting;
        q->head.redrive = q->redrive;
        q->head.resumed_ms = q->resumed_ms;
        q->saving = q->changes;
    }
    queue_name_put(out, name);
    queue_head_put(out, &q->head);
    bytes_add_slice(out, bytes_slice(&pages));
    bytes_free(&pages);
}

void queue_save_done(struct queue *q, int64_t now_ms)
{
    ASSERT(q->saved <= q->saving);
    q->saved = q->saving;
    queue_keys_saved(q, now_ms);
}
