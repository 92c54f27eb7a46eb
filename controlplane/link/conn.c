/* One connection: bytes in, frames out, and whether it lives. */
#include "link/internal.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"

#include <stdio.h>

static void receive(struct conn *c);

size_t link_conn_body_max(const struct conn *c)
{
    return c->lane == LINK_FAST ? LINK_FAST_MESSAGE_MAX : LINK_MESSAGE_MAX;
}

struct conn *link_conn_find(struct link *l, uint64_t id)
{
    for (struct conn *c = l->conns; c; c = c->next)
        if (c->id == id && c->state != CONN_CLOSED)
            return c;
    return NULL;
}

/* The other side has closed or reset the connection. A peer that is stalled or cut off does not,
 * but it closes its own connections when they time out, as this node's have then. */
static void broke(struct conn *c, const char *why, bool refused)
{
    struct link *l = c->l;
    struct peer *p = c->state == CONN_OPEN && c->lane == LINK_FAST ? c->peer : NULL;
    link_conn_close(c, why, refused);
    if (!p || p->removed || p->timed_out || !l->hooks.closed)
        return;
    const struct conn *out = p->lane[LINK_FAST].out;
    if (!out || out->state != CONN_OPEN)
        l->hooks.closed(l->hooks.arg, p->node_id);
}

/* An open, accepted connection is closed only after a tick in which it has brought nothing. Its
 * last messages, such as the log lines of a failed node, may be waiting for this thread. */
static bool is_drained_first(const struct conn *c)
{
    return c->state == CONN_OPEN && !c->dialled;
}

/* ---- sending ---- */

static void transmit(struct conn *c)
{
    if (c->tx.busy || c->state == CONN_CLOSED)
        return;
    if (c->flight_done == c->flight.n) {
        struct bytes done = c->flight;
        if (done.cap > LINK_KEEP_BYTES)
            bytes_free(&done);
        bytes_clear(&done);
        c->flight = c->pending;
        c->flight_done = 0;
        c->pending = done;
        if (c->flight.n == 0)
            return;
    }
    nng_iov iov = {c->flight.p + c->flight_done, c->flight.n - c->flight_done};
    nng_aio_set_iov(c->tx.aio, 1, &iov);
    link_io_begin(&c->tx, NNG_DURATION_INFINITE);
    c->blocked_ticks = 0;
    nng_stream_send(c->stream, c->tx.aio);
}

static void sent(struct link_io *io)
{
    struct conn *c = io->owner;
    if (c->state == CONN_CLOSED)
        return;
    int rv = nng_aio_result(io->aio);
    size_t n = nng_aio_count(io->aio);
    if (rv != 0 || n == 0) {
        if (!is_drained_first(c)) /* otherwise the reading side notices it */
            broke(c, rv ? nng_strerror(rv) : "closed", rv == NNG_EPEERAUTH || rv == NNG_ECRYPTO);
        return;
    }
    c->flight_done += n;
    if (c->flight_done < c->flight.n || c->blocked_ticks > 1)
        c->ticks = 0; /* the kernel's queue was full and moves: the other side takes bytes */
    transmit(c);
}

/* What one turn of the loop sends to a peer goes out together, before the loop waits again. */
static void transmit_soon(struct conn *c)
{
    struct link *l = c->l;
    if (c->tx.busy || c->unsent)
        return;
    c->unsent = true;
    c->next_unsent = l->unsent;
    l->unsent = c;
    link_flush_soon(l);
}

void link_conn_flush(struct link *l)
{
    while (l->unsent) {
        struct conn *c = l->unsent;
        l->unsent = c->next_unsent;
        c->unsent = false;
        transmit(c);
    }
}

/* Removes a successful write from the operations that wait for the loop. */
static struct link_io *take_finished_write(struct link *l)
{
    uv_mutex_lock(&l->lock);
    struct link_io **at = &l->finished, *io;
    while ((io = *at) &&
           (io->done != sent || nng_aio_result(io->aio) != 0 || nng_aio_count(io->aio) == 0))
        at = &io->next;
    if (io && !(*at = io->next))
        l->finished_end = at;
    uv_mutex_unlock(&l->lock);
    return io;
}

void link_flush(struct link *l)
{
    for (struct link_io *io; (io = take_finished_write(l));) {
        io->busy = false;
        sent(io);
    }
    link_conn_flush(l);
}

