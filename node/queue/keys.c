/* Ordering by key. Of the unfinished records with one key, only the first can be acquired. */
#include "queue/internal.h"

#include "base/minmax.h"

/* The offsets that are behind the first record of a key. Some may be finished by now. */
struct queue_line {
    int64_t *offset; /* owned */
    uint32_t at, n, cap;
};

uint64_t queue_key(struct slice key)
{
    /* The hash is stored, so its seed is fixed. Keys that collide only wait for each other. */
    return key.p ? hash_bytes(key, 0) | 1 : 0;
}

bool queue_key_join(struct queue *q, uint64_t key, int64_t offset)
{
    ASSERT(key != 0);
    struct queue_line *line = map_get(&q->keys, slice_of(&key, sizeof key));
    if (!line) {
        map_put(&q->keys, slice_of(&key, sizeof key), MEM_NEW(struct queue_line));
        return true;
    }
    if (line->n == line->cap && line->at > line->n / 2) {
        line->n -= line->at;
        memmove(line->offset, line->offset + line->at, line->n * sizeof *line->offset);
        line->at = 0;
    }
    MEM_ROOM(line->offset, line->n, line->cap, 2);
    line->offset[line->n++] = offset;
    return false;
}

static bool span_is_behind(const struct queue_span *span)
{
    return span->state == SPAN_BEHIND || span->is_behind;
}

/* Returns NULL if the record has left the line of this key. */
static const struct queue_span *span_in_line(const struct queue *q, uint64_t key, int64_t offset)
{
    const struct queue_span *span = queue_span_at(q, offset);
    return span && span->key == key && span_is_behind(span) ? span : NULL;
}

void queue_span_finish(struct queue *q, struct queue_span *span)
{
    ASSERT(span->state != SPAN_FINISHED);
    q->changes++;
    if (span->key && !span_is_behind(span)) {
        MEM_ROOM(q->turn, q->turns_n, q->turns_cap, 16);
        q->turn[q->turns_n++] = (struct queue_turn){span->key, q->changes};
    }
    span->state = SPAN_FINISHED;
}

static bool span_advance(struct queue *q, struct queue_span *span, int64_t base, void *now_ms)
{
    (void)q;
    (void)base;
    span->is_behind = false;
    if (span->state != SPAN_BEHIND)
        return false;
    span->state = span->number > *(const int64_t *)now_ms ? SPAN_WAITING : SPAN_READY;
    span->number = span->state == SPAN_WAITING ? span->number : 0;
    return false;
}

static void line_free(struct queue_line *line)
{
    mem_free(line->offset);
    mem_free(line);
}

static void line_advance(struct queue *q, uint64_t key, int64_t now_ms)
{
    struct queue_line *line = map_get(&q->keys, slice_of(&key, sizeof key));
    while (line->at < line->n) {
        int64_t offset = line->offset[line->at++];
        if (span_in_line(q, key, offset)) {
            queue_spans_each(q, offset, offset, span_advance, &now_ms);
            return;
        }
    }
    line_free(map_remove(&q->keys, slice_of(&key, sizeof key)));
}

/* If a record were acquired before its predecessor is durably finished, a new leader could deliver
 * the predecessor after it. */
void queue_keys_saved(struct queue *q, int64_t now_ms)
{
    size_t n = 0;
    for (; n < q->turns_n && q->turn[n].change <= q->saved; n++)
        line_advance(q, q->turn[n].key, now_ms);
    q->turns_n -= n;
    if (n > 0)
        memmove(q->turn, q->turn + n, q->turns_n * sizeof *q->turn);
}

void queue_keys_free(struct queue *q)
{
    struct map_iter it = {0};
    while (map_next(&q->keys, &it))
        line_free(it.value);
    map_free(&q->keys);
    mem_free(q->turn);
}

/* ---- turning ordering on and off ---- */

int64_t queue_next_without_key(const struct queue *q, int64_t from)
{
    for (size_t at = queue_page_place(q, from / QUEUE_PAGE_OFFSETS); at < q->pages_n; at++) {
        const struct queue_page *page = q->page[at];
        for (uint32_t i = queue_span_place(page, from); i < page->spans_n; i++)
            if (!page->span[i].key)
                return max_i64(from, page_base(page) + page->span[i].first);
    }
    return INT64_MAX;
}

static bool span_set_key(struct queue *q, struct queue_span *span, int64_t base, void *key)
{
    ASSERT(!span->key);
    span->key = *(const uint64_t *)key;
    span->is_behind = !queue_key_join(q, span->key, base + span->first);
    q->changes++;
    return true;
}

void queue_set_key(struct queue *q, int64_t offset, uint64_t key)
{
    if (key)
        queue_spans_each(q, offset, offset, span_set_key, &key);
}

static bool span_is_newly_redriven(const struct queue_span *span)
{
    return span->cause == QUEUE_REJECTED && span->deliveries == 0;
}

static bool span_hold_back(struct queue *q, struct queue_span *span, int64_t base, void *arg)
{
    (void)q;
    (void)base;
    (void)arg;
    span->state = SPAN_BEHIND;
    return false;
}

/* Moves `first`, which is ready, and other newly redriven records behind the last attempted one. */
static void line_defer_redriven(struct queue *q, uint64_t key, int64_t first, int64_t now_ms)
{
    struct queue_line *old = map_remove(&q->keys, slice_of(&key, sizeof key));
    int64_t leading = first;
    uint32_t end = old->at;
    for (uint32_t i = old->at; i < old->n; i++) {
        const struct queue_span *span = span_in_line(q, key, old->offset[i]);
        end = span && span->deliveries > 0 ? i + 1 : end;
    }
    for (uint32_t i = old->at; i < end; i++) {
        const struct queue_span *span = span_in_line(q, key, old->offset[i]);
        if (span && !span_is_newly_redriven(span) && queue_key_join(q, key, old->offset[i]))
            leading = old->offset[i];
    }
    (void)queue_key_join(q, key, first);
    for (uint32_t i = old->at; i < old->n; i++) {
        const struct queue_span *span = span_in_line(q, key, old->offset[i]);
        if (span && (i >= end || span_is_newly_redriven(span)))
            (void)queue_key_join(q, key, old->offset[i]);
    }
    line_free(old);
    if (leading == first)
        return;
    queue_spans_each(q, first, first, span_hold_back, NULL);
    queue_spans_each(q, leading, leading, span_advance, &now_ms);
}

void queue_defer_redriven(struct queue *q, int64_t now_ms)
{
    for (size_t at = 0; at < q->pages_n; at++) {
        const struct queue_page *page = q->page[at];
        for (uint32_t i = 0; i < page->spans_n; i++) {
            const struct queue_span *span = &page->span[i];
            if (span->key && span->state == SPAN_READY && span_is_newly_redriven(span))
                line_defer_redriven(q, span->key, page_base(page) + span->first, now_ms);
        }
    }
}

static bool span_clear_key(struct queue *q, struct queue_span *span, int64_t base, void *now_ms)
{
    if (!span->key)
        return false;
    (void)span_advance(q, span, base, now_ms);
    span->key = 0;
    q->changes++;
    return true;
}

void queue_clear_keys(struct queue *q, int64_t now_ms)
{
    if (q->keys.n == 0)
        return;
    queue_spans_each(q, 0, QUEUE_OFFSET_MAX, span_clear_key, &now_ms);
    queue_keys_free(q);
    map_init(&q->keys, q->head.token);
    q->turn = NULL;
    q->turns_n = q->turns_cap = 0;
}
