/* The net as the runtime sees it: the calls of the data thread, and its turn. */
#include "disk/limits.h"
#include "net/limits.h"
#include "net/split.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "threads/thread.h"

#include <fcntl.h>

uint64_t net_adopt(struct net *n, int fd, struct filter *filter, struct slice peer,
                   const struct broker_visitor *visitor)
{
    if (!visitor->beyond_limit && listen_is_full(n, CONN_CLIENT)) {
        listen_refuse(n, CONN_CLIENT, fd);
        filter_free(filter);
        return 0;
    }
    if (visitor->caller && visitor->backs_up)
        conn_set_distant_options(fd);
    else if (visitor->caller)
        conn_set_options(fd, CONN_CLIENT);
    struct conn *c = conn_new(n, fd, CONN_CLIENT, PEER_CLIENT);
    if (!c) {
        filter_free(filter);
        return 0;
    }
    if (filter) {
        c->filtered = filtered_new(filter, fd);
        c->filtered->has_certificate = visitor->principal.n > 0;
        c->again = true; /* its first bytes have been read already */
        conn_mark(c);
    }
    conn_greet(c, peer, visitor);
    return c->id;
}

void net_admit(struct net *n, uint64_t conn)
{
    struct conn *c = conn_find(n, conn);
    if (c)
        c->login = false;
}

void net_new(struct net **out, uv_loop_t *loop, const struct net_config *config,
             const struct net_handler *handler)
{
    ASSERT(config->max_connections < NET_CONNECTIONS_MAX);
    struct net *n = loop_new(loop, config, MEM_NEW(struct net_times));
    if (!config->connect_timeout_ms)
        n->config.connect_timeout_ms = PEER_CONNECT_MS;
    if (!config->handshake_timeout_ms)
        n->config.handshake_timeout_ms = NET_PROOF_MS;
    n->handler = *handler;
    listen_init(&n->clients, n, CONN_CLIENT, "Kafka clients");
    listen_init(&n->replicas, n, CONN_REPLICA, "other nodes");
    n->replicas_max = address_doors_share(NET_REPLICAS_MAX);
    fdcache_init(&n->files, config->dir_fd, O_RDONLY, FDCACHE_READ_MAX);
    n->files.random = true;
    peer_init(n);
    lane_init(n);
    dispatch_init(n);
    *out = n;
}

static struct out_part part_from(struct net *n, const struct send_part *p)
{
    if (p->buf)
        return (struct out_part){.buf = p->buf, .p = p->bytes.p, .n = p->bytes.n};
    struct fdcache_file *file = fdcache_get(&n->files, p->range.path, p->range.segment);
    return (struct out_part){.file = file, .position = p->range.position, .n = p->range.size_bytes};
}

/* A network thread cannot search the log's tail, so the range is divided into the pieces that are
 * there, each with a reference to its buffer, and the gaps between them. */
static void push_with_tail(struct conn *c, struct out_part o)
{
    const struct net_handler *h = &c->net->handler;
    while (o.n) {
        struct buf_slice piece = h->tail_ref(h->arg, o.file, o.position, o.n);
        o.n -= piece.bytes.n;
        conn_push(c, (struct out_part){.buf = piece.buf,
                                       .file = o.n ? fdcache_ref(o.file) : o.file,
                                       .p = piece.bytes.p,
                                       .position = o.position,
                                       .tail_until_ms = uv_now(c->net->loop) + NET_TAIL_MS,
                                       .n = piece.bytes.n});
        o.position += piece.bytes.n;
    }
}

void net_send(struct net *n, uint64_t conn, const struct send_part *part, size_t parts_n)
{
    struct conn *c = conn_find(n, conn);
    for (size_t i = 0; i < parts_n; i++) {
        if (!c || c->dead || c->closing) {
            buf_unref(part[i].buf);
            continue;
        }
        struct out_part o = part_from(n, &part[i]);
        if (o.file && o.n && n->threads && n->handler.tail_ref)
            push_with_tail(c, o);
        else if (o.buf || o.file)
            conn_push(c, o);
        else
            conn_kill(c, "file of a range cannot be opened");
    }
    if (c && !c->dead)
        conn_mark(c);
}

void net_close_readers(struct net *n, const char *path, uint64_t below)
{
    loop_close_readers(n, path, below);
    dispatch_close_readers(n, path, below);
}

void net_close(struct net *n, uint64_t conn, const char *why)
{
    struct conn *c = conn_find(n, conn);
    if (!c)
        return;
    c->closing = true;
    log_event(LOG_DEBUG, "runtime", "closing connection", LOG_I("conn", conn), LOG_T("why", why));
    conn_mark(c);
}

