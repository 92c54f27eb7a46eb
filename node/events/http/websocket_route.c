/* A WebSocket that receives records, within the client's credit, and sends them. */
#include "base/check.h"
#include "base/mem.h"
#include "events/http/websocket.h"
#include "events/loop/state.h"
#include "events/read/subscription.h"
#include "events/send/send.h"

#include <stdlib.h>

enum {
    /* No further input is read while this much awaits its result. */
    SENDS_MAX = 1000,
    SENDS_MAX_BYTES = 8 << 20,
    SILENCE_MAX_MS = 60000, /* after a ping */
    CLOSE_NORMAL = 1000,
    CLOSE_GOING_AWAY = 1001,
    CLOSE_PROBLEM = 4000, /* plus the HTTP status */
    UNLIMITED = -1,
};

/* It outlives its exchange while records are being sent. */
struct websocket {
    struct gateway *gateway;
    struct exchange *exchange;         /* NULL: finished */
    struct subscription *subscription; /* NULL: it only sends, or has ended */
    const struct frames_io *io;
    struct frames *frames; /* NULL: not open yet */
    bool has_ticket, paused, credited;
    int64_t credit;
    size_t sends_n, sends_bytes;
    struct gateway_timer heartbeat, settle_timer;
    int64_t heartbeat_ms;
    int64_t pinged_ms;            /* of the first ping since the last input; 0: none */
    bool ending;                  /* it closes after the results of its sends */
    struct read_problem *problem; /* why; NULL: its limit is reached */
};

struct pending_send {
    struct websocket *socket;
    size_t size;
    size_t id_n;
    uint8_t id[];
};

/* ---- Messages to the client ---- */

/* Sends an object with the members of `json`, which is an object too. */
static void put_event(void *arg, const char *name, struct slice json)
{
    struct websocket *s = arg;
    struct bytes text = {0};
    bytes_reserve(&text, json.n + 128);
    bytes_add_str(&text, "{\"event\":\"");
    bytes_add_str(&text, name);
    bytes_add_str(&text, "\",\"cursor\":\"");
    bytes_add_slice(&text, subscription_cursor(s->subscription));
    bytes_add_str(&text, json.n > 2 ? "\"," : "\"");
    bytes_add(&text, json.p + 1, json.n - 1);
    s->io->send(s->frames, bytes_slice(&text));
    bytes_free(&text);
}

static void put_record(void *arg, struct slice json)
{
    struct websocket *s = arg;
    s->credit -= s->credit > 0;
    put_event(s, "record", json);
}

/* `response` is what an HTTP request would have got. */
static void put_result(struct websocket *s, const char *name, struct slice id, int status,
                       struct slice response)
{
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_member_cstr(&w, "event", name);
    if (id.n) {
        json_name(&w, "id");
        json_put_raw(&w, id);
    }
    json_member_int(&w, "status", status);
    json_name(&w, "response");
    json_put_raw(&w, response);
    json_end_object(&w);
    s->io->send(s->frames, bytes_slice(&text));
    bytes_free(&text);
}

static void put_problem(struct websocket *s, const char *name, struct slice id, int status,
                        const char *code, const char *detail)
{
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    exchange_begin_problem(&w, status, code, slice_str(detail));
    json_end_object(&w);
    put_result(s, name, id, status, bytes_slice(&text));
    bytes_free(&text);
}

/* ---- Ending ---- */

static void unsubscribe(struct websocket *s)
{
    if (s->subscription)
        subscription_close(s->subscription);
    s->subscription = NULL;
}

/* The caller finishes the exchange. */
static void release(struct websocket *s)
{
    unsubscribe(s);
    gateway_timer_stop(s->gateway, &s->heartbeat);
    gateway_timer_stop(s->gateway, &s->settle_timer);
    if (s->frames)
        s->io->free(s->frames);
    mem_free(s->problem);
    s->exchange = NULL;
    if (s->sends_n == 0)
        mem_free(s);
}

static void put_end(struct websocket *s)
{
    const struct read_problem *p = s->problem;
    if (!p) {
        s->io->close(s->frames, CLOSE_NORMAL, "");
        return;
    }
    put_problem(s, "end", SLICE_NULL, p->status, p->code, p->detail);
    s->io->close(s->frames,
                 (uint16_t)(p->status == 503 ? CLOSE_GOING_AWAY : CLOSE_PROBLEM + p->status),
                 p->code);
}

