/* What happens to a record: it is admitted, acquired, acknowledged, retried or given up. */
#include "queue/internal.h"

#include "base/minmax.h"

#define PAGE_OF(node, field)                                                                       \
    ((struct queue_page *)(void *)((char *)(node)-offsetof(struct queue_page, field)))

/* ---- finding records ---- */

int64_t queue_front(const struct queue *q)
{
    return q->front;
}

int64_t queue_next(const struct queue *q)
{
    int64_t unfinished = 0;
    if (q->ready.n > 0) {
        const struct queue_page *page = PAGE_OF(q->ready.heap[0], ready);
        const struct queue_span *span = page->span;
        while (span->state != SPAN_READY)
            span++;
        return page_base(page) + span->first;
    }
    for (int state = 0; state < SPAN_STATES; state++)
        unfinished += q->count[state];
    return unfinished < QUEUE_UNFINISHED_MAX ? q->front : INT64_MAX;
}

static void add_records(struct queue *q, int64_t first, int64_t last, uint64_t key,
                        bool is_redriven)
{
    bool ready = !key || queue_key_join(q, key, first);
    while (first <= last) {
        struct queue_page *page = queue_page_get(q, first / QUEUE_PAGE_OFFSETS);
        int64_t base = page_base(page), end = base + QUEUE_PAGE_OFFSETS - 1;
        end = last < end ? last : end;
        queue_span_insert(q, page,
                          (struct queue_span){.key = key,
                                              .first = (uint16_t)(first - base),
                                              .last = (uint16_t)(end - base),
                                              .cause = is_redriven ? QUEUE_REJECTED : QUEUE_UNTRIED,
                                              .has_failed = is_redriven,
                                              .state = ready ? SPAN_READY : SPAN_BEHIND});
        queue_page_touch(q, page);
        first = end + 1;
    }
}

void queue_admit(struct queue *q, int64_t first, int64_t last, uint64_t key)
{
    ASSERT(first == q->front && first <= last && (!key || first == last));
    add_records(q, first, last, key, false);
    q->front = last + 1;
}

static bool span_forget(struct queue *q, struct queue_span *span, int64_t base, void *forgotten)
{
    (void)base;
    if (span->state == SPAN_HELD)
        return false;
    *(int64_t *)forgotten += span_records(span);
    queue_span_finish(q, span);
    return true;
}

int64_t queue_skip(struct queue *q, int64_t first, int64_t last)
{
    int64_t forgotten = 0;
    if (first > last)
        return 0;
    queue_spans_each(q, first, last, span_forget, &forgotten);
    if (first <= q->front && q->front <= last) {
        q->front = last + 1;
        q->changes++;
    }
    return forgotten;
}

/* ---- acquiring ---- */

/* A record may crash its holder, or a batch may take longer than its lock. So once half of their
 * attempts are used, records whose lock has expired go alone. A delivery limit of 2 is exempt. */
static bool goes_alone(const struct queue_policy *policy, const struct queue_span *span)
{
    return span->cause == QUEUE_EXPIRED && 2 * span->deliveries >= policy->attempts &&
           (span->deliveries >= 2 || policy->needs_attempt_alone);
}

bool queue_next_is_suspect(const struct queue *q, const struct queue_policy *policy)
{
    const struct queue_span *span = q->ready.n > 0 ? queue_span_at(q, queue_next(q)) : NULL;
    return span && policy->needs_attempt_alone && goes_alone(policy, span) &&
           span->deliveries + 1 >= policy->attempts;
}

/* Returns the offset up to which ready records are acquired, and counts them in the request. */
static int64_t acquire_until(const struct queue *q, const struct queue_policy *policy,
                             struct queue_request *request, int64_t first, int64_t last)
{
    int64_t until = first - 1;
    size_t at = queue_page_place(q, first / QUEUE_PAGE_OFFSETS);
    for (; at < q->pages_n && page_base(q->page[at]) <= last && request->remaining > 0; at++) {
        const struct queue_page *page = q->page[at];
        uint32_t i = page->count[SPAN_READY] ? queue_span_place(page, first) : page->spans_n;
        for (; i < page->spans_n && request->remaining > 0; i++) {
            const struct queue_span *span = &page->span[i];
            int64_t from = page_base(page) + span->first, to = page_base(page) + span->last;
            if (from > last)
                break;
            if (span->state != SPAN_READY)
                continue;
            if (goes_alone(policy, span)) {
                request->remaining = request->records_n == 0;
                request->is_closed = true;
            }
            from = from < first ? first : from;
            int64_t n = (to < last ? to : last) - from + 1;
            n = n < request->remaining ? n : request->remaining;
            until = n > 0 ? from + n - 1 : until;
            request->remaining -= n;
            request->records_n += n;
        }
    }
    return until;
}

