/* A network thread: a loop of socket halves, directed by the data thread's messages. */
#include "net/split.h"

#include "base/check.h"
#include "base/mem.h"
#include "threads/thread.h"

#include <stdio.h>

static void adopt_half(struct net *n, struct conn *c)
{
    if (conn_attach(n, c)) {
        c->again = true; /* input may have been read already */
        conn_mark(c);
        return;
    }
    split_mail(c, MAIL_ENDED)->why = "the socket cannot be polled";
    buf_unref(c->frame);
    buf_unref(c->rest);
    mem_free(c);
}

static void obey_for_conn(struct conn *c, const struct mail *m)
{
    switch (m->kind) {
    case MAIL_SEND:
        conn_push(c, m->part);
        break;
    case MAIL_CLOSE:
        c->closing = true;
        c->held = c->at_eof = false; /* draining needs no credit, and finds the end again */
        break;
    case MAIL_KILL:
        if (c->at_eof) /* a client that has shut down only its own side still reads */
            conn_write(c);
        conn_kill(c, NULL);
        break;
    case MAIL_WARMED:
        loop_warmed(c);
        break;
    default:
        ASSERT(m->kind == MAIL_CREDIT);
    }
    conn_mark(c);
}

static void obey(struct net_thread *t, const struct mail *m)
{
    struct net *n = t->net;
    struct conn *c = conn_find(n, m->conn);
    if (c) {
        obey_for_conn(c, m);
        return;
    }
    switch (m->kind) {
    case MAIL_ADOPT:
        adopt_half(n, m->socket_half);
        break;
    case MAIL_CLOSE_READERS:
        loop_close_readers(n, (const char *)m->part.buf->data, m->part.position);
        mail_add(&t->up, MAIL_READERS_CLOSED, 0);
        break;
    case MAIL_BUDGET:
        loop_resume_stalled(n);
        break;
    case MAIL_PAUSE:
    case MAIL_UNPAUSE:
    case MAIL_HALT:
        n->paused = m->kind != MAIL_UNPAUSE;
        n->halted |= m->kind == MAIL_HALT;
        loop_rearm(n);
        break;
    case MAIL_STOP:
        t->stopping = true;
        loop_kill_all(n);
        break;
    default: /* its connection has ended */
        break;
    }
    out_part_release(&m->part);
}

/* The data thread wakes only one thread in a turn, which wakes the others before it does anything
 * that can take long. */
static void begin_work(struct net_thread *t)
{
    struct net_threads *all = t->net->threads;
    if (t->busy_ns)
        return;
    t->busy_ns = thread_clock_ns();
    t->mailbox.asleep = false;
    unsigned others = all->to_wake ? atomic_exchange(&all->to_wake, 0) : 0;
    for (unsigned i = 0; others >> i; i++)
        if (others >> i & 1)
            mailbox_wake(&all->thread[i].mailbox);
}

static void on_socket(uv_poll_t *h, int status, int events)
{
    begin_work(h->loop->data);
    loop_on_poll(h, status, events);
}

static void report_and_post(struct net_thread *t)
{
    struct net *n = t->net;
    struct net_report now = {n->stats, t->received, n->queued_parts == 0};
    if (n->halted && now.is_drained &&
        (!t->report.is_drained || t->report.received != now.received))
        mail_add(&t->up, MAIL_DRAINED, 0);
    pthread_mutex_lock(&t->mailbox.lock);
    t->report = now;
    pthread_mutex_unlock(&t->mailbox.lock);
    timeouts_share_stalled(n);
    if (t->up.n) {
        mailbox_post(&n->threads->mailbox, &t->up);
        mailbox_wake(&n->threads->mailbox);
    }
}

static void close_handles(struct net_thread *t)
{
    loop_close_timers(t->net);
    uv_close((uv_handle_t *)&t->mailbox.poll, NULL);
    uv_close((uv_handle_t *)&t->prepare, NULL);
    uv_close((uv_handle_t *)&t->check, NULL);
    uv_close((uv_handle_t *)&t->more, NULL);
}

static void after_poll(uv_check_t *h)
{
    struct net_thread *t = h->loop->data;
    begin_work(t);
    if (t->up.n) /* the data thread serves these while this thread writes */
        report_and_post(t);
    const struct mail_list *mail = mailbox_take(&t->mailbox);
    for (size_t i = 0; i < mail->n; i++)
        obey(t, &mail->v[i]);
    t->received += mail->n;
    loop_turn(t->net, loop_serve);
    if (t->stopping) {
        report_and_post(t);
        close_handles(t);
    }
}

static void stay_awake(uv_idle_t *h)
{
    (void)h;
}

static void before_poll(uv_prepare_t *h)
{
    struct net_thread *t = h->loop->data;
    report_and_post(t);
    t->busy_ns = 0;
    if (!t->net->dirty && mailbox_sleep(&t->mailbox))
        uv_idle_stop(&t->more);
    else
        uv_idle_start(&t->more, stay_awake);
}

static void *run_thread(void *arg)
{
    struct net_thread *t = arg;
    uv_run(&t->loop, UV_RUN_DEFAULT);
    t->busy_ns = 0;
    return NULL;
}

bool net_thread_start(struct net *n, unsigned index)
{
    struct net_thread *t = &n->threads->thread[index];
    if (uv_loop_init(&t->loop))
        return false;
    if (!mailbox_init(&t->mailbox, &t->loop)) {
        uv_loop_close(&t->loop);
        return false;
    }
    t->loop.data = t;
    t->net = loop_new(&t->loop, &n->config, n->times);
    t->net->on_ready = on_socket;
    t->net->threads = n->threads;
    t->net->self = t;
    t->net->paused = n->paused;
    uv_prepare_init(&t->loop, &t->prepare);
    uv_check_init(&t->loop, &t->check);
    uv_idle_init(&t->loop, &t->more);
    uv_prepare_start(&t->prepare, before_poll);
    uv_check_start(&t->check, after_poll);
    char name[24];
    (void)snprintf(name, sizeof name, "writ-net-%u", index);
    t->started = thread_start(&t->id, name, run_thread, t, NULL) == 0;
    if (!t->started) {
        close_handles(t);
        uv_run(&t->loop, UV_RUN_DEFAULT);
        net_thread_free(t);
    }
    return t->started;
}

void net_thread_free(struct net_thread *t)
{
    int rc = uv_loop_close(&t->loop);
    ASSERT(rc == 0);
    mailbox_free(&t->mailbox);
    loop_free(t->net);
    mem_free(t->up.v);
    mem_free(t->down.v);
}
