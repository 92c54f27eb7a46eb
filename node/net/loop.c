/* The connections of one loop, on the data thread or a network thread: their events and turns. */
#include "net/split.h"

#include "base/mem.h"
#include "base/random.h"

#include <sys/ioctl.h>
#include <sys/socket.h>

static void finish_connect(struct conn *c)
{
    int error = 0;
    socklen_t n = sizeof error;
    if (getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &error, &n) < 0 || error) {
        conn_kill(c, error ? strerror(error) : "cannot connect");
        return;
    }
    c->connecting = false;
    peer_connected(c);
}

/* TLS may have to write in order to read, and the other way round. */
static void go_on_crossed(struct conn *c)
{
    c->tls->read_wants_write = c->tls->write_wants_read = false;
    conn_write(c);
    if (!c->dead)
        conn_read(c);
    if (c->held)
        conn_mark(c);
}

static const struct broker_visitor nobody; /* nodes */

/* It has shown who it is: whoever dialled may write, whoever came is made known. */
static void proven(struct conn *c)
{
    if (c->kind == CONN_DIALLED) {
        peer_proven(c);
        return;
    }
    char *from = c->from;
    c->from = NULL;
    conn_greet(c, slice_str(from), &nobody);
    mem_free(from);
}

/* Whether requests that have been read wait for their turn. A large request in the heavy lane does
 * not count: it is dropped with its connection. A socket half leaves that decision to the other. */
static bool has_requests_waiting(const struct conn *c)
{
    const struct net *n = c->net;
    if (c->half == HALF_SOCKET)
        return c->held && !c->blocked;
    return c->lane == &n->aside || c->lane == &n->rare ||
           (c->lane == &n->heavy && c->rest && !c->waiting);
}

/* Whether a client that has left may have sent a complete request that has not been read. */
static bool has_requests_unread(const struct conn *c)
{
    int unread = 0;
    if (c->kind != CONN_CLIENT || c->closing || c->waiting)
        return false;
    size_t missing = c->frame ? c->frame_bytes - c->frame->n : 1;
    if (c->filtered) /* the session may hold most of a record */
        missing = missing > TLS_RECORD_BYTES ? missing - TLS_RECORD_BYTES : 1;
    return conn_buffered(c) || (ioctl(c->fd, FIONREAD, &unread) == 0 && (size_t)unread >= missing);
}

void loop_note_hangup(struct conn *c)
{
    const struct net_handler *h = &c->net->handler;
    c->hung_up = true;
    if (c->half == HALF_SOCKET)
        split_mail(c, MAIL_HANGUP);
    else if (h->hung_up)
        h->hung_up(h->arg, c->id);
}

void loop_on_poll(uv_poll_t *h, int status, int events)
{
    struct conn *c = h->data;
    if (c->dead)
        return;
    if (c->connecting) {
        finish_connect(c);
        return;
    }
    if (c->proving) {
        if (conn_prove_on(c))
            proven(c);
        return;
    }
    if (has_requests_waiting(c) && (status < 0 || (events & UV_DISCONNECT))) {
        /* What it has asked for is done all the same: members leave their group and go at once. */
        uv_poll_stop(&c->poll);
        c->armed = 0;
        if (c->half == HALF_SOCKET)
            loop_note_hangup(c);
        return;
    }
    /* UV_DISCONNECT is asked for only while nothing is read: the peer has gone meanwhile. */
    bool has_left = (events & UV_DISCONNECT) && c->armed == UV_DISCONNECT;
    if (status < 0 || (has_left && !has_requests_unread(c))) {
        conn_kill(c, NULL);
        return;
    }
    if (has_left) {
        loop_note_hangup(c);
        conn_arm(c);
        conn_mark(c);
        return;
    }
    if (c->tls && (c->tls->read_wants_write || c->tls->write_wants_read)) {
        go_on_crossed(c);
        return;
    }
    if (events & UV_WRITABLE)
        conn_write(c);
    if (c->held) /* what is unsent has become less: the turn looks whether to read on */
        conn_mark(c);
    if ((events & UV_READABLE) && !c->dead)
        conn_read(c);
}

void loop_close_readers(struct net *n, const char *path, uint64_t below)
{
    for (uint32_t i = 0; i < n->slots_n; i++) {
        struct conn *c = n->slot[i];
        for (uint32_t k = 0; c && !c->dead && k < c->out_n; k++) {
            const struct out_part *o = conn_out(c, k);
            if (o->file && o->position < below && !strcmp(o->file->path, path))
                conn_kill(c, "the records being sent were deleted");
        }
    }
}

