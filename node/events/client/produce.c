/* Idempotent appends (KIP-98).
 *
 * Each batch in flight borrows a slot of its partition, which is a producer ID with an epoch and
 * the next sequence number. A slot carries one batch at a time, so a rejected batch never makes
 * another one arrive out of order. After any failure the slot continues with a new epoch: if the
 * batch was appended after all, a broker would take another with its numbers for a retry, and
 * acknowledge it without storing it. The new epoch also fences a batch that is still under way. */
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "base/problem.h"
#include "events/loop/state.h"
#include "wire/append.h"
#include "wire/batch.h"

enum { PRODUCE_VERSION = 13, INIT_PRODUCER_ID_VERSION = 4, RESTARTS_MAX = 2 };

struct slot {
    int64_t producer_id; /* -1: none yet */
    int16_t epoch;
    int32_t sequence;
    int64_t used_ms;
    const struct batch *batch; /* in flight; NULL: free */
};

struct partition_key {
    struct topic_id topic;
    int32_t partition;
};

struct partition {
    struct slot *slot;
    size_t slots_n, slots_cap;
    size_t batches_n;
    TAILQ_HEAD(, batch) waiting;
};

struct batch {
    struct appender *appender;
    struct partition_key key;
    struct partition *partition; /* NULL: it has a producer ID of its own */
    TAILQ_ENTRY(batch) waiting;
    size_t slot;
    struct caller caller;
    struct bytes bytes;
    int64_t deadline_ms;
    struct gateway_timer timer;
    unsigned restarts;
    bool in_doubt;
    produce_done *done;
    void *arg;
};

struct appender {
    struct gateway *gateway;
    int64_t id[GATEWAY_PRODUCERS_MAX]; /* for the slots of that index in all partitions */
    struct map partitions;
};

static void start(struct batch *b);

/* ---- The service ---- */

static void *appender_open(struct gateway *g)
{
    struct appender *p = MEM_NEW(struct appender);
    p->gateway = g;
    for (size_t i = 0; i < GATEWAY_PRODUCERS_MAX; i++)
        p->id[i] = -1;
    map_init(&p->partitions, g->seed);
    return p;
}

static void partition_free(struct partition *part)
{
    mem_free(part->slot);
    mem_free(part);
}

/* Forgets the partitions of deleted topics. */
static void appender_view_changed(void *state)
{
    struct appender *p = state;
    struct partition_key key;
    struct bytes gone = {0};
    for (struct map_iter it = {0}; map_next(&p->partitions, &it);) {
        memcpy(&key, it.key.p, sizeof key);
        const struct view_topic *t = view_topic_by_id(p->gateway->view, &key.topic);
        if ((!t || t->deleted) && ((struct partition *)it.value)->batches_n == 0)
            bytes_add_slice(&gone, it.key);
    }
    for (size_t at = 0; at < gone.n; at += sizeof key)
        partition_free(map_remove(&p->partitions, slice_of(gone.p + at, sizeof key)));
    bytes_free(&gone);
}

static void appender_close(void *state)
{
    struct appender *p = state;
    for (struct map_iter it = {0}; map_next(&p->partitions, &it);)
        partition_free(it.value);
    map_free(&p->partitions);
    mem_free(p);
}

static const struct gateway_service service = {appender_open, appender_view_changed,
                                               appender_close};

/* ---- Slots ---- */

static struct slot *slot_of(const struct batch *b)
{
    ASSERT(b->slot < b->partition->slots_n);
    return &b->partition->slot[b->slot];
}

static void forget_producer_id(struct batch *b)
{
    struct slot *s = slot_of(b);
    if (b->appender->id[b->slot] == s->producer_id)
        b->appender->id[b->slot] = -1;
    s->producer_id = -1;
}

static void next_epoch(struct batch *b)
{
    struct slot *s = slot_of(b);
    s->sequence = 0;
    if (++s->epoch == INT16_MAX)
        forget_producer_id(b);
}

static bool take_slot(struct batch *b)
{
    struct partition *part = b->partition;
    size_t free_slot = part->slots_n, own = 0;
    for (size_t i = part->slots_n; i-- > 0;) {
        const struct batch *other = part->slot[i].batch;
        if (!other)
            free_slot = i;
        else if (strcmp(other->caller.principal, b->caller.principal) == 0)
            own++;
    }
    if (own >= GATEWAY_PRODUCERS_PER_PRINCIPAL || free_slot == GATEWAY_PRODUCERS_MAX)
        return false;
    if (free_slot == part->slots_n) {
        MEM_ROOM(part->slot, part->slots_n, part->slots_cap, 1);
        part->slot[part->slots_n++] = (struct slot){.producer_id = -1};
    }
    b->slot = free_slot;
    slot_of(b)->batch = b;
    return true;
}

