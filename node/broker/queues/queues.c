/* What the queues of a broker do before a step ends, and how they are closed. */
#include "broker/queues/queues.h"
#include "broker/partitions/unfinished.h"
#include "broker/partitions/visible.h"
#include "broker/queue_calls.h"
#include "broker/queues/attempts.h"
#include "broker/queues/led_queue.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/groups/view_groups.h"

/* ---- closing ---- */

static void led_queue_free(struct broker *b, struct led_queue *q)
{
    queue_claims_free(q);
    queue_free(q->core);
    queue_letters_free(q);
    queue_copies_free(q);
    queue_releases_clear(&q->releases);
    queue_decoded_free(b, q);
    share_add(b->queues.open, q->client, -1);
    holder_unref(q->client);
    bytes_free(&q->payload);
    mem_free(q);
}

static void led_queue_close(struct broker *b, struct led_queue *q, int16_t error)
{
    ASSERT(b->queues.n > 0);
    struct led_queue **at = &q->partition->queues;
    /* It was fenced, its stored state was replaced, or its coordinator has not responded. */
    if (error == WIRE_E_NOT_LEADER_OR_FOLLOWER || (!error && !q->core))
        unfinished_doubt(b, q->partition);
    queue_takes_fail(b, q, error);
    queue_acks_complete(b, q, error);
    queue_claims_end(b, q);
    broker_timer_stop(b, &q->timer);
    broker_read_cancel(b, &q->read);
    peer_call_cancel(b, &q->call);
    peer_call_cancel(b, &q->writer.call);
    queue_copies_close(b, q);
    while (*at != q)
        at = &(*at)->sibling;
    *at = q->sibling;
    if (q->marked) {
        at = &b->queues.marked;
        while (*at != q)
            at = &(*at)->marked_next;
        *at = q->marked_next;
    }
    LIST_REMOVE(q, link);
    b->queues.n--;
    led_queue_free(b, q);
}

void queues_init(struct queues *all, struct account *account)
{
    all->open = share_new(account, "queues", QUEUES_MAX);
    TAILQ_INIT(&all->takes);
    TAILQ_INIT(&all->decoded);
}

void queues_free(struct broker *b)
{
    for (struct led_queue *q = LIST_FIRST(&b->queues.led), *next; q; q = next) {
        next = LIST_NEXT(q, link);
        q->partition->queues = NULL;
        led_queue_free(b, q);
    }
    queues_listing_free(b);
    share_free(b->queues.open);
    mem_free(b->queues.reservation);
    bytes_free(&b->queues.last_saves);
    if (b->queues.codec)
        wire_codec_scratch_free(b->queues.codec);
}

void queues_close_all(struct broker *b)
{
    for (struct led_queue *q = LIST_FIRST(&b->queues.led); q; q = LIST_NEXT(q, link)) {
        q->error = WIRE_E_NOT_LEADER_OR_FOLLOWER;
        led_queue_mark(b, q);
    }
}

void queues_erasures_moved(struct broker *b)
{
    for (struct led_queue *q = LIST_FIRST(&b->queues.led); q; q = LIST_NEXT(q, link))
        if (led_queue_has_new_erasures(q))
            led_queue_mark(b, q);
}

int32_t queues_count_busy(const struct broker *b)
{
    int32_t n = 0;
    for (const struct led_queue *q = LIST_FIRST(&b->queues.led); q; q = LIST_NEXT(q, link))
        n += q->core &&
             (queue_stats(q->core).held > 0 || queue_changes(q->core) > queue_saved(q->core));
    return n;
}

/* ---- events ---- */

static void hook_moved(struct broker *b, struct partition *p)
{
    for (struct led_queue *q = p->queues; q; q = q->sibling)
        if (!TAILQ_EMPTY(&q->takes) || partition_start(p) > q->trimmed)
            led_queue_notify(b, q);
}

static void hook_resign(struct broker *b, struct partition *p, int16_t error)
{
    for (struct led_queue *q = p->queues, *next; q; q = next) {
        next = q->sibling;
        if (!q->error && error == WIRE_E_NOT_LEADER_OR_FOLLOWER)
            led_queue_save_last(b, q);
        led_queue_close(b, q, error);
    }
}

