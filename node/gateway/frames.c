/* The WebSocket framing of an exchange (RFC 6455), by wslay. */
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "events/http/websocket.h"
#include "gateway/thread.h"
#include "gateway/wslay.h"

#include <openssl/sha.h>

enum { MESSAGE_TIMEOUT_MS = 30000, CLOSE_TRY_AGAIN_LATER = 1013 };

struct frames {
    struct exchange *exchange;
    const struct wslay *wslay;
    wslay_event_context_ptr context;
    void (*on_message)(struct exchange *x, struct slice text);
    void (*on_failure)(struct exchange *x);
    struct slice input;
    bool in_control_frame;
    bool discards_output;
    struct gateway_timer message_timer;
};

/* ---- The handshake ---- */

/* A list may be spread over several fields. */
static bool fields_have(const struct exchange *x, const char *name, const char *element)
{
    for (size_t i = 0; i < x->fields_n; i++)
        if (slice_eq_str(x->field[i].name, name) && websocket_list_has(x->field[i].value, element))
            return true;
    return false;
}

static bool frames_check_handshake(struct exchange *x)
{
    if (x->is_head || !fields_have(x, "connection", "upgrade") ||
        !websocket_key_is_valid(exchange_field(x, "sec-websocket-key"))) {
        exchange_problem(x, 400, "websocket.invalid",
                         "a WebSocket handshake needs GET, \"Connection: Upgrade\" and a valid "
                         "Sec-WebSocket-Key; a proxy must be configured to pass them on");
        return false;
    }
    if (!slice_eq_str(exchange_field(x, "sec-websocket-version"), "13")) {
        exchange_add_field(x, "Sec-WebSocket-Version", "13");
        exchange_problem(x, 426, "websocket.version", "only WebSocket version 13 is supported");
        return false;
    }
    if (!wslay_get()) {
        exchange_problem(x, 501, "websocket.unavailable",
                         "WebSockets need the library libwslay on the node (on Debian: libwslay1)");
        return false;
    }
    return true;
}

static void add_handshake_fields(struct exchange *x)
{
    uint8_t digest[SHA_DIGEST_LENGTH];
    struct bytes text = {0};
    bytes_add_slice(&text, exchange_field(x, "sec-websocket-key"));
    bytes_add_str(&text, "258EAFA5-E914-47DA-95CA-C5AB0DC85B11");
    SHA1(text.p, text.n, digest);
    bytes_clear(&text);
    base64_add(&text, slice_of(digest, sizeof digest));
    exchange_add_field(x, "Upgrade", "websocket");
    exchange_add_field(x, "Sec-WebSocket-Accept", "%s", bytes_cstr(&text));
    if (fields_have(x, "sec-websocket-protocol", WEBSOCKET_PROTOCOL))
        exchange_add_field(x, "Sec-WebSocket-Protocol", WEBSOCKET_PROTOCOL);
    bytes_free(&text);
}

/* ---- Output ---- */

static ssize_t on_send(wslay_event_context_ptr context, const uint8_t *data, size_t n, int flags,
                       void *arg)
{
    const struct frames *f = arg;
    (void)context, (void)flags;
    if (!f->discards_output)
        exchange_write(f->exchange, slice_of(data, n));
    return (ssize_t)n;
}

static void send_frame(struct frames *f, uint8_t opcode, struct slice payload)
{
    struct wslay_event_msg message = {opcode, payload.p, payload.n};
    if (f->wslay->queue_msg(f->context, &message) == 0)
        (void)f->wslay->send(f->context);
}

static void frames_send(struct frames *f, struct slice text)
{
    send_frame(f, WSLAY_TEXT_FRAME, text);
}

static void frames_ping(struct frames *f)
{
    send_frame(f, WSLAY_PING, SLICE_LIT(""));
}

static void frames_close(struct frames *f, uint16_t code, const char *reason)
{
    f->wslay->shutdown_read(f->context);
    (void)f->wslay->queue_close(f->context, code, (const uint8_t *)reason, strlen(reason));
    (void)f->wslay->send(f->context);
}

static bool frames_are_closed(const struct frames *f)
{
    return !f->wslay->want_read(f->context);
}

/* ---- Input ---- */

/* A message is collected as the exchange's body, so that it counts towards the memory of bodies. */
static struct bytes *message_of(const struct frames *f)
{
    return &state_of(f->exchange)->body;
}

static ssize_t on_receive(wslay_event_context_ptr context, uint8_t *out, size_t cap, int flags,
                          void *arg)
{
    struct frames *f = arg;
    size_t n = f->input.n < cap ? f->input.n : cap;
    (void)flags;
    if (n == 0) {
        f->wslay->set_error(context, WSLAY_ERR_WOULDBLOCK);
        return -1;
    }
    memcpy(out, f->input.p, n);
    f->input = slice_of(f->input.p + n, f->input.n - n);
    return (ssize_t)n;
}