void link_conn_send_bytes(struct conn *c, const void *p, size_t n)
{
    bytes_add(&c->pending, p, n);
    transmit_soon(c);
}

bool link_conn_put(struct conn *c, const struct frame *f)
{
    size_t limit = c->lane == LINK_FAST ? LINK_FAST_QUEUE_BYTES : LINK_BULK_QUEUE_BYTES;
    size_t waiting = c->pending.n + (c->flight.n - c->flight_done);
    if (waiting && waiting + FRAME_OVERHEAD + f->body.n > limit)
        return false;
    frame_put(&c->send, f, &c->pending);
    transmit_soon(c);
    if (c->dialled)
        link_conn_wake(c);
    return true;
}

void link_conn_wake(struct conn *c)
{
    c->offers_rest = false;
    if (!c->rests)
        return;
    c->rests = false;
    if (!c->dialled) {
        c->ticks = 0;
        (void)link_conn_put(c, &(struct frame){.type = FRAME_PONG, .id = FRAME_PONG_WAKE});
    } else if (!c->ping_out && c->ticks > LINK_PING_TICKS) {
        c->ticks = LINK_PING_TICKS;
    }
}

/* ---- receiving ---- */

static void bad_frame(struct conn *c)
{
    link_complain(c->l, c->remote, c->peer->node_id,
                  "a frame is not well formed or has a wrong MAC");
    link_conn_close(c, NULL, false);
}

static void take_ping(struct conn *c, uint64_t id)
{
    c->rests = id == FRAME_PING_REST;
    (void)link_conn_put(c,
                        &(struct frame){.type = FRAME_PONG, .id = c->rests ? FRAME_PONG_REST : id});
}

static void take_pong(struct conn *c, uint64_t id)
{
    if (id == FRAME_PONG_WAKE) {
        c->awake_ticks = LINK_AWAKE_TICKS;
        link_conn_wake(c);
        return;
    }
    pace_note_delay(c->peer, c->ping_ticks);
    c->peer->timed_out &= c->lane != LINK_FAST;
    c->ping_out = false;
    c->rests = c->offers_rest && id == FRAME_PONG_REST;
}

static void take_frame(struct conn *c, const struct frame *f)
{
    struct link *l = c->l;
    bool answers = f->type == FRAME_ANSWER || f->type == FRAME_PONG;
    if (answers != c->dialled) {
        bad_frame(c);
        return;
    }
    c->rests &= c->dialled;
    switch (f->type) {
    case FRAME_MESSAGE:
        if (f->kind == LINK_ADDRESS) {
            link_peer_take_address(c, f->body);
            break;
        }
        l->stats.received++;
        l->stats.received_bytes += f->body.n;
        if (l->hooks.message)
            l->hooks.message(l->hooks.arg, c->peer->node_id, (enum link_kind)f->kind, f->body);
        break;
    case FRAME_CALL:
        l->stats.received++;
        l->stats.received_bytes += f->body.n;
        link_call_received(c, f);
        break;
    case FRAME_ANSWER:
        link_call_answered(c, f);
        break;
    case FRAME_PING:
        take_ping(c, f->id);
        break;
    case FRAME_PONG:
        take_pong(c, f->id);
        break;
    default:
        UNREACHABLE();
    }
}

/* Takes one piece of the received bytes; 0: more are needed, or the connection is no more. */
static size_t take(struct conn *c, struct slice in)
{
    if (c->state != CONN_OPEN)
        return link_hello_take(c, in);
    struct frame f;
    size_t size;
    enum frame_result r = frame_get(&c->receive, in, link_conn_body_max(c), &f, &size);
    if (r == FRAME_PART) {
        c->need = size;
        return 0;
    }
    if (r == FRAME_BAD)
        bad_frame(c);
    else
        take_frame(c, &f);
    return size;
}