void net_refuse(struct net *n, uint64_t conn)
{
    struct conn *c = conn_find(n, conn);
    if (!c)
        return;
    n->stats.refused++;
    conn_kill(c, NULL);
}

void net_charge(struct net *n, uint64_t conn, uint64_t took_ns, size_t size, size_t signed_n)
{
    struct conn *c = conn_find(n, conn);
    uint64_t free_ns = fair_judged_free_ns(size, signed_n);
    if (c && took_ns > free_ns)
        lane_charge(c, took_ns - free_ns, 0, FAIR_PRODUCE);
}

void net_resume(struct net *n, uint64_t conn)
{
    struct conn *c = conn_find(n, conn);
    if (c && !c->dead)
        conn_mark(c);
}

void net_close_files(struct net *n)
{
    fdcache_clear(&n->files);
}

void net_warmed(struct net *n, uint64_t conn)
{
    struct conn *c = conn_find(n, conn);
    if (!c)
        return;
    if (c->half == HALF_ADMISSION) {
        c->cold_ns = 0; /* the socket half keeps it, and states it with each range */
        split_mail(c, MAIL_WARMED);
    } else {
        loop_warmed(c);
    }
}

bool net_is_node(const struct net *n, uint64_t conn)
{
    const struct conn *c = conn_find(n, conn);
    return c && c->kind != CONN_CLIENT;
}

uint64_t net_cold_since_ns(const struct net *n, uint64_t conn)
{
    const struct conn *c = conn_find(n, conn);
    return c ? c->cold_ns : 0;
}

static void rearm_all(struct net *n)
{
    listen_pause(&n->clients, n->paused || n->halted);
    for (size_t i = 0; i < n->further_n; i++)
        listen_pause(&n->further[i], n->paused || n->halted);
    listen_pause(&n->replicas, n->halted);
    loop_rearm(n);
    dispatch_broadcast(n, n->halted ? MAIL_HALT : n->paused ? MAIL_PAUSE : MAIL_UNPAUSE);
}

void net_pause(struct net *n, bool paused)
{
    if (n->paused == paused)
        return;
    n->paused = paused;
    rearm_all(n);
}

void net_halt(struct net *n)
{
    n->halted = true;
    for (struct peer *p = n->peers; p; p = p->next)
        net_peer_close(n, p->node, "this node is stopping");
    net_pause(n, true);
    rearm_all(n);
}

void net_budget_returned(struct net *n)
{
    loop_resume_stalled(n);
    dispatch_broadcast(n, MAIL_BUDGET);
}

static void serve_with_threads(struct conn *c)
{
    if (c->half == HALF_BOTH)
        dispatch_split(c);
    if (c->half == HALF_BOTH)
        loop_serve(c);
    else
        admission_turn(c);
}

bool net_turn(struct net *n, bool looked)
{
    lane_note_cpu(n);
    if (looked && n->threads) {
        dispatch_receive(n);
        admission_round(n);
    }
    if (looked)
        fair_begin_slice(&n->fair, thread_clock_ns());
    aside_serve(n);
    loop_turn(n, n->threads ? serve_with_threads : loop_serve);
    size_t closed = n->closed_n;
    for (size_t i = 0; i < closed; i++)
        n->handler.closed(n->handler.arg, n->closed[i]);
    ASSERT(n->closed_n == closed);
    n->closed_n = 0;
    peer_tell_lost(n);
    return n->dirty != NULL;
}

bool net_has_waiting(const struct net *n)
{
    return !n->halted && aside_is_waiting(n); /* halted: they are not served any more */
}

void net_shutdown(struct net *n)
{
    net_stop_listening(n);
    peer_free_all(n);
    loop_kill_all(n);
    while (net_turn(n, false))
        ;
    dispatch_stop(n);
    loop_close_timers(n);
    uv_close((uv_handle_t *)&n->dialling, NULL);
    uv_close((uv_handle_t *)&n->searched, NULL);
    uv_close((uv_handle_t *)&n->lane_timer, NULL);
    uv_close((uv_handle_t *)&n->rare_timer, NULL);
    uv_close((uv_handle_t *)&n->clients.again, NULL);
    for (size_t i = 0; i < n->further_n; i++)
        uv_close((uv_handle_t *)&n->further[i].again, NULL);
    uv_close((uv_handle_t *)&n->replicas.again, NULL);
}

void net_free(struct net *n)
{
    ASSERT(n->stats.open == 0);
    fdcache_free(&n->files);
    dispatch_free(n);
    mem_free(n->closed);
    mem_free(n->times);
    loop_free(n);
}
