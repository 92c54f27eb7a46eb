/* Frames in: what is read, when nothing is, and where whole frames go. */
#include "net/split.h"

#include "address/sockets.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"
#include "broker/limits.h"
#include "net/forward.h"

#include <errno.h>
#include <sys/socket.h>
#include <sys/uio.h>

/* A request header has 8 bytes at least: api key, version, correlation id. */
enum { FRAME_LEAST_BYTES = 8 };

/* Another node's gateway has announced a caller. */
static void serve_forwarded(struct conn *c, struct slice frame)
{
    struct caller caller;
    unsigned flags = 0;
    bool is_valid = forward_read(frame, &caller, &flags);
    bool is_limited = !(flags & FORWARD_BEYOND_LIMIT);
    if (!is_valid) {
        conn_kill(c, "the forwarded caller is not valid");
    } else if (is_limited && c->net->stats.open >= c->net->config.max_connections) {
        c->net->stats.refused++;
        log_limit("runtime", "max-connections", "a connection of another node's gateway was closed",
                  LOG_I("most", c->net->config.max_connections));
        conn_kill(c, NULL);
    } else if (!sockets_admit(is_limited ? SOCKETS_KAFKA : SOCKETS_ADMIN, 1)) {
        c->net->stats.refused++;
        conn_kill(c, NULL);
    } else {
        conn_become_client(c, &(struct broker_visitor){.caller = &caller,
                                                       .by_gateway = !(flags & FORWARD_BY_API),
                                                       .backs_up = flags & FORWARD_BACKS_UP,
                                                       .beyond_limit = !is_limited});
    }
}

void conn_deliver(struct conn *c, struct buf *frame)
{
    struct net *n = c->net;
    c->turn_frames++;
    c->frame_bytes = (uint32_t)frame->n;
    c->frame_ended_ms = uv_now(n->loop);
    conn_mark(c);
    if (c->half == HALF_SOCKET) {
        split_pass_frame(c, frame);
        return;
    }
    if (c->kind == CONN_DIALLED && !peer_answered(c)) {
        buf_unref(frame);
        conn_kill(c, "an unexpected response");
        return;
    }
    if (c->kind == CONN_DIALLED) {
        n->handler.response(n->handler.arg, c->node, frame);
        return;
    }
    bool is_first = !c->requested;
    c->requested = true;
    if (c->kind == CONN_REPLICA && is_first && be16_get(frame->data) == FORWARD_API_KEY) {
        serve_forwarded(c, buf_bytes(frame));
        buf_unref(frame);
        return;
    }
    if (c->kind == CONN_CLIENT && !c->login) {
        lane_deliver(c, frame);
        return;
    }
    n->stats.requests++;
    n->handler.request(n->handler.arg, c->id, frame);
}

struct budget *conn_budget(struct conn *c)
{
    const struct net_config *k = &c->net->config;
    return c->kind == CONN_CLIENT ? k->budget : k->replica_budget;
}

static uint32_t frame_max(const struct conn *c)
{
    const struct net_config *k = &c->net->config;
    return c->login                  ? BROKER_LOGIN_FRAME_MAX
           : c->kind == CONN_CLIENT  ? k->max_frame_bytes
           : c->kind == CONN_REPLICA ? REPLICA_REQUEST_BYTES
                                     : k->answer_max_bytes;
}

/* Whether the rest of a frame that has just begun may not be read for a while. */
static bool must_pause(struct conn *c, uint32_t size)
{
    const struct net_handler *h = &c->net->handler;
    if (c->half == HALF_SOCKET)
        return split_is_narrow(c, size) && split_in_transit(c) > 0;
    return h->pending(h->arg, c->id) == BROKER_CONN_PAUSED;
}

/* come: bytes of the frame that are here already. */
static void begin_frame(struct conn *c, uint32_t size, size_t come)
{
    size_t cap = 2 * come < NET_FRAME_FIRST_BYTES ? NET_FRAME_FIRST_BYTES : 2 * come;
    /* An answer was asked for, in its size too, and must not wait behind others: whole at once. */
    cap = cap < size && c->kind != CONN_DIALLED ? cap : size;
    /* A client that has just sent half as much can claim no more by this than by doubling. */
    bool is_usual = cap < size && size / 2 <= c->frame_bytes && c->kind == CONN_CLIENT &&
                    !c->waiting && uv_now(c->net->loop) - c->frame_ended_ms < NET_FRAME_RECENT_MS;
    c->frame = is_usual && !must_pause(c, size) ? budget_buf_large(conn_budget(c), size) : NULL;
    if (!c->frame)
        c->frame = budget_buf_forced(conn_budget(c), cap);
    c->frame_bytes = size;
    c->frame_began_ms = uv_now(c->net->loop);
}