static void received(struct link_io *io)
{
    struct conn *c = io->owner;
    if (c->state == CONN_CLOSED)
        return;
    int rv = nng_aio_result(io->aio);
    size_t n = nng_aio_count(io->aio);
    if (rv != 0 || n == 0) { /* nng's TLS tells the end of the stream as nothing read */
        broke(c, rv ? nng_strerror(rv) : "closed by the other side",
              rv == NNG_EPEERAUTH || rv == NNG_ECRYPTO);
        return;
    }
    size_t room = c->in_cap - c->in_n;
    if (n == room && c->read < LINK_READ_MAX_BYTES)
        c->read *= 2; /* more was there: fewer turns of the loop for what follows */
    else if (n < room / 4)
        c->read = LINK_READ_BYTES;
    c->in_n += n;
    c->ended = false;
    if (c->state == CONN_OPEN)
        c->ticks = 0;
    size_t at = 0, taken = 1;
    c->need = 0;
    while (at < c->in_n && taken && c->state != CONN_CLOSED) {
        taken = take(c, slice_of(c->in + at, c->in_n - at));
        at += taken;
    }
    if (c->state == CONN_CLOSED)
        return;
    if (at) { /* a large frame comes in many pieces: it stays where it is */
        memmove(c->in, c->in + at, c->in_n - at);
        c->in_n -= at;
    }
    receive(c);
}

static void receive(struct conn *c)
{
    size_t want = c->need > c->read ? c->need : c->read;
    if (want > c->in_cap || (want < c->in_cap && c->in_n < want)) {
        c->in = mem_realloc(c->in, want);
        c->in_cap = want;
    }
    ASSERT(c->in_n < c->in_cap);
    nng_iov iov = {c->in + c->in_n, c->in_cap - c->in_n};
    nng_aio_set_iov(c->rx.aio, 1, &iov);
    link_io_begin(&c->rx, NNG_DURATION_INFINITE);
    nng_stream_recv(c->stream, c->rx.aio);
}

/* ---- life ---- */

static void remote_text(struct conn *c)
{
    nng_sockaddr a;
    if (nng_stream_get_addr(c->stream, NNG_OPT_REMADDR, &a) != 0) {
        snprintf(c->remote, sizeof c->remote, "unknown");
        return;
    }
    char text[INET6_ADDRSTRLEN] = "?";
    uint16_t port = 0;
    if (a.s_family == NNG_AF_INET) {
        uv_inet_ntop(AF_INET, &a.s_in.sa_addr, text, sizeof text);
        port = be16_get((const uint8_t *)&a.s_in.sa_port);
    } else if (a.s_family == NNG_AF_INET6) {
        uv_inet_ntop(AF_INET6, a.s_in6.sa_addr, text, sizeof text);
        port = be16_get((const uint8_t *)&a.s_in6.sa_port);
    }
    snprintf(c->remote, sizeof c->remote, "%s:%u", text, port);
}

struct conn *link_conn_new(struct link *l, nng_stream *stream, struct peer *peer,
                           enum link_lane lane)
{
    struct conn *c = MEM_NEW(struct conn);
    c->l = l;
    c->id = ++l->last_conn;
    c->stream = stream;
    c->dialled = peer != NULL;
    c->peer = peer;
    c->lane = lane;
    c->state = peer ? CONN_CHALLENGE : CONN_HELLO;
    c->read = LINK_READ_BYTES;
    link_io_init(&c->rx, l, received, c);
    link_io_init(&c->tx, l, sent, c);
    /* Small and urgent messages; both are best effort, the connection works without. */
    (void)nng_stream_set_bool(stream, NNG_OPT_TCP_NODELAY, true);
    (void)nng_stream_set_bool(stream, NNG_OPT_TCP_KEEPALIVE, true);
    remote_text(c);
    c->next = l->conns;
    l->conns = c;
    l->conns_n++;
    receive(c);
    link_hello_start(c);
    return c;
}

