/* Takes wait in the lists of their queues, first come first served. A queue that may have records
 * marks only its first take, and the next one when that has completed. */
#include "broker/queue_calls.h"
#include "broker/queues/led_queue.h"

static void part_link(struct queue_take_part *part, struct led_queue *q)
{
    part->queue = q;
    TAILQ_INSERT_TAIL(&q->takes, part, link);
}

static void part_unlink(struct broker *b, struct queue_take_part *part)
{
    struct led_queue *q = part->queue;
    if (!q)
        return;
    bool was_first = part == TAILQ_FIRST(&q->takes);
    TAILQ_REMOVE(&q->takes, part, link);
    part->queue = NULL;
    if (was_first && !TAILQ_EMPTY(&q->takes))
        led_queue_notify(b, q);
}

void queue_take_mark(struct broker *b, struct queue_take *take)
{
    ASSERT(take->pending);
    struct queues *all = &b->queues;
    if (take->marked)
        return;
    take->marked = true;
    TAILQ_INSERT_TAIL(&all->takes, take, marked_link);
}

static void take_unmark(struct broker *b, struct queue_take *take)
{
    struct queues *all = &b->queues;
    if (!take->marked)
        return;
    take->marked = false;
    TAILQ_REMOVE(&all->takes, take, marked_link);
}

void queue_take_cancel(struct broker *b, struct queue_take *take)
{
    if (!take->pending)
        return;
    take->pending = false;
    take_unmark(b, take);
    broker_timer_stop(b, &take->timer);
    for (uint32_t i = 0; i < take->parts_n; i++)
        part_unlink(b, &take->part[i]);
}

void queue_takes_fail(struct broker *b, struct led_queue *q, int16_t error)
{
    ASSERT(error || TAILQ_EMPTY(&q->takes));
    while (!TAILQ_EMPTY(&q->takes)) {
        struct queue_take_part *part = TAILQ_LAST(&q->takes, take_parts);
        part->error = error;
        if (error == QUEUE_E_NO_STATE && !part->take->settings.must_exist)
            part->error = WIRE_E_NOT_LEADER_OR_FOLLOWER; /* its next attempt creates the queue */
        queue_take_mark(b, part->take);
        part_unlink(b, part);
    }
}

static void take_fire(struct broker *b, struct broker_timer *timer)
{
    queue_take_mark(b, OWNER_OF(timer, struct queue_take, timer));
}

static void part_join(struct broker *b, struct queue_take_part *part)
{
    ASSERT(!part->queue);
    const struct queue_take *take = part->take;
    struct partition *p = led_queue_partition(b, &part->topic, part->partition, &part->error);
    struct led_queue *q =
        p ? led_queue_get(b, p, take->group, &take->settings, &part->error) : NULL;
    part->opened = q && !q->core;
    if (!q)
        return;
    led_queue_check_history(q);
    if (!take->only_waits)
        part_link(part, q);
}

void queue_take(struct broker *b, struct queue_take *take)
{
    ASSERT(take->done && !take->pending);
    take->pending = true;
    take->until_ms = b->now_ms + (take->wait_ms > 0 ? take->wait_ms : 0);
    take->load_until_ms = b->now_ms + QUEUE_WAIT_MS;
    take->timer.fire = take_fire;
    for (uint32_t i = 0; i < take->parts_n; i++) {
        struct queue_take_part *part = &take->part[i];
        *part = (struct queue_take_part){
            .topic = part->topic, .partition = part->partition, .take = take};
        part_join(b, part);
    }
    queue_take_mark(b, take);
}

struct queue_settings queue_settings_of(const struct broker *b, const struct view_share *share)
{
    static const enum queue_start start[] = {[SHARE_RESET_LATEST] = QUEUE_START_LATEST,
                                             [SHARE_RESET_EARLIEST] = QUEUE_START_EARLIEST,
                                             [SHARE_RESET_BY_DURATION] = QUEUE_START_TIME};
    int64_t start_ms = b->time_ms - share->start_age_ms;
    int32_t lock_ms = share->value[SHARE_LOCK_DURATION];
    return (struct queue_settings){.start = start[share->value[SHARE_OFFSET_RESET]],
                                   .start_ms = start_ms > 0 ? start_ms : 0,
                                   .lock_ms = lock_ms ? lock_ms : QUEUE_LOCK_MS,
                                   .attempts = share->value[SHARE_DELIVERY_LIMIT],
                                   .held_max = share->value[SHARE_LOCKS_MAX],
                                   .committed = share->value[SHARE_ISOLATION] == 0,
                                   .ordered = share->value[SHARE_ORDERING] != 0};
}

