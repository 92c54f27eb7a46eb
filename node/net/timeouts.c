/* Closes connections that are too slow, idle, or hold memory for which others wait. */
#include "net/split.h"

#include "base/log.h"

#include <sys/socket.h>

enum {
    DRAIN_MS = 1000, /* how long input is thrown away after our side was shut */
    RETRY_MS = 100,  /* a resumed connection has found out by then whether there is memory */
    ALL_SWEPT_MS = SWEEP_MS * 3 / 2, /* every thread has swept within this time */
    RELIEF_MS = SWEEP_MS * 9 / 10,   /* between dropped frames, of all threads together */
};

static struct net_pressure *own_pressure(const struct net *n)
{
    return &n->threads->pressure[n->self ? n->self - n->threads->thread : CORES_LOOPS_MAX];
}

/* A time is shared, not the number, which is 0 for a moment whenever they try again. */
void timeouts_share_stalled(const struct net *n)
{
    struct net_pressure *own = own_pressure(n);
    uint64_t until_ms = own->stalled_until_ms;
    if (n->stats.stalled && until_ms != UINT64_MAX)
        own->stalled_until_ms = UINT64_MAX;
    else if (!n->stats.stalled && until_ms == UINT64_MAX)
        own->stalled_until_ms = uv_now(n->loop) + RETRY_MS;
}

static bool is_any_stalled(const struct net *n)
{
    for (unsigned i = 0; n->threads && i <= CORES_LOOPS_MAX; i++)
        if (n->threads->pressure[i].stalled_until_ms > uv_now(n->loop))
            return true;
    return n->stats.stalled > 0;
}

/* A consumer under back-pressure leaves its records unread for minutes. They take no memory, since
 * they are sent from the file: it may stay as long as one without requests. Answers in memory are
 * in the way of others, and large ones all the more when they have all the memory that is meant for
 * requests: each connection may leave one, however many are not read from. */
static uint64_t write_patience_ms(const struct conn *c)
{
    const struct net_config *k = &c->net->config;
    uint64_t queued = split_all_unsent_bytes(c->net);
    if (c->kind != CONN_CLIENT)
        return k->write_timeout_ms;
    if (c->out_bytes > NET_OUT_QUEUE_BYTES && queued > 2 * k->max_out_bytes &&
        k->write_timeout_ms > NET_PRESSED_MS)
        return NET_PRESSED_MS;
    bool holds = c->out_bytes > NET_OUT_SMALL_BYTES || (c->out_bytes && queued > k->max_out_bytes);
    return holds || k->idle_timeout_ms < k->write_timeout_ms ? k->write_timeout_ms
                                                             : k->idle_timeout_ms;
}

static const char *write_limit_name(const struct conn *c)
{
    return write_patience_ms(c) > c->net->config.write_timeout_ms ? "idle-timeout"
                                                                  : "write-timeout";
}

static bool is_idle(struct conn *c, uint64_t now_ms)
{
    const struct net_handler *h = &c->net->handler;
    /* A node that has nothing to say stays: the kernel notices when it is gone. */
    if (c->kind != CONN_CLIENT || now_ms - c->active_ms <= c->net->config.idle_timeout_ms)
        return false;
    if (c->half == HALF_SOCKET) { /* only the data thread can ask the handler */
        split_mail(c, MAIL_IDLE);
        return false;
    }
    if (h->pending(h->arg, c->id))
        return false;
    if (!h->in_use || !h->in_use(h->arg, c->id))
        return true;
    c->active_ms = now_ms;
    return false;
}

/* A client cannot complete its request while a quota pauses it. It may keep a large buffer for that
 * time only if the largest request of another client still fits. */
static bool waits_for_quota(struct conn *c)
{
    const struct net *n = c->net;
    if (c->kind != CONN_CLIENT || (!c->frame && !c->head_n))
        return false;
    bool is_paused = c->half == HALF_SOCKET
                         ? c->split->hold == HOLD_FULL && c->split->was_throttled
                         : n->handler.pending(n->handler.arg, c->id) == BROKER_CONN_PAUSED;
    return is_paused && (!c->frame || c->frame->cap <= NET_FRAME_DIRECT_BYTES ||
                         budget_has_large(conn_budget(c), 0, n->config.max_frame_bytes));
}

static const char *overdue(struct conn *c, uint64_t now_ms)
{
    const struct net_config *k = &c->net->config;
    /* A stopping node leaves input unread. Closing such a socket resets the connection, and the
     * client loses the responses that it has not received yet. */
    if (c->draining)
        return !c->net->halted && now_ms - c->active_ms > DRAIN_MS ? "peer does not close" : NULL;
    if (c->proving && c->kind == CONN_REPLICA)
        return now_ms - c->active_ms > conn_proof_timeout_ms(c->net) && !conn_is_progressing(c)
                   ? "the handshake timed out"
                   : NULL;
    if (c->warming)
        return NULL;
    if (c->out_n)
        return now_ms - c->progress_ms > write_patience_ms(c) ? "peer does not read" : NULL;
    if (c->lane)
        return NULL;
    if ((c->half == HALF_SOCKET && split_is_delayed(c)) || waits_for_quota(c)) {
        c->frame_began_ms = now_ms;
        return NULL;
    }
    if (c->frame || c->head_n) {
        uint64_t took_ms = now_ms - c->frame_began_ms;
        if (took_ms <= k->frame_timeout_ms)
            return NULL;
        uint64_t due = (took_ms - k->frame_timeout_ms) * NET_LEAST_RATE_BYTES_PER_S / 1000;
        return (c->frame ? c->frame->n : 0) <= due ? "request arrives too slowly" : NULL;
    }
    return is_idle(c, now_ms) ? "idle" : NULL;
}

