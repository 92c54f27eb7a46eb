/* The calling side of peer calls.
 * Request: a Kafka request header (version 1) whose client ID is the principal, then the kind (2
 * bytes), the timeout in milliseconds (4) and the payload.
 * Response: the correlation ID (4), the error (2), the payload's length (4) and the payload. It is
 * thus never shorter than the least frame that a connection accepts. */
#include "broker/state.h"

#include "base/codec.h"

enum { RESPONSE_HEAD_BYTES = 10 };

bool peer_is_reachable(const struct broker *b, int32_t node)
{
    const struct view_node *to = view_node_by_id(b->view, node);
    return node == b->config.node_id || (to && to->replica_port > 0);
}

static struct buf *call_encode(struct broker *b, const struct peer_request *request,
                               int32_t correlation_id)
{
    struct wire_request_header header = {.api_key = WIRE_PEER_CALL,
                                         .api_version = PEER_CALL_VERSION,
                                         .correlation_id = correlation_id,
                                         .client_id = request->principal};
    if (header.client_id.n > PEER_CALL_PRINCIPAL_MAX)
        header.client_id.n = PEER_CALL_PRINCIPAL_MAX;
    bytes_clear(&b->out);
    wire_begin_request(&b->out, &header);
    bytes_add_be16(&b->out, (uint16_t)request->kind);
    bytes_add_be32(&b->out, (uint32_t)request->timeout_ms);
    return broker_frame(b, request->payload);
}

/* Returns 0, or the reason why nothing was sent. */
static int16_t call_send(struct broker *b, const struct peer_request *request,
                         int32_t correlation_id)
{
    if (request->node == b->config.node_id) {
        peer_receive_local(b, request, correlation_id);
        return 0;
    }
    if (!peer_is_reachable(b, request->node))
        return WIRE_E_BROKER_NOT_AVAILABLE;
    struct buf *frame = call_encode(b, request, correlation_id);
    broker_peer_send(b, view_node_by_id(b->view, request->node), frame)->no_answer =
        correlation_id == 0;
    return 0;
}

void peer_send(struct broker *b, const struct peer_request *request)
{
    call_send(b, request, 0);
}

void peer_call_cancel(struct broker *b, struct peer_call *call)
{
    if (!peer_call_is_pending(call))
        return;
    idmap_remove(&b->peers.pending, (uint64_t)call->id);
    broker_timer_stop(b, &call->timer);
    call->id = 0;
}

static void call_complete(struct broker *b, struct peer_call *call, int16_t error,
                          struct slice response)
{
    peer_call_cancel(b, call);
    call->done(b, call, error, response);
}

static void call_expired(struct broker *b, struct broker_timer *timer)
{
    call_complete(b, OWNER_OF(timer, struct peer_call, timer), WIRE_E_REQUEST_TIMED_OUT,
                  SLICE_NULL);
}

void peer_call(struct broker *b, struct peer_call *call, const struct peer_request *request)
{
    struct peer_calls *calls = &b->peers;
    ASSERT(call->done && !peer_call_is_pending(call));
    calls->last_id = calls->last_id % INT32_MAX + 1; /* calls expire long before an ID recurs */
    call->id = calls->last_id;
    call->node = request->node;
    call->kind = request->kind;
    call->timer.fire = call_expired;
    call->latest_ms = b->now_ms + request->timeout_ms + PEER_CALL_EXTENSION_MAX_MS;
    idmap_put(&calls->pending, (uint64_t)call->id, call);
    broker_timer_set(b, &call->timer, request->timeout_ms);
    int16_t error = call_send(b, request, -call->id);
    if (error)
        peer_result_add(calls, (struct peer_result){.id = call->id, .error = error});
}

bool peer_is_response(struct slice frame)
{
    return frame.n >= 4 && (int32_t)be32_get(frame.p) < 0;
}

void peer_calls_response(struct broker *b, int32_t node, struct slice frame)
{
    int64_t id = -(int64_t)(int32_t)be32_get(frame.p);
    struct peer_call *call = idmap_get(&b->peers.pending, (uint64_t)id);
    if (!call || call->node != node)
        return; /* late, repeated or cancelled */
    struct slice response = SLICE_NULL;
    int16_t error = WIRE_E_CORRUPT_MESSAGE;
    if (frame.n >= RESPONSE_HEAD_BYTES && be32_get(frame.p + 6) == frame.n - RESPONSE_HEAD_BYTES) {
        error = (int16_t)be16_get(frame.p + 4);
        response = slice_of(frame.p + RESPONSE_HEAD_BYTES, frame.n - RESPONSE_HEAD_BYTES);
    }
    call_complete(b, call, error, response);
}

/* A call's response may be the one that is arriving, or be queued behind it. */
void peer_calls_receiving(struct broker *b, int32_t node)
{
    int64_t until_ms = b->now_ms + PEER_CALL_RECEIVING_MS;
    size_t at = 0;
    struct peer_call *call;
    while ((call = idmap_next(&b->peers.pending, &at)))
        if (call->node == node && call->timer.due.at_ms < until_ms && until_ms <= call->latest_ms)
            broker_timer_set(b, &call->timer, PEER_CALL_RECEIVING_MS);
}

bool peer_calls_step(struct broker *b)
{
    struct peer_calls *calls = &b->peers;
    bool any = calls->results_n > 0;
    while (calls->results_n > 0) {
        struct peer_result result = calls->result[--calls->results_n];
        struct peer_call *call = idmap_get(&calls->pending, (uint64_t)result.id);
        if (call)
            call_complete(b, call, result.error,
                          result.response ? buf_bytes(result.response) : SLICE_NULL);
        buf_unref(result.response);
    }
    return any;
}

/* The calls are listed first, because a completion may start a call on a new connection. */
void peer_calls_closed(struct broker *b, int32_t node)
{
    size_t at = 0;
    const struct peer_call *call;
    while ((call = idmap_next(&b->peers.pending, &at)))
        if (call->node == node)
            peer_result_add(
                &b->peers, (struct peer_result){.id = call->id, .error = WIRE_E_NETWORK_EXCEPTION});
    peer_calls_step(b);
}

void peer_calls_check_invariants(const struct broker *b)
{
    size_t at = 0;
    const struct peer_call *call;
    while ((call = idmap_next(&b->peers.pending, &at))) {
        ASSERT(idmap_get(&b->peers.pending, (uint64_t)call->id) == call);
        ASSERT(broker_timer_is_set(&call->timer)); /* no call waits forever */
    }
    ASSERT(b->peers.results_n == 0);
}