/* Acts on the state that input, output and results have left. It runs from a timer, so that neither
 * the framing nor the subscription is in the middle of a call. */
static void settle(void *arg)
{
    struct websocket *s = arg;
    ASSERT(s->exchange != NULL && s->frames != NULL);
    struct exchange *x = s->exchange;
    if (s->ending && s->sends_n == 0)
        put_end(s);
    if (s->io->are_closed(s->frames)) {
        release(s);
        exchange_end(x);
        return;
    }
    bool paused = s->ending || s->sends_n >= SENDS_MAX || s->sends_bytes >= SENDS_MAX_BYTES ||
                  !exchange_is_writable(x);
    if (paused != s->paused)
        exchange_pause_body(x, paused);
    s->paused = paused;
    if (s->subscription && s->credited) {
        s->credited = false;
        subscription_resume(s->subscription);
    }
}

static void settle_soon(struct exchange *x)
{
    struct websocket *s = x->state;
    if (!gateway_timer_is_running(&s->settle_timer))
        gateway_timer_start(s->gateway, &s->settle_timer, 0, settle, s);
}

static void on_ended(void *arg, const struct read_problem *problem)
{
    struct websocket *s = arg;
    struct exchange *x = s->exchange;
    if (!s->frames) {
        struct read_problem copy = *problem; /* the subscription may own it */
        release(s);
        read_problem_respond(x, &copy);
        return;
    }
    if (problem && !s->problem) {
        s->problem = MEM_NEW(struct read_problem);
        *s->problem = *problem;
    }
    unsubscribe(s);
    s->ending = true;
    settle_soon(x);
}

static void on_interrupt(struct exchange *x, enum exchange_interrupt why)
{
    struct read_problem problem;
    if (why == EXCHANGE_DISCONNECTED) {
        release(x->state);
        exchange_cut(x);
        return;
    }
    if (why == EXCHANGE_STOPPING && ((struct websocket *)x->state)->sends_n > 0)
        send_stopping(x->gateway);
    read_problem_interrupted(&problem, why);
    on_ended(x->state, &problem);
}

/* ---- Messages from the client ---- */

static void on_sent(void *arg, int status, struct slice json)
{
    struct pending_send *p = arg;
    ASSERT(p->socket->sends_n > 0 && p->socket->sends_bytes >= p->size);
    struct websocket *s = p->socket;
    s->sends_n--;
    s->sends_bytes -= p->size;
    if (s->exchange) {
        put_result(s, "sent", slice_of(p->id, p->id_n), status, json);
        settle_soon(s->exchange);
    } else if (s->sends_n == 0) {
        mem_free(s);
    }
    mem_free(p);
}

static void send_records(struct websocket *s, const struct websocket_message *m)
{
    if (s->has_ticket) {
        put_problem(s, "sent", m->id, 403, "access.denied", "a ticket does not permit sending");
        return;
    }
    if (s->ending) {
        put_problem(s, "sent", m->id, 503, "stopping", "the connection is closing");
        return;
    }
    struct pending_send *p = mem_alloc(sizeof *p + m->id.n);
    *p = (struct pending_send){.socket = s, .size = m->send.n, .id_n = m->id.n};
    if (m->id.n)
        memcpy(p->id, m->id.p, m->id.n);
    s->sends_n++;
    s->sends_bytes += p->size;
    send_envelope(s->gateway, &s->exchange->caller, m->topic.p ? m->topic : s->exchange->param[0],
                  m->send, m->idempotency_key, on_sent, p);
}

static void on_message(struct exchange *x, struct slice text)
{
    struct websocket *s = x->state;
    struct websocket_message m;
    struct arena arena;
    struct err err;
    arena_init(&arena, 0);
    if (websocket_parse(text, &arena, &m, &err)) {
        put_problem(s, "error", m.id, 400, "message.invalid", err.msg);
    } else if (m.credit && s->credit == UNLIMITED) {
        put_problem(s, "error", m.id, 400, "message.invalid",
                    "credit needs a connection that was opened with ?credit=");
    } else {
        if (m.credit && s->credit < INT64_MAX - m.credit) {
            s->credit += m.credit;
            s->credited = true;
        }
        if (m.send.p)
            send_records(s, &m);
    }
    arena_free(&arena);
}