static bool span_acquire(struct queue *q, struct queue_span *span, int64_t base, void *arg)
{
    const struct queue_request *request = arg;
    if (span->state != SPAN_READY)
        return false;
    span->state = SPAN_HELD;
    span->holder = request->holder;
    span->number = request->until_ms;
    span->is_member = request->is_member;
    span->is_alone = span->is_inherited = false;
    if (span->deliveries < INT16_MAX)
        span->deliveries++;
    q->counters->deliveries += (uint64_t)span_records(span);
    request->acquired(request->arg, (struct queue_acquired){base + span->first, base + span->last,
                                                            (int16_t)span->deliveries});
    return q->stores_locks;
}

void queue_acquire(struct queue *q, const struct queue_policy *policy,
                   struct queue_request *request, int64_t first, int64_t last)
{
    ASSERT(request->acquired && policy->attempts > 0);
    int64_t until = acquire_until(q, policy, request, first, last);
    if (until >= first)
        queue_spans_each(q, first, until, span_acquire, request);
}

/* ---- the end of an attempt ---- */

static void span_put_back(struct queue *q, struct queue_span *span, int64_t delay_ms,
                          int64_t now_ms)
{
    ASSERT(span->state == SPAN_HELD);
    delay_ms = delay_ms < QUEUE_DELAY_MAX_MS ? delay_ms : QUEUE_DELAY_MAX_MS;
    span->state = delay_ms > 0 ? SPAN_WAITING : SPAN_READY;
    span->number = delay_ms > 0 ? now_ms + delay_ms : 0;
    span->holder = 0;
    q->changes++;
}

/* Returns true if the span is given up, and false if it may be tried again. */
static bool span_fail(struct queue *q, const struct queue_policy *policy, struct queue_span *span,
                      enum queue_cause cause)
{
    ASSERT(span->state == SPAN_HELD && cause != QUEUE_UNTRIED);
    span->cause = (uint8_t)cause;
    span->has_failed |= cause != QUEUE_EXPIRED;
    if (cause != QUEUE_REJECTED && span->deliveries < policy->attempts)
        return false;
    if (cause == QUEUE_EXPIRED && policy->needs_attempt_alone && !span->is_alone &&
        span->deliveries - QUEUE_EXTRA_ATTEMPTS < policy->attempts)
        return false;
    if (policy->dead_letters) {
        span->state = SPAN_GIVEN_UP;
        span->number = 0;
        span->holder = 0;
        q->changes++;
    } else {
        q->counters->dropped += (uint64_t)span_records(span);
        queue_span_finish(q, span);
    }
    return true;
}

static int64_t retry_delay_ms(const struct queue_policy *policy, int32_t deliveries, int64_t least)
{
    ASSERT(policy->delays_n <= QUEUE_DELAYS_MAX);
    int32_t n = deliveries < policy->delays_n ? deliveries : policy->delays_n;
    return n > 0 && policy->delay_ms[n - 1] > least ? policy->delay_ms[n - 1] : least;
}

struct acknowledging {
    const struct queue_policy *policy;
    uint64_t holder;
    const struct queue_outcome *outcome;
    int64_t now_ms, given_up;
};

static bool span_acknowledge(struct queue *q, struct queue_span *span, int64_t base, void *arg)
{
    struct acknowledging *a = arg;
    enum queue_verdict verdict = a->outcome->verdict;
    int64_t delay_ms = min_i64(a->outcome->delay_ms, QUEUE_DELAY_MAX_MS);
    (void)base;
    if (span->state != SPAN_HELD || span->holder != a->holder)
        return false;
    if (verdict == QUEUE_RENEW) {
        if (!a->outcome->only_extends || span->number < a->now_ms + delay_ms)
            span->number = a->now_ms + delay_ms;
        span->is_inherited = span->is_inherited && a->outcome->is_forwarded;
        return q->stores_locks;
    }
    if (verdict == QUEUE_ACCEPT || verdict == QUEUE_GAP) {
        q->counters->accepted += (uint64_t)span_records(span);
        queue_span_finish(q, span);
    } else if (verdict == QUEUE_RETURN) {
        span->deliveries--;
        span_put_back(q, span, delay_ms, a->now_ms);
    } else if (span_fail(q, a->policy, span,
                         verdict == QUEUE_REJECT ? QUEUE_REJECTED : QUEUE_RELEASED)) {
        a->given_up += span_records(span);
    } else {
        q->counters->released += (uint64_t)span_records(span);
        span_put_back(q, span, retry_delay_ms(a->policy, span->deliveries, delay_ms), a->now_ms);
    }
    return true;
}

bool queue_holds(const struct queue *q, uint64_t holder, int64_t first, int64_t last)
{
    ASSERT(first >= 0);
    while (first <= last) {
        const struct queue_span *span = queue_span_at(q, first);
        if (!span || span->state != SPAN_HELD || span->holder != holder)
            return false;
        first += span->last - first % QUEUE_PAGE_OFFSETS + 1;
    }
    return true;
}