static bool is_large_request(const struct conn *c)
{
    return c->kind == CONN_CLIENT && c->frame_bytes > NET_FRAME_DIRECT_BYTES;
}

/* Buffers that are smaller than their frames must leave room for the whole of the largest frame.
 * Otherwise they could take all memory, and each would wait for the others. */
static bool has_room_for_part(struct conn *c, size_t cap)
{
    return budget_has_large(conn_budget(c), cap, c->net->config.max_frame_bytes);
}

/* The buffer is full and the frame is not: a larger one, or a stall until the budget has room. */
static bool grow_frame(struct conn *c)
{
    struct buf *old = c->frame;
    size_t cap = 2 * old->cap < c->frame_bytes ? 2 * old->cap : c->frame_bytes;
    struct budget *b = conn_budget(c);
    bool is_large = is_large_request(c);
    struct buf *bigger =
        is_large ? budget_buf_sparing(b, cap, c->net->config.max_frame_bytes) : budget_buf(b, cap);
    if (is_large && !bigger)
        bigger = budget_buf_large(b, c->frame_bytes);
    if (!bigger) {
        c->stalled = true;
        if (!c->stalled_ms)
            c->stalled_ms = uv_now(c->net->loop);
        c->net->stats.stalled++;
        return false;
    }
    memcpy(bigger->data, old->data, old->n);
    bigger->n = old->n;
    c->frame = bigger;
    buf_unref(old);
    return true;
}

static void finish_frame(struct conn *c)
{
    struct buf *frame = c->frame;
    c->frame = NULL;
    c->head_n = 0;
    conn_deliver(c, frame);
}

/* No further frame may be passed on for now. */
static bool must_wait(const struct conn *c)
{
    if (c->half == HALF_SOCKET)
        return c->asks_for_lane || split_in_transit(c) >= NET_TRANSIT_FRAMES;
    return c->lane != NULL;
}

/* Cuts frames out of n bytes, as many as one turn takes; how many bytes it took. The connection may
 * be dead then. */
static size_t consume(struct conn *c, const uint8_t *p, size_t n)
{
    const uint8_t *start = p;
    while (n && !c->dead && c->turn_frames < NET_FRAMES_PER_TURN && !must_wait(c)) {
        if (c->frame) {
            size_t take = c->frame->cap - c->frame->n;
            take = take < n ? take : n;
            memcpy(c->frame->data + c->frame->n, p, take);
            c->frame->n += take;
            p += take;
            n -= take;
            if (c->frame->n == c->frame_bytes)
                finish_frame(c);
            continue;
        }
        while (c->head_n < 4 && n) {
            if (!c->head_n)
                c->frame_began_ms = uv_now(c->net->loop);
            c->head[c->head_n++] = *p++;
            n--;
        }
        if (c->head_n < 4)
            break;
        uint32_t size = be32_get(c->head);
        if ((size < FRAME_LEAST_BYTES && !c->login) || size > frame_max(c)) {
            conn_refuse_frame(c, size,
                              "larger than request-max, or not Kafka's protocol (TLS, HTTP)");
            break;
        }
        if (n >= size) {
            struct buf *frame = budget_buf_forced(conn_budget(c), size);
            memcpy(frame->data, p, size);
            frame->n = size;
            c->head_n = 0;
            p += size;
            n -= size;
            conn_deliver(c, frame);
        } else {
            begin_frame(c, size, n);
            lane_wait_begun(c, size, n >= 2 ? (int16_t)be16_get(p) : -1);
        }
    }
    return (size_t)(p - start);
}

/* Takes frames from bytes of the loop's buffer; what one turn does not take is kept. */
static void consume_or_keep(struct conn *c, const uint8_t *p, size_t n)
{
    size_t took = consume(c, p, n);
    if (took == n || c->dead)
        return;
    c->rest = budget_buf_forced(conn_budget(c), n - took);
    memcpy(c->rest->data, p + took, n - took);
    c->rest->n = n - took;
    c->rest_at = 0;
    c->held = true; /* the next turn goes on with it */
    c->chunk_bytes = NET_CHUNK_LEAST_BYTES;
}

