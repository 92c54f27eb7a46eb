/* The receiving side of peer calls. peer_call.c describes the frames. */
#include "broker/state.h"

#include "base/codec.h"

enum { REQUEST_HEAD_BYTES = 6 };

static struct peer_incoming *incoming_new(struct broker *b, struct buf *buf)
{
    struct peer_incoming *in = MEM_NEW(struct peer_incoming);
    in->id = ++b->peers.last_served_id;
    in->buf = buf;
    arena_init(&in->arena, 0);
    idmap_put(&b->peers.served, in->id, in);
    return in;
}

static void incoming_free(struct peer_incoming *in)
{
    buf_unref(in->buf);
    arena_free(&in->arena);
    mem_free(in);
}

static void incoming_end(struct broker *b, struct peer_incoming *in)
{
    idmap_remove(&b->peers.served, in->id);
    incoming_free(in);
}

void peer_result_add(struct peer_calls *calls, struct peer_result result)
{
    MEM_ROOM(calls->result, calls->results_n, calls->results_cap, 8);
    calls->result[calls->results_n++] = result;
}

static struct buf *response_encode(struct broker *b, const struct peer_incoming *in, int16_t error,
                                   struct slice response)
{
    bytes_clear(&b->out);
    bytes_add_be32(&b->out, 0);
    bytes_add_be32(&b->out, (uint32_t)in->correlation_id);
    bytes_add_be16(&b->out, (uint16_t)error);
    bytes_add_be32(&b->out, (uint32_t)response.n);
    return broker_frame(b, response);
}

void peer_reply(struct broker *b, struct peer_incoming *in, int16_t error, struct slice response)
{
    if (in->correlation_id && in->respond) {
        in->respond(b, in->conn, response_encode(b, in, error, response));
    } else if (in->correlation_id) {
        struct buf *copy = response.n ? buf_from(response.p, response.n) : NULL;
        peer_result_add(&b->peers, (struct peer_result){-in->correlation_id, error, copy});
    }
    incoming_end(b, in);
}

static void incoming_serve(struct broker *b, struct peer_incoming *in)
{
    peer_handler *handler = in->kind < PEER_CALL_KINDS ? b->peers.handlers[in->kind] : NULL;
    if (!handler)
        peer_reply(b, in, WIRE_E_UNSUPPORTED_VERSION, SLICE_NULL);
    else if (b->peers.served.n > PEER_CALLS_SERVED_MAX)
        peer_reply(b, in, WIRE_E_REQUEST_TIMED_OUT, SLICE_NULL);
    else
        handler(b, in);
}

void peer_receive_local(struct broker *b, const struct peer_request *request,
                        int32_t correlation_id)
{
    struct peer_incoming *in = incoming_new(b, buf_from(request->payload.p, request->payload.n));
    in->kind = request->kind;
    in->principal = arena_copy(&in->arena, request->principal);
    in->timeout_ms = request->timeout_ms;
    in->payload = buf_bytes(in->buf);
    in->correlation_id = correlation_id;
    incoming_serve(b, in);
}

bool peer_is_call(struct slice frame)
{
    return frame.n >= 2 && (int16_t)be16_get(frame.p) == WIRE_PEER_CALL;
}

static bool incoming_decode(struct peer_incoming *in)
{
    struct wire_request_header header;
    struct slice body;
    if (wire_decode_request_header(buf_bytes(in->buf), &header, &body, NULL))
        return false;
    in->correlation_id = header.correlation_id;
    if (header.api_version != PEER_CALL_VERSION)
        return true; /* as a call of an unknown kind */
    if (body.n < REQUEST_HEAD_BYTES)
        return false;
    uint16_t kind = be16_get(body.p);
    in->kind = kind < PEER_CALL_KINDS ? (enum peer_call_kind)kind : PEER_CALL_NONE;
    in->principal = header.client_id;
    in->timeout_ms = (int32_t)be32_get(body.p + 2);
    in->payload = slice_of(body.p + REQUEST_HEAD_BYTES, body.n - REQUEST_HEAD_BYTES);
    return true;
}

bool peer_receive(struct broker *b, uint64_t conn, struct buf *frame, peer_responder *respond)
{
    struct peer_incoming *in = incoming_new(b, frame);
    in->conn = conn;
    in->respond = respond;
    if (!incoming_decode(in)) {
        incoming_end(b, in);
        return false;
    }
    incoming_serve(b, in);
    return true;
}

void peer_calls_free(struct peer_calls *calls)
{
    size_t at = 0;
    struct peer_incoming *in;
    while ((in = idmap_next(&calls->served, &at)))
        incoming_free(in);
    for (size_t i = 0; i < calls->results_n; i++)
        buf_unref(calls->result[i].response);
    mem_free(calls->result);
    idmap_free(&calls->served);
    idmap_free(&calls->pending);
}
