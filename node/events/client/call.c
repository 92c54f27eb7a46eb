/* Calls to brokers: choosing the node, retrying, and timing out. */
#include "base/backoff.h"
#include "base/check.h"
#include "base/mem.h"
#include "catalogue/access/tokens.h"
#include "events/client/delegate.h"
#include "events/loop/state.h"
#include "wire/header.h"

#include <stdio.h>

struct gateway_call {
    struct gateway *gateway;
    LIST_ENTRY(gateway_call) all;
    struct caller caller;
    struct call_request request; /* without its pointers to data */
    struct topic_id topic;
    bool to_leader;
    call_done *done;
    void *arg;
    struct bytes frame;
    struct attempt *attempt;
    struct delegated *delegated; /* instead of `attempt` */
    struct gateway_timer timer;
    int64_t began_ms, deadline_ms, backoff_ms;
    bool pausing;              /* between two attempts */
    struct call_result result; /* of the last attempt */
    char why[160];
};

struct calls {
    struct pool *pool;
    LIST_HEAD(, gateway_call) all;
    const struct delegate_handler *handler;
    bool stopped;
};

static void attempt(void *arg);

bool call_error_is_temporary(int16_t error)
{
    return error != WIRE_E_CORRUPT_MESSAGE && wire_error_is_retriable(error);
}

static void abandon(struct gateway_call *c)
{
    if (c->delegated)
        delegate_abandon(c->delegated);
    if (c->delegated || (c->attempt && pool_abandon(c->attempt)))
        c->result.in_doubt = true;
    c->attempt = NULL;
    c->delegated = NULL;
}

static void unlist(struct gateway_call *c)
{
    ASSERT(c->gateway->shared->calls_bytes >= c->frame.n);
    abandon(c);
    gateway_timer_stop(c->gateway, &c->timer);
    LIST_REMOVE(c, all);
    c->gateway->shared->calls_bytes -= c->frame.n;
    bytes_free(&c->frame);
}

void gateway_call_cancel(struct gateway_call *call)
{
    unlist(call);
    mem_free(call);
}

static void finish(void *arg)
{
    struct gateway_call *c = arg;
    unlist(c);
    c->done(c->arg, &c->result);
    mem_free(c);
}

static void note(struct gateway_call *c, enum call_status status, const char *why)
{
    c->result.status = status;
    c->result.why = why;
}

static void fail(struct gateway_call *c, enum call_status status, const char *why)
{
    ASSERT(status != CALL_OK);
    abandon(c);
    note(c, status, why);
    c->pausing = false;
    gateway_timer_start(c->gateway, &c->timer, 0, finish, c);
}

/* Schedules another attempt. Returns false if there is no time left for one. */
static bool pause_and_retry(struct gateway_call *c)
{
    ASSERT(c->attempt == NULL);
    struct gateway *g = c->gateway;
    bool is_cut_off = gateway_lacks_controller(g) && !gateway_view_is_confirmed(g) &&
                      gateway_now_ms(g) - c->began_ms >= GATEWAY_CUT_OFF_MS;
    if (is_cut_off || gateway_now_ms(g) + 2 * c->backoff_ms >= c->deadline_ms)
        return false;
    c->pausing = true;
    gateway_timer_start(g, &c->timer, c->backoff_ms, attempt, c);
    c->backoff_ms = backoff_next_ms(c->backoff_ms, GATEWAY_BACKOFF_MIN_MS, GATEWAY_BACKOFF_MAX_MS);
    gateway_count(g, GATEWAY_BROKER_RETRIES, 1);
    return true;
}

static void retry_or_fail(struct gateway_call *c, const char *why)
{
    if (!c->request.should_retry || !pause_and_retry(c))
        fail(c, CALL_UNAVAILABLE, why);
}

static void on_timeout(void *arg)
{
    fail(arg, CALL_UNAVAILABLE, "the broker did not respond in time");
}

/* Sets result.node, or else fails or pauses the call and returns false. */
static bool choose_node(struct gateway_call *c)
{
    const struct view *v = c->gateway->view;
    int32_t node = c->request.node;
    if (c->to_leader) {
        const struct view_topic *t = view_topic_by_id(v, &c->topic);
        if (!t || t->deleted || t->kept_until_ms || c->request.partition < 0 ||
            c->request.partition >= t->partitions_n) {
            fail(c, CALL_NO_TOPIC, "the topic or the partition does not exist");
            return false;
        }
        node = t->partition[c->request.partition].leader;
    }
    if (node < 0 || !view_node_by_id(v, node)) {
        retry_or_fail(c, "the partition has no leader");
        return false;
    }
    c->result.node = node;
    return true;
}

static void on_pool_busy(void *owner)
{
    struct gateway_call *c = owner;
    c->delegated = NULL;
    if (!pause_and_retry(c))
        fail(c, CALL_BUSY, "all of this node's connections to brokers are in use");
}

/* The pools of further loops serve only the gateway's own requests. */
static bool send_frame(struct gateway_call *c, enum pool_lane lane)
{
    struct gateway *g = c->gateway, *first = gateway_first_loop(g);
    const struct delegate_handler *handler = g->calls->handler;
    struct slice frame = bytes_slice(&c->frame);
    if (g == first || c->caller.via == CALLER_SOCKET)
        c->attempt =
            pool_send(g->calls->pool, &c->caller, c->result.node, lane, frame, &handler->pool, c);
    else
        c->delegated = delegate_send(g, first->calls->pool, &c->caller, c->result.node, lane, frame,
                                     handler, c);
    return c->attempt || c->delegated;
}