/* Their stored state remains, in case the topic is undeleted. */
static void hook_deleted(struct broker *b, struct partition *p)
{
    for (struct led_queue *q = p->queues; q; q = q->sibling) {
        q->error = WIRE_E_UNKNOWN_TOPIC_ID;
        led_queue_mark(b, q);
    }
}

static int64_t hook_first_unfinished(const struct broker *b, const struct partition *p,
                                     enum unfinished_kind kind, int64_t from)
{
    int64_t first = INT64_MAX;
    for (struct led_queue *q = p->queues; q; q = q->sibling)
        first = min_i64(first, led_queue_first_unfinished(b, q, kind, from));
    return first;
}

static void led_queue_fire(struct broker *b, struct broker_timer *timer)
{
    led_queue_notify(b, OWNER_OF(timer, struct led_queue, timer));
}

/* It may be called after the queues' part of a step. */
static void hook_expiring(struct broker *b, struct partition *p)
{
    for (struct led_queue *q = p->queues; q; q = q->sibling) {
        if (!q->core || queue_stats(q->core).start >= p->unfinished.expiring_end)
            continue;
        q->timer.fire = led_queue_fire;
        broker_timer_set(b, &q->timer, 0);
    }
}

static enum eviction hook_evict(struct broker *b, struct partition *p,
                                const struct clean_removals *removals, bool ends_locks)
{
    enum eviction all = EVICTION_DONE;
    for (struct led_queue *q = p->queues; q; q = q->sibling) {
        enum eviction one = led_queue_evict(b, q, removals, ends_locks);
        all = one > all ? one : all;
        led_queue_notify(b, q);
    }
    return all;
}

const struct queue_hooks queue_hooks = {.moved = hook_moved,
                                        .resign = hook_resign,
                                        .deleted = hook_deleted,
                                        .first_unfinished = hook_first_unfinished,
                                        .expiring = hook_expiring,
                                        .evict = hook_evict};

void queues_serve_ask(struct broker *b, struct peer_incoming *in)
{
    struct slice rest = in->payload.n ? slice_of(in->payload.p + 1, in->payload.n - 1) : SLICE_NULL;
    struct queue_name name;
    int16_t error = WIRE_E_INVALID_REQUEST;
    uint8_t end[sizeof(int64_t)];
    struct partition *p = NULL;
    if (queue_name_get(&rest, &name))
        p = partition_find(b, topic_by_name(b, name.topic), name.partition, &error);
    if (!p) {
        peer_reply(b, in, error, SLICE_NULL);
        return;
    }
    struct led_queue *q = led_queue_find(p, name.group);
    be64_put(end, (uint64_t)visible_offset(b, AUDIENCE_APPLICATION, p, q && q->settings.committed));
    if (q && in->payload.p[0] == QUEUE_ASK_CLOSE)
        led_queue_close(b, q, WIRE_E_NOT_LEADER_OR_FOLLOWER);
    else if (!q && in->payload.p[0] == QUEUE_ASK_OPEN)
        led_queue_reopen(b, &name);
    peer_reply(b, in, 0, slice_of(end, sizeof end));
}

/* ---- the step ---- */

/* One with work or a recent loss stays open, for its locks, its metrics and its alarms. */
static bool is_idle(const struct broker *b, const struct led_queue *q)
{
    if (!TAILQ_EMPTY(&q->takes) || !TAILQ_EMPTY(&q->acks))
        return false;
    if (!q->core)
        return b->now_ms - q->used_ms >= QUEUE_WAIT_MS;
    /* Retention waits only for open queues, and records may arrive while the workers are away. */
    if (unfinished_are_kept(q->partition->topic->view) && b->queues.n < QUEUES_MAX / 2 &&
        !led_queue_is_abandoned(b, q))
        return false;
    return b->now_ms - q->used_ms >= QUEUE_IDLE_MS && q->payload.n == 0 &&
           queue_stats(q->core).unfinished == 0 &&
           (!q->lost_ms || b->now_ms - q->lost_ms >= QUEUE_IDLE_MS) &&
           (queue_front(q->core) >= q->partition->high_watermark || led_queue_is_abandoned(b, q));
}

