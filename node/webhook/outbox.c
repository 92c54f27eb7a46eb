#include "webhook/outbox.h"

#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "policy/limits.h"
#include "wire/queue_take.h"

#include <stdio.h>

/* ---- Acknowledgements ---- */

static void add_ack(struct outbox *o, struct receipt receipt, enum queue_verdict verdict,
                    int64_t delay_ms, struct slice reason)
{
    struct acknowledgement *last = o->acks_n ? &o->ack[o->acks_n - 1] : NULL;
    if (last != NULL && last->verdict == verdict && last->delay_ms == delay_ms &&
        last->reason.p == reason.p && last->receipt.partition == receipt.partition &&
        last->receipt.offset + last->more + 1 == receipt.offset &&
        slice_eq(holder_text(&last->receipt.holder), holder_text(&receipt.holder))) {
        last->more++;
        return;
    }
    MEM_ROOM(o->ack, o->acks_n, o->acks_cap, 16);
    o->ack[o->acks_n++] = (struct acknowledgement){receipt, 0, verdict, delay_ms, reason};
}

void outbox_clear_acks(struct outbox *o)
{
    o->acks_n = 0;
    arena_reset(&o->reasons);
}

static void settle(struct outbox *o, struct outbox_record *r, enum queue_verdict verdict,
                   int64_t delay_ms, struct slice reason)
{
    add_ack(o, r->receipt, verdict, delay_ms > 0 ? delay_ms : -1, reason);
    o->held_n--;
    o->held_bytes -= r->message.body.n;
    webhook_message_free(&r->message);
    mem_free(r);
}

static struct outbox_record *pop(struct outbox_records *list)
{
    struct outbox_record *r = TAILQ_FIRST(list);
    if (r != NULL)
        TAILQ_REMOVE(list, r, link);
    return r;
}

static void return_waiting(struct outbox *o)
{
    for (struct outbox_record *r; (r = pop(&o->waiting)) != NULL;)
        settle(o, r, QUEUE_RETURN, 0, SLICE_NULL);
    o->waiting_n = 0;
}

static void renew_each(struct outbox *o, struct outbox_records *list, int64_t now_ms)
{
    for (struct outbox_record *r = TAILQ_FIRST(list); r != NULL; r = TAILQ_NEXT(r, link)) {
        if (now_ms - r->lock_ms < OUTBOX_RENEW_MS)
            continue;
        r->lock_ms = now_ms;
        add_ack(o, r->receipt, QUEUE_RENEW, OUTBOX_LOCK_MS, SLICE_NULL);
    }
}

void outbox_renew(struct outbox *o, int64_t now_ms)
{
    for (struct outbox_request *r = LIST_FIRST(&o->requests); r != NULL; r = LIST_NEXT(r, link))
        renew_each(o, &r->records, now_ms);
    renew_each(o, &o->waiting, now_ms);
}

/* ---- Taking ---- */

void outbox_init(struct outbox *o, const struct webhook *w)
{
    *o = (struct outbox){
        .concurrency = w->concurrency, .batch_size = w->batch_size, .requests_max = w->concurrency};
    o->pace.rate = w->rate;
    TAILQ_INIT(&o->waiting);
    arena_init(&o->reasons, 0);
}

void outbox_free(struct outbox *o)
{
    ASSERT(o->requests_n == 0);
    return_waiting(o);
    mem_free(o->ack);
    arena_free(&o->reasons);
}

void outbox_suspend(struct outbox *o, bool suspended)
{
    o->suspended = suspended;
    if (suspended)
        return_waiting(o);
}

/* Half of the node's requests go to whoever asks first. The other half is divided equally, so that
 * slow endpoints cannot take them all. */
void outbox_share(struct outbox *o, size_t node_requests_n, size_t outboxes_n)
{
    const size_t half = OUTBOX_NODE_REQUESTS_MAX / 2;
    int32_t share = outboxes_n < half ? (int32_t)(half / outboxes_n) : 1;
    o->requests_max = node_requests_n >= half && share < o->concurrency ? share : o->concurrency;
}

