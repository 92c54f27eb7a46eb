/* Basic connection handling: creation, polling, marking for the next turn, closing and freeing;
 * also the output queue and the lanes. net_turn notifies others when a connection has closed. */
#include "net/conn.h"

#include "address/sockets.h"
#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/poison.h"

#include <netinet/tcp.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

enum { SLOT_BITS = 20 };

uint32_t conn_slot(uint64_t id)
{
    return (uint32_t)(id & ((1u << SLOT_BITS) - 1));
}

struct conn *conn_find(const struct net *n, uint64_t id)
{
    uint32_t slot = conn_slot(id);
    struct conn *c = slot < n->slots_n ? n->slot[slot] : NULL;
    return c && c->id == id && !c->dead ? c : NULL;
}

static uint32_t take_slot(struct net *n)
{
    if (n->free_n)
        return n->free_slot[--n->free_n];
    if (n->slots_n == n->slots_cap) {
        n->slots_cap = n->slots_cap ? 2 * n->slots_cap : 64;
        n->slot = mem_realloc(n->slot, n->slots_cap * sizeof(struct conn *));
        n->free_slot = mem_realloc(n->free_slot, n->slots_cap * sizeof *n->free_slot);
    }
    n->slot[n->slots_n] = NULL;
    return n->slots_n++;
}

static void count_open(const struct conn *c, int delta)
{
    struct net_stats *s = &c->net->stats;
    if (c->half == HALF_SOCKET)
        return;
    /* Outgoing connections are counted once they are established (peer.c). */
    if (c->kind == CONN_CLIENT) {
        s->open += (uint32_t)delta;
        sockets_count(SOCKETS_KAFKA, delta);
    } else if (c->kind == CONN_REPLICA) {
        s->replica_open += (uint32_t)delta;
    }
}

struct conn *conn_new(struct net *n, int fd, enum conn_kind kind, int32_t node)
{
    struct conn *c = MEM_NEW(struct conn);
    int rc = uv_poll_init(n->loop, &c->poll, fd);
    if (rc) { /* out of kernel resources: treat as not accepted */
        log_event(LOG_WARN, "runtime", "connection refused", LOG_T("why", uv_strerror(rc)));
        n->stats.refused++;
        close(fd);
        mem_free(c);
        return NULL;
    }
    uint32_t slot = take_slot(n);
    c->net = n;
    c->kind = kind;
    c->node = node;
    c->id = (++n->next_serial << SLOT_BITS) | slot;
    c->fd = fd;
    c->chunk_bytes = NET_CHUNK_LEAST_BYTES;
    c->active_ms = uv_now(n->loop);
    c->poll.data = c;
    n->slot[slot] = c;
    count_open(c, 1);
    return c;
}

bool conn_attach(struct net *n, struct conn *c)
{
    c->net = n;
    if (uv_poll_init(n->loop, &c->poll, c->fd))
        return false;
    uv_update_time(n->loop); /* the connection's times must not lie in this loop's future */
    c->poll.data = c;
    while (n->slots_n <= conn_slot(c->id)) /* it has the slot of its admission half */
        take_slot(n);
    n->slot[conn_slot(c->id)] = c;
    return true;
}

void conn_set_distant_options(int fd)
{
    int on = 1;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
}

void conn_set_options(int fd, enum conn_kind kind)
{
    int send_bytes = NET_SEND_BUFFER_BYTES;
    conn_set_distant_options(fd);
    /* Limit the kernel memory used by a peer that never reads. */
    setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &send_bytes, sizeof send_bytes);
    if (kind == CONN_CLIENT)
        return;
    /* An unreachable node sends no reset. Close the connection if sent data stays unacknowledged
     * or the window stays closed, and probe an idle one every second. */
    unsigned silence_ms = REPLICA_SILENCE_MS;
    int every_s = 1, times = REPLICA_SILENCE_MS / 1000;
    setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &silence_ms, sizeof silence_ms);
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &every_s, sizeof every_s);
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &every_s, sizeof every_s);
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &times, sizeof times);
}

void conn_greet(struct conn *c, struct slice peer, const struct broker_visitor *visitor)
{
    struct net *n = c->net;
    ++*(c->kind == CONN_CLIENT ? &n->stats.accepted : &n->stats.replica_accepted);
    c->greeted = true;
    (void)snprintf(c->address, sizeof c->address, "%.*s", (int)peer.n,
                   peer.n ? (const char *)peer.p : "");
    c->login = visitor->login_needed;
    n->handler.opened(n->handler.arg, c->id, c->node, peer, visitor);
    if (n->threads) /* the turn splits it */
        conn_mark(c);
    conn_arm(c);
}

