/* Pages and their spans. */
#include "queue/internal.h"

enum { KEY_BYTES = 120 }; /* estimated memory for a key that has a first record */

size_t queue_page_place(const struct queue *q, int64_t number)
{
    size_t low = 0, high = q->pages_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (q->page[middle]->number < number)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct queue_page *queue_page_get(struct queue *q, int64_t number)
{
    size_t at = queue_page_place(q, number);
    if (at < q->pages_n && q->page[at]->number == number)
        return q->page[at];
    if (q->pages_n == q->pages_cap) {
        q->pages_cap = q->pages_cap ? 2 * q->pages_cap : 4;
        q->page = mem_realloc(q->page, q->pages_cap * sizeof(void *));
    }
    memmove(q->page + at + 1, q->page + at, (q->pages_n++ - at) * sizeof(void *));
    q->page[at] = MEM_NEW(struct queue_page);
    q->page[at]->number = number;
    return q->page[at];
}

void queue_page_remove(struct queue *q, struct queue_page *page)
{
    size_t at = queue_page_place(q, page->number);
    ASSERT(page->spans_n == 0 && !page->dirty && !page->stored);
    memmove(q->page + at, q->page + at + 1, (--q->pages_n - at) * sizeof(void *));
    q->spans_cap -= page->spans_cap;
    mem_free(page->span);
    mem_free(page);
}

void queue_page_touch(struct queue *q, struct queue_page *page)
{
    if (page->dirty)
        return;
    page->dirty = true;
    page->dirty_next = NULL;
    *(q->dirty_first ? &q->dirty_last->dirty_next : &q->dirty_first) = page;
    q->dirty_last = page;
}

/* INT64_MAX takes the page out of the heap. */
static void heap_set(struct deadlines *heap, struct deadline *node, int64_t value)
{
    if (node->place && node->at_ms == value)
        return;
    deadlines_remove(heap, node);
    if (value != INT64_MAX)
        deadlines_add(heap, node, value);
}

static void page_resize(struct queue *q, struct queue_page *page, uint32_t cap)
{
    ASSERT(cap >= page->spans_n);
    q->spans_cap = q->spans_cap - page->spans_cap + cap;
    page->spans_cap = cap;
    page->span = mem_realloc(page->span, cap * sizeof *page->span);
}

static bool span_continues(const struct queue_span *a, const struct queue_span *b)
{
    return a->last + 1 == b->first && !a->key && !b->key && a->state == b->state &&
           a->number == b->number && a->holder == b->holder && a->deliveries == b->deliveries &&
           a->cause == b->cause && a->has_failed == b->has_failed &&
           (a->state != SPAN_HELD ||
            (a->is_alone == b->is_alone && a->is_inherited == b->is_inherited));
}

void queue_page_settle(struct queue *q, struct queue_page *page)
{
    int32_t count[SPAN_STATES] = {0};
    int64_t due_ms = INT64_MAX, given_up = INT64_MAX;
    uint32_t n = 0;
    for (uint32_t i = 0; i < page->spans_n; i++) {
        struct queue_span *span = &page->span[i];
        if (span->state == SPAN_FINISHED)
            continue;
        if (span->is_behind && (span->state == SPAN_READY || span->state == SPAN_WAITING)) {
            span->state = SPAN_BEHIND;
            span->is_behind = false;
        }
        count[span->state] += span_records(span);
        if ((span->state == SPAN_HELD || span->state == SPAN_WAITING) && span->number < due_ms)
            due_ms = span->number;
        if (span->state == SPAN_GIVEN_UP && given_up >= 0)
            given_up = span->number ? -1 : page->number;
        if (n > 0 && span_continues(&page->span[n - 1], span))
            page->span[n - 1].last = span->last;
        else
            page->span[n++] = *span;
    }
    page->spans_n = n;
    if (page->spans_cap > 4 * n + 4)
        page_resize(q, page, 2 * n + 2);
    for (int state = 0; state < SPAN_STATES; state++) {
        q->count[state] += count[state] - page->count[state];
        page->count[state] = count[state];
    }
    heap_set(&q->due, &page->due, due_ms);
    heap_set(&q->ready, &page->ready, count[SPAN_READY] ? page->number : INT64_MAX);
    heap_set(&q->given_up, &page->given_up, given_up);
}

/* ---- spans ---- */

uint32_t queue_span_place(const struct queue_page *page, int64_t offset)
{
    uint32_t low = 0, high = page->spans_n;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (page_base(page) + page->span[middle].last < offset)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct queue_span *queue_span_at(const struct queue *q, int64_t offset)
{
    size_t at = queue_page_place(q, offset / QUEUE_PAGE_OFFSETS);
    if (at == q->pages_n)
        return NULL;
    const struct queue_page *page = q->page[at];
    uint32_t i = queue_span_place(page, offset);
    bool has = i < page->spans_n && page_base(page) + page->span[i].first <= offset;
    return has ? &page->span[i] : NULL;
}

static void span_put(struct queue *q, struct queue_page *page, uint32_t at, struct queue_span span)
{
    ASSERT(at <= page->spans_n);
    if (page->spans_n == page->spans_cap)
        page_resize(q, page, page->spans_cap ? 2 * page->spans_cap : 2);
    memmove(page->span + at + 1, page->span + at, (page->spans_n++ - at) * sizeof span);
    page->span[at] = span;
}

void queue_span_insert(struct queue *q, struct queue_page *page, struct queue_span span)
{
    uint32_t at = queue_span_place(page, page_base(page) + span.first);
    ASSERT(at == page->spans_n || page->span[at].first > span.last);
    span_put(q, page, at, span);
    page->count[span.state] += span_records(&span);
    q->count[span.state] += span_records(&span);
    if (span.state == SPAN_READY)
        heap_set(&q->ready, &page->ready, page->number);
}

/* Returns the place of the first span from `offset` on, after splitting one that lies across. */
static uint32_t span_split(struct queue *q, struct queue_page *page, int64_t offset)
{
    uint32_t at = queue_span_place(page, offset);
    if (at == page->spans_n || page_base(page) + page->span[at].first >= offset)
        return at;
    struct queue_span rest = page->span[at];
    rest.first = (uint16_t)(offset - page_base(page));
    page->span[at].last = (uint16_t)(rest.first - 1);
    span_put(q, page, at + 1, rest);
    return at + 1;
}

void queue_spans_each(struct queue *q, int64_t first, int64_t last, queue_span_visit *visit,
                      void *arg)
{
    size_t at = queue_page_place(q, first / QUEUE_PAGE_OFFSETS);
    for (; at < q->pages_n && page_base(q->page[at]) <= last; at++) {
        struct queue_page *page = q->page[at];
        uint32_t from = span_split(q, page, first), to = span_split(q, page, last + 1);
        for (uint32_t i = from; i < to; i++)
            if (visit(q, &page->span[i], page_base(page), arg))
                queue_page_touch(q, page);
        if (from < to)
            queue_page_settle(q, page);
    }
}

/* ---- reports ---- */

struct queue_stats queue_stats(const struct queue *q)
{
    struct queue_stats s = {
        .start = q->front,
        .front = q->front,
        .ready = q->count[SPAN_READY],
        .held = q->count[SPAN_HELD],
        .waiting = q->count[SPAN_WAITING],
        .behind = q->count[SPAN_BEHIND],
        .given_up = q->count[SPAN_GIVEN_UP],
        .memory_bytes = sizeof *q + q->pages_n * (sizeof(struct queue_page) + 4 * sizeof(void *)) +
                        q->spans_cap * sizeof(struct queue_span) + q->keys.n * KEY_BYTES +
                        (size_t)q->count[SPAN_BEHIND] * sizeof(int64_t)};
    s.unfinished = s.ready + s.held + s.waiting + s.behind + s.given_up;
    size_t at = 0;
    while (at < q->pages_n && q->page[at]->spans_n == 0)
        at++;
    if (at < q->pages_n)
        s.start = page_base(q->page[at]) + q->page[at]->span[0].first;
    return s;
}

static void page_check(const struct queue *q, const struct queue_page *page, int64_t *total)
{
    int32_t count[SPAN_STATES] = {0};
    for (uint32_t i = 0; i < page->spans_n; i++) {
        const struct queue_span *span = &page->span[i];
        ASSERT(span->state < SPAN_STATES && span->first <= span->last);
        ASSERT(span->last < QUEUE_PAGE_OFFSETS && page_base(page) + span->last < q->front);
        ASSERT(i == 0 || page->span[i - 1].last < span->first);
        ASSERT(span->key ? span->first == span->last : span->state != SPAN_BEHIND);
        ASSERT(span->key || !span->is_behind);
        ASSERT(!span->key || map_get(&q->keys, slice_of(&span->key, sizeof span->key)));
        if (span->state == SPAN_HELD || span->state == SPAN_WAITING)
            ASSERT(page->due.place && page->due.at_ms <= span->number);
        count[span->state] += span_records(span);
    }
    for (int state = 0; state < SPAN_STATES; state++) {
        ASSERT(count[state] == page->count[state]);
        total[state] += count[state];
    }
    ASSERT((page->ready.place != 0) == (count[SPAN_READY] > 0));
    ASSERT((page->given_up.place != 0) == (count[SPAN_GIVEN_UP] > 0));
    ASSERT(page->dirty || (page->stored && page->spans_n > 0));
}

void queue_check_invariants(const struct queue *q)
{
    int64_t total[SPAN_STATES] = {0};
    for (size_t at = 0; at < q->pages_n; at++) {
        ASSERT(at == 0 || q->page[at - 1]->number < q->page[at]->number);
        page_check(q, q->page[at], total);
    }
    ASSERT(memcmp(total, q->count, sizeof total) == 0);
    ASSERT(q->saved <= q->saving && q->saving <= q->changes);
}
