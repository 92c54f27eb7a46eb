#include "events/send/lanes.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "events/client/client.h"
#include "events/loop/shared.h"
#include "events/send/batcher.h"
#include "events/send/send.h"
#include "wire/append.h"

enum { REPORT_TIMEOUT_MS = 2000, LANE_LINGER_MS = 1 };

struct lane {
    struct send_lanes *lanes;
    struct batcher batcher;
    struct caller caller;
    struct topic_id topic;
    int32_t partition;
    size_t batch_max_bytes;
    bool reports; /* its records could not be converted, and are only entered in the ledger */
    struct gateway_timer timer;
    bool lingers;
    LIST_ENTRY(lane) in_lingering;
    size_t key_n;
    uint8_t key[];
};

static void lane_send(void *arg);

static void announce(const struct send_lanes *lanes, struct send_request *done)
{
    while (done) {
        struct send_request *next = done->next_done;
        lanes->completed(done);
        done = next;
    }
}

/* One loop collects records while it is busy with their requests. From several loops they arrive
 * one by one, so a new lane lingers until a batch that is in flight has its outcome. */
static void lane_begin(struct lane *lane)
{
    struct send_lanes *lanes = lane->lanes;
    lane->lingers = lanes->flights_n > 0 && gateway_shared(lanes->gateway)->loops_n > 1;
    if (lane->lingers)
        LIST_INSERT_HEAD(&lanes->lingering, lane, in_lingering);
    gateway_timer_start(lanes->gateway, &lane->timer, lane->lingers ? LANE_LINGER_MS : 0, lane_send,
                        lane);
}

static void stop_lingering(struct lane *lane)
{
    if (lane->lingers)
        LIST_REMOVE(lane, in_lingering);
    lane->lingers = false;
}

static void end_flight(struct send_lanes *lanes)
{
    lanes->flights_n--;
    for (struct lane *lane; (lane = LIST_FIRST(&lanes->lingering));) {
        stop_lingering(lane);
        gateway_timer_start(lanes->gateway, &lane->timer, 0, lane_send, lane);
    }
}

/* The next batch waits for the end of the loop's iteration, which may bring more records. */
static void lane_continue(struct lane *lane, struct send_request *done)
{
    ASSERT(lane->batcher.flight_n == 0);
    struct send_lanes *lanes = lane->lanes;
    if (lane->batcher.first) {
        gateway_timer_start(lanes->gateway, &lane->timer, 0, lane_send, lane);
    } else {
        map_remove(&lanes->by_key, slice_of(lane->key, lane->key_n));
        batcher_free(&lane->batcher);
        mem_free(lane);
    }
    announce(lanes, done);
}

static struct send_problem problem_of_call(const struct call_result *call)
{
    struct send_problem problem = {
        .status = 503, .code = SLICE_LIT("unavailable"), .detail = slice_str(call->why)};
    if (call->status == CALL_REVOKED) {
        problem.status = 401;
        problem.code = SLICE_LIT("token.revoked");
    } else if (call->status == CALL_NO_TOPIC) {
        problem.status = 404;
        problem.code = SLICE_LIT("topic.unknown");
    }
    return problem;
}

static void on_produced(void *arg, const struct produce_result *result)
{
    struct lane *lane = arg;
    ASSERT(!lane->reports);
    struct send_request *done = NULL;
    end_flight(lane->lanes);
    if (result->call.status == CALL_OK) {
        batcher_response(&lane->batcher, result->partition, result->call.in_doubt, &done);
    } else {
        struct send_problem problem = problem_of_call(&result->call);
        batcher_fail(&lane->batcher, &problem, result->call.in_doubt, &done);
    }
    lane_continue(lane, done);
}

static void on_reported(void *arg, const struct call_result *result)
{
    struct lane *lane = arg;
    struct send_request *done = NULL;
    (void)result;
    batcher_reported(&lane->batcher, &done);
    lane_continue(lane, done);
}

