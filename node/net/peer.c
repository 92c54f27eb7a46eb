/* Nodes that are dialled: one connection for each, made for the first request, and again for the
 * next one after it has ended. Nothing is tried by itself: when and whether is the broker's. */
#include "net/conn.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

static void try_next(struct peer *p, const char *why);

static void drop_waiting(struct peer *p)
{
    for (uint32_t i = 0; i < p->waiting_n; i++)
        buf_unref(p->waiting[i].buf);
    mem_free(p->waiting);
    p->waiting = NULL;
    p->waiting_n = 0;
}

/* Nothing is left of connection or dial. */
static void reset(struct peer *p)
{
    struct conn *c = p->conn;
    p->conn = NULL;
    if (c) {
        c->peer = NULL;
        conn_kill(c, NULL);
    }
    p->net->stats.peer_open -= p->open;
    p->open = false;
    p->deadline_ms = 0;
    p->unanswered = 0;
    drop_waiting(p);
}

static void lose(struct peer *p, const char *why)
{
    uint64_t now_ms = uv_now(p->net->loop);
    bool known = p->unreachable || (p->logged_ms && now_ms - p->logged_ms < PEER_LOG_MS);
    log_event(known ? LOG_DEBUG : LOG_WARN, "runtime",
              p->open ? "connection to node lost" : "cannot connect to node",
              LOG_I("peer", p->node), LOG_T("host", p->host), LOG_I("port", p->port),
              LOG_T("why", why));
    if (!known)
        p->logged_ms = now_ms;
    p->unreachable = !p->open;
    p->net->stats.peer_failures++;
    p->lost = true;
    reset(p);
}

static bool in_use(const struct peer *p)
{
    return p->conn || p->deadline_ms;
}

/* ---- Dialling ---- */

/* The next address of its name has its turn, if there is one. */
static void give_up(struct peer *p)
{
    p->stalls += p->conn && p->conn->proving && p->stalls < NET_PROOF_DOUBLINGS;
    if (p->conn)
        conn_kill(p->conn, "time-out");
    else
        lose(p, "its host name has not been resolved yet");
}

static void on_dial_check(uv_timer_t *t)
{
    struct net *n = t->data;
    uint64_t now_ms = uv_now(n->loop);
    bool any = false;
    for (struct peer *p = n->peers; p; p = p->next) {
        if (p->deadline_ms && now_ms >= p->deadline_ms &&
            !(p->conn && conn_is_progressing(p->conn)))
            give_up(p);
        any |= p->deadline_ms != 0;
    }
    if (!any)
        uv_timer_stop(t);
}

static void set_deadline(struct peer *p)
{
    struct net *n = p->net;
    p->deadline_ms = uv_now(n->loop) + n->config.connect_timeout_ms;
    if (!uv_is_active((uv_handle_t *)&n->dialling))
        uv_timer_start(&n->dialling, on_dial_check, PEER_DIAL_CHECK_MS, PEER_DIAL_CHECK_MS);
}

