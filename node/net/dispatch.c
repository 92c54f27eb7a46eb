/* The network threads as the data thread uses them: it gives them connections, exchanges messages
 * with them, and combines their reports. */
#include "net/split.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"

static void log_no_thread(void)
{
    log_event(LOG_WARN, "runtime", "a network thread cannot be started",
              LOG_T("why", "the process has too many open files or threads"));
}

void dispatch_init(struct net *n)
{
    ASSERT(n->config.threads <= CORES_LOOPS_MAX);
    if (!n->config.threads)
        return;
    n->threads = MEM_NEW(struct net_threads);
    if (mailbox_init(&n->threads->mailbox, n->loop))
        return;
    log_no_thread();
    mem_free(n->threads);
    n->threads = NULL;
    n->config.threads = 0;
}

/* The next thread that has been started. after NULL: the first. */
static struct net_thread *next_thread(const struct net *n, const struct net_thread *after)
{
    for (size_t i = after ? (size_t)(after - n->threads->thread) + 1 : 0; i < n->config.threads;
         i++)
        if (n->threads->thread[i].started)
            return &n->threads->thread[i];
    return NULL;
}

/* ---- Splitting ---- */

static uint32_t *load_of(struct net_thread *t, enum conn_kind kind)
{
    return kind == CONN_CLIENT ? &t->clients : &t->nodes;
}

/* The thread with the fewest connections of the kind, or NULL. Clients and nodes fill the threads
 * from opposite ends. */
static struct net_thread *choose_thread(struct net *n, enum conn_kind kind)
{
    struct net_threads *all = n->threads;
    struct net_thread *best = NULL;
    bool may_start = uv_now(n->loop) >= all->retry_ms;
    for (unsigned i = 0; i < n->config.threads; i++) {
        struct net_thread *t = &all->thread[kind == CONN_CLIENT ? i : n->config.threads - 1 - i];
        if ((t->started || may_start) && (!best || *load_of(t, kind) < *load_of(best, kind)))
            best = t;
    }
    if (!best || best->started || net_thread_start(n, (unsigned)(best - all->thread)))
        return best;
    log_no_thread();
    all->retry_ms = uv_now(n->loop) + NET_THREAD_RETRY_MS;
    return NULL;
}

/* From now on, its kind, its ID and the limit on its frames do not change. */
static bool is_established(const struct conn *c)
{
    if (c->kind == CONN_DIALLED)
        return c->peer && c->peer->open;
    return c->kind == CONN_CLIENT ? !c->login : c->requested;
}

/* Takes the unfinished input. The output follows as messages. */
static struct conn *new_socket_half(struct conn *c)
{
    struct conn *s = MEM_NEW(struct conn);
    *s = (struct conn){.half = HALF_SOCKET,
                       .split = c->split,
                       .kind = c->kind,
                       .node = c->node,
                       .id = c->id,
                       .fd = c->fd,
                       .tls = c->tls,
                       .filtered = c->filtered,
                       .head_n = c->head_n,
                       .frame = c->frame,
                       .frame_bytes = c->frame_bytes,
                       .frame_began_ms = c->frame_began_ms,
                       .frame_ended_ms = c->frame_ended_ms,
                       .rest = c->rest,
                       .rest_at = c->rest_at,
                       .chunk_bytes = c->chunk_bytes,
                       .active_ms = c->active_ms,
                       .cold_ns = c->cold_ns};
    memcpy(s->head, c->head, sizeof s->head);
    memcpy(s->address, c->address, sizeof s->address);
    c->frame = c->rest = NULL;
    c->head_n = 0;
    return s;
}

void dispatch_split(struct conn *c)
{
    if (!is_established(c) || c->lane || c->stalled || c->warming || c->closing || c->net->halted)
        return;
    struct net_thread *t = choose_thread(c->net, c->kind);
    if (!t)
        return;
    ++*load_of(t, c->kind);
    uv_poll_stop(&c->poll);
    c->half = HALF_ADMISSION;
    c->split = MEM_NEW(struct split);
    c->split->thread = t;
    c->split->taken_ms = uv_now(c->net->loop);
    split_mail(c, MAIL_ADOPT)->socket_half = new_socket_half(c);
}

/* ---- Messages from the threads ---- */

static void note_ended(struct conn *c, const char *why)
{
    struct split *s = c->split;
    s->ended = c->hung_up = c->at_eof = true;
    --*load_of(s->thread, c->kind);
    split_count_unsent(c, -(int64_t)s->unsent_bytes);
    if (s->abandoned) {
        loop_bury(c);
    } else if (!c->dead) {
        c->why = why;
        conn_mark(c);
    }
}

static void receive_for_conn(struct conn *c, const struct mail *m)
{
    const struct net_handler *h = &c->net->handler;
    const struct out_part *o = &m->part;
    switch (m->kind) {
    case MAIL_ARRIVAL:
        admission_push(c, m->arrival);
        break;
    case MAIL_WARM:
        c->cold_ns = m->cold_ns;
        h->warm(h->arg, c->id, o->file->path, o->position, o->n);
        break;
    case MAIL_FOLLOW:
        if (h->follow)
            h->follow(h->arg, o->file->path, o->position, o->n);
        break;
    case MAIL_IDLE:
        timeouts_close_if_idle(c);
        break;
    case MAIL_RECEIVING:
        peer_receiving(c);
        break;
    case MAIL_HANGUP:
    case MAIL_EOF:
        loop_note_hangup(c);
        c->at_eof |= m->kind == MAIL_EOF;
        break;
    default:
        ASSERT(m->kind == MAIL_WRITTEN);
    }
    conn_mark(c);
}