void queue_take_existing(struct broker *b, struct queue_take *take)
{
    int16_t error;
    const struct partition *p =
        led_queue_partition(b, &take->part->topic, take->part->partition, &error);
    const struct led_queue *q = p ? led_queue_find(p, take->group) : NULL;
    struct view_share share = view_group_of(b->view, take->group).share;
    take->settings = q ? q->settings : queue_settings_of(b, &share);
    /* A queue that began now, at the end, would make the group's next worker skip records. */
    take->settings.must_exist = true;
    take->settings.session_ms = 0;
    take->parts_n = 1;
    queue_take(b, take);
}

/* Is there work under way after which the part may have records that exist already? */
static bool part_is_busy(const struct broker *b, const struct queue_take_part *part)
{
    const struct led_queue *q = part->queue;
    return q && (!q->core || q->token_unchecked || q->read.id || q->is_downloading ||
                 (q->wake_ms && q->wake_ms <= b->now_ms + 1));
}

/* A download delays a take only briefly, because other leaders may have records for its holder. */
static bool part_misses_tier(const struct broker *b, const struct queue_take_part *part)
{
    const struct led_queue *q = part->queue;
    return q && (q->core ? q->is_downloading : q->seeks_start && q->partition->tier) &&
           part->records_n == 0 &&
           b->now_ms >= part->take->load_until_ms - QUEUE_WAIT_MS + QUEUE_DOWNLOAD_MS;
}

/* The take has acquired one record. On its last attempt, it matters whether the holder has others:
 * a client that fetches ahead may still be working on the record that will crash it. */
static void note_if_alone(struct broker *b, struct queue_take *take)
{
    const struct queue_take_part *part = take->part;
    int64_t held = 0;
    while (part->records_n == 0)
        part++;
    if (part->acquired->deliveries < part->queue->policy.attempts)
        return;
    for (const struct queue_take_part *p = take->part; p < take->part + take->parts_n; p++)
        if (p->queue && p->queue->core)
            held += queue_held_by(p->queue->core, queue_holder(take->holder));
    if (held > 1 || !queue_claim_covers(b, part->queue, take, part->acquired->first))
        return;
    queue_set_alone(part->queue->core, part->acquired->first);
    take->is_closed |= part->queue->policy.needs_attempt_alone;
}

void queue_take_serve(struct broker *b, struct queue_take *take)
{
    ASSERT(take->pending && take->marked);
    struct queue_budget budget = {.records = take->max_records, .bytes = take->max_bytes};
    uint32_t first = take->parts_n ? (uint32_t)(random_mix(b->queues.turn++) % take->parts_n) : 0;
    bool failed = false, busy = false, overdue = b->now_ms >= take->load_until_ms;
    take_unmark(b, take);
    for (uint32_t i = 0; i < take->parts_n; i++) {
        struct queue_take_part *part = &take->part[(first + i) % take->parts_n];
        struct led_queue *q = part->queue;
        if (q && q->core && !q->error && (budget.records > 0 || take->max_records == 0)) {
            led_queue_acquire(b, part, &budget);
            led_queue_mark(b, q);
        } else if (q && !q->core && overdue) {
            part->error = WIRE_E_COORDINATOR_NOT_AVAILABLE;
        }
        bool misses_tier = part_misses_tier(b, part);
        if (misses_tier && !take->is_member && !part->error) /* the gateway asks again */
            part->error = WIRE_E_KAFKA_STORAGE_ERROR;
        failed |= part->error != 0;
        busy |= part_is_busy(b, part) && !(misses_tier && q->core);
    }
    if (budget.pause_ms)
        take->until_ms = earlier_ms(take->until_ms, b->now_ms + budget.pause_ms);
    busy |= budget.is_claiming;
    int64_t until_ms = take->until_ms;
    if (busy && !overdue) /* looks again soon, in case it is not the first of that queue */
        until_ms = earlier_ms(take->load_until_ms, b->now_ms + QUEUE_AGAIN_MS);
    if (budget.records_n == 0 && !budget.could_acquire && !failed && b->now_ms < until_ms) {
        broker_timer_set(b, &take->timer, until_ms - b->now_ms);
        return;
    }
    if (budget.records_n == 1 && !take->has_records)
        note_if_alone(b, take);
    queue_take_cancel(b, take);
    take->done(b, take);
}
