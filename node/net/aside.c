/* Requests other than Produce and Fetch wait here until the next slice for them (fair.h),
 * connection by connection: a storm of them cannot keep records waiting, and one client with a
 * thousand requests cannot keep another with one. */
#include "net/conn.h"

#include "threads/thread.h"

enum { ASIDE_REQUESTS = 16 }; /* of one connection, before others get their turn */

static void serve(struct conn *c)
{
    struct buf *frame = c->waiting;
    c->waiting = NULL;
    lane_leave(c);
    c->turn_aside = ASIDE_REQUESTS - 1;
    lane_give(c, frame);
    conn_read_rest(c);
    c->turn_aside = 0;
    if (c->dead)
        return;
    conn_mark(c);
    conn_arm(c);
}

static void on_rare(uv_timer_t *t)
{
    (void)t; /* the loop comes round, and with it aside_serve */
}

static void serve_rare(struct net *n)
{
    struct fair *f = &n->fair;
    uint64_t began_ns = thread_clock_ns(), now_ns = began_ns, around_ns = 0;
    if (fair_rare_is_free(f, FAIR_RARE_REQUESTS, began_ns)) {
        while (n->rare.first && now_ns - began_ns + around_ns < FAIR_RARE_NS) {
            serve(n->rare.first);
            around_ns += FAIR_AROUND_NS;
            now_ns = thread_clock_ns();
        }
        fair_charge_rare(f, FAIR_RARE_REQUESTS, now_ns - began_ns + around_ns, now_ns);
    }
    /* Nothing else may happen until they may go on. */
    if (n->rare.first && !uv_is_active((uv_handle_t *)&n->rare_timer)) {
        uv_update_time(n->loop);
        uv_timer_start(&n->rare_timer, on_rare, fair_rare_wait_ms(f, FAIR_RARE_REQUESTS, now_ns),
                       0);
    }
}

void aside_serve(struct net *n)
{
    uint64_t around_ns = 0;
    while (n->aside.first && !n->halted && thread_clock_ns() + around_ns < n->fair.slice_end_ns) {
        serve(n->aside.first);
        around_ns += FAIR_AROUND_NS;
    }
    if (n->rare.first && !n->halted)
        serve_rare(n);
}

bool aside_is_waiting(const struct net *n)
{
    return n->aside.first ||
           (n->rare.first && fair_rare_is_free(&n->fair, FAIR_RARE_REQUESTS, thread_clock_ns()));
}