/* Takes frames from what an earlier turn has kept. False: some is left still. */
static bool consume_rest(struct conn *c)
{
    if (!c->rest)
        return true;
    struct buf *rest = c->rest;
    c->rest = NULL; /* a kill must not free it under us */
    c->rest_at += consume(c, rest->data + c->rest_at, rest->n - c->rest_at);
    if (c->rest_at == rest->n || c->dead) {
        buf_unref(rest);
        return true;
    }
    c->rest = rest;
    return false;
}

/* One recv. Returns what it returned; *asked is how much it could have returned. */
static ssize_t receive(struct conn *c, size_t *asked)
{
    struct iovec iov[2];
    int k = 0;
    *asked = 0;
    size_t rest = 0;
    if (c->frame) {
        rest = c->frame->cap - c->frame->n;
        iov[k++] = (struct iovec){c->frame->data + c->frame->n, rest};
        *asked += rest;
    }
    bool whole = !c->frame || c->frame->cap == c->frame_bytes;
    if (whole && rest < NET_FRAME_DIRECT_BYTES) {
        if (split_is_narrow(c, c->frame_bytes))
            c->chunk_bytes = NET_CHUNK_LEAST_BYTES;
        /* A large frame is likely to be followed by another, which should not be copied. And what
         * is read of a new frame takes up to twice its size from the budget, room or not. */
        bool is_tight = c->kind == CONN_CLIENT && !has_room_for_part(c, 2 * c->chunk_bytes);
        size_t chunk = c->frame_bytes < NET_FRAME_DIRECT_BYTES && !is_tight ? c->chunk_bytes
                                                                            : NET_FRAME_FIRST_BYTES;
        iov[k++] = (struct iovec){c->net->buffer, chunk};
        *asked += chunk;
    }
    size_t most = c->filtered ? NET_FILTER_BYTES : NET_TLS_READ_BYTES;
    if ((c->tls || c->filtered) && iov[0].iov_len > most) {
        iov[0].iov_len = *asked = most;
        k = 1;
    }
    if (c->tls)
        return tls_receive(c->tls, iov, k);
    if (c->filtered)
        return filtered_receive(c->filtered, &c->net->filtering, iov, k);
    struct msghdr msg = {.msg_iov = iov, .msg_iovlen = (size_t)k};
    ssize_t got;
    do
        got = recvmsg(c->fd, &msg, MSG_DONTWAIT);
    while (got < 0 && errno == EINTR);
    return got;
}

/* Distributes what one recv brought. False: killed or stalled. */
static bool accept_bytes(struct conn *c, size_t got)
{
    if (c->frame) {
        size_t rest = c->frame->cap - c->frame->n;
        size_t take = got < rest ? got : rest;
        c->frame->n += take;
        got -= take;
        if (is_large_request(c) && c->frame->cap == c->frame_bytes)
            atomic_store_explicit(&c->net->times->progress_ms, uv_now(c->net->loop),
                                  memory_order_relaxed);
        if (c->frame->n == c->frame_bytes)
            finish_frame(c);
        else if (c->frame->n == c->frame->cap && !grow_frame(c))
            return false;
    }
    if (got && !c->dead)
        consume_or_keep(c, c->net->buffer, got);
    return !c->dead && !c->rest;
}

/* The first bytes of a frame prove nothing: a path that loses large packets lets them pass. */
static void report_receiving(struct conn *c)
{
    uint64_t now_ms = uv_now(c->net->loop);
    if (now_ms < c->frame_began_ms + PEER_RECEIVING_MS ||
        now_ms < c->reported_ms + PEER_RECEIVING_MS)
        return;
    c->reported_ms = now_ms;
    if (c->half == HALF_SOCKET)
        split_mail(c, MAIL_RECEIVING);
    else
        peer_receiving(c);
}

static void throw_away(struct conn *c)
{
    for (int i = 0; i < NET_READS_PER_TURN; i++) {
        ssize_t got = recv(c->fd, c->net->buffer, NET_LOOP_BUFFER_BYTES, MSG_DONTWAIT);
        if (got > 0)
            continue;
        if (got == 0 || (errno != EAGAIN && errno != EINTR))
            conn_kill(c, NULL);
        return;
    }
}

