/* Closes the connections of clients whose certificates have expired or been revoked. A new
 * revocation list makes every check expensive, so a pass over the connections runs in slices. */
#include "net/conn.h"

#include "threads/thread.h"

/* The client still receives the responses to the requests that have been read. */
static void dismiss(struct conn *c)
{
    struct filtered *f = c->filtered;
    uint64_t now_ms = uv_now(c->net->loop);
    if (!f->expired_ms) {
        f->expired_ms = now_ms;
        conn_arm(c);
    }
    uint64_t last_ms = c->active_ms > f->expired_ms ? c->active_ms : f->expired_ms;
    if (now_ms >= last_ms + NET_DISMISSAL_MS || now_ms >= f->expired_ms + NET_DISMISSAL_MAX_MS)
        conn_kill(c, "the client must present its certificate again");
}

/* Returns false if the connection must be checked again soon. */
static bool check(struct conn *c)
{
    struct filter *filter = c->filtered->filter;
    enum filter_verdict verdict = filter->methods->check(filter);
    if (verdict == FILTER_REVOKED)
        conn_kill(c, "the client's certificate is no longer trusted");
    else if (verdict == FILTER_EXPIRED)
        dismiss(c);
    return verdict != FILTER_UNCHECKED;
}

static void on_slice(uv_timer_t *t)
{
    struct net *n = t->data;
    uint64_t end_ns = thread_clock_ns() + NET_CERTIFICATES_SLICE_MS * UINT64_C(1000000);
    for (; n->certificates_slot < n->slots_n; n->certificates_slot++) {
        struct conn *c = n->slot[n->certificates_slot];
        if (!c || c->dead || c->half == HALF_ADMISSION || !c->filtered ||
            !c->filtered->has_certificate)
            continue;
        if (thread_clock_ns() > end_ns || !check(c)) {
            uv_update_time(n->loop);
            uv_timer_start(t, on_slice, NET_CERTIFICATES_SLICE_MS, 0);
            return;
        }
    }
    n->certificates_slot = 0;
}

void certificates_sweep(struct net *n)
{
    if (!uv_is_active((uv_handle_t *)&n->certificates))
        on_slice(&n->certificates);
}
