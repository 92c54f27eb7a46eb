/* Where connections come in. */
#include "net/conn.h"

#include "address/sockets.h"
#include "base/check.h"
#include "threads/thread.h"

#include "base/log.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

void listen_refuse(struct net *n, enum conn_kind kind, int fd)
{
    struct net_stats *s = &n->stats;
    ++*(kind == CONN_CLIENT ? &s->refused : &s->replica_refused);
    if (fd < 0) {
        log_limit("runtime", "open files", "a connection cannot be accepted",
                  LOG_T("error", strerror(errno)));
        return;
    }
    if (kind != CONN_CLIENT || s->open >= n->config.max_connections) /* else sockets_admit logged */
        log_limit("runtime", kind == CONN_CLIENT ? "max-connections" : "connections of replicas",
                  "a new connection was closed because the node has too many",
                  LOG_I("most", kind == CONN_CLIENT ? n->config.max_connections : n->replicas_max));
    close(fd);
}

bool listen_is_full(const struct net *n, enum conn_kind kind)
{
    if (kind != CONN_CLIENT)
        return n->stats.replica_open >= n->replicas_max;
    return n->stats.open >= n->config.max_connections || !sockets_admit(SOCKETS_KAFKA, 1);
}

/* Whoever connects and proves nothing must not keep nodes out. */
static void make_room(struct listener *l)
{
    struct net *n = l->net;
    if (n->oldest_proof && (listen_is_full(n, l->kind) || n->proofs_n >= NET_PROOFS_MAX))
        conn_kill(n->oldest_proof, "too many other handshakes are in progress");
}

static void take_connection(struct listener *l, int fd, const struct address *from)
{
    if (l->kind == CONN_REPLICA)
        make_room(l);
    if (listen_is_full(l->net, l->kind)) {
        listen_refuse(l->net, l->kind, fd);
        return;
    }
    char text[ADDRESS_TEXT_BYTES];
    address_text(from, text);
    conn_set_options(fd, l->kind);
    struct conn *c =
        conn_new(l->net, fd, l->kind, l->kind == CONN_CLIENT ? PEER_CLIENT : PEER_UNPROVEN);
    if (c && l->kind == CONN_REPLICA && l->net->config.tls)
        conn_prove(c, text);
    else if (c)
        conn_greet(c, slice_str(text), &l->visitor);
}

static void on_accept_again(uv_timer_t *t);

static void rest(struct listener *l, uint64_t ms)
{
    for (size_t i = 0; i < l->doors; i++)
        uv_poll_stop(&l->door[i].poll);
    uv_update_time(l->net->loop);
    uv_timer_start(&l->again, on_accept_again, ms, 0);
}

/* Clients that connect again and again leave the thread to those that send records (fair.h). */
static void pace(struct listener *l, uint64_t took_ns, uint64_t now_ns)
{
    struct fair *f = &l->net->fair;
    if (l->kind != CONN_CLIENT)
        return;
    fair_charge_rare(f, FAIR_NEW_CONNECTIONS, took_ns, now_ns);
    if (!fair_rare_is_free(f, FAIR_NEW_CONNECTIONS, now_ns))
        rest(l, fair_rare_wait_ms(f, FAIR_NEW_CONNECTIONS, now_ns));
}

static void on_accept(uv_poll_t *h, int status, int events)
{
    const struct door *d = h->data;
    struct listener *l = d->listener;
    (void)events;
    if (status < 0)
        return;
    uint64_t began_ns = thread_clock_ns(), now_ns = began_ns, around_ns = 0;
    while (now_ns - began_ns + around_ns < FAIR_RARE_NS) {
        struct address from = {.size = sizeof from.at};
        int fd =
            accept4(d->fd, (struct sockaddr *)&from.at, &from.size, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd >= 0) {
            take_connection(l, fd, &from);
            around_ns += FAIR_CONNECTION_NS;
        } else if (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS) {
            listen_refuse(l->net, l->kind, -1);
            rest(l, NET_ACCEPT_PAUSE_MS);
            return;
        } else if (errno != ECONNABORTED && errno != EINTR) {
            break;
        }
        now_ns = thread_clock_ns();
    }
    pace(l, now_ns - began_ns + around_ns, now_ns);
}

