/* The data thread's half of a split connection. A queue of arrivals takes the place of the socket,
 * and the lanes and limits apply to it in the same way. */
#include "net/split.h"

#include "base/mem.h"
#include "threads/thread.h"

static bool can_take(const struct conn *c)
{
    const struct net *n = c->net;
    return c->split->n && !c->dead && !c->closing && !c->lane && !c->held && !n->halted &&
           !(n->paused && c->kind == CONN_CLIENT);
}

static void make_ready(struct conn *c)
{
    struct net_threads *all = c->net->threads;
    if (c->split->ready || !can_take(c))
        return;
    c->split->ready = true;
    MEM_ROOM(all->ready, all->ready_n, all->ready_cap, 64);
    all->ready[all->ready_n++] = c->id;
}

void admission_push(struct conn *c, struct arrival a)
{
    struct split *s = c->split;
    c->active_ms = uv_now(c->net->loop);
    if (!s->n)
        s->taken_ms = c->active_ms;
    if (s->first && s->n == s->cap) {
        s->n -= s->first;
        memmove(s->queue, s->queue + s->first, s->n * sizeof *s->queue);
        s->first = 0;
    }
    MEM_ROOM(s->queue, s->n, s->cap, 4);
    s->queue[s->n++] = a;
    conn_mark(c);
    if (c->kind != CONN_CLIENT) /* nodes do not wait for a round */
        admission_take(c);
    make_ready(c);
}

static struct arrival pop_arrival(struct split *s)
{
    struct arrival a = s->queue[s->first++];
    if (s->first == s->n)
        s->first = s->n = 0;
    s->taken.frames++;
    s->taken.bytes += a.frame ? (uint32_t)a.frame->n : 0;
    return a;
}

void admission_discard(struct conn *c)
{
    while (c->split->n)
        arrival_release(pop_arrival(c->split));
}

/* The limits are checked as often as they are for a socket: once for each read of the least size.
 */
void admission_take(struct conn *c)
{
    size_t unchecked_bytes = NET_CHUNK_LEAST_BYTES;
    conn_mark(c);
    while (can_take(c) && c->turn_frames < NET_FRAMES_PER_TURN) {
        if (unchecked_bytes >= NET_CHUNK_LEAST_BYTES) {
            unchecked_bytes = 0;
            c->held = conn_overfull(c, 1);
            if (c->held)
                return;
        }
        struct arrival a = pop_arrival(c->split);
        c->split->taken_ms = uv_now(c->net->loop);
        c->asks_for_lane = !a.frame;
        if (a.frame) {
            unchecked_bytes += a.frame->n;
            c->net->threads->notes = a.notes;
            conn_deliver(c, a.frame);
            c->net->threads->notes = NULL;
            mem_free(a.notes);
        } else {
            lane_wait_begun(c, a.size, a.api_key);
        }
    }
}

const struct batch_notes *net_frame_notes(const struct net *n)
{
    return n->threads ? n->threads->notes : NULL;
}

void admission_round(struct net *n)
{
    struct net_threads *all = n->threads;
    if (!all->ready_n)
        return;
    uint64_t end_ns = thread_clock_ns() + NET_ROUND_NS;
    size_t served = 0;
    do {
        struct conn *c = conn_find(n, all->ready[served++]);
        if (c) {
            c->split->ready = false;
            admission_take(c);
        }
    } while (served < all->ready_n && thread_clock_ns() < end_ns);
    all->ready_n -= served;
    memmove(all->ready, all->ready + served, all->ready_n * sizeof *all->ready);
}

static void pass_output(struct conn *c)
{
    struct split *s = c->split;
    if (c->out_n)
        c->active_ms = uv_now(c->net->loop);
    if (c->out_bytes && !s->ended)
        split_count_unsent(c, (int64_t)c->out_bytes);
    if (c->kind == CONN_CLIENT)
        c->net->stats.queued_bytes -= c->out_bytes;
    c->out_bytes = 0;
    while (c->out_n) {
        if (!s->ended) {
            split_mail(c, MAIL_SEND)->part = *conn_out(c, 0);
            *conn_out(c, 0) = (struct out_part){0};
        }
        conn_pop(c);
    }
    if (c->closing && !s->close_posted) {
        s->close_posted = true;
        split_mail(c, MAIL_CLOSE);
    }
}

static enum split_hold find_hold(struct conn *c)
{
    unsigned share = c->held ? 2 : 1;
    if (c->lane == &c->net->heavy)
        return HOLD_RESTING;
    if (!conn_overfull(c, share))
        return HOLD_NONE;
    c->split->wants_written = true;
    return conn_overfull(c, share) ? HOLD_FULL : HOLD_NONE;
}

static void note_throttling(struct conn *c, enum split_hold hold)
{
    const struct net_handler *h = &c->net->handler;
    struct split *s = c->split;
    uint64_t now_ms = uv_now(c->net->loop);
    if (hold != HOLD_NONE && h->pending(h->arg, c->id) == BROKER_CONN_PAUSED) {
        s->throttled_ms = now_ms;
        s->was_throttled = true;
    } else if (s->was_throttled && now_ms - s->throttled_ms > NET_THROTTLED_MS) {
        s->was_throttled = false;
    }
}

static void return_credit(struct conn *c, enum split_hold hold)
{
    struct split *s = c->split;
    if (s->hold != (int)hold)
        s->hold = (int)hold;
    if (s->credited_frames != s->taken.frames) {
        s->credited_bytes = s->taken.bytes;
        s->credited_frames = s->taken.frames;
    }
    if (hold == HOLD_NONE && !s->n && s->wants_credit && atomic_exchange(&s->wants_credit, false))
        split_mail(c, MAIL_CREDIT);
}

/* The requests of a client that has left are still served, except a large one that waits for the
 * lane, and those that a limit holds back for long. */
static bool is_finished(const struct conn *c, enum split_hold hold)
{
    const struct split *s = c->split;
    if (!c->hung_up || (c->lane && hold != HOLD_RESTING))
        return false;
    if (c->closing)
        return s->ended;
    if (c->at_eof && !s->n)
        return true;
    if (hold == HOLD_RESTING)
        return c->waiting || c->asks_for_lane;
    return hold == HOLD_FULL && uv_now(c->net->loop) - s->taken_ms > NET_HANGUP_MS;
}

void admission_turn(struct conn *c)
{
    struct split *s = c->split;
    pass_output(c);
    if (c->closing)
        admission_discard(c);
    enum split_hold hold = find_hold(c);
    c->held = c->held && hold != HOLD_NONE;
    c->turn_frames = 0;
    note_throttling(c, hold);
    return_credit(c, hold);
    make_ready(c);
    bool was_finishing = s->finishing;
    s->finishing = is_finished(c, hold);
    if (s->finishing && was_finishing)
        conn_kill(c, c->why);
    else if (s->finishing) /* one more turn, for the response to its last request */
        conn_mark(c);
}
