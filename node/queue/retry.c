#include "queue/retry.h"

#include "base/minmax.h"
#include "queue/internal.h"

static bool span_make_due(struct queue *q, struct queue_span *span, int64_t base, void *count)
{
    (void)base;
    if (span->state == SPAN_WAITING)
        span->state = SPAN_READY;
    else if (span->state != SPAN_BEHIND || span->number == 0)
        return false;
    *(int64_t *)count += span_records(span);
    span->number = 0;
    q->changes++;
    return true;
}

int64_t queue_retry_now(struct queue *q, int64_t first, int64_t last)
{
    int64_t count = 0;
    queue_spans_each(q, first, last, span_make_due, &count);
    return count;
}

bool queue_resume(struct queue *q, int64_t resumed_ms)
{
    if (resumed_ms <= q->resumed_ms)
        return false;
    q->resumed_ms = resumed_ms;
    q->changes++;
    queue_retry_now(q, 0, QUEUE_OFFSET_MAX);
    return true;
}

static bool span_give_up(struct queue *q, struct queue_span *span, int64_t base, void *keeps)
{
    (void)base;
    if (!*(const bool *)keeps) {
        q->counters->dropped++;
        queue_span_finish(q, span);
        return true;
    }
    span->state = SPAN_GIVEN_UP;
    span->cause = QUEUE_REJECTED;
    span->number = 0;
    span->holder = 0;
    q->changes++;
    return true;
}

bool queue_give_up(struct queue *q, const struct queue_policy *policy, int64_t offset)
{
    const struct queue_span *span = queue_span_at(q, offset);
    bool keeps = policy->dead_letters;
    if (!span || (span->state != SPAN_READY && span->state != SPAN_WAITING))
        return false;
    queue_spans_each(q, offset, offset, span_give_up, &keeps);
    return true;
}

static bool span_keep_failed(struct queue *q, struct queue_span *span, int64_t base, void *any)
{
    bool keeps = true;
    if (span->state != SPAN_HELD || !span->has_failed)
        return false;
    *(bool *)any = true;
    return span_give_up(q, span, base, &keeps);
}

bool queue_keep_failed(struct queue *q, int64_t first, int64_t last)
{
    bool any = false;
    queue_spans_each(q, first, last, span_keep_failed, &any);
    return any;
}

static bool is_evictable(const struct queue_span *span, bool ends_locks)
{
    return span->state != SPAN_GIVEN_UP && (span->state != SPAN_HELD || ends_locks);
}

static bool span_evict(struct queue *q, struct queue_span *span, int64_t base, void *ends_locks)
{
    bool keeps = true;
    if (!is_evictable(span, *(const bool *)ends_locks))
        return false;
    span->is_behind |= span->state == SPAN_BEHIND;
    (void)span_give_up(q, span, base, &keeps);
    span->cause = QUEUE_UNTRIED;
    return true;
}

void queue_evict(struct queue *q, int64_t first, int64_t last, bool ends_locks,
                 struct queue_remainder *remainder)
{
    ASSERT(first >= 0);
    bool has_evictable = false;
    size_t at = queue_page_place(q, first / QUEUE_PAGE_OFFSETS);

    /* Most calls change nothing, and looking is much cheaper than dividing spans. */
    for (; first <= last && at < q->pages_n && page_base(q->page[at]) <= last; at++) {
        const struct queue_page *page = q->page[at];
        uint32_t i = queue_span_place(page, first);
        for (; i < page->spans_n && page_base(page) + page->span[i].first <= last; i++) {
            bool stays_held = page->span[i].state == SPAN_HELD && !ends_locks;
            has_evictable |= is_evictable(&page->span[i], ends_locks);
            remainder->has_held |= stays_held;
            remainder->has_given_up |= !stays_held;
        }
    }
    if (has_evictable)
        queue_spans_each(q, first, last, span_evict, &ends_locks);
}

bool queue_record_from(const struct queue *q, int64_t offset, struct queue_record *out)
{
    static const char *const states[SPAN_STATES] = {"ready", "held", "waiting", "blocked",
                                                    "given-up"};
    for (size_t at = queue_page_place(q, offset / QUEUE_PAGE_OFFSETS); at < q->pages_n; at++) {
        const struct queue_page *page = q->page[at];
        uint32_t i = queue_span_place(page, offset);
        if (i == page->spans_n)
            continue;
        const struct queue_span *span = &page->span[i];
        *out = (struct queue_record){max_i64(offset, page_base(page) + span->first),
                                     span->state == SPAN_GIVEN_UP ? 0 : span->number,
                                     states[span->state], span->deliveries,
                                     (enum queue_cause)span->cause};
        return true;
    }
    return false;
}