void conn_mark(struct conn *c)
{
    if (c->dirty)
        return;
    c->dirty = true;
    c->dirty_next = c->net->dirty;
    c->net->dirty = c;
}

void conn_arm(struct conn *c)
{
    if (c->dead || c->half == HALF_ADMISSION)
        return;
    bool paused = c->net->halted || (c->net->paused && c->kind == CONN_CLIENT);
    bool reading = !c->stalled && !c->held && !paused && !c->at_eof && (!c->closing || c->draining);
    if (c->filtered && c->filtered->expired_ms && !c->draining)
        reading = false;
    uint8_t want = (uint8_t)((reading ? UV_READABLE : 0) | (c->blocked ? UV_WRITABLE : 0));
    if (c->connecting)
        want = UV_WRITABLE;
    else if (c->tls && (c->proving || c->tls->write_wants_read || c->tls->read_wants_write))
        want = c->tls->write_wants_read ? UV_READABLE : UV_WRITABLE;
    /* Detect a disconnect even while the connection is not being read. */
    if (!want && !c->hung_up)
        want = UV_DISCONNECT;
    if (want == c->armed)
        return;
    c->armed = want;
    uv_poll_start(&c->poll, want, c->net->on_ready);
}

/* ---- output queue ---- */

void conn_push(struct conn *c, struct out_part part)
{
    if (c->out_n == c->out_cap) {
        uint32_t cap = c->out_cap ? 2 * c->out_cap : 8;
        struct out_part *out = mem_alloc(cap * sizeof *out);
        for (uint32_t i = 0; i < c->out_n; i++)
            out[i] = *conn_out(c, i);
        mem_free(c->out);
        c->out = out;
        c->out_cap = cap;
        c->out_first = 0;
    }
    POISON_MOVE(c->out, c->out_cap);
    if (!c->out_n)
        c->progress_ms = uv_now(c->net->loop);
    *conn_out(c, c->out_n++) = part;
    c->net->queued_parts++;
    if (!part.file) {
        c->out_bytes += part.n;
        if (c->kind == CONN_CLIENT)
            c->net->stats.queued_bytes += part.n;
    }
}

void out_part_release(const struct out_part *o)
{
    buf_unref(o->buf);
    if (o->file)
        fdcache_put(o->file);
}

void conn_pop(struct conn *c)
{
    out_part_release(conn_out(c, 0));
    c->out_first = (c->out_first + 1) & (c->out_cap - 1);
    c->out_n--;
    c->net->queued_parts--;
}

static void conn_release(struct conn *c)
{
    while (c->out_n)
        conn_pop(c);
    mem_free(c->out);
    c->out = NULL;
    c->out_cap = 0;
    if (c->kind == CONN_CLIENT)
        c->net->stats.queued_bytes -= c->out_bytes;
    c->out_bytes = 0;
    buf_unref(c->frame);
    buf_unref(c->rest);
    buf_unref(c->waiting);
    c->frame = c->rest = c->waiting = NULL;
}

/* ---- lanes ---- */

void lane_insert(struct lane *l, struct conn *c, struct conn *before)
{
    struct conn *after = before ? before->lane_next : l->first;
    c->lane_prev = before;
    c->lane_next = after;
    *(before ? &before->lane_next : &l->first) = c;
    *(after ? &after->lane_prev : &l->last) = c;
    c->lane = l;
}

void lane_leave(struct conn *c)
{
    struct lane *l = c->lane;
    if (!l)
        return;
    *(c->lane_prev ? &c->lane_prev->lane_next : &l->first) = c->lane_next;
    *(c->lane_next ? &c->lane_next->lane_prev : &l->last) = c->lane_prev;
    c->lane_prev = c->lane_next = NULL;
    c->lane = NULL;
    c->net->stats.resting -= l == &c->net->heavy;
}

/* ---- closing ---- */