int64_t queue_apply_ack(struct queue *q, const struct queue_policy *policy, uint64_t holder,
                        const struct queue_outcome *outcome, int64_t now_ms)
{
    ASSERT(0 <= outcome->first && outcome->first <= outcome->last);
    ASSERT((unsigned)outcome->verdict < QUEUE_VERDICTS);
    struct acknowledging a = {
        .policy = policy, .holder = holder, .outcome = outcome, .now_ms = now_ms};
    queue_spans_each(q, outcome->first, outcome->last, span_acknowledge, &a);
    return a.given_up;
}

void queue_tick(struct queue *q, const struct queue_policy *policy, int64_t now_ms,
                queue_expired *expired, void *arg)
{
    struct deadline *due;
    while ((due = deadlines_pop(&q->due, now_ms))) {
        struct queue_page *page = PAGE_OF(due, due);
        for (struct queue_span *span = page->span; span < page->span + page->spans_n; span++) {
            if (span->state == SPAN_WAITING && span->number <= now_ms) {
                span->state = SPAN_READY;
                span->number = 0;
            } else if (span->state == SPAN_HELD && span->number <= now_ms) {
                q->counters->expired += (uint64_t)span_records(span);
                /* The member may have discarded its acknowledgement. */
                bool counts = !span->is_inherited || !span->is_member;
                if (!counts)
                    span->deliveries--;
                if (!counts || !span_fail(q, policy, span, QUEUE_EXPIRED))
                    span_put_back(q, span, 0, now_ms); /* it has waited for the lock already */
                if (expired)
                    expired(arg, page_base(page) + span->first, page_base(page) + span->last,
                            span->state == SPAN_FINISHED);
                queue_page_touch(q, page);
            }
        }
        queue_page_settle(q, page);
    }
}

int64_t queue_deadline_ms(const struct queue *q)
{
    return deadlines_next_ms(&q->due);
}

/* ---- dead letters ---- */

bool queue_letters(const struct queue *q, struct queue_letters *out)
{
    out->n = 0;
    out->sequence = 0;
    if (q->given_up.n == 0)
        return false;
    const struct queue_page *page = PAGE_OF(q->given_up.heap[0], given_up);
    bool has_sequence = page->given_up.at_ms < 0;
    for (const struct queue_span *span = page->span; span < page->span + page->spans_n; span++) {
        if (span->state != SPAN_GIVEN_UP || (span->number != 0) != has_sequence)
            continue;
        out->sequence = (int32_t)(span->number & INT32_MAX);
        for (int64_t i = span->first; i <= span->last; i++)
            out->letter[out->n++] = (struct queue_letter){
                page_base(page) + i, (int16_t)span->deliveries, (enum queue_cause)span->cause};
    }
    return true;
}

static bool span_set_sequence(struct queue *q, struct queue_span *span, int64_t base,
                              void *sequence)
{
    (void)base;
    if (span->state != SPAN_GIVEN_UP)
        return false;
    span->number = *(const int32_t *)sequence;
    q->changes++;
    return true;
}

void queue_letters_set_sequence(struct queue *q, int64_t first, int64_t last, int32_t sequence)
{
    ASSERT(sequence > 0 && first / QUEUE_PAGE_OFFSETS == last / QUEUE_PAGE_OFFSETS);
    queue_spans_each(q, first, last, span_set_sequence, &sequence);
}

static bool span_letter_stored(struct queue *q, struct queue_span *span, int64_t base, void *arg)
{
    (void)base;
    (void)arg;
    if (span->state != SPAN_GIVEN_UP || !span->number)
        return false;
    q->counters->dead_letters += (uint64_t)span_records(span);
    queue_span_finish(q, span);
    return true;
}

void queue_letters_stored(struct queue *q, int64_t first, int64_t last)
{
    ASSERT(first / QUEUE_PAGE_OFFSETS == last / QUEUE_PAGE_OFFSETS);
    queue_spans_each(q, first, last, span_letter_stored, NULL);
}

bool queue_is_given_up(const struct queue *q, int64_t offset)
{
    const struct queue_span *span = queue_span_at(q, offset);
    return span && span->state == SPAN_GIVEN_UP;
}

void queue_revive(struct queue *q, int64_t offset, uint64_t key)
{
    ASSERT(offset >= 0);
    if (offset >= q->front || queue_span_at(q, offset))
        return;
    add_records(q, offset, offset, key, true);
    q->changes++;
}

uint64_t queue_last_redrive(const struct queue *q)
{
    return q->redrive;
}

void queue_set_redrive(struct queue *q, uint64_t redrive)
{
    q->redrive = redrive;
    q->changes++;
}
