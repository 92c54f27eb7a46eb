/* Lanes, and the one of heavy requests (fair.h): connections that wait until the thread may be
 * given to one of them. Those with a whole request in memory stand before those that rest or have
 * only begun to send one. */
#include "net/split.h"

#include "base/codec.h"
#include "threads/thread.h"

static void on_free(uv_timer_t *t);

static void lane_arm(struct net *n)
{
    if (!n->heavy.first || uv_is_active((uv_handle_t *)&n->lane_timer))
        return;
    uv_update_time(n->loop);
    uv_timer_start(&n->lane_timer, on_free, fair_wait_ms(&n->fair, thread_clock_ns()), 0);
}

static void lane_push(struct conn *c)
{
    struct net *n = c->net;
    struct conn *before = n->heavy.last;
    if (c->waiting) {
        struct conn *after = n->heavy.first;
        while (after && after->waiting)
            after = after->lane_next;
        before = after ? after->lane_prev : n->heavy.last;
    }
    lane_insert(&n->heavy, c, before);
    c->held = true;
    n->stats.resting++;
    if (c->half == HALF_ADMISSION) /* the turn stops its socket half */
        conn_mark(c);
    lane_arm(n);
}

static void lane_refuse(struct conn *c, uint32_t size)
{
    conn_refuse_frame(c, size, "a request other than Produce is larger than 4 MiB");
}

void lane_wait_begun(struct conn *c, uint32_t size, int16_t api_key)
{
    struct net *n = c->net;
    if (c->kind != CONN_CLIENT || c->login || !fair_is_feared(size, api_key))
        return;
    if (api_key >= 0 && fair_is_too_much(size, api_key)) {
        lane_refuse(c, size);
        return;
    }
    if (c->half == HALF_SOCKET)
        split_ask_for_lane(c, size, api_key);
    else if (n->heavy.first || !fair_is_free(&n->fair, thread_clock_ns()))
        lane_push(c);
}

static int16_t frame_key(const struct buf *frame)
{
    return (int16_t)be16_get(frame->data);
}

/* What a request took: on the clock, or on the processor when the thread had to wait for that. */
static uint64_t took_since(struct net *n, uint64_t start_ns, uint64_t now_ns)
{
    uint64_t took_ns = now_ns - start_ns;
    if (took_ns <= FAIR_FREE_NS)
        return took_ns;
    uint64_t cpu_ns = thread_cpu_ns(), spent_ns = cpu_ns - n->cpu_ns;
    n->cpu_ns = cpu_ns;
    return took_ns < spent_ns ? took_ns : spent_ns;
}

void lane_charge(struct conn *c, uint64_t took_ns, size_t size, int16_t api_key)
{
    struct net *n = c->net;
    if (!fair_charge(&n->fair, took_ns, size, api_key, thread_clock_ns()))
        return;
    n->stats.heavy++;
    if (!c->dead && !c->lane)
        lane_push(c);
}

void lane_give(struct conn *c, struct buf *frame)
{
    struct net *n = c->net;
    size_t size = frame->n;
    int16_t key = frame_key(frame);
    n->stats.requests++;
    uint64_t start_ns = thread_clock_ns();
    n->handler.request(n->handler.arg, c->id, frame);
    uint64_t end_ns = thread_clock_ns();
    if (fair_is_data(key))
        fair_note_data(&n->fair, start_ns, end_ns);
    uint64_t took_ns = took_since(n, start_ns, end_ns);
    if (n->handler.took)
        n->handler.took(n->handler.arg, c->id, took_ns);
    lane_charge(c, took_ns, size, key);
}

void lane_arrived(struct conn *c)
{
    struct net *n = c->net;
    if (n->granted != c->id)
        return;
    n->granted = 0;
    fair_arrived(&n->fair);
    uv_timer_stop(&n->lane_timer); /* the others need not wait for its time */
    lane_arm(n);
}

static void push_aside(struct conn *c, struct buf *frame, bool rare)
{
    struct lane *l = rare ? &c->net->rare : &c->net->aside;
    c->waiting = frame;
    lane_insert(l, c, l->last);
}

void lane_deliver(struct conn *c, struct buf *frame)
{
    lane_arrived(c);
    if (fair_is_too_much(frame->n, frame_key(frame))) { /* its first bytes did not show the key */
        lane_refuse(c, (uint32_t)frame->n);
        buf_unref(frame);
        return;
    }
    if (fair_is_feared(frame->n, frame_key(frame))) {
        if (!fair_is_free(&c->net->fair, thread_clock_ns())) {
            c->waiting = frame;
            lane_push(c);
            return;
        }
    } else if (!fair_is_data(frame_key(frame))) {
        bool rare = fair_is_rare(frame_key(frame));
        if (!c->turn_aside || rare) {
            push_aside(c, frame, rare);
            return;
        }
        c->turn_aside--;
    }
    lane_give(c, frame);
}

static void on_free(uv_timer_t *t)
{
    struct net *n = t->data;
    uint64_t now_ns = thread_clock_ns();
    struct conn *c = n->heavy.first;
    if (c && !n->halted && fair_is_free(&n->fair, now_ns)) {
        lane_leave(c);
        struct buf *frame = c->waiting;
        c->waiting = NULL;
        if (frame)
            lane_give(c, frame);
        else if (c->frame || c->asks_for_lane) {
            c->frame_began_ms = uv_now(n->loop);
            n->granted = c->id;
            fair_grant(&n->fair, now_ns);
        }
        conn_read_rest(c);
        if (!c->dead)
            conn_mark(c);
    }
    if (!n->halted)
        lane_arm(n);
}

void lane_init(struct net *n)
{
    uv_timer_init(n->loop, &n->lane_timer);
    uv_timer_init(n->loop, &n->rare_timer);
    n->lane_timer.data = n;
}

void lane_note_cpu(struct net *n)
{
    uint64_t now_ms = uv_now(n->loop);
    if (now_ms == n->cpu_at_ms)
        return;
    n->cpu_at_ms = now_ms;
    n->cpu_ns = thread_cpu_ns();
}