static bool may_send(const struct outbox *o, int64_t now_ms)
{
    const struct endpoint *e = &o->endpoint;
    if (o->suspended || e->state == ENDPOINT_GONE ||
        o->requests_n + o->inherited_n >= o->requests_max)
        return false;
    return e->state == ENDPOINT_ACTIVE || (o->requests_n == 0 && now_ms >= e->probe_ms);
}

static uint64_t key_of(const struct outbox_record *r)
{
    return hash_bytes(slice_str(r->message.id), 0);
}

static bool has_failed(const struct outbox *o, const struct outbox_record *r)
{
    return r->attempt > 1 || suspects_have(&o->suspects, key_of(r));
}

/* A record that has not failed is the better probe. Among equals, the planned distance decides. */
static bool is_better_probe(const struct outbox *o, const struct outbox_record *r, int64_t now_ms)
{
    bool failed = has_failed(o, r);
    return failed != has_failed(o, TAILQ_FIRST(&o->waiting))
               ? !failed
               : endpoint_records_to_skip(&o->endpoint, now_ms) > 0;
}

static int32_t records_to_skip(const struct outbox *o, int64_t now_ms)
{
    if (o->suspended)
        return 0;
    int32_t planned = endpoint_records_to_skip(&o->endpoint, now_ms);
    if (planned > 0 || !endpoint_seeks_probe(&o->endpoint, now_ms))
        return planned;
    return o->waiting_n == 0 || has_failed(o, TAILQ_FIRST(&o->waiting)) ? OUTBOX_SEEK_RECORDS : 0;
}

int32_t outbox_wants(const struct outbox *o, int64_t now_ms)
{
    int32_t skip = records_to_skip(o, now_ms);
    if (skip > 0)
        return (int32_t)min_i64(skip + (o->waiting_n == 0), OUTBOX_WAITING_MAX);
    if (o->suspended || o->endpoint.state != ENDPOINT_ACTIVE)
        return may_send(o, now_ms) && o->waiting_n == 0;
    int32_t window = OUTBOX_PREFETCH * o->concurrency * o->batch_size;
    if (window > OUTBOX_WAITING_MAX)
        window = OUTBOX_WAITING_MAX;
    if (o->waiting_n > window / 2 || o->held_bytes >= OUTBOX_MAX_BYTES ||
        o->held_n + window > OUTBOX_HELD_MAX)
        return 0;
    return window - o->waiting_n;
}

void outbox_add(struct outbox *o, struct outbox_record record, int64_t now_ms)
{
    struct outbox_record *r = mem_alloc(sizeof *r);
    *r = record;
    r->lock_ms = now_ms;
    o->held_n++;
    o->held_bytes += r->message.body.n;
    if (o->waiting_n > 0 && records_to_skip(o, now_ms) > 0) {
        if (!is_better_probe(o, r, now_ms)) {
            settle(o, r, QUEUE_RETURN, endpoint_skip(&o->endpoint, r->message.body.n, now_ms),
                   SLICE_NULL);
            return;
        }
        /* The newest record waits for the probe, in case no other follows. */
        struct outbox_record *skipped = pop(&o->waiting);
        o->waiting_n--;
        settle(o, skipped, QUEUE_RETURN,
               endpoint_skip(&o->endpoint, skipped->message.body.n, now_ms), SLICE_NULL);
    } else if ((o->suspended || o->endpoint.state != ENDPOINT_ACTIVE) &&
               outbox_wants(o, now_ms) == 0) {
        /* The take began before the pause, or ended after the probe began. */
        settle(o, r, QUEUE_RETURN, 0, SLICE_NULL);
        return;
    }
    TAILQ_INSERT_TAIL(&o->waiting, r, link);
    o->waiting_n++;
}

