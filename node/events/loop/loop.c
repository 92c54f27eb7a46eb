#include "events/loop/state.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/access/view_permits.h"

#include <stdatomic.h>

const struct view *gateway_view(const struct gateway *g)
{
    return g->view;
}

int32_t gateway_node_id(const struct gateway *g)
{
    return g->config.node_id;
}

int64_t gateway_now_ms(const struct gateway *g)
{
    return g->io->now_ms(g);
}

int64_t gateway_time_ms(const struct gateway *g)
{
    return g->io->time_ms(g);
}

void gateway_random(struct gateway *g, void *out, size_t n)
{
    g->io->random(g, out, n);
}

void gateway_work(struct gateway *g, void (*work)(void *arg), void (*done)(void *arg), void *arg)
{
    ASSERT(g->phase != GATEWAY_STOPPED);
    g->io->work(g, work, done, arg);
}

int64_t gateway_idempotency_window_ms(const struct gateway *g)
{
    return g->config.idempotency_window_ms;
}

uint64_t gateway_seed(const struct gateway *g)
{
    return g->seed;
}

const struct caller *gateway_own_caller(const struct gateway *g)
{
    return &g->own_caller;
}

void gateway_count(struct gateway *g, enum gateway_metric metric, int64_t delta)
{
    atomic_fetch_add_explicit(&g->metric[metric], delta, memory_order_relaxed);
}

/* ---- Permissions ---- */

bool gateway_allows(const struct gateway *g, const struct caller *c, struct access_need need,
                    struct slice name)
{
    return view_permits_client(g->view, c, need, name);
}

bool gateway_view_is_confirmed(const struct gateway *g)
{
    return !g->config.lease_checked || g->io->has_lease(g);
}

bool gateway_lacks_controller(const struct gateway *g)
{
    return g->config.lease_checked && g->view && g->view->controller < 0;
}

struct view_lease gateway_lease(const struct gateway *g)
{
    return (struct view_lease){.node = gateway_view_is_confirmed(g),
                               .site =
                                   site_copies(&g->view->site) && g->io->site_lease.is_valid(g)};
}

enum disclosure gateway_disclose(const struct gateway *g, const struct caller *c,
                                 const struct view_topic *t, enum disclosure_purpose purpose)
{
    return view_disclose(g->view, &(struct recipient){.caller = c}, t, purpose, gateway_lease(g));
}

int64_t gateway_site_lease_now_ms(const struct gateway *g)
{
    return g->io->site_lease.now_ms(g);
}

void gateway_extend_site_lease(struct gateway *g, int64_t until_ms)
{
    g->io->site_lease.extend(g, until_ms);
}

bool gateway_lease_has_lapsed(const struct gateway *g)
{
    return g->view->access && !gateway_view_is_confirmed(g);
}

/* ---- Timers ---- */

void gateway_timer_start(struct gateway *g, struct gateway_timer *t, int64_t delay_ms,
                         void (*fire)(void *arg), void *arg)
{
    ASSERT(fire != NULL);
    deadlines_remove(&g->timers, &t->deadline);
    t->fire = fire;
    t->arg = arg;
    deadlines_add(&g->timers, &t->deadline, gateway_now_ms(g) + (delay_ms > 0 ? delay_ms : 0));
}

void gateway_timer_stop(struct gateway *g, struct gateway_timer *t)
{
    deadlines_remove(&g->timers, &t->deadline);
}

bool gateway_fire_timers(struct gateway *g)
{
    int64_t now_ms = gateway_now_ms(g);
    size_t fired = 0, most = g->timers.n;
    struct deadline *d;
    while (fired < most && (d = deadlines_pop(&g->timers, now_ms))) {
        struct gateway_timer *t = (struct gateway_timer *)d;
        fired++;
        t->fire(t->arg);
    }
    return fired > 0;
}

/* ---- Services ---- */

void *gateway_service(struct gateway *g, const struct gateway_service *service)
{
    for (size_t i = 0; i < g->services_n; i++)
        if (g->service[i].service == service)
            return g->service[i].state;
    void *state = service->open(g); /* which may open others */
    MEM_ROOM(g->service, g->services_n, g->services_cap, 8);
    g->service[g->services_n++] = (struct open_service){service, state};
    return state;
}