static bool paused(const struct listener *l)
{
    return l->net->halted || (l->net->paused && l->kind == CONN_CLIENT);
}

static void on_accept_again(uv_timer_t *t)
{
    struct listener *l = t->data;
    listen_pause(l, paused(l));
}

void listen_pause(struct listener *l, bool pause)
{
    bool rests = uv_is_active((uv_handle_t *)&l->again);
    for (size_t i = 0; i < l->doors; i++) {
        if (pause)
            uv_poll_stop(&l->door[i].poll);
        else if (!rests)
            uv_poll_start(&l->door[i].poll, UV_READABLE, on_accept);
    }
}

void listen_init(struct listener *l, struct net *n, enum conn_kind kind, const char *whom)
{
    *l = (struct listener){.net = n, .kind = kind, .whom = whom};
    uv_timer_init(n->loop, &l->again);
    l->again.data = l;
}

static int check_loopback(const struct listener *l, const struct addresses *at, const char *host,
                          struct err *err)
{
    for (size_t i = 0; i < at->n; i++)
        if (!address_is_loopback(&at->v[i]))
            return err_set(err, ERR_INVALID,
                           "without TLS the listener for %s must have a loopback address, not %s",
                           l->whom, host);
    return 0;
}

static int listen_start(struct listener *l, const char *host, int port, struct err *err)
{
    struct addresses at;
    struct address_doors doors;
    struct err why;
    int rc = address_find(host, port, &at, &why);
    if (!rc && l->kind == CONN_REPLICA && !l->net->config.tls && check_loopback(l, &at, host, err))
        return ERR_INVALID;
    if (!rc)
        rc = address_listen(&at, NET_BACKLOG, &doors, &why);
    if (rc)
        return err_set(err, why.code, "cannot listen for %s on %s:%d: %s", l->whom, host, port,
                       why.msg);
    l->port = doors.port;
    for (l->doors = 0; l->doors < doors.n; l->doors++) {
        struct door *d = &l->door[l->doors];
        *d = (struct door){.listener = l, .fd = doors.fd[l->doors]};
        uv_poll_init(l->net->loop, &d->poll, d->fd);
        d->poll.data = d;
    }
    listen_pause(l, paused(l));
    return 0;
}

static void listen_stop(struct listener *l)
{
    if (!l->doors)
        return;
    uv_timer_stop(&l->again);
    while (l->doors) {
        struct door *d = &l->door[--l->doors];
        uv_poll_stop(&d->poll);
        uv_close((uv_handle_t *)&d->poll, NULL);
        close(d->fd);
    }
}

int net_listen(struct net *n, const char *address, int port, struct err *err)
{
    return listen_start(&n->clients, address, port, err);
}

int net_listen_too(struct net *n, const char *address, int port, struct broker_visitor visitor,
                   int *got, struct err *err)
{
    ASSERT(n->further_n < NET_LISTENERS_MAX);
    struct listener *l = &n->further[n->further_n++];
    listen_init(l, n, CONN_CLIENT, "Kafka clients");
    l->visitor = visitor;
    int rc = listen_start(l, address, port, err);
    *got = l->port;
    return rc;
}

int net_listen_replicas(struct net *n, const char *address, int port, struct err *err)
{
    return listen_start(&n->replicas, address, port, err);
}

int net_port(const struct net *n)
{
    return n->clients.port;
}

int net_replica_port(const struct net *n)
{
    return n->replicas.port;
}

void net_stop_listening(struct net *n)
{
    listen_stop(&n->clients);
    for (size_t i = 0; i < n->further_n; i++)
        listen_stop(&n->further[i]);
    listen_stop(&n->replicas);
}