void outbox_skip(struct outbox *o, struct receipt receipt)
{
    o->history.filtered++;
    add_ack(o, receipt, QUEUE_ACCEPT, -1, SLICE_LIT(TAKE_FILTERED_REASON));
}

void outbox_return(struct outbox *o, struct receipt receipt)
{
    add_ack(o, receipt, QUEUE_RETURN, -1, SLICE_NULL);
}

void outbox_return_partition(struct outbox *o, int32_t partition)
{
    for (struct outbox_record *r = TAILQ_FIRST(&o->waiting), *next; r != NULL; r = next) {
        next = TAILQ_NEXT(r, link);
        if (r->receipt.partition != partition)
            continue;
        TAILQ_REMOVE(&o->waiting, r, link);
        o->waiting_n--;
        settle(o, r, QUEUE_RETURN, 0, SLICE_NULL);
    }
}

/* ---- Sending ---- */

/* A record that has failed is sent alone, so that a bad one does not take others with it into the
 * dead letters. */
static bool may_join(const struct outbox *o, const struct outbox_request *r, size_t bytes,
                     const struct outbox_record *next)
{
    return r->records_n == 0 ||
           (r->records_n < o->batch_size && TAILQ_FIRST(&r->records)->attempt == 1 &&
            next->attempt == 1 && bytes + next->message.body.n <= OUTBOX_BATCH_MAX_BYTES);
}

struct outbox_request *outbox_next(struct outbox *o, const struct webhook *w, int64_t now_ms)
{
    const struct webhook_message *part[POLICY_WEBHOOK_BATCH_MAX];
    size_t bytes = 0;
    if (o->waiting_n == 0 || !may_send(o, now_ms) || now_ms < pace_next_ms(&o->pace))
        return NULL;
    pace_note_start(&o->pace, now_ms);
    struct outbox_request *r = MEM_NEW(struct outbox_request);
    TAILQ_INIT(&r->records);
    r->epoch = o->endpoint.epoch;
    r->started_ms = now_ms;
    while (o->waiting_n > 0 && may_join(o, r, bytes, TAILQ_FIRST(&o->waiting))) {
        struct outbox_record *record = pop(&o->waiting);
        TAILQ_INSERT_TAIL(&r->records, record, link);
        o->waiting_n--;
        part[r->records_n++] = &record->message;
        bytes += record->message.body.n;
    }
    webhook_message_join(w, part, (size_t)r->records_n, &r->message);
    LIST_INSERT_HEAD(&o->requests, r, link);
    o->requests_n++;
    return r;
}

bool outbox_may_start(const struct outbox *o, const struct outbox_request *r)
{
    return !o->suspended && r->epoch == o->endpoint.epoch;
}

static void drop_request(struct outbox *o, struct outbox_request *r)
{
    LIST_REMOVE(r, link);
    o->requests_n--;
    webhook_message_free(&r->message);
    mem_free(r);
}

void outbox_abandon(struct outbox *o, struct outbox_request *r)
{
    for (struct outbox_record *record; (record = pop(&r->records)) != NULL;)
        settle(o, record, QUEUE_RETURN, 0, SLICE_NULL);
    drop_request(o, r);
}

void webhook_explain(int status, const char *error, char out[ATTEMPT_ERROR_SIZE])
{
    if (status == 0 || status / 100 == 2)
        (void)snprintf(out, ATTEMPT_ERROR_SIZE, "%s", status == 0 ? error : "");
    else
        (void)snprintf(out, ATTEMPT_ERROR_SIZE, "the endpoint responded %d%s", status,
                       status / 100 == 3 ? "; redirects are not followed" : "");
}

/* Unless the contract limits attempts, only the first is counted, so that the record has the others
 * if a limit is added. A delay that equals the record's age doubles with each attempt. */