static void release_slot(struct batch *b)
{
    ASSERT(slot_of(b)->batch == b);
    struct partition *part = b->partition;
    slot_of(b)->batch = NULL;
    for (struct batch *next = TAILQ_FIRST(&part->waiting); next; next = TAILQ_NEXT(next, waiting)) {
        if (!take_slot(next))
            continue;
        TAILQ_REMOVE(&part->waiting, next, waiting);
        gateway_timer_stop(b->appender->gateway, &next->timer);
        start(next);
        return;
    }
}

/* ---- One batch ---- */

static void report(struct batch *b, const struct call_result *call,
                   const struct wire_produce_response_partition *partition)
{
    ASSERT(!b->partition || b->partition->batches_n > 0);
    struct produce_result result = {.call = *call, .partition = partition};
    result.call.in_doubt = b->in_doubt;
    if (b->partition)
        b->partition->batches_n--;
    b->done(b->arg, &result);
    bytes_free(&b->bytes);
    mem_free(b);
}

static int64_t time_left_ms(const struct batch *b)
{
    int64_t left_ms = b->deadline_ms - gateway_now_ms(b->appender->gateway);
    return left_ms > 0 ? left_ms : 1;
}

static const struct wire_produce_response_partition *
only_partition(const struct wire_produce_response *r)
{
    static const struct wire_produce_response_partition missing = {
        .error_code = WIRE_E_UNKNOWN_SERVER_ERROR, .base_offset = -1};
    return r->responses_n == 1 && r->responses[0].partition_responses_n == 1
               ? r->responses[0].partition_responses
               : &missing;
}

/* A broker may return these errors after it has appended the batch. */
static bool leaves_doubt(const struct wire_produce_response_partition *response)
{
    int16_t error = response->error_code;
    if (error == WIRE_E_NOT_ENOUGH_REPLICAS) /* the lease may have lapsed while the batch waited */
        return slice_starts(response->error_message,
                            slice_str(verdict_code_name(VERDICT_CATALOGUE_STALE)));
    return error == WIRE_E_REQUEST_TIMED_OUT || error == WIRE_E_NOT_LEADER_OR_FOLLOWER ||
           error == WIRE_E_NOT_ENOUGH_REPLICAS_AFTER_APPEND ||
           error == WIRE_E_KAFKA_STORAGE_ERROR || error == WIRE_E_UNKNOWN_SERVER_ERROR;
}

static bool should_resend(void *arg, const void *response)
{
    struct batch *b = arg;
    const struct wire_produce_response *r = response;
    int16_t error = only_partition(r)->error_code;
    gateway_note_throttle(b->appender->gateway, &b->caller, r->throttle_time_ms);
    b->in_doubt = b->in_doubt || leaves_doubt(only_partition(r));
    /* A promotion can be minutes away, so the sender is told at once to come again. */
    return call_error_is_temporary(error) &&
           !phrase_in_slice(PHRASE_AWAITS_PROMOTION, only_partition(r)->error_message);
}

static bool is_sequence_error(int16_t error)
{
    return error == WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER || error == WIRE_E_UNKNOWN_PRODUCER_ID ||
           error == WIRE_E_INVALID_PRODUCER_EPOCH;
}

static void on_produced(void *arg, const struct call_result *result)
{
    struct batch *b = arg;
    const struct wire_produce_response_partition *partition =
        result->status == CALL_OK ? only_partition(result->response) : NULL;
    bool stored = partition && partition->error_code == WIRE_E_NONE;
    b->in_doubt = !stored && (b->in_doubt || result->in_doubt);
    if (!b->partition) {
        report(b, result, partition);
        return;
    }
    struct slot *s = slot_of(b);
    if (stored) {
        uint32_t records_n = be32_get(b->bytes.p + WIRE_BATCH_HEADER_BYTES - 4);
        s->sequence = (int32_t)(((uint32_t)s->sequence + records_n) & INT32_MAX);
        s->used_ms = gateway_now_ms(b->appender->gateway);
    } else if (partition && is_sequence_error(partition->error_code)) {
        /* The partition has lost records, for example in an unclean election. */
        forget_producer_id(b);
        if (!b->in_doubt && b->restarts++ < RESTARTS_MAX) {
            start(b);
            return;
        }
    } else {
        next_epoch(b);
    }
    release_slot(b);
    report(b, result, partition);
}