void link_conn_close(struct conn *c, const char *why, bool refused)
{
    if (c->state == CONN_CLOSED)
        return;
    struct link *l = c->l;
    bool was_open = c->state == CONN_OPEN;
    if (!c->dialled && c->state == CONN_HELLO && why && !l->closing) {
        l->stats.unfinished += !refused;
        link_complain(l, c->remote, -1, why);
    }
    transmit(c); /* what this turn has sent: "you are removed", say */
    c->state = CONN_CLOSED;
    l->closed_n++;
    nng_stream_close(c->stream);
    bytes_free(&c->pending); /* what waited must not reach the peer's next life */
    link_wake(l);
    struct peer *p = c->peer;
    if (!p)
        return;
    struct lane *lane = &p->lane[c->lane];
    if (lane->in == c)
        lane->in = NULL;
    if (lane->out != c)
        return;
    lane->out = NULL;
    if (!was_open)
        pace_note_failed_handshake(c);
    if (!was_open && !lane->complained && !l->closing && !p->removed) {
        lane->complained = true;
        log_event(LOG_WARN, "link", "cannot connect", LOG_I("node", p->node_id),
                  LOG_T("address", p->address), LOG_T("why", why));
    }
    link_peer_lost(c, refused);
    if (!was_open)
        return;
    link_call_conn_lost(c);
    if (c->lane != LINK_FAST)
        return;
    l->stats.connected--;
    if (!l->closing)
        log_event(LOG_INFO, "link", "connection lost", LOG_I("node", p->node_id),
                  LOG_T("why", why));
    if (l->hooks.peer && !p->removed)
        l->hooks.peer(l->hooks.arg, p->node_id, false);
}

/* A resting bulk lane would learn only much later what the fast lane has found. */
static void time_out(struct conn *c)
{
    const struct lane *lane = &c->peer->lane[LINK_BULK];
    struct conn *bulk = c->dialled ? lane->out : lane->in;
    link_conn_close(c, "no heartbeat received", false);
    if (bulk && bulk->rests)
        link_conn_close(bulk, "no heartbeat received", false);
}

static void ping(struct conn *c)
{
    bool may_rest = c->lane == LINK_BULK || c->peer->may_rest;
    c->offers_rest = may_rest && c->awake_ticks == 0 && !link_call_awaits(c);
    struct frame f = {.type = FRAME_PING,
                      .id = c->offers_rest ? FRAME_PING_REST : FRAME_PING_PLAIN};
    frame_put(&c->send, &f, &c->pending); /* also when full */
    transmit_soon(c);
    c->l->stats.pings++;
    c->ping_out = true;
    c->ticks = c->ping_ticks = 0;
}

static void tick_dialled(struct conn *c)
{
    c->awake_ticks -= c->awake_ticks > 0;
    /* Also if this node waits longer: the peer may give up first, which is no sign of its end. */
    c->peer->timed_out |= c->lane == LINK_FAST && c->ping_out && c->ticks >= LINK_PONG_TICKS;
    if (!c->ping_out && c->ticks >= (c->rests ? LINK_REST_TICKS : LINK_PING_TICKS))
        ping(c);
    else if (c->ping_out && c->ticks >= pace_timeout_ticks(c))
        time_out(c);
}

static bool has_socket(struct conn *c)
{
    nng_sockaddr a;
    return nng_stream_get_addr(c->stream, NNG_OPT_REMADDR, &a) == 0;
}

bool link_conn_check(struct conn *c)
{
    if (c->state == CONN_CLOSED)
        return false;
    if (has_socket(c))
        return true;
    broke(c, "closed by the other side", false);
    return false;
}

static void tick(struct conn *c)
{
    c->ticks++;
    c->ping_ticks++;
    c->blocked_ticks++;
    if (is_drained_first(c) && !c->ended && !has_socket(c)) {
        c->ended = true;
        return;
    }
    if (!link_conn_check(c))
        return;
    if (c->state == CONN_OPEN && c->dialled)
        tick_dialled(c);
    else if (c->state == CONN_OPEN && c->ticks >= pace_timeout_ticks(c))
        time_out(c);
    else if (c->ticks >= pace_timeout_ticks(c))
        link_conn_close(c, "it did not identify itself in time", false);
}

void link_conns_tick(struct link *l)
{
    pace_hurry_strangers(l);
    for (struct conn *c = l->conns; c; c = c->next)
        if (c->state != CONN_CLOSED)
            tick(c);
}

void link_conn_free_closed(struct link *l)
{
    for (struct conn **at = &l->conns; *at && l->closed_n > 0;) {
        struct conn *c = *at;
        if (c->state != CONN_CLOSED || c->rx.busy || c->tx.busy || c->unsent) {
            at = &c->next;
            continue;
        }
        *at = c->next;
        l->conns_n--;
        l->closed_n--;
        link_io_free(&c->rx);
        link_io_free(&c->tx);
        nng_stream_free(c->stream);
        bytes_free(&c->flight);
        mem_free(c->in);
        mem_free(c);
    }
}