void conn_proof_ended(struct conn *c)
{
    struct net *n = c->net;
    c->proving = false;
    if (!c->from)
        return;
    *(c->older_proof ? &c->older_proof->newer_proof : &n->oldest_proof) = c->newer_proof;
    *(c->newer_proof ? &c->newer_proof->older_proof : &n->newest_proof) = c->older_proof;
    c->older_proof = c->newer_proof = NULL;
    n->proofs_n--;
}

static void proof_failed(struct conn *c, const char *why)
{
    struct net *n = c->net;
    uint64_t now_ms = uv_now(n->loop);
    conn_proof_ended(c);
    n->stats.handshakes_failed++;
    n->stats.handshakes_rejected += c->tls->is_invalid;
    if (!c->from) /* outgoing connection: peer.c logs it */
        return;
    if (n->proof_logged_ms && now_ms - n->proof_logged_ms < NET_PROOF_LOG_MS) {
        n->proofs_unlogged++;
    } else {
        log_event(LOG_WARN, "runtime", "connection of a node refused", LOG_T("from", c->from),
                  LOG_T("why", why ? why : "closed by the other side"),
                  LOG_I("others", n->proofs_unlogged));
        n->proof_logged_ms = now_ms;
        n->proofs_unlogged = 0;
    }
    mem_free(c->from);
    c->from = NULL;
}

static void note_closed(struct net *n, uint64_t id)
{
    MEM_ROOM(n->closed, n->closed_n, n->closed_cap, 64);
    n->closed[n->closed_n++] = id;
}

void conn_become_client(struct conn *c, const struct broker_visitor *visitor)
{
    struct net *n = c->net;
    note_closed(n, c->id);
    count_open(c, -1);
    c->kind = CONN_CLIENT;
    c->node = PEER_CLIENT;
    c->id = (++n->next_serial << SLOT_BITS) | conn_slot(c->id);
    count_open(c, 1);
    conn_greet(c, slice_str(visitor->caller->address), visitor);
}

void conn_kill(struct conn *c, const char *why)
{
    struct net *n = c->net;
    if (c->dead)
        return;
    c->dead = true;
    if (why && c->half != HALF_SOCKET)
        log_event(LOG_DEBUG, "runtime", "connection closed", LOG_I("conn", c->id),
                  LOG_T("why", why));
    if (c->proving)
        proof_failed(c, why);
    if (c->greeted)
        note_closed(n, c->id);
    count_open(c, -1);
    lane_leave(c);
    conn_release(c);
    conn_mark(c); /* net_turn frees it and notifies lane and peer */
    uv_poll_stop(&c->poll);
    c->why = why;
}

void conn_refuse_frame(struct conn *c, uint32_t size, const char *why)
{
    struct net *n = c->net;
    uint64_t now_ms = uv_now(n->loop);
    n->stats.closed_by_limit++;
    uint64_t logged_ms = n->times->refused_logged_ms;
    if ((!logged_ms || now_ms >= logged_ms + NET_REFUSED_LOG_MS) &&
        atomic_compare_exchange_strong(&n->times->refused_logged_ms, &logged_ms, now_ms)) {
        struct address peer = {.size = sizeof peer.at};
        if (c->kind == CONN_DIALLED && !getpeername(c->fd, (struct sockaddr *)&peer.at, &peer.size))
            address_text(&peer, c->address);
        log_event(LOG_WARN, "runtime", "request refused and its connection closed",
                  LOG_T("from", c->address), LOG_I("bytes", size), LOG_T("why", why));
    }
    conn_kill(c, why);
}

static void on_closed(uv_handle_t *h)
{
    struct conn *c = h->data;
    struct net *n = c->net;
    uint32_t slot = conn_slot(c->id);
    n->slot[slot] = NULL;
    n->free_slot[n->free_n++] = slot;
    mem_free(c);
}

static void on_half_closed(uv_handle_t *h)
{
    mem_free(h->data);
}

void conn_bury(struct conn *c)
{
    if (c->stalled)
        c->net->stats.stalled--;
    c->stalled = false; /* it keeps its slot until the handle is closed */
    if (c->half == HALF_SOCKET) {
        c->net->slot[conn_slot(c->id)] = NULL;
        uv_close((uv_handle_t *)&c->poll, on_half_closed);
        return;
    }
    tls_session_free(c->tls);
    filtered_free(c->filtered);
    uv_close((uv_handle_t *)&c->poll, on_closed);
    /* Close last: uv_close removes the descriptor from epoll, so a new connection must not have
     * reused its number yet. */
    close(c->fd);
}
