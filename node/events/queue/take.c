/* A take makes *rounds*: it asks the topic's leaders one after another for the records that it
 * still lacks, so it never borrows more than it was asked for. Between rounds it waits.
 *
 * A take that may have created the group goes on to all leaders even when it has enough records, so
 * that its start and its ordering apply to every partition. */
#include "events/queue/client.h"

#include "base/check.h"
#include "base/map.h"
#include "base/mem.h"
#include "events/queue/watch.h"
#include "events/read/limits.h"

#include <stdio.h>

enum {
    CALL_MS = 10000,
    CALL_HOLDING_MS = 2000, /* once there are records, whose locks are running */
    LONG_LOCK_MS = 150000,  /* such locks leave time for ordinary calls */
    PAUSE_MS = 100,         /* after a round in which a leader failed */
    PATIENCE_MS = 10000,    /* for any leader to respond, if the wait is shorter */
};

struct take {
    struct waiter waiter; /* must be first */
    struct gateway *gateway;
    struct caller caller;
    struct topic_id topic;
    uint8_t group[READ_GROUP_MAX_BYTES];
    struct wire_queue_take_request request; /* max_records and max_bytes: what is still wanted */
    take_done *done;                        /* NULL: cancelled */
    void *arg;
    int64_t wait_until_ms, fail_at_ms;
    struct gateway_timer timer;
    bool is_calling;
    bool opened; /* a leader had to open a queue */

    /* The current round. */
    int32_t *node;
    size_t nodes_n, first, asked_n;
    bool responded, troubled; /* some leader has; some leader has not */

    struct take_result result;
    char why[200];
};

static void *scratch_open(struct gateway *g)
{
    (void)g;
    return MEM_NEW(struct chunk_scratch);
}

static void scratch_close(void *state)
{
    chunk_scratch_free(state);
    mem_free(state);
}

static const struct gateway_service scratch = {.open = scratch_open, .close = scratch_close};

static void begin_round(void *arg);
static void ask_next(struct take *t);

static struct slice group_of(const struct take *t)
{
    return t->request.group_id;
}

static void return_records(struct take *t)
{
    struct acknowledgement *item = mem_zalloc(t->result.records_n, sizeof *item);
    size_t n = 0;
    for (size_t i = 0; i < t->result.chunks_n; i++) {
        const struct chunk *c = t->result.chunk[i];
        for (size_t k = 0; k < c->n; k++)
            item[n++] = (struct acknowledgement){
                .receipt = {t->result.holder, c->partition, c->record[k].offset},
                .verdict = QUEUE_RETURN,
                .delay_ms = -1};
    }
    gateway_acknowledge(t->gateway, &t->caller, &t->topic, group_of(t), item, n, NULL, NULL);
    mem_free(item);
}

static void finish(struct take *t)
{
    ASSERT(!t->is_calling);
    struct take_result *r = &t->result;
    gateway_timer_stop(t->gateway, &t->timer);
    waiter_leave(&t->waiter);
    if (r->records_n > 0) {
        r->status = CALL_OK;
        r->error = 0;
        r->why = NULL;
    }
    if (t->done != NULL)
        t->done(t->arg, r);
    else if (r->records_n > 0)
        return_records(t);
    for (size_t i = 0; i < r->chunks_n; i++)
        if (r->chunk[i] != NULL)
            chunk_free(r->chunk[i]);
    mem_free(r->chunk);
    mem_free(t->node);
    mem_free(t);
}

static void note_why(struct take *t, const char *why)
{
    (void)snprintf(t->why, sizeof t->why, "%s", why);
}

static void fail(struct take *t, enum call_status status, int16_t error)
{
    t->result.status = status;
    t->result.error = error;
    t->result.why = t->why;
    finish(t);
}

static void on_wait_over(void *arg)
{
    finish(arg);
}

static void end_round(struct take *t)
{
    struct gateway *g = t->gateway;
    int64_t now_ms = gateway_now_ms(g);
    if (t->responded)
        t->fail_at_ms = now_ms + PATIENCE_MS;
    if (t->result.records_n > 0 || t->done == NULL ||
        (t->responded && now_ms >= t->wait_until_ms)) {
        finish(t);
    } else if (now_ms >= t->wait_until_ms && now_ms >= t->fail_at_ms) {
        fail(t, CALL_UNAVAILABLE, 0);
    } else if (t->troubled || !t->responded) {
        waiter_leave(&t->waiter);
        gateway_timer_start(g, &t->timer, PAUSE_MS, begin_round, t);
    } else {
        waiter_wait(g, &t->waiter);
        gateway_timer_start(g, &t->timer, t->wait_until_ms - now_ms, on_wait_over, t);
    }
}