static int64_t earlier_if_set(int64_t a, int64_t b)
{
    return b && b < a ? b : a;
}

static void led_queue_schedule(struct broker *b, struct led_queue *q)
{
    int64_t at_ms = b->now_ms + (q->decoded.stored.cap ? QUEUE_DECODED_MS : QUEUE_IDLE_MS);
    at_ms = q->core ? earlier_ms(at_ms, queue_deadline_ms(q->core)) : b->now_ms + QUEUE_WAIT_MS;
    at_ms = earlier_if_set(earlier_if_set(at_ms, q->wake_ms), q->again_ms);
    at_ms = earlier_if_set(earlier_if_set(at_ms, q->writer.again_ms), q->erased_again_ms);
    if (q->payload.n == 0) /* otherwise the end of the call brings the next step */
        at_ms = earlier_if_set(earlier_if_set(at_ms, q->locks_ms), q->members_ms);
    if (broker_timer_is_set(&q->timer) && q->timer.due.at_ms <= at_ms)
        return;
    q->timer.fire = led_queue_fire;
    broker_timer_set(b, &q->timer, at_ms - b->now_ms);
}

static void led_queue_step(struct broker *b, struct led_queue *q)
{
    led_queue_check_history(q);
    if (q->error || is_idle(b, q)) {
        if (q->is_fenced) /* the coordinator may have learned of a new leader first */
            led_queue_save_last(b, q);
        led_queue_close(b, q, q->error);
        return;
    }
    if (q->wake_ms && q->wake_ms <= b->now_ms) {
        q->wake_ms = 0;
        q->notified = true;
    }
    if (q->core) {
        q->notified |= queue_deadline_ms(q->core) <= b->now_ms;
        queue_acks_complete(b, q, 0);
        queue_attempts_tick(b, q);
        led_queue_follow_webhook(b, q);
        led_queue_trim(b, q);
        led_queue_forget_erased(b, q);
        queue_claims_step(b, q);
        if (queue_next(q->core) >= queue_front(q->core))
            q->ready_ms = 0;
        else if (!q->ready_ms)
            q->ready_ms = b->now_ms;
        queue_letters_step(b, q);
        queue_copies_step(b, q);
        if (q->releases.n > 0 && queue_stats(q->core).unfinished == 0)
            queue_releases_clear(&q->releases);
    }
    led_queue_call(b, q);
    if (q->notified && q->core && !TAILQ_EMPTY(&q->takes))
        queue_take_mark(b, TAILQ_FIRST(&q->takes)->take);
    q->notified = false;
    if (b->now_ms - q->decoded.used_ms >= QUEUE_DECODED_MS || !q->decoded.is_valid)
        queue_decoded_free(b, q);
    led_queue_schedule(b, q);
}

bool queues_step(struct broker *b)
{
    struct queues *all = &b->queues;
    bool any =
        queues_listing_step(b) || all->last_saves.n > 0 || all->marked || !TAILQ_EMPTY(&all->takes);
    while (all->marked || !TAILQ_EMPTY(&all->takes)) {
        struct led_queue *q = all->marked;
        if (!TAILQ_EMPTY(&all->takes)) {
            queue_take_serve(b, TAILQ_FIRST(&all->takes));
            continue;
        }
        all->marked = q->marked_next;
        q->marked = false;
        led_queue_step(b, q);
    }
    led_queues_send_last_saves(b);
    return any;
}

void queues_check_invariants(const struct broker *b)
{
    size_t n = 0;
    for (const struct led_queue *q = LIST_FIRST(&b->queues.led); q; q = LIST_NEXT(q, link), n++) {
        ASSERT(q->partition->role == ROLE_LEADER &&
               led_queue_find(q->partition, q->name.group) == q);
        ASSERT(broker_timer_is_set(&q->timer) && (q->core || TAILQ_EMPTY(&q->acks)));
        for (const struct queue_take_part *part = TAILQ_FIRST(&q->takes); part;
             part = TAILQ_NEXT(part, link))
            ASSERT(part->queue == q && broker_timer_is_set(&part->take->timer));
        if (q->core)
            queue_check_invariants(q->core);
    }
    ASSERT(n == b->queues.n && !b->queues.marked && TAILQ_EMPTY(&b->queues.takes));
}
