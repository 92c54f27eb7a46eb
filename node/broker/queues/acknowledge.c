/* An acknowledgement changes its queues at once, and then waits for their next save. */
#include "broker/queue_calls.h"
#include "broker/queues/attempts.h"
#include "broker/queues/led_queue.h"
#include "queue/retry.h"
#include "wire/queue_take.h"

enum { OPENING_POLL_MS = 10 };

static void item_unlink(struct queue_ack_item *item)
{
    ASSERT(item->queue && item->ack->waiting_n > 0);
    TAILQ_REMOVE(&item->queue->acks, item, link);
    item->queue = NULL;
    item->ack->waiting_n--;
}

void queue_ack_await(struct queue_ack_item *item, struct led_queue *q)
{
    ASSERT(q->core && item->ack && !item->queue);
    item->queue = q;
    item->change = queue_changes(q->core);
    TAILQ_INSERT_TAIL(&q->acks, item, link);
    item->ack->waiting_n++;
}

void queue_acks_complete(struct broker *b, struct led_queue *q, int16_t error)
{
    while (!TAILQ_EMPTY(&q->acks)) {
        struct queue_ack_item *item = TAILQ_FIRST(&q->acks);
        bool saved = item->change <= queue_saved(q->core);
        if (!saved && !error)
            return;
        if (!saved)
            item->error = error;
        item_unlink(item);
        if (item->ack->waiting_n == 0)
            broker_timer_set(b, &item->ack->timer, 0);
    }
}

void queue_ack_cancel(struct broker *b, struct queue_ack *ack)
{
    broker_timer_stop(b, &ack->timer);
    for (uint32_t i = 0; i < ack->items_n && ack->waiting_n > 0; i++) {
        if (!ack->item[i].queue)
            continue;
        ack->item[i].error = WIRE_E_REQUEST_TIMED_OUT;
        item_unlink(&ack->item[i]);
    }
}

static void ack_fire(struct broker *b, struct broker_timer *timer)
{
    struct queue_ack *ack = OWNER_OF(timer, struct queue_ack, timer);
    queue_ack_cancel(b, ack);
    ack->done(b, ack);
}

void queue_ack_start(struct broker *b, struct queue_ack *ack)
{
    ASSERT(ack->done && ack->waiting_n <= ack->items_n);
    ack->timer.fire = ack_fire;
    broker_timer_set(b, &ack->timer, ack->waiting_n > 0 ? QUEUE_WAIT_MS : 0);
}

static int16_t item_check(const struct led_queue *q, const struct queue_ack_item *item)
{
    if (item->outcome.first < 0 || item->outcome.last < item->outcome.first ||
        item->outcome.last >= QUEUE_OFFSET_MAX || (unsigned)item->outcome.verdict >= QUEUE_VERDICTS)
        return WIRE_E_INVALID_REQUEST;
    if (q && !q->core && item->ack->load_until_ms)
        return WIRE_E_REQUEST_TIMED_OUT;
    if (q && q->core && !q->error &&
        queue_holds(q->core, queue_holder(item->holder), item->outcome.first, item->outcome.last))
        return 0;
    return WIRE_E_INVALID_RECORD_STATE;
}

static void note_renewal(const struct broker *b, struct led_queue *q,
                         const struct queue_ack_item *item)
{
    int64_t left_ms = queue_lock_end_ms(q->core, item->outcome.first) - b->now_ms;
    if (!item->ack->lock_ms || left_ms < item->ack->lock_ms)
        item->ack->lock_ms = left_ms;
    led_queue_locking(b, q, left_ms);
}

/* The filter once selected a record that has failed, and a redrive has removed its dead letter. */
static void keep_filtered(const struct broker *b, struct led_queue *q,
                          const struct queue_ack_item *item)
{
    if (item->outcome.verdict == QUEUE_ACCEPT && slice_eq_str(item->reason, TAKE_FILTERED_REASON) &&
        led_queue_keeps_dead_letters(b, q) &&
        queue_keep_failed(q->core, item->outcome.first, item->outcome.last))
        queue_letters_note(q, item);
}

static void item_apply(struct broker *b, struct led_queue *q, struct queue_ack_item *item)
{
    ASSERT(q->core && !q->error && !item->error);
    uint64_t holder = queue_holder(item->holder);
    if (item->ack->settings)
        led_queue_note_worker(b, q, item->ack->settings->session_ms);
    keep_filtered(b, q, item);
    if (queue_apply_ack(q->core, led_queue_policy(b, q), holder, &item->outcome, b->now_ms) > 0 &&
        q->policy.dead_letters)
        queue_letters_note(q, item);
    if (item->outcome.verdict != QUEUE_RENEW)
        queue_ack_await(item, q);
    else
        note_renewal(b, q, item);
    queue_releases_note(&q->releases, item);
    queue_attempts_note(b, q, item);
    q->used_ms = b->now_ms;
    led_queue_notify(b, q);
}