/* Settles the offsets that were acquired but are not in the chunk. Those that did not fit are
 * returned. Those without a record are accepted, or they would come again until they are given up.
 * If the chunk is unreadable, they expire instead, and end as dead letters. */
static void settle_rest(struct take *t, const struct wire_share_fetch_response_partition *p,
                        const struct chunk *c)
{
    struct acknowledgement *gap = NULL;
    size_t n = 0, cap = 0, at = 0;
    for (int32_t i = 0; i < p->acquired_records_n; i++) {
        int64_t next = p->acquired_records[i].first_offset,
                end = p->acquired_records[i].last_offset + 1;
        while (next < end) {
            bool has_record = at < c->n && c->record[at].offset < end;
            int64_t until = has_record ? c->record[at++].offset : end;
            bool is_left = !c->is_last && next >= c->next.offset;
            if (until > next && (is_left || !c->unreadable)) {
                MEM_ROOM(gap, n, cap, 4);
                gap[n++] =
                    (struct acknowledgement){.receipt = {t->result.holder, c->partition, next},
                                             .more = (int32_t)(until - next - 1),
                                             .verdict = is_left ? QUEUE_RETURN : QUEUE_ACCEPT,
                                             .delay_ms = -1};
            }
            next = until + 1;
        }
    }
    if (n > 0)
        gateway_acknowledge(t->gateway, &t->caller, &t->topic, group_of(t), gap, n, NULL, NULL);
    mem_free(gap);
}

static void keep_records(struct take *t, const struct wire_share_fetch_response_partition *p)
{
    struct take_result *r = &t->result;
    struct chunk *c =
        chunk_of_acquired(p, (size_t)t->request.max_bytes, gateway_service(t->gateway, &scratch));
    settle_rest(t, p, c);
    if (c->n == 0) {
        chunk_free(c);
        return;
    }
    r->chunk = mem_realloc(r->chunk, (r->chunks_n + 1) * sizeof(struct chunk *));
    r->chunk[r->chunks_n++] = c;
    r->records_n += c->n;
    t->request.max_records -= (int32_t)c->n;
    size_t bytes = chunk_bytes(c);
    t->request.max_bytes -=
        bytes < (size_t)t->request.max_bytes ? (int32_t)bytes : t->request.max_bytes;
}

static bool is_tier_error(const struct take *t, int16_t error)
{
    const struct view_topic *topic = view_topic_by_id(gateway_view(t->gateway), &t->topic);
    return error == WIRE_E_KAFKA_STORAGE_ERROR && topic != NULL && topic->tier != NULL;
}

/* Returns the error unless it is temporary. */
static int16_t note_error(struct take *t, int16_t error, struct slice message)
{
    if (message.n > 0)
        (void)snprintf(t->why, sizeof t->why, "%.*s", SLICE_FMT(message));
    else
        (void)snprintf(
            t->why, sizeof t->why, "the broker responded with %s%s", wire_error_name(error),
            is_tier_error(t, error) ? ": records do not arrive from the tier store" : "");
    t->troubled = true;
    return call_error_is_temporary(error) ? 0 : error;
}

/* The number is used as an index later. The topic may have been deleted since the request. */
static bool has_partition(const struct take *t, int32_t index)
{
    const struct view_topic *topic = view_topic_by_id(gateway_view(t->gateway), &t->topic);
    return index >= 0 && (topic == NULL || index < topic->partitions_n);
}

static int16_t read_response(struct take *t, const struct wire_queue_take_response *r)
{
    int16_t error = 0;
    bool failed = false;
    if (r->error_code != 0)
        return note_error(t, r->error_code, r->error_message);
    t->result.lock_ms = r->acquisition_lock_timeout_ms;
    t->opened |= r->opened;
    for (const struct wire_share_fetch_response_partition *p = r->partitions;
         r->partitions_n > 0 && p < r->partitions + r->partitions_n; p++) {
        if (!has_partition(t, p->partition_index)) {
            note_why(t, "the broker responded for a partition that does not exist");
            failed = t->troubled = true;
            continue;
        }
        failed |= p->error_code != 0;
        if (p->error_code != 0 && error == 0)
            error = note_error(t, p->error_code, p->error_message);
        if (p->acquired_records_n > 0)
            keep_records(t, p);
    }
    t->request.has_records = t->result.records_n > 0;
    if (r->is_alone && t->request.has_records)
        t->request.max_records = 0;
    t->responded |= !failed;
    return error;
}