/* There is one attempt, so that no record is entered twice. */
static void lane_report(struct lane *lane, struct slice batch)
{
    ASSERT(lane->reports && lane->batcher.flight_n > 0);
    struct wire_append_request request = wire_append_request_default;
    request.purpose = WIRE_PURPOSE_UNCONVERTED;
    memcpy(request.topic_id, lane->topic.bytes, sizeof request.topic_id);
    request.partition = lane->partition;
    request.records = batch;
    request.unconverted = mem_alloc(lane->batcher.flight_n * sizeof *request.unconverted);
    request.unconverted_n = (int32_t)lane->batcher.flight_n;
    batcher_verdicts(&lane->batcher, request.unconverted);
    gateway_call(lane->lanes->gateway,
                 &(struct call_request){.caller = &lane->caller,
                                        .topic = &lane->topic,
                                        .partition = lane->partition,
                                        .api_key = WIRE_APPEND,
                                        .version = WIRE_APPEND_VERSION,
                                        .body = &request,
                                        .timeout_ms = REPORT_TIMEOUT_MS},
                 on_reported, lane);
    mem_free(request.unconverted);
}

static void lane_send(void *arg)
{
    struct lane *lane = arg;
    struct send_lanes *lanes = lane->lanes;
    struct send_request *done = NULL;
    struct bytes batch = {0};
    stop_lingering(lane);
    if (!batcher_next(&lane->batcher, lane->batch_max_bytes, &batch, &done)) {
        lane_continue(lane, done);
        return;
    }
    gateway_shared(lanes->gateway)->batches++;
    lanes->flights_n += !lane->reports;
    gateway_count(lanes->gateway, GATEWAY_SEND_BATCHES, 1);
    if (lane->reports)
        lane_report(lane, bytes_slice(&batch));
    else
        gateway_produce(lanes->gateway, &lane->caller, &lane->topic, lane->partition, &batch,
                        SEND_TIMEOUT_MS, on_produced, lane);
    bytes_free(&batch);
    announce(lanes, done);
}

/* lanes->key holds the caller and the topic. */
static struct lane *lane_for(struct send_lanes *lanes, const struct caller *caller,
                             const struct view_topic *topic, const struct send_record *r)
{
    size_t prefix_n = lanes->key.n;
    bool reports = r->state == SEND_UNCONVERTED;
    bytes_add_be32(&lanes->key, (uint32_t)r->partition);
    bytes_add_u8(&lanes->key, reports);
    struct slice key = bytes_slice(&lanes->key);
    struct lane *lane = map_get(&lanes->by_key, key);
    lanes->key.n = prefix_n;
    if (lane)
        return lane;
    lane = mem_alloc(sizeof *lane + key.n);
    *lane = (struct lane){.lanes = lanes,
                          .caller = *caller,
                          .topic = topic->id,
                          .partition = r->partition,
                          .batch_max_bytes =
                              topic->contract ? SIZE_MAX : (size_t)topic->max_message_bytes,
                          .reports = reports,
                          .key_n = key.n};
    memcpy(lane->key, key.p, key.n);
    map_put(&lanes->by_key, key, lane);
    lane_begin(lane);
    return lane;
}

void send_lanes_add(struct send_lanes *lanes, const struct caller *caller,
                    const struct view_topic *topic, struct send_request *request)
{
    enum { RECENT = 32 };
    struct lane *recent[RECENT] = {0};
    bytes_clear(&lanes->key);
    gateway_caller_key(caller, &lanes->key);
    bytes_add(&lanes->key, topic->id.bytes, sizeof topic->id.bytes);
    for (size_t i = 0; i < request->records_n; i++) {
        struct send_record *r = &request->record[i];
        if (r->state == SEND_FAILED)
            continue;
        struct lane **lane = &recent[r->partition % RECENT];
        if (!*lane || (*lane)->partition != r->partition ||
            (*lane)->reports != (r->state == SEND_UNCONVERTED))
            *lane = lane_for(lanes, caller, topic, r);
        batcher_add(&(*lane)->batcher, r);
    }
}

void send_lanes_fail(struct send_lanes *lanes, const struct send_problem *problem)
{
    struct send_request *done = NULL;
    for (struct map_iter it = {0}; map_next(&lanes->by_key, &it);) {
        struct lane *lane = it.value; /* its timer or its call is pending, and will free it */
        batcher_fail(&lane->batcher, problem, !lane->reports, &done);
    }
    announce(lanes, done);
}
