#include "gateway/outbound.h"

#include "address/address.h"
#include "address/sockets.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"
#include "catalogue/access/node_keys.h"
#include "gateway/thread.h"
#include "net/forward.h"
#include "net/tls.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <unistd.h>

enum { READ_BYTES = 32 << 10, READS_PER_TURN = 16, OUT_KEPT_BYTES = 64 << 10 };

enum {
    FOREIGN_NODE = -1,
    FOREIGN_RESOLVE_TIMEOUT_MS = 30000,
    FOREIGN_DIAL_TIMEOUT_MS = 8000,
    FOREIGN_FRAME_MAX_BYTES = 256 << 20, /* less than text or a TLS record read as a length */
    TLS_ALERT_PREFIX = 0x1503,
};

enum upstream_state { STARTING, CONNECTING, HANDSHAKING, OPEN, CLOSED };

/* A socket has its own allocation, because libuv frees handles later and an upstream may try
 * several addresses. */
struct socket {
    uv_poll_t poll;
    int fd;
};

struct upstream {
    struct gateway *gateway;
    const struct upstream_handler *handler;
    void *arg;
    struct caller caller;
    int32_t node;
    enum upstream_state state;
    unsigned holds; /* callbacks in progress, which delay freeing */
    struct gateway_timer timer;

    char host[256];
    int port;
    struct address_search *search;
    int64_t search_until_ms;
    struct addresses *addresses;
    size_t tried;

    struct socket *socket;
    int events;
    struct foreign_tls *foreign_tls;
    struct foreign_upgrade *upgrade; /* until its response has arrived */
    struct tls_session *tls;
    struct bytes out;
    size_t out_at;
    uint8_t length[4];
    size_t length_n;
    struct buf *frame; /* being received */
    bool paused;
};

static void connect_next(struct upstream *u, enum upstream_failure cause, const char *why);
static void on_ready(uv_poll_t *poll, int status, int events);

static void on_socket_closed(uv_handle_t *handle)
{
    mem_free(handle);
}

static void drop_socket(struct upstream *u)
{
    tls_session_free(u->tls);
    u->tls = NULL;
    if (!u->socket)
        return;
    uv_close((uv_handle_t *)&u->socket->poll, on_socket_closed);
    close(u->socket->fd);
    u->socket = NULL;
    u->events = 0;
}

static void release(struct upstream *u)
{
    if (u->state != CLOSED || u->holds > 0)
        return;
    foreign_tls_free(u->foreign_tls);
    mem_free(u->upgrade);
    mem_free(u);
}

void upstream_close(struct upstream *u)
{
    gateway_timer_stop(u->gateway, &u->timer);
    gateway_count(u->gateway, GATEWAY_BROKER_CONNECTIONS, -1);
    sockets_count(SOCKETS_HTTP, -1);
    if (u->search)
        address_search_drop(u->search);
    drop_socket(u);
    mem_free(u->addresses);
    bytes_free(&u->out);
    buf_unref(u->frame);
    u->state = CLOSED;
    release(u);
}

static void fail(struct upstream *u, enum upstream_failure cause, const char *why)
{
    log_event(LOG_DEBUG, "gateway", "connection to a broker ended", LOG_I("peer", u->node),
              LOG_T("why", why));
    u->handler->failed(u->arg, cause, why);
}

static const char *explain(struct upstream *u, const char *otherwise)
{
    const char *why = u->foreign_tls ? foreign_tls_explain(u->foreign_tls, u->tls) : NULL;
    return why ? why : otherwise;
}

static void fail_closed(struct upstream *u)
{
    const char *tls_error = explain(u, NULL);
    if (tls_error)
        fail(u, UPSTREAM_TLS_FAILED, tls_error);
    else
        fail(u, UPSTREAM_BROKEN, "the connection was closed");
}

static void wait_for(struct upstream *u, int events)
{
    if (events != u->events)
        uv_poll_start(&u->socket->poll, events, on_ready);
    u->events = events;
}