/* Applies all of these items, which name one partition, or none. */
static void items_apply(struct broker *b, struct queue_ack_item *item, uint32_t n)
{
    ASSERT(n > 0);
    int16_t error;
    const struct partition *p = led_queue_partition(b, &item->topic, item->partition, &error);
    struct led_queue *q = p ? led_queue_find(p, item->ack->group) : NULL;
    for (uint32_t i = 0; i < n && !error; i++) {
        error = item[i].error;
        if (!error && i > 0 && item[i].outcome.first <= item[i - 1].outcome.last)
            error = WIRE_E_INVALID_REQUEST;
        if (!error)
            error = item_check(q, &item[i]);
    }
    for (uint32_t i = 0; i < n; i++) {
        if (!error && q)
            item_apply(b, q, &item[i]);
        else if (!item[i].error)
            item[i].error = error;
    }
}

static bool is_same_partition(const struct queue_ack_item *a, const struct queue_ack_item *b)
{
    return a->partition == b->partition && memcmp(&a->topic, &b->topic, sizeof a->topic) == 0;
}

/* Is a queue opening that may inherit the lock of an item? `opens` opens those that are closed. */
static bool awaits_locks(struct broker *b, const struct queue_ack *ack, bool opens)
{
    bool awaits = false;
    for (uint32_t i = 0; ack->settings && i < ack->items_n; i++) {
        const struct queue_ack_item *item = &ack->item[i];
        int16_t error;
        struct partition *p = led_queue_partition(b, &item->topic, item->partition, &error);
        if (item->error || !p || !led_queue_inherits_locks(p, ack->group))
            continue;
        const struct led_queue *q = led_queue_find(p, ack->group);
        if (!q && opens) {
            struct queue_settings settings = *ack->settings;
            settings.must_exist = true;
            q = led_queue_get(b, p, ack->group, &settings, &error);
        }
        awaits |= q && !q->core;
    }
    return awaits;
}

static void ack_apply(struct broker *b, struct queue_ack *ack)
{
    for (uint32_t i = 0, end; i < ack->items_n; i = end) {
        end = i + 1;
        while (ack->atomic && end < ack->items_n &&
               is_same_partition(&ack->item[i], &ack->item[end]))
            end++;
        items_apply(b, &ack->item[i], end - i);
    }
    queue_ack_start(b, ack);
}

static void ack_poll(struct broker *b, struct broker_timer *timer)
{
    struct queue_ack *ack = OWNER_OF(timer, struct queue_ack, timer);
    if (b->now_ms < ack->load_until_ms && awaits_locks(b, ack, false))
        broker_timer_set(b, timer, OPENING_POLL_MS);
    else
        ack_apply(b, ack);
}

void queue_acknowledge(struct broker *b, struct queue_ack *ack)
{
    ASSERT(ack->done && !broker_timer_is_set(&ack->timer));
    ack->waiting_n = 0;
    for (uint32_t i = 0; i < ack->items_n; i++) {
        ack->item[i].ack = ack;
        ack->item[i].queue = NULL;
    }
    if (!awaits_locks(b, ack, true)) {
        ack_apply(b, ack);
        return;
    }
    ack->load_until_ms = b->now_ms + QUEUE_CALL_MS;
    ack->timer.fire = ack_poll;
    broker_timer_set(b, &ack->timer, OPENING_POLL_MS);
}

bool queue_holds_any(const struct broker *b, struct slice group, struct slice holder)
{
    return led_queues_have_holder(b, group, queue_holder(holder));
}

void queue_return_all(struct broker *b, struct slice group, struct slice holder, bool counts)
{
    /* A lock that is renewed for no time expires in the queue's next step. */
    struct queue_outcome all = {.last = QUEUE_OFFSET_MAX,
                                .verdict = counts ? QUEUE_RENEW : QUEUE_RETURN};
    for (struct led_queue *q = LIST_FIRST(&b->queues.led); q; q = LIST_NEXT(q, link)) {
        if (!q->core || !slice_eq(q->name.group, group) || queue_stats(q->core).held == 0)
            continue;
        (void)queue_apply_ack(q->core, led_queue_policy(b, q), queue_holder(holder), &all,
                              b->now_ms);
        led_queue_notify(b, q);
    }
}