static void attempt(void *arg)
{
    struct gateway_call *c = arg;
    ASSERT(c->attempt == NULL);
    struct gateway *g = c->gateway;
    const char *revoked = view_caller_revoked(g->view, &c->caller);
    int64_t expires_ms = view_caller_expires_ms(g->view, &c->caller);
    c->pausing = false;
    if (revoked || (expires_ms && gateway_time_ms(g) >= expires_ms)) {
        fail(c, CALL_REVOKED, revoked ? revoked : "the credential has expired");
        return;
    }
    if (!choose_node(c))
        return;
    int16_t key = c->request.api_key; /* writes wait for replicas, and would delay other requests */
    bool writes = key == WIRE_PRODUCE || key == WIRE_APPEND || key == WIRE_QUEUE_ACKNOWLEDGE;
    enum pool_lane lane = c->request.waits ? LANE_EXCLUSIVE : writes ? LANE_PRODUCE : LANE_OTHER;
    if (c->request.waits && key == WIRE_QUEUE_TAKE && c->caller.via == CALLER_SOCKET)
        lane = LANE_WEBHOOK;
    if (send_frame(c, lane))
        gateway_timer_start(g, &c->timer, c->deadline_ms - gateway_now_ms(g), on_timeout, c);
    else
        on_pool_busy(c);
}

static void on_failed(void *owner, const char *why, bool was_sent)
{
    struct gateway_call *c = owner;
    c->attempt = NULL;
    c->delegated = NULL;
    c->result.in_doubt = c->result.in_doubt || was_sent;
    (void)snprintf(c->why, sizeof c->why, "the broker of node %d is unavailable: %s",
                   c->result.node, why);
    retry_or_fail(c, c->why);
}

static void on_response(void *owner, struct buf *frame)
{
    struct gateway_call *c = owner;
    ASSERT((c->attempt != NULL || c->delegated != NULL) && !c->pausing);
    int16_t key = c->request.api_key, version = c->request.version;
    int32_t correlation_id;
    struct slice body;
    struct arena arena;
    struct err err;
    void *response = NULL;
    c->attempt = NULL;
    c->delegated = NULL;
    arena_init(&arena, 0);
    if (wire_decode_response_header(buf_bytes(frame), key, version, &correlation_id, &body, &err) ||
        wire_decode_response(key, version, body, &arena, &response, &err)) {
        on_failed(c, "its response cannot be decoded", true);
    } else if (!c->request.should_retry || !c->request.should_retry(c->arg, response) ||
               !pause_and_retry(c)) {
        note(c, CALL_OK, NULL);
        c->result.response = response;
        c->result.frame = frame;
        finish(c);
    }
    arena_free(&arena);
}

struct gateway_call *gateway_call(struct gateway *g, const struct call_request *request,
                                  call_done *done, void *arg)
{
    ASSERT(request->caller != NULL && done != NULL);
    struct calls *calls = g->calls;
    struct gateway_call *c = MEM_NEW(struct gateway_call);
    int64_t timeout_ms = request->timeout_ms ? request->timeout_ms : GATEWAY_CALL_TIMEOUT_MS;
    *c = (struct gateway_call){.gateway = g,
                               .caller = *request->caller,
                               .request = *request,
                               .to_leader = request->topic != NULL,
                               .done = done,
                               .arg = arg,
                               .began_ms = gateway_now_ms(g),
                               .deadline_ms = gateway_now_ms(g) + timeout_ms,
                               .backoff_ms = GATEWAY_BACKOFF_MIN_MS,
                               .result.node = -1};
    if (request->topic)
        c->topic = *request->topic;
    struct wire_request_header header = {.api_key = request->api_key,
                                         .api_version = request->version,
                                         .client_id = SLICE_LIT(GATEWAY_CLIENT_ID)};
    size_t start = wire_begin_request(&c->frame, &header);
    int rc = wire_encode_request(request->api_key, request->version, request->body, &c->frame);
    ASSERT(rc != ERR_UNSUPPORTED);
    wire_end_frame(&c->frame, start, 0);
    LIST_INSERT_HEAD(&calls->all, c, all);
    g->shared->calls_bytes += c->frame.n;
    if (calls->stopped)
        fail(c, CALL_STOPPING, "the node is shutting down");
    else if (rc)
        fail(c, CALL_UNAVAILABLE, "a name in the request is too long for the Kafka protocol");
    else if (g->shared->calls_bytes > GATEWAY_CALLS_MAX_BYTES)
        fail(c, CALL_BUSY, "too much data is waiting for brokers");
    else
        attempt(c);
    return c;
}

void gateway_calls_view_changed(struct gateway *g)
{
    pool_view_changed(g->calls->pool);
    for (struct gateway_call *c = LIST_FIRST(&g->calls->all); c; c = LIST_NEXT(c, all))
        if (c->pausing)
            gateway_timer_start(g, &c->timer, 0, attempt, c);
}

void gateway_calls_open(struct gateway *g)
{
    static const struct delegate_handler handler = {{on_response, on_failed}, on_pool_busy};
    g->calls = MEM_NEW(struct calls);
    g->calls->pool = pool_new(g);
    g->calls->handler = &handler;
}

void gateway_calls_stop(struct gateway *g)
{
    g->calls->stopped = true;
    for (struct gateway_call *c = LIST_FIRST(&g->calls->all); c; c = LIST_NEXT(c, all))
        fail(c, CALL_STOPPING, "the node is shutting down");
}

bool gateway_calls_are_pending(const struct gateway *g)
{
    return !LIST_EMPTY(&g->calls->all);
}

void gateway_calls_close(struct gateway *g)
{
    for (struct gateway_call *c = LIST_FIRST(&g->calls->all), *next; c; c = next) {
        next = LIST_NEXT(c, all);
        gateway_call_cancel(c);
    }
    pool_free(g->calls->pool);
    mem_free(g->calls);
}