/* Takes the descriptor. */
static bool use_socket(struct upstream *u, int fd)
{
    struct socket *s = MEM_NEW(struct socket);
    if (uv_poll_init(&thread_of(u->gateway)->loop, &s->poll, fd)) {
        close(fd);
        mem_free(s);
        return false;
    }
    s->poll.data = u;
    s->fd = fd;
    u->socket = s;
    return true;
}

/* ---- Sending and receiving ---- */

static ssize_t send_some(struct upstream *u)
{
    const uint8_t *p = u->out.p + u->out_at;
    size_t n = u->out.n - u->out_at;
    if (!u->tls)
        return send(u->socket->fd, p, n, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (u->tls->retry)
        return tls_send(u->tls, u->tls->retry, u->tls->retry_n);
    n = n < TLS_RECORD_BYTES ? n : TLS_RECORD_BYTES;
    memcpy(u->tls->stage, p, n); /* a retry needs the same address, and `out` may move */
    return tls_send(u->tls, u->tls->stage, n);
}

static void wait_for_transfer(struct upstream *u)
{
    wait_for(u, (u->paused ? 0 : UV_READABLE) | (u->out.n ? UV_WRITABLE : 0));
}

static void flush(struct upstream *u)
{
    while (u->out_at < u->out.n) {
        ssize_t sent = send_some(u);
        if (sent < 0 && (errno == EAGAIN || errno == EINTR))
            break;
        if (sent <= 0) {
            fail(u, UPSTREAM_BROKEN, "the connection was closed");
            return;
        }
        u->out_at += (size_t)sent;
    }
    if (u->out_at > 0 && u->out_at >= u->out.n / 2) {
        memmove(u->out.p, u->out.p + u->out_at, u->out.n - u->out_at);
        u->out.n -= u->out_at;
        u->out_at = 0;
    }
    if (u->out.n == 0 && u->out.cap > OUT_KEPT_BYTES)
        bytes_free(&u->out);
    wait_for_transfer(u);
    if (u->out.n == 0 && u->handler->sent)
        u->handler->sent(u->arg);
}

static void on_flush(void *arg)
{
    flush(arg);
}

void upstream_send(struct upstream *u, struct slice bytes)
{
    bytes_add_slice(&u->out, bytes);
    if (u->state == OPEN && !gateway_timer_is_running(&u->timer))
        gateway_timer_start(u->gateway, &u->timer, 0, on_flush, u);
}

static void deliver_if_complete(struct upstream *u)
{
    struct buf *frame = u->frame;
    if (frame->n < be32_get(u->length)) {
        if (u->handler->partial)
            u->handler->partial(u->arg);
        return;
    }
    u->frame = NULL;
    u->length_n = 0;
    u->handler->frame(u->arg, frame);
    buf_unref(frame);
}

static void consume(struct upstream *u, struct slice in)
{
    while (in.n && u->state == OPEN) {
        if (!u->frame) {
            u->length[u->length_n++] = *in.p;
            in = slice_of(in.p + 1, in.n - 1);
            if (u->length_n < sizeof u->length)
                continue;
            if (be32_get(u->length) > (u->node == FOREIGN_NODE
                                           ? FOREIGN_FRAME_MAX_BYTES
                                           : (uint32_t)GATEWAY_FRAME_MAX_BYTES)) {
                if (be16_get(u->length) == TLS_ALERT_PREFIX)
                    fail(u, UPSTREAM_TLS_FAILED,
                         "TLS is required by this listener; remove `tls: off`");
                else
                    fail(u, UPSTREAM_BROKEN, "the response is too large");
                return;
            }
            u->frame = buf_new(be32_get(u->length));
        }
        size_t missing = be32_get(u->length) - u->frame->n, n = in.n < missing ? in.n : missing;
        memcpy(u->frame->data + u->frame->n, in.p, n);
        u->frame->n += n;
        in = slice_of(in.p + n, in.n - n);
        deliver_if_complete(u);
    }
}

static void report_opened(struct upstream *u)
{
    gateway_timer_start(u->gateway, &u->timer, 0, on_flush, u);
    u->handler->opened(u->arg);
}

/* Nothing follows the response's head, because a broker never speaks first. */
static void continue_upgrade(struct upstream *u, struct slice in)
{
    enum upgrade_result result = foreign_upgrade_read(u->upgrade, in);
    if (result == UPGRADE_FAILED)
        fail(u, u->upgrade->cause, u->upgrade->why);
    if (result != UPGRADE_ACCEPTED)
        return;
    if (u->handler->upgraded)
        u->handler->upgraded(u->arg, u->upgrade->node);
    mem_free(u->upgrade);
    u->upgrade = NULL;
    if (u->state == OPEN)
        report_opened(u);
}

static void receive(struct upstream *u)
{
    uint8_t buffer[READ_BYTES];
    /* OpenSSL may hold input of which poll knows nothing, so TLS is read until it has none. */
    for (int i = 0; u->state == OPEN && (i < READS_PER_TURN || (u->tls && !u->tls->drained)); i++) {
        if (u->paused)
            return;
        size_t missing = u->frame ? be32_get(u->length) - u->frame->n : 0;
        bool direct = missing >= sizeof buffer;
        struct iovec to = {direct ? u->frame->data + u->frame->n : buffer,
                           direct ? missing : sizeof buffer};
        ssize_t got = u->tls ? tls_receive(u->tls, &to, 1)
                             : recv(u->socket->fd, to.iov_base, to.iov_len, MSG_DONTWAIT);
        if (got < 0 && (errno == EAGAIN || errno == EINTR))
            return;
        if (got <= 0) {
            fail_closed(u);
            return;
        }
        bool drained = u->tls ? u->tls->drained : (size_t)got < to.iov_len;
        if (direct) {
            u->frame->n += (size_t)got;
            deliver_if_complete(u);
        } else if (u->upgrade) {
            continue_upgrade(u, slice_of(buffer, (size_t)got));
        } else if (u->handler->data) {
            u->handler->data(u->arg, slice_of(buffer, (size_t)got));
        } else {
            consume(u, slice_of(buffer, (size_t)got));
        }
        if (drained)
            return;
    }
}

void upstream_pause(struct upstream *u)
{
    ASSERT(u->state == OPEN);
    u->paused = true;
    wait_for_transfer(u);
}

/* Input may be waiting inside OpenSSL, where poll does not see it. */
static void on_resume(void *arg)
{
    struct upstream *u = arg;
    on_ready(&u->socket->poll, 0, UV_READABLE | UV_WRITABLE);
}

void upstream_resume(struct upstream *u)
{
    ASSERT(u->state == OPEN);
    u->paused = false;
    gateway_timer_start(u->gateway, &u->timer, 0, on_resume, u);
}

/* ---- Connecting ---- */

static void on_upgrade_timeout(void *arg)
{
    fail(arg, UPSTREAM_BROKEN, "it does not respond to HTTP");
}

static void established(struct upstream *u)
{
    u->state = OPEN;
    if (!u->upgrade) {
        report_opened(u);
        return;
    }
    gateway_timer_start(u->gateway, &u->timer, FOREIGN_DIAL_TIMEOUT_MS, on_upgrade_timeout, u);
    wait_for_transfer(u);
}

static void shake_hands(struct upstream *u)
{
    if (tls_handshake(u->tls) == 0)
        established(u);
    else if (errno == EAGAIN)
        wait_for(u, u->tls->write_wants_read ? UV_READABLE : UV_WRITABLE);
    else
        connect_next(u, UPSTREAM_TLS_FAILED, explain(u, "TLS: the handshake failed"));
}

static bool accepts_node(void *arg, int32_t node, const uint8_t key_sha256[32])
{
    const struct view *v = gateway_view(arg);
    return v && view_accepts_node(v, node, key_sha256);
}

/* The node's current certificate. Returns false if it cannot be used. */
static bool load_tls(struct gateway_thread *g)
{
    struct err err;
    int rc = 0;
    pthread_mutex_lock(&g->all->lock);
    if (g->all->cert_pem && !g->tls)
        rc = tls_new(&g->tls, g->all->ca_cert_pem, g->all->cert_pem, g->all->key_pem,
                     g->core.config.node_id, &err);
    else if (g->all->cert_pem && g->tls_renewed)
        rc = tls_renew(g->tls, g->all->ca_cert_pem, g->all->cert_pem, g->all->key_pem,
                       g->core.config.node_id, &err);
    g->tls_renewed = false;
    pthread_mutex_unlock(&g->all->lock);
    if (g->tls)
        tls_set_key_check(g->tls, (struct tls_key_check){accepts_node, &g->core});
    return rc == 0 || g->tls;
}

static void connected(struct upstream *u)
{
    int error = 0;
    socklen_t n = sizeof error;
    if (getsockopt(u->socket->fd, SOL_SOCKET, SO_ERROR, &error, &n) < 0 || error) {
        connect_next(u, UPSTREAM_BROKEN, "the connection was refused");
    } else if (u->foreign_tls) {
        u->state = HANDSHAKING;
        u->tls = foreign_tls_connect(u->foreign_tls, u->socket->fd);
        shake_hands(u);
    } else if (u->node != FOREIGN_NODE && !load_tls(thread_of(u->gateway))) {
        fail(u, UPSTREAM_BROKEN, "this node's certificate is not valid");
    } else if (u->node != FOREIGN_NODE && thread_of(u->gateway)->tls) {
        u->state = HANDSHAKING;
        u->tls = tls_connect(thread_of(u->gateway)->tls, u->socket->fd, u->node);
        shake_hands(u);
    } else {
        established(u);
    }
}

static void on_ready(uv_poll_t *poll, int status, int events)
{
    struct upstream *u = poll->data;
    u->holds++;
    if (u->state == CONNECTING) {
        connected(u);
    } else if (u->state == HANDSHAKING && (status == 0 || u->foreign_tls)) {
        shake_hands(u);
    } else if (status < 0) {
        if (u->node == FOREIGN_NODE)
            receive(u); /* what arrived before the reset may give the reason */
        if (u->state != CLOSED)
            fail(u, UPSTREAM_BROKEN, "the connection was closed");
    } else {
        if (events & UV_READABLE)
            receive(u);
        if (u->state == OPEN && (events & UV_WRITABLE))
            flush(u);
    }
    u->holds--;
    release(u);
}

static void on_dial_timeout(void *arg)
{
    connect_next(arg, UPSTREAM_BROKEN, "the connection attempt timed out");
}

static bool connect_to(struct upstream *u, const struct address *a)
{
    int on = 1, fd = socket(a->at.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    if (connect(fd, (const struct sockaddr *)&a->at, a->size) < 0 && errno != EINPROGRESS) {
        close(fd);
        return false;
    }
    return use_socket(u, fd);
}

static void connect_next(struct upstream *u, enum upstream_failure cause, const char *why)
{
    drop_socket(u);
    while (u->tried < u->addresses->n) {
        if (!connect_to(u, &u->addresses->v[u->tried++]))
            continue;
        u->state = CONNECTING;
        wait_for(u, UV_WRITABLE);
        gateway_timer_start(u->gateway, &u->timer,
                            u->node == FOREIGN_NODE ? FOREIGN_DIAL_TIMEOUT_MS
                                                    : (int)GATEWAY_DIAL_TIMEOUT_MS,
                            on_dial_timeout, u);
        return;
    }
    fail(u, cause, why);
}

static void on_search_ended(void *arg)
{
    (void)arg; /* poll_search notices it */
}

static void poll_search(void *arg)
{
    struct upstream *u = arg;
    struct err err;
    bool ended = address_search_ended(u->search);
    if (!ended && gateway_now_ms(u->gateway) < u->search_until_ms) {
        gateway_timer_start(u->gateway, &u->timer, GATEWAY_BACKOFF_MIN_MS, poll_search, u);
        return;
    }
    if (!ended)
        address_search_drop(u->search);
    /* While the resolver is down, the last known addresses are used. */
    if ((!ended || address_search_take(u->search, u->addresses, &err)) &&
        !address_recall(u->host, u->port, u->addresses))
        u->addresses->n = 0;
    u->search = NULL;
    connect_next(u, UPSTREAM_BROKEN, "its host name cannot be resolved");
}

static void start_remote(void *arg)
{
    struct upstream *u = arg;
    u->addresses = MEM_NEW(struct addresses);
    if (address_number(u->host, u->port, u->addresses)) {
        connect_next(u, UPSTREAM_BROKEN, "the connection was refused");
        return;
    }
    u->search = address_search_start(u->host, u->port, on_search_ended, NULL);
    bool needs_resolver =
        u->node == FOREIGN_NODE && !address_recall(u->host, u->port, u->addresses);
    u->search_until_ms =
        gateway_now_ms(u->gateway) +
        (needs_resolver ? FOREIGN_RESOLVE_TIMEOUT_MS : (int)GATEWAY_DIAL_TIMEOUT_MS);
    if (u->search)
        poll_search(u);
    else
        fail(u, UPSTREAM_BROKEN, "its host name cannot be resolved");
}

static void start_local(void *arg)
{
    struct upstream *u = arg;
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) < 0) {
        fail(u, UPSTREAM_BROKEN, "the node has too many open files");
        return;
    }
    if (!use_socket(u, pair[0])) {
        close(pair[1]);
        fail(u, UPSTREAM_BROKEN, "the node has too many open files");
        return;
    }
    runtime_take_client(thread_of(u->gateway)->all->config.runtime, pair[1], NULL,
                        slice_str(u->caller.address),
                        &(struct broker_visitor){.caller = &u->caller, .by_gateway = true});
    established(u);
}

