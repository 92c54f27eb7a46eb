/* Helpers shared by all parts of the link: the clock, wakeups, peer lookup, and logging of
 * rejected connections. */
#include "link/internal.h"

#include "base/check.h"
#include "base/log.h"

enum { COMPLAIN_MS = 1000 };

int64_t link_now(const struct link *l)
{
    return (int64_t)uv_now(l->loop);
}

void link_wake_at(struct link *l, int64_t when_ms)
{
    if (l->freed || when_ms >= l->timer_at_ms)
        return;
    int64_t now = link_now(l);
    l->timer_at_ms = when_ms;
    ASSERT(uv_timer_start(&l->timer, l->on_timer, when_ms > now ? (uint64_t)(when_ms - now) : 0,
                          0) == 0);
}

void link_wake(struct link *l)
{
    if (!l->freed)
        uv_async_send(&l->async);
}

void link_flush_soon(struct link *l)
{
    if (!l->freed)
        (void)uv_prepare_start(&l->prepare, l->on_prepare);
}

struct peer *link_peer_find(const struct link *l, int32_t node_id)
{
    for (size_t i = 0; i < l->peers; i++)
        if (l->peer[i]->node_id == node_id)
            return l->peer[i];
    return NULL;
}

void link_complain(struct link *l, const char *remote, int32_t node, const char *why)
{
    l->stats.refused++;
    int64_t now = link_now(l);
    if (l->complained_ms && now - l->complained_ms < COMPLAIN_MS)
        return; /* rate-limit the log; stats.refused counts every rejection */
    l->complained_ms = now;
    log_event(LOG_WARN, "link", "connection refused", LOG_T("remote", remote), LOG_I("node", node),
              LOG_T("why", why));
}