static void on_response(void *arg, const struct call_result *result)
{
    struct take *t = arg;
    ASSERT(t->is_calling);
    int16_t error = 0;
    t->is_calling = false;
    if (result->status == CALL_OK) {
        error = read_response(t, result->response);
    } else {
        note_why(t, result->why);
        t->troubled = true;
    }
    bool may_go_on = result->status == CALL_OK || result->status == CALL_UNAVAILABLE ||
                     result->status == CALL_BUSY;
    if (error != 0 || !may_go_on)
        fail(t, result->status, error);
    else
        ask_next(t);
}

static const struct view_topic *topic_of(struct take *t)
{
    const struct view_topic *topic = view_topic_by_id(gateway_view(t->gateway), &t->topic);
    if (topic != NULL && !topic->deleted && topic->kept_until_ms == 0)
        return topic;
    note_why(t, "the topic does not exist");
    fail(t, CALL_NO_TOPIC, 0);
    return NULL;
}

static void ask_next(struct take *t)
{
    ASSERT(!t->is_calling && t->asked_n <= t->nodes_n);
    if (t->request.max_bytes <= 0)
        t->request.max_records = 0;
    if (t->asked_n == t->nodes_n || (t->request.max_records <= 0 && !t->opened) ||
        t->done == NULL) {
        end_round(t);
        return;
    }
    const struct view_topic *topic = topic_of(t);
    if (topic == NULL)
        return;
    bool hurries = t->result.records_n > 0 && t->result.lock_ms < LONG_LOCK_MS;
    struct call_request call = {.caller = &t->caller,
                                .node = t->node[(t->first + t->asked_n++) % t->nodes_n],
                                .timeout_ms = hurries ? CALL_HOLDING_MS : CALL_MS,
                                .waits = topic->tier != NULL};
    struct wire_queue_take_request request = t->request;
    /* A webhook may keep its records for long, so they must be as this node's view allows. */
    if (t->request.as_uncleared || topic->erasures != NULL)
        request.catalogue_version = (int64_t)gateway_view(t->gateway)->version;
    t->is_calling = true;
    (void)queue_call_leader(t->gateway, topic, call, request, on_response, t);
}

/* Takes begin at random leaders, so that a busy one does not starve the others. */
static void begin_round_at(struct waiter *w, int32_t node)
{
    struct take *t = (struct take *)w;
    gateway_timer_stop(t->gateway, &t->timer);
    const struct view_topic *topic = topic_of(t);
    if (topic == NULL)
        return;
    mem_free(t->node);
    t->node = queue_leaders(topic, &t->nodes_n);
    /* Halved, so that adding asked_n cannot wrap around. */
    t->first = (size_t)hash_bytes(holder_text(&t->result.holder), 0) / 2;
    for (size_t i = 0; i < t->nodes_n; i++)
        if (t->node[i] == node)
            t->first = i;
    t->asked_n = 0;
    t->responded = t->troubled = false;
    note_why(t, "no partition of the topic has a leader");
    ask_next(t);
}

static void begin_round(void *arg)
{
    begin_round_at(arg, -1);
}

struct take *gateway_take_records(struct gateway *g, const struct take_request *request,
                                  take_done *done, void *arg)
{
    struct take *t = MEM_NEW(struct take);
    uint8_t random[HOLDER_RANDOM_BYTES];
    int64_t now_ms = gateway_now_ms(g);
    ASSERT(request->group.n <= sizeof t->group);
    gateway_random(g, random, sizeof random);
    *t = (struct take){
        .waiter = {.caller = &t->caller, .request = &t->request, .wake = begin_round_at},
        .gateway = g,
        .caller = *request->caller,
        .topic = request->topic,
        .done = done,
        .arg = arg,
        .wait_until_ms = now_ms + request->wait_ms,
        .fail_at_ms = now_ms + PATIENCE_MS,
        .result.holder = holder_of(random)};
    memcpy(t->group, request->group.p, request->group.n);
    t->request = (struct wire_queue_take_request){.group_id = slice_of(t->group, request->group.n),
                                                  .holder_id = holder_text(&t->result.holder),
                                                  .max_records = request->max_records,
                                                  .max_bytes = request->max_bytes,
                                                  .lock_ms = request->lock_ms,
                                                  .start = request->start,
                                                  .ordered_by_key = request->ordered,
                                                  .read_committed = true,
                                                  .keeps_trying = request->keeps_trying,
                                                  .as_uncleared = request->as_uncleared};
    memcpy(t->request.topic_id, request->topic.bytes, sizeof t->request.topic_id);
    gateway_timer_start(g, &t->timer, 0, begin_round, t);
    return t;
}

void gateway_take_cancel(struct take *t)
{
    t->done = NULL;
    if (!t->is_calling) /* otherwise its response may bring records, which must be returned */
        finish(t);
}