/* Others wait for memory that this one has and does not fill. */
static bool stands_still(const struct conn *c, uint64_t now_ms)
{
    uint8_t byte;
    bool holds = c->kind == CONN_CLIENT && c->frame && c->frame->cap > NET_FRAME_DIRECT_BYTES;
    return holds && !c->stalled && !c->held && !c->net->paused &&
           now_ms - c->active_ms > NET_PRESSED_MS && !conn_buffered(c) &&
           recv(c->fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) <= 0;
}

/* A connection that is only idle has not been denied anything. */
static void close_at_limit(struct conn *c, const char *limit, const char *why)
{
    c->net->stats.closed_by_limit++;
    if (c->kind == CONN_CLIENT && limit)
        log_limit("runtime", limit, why, LOG_T("from", c->address));
    conn_kill(c, why);
}

/* Only the thread with the largest frame drops it, and not just after another has freed memory. */
static bool claim_relief(struct net *n, uint64_t size, uint64_t now_ms)
{
    struct net_threads *all = n->threads;
    uint64_t last_ms = all->relieved_ms;
    bool may = now_ms >= last_ms + RELIEF_MS;
    for (unsigned i = 0; i <= CORES_LOOPS_MAX; i++)
        may = may && all->pressure[i].victim_bytes <= size;
    if (may && atomic_compare_exchange_strong(&all->relieved_ms, &last_ms, now_ms))
        return true;
    own_pressure(n)->victim_bytes = size;
    return false;
}

/* Requests that wait for memory may hold all of it themselves: the largest must go, once in each
 * sweep. While other large requests are arriving, they may wait for as long as request-timeout. */
static void make_room(struct net *n, uint64_t now_ms)
{
    struct conn *largest = NULL;
    /* A connection that stands still goes first, whichever thread has it. */
    uint64_t patience_ms = NET_PRESSED_MS + (n->threads ? ALL_SWEPT_MS : 0);
    if (now_ms <= n->times->progress_ms + patience_ms && n->config.frame_timeout_ms > patience_ms)
        patience_ms = n->config.frame_timeout_ms;
    for (uint32_t i = 0; i < n->slots_n; i++) {
        struct conn *c = n->slot[i];
        if (!c || c->dead || c->kind != CONN_CLIENT || !c->stalled || !c->frame)
            continue;
        if (now_ms - c->stalled_ms > patience_ms && (!largest || c->frame->n > largest->frame->n))
            largest = c;
    }
    if (largest && (!n->threads || claim_relief(n, largest->frame->n, now_ms)))
        close_at_limit(largest, "memory", "other connections are waiting for memory");
}

void timeouts_relieve_memory(struct net *n, uint64_t now_ms)
{
    if (n->threads)
        own_pressure(n)->victim_bytes = 0;
    if (!is_any_stalled(n))
        return;
    bool has_freed = false;
    for (uint32_t i = 0; i < n->slots_n; i++) {
        struct conn *c = n->slot[i];
        if (c && !c->dead && stands_still(c, now_ms)) {
            close_at_limit(c, "memory", "stalled while other connections are waiting for memory");
            has_freed = true;
        }
    }
    if (!has_freed)
        make_room(n, now_ms);
    else if (n->threads)
        n->threads->relieved_ms = now_ms;
}

void timeouts_close_if_idle(struct conn *c)
{
    if (!c->lane && !c->split->n && !c->out_n && is_idle(c, uv_now(c->net->loop)))
        close_at_limit(c, NULL, "idle");
}

/* A slow reader must not keep the log's tail in memory. It continues from the file. */
static void release_tail(struct conn *c, uint64_t now_ms)
{
    for (uint32_t i = 0; i < c->out_n; i++) {
        struct out_part *o = conn_out(c, i);
        if (o->file && o->buf && now_ms >= o->tail_until_ms) {
            buf_unref(o->buf);
            o->buf = NULL;
        }
    }
}

void timeouts_sweep(struct net *n, uint64_t now_ms)
{
    for (uint32_t i = 0; i < n->slots_n; i++) {
        struct conn *c = n->slot[i];
        if (!c || c->dead)
            continue;
        if (c->half == HALF_ADMISSION) {
            if (c->split->hold != HOLD_NONE) /* its turn applies NET_HANGUP_MS */
                conn_mark(c);
            continue;
        }
        if (c->half == HALF_BOTH && c->hung_up && now_ms - c->active_ms > NET_HANGUP_MS &&
            conn_overfull(c, 2)) {
            conn_kill(c, NULL);
            continue;
        }
        if (n->threads)
            release_tail(c, now_ms);
        const char *why = overdue(c, now_ms);
        const char *limit = c->frame || c->head_n ? "request-timeout" : NULL;
        if (why)
            close_at_limit(c, c->out_n ? write_limit_name(c) : limit, why);
    }
}