static void on_frame(wslay_event_context_ptr context,
                     const struct wslay_event_on_frame_recv_start_arg *frame, void *arg)
{
    struct frames *f = arg;
    (void)context;
    f->in_control_frame = wslay_is_ctrl_frame(frame->opcode);
    if (frame->opcode == WSLAY_BINARY_FRAME)
        frames_close(f, WSLAY_CODE_UNSUPPORTED_DATA, "messages must be JSON text");
    else if (!f->in_control_frame &&
             frame->payload_length > WEBSOCKET_MESSAGE_MAX_BYTES - message_of(f)->n)
        frames_close(f, WSLAY_CODE_MESSAGE_TOO_BIG, "a message may have at most 4 MiB");
}

static void on_chunk(wslay_event_context_ptr context,
                     const struct wslay_event_on_frame_recv_chunk_arg *chunk, void *arg)
{
    struct frames *f = arg;
    (void)context;
    if (!f->in_control_frame && !frames_are_closed(f) &&
        !exchange_add_to_body(state_of(f->exchange), slice_of(chunk->data, chunk->data_length)))
        frames_close(f, CLOSE_TRY_AGAIN_LATER, "the node is receiving too much at once");
}

static void on_message(wslay_event_context_ptr context,
                       const struct wslay_event_on_msg_recv_arg *message, void *arg)
{
    struct frames *f = arg;
    (void)context;
    if (message->opcode != WSLAY_TEXT_FRAME || frames_are_closed(f))
        return;
    gateway_timer_stop(f->exchange->gateway, &f->message_timer);
    f->on_message(f->exchange, message_of(f)->n ? bytes_slice(message_of(f)) : SLICE_LIT(""));
    exchange_drop_body(state_of(f->exchange));
}

static void on_message_timeout(void *arg)
{
    struct frames *f = arg;
    frames_close(f, WSLAY_CODE_POLICY_VIOLATION, "a message must arrive within 30 seconds");
    f->on_failure(f->exchange);
}

/* wslay has queued a close frame without a code, which clients take for a normal close. */
static void close_after_malformed_frame(struct frames *f)
{
    static const uint8_t frame[] = {0x80 | WSLAY_CONNECTION_CLOSE, 2,
                                    WSLAY_CODE_PROTOCOL_ERROR >> 8,
                                    WSLAY_CODE_PROTOCOL_ERROR & 0xff};
    exchange_write(f->exchange, slice_of(frame, sizeof frame));
    f->discards_output = true;
    frames_close(f, WSLAY_CODE_PROTOCOL_ERROR, "");
}

static void frames_receive(struct frames *f, struct slice input)
{
    f->input = input;
    if (f->wslay->recv(f->context) != 0)
        close_after_malformed_frame(f);
    (void)f->wslay->send(f->context); /* pongs, and close frames that wslay has queued */
    if (message_of(f)->n && !gateway_timer_is_running(&f->message_timer))
        gateway_timer_start(f->exchange->gateway, &f->message_timer, MESSAGE_TIMEOUT_MS,
                            on_message_timeout, f);
}

/* ---- Lifetime ---- */

static struct frames *frames_open(struct exchange *x, exchange_reader *reader,
                                  void (*on_text)(struct exchange *x, struct slice text),
                                  void (*on_failure)(struct exchange *x))
{
    static const struct wslay_event_callbacks callbacks = {.recv_callback = on_receive,
                                                           .send_callback = on_send,
                                                           .on_frame_recv_start_callback = on_frame,
                                                           .on_frame_recv_chunk_callback = on_chunk,
                                                           .on_msg_recv_callback = on_message};
    add_handshake_fields(x);
    if (!exchange_upgrade(state_of(x), reader))
        return NULL;
    struct frames *f = MEM_NEW(struct frames);
    *f = (struct frames){
        .exchange = x, .wslay = wslay_get(), .on_message = on_text, .on_failure = on_failure};
    int rc = f->wslay->context_server_init(&f->context, &callbacks, f);
    ASSERT(rc == 0); /* it fails only without memory */
    f->wslay->config_set_no_buffering(f->context, 1);
    return f;
}

static void frames_free(struct frames *f)
{
    gateway_timer_stop(f->exchange->gateway, &f->message_timer);
    f->wslay->context_free(f->context);
    mem_free(f);
}

const struct frames_io gateway_frames = {.check_handshake = frames_check_handshake,
                                         .open = frames_open,
                                         .receive = frames_receive,
                                         .send = frames_send,
                                         .ping = frames_ping,
                                         .close = frames_close,
                                         .are_closed = frames_are_closed,
                                         .free = frames_free};