static void on_input(struct exchange *x, struct slice piece, bool last)
{
    struct websocket *s = x->state;
    (void)last;
    s->pinged_ms = 0;
    s->io->receive(s->frames, piece);
    settle_soon(x);
}

/* ---- Opening ---- */

static void on_heartbeat(void *arg)
{
    struct websocket *s = arg;
    int64_t now_ms = gateway_now_ms(s->gateway);
    gateway_timer_start(s->gateway, &s->heartbeat, s->heartbeat_ms, on_heartbeat, s);
    /* A pong may be waiting behind other data in either direction. */
    if (s->paused || !exchange_is_writable(s->exchange)) {
        s->pinged_ms = 0;
    } else if (s->pinged_ms && now_ms - s->pinged_ms >= SILENCE_MAX_MS) {
        s->io->close(s->frames, CLOSE_GOING_AWAY, "the client does not respond to pings");
        settle_soon(s->exchange);
    } else {
        s->pinged_ms = s->pinged_ms ? s->pinged_ms : now_ms;
        s->io->ping(s->frames);
    }
}

static void on_writable(struct exchange *x)
{
    struct websocket *s = x->state;
    s->credited = true;
    settle_soon(x);
}

static bool is_writable(void *arg)
{
    struct websocket *s = arg;
    return s->credit != 0 && !s->io->are_closed(s->frames) && exchange_is_writable(s->exchange);
}

static void on_started(void *arg)
{
    struct websocket *s = arg;
    int64_t every_ms = s->subscription ? subscription_query(s->subscription)->heartbeat_ms : 0;
    s->heartbeat_ms = every_ms ? every_ms : READ_HEARTBEAT_DEFAULT_MS;
    s->frames = s->io->open(s->exchange, on_input, on_message, settle_soon);
    if (s->frames)
        gateway_timer_start(s->gateway, &s->heartbeat, s->heartbeat_ms, on_heartbeat, s);
    else
        release(s);
}

/* Reads this route's own parameters and removes them from the query. Returns false after finishing
 * the exchange with a problem. */
static bool take_options(struct exchange *x, int64_t *credit, bool *receives)
{
    struct http_field *rest = arena_zalloc(&x->arena, x->query_n + 1, sizeof *rest);
    size_t rest_n = 0;
    int64_t receive = *receives;
    struct err err;
    for (size_t i = 0; i < x->query_n; i++) {
        enum parameter_id id =
            parameter_find(PARAMS(PARAM_SOCKET_CREDIT, PARAM_SOCKET_RECEIVE), x->query[i].name);
        if (!id) {
            rest[rest_n++] = x->query[i];
        } else if (parameter_parse(id, x->query[i].value,
                                   id == PARAM_SOCKET_CREDIT ? credit : &receive, &err)) {
            exchange_problem(x, 400, "query.invalid", "%s", err.msg);
            return false;
        }
    }
    *receives = receive;
    x->query = rest;
    x->query_n = rest_n;
    return true;
}

static void handle(struct exchange *x)
{
    static const struct subscription_sink sink = {.started = on_started,
                                                  .record = put_record,
                                                  .event = put_event,
                                                  .is_writable = is_writable,
                                                  .ended = on_ended};
    const struct ticket *ticket = x->state;
    int64_t credit = UNLIMITED;
    bool receives = true;
    if (!x->gateway->io->frames->check_handshake(x) || !take_options(x, &credit, &receives))
        return;
    if (!receives && ticket) {
        exchange_problem(x, 403, "access.denied", "a ticket does not permit sending");
        return;
    }
    if (!receives && !exchange_topic(x, x->param[0], ACCESS_WRITE))
        return;
    struct read_problem problem;
    struct websocket *s = MEM_NEW(struct websocket);
    *s = (struct websocket){.gateway = x->gateway,
                            .io = x->gateway->io->frames,
                            .exchange = x,
                            .has_ticket = ticket != NULL,
                            .credit = credit};
    x->state = s;
    x->on_interrupt = on_interrupt;
    x->on_writable = on_writable;
    if (!receives)
        on_started(s);
    else if (!(s->subscription = subscription_open(x, ticket, &sink, s, &problem)))
        on_ended(s, &problem);
}

const struct gateway_route gateway_websocket_routes[] = {
    {&event_routes[ROUTE_SOCKET], .upgrade = "websocket", .handle = handle,
     .redeem_ticket = subscription_redeem_ticket, .loop = ON_TOPIC_LOOP},
    {0},
};