/* Begins to connect to one address. False: not even that, errno says why. */
static bool connect_to(struct peer *p, const struct address *a)
{
    int fd = socket(a->at.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;
    conn_set_options(fd, CONN_DIALLED);
    if (connect(fd, (const struct sockaddr *)&a->at, a->size) < 0 && errno != EINPROGRESS) {
        int saved = errno;
        close(fd);
        errno = saved;
        return false;
    }
    struct conn *c = conn_new(p->net, fd, CONN_DIALLED, p->node);
    errno = ENOMEM;
    if (!c)
        return false;
    c->connecting = true;
    c->peer = p;
    p->conn = c;
    set_deadline(p);
    conn_arm(c);
    return true;
}

static void try_next(struct peer *p, const char *why)
{
    while (p->tried < p->found.n) {
        p->dialled = p->found.v[p->tried++];
        if (connect_to(p, &p->dialled))
            return;
        why = strerror(errno);
    }
    lose(p, why);
}

/* Writes wait for this connection, so an address that the name no longer has gets little more time.
 * It is tried again after the others, because the resolver may be out of date. */
static void hurry_to_new_addresses(struct peer *p)
{
    uint64_t soon_ms = uv_now(p->net->loop) + PEER_FORMER_ADDRESS_MS;
    if (!p->conn || p->open || addresses_find(&p->found, &p->dialled) < p->found.n)
        return;
    p->tried = 0;
    if (p->found.n < ADDRESSES_MAX)
        p->found.v[p->found.n++] = p->dialled;
    if (p->conn->connecting && soon_ms < p->deadline_ms)
        p->deadline_ms = soon_ms;
}

/* The last answer stays when there is no new one. */
static void take_answer(struct peer *p)
{
    struct addresses before = p->found;
    struct err err;
    bool waits = !before.n && !p->conn && p->deadline_ms;
    int rc = address_search_take(p->search, &p->found, &err);
    p->search = NULL;
    if (!rc && before.n)
        addresses_prefer(&p->found, &before.v[0]);
    if (waits)
        try_next(p, rc ? err.msg : "no address");
    else if (!rc)
        hurry_to_new_addresses(p);
}

static void on_searched(uv_async_t *h)
{
    struct net *n = h->data;
    for (struct peer *p = n->peers; p; p = p->next)
        if (p->search && address_search_ended(p->search))
            take_answer(p);
}

static void on_answer(void *arg)
{
    struct net *n = arg;
    uv_async_send(&n->searched);
}

void peer_init(struct net *n)
{
    uv_timer_init(n->loop, &n->dialling);
    uv_async_init(n->loop, &n->searched, on_searched);
    n->dialling.data = n->searched.data = n;
}

/* The last answer is dialled while the next one is on its way: a resolver may take many seconds. */
static void dial(struct peer *p)
{
    struct net *n = p->net;
    n->stats.peer_dials++;
    p->tried = 0;
    set_deadline(p);
    if (!p->search && uv_now(n->loop) >= p->search_at_ms) {
        p->search_at_ms = uv_now(n->loop) + PEER_SEARCH_MS;
        p->search = address_search_start(p->host, p->port, on_answer, n);
    }
    if (p->found.n || address_recall(p->host, p->port, &p->found))
        try_next(p, "no address");
}

/* ---- What the connection tells ---- */

void peer_connected(struct conn *c)
{
    if (!c->net->config.tls) {
        peer_proven(c);
        return;
    }
    c->peer->deadline_ms =
        uv_now(c->net->loop) + ((uint64_t)c->net->config.handshake_timeout_ms << c->peer->stalls);
    conn_prove(c, NULL);
}

void peer_proven(struct conn *c)
{
    struct peer *p = c->peer;
    p->deadline_ms = 0;
    p->open = true;
    p->net->stats.peer_open++;
    addresses_prefer(&p->found, &p->dialled);
    log_event(p->unreachable ? LOG_INFO : LOG_DEBUG, "runtime", "connected to node",
              LOG_I("peer", p->node), LOG_T("host", p->host), LOG_I("port", p->port));
    p->unreachable = false;
    for (uint32_t i = 0; i < p->waiting_n; i++)
        conn_push(c, p->waiting[i]);
    p->waiting_n = 0; /* moved */
    drop_waiting(p);
    conn_mark(c);
    conn_arm(c);
}

void peer_conn_gone(struct conn *c)
{
    struct peer *p = c->peer;
    const char *why = c->why ? c->why : "closed by the other side";
    c->peer = NULL;
    p->conn = NULL;
    if (p->open)
        lose(p, why);
    else
        try_next(p, why);
}

void peer_receiving(const struct conn *c)
{
    const struct net_handler *h = &c->net->handler;
    if (c->peer && h->receiving)
        h->receiving(h->arg, c->node);
}

bool peer_answered(struct conn *c)
{
    if (!c->peer || !c->peer->unanswered)
        return false;
    c->peer->unanswered--;
    return true;
}

void peer_tell_lost(struct net *n)
{
    for (struct peer *p = n->peers; p; p = p->next) {
        if (!p->lost && !p->dropped)
            continue;
        p->lost = p->dropped = false;
        n->handler.peer_closed(n->handler.arg, p->node);
    }
}

/* ---- What the broker wants ---- */

static void forget_search(struct peer *p)
{
    if (p->search)
        address_search_drop(p->search);
    p->search = NULL;
}

/* Of a node that is not spoken to any more. */
static void forget_idle(struct net *n)
{
    struct peer **at = &n->peers;
    while (*at && (in_use(*at) || (*at)->lost || (*at)->dropped))
        at = &(*at)->next;
    struct peer *p = *at;
    ASSERT(p); /* a cluster has fewer nodes */
    *at = p->next;
    forget_search(p);
    mem_free(p);
    n->peers_n--;
}

static struct peer *find_or_make(struct net *n, int32_t node)
{
    for (struct peer *p = n->peers; p; p = p->next) {
        if (p->node != node)
            continue;
        if (p->conn && p->conn->dead) /* in this turn */
            peer_conn_gone(p->conn);
        return p;
    }
    if (n->peers_n >= PEERS_MAX)
        forget_idle(n);
    struct peer *p = MEM_NEW(struct peer);
    p->net = n;
    p->node = node;
    p->next = n->peers;
    n->peers = p;
    n->peers_n++;
    return p;
}

/* False: the request must be given up, with the ones before it. */
static bool set_address(struct peer *p, struct slice host, int port)
{
    if (p->port == port && slice_eq(slice_str(p->host), host))
        return true;
    bool lost = p->unanswered > 0;
    if (lost)
        lose(p, "its address has changed");
    else
        reset(p);
    forget_search(p);
    p->port = 0;
    if (host.n >= sizeof p->host) {
        lose(p, "the name of its host is too long");
        return false;
    }
    memcpy(p->host, host.p, host.n);
    p->host[host.n] = 0;
    p->port = port;
    p->search_at_ms = address_number(p->host, port, &p->found) ? UINT64_MAX : 0;
    return !lost;
}

static bool wait_or_send(struct peer *p, const struct send_part *part, size_t parts_n,
                         bool answered)
{
    if (!p->open && p->waiting_n + parts_n > PEER_WAITING_PARTS)
        return false;
    if (!p->open && !p->waiting)
        p->waiting = mem_alloc(PEER_WAITING_PARTS * sizeof *p->waiting);
    for (size_t i = 0; i < parts_n; i++) {
        ASSERT(part[i].buf);
        struct out_part o = {.buf = part[i].buf, .p = part[i].bytes.p, .n = part[i].bytes.n};
        if (p->open)
            conn_push(p->conn, o);
        else
            p->waiting[p->waiting_n++] = o;
    }
    if (p->open)
        conn_mark(p->conn);
    p->unanswered += answered;
    return true;
}

void net_peer_send(struct net *n, int32_t node, struct slice host, int port,
                   const struct send_part *part, size_t parts_n, bool answered)
{
    struct peer *p = find_or_make(n, node);
    if (!n->halted && !p->lost && set_address(p, host, port)) {
        p->dropped = false;
        if (wait_or_send(p, part, parts_n, answered)) {
            if (!in_use(p))
                dial(p);
            return;
        }
        lose(p, "too much data is queued for it");
    }
    for (size_t i = 0; i < parts_n; i++)
        buf_unref(part[i].buf);
}

void net_peer_close(struct net *n, int32_t node, const char *why)
{
    struct peer *p = find_or_make(n, node);
    if (!in_use(p))
        return;
    log_event(LOG_DEBUG, "runtime", "leaving node", LOG_I("peer", node), LOG_T("why", why));
    p->dropped = true;
    if (n->halted || !p->conn || !p->conn->proving) {
        reset(p);
        return;
    }
    /* Nothing was sent yet. Beginning the handshake anew would add to the load that delays it. */
    p->unanswered = 0;
    drop_waiting(p);
}

void peer_free_all(struct net *n)
{
    while (n->peers) {
        struct peer *p = n->peers;
        n->peers = p->next;
        reset(p);
        forget_search(p);
        mem_free(p);
    }
    n->peers_n = 0;
}