static struct upstream *new_upstream(struct gateway *g, int32_t node,
                                     const struct upstream_handler *handler, void *arg)
{
    struct upstream *u = MEM_NEW(struct upstream);
    *u = (struct upstream){.gateway = g, .handler = handler, .arg = arg, .node = node};
    gateway_count(g, GATEWAY_BROKER_CONNECTIONS, 1);
    sockets_count(SOCKETS_HTTP, 1);
    return u;
}

struct upstream *upstream_open(struct gateway *g, int32_t node, const struct caller *caller,
                               unsigned flags, const struct upstream_handler *handler, void *arg)
{
    ASSERT(flags == 0 || node != g->config.node_id);
    struct upstream *u = new_upstream(g, node, handler, arg);
    u->caller = *caller;
    if (node == g->config.node_id) {
        gateway_timer_start(g, &u->timer, 0, start_local, u);
        return u;
    }
    const struct view_node *n = view_node_by_id(g->view, node);
    (void)snprintf(u->host, sizeof u->host, "%.*s", SLICE_FMT(n->replica_host));
    u->port = n->replica_port;
    forward_write(caller, flags, &u->out);
    gateway_timer_start(g, &u->timer, 0, start_remote, u);
    return u;
}

/* On another thread. */
static void load_foreign_tls(void *arg)
{
    const struct upstream *u = arg;
    foreign_tls_load(u->foreign_tls);
}

static void on_foreign_tls_loaded(void *arg)
{
    struct upstream *u = arg;
    const char *error = foreign_tls_load_error(u->foreign_tls);
    if (u->state != CLOSED && error)
        fail(u, UPSTREAM_TLS_FAILED, error);
    else if (u->state != CLOSED)
        start_remote(u);
    u->holds--;
    release(u);
}

struct upstream *upstream_open_foreign(struct gateway *g, const struct foreign_broker *to,
                                       const struct upstream_handler *handler, void *arg)
{
    struct upstream *u = new_upstream(g, FOREIGN_NODE, handler, arg);
    (void)snprintf(u->host, sizeof u->host, "%.*s", SLICE_FMT(to->host));
    u->port = to->port;
    if (to->token.n > 0) {
        u->upgrade = MEM_NEW(struct foreign_upgrade);
        foreign_upgrade_write(to, &u->out);
    }
    if (to->tls->is_off) {
        gateway_timer_start(g, &u->timer, 0, start_remote, u);
        return u;
    }
    u->foreign_tls = foreign_tls_new(to);
    u->holds++;
    gateway_work(g, load_foreign_tls, on_foreign_tls_loaded, u);
    return u;
}