static void settle_failed(struct outbox *o, struct outbox_record *r, int64_t delay_ms,
                          struct slice reason)
{
    int64_t own_ms = r->age_ms < OUTBOX_DELAY_MIN_MS   ? OUTBOX_DELAY_MIN_MS
                     : r->age_ms > OUTBOX_DELAY_MAX_MS ? OUTBOX_DELAY_MAX_MS
                                                       : r->age_ms;
    if (r->attempt == 1)
        own_ms = OUTBOX_DELAY_MIN_MS;
    settle(o, r, o->limits_attempts || r->attempt == 1 ? QUEUE_RELEASE : QUEUE_RETURN,
           o->has_delays || delay_ms > own_ms ? delay_ms : own_ms, reason);
}

/* A rate limit slows the webhook down, and uses no attempts. */
static struct endpoint_decision note_response(struct outbox *o, const struct outbox_request *r,
                                              struct endpoint_response response, int64_t now_ms)
{
    uint64_t key = key_of(TAILQ_FIRST(&r->records));
    if (o->keeps_pace)
        return endpoint_note(&o->endpoint, r->epoch, key, response, now_ms);
    bool is_active = o->endpoint.state == ENDPOINT_ACTIVE;
    bool slows = response.status == 429 || (response.status == 503 && response.retry_after_ms > 0);
    struct endpoint_decision d = {.outcome = ATTEMPT_POSTPONED, .delay_ms = ENDPOINT_PROBE_MIN_MS};
    /* A single 429 among paced requests needs no pause. */
    if (response.status != 429 || response.retry_after_ms > 0 || !is_active ||
        o->pace.interval_us == 0 || o->pace.streak == 0)
        d = endpoint_note(&o->endpoint, r->epoch, key, response, now_ms);
    if (d.outcome == ATTEMPT_DELIVERED) {
        suspects_note_accepted(&o->suspects, key, now_ms);
        pace_speed_up(&o->pace, now_ms);
    } else if (response.connected && !slows) {
        struct suspect *x = suspects_add(&o->suspects, key);
        enum rejection_cause cause =
            response.status != 503
                ? REJECTION_BY_FAULT
                : suspects_note_rejected(&o->suspects, x, !is_active, o->requests_n == 1, now_ms);
        if (cause != REJECTION_BY_FAULT && d.outcome == ATTEMPT_FAILED)
            d = (struct endpoint_decision){ATTEMPT_POSTPONED, x->delay_ms};
        slows = cause == REJECTION_BY_LIMIT;
    }
    if (slows && is_active)
        pace_slow_down(&o->pace, r->started_ms, now_ms);
    return d;
}

enum attempt_outcome outbox_finish(struct outbox *o, struct outbox_request *r,
                                   struct endpoint_response response, const char *error,
                                   int64_t now_ms, int64_t time_ms)
{
    const struct outbox_record *first = TAILQ_FIRST(&r->records);
    struct endpoint_decision d = note_response(o, r, response, now_ms);
    struct attempt a = {.time_ms = time_ms - (now_ms - r->started_ms),
                        .duration_ms = now_ms - r->started_ms,
                        .partition = first->receipt.partition,
                        .offset = first->receipt.offset,
                        .number = first->attempt,
                        .records = r->records_n,
                        .status = response.status,
                        .outcome = d.outcome};
    memcpy(a.id, r->message.id, sizeof a.id);
    webhook_explain(response.status, error, a.error);
    webhook_history_add(&o->history, &a);
    struct slice reason =
        d.outcome != ATTEMPT_DELIVERED ? arena_copy(&o->reasons, slice_str(a.error)) : SLICE_NULL;
    for (struct outbox_record *record; (record = pop(&r->records)) != NULL;) {
        if (d.outcome == ATTEMPT_FAILED)
            settle_failed(o, record, d.delay_ms, reason);
        else
            settle(o, record, d.outcome == ATTEMPT_DELIVERED ? QUEUE_ACCEPT : QUEUE_RETURN,
                   d.delay_ms, reason);
    }
    drop_request(o, r);
    if (o->endpoint.state != ENDPOINT_ACTIVE)
        return_waiting(o);
    return d.outcome;
}