bool conn_overfull(struct conn *c, unsigned share)
{
    const struct net *n = c->net;
    const struct net_config *k = &n->config;
    if (c->half == HALF_SOCKET)
        return split_lacks_credit(c, share);
    if (c->kind == CONN_DIALLED) /* what comes has been asked for */
        return false;
    uint64_t unsent = split_unsent_bytes(c);
    uint32_t max_pending = k->max_pending > share ? k->max_pending / share : 1;
    return n->handler.pending(n->handler.arg, c->id) >= max_pending ||
           unsent > NET_OUT_QUEUE_BYTES / share ||
           (c->kind == CONN_CLIENT && unsent &&
            split_all_unsent_bytes(n) > k->max_out_bytes / share);
}

static bool may_read(struct conn *c)
{
    struct net *n = c->net;
    if (c->lane || c->turn_frames >= NET_FRAMES_PER_TURN || conn_overfull(c, 1)) {
        c->held = true;
        conn_mark(c);
        return false;
    }
    if (!consume_rest(c) || c->dead || must_wait(c)) {
        c->held = true; /* until the turn has answered */
        return false;
    }
    if (c->frame && c->frame->n == c->frame->cap && c->frame->cap < c->frame_bytes)
        return grow_frame(c);
    struct budget *b = conn_budget(c);
    if (c->kind != CONN_DIALLED && !budget_has(b, NET_LOOP_BUFFER_BYTES)) {
        atomic_store(&b->waiting, true);
        if (budget_has(b, NET_LOOP_BUFFER_BYTES))
            return true;
        c->stalled = true;
        if (!c->stalled_ms)
            c->stalled_ms = uv_now(n->loop);
        n->stats.stalled++;
        return false;
    }
    return true;
}

void conn_resume(struct conn *c)
{
    if (c->dead || c->held || c->stalled)
        return;
    if (conn_buffered(c) && !c->net->halted)
        conn_read(c);
    else
        conn_arm(c);
}

void conn_read_rest(struct conn *c)
{
    bool is_split = c->half == HALF_ADMISSION;
    if (c->dead || c->lane || (is_split ? !c->split->n : !c->rest) || conn_overfull(c, 1))
        return;
    c->held = false;
    if (is_split)
        admission_take(c);
    else
        conn_read(c);
}

bool conn_buffered(const struct conn *c)
{
    return c->rest || (c->tls && !c->proving && !c->tls->drained) ||
           (c->filtered && c->filtered->unread.n);
}

/* Tiny or empty TLS records take the data thread's time without completing a request, so enough of
 * them count as a heavy one. */
static void charge_tiny_records(struct conn *c)
{
    uint64_t took_ns = (uint64_t)c->filtered->excess_bytes * NET_FILTER_EXCESS_BYTE_NS;
    if (took_ns <= FAIR_FREE_NS)
        return;
    c->filtered->excess_bytes = 0;
    lane_charge(c, took_ns, 0, -1);
}

void conn_read(struct conn *c)
{
    if (c->draining) {
        throw_away(c);
        return;
    }
    for (int i = 0; i < NET_READS_PER_TURN && !c->dead && !c->closing; i++) {
        if (!may_read(c))
            break;
        size_t asked;
        ssize_t got = receive(c, &asked);
        if (got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK))
            break;
        if (got == 0 && c->half == HALF_SOCKET && !c->tls) { /* responses may still follow */
            c->hung_up = c->at_eof = true;
            split_mail(c, MAIL_EOF);
            break;
        }
        if (got <= 0) {
            conn_kill(c, c->tls && got < 0 ? c->tls->why : NULL);
            return;
        }
        *(c->kind == CONN_CLIENT ? &c->net->stats.in_bytes : &c->net->stats.replica_in_bytes) +=
            (uint64_t)got;
        c->active_ms = uv_now(c->net->loop);
        c->stalled_ms = 0;
        if (c->kind == CONN_DIALLED && c->frame)
            report_receiving(c);
        if (!accept_bytes(c, (size_t)got) || (size_t)got < asked)
            break;
        if (c->chunk_bytes < (c->filtered ? NET_FILTER_BYTES : NET_LOOP_BUFFER_BYTES))
            c->chunk_bytes *= 4; /* it has much to say, and it is taken */
    }
    if (!c->dead && c->half == HALF_BOTH && c->filtered)
        charge_tiny_records(c);
    if (!c->dead && !c->held && !c->stalled && !c->closing && conn_buffered(c)) { /* more of it */
        c->again = true;
        conn_mark(c);
    }
    conn_arm(c);
}
