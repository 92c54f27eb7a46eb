/* The start of a gateway loop, its changes of view, and its shutdown. */
#include "base/check.h"
#include "base/mem.h"
#include "events/loop/state.h"
#include "wire/queue_take.h"

static void init_loop(struct gateway *g, const struct gateway_io *io,
                      struct gateway_settings settings, struct gateway_shared *shared)
{
    *g = (struct gateway){.io = io, .config = settings, .shared = shared};
    ASSERT(shared->loops_n < GATEWAY_LOOPS_MAX);
    shared->loop[shared->loops_n++] = g;
    gateway_random(g, &g->seed, sizeof g->seed);
    (void)caller_enter(&g->own_caller, CALLER_SOCKET, SLICE_LIT(TAKE_WEBHOOK_PRINCIPAL));
    caller_set_address(&g->own_caller, SLICE_LIT("127.0.0.1:0"));
    if (shared->loops_n == 1)
        gateway_tables_open(g);
    gateway_calls_open(g);
}

void gateway_init(struct gateway *g, const struct gateway_io *io, struct gateway_settings settings)
{
    init_loop(g, io, settings, MEM_NEW(struct gateway_shared));
    map_init(&g->shared->streams.by_principal, g->seed);
    map_init(&g->shared->send_bytes.by_principal, g->seed);
    gateway_quotas_init(&g->shared->quotas, g->seed);
}

void gateway_init_beside(struct gateway *g, const struct gateway *first)
{
    init_loop(g, first->io, first->config, first->shared);
}

void gateway_use_view(struct gateway *g, const struct view *v)
{
    ASSERT(v != NULL && g->phase != GATEWAY_STOPPED);
    const struct view *old = g->view;
    g->view = v;
    if (g == gateway_first_loop(g))
        gateway_tables_view_changed(g);
    gateway_quotas_view_changed(g);
    gateway_calls_view_changed(g);
    gateway_review_credentials(g);
    for (size_t i = 0; i < g->services_n; i++)
        if (g->service[i].service->view_changed)
            g->service[i].service->view_changed(g->service[i].state);
    if (old)
        view_unref(old);
}

void gateway_begin_stop(struct gateway *g)
{
    ASSERT(g->phase == GATEWAY_SERVING);
    g->phase = GATEWAY_STOPPING;
    gateway_interrupt_all(g, EXCHANGE_STOPPING);
}

static void on_drain_timeout(void *arg)
{
    (void)arg; /* gateway_is_drained sees that the timer has stopped */
}

void gateway_begin_drain(struct gateway *g)
{
    ASSERT(g->phase == GATEWAY_STOPPING);
    g->phase = GATEWAY_DRAINING;
    gateway_calls_stop(g);
    gateway_timer_start(g, &g->drain_timer, GATEWAY_DRAIN_MS, on_drain_timeout, g);
}

bool gateway_is_drained(const struct gateway *g)
{
    return g->phase == GATEWAY_DRAINING && g->expected_n == 0 &&
           ((LIST_EMPTY(&g->requests) && !gateway_calls_are_pending(g)) ||
            !gateway_timer_is_running(&g->drain_timer));
}

void gateway_close(struct gateway *g)
{
    while (g->services_n > 0) {
        struct open_service *s = &g->service[--g->services_n];
        s->service->close(s->state);
    }
    gateway_calls_close(g);
    deadlines_free(&g->timers);
    mem_free(g->service);
    if (g->view)
        view_unref(g->view);
    if (g != gateway_first_loop(g))
        return;
    map_free(&g->shared->streams.by_principal);
    map_free(&g->shared->send_bytes.by_principal);
    gateway_tables_close(g);
    gateway_quotas_free(&g->shared->quotas);
    mem_free(g->shared);
}