/* Those that resume first get the memory, so the order begins at another slot each time. */
void loop_resume_stalled(struct net *n)
{
    uint64_t first = random_mix(n->resumptions++) >> 1;
    for (uint32_t i = 0; i < n->slots_n && n->stats.stalled; i++) {
        struct conn *c = n->slot[(first + i) % n->slots_n];
        if (!c || !c->stalled)
            continue;
        c->stalled = false;
        n->stats.stalled--;
        c->frame_began_ms = uv_now(n->loop); /* the wait was not its fault */
        conn_resume(c);
    }
}

void loop_warmed(struct conn *c)
{
    c->warming = false;
    c->progress_ms = uv_now(c->net->loop);
    conn_mark(c);
}

void loop_rearm(struct net *n)
{
    for (uint32_t i = 0; i < n->slots_n; i++) {
        struct conn *c = n->slot[i];
        if (!c || c->dead)
            continue;
        if (c->half == HALF_ADMISSION && c->split->n)
            conn_mark(c);
        conn_arm(c);
    }
}

void loop_kill_all(struct net *n)
{
    for (uint32_t i = 0; i < n->slots_n; i++)
        if (n->slot[i] && !n->slot[i]->dead)
            conn_kill(n->slot[i], NULL);
}

void loop_bury(struct conn *c)
{
    if (c->half == HALF_SOCKET)
        split_mail(c, MAIL_ENDED)->why = c->why;
    if (c->half == HALF_ADMISSION) {
        admission_discard(c);
        if (!c->split->ended) {
            c->split->abandoned = true;
            split_mail(c, MAIL_KILL);
            return;
        }
        mem_free(c->split->queue);
        mem_free(c->split);
        c->split = NULL;
    }
    conn_bury(c);
}

void loop_serve(struct conn *c)
{
    if (!c->blocked)
        conn_write(c);
    if (c->dead)
        return;
    c->turn_frames = 0;
    bool again = c->again;
    c->again = false;
    if (c->held && !c->lane && !conn_overfull(c, 2)) {
        c->held = false;
        again = true;
    }
    if (again)
        conn_resume(c);
}

/* It is dead: whoever counted on it goes on without. */
static void end(struct conn *c)
{
    lane_arrived(c);
    if (c->peer)
        peer_conn_gone(c);
    loop_bury(c);
}

void loop_turn(struct net *n, void (*serve)(struct conn *c))
{
    struct conn *list = n->dirty;
    n->dirty = NULL; /* what is marked or killed meanwhile is for the next turn */
    while (list) {
        struct conn *c = list;
        list = c->dirty_next;
        c->dirty = false;
        if (c->dead)
            end(c);
        else
            serve(c);
    }
}

static void on_sweep(uv_timer_t *t)
{
    struct net *n = t->data;
    uint64_t now_ms = uv_now(n->loop);
    bool was_stopped = now_ms - n->swept_ms > NET_PRESSED_MS; /* no client is to blame for that */
    n->swept_ms = now_ms;
    if (!was_stopped)
        timeouts_relieve_memory(n, now_ms);
    if (n->stats.stalled) /* bytes may have come back without a word (budget.h) */
        loop_resume_stalled(n);
    timeouts_sweep(n, uv_now(n->loop));
    certificates_sweep(n);
}

struct net *loop_new(uv_loop_t *loop, const struct net_config *config, struct net_times *times)
{
    struct net *n = MEM_NEW(struct net);
    n->loop = loop;
    n->config = *config;
    n->times = times;
    n->on_ready = loop_on_poll;
    n->buffer = mem_alloc(NET_LOOP_BUFFER_BYTES);
    uv_timer_init(loop, &n->sweep);
    uv_timer_init(loop, &n->certificates);
    n->sweep.data = n->certificates.data = n;
    uv_timer_start(&n->sweep, on_sweep, SWEEP_MS, SWEEP_MS);
    return n;
}

void loop_close_timers(struct net *n)
{
    uv_close((uv_handle_t *)&n->sweep, NULL);
    uv_close((uv_handle_t *)&n->certificates, NULL);
}

void loop_free(struct net *n)
{
    filtered_scratch_free(&n->filtering);
    mem_free(n->slot);
    mem_free(n->free_slot);
    mem_free(n->buffer);
    mem_free(n);
}