void dispatch_receive(struct net *n)
{
    const struct mail_list *mail = mailbox_take(&n->threads->mailbox);
    for (size_t i = 0; i < mail->n; i++) {
        const struct mail *m = &mail->v[i];
        struct conn *c = conn_find(n, m->conn);
        if (m->kind == MAIL_ENDED)
            note_ended(n->slot[conn_slot(m->conn)], m->why);
        else if (m->kind == MAIL_READERS_CLOSED)
            n->threads->unconfirmed--;
        else if (c)
            receive_for_conn(c, m);
        else if (m->kind == MAIL_ARRIVAL)
            arrival_release(m->arrival);
        out_part_release(&m->part);
    }
}

/* ---- Messages to the threads ---- */

void dispatch_broadcast(struct net *n, enum mail_kind kind)
{
    for (struct net_thread *t = next_thread(n, NULL); t; t = next_thread(n, t))
        mail_add(&t->down, kind, 0);
}

void dispatch_close_readers(struct net *n, const char *path, uint64_t below)
{
    for (struct net_thread *t = next_thread(n, NULL); t; t = next_thread(n, t)) {
        mail_add(&t->down, MAIL_CLOSE_READERS, 0)->part =
            (struct out_part){.buf = buf_from(path, strlen(path) + 1), .position = below};
        n->threads->unconfirmed++;
    }
}

bool net_readers_closed(const struct net *n)
{
    return !n->threads || !n->threads->unconfirmed;
}

/* Makes at most one system call: the thread that it wakes will wake the others. */
static void post_all(struct net *n)
{
    struct net_threads *all = n->threads;
    unsigned posted = 0;
    for (unsigned i = 0; i < n->config.threads; i++) {
        struct net_thread *t = &all->thread[i];
        if (!t->down.n)
            continue;
        t->posted += t->down.n;
        mailbox_post(&t->mailbox, &t->down);
        posted |= 1U << i;
    }
    if (posted & (posted - 1))
        all->to_wake |= posted;
    for (unsigned i = n->config.threads; i--;) /* those of nodes first */
        if ((posted >> i & 1) && mailbox_wake(&all->thread[i].mailbox))
            break;
}

bool net_flush(struct net *n)
{
    struct net_threads *all = n->threads;
    if (!all)
        return false;
    bool is_idle = n->handler.idle && n->handler.idle(n->handler.arg);
    if (all->disk_is_idle != is_idle)
        all->disk_is_idle = is_idle;
    timeouts_share_stalled(n);
    post_all(n);
    return all->ready_n || n->dirty || !mailbox_sleep(&all->mailbox);
}

/* ---- Reports ---- */

static struct net_report report_of(struct net_thread *t)
{
    pthread_mutex_lock(&t->mailbox.lock);
    struct net_report report = t->report;
    pthread_mutex_unlock(&t->mailbox.lock);
    return report;
}

bool net_drained(const struct net *n)
{
    for (struct net_thread *t = next_thread(n, NULL); t; t = next_thread(n, t)) {
        struct net_report report = report_of(t);
        if (t->down.n || report.received != t->posted || !report.is_drained)
            return false;
    }
    return n->queued_parts == 0;
}

const struct net_stats *net_stats(const struct net *n)
{
    if (!n->threads)
        return &n->stats;
    struct net_stats *total = &n->threads->total;
    *total = n->stats;
    total->queued_bytes = split_all_unsent_bytes(n);
    for (struct net_thread *t = next_thread(n, NULL); t; t = next_thread(n, t)) {
        struct net_stats s = report_of(t).stats;
        total->closed_by_limit += s.closed_by_limit;
        total->in_bytes += s.in_bytes;
        total->out_bytes += s.out_bytes;
        total->file_bytes += s.file_bytes;
        total->warmed_bytes += s.warmed_bytes;
        total->stalled += s.stalled;
        total->replica_in_bytes += s.replica_in_bytes;
        total->replica_out_bytes += s.replica_out_bytes;
    }
    return total;
}

uint64_t net_busy_since_ns(const struct net *n)
{
    uint64_t oldest_ns = 0;
    for (unsigned i = 0; i < n->config.threads; i++) {
        uint64_t since_ns = n->threads->thread[i].busy_ns;
        if (since_ns && (!oldest_ns || since_ns < oldest_ns))
            oldest_ns = since_ns;
    }
    return oldest_ns;
}

/* ---- The end ---- */

void net_stop_threads(struct net *n)
{
    if (!n->threads || n->threads->stopped)
        return;
    n->threads->stopped = true;
    dispatch_broadcast(n, MAIL_STOP);
    post_all(n);
    for (struct net_thread *t = next_thread(n, NULL); t; t = next_thread(n, t)) {
        mailbox_wake(&t->mailbox);
        pthread_join(t->id, NULL);
    }
}

void dispatch_stop(struct net *n)
{
    if (!n->threads)
        return;
    net_stop_threads(n);
    dispatch_receive(n);
    uv_close((uv_handle_t *)&n->threads->mailbox.poll, NULL);
}

void dispatch_free(struct net *n)
{
    if (!n->threads)
        return;
    ASSERT(n->threads->unsent_bytes == 0);
    for (struct net_thread *t = next_thread(n, NULL); t; t = next_thread(n, t))
        net_thread_free(t);
    mailbox_free(&n->threads->mailbox);
    mem_free(n->threads->ready);
    mem_free(n->threads);
}