static void send_batch(struct batch *b)
{
    struct wire_produce_request_partition partition = {.index = b->key.partition,
                                                       .records = bytes_slice(&b->bytes)};
    struct wire_produce_request_topic topic = wire_produce_request_topic_default;
    struct wire_produce_request request = wire_produce_request_default;
    memcpy(topic.topic_id, b->key.topic.bytes, sizeof topic.topic_id);
    topic.partition_data = &partition;
    topic.partition_data_n = 1;
    request.acks = -1;
    request.lists_outcomes = true;
    request.catalogue_version = (int64_t)gateway_view(b->appender->gateway)->version;
    request.timeout_ms = (int32_t)time_left_ms(b);
    request.topic_data = &topic;
    request.topic_data_n = 1;
    gateway_call(b->appender->gateway,
                 &(struct call_request){.caller = &b->caller,
                                        .topic = &b->key.topic,
                                        .partition = b->key.partition,
                                        .api_key = WIRE_PRODUCE,
                                        .version = PRODUCE_VERSION,
                                        .body = &request,
                                        .timeout_ms = time_left_ms(b),
                                        .should_retry = should_resend},
                 on_produced, b);
}

static bool should_ask_again(void *arg, const void *response)
{
    const struct wire_init_producer_id_response *r = response;
    (void)arg;
    return r->error_code != WIRE_E_NONE;
}

static void on_producer_id(void *arg, const struct call_result *result)
{
    struct batch *b = arg;
    const struct wire_init_producer_id_response *r = result->response;
    if (result->status == CALL_OK && r->error_code == WIRE_E_NONE) {
        b->appender->id[b->slot] = r->producer_id;
        start(b);
        return;
    }
    struct call_result failure = {.status = CALL_UNAVAILABLE,
                                  .why = "the cluster cannot assign a producer ID",
                                  .node = result->node};
    release_slot(b);
    report(b, result->status == CALL_OK ? &failure : result, NULL);
}

static void request_producer_id(struct batch *b)
{
    struct gateway *g = b->appender->gateway;
    struct wire_init_producer_id_request request = wire_init_producer_id_request_default;
    request.transactional_id = SLICE_NULL;
    gateway_call(g,
                 &(struct call_request){.caller = &g->own_caller,
                                        .node = g->config.node_id,
                                        .api_key = WIRE_INIT_PRODUCER_ID,
                                        .version = INIT_PRODUCER_ID_VERSION,
                                        .body = &request,
                                        .timeout_ms = time_left_ms(b),
                                        .should_retry = should_ask_again},
                 on_producer_id, b);
}

/* The batch has a slot. */
static void start(struct batch *b)
{
    ASSERT(slot_of(b)->batch == b);
    struct slot *s = slot_of(b);
    int64_t now_ms = gateway_now_ms(b->appender->gateway);
    if (s->producer_id >= 0 && s->sequence && now_ms - s->used_ms > GATEWAY_PRODUCER_IDLE_MS)
        next_epoch(b);
    if (s->producer_id < 0)
        *s = (struct slot){.producer_id = b->appender->id[b->slot], .batch = b};
    if (s->producer_id < 0) {
        request_producer_id(b);
        return;
    }
    wire_batch_set_producer(b->bytes.p, b->bytes.n, s->producer_id, s->epoch, s->sequence);
    send_batch(b);
}

static void on_waited_too_long(void *arg)
{
    struct batch *b = arg;
    TAILQ_REMOVE(&b->partition->waiting, b, waiting);
    report(b,
           &(struct call_result){.status = CALL_UNAVAILABLE,
                                 .why = "earlier records for the partition are still waiting",
                                 .node = -1},
           NULL);
}

static struct partition *find_partition(struct appender *p, const struct partition_key *key)
{
    struct partition *part = map_get(&p->partitions, slice_of(key, sizeof *key));
    if (part)
        return part;
    part = MEM_NEW(struct partition);
    TAILQ_INIT(&part->waiting);
    map_put(&p->partitions, slice_of(key, sizeof *key), part);
    return part;
}

void gateway_produce(struct gateway *g, const struct caller *caller, const struct topic_id *topic,
                     int32_t partition, struct bytes *batch, int64_t timeout_ms, produce_done *done,
                     void *arg)
{
    struct wire_batch header;
    int rc = wire_batch_parse(bytes_slice(batch), &header, NULL);
    ASSERT(rc == 0 && g == gateway_first_loop(g));
    struct batch *b = MEM_NEW(struct batch);
    *b = (struct batch){.appender = gateway_service(g, &service),
                        .key = {*topic, partition},
                        .caller = *caller,
                        .bytes = *batch,
                        .deadline_ms =
                            gateway_now_ms(g) + (timeout_ms ? timeout_ms : GATEWAY_CALL_TIMEOUT_MS),
                        .done = done,
                        .arg = arg};
    *batch = (struct bytes){0};
    if (header.producer_id >= 0) {
        send_batch(b);
        return;
    }
    b->partition = find_partition(b->appender, &b->key);
    b->partition->batches_n++;
    if (take_slot(b)) {
        start(b);
        return;
    }
    TAILQ_INSERT_TAIL(&b->partition->waiting, b, waiting);
    gateway_timer_start(g, &b->timer, time_left_ms(b), on_waited_too_long, b);
}
