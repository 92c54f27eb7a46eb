#include "gateway/link_monitor.h"

#include "gateway/thread.h"

enum { PUBLISH_EVERY_MS = 1000 };

static void publish(struct gateway_threads *all, struct metric_set metrics, struct alarms alarms)
{
    pthread_mutex_lock(&all->lock);
    metric_set_free(&all->links.metrics);
    alarms_free(&all->links.alarms);
    all->links.metrics = metrics;
    all->links.alarms = alarms;
    pthread_mutex_unlock(&all->lock);
}

static void on_timer(void *arg)
{
    struct gateway_thread *g = arg;
    struct mirror_report *report = NULL;
    struct metric_set metrics = {0};
    struct alarms alarms = {0};
    struct arena a;
    arena_init(&a, 0);
    size_t n = mirror_report(&g->core, &a, &report);
    const struct mirror_reports reports = {g->core.view, report, n};
    mirror_metrics(&reports, &metrics);
    mirror_alarms(&g->all->links.history, &reports, gateway_now_ms(&g->core), &alarms);
    publish(g->all, metrics, alarms);
    arena_free(&a);
    link_monitor_follow_view(g);
}

void link_monitor_follow_view(struct gateway_thread *g)
{
    struct gateway_timer *timer = &g->all->links.timer;
    if (g->core.phase == GATEWAY_SERVING && !gateway_timer_is_running(timer) &&
        view_documents_of(g->core.view, DOCUMENT_LINK, NULL) > 0)
        gateway_timer_start(&g->core, timer, PUBLISH_EVERY_MS, on_timer, g);
}

void link_monitor_stop(struct gateway_thread *g)
{
    gateway_timer_stop(&g->core, &g->all->links.timer);
    publish(g->all, (struct metric_set){0}, (struct alarms){0});
}

int link_monitor_report(struct gateway_thread *g, struct slice name, struct bytes *json,
                        struct err *err)
{
    struct mirror_report *report = NULL;
    struct json_writer w;
    struct arena a;
    arena_init(&a, 0);
    json_writer_init(&w, json);
    size_t i = 0, n = mirror_report(&g->core, &a, &report);
    while (i < n && !slice_eq(report[i].name, name))
        i++;
    if (i < n)
        mirror_write_report(&report[i], &w);
    arena_free(&a);
    return i < n ? 0 : err_set(err, ERR_NOT_FOUND, "there is no Link %.*s", SLICE_FMT(name));
}

void gateway_link_metrics(struct gateway_threads *g, struct metric_set *out)
{
    pthread_mutex_lock(&g->lock);
    metric_set_append(out, &g->links.metrics);
    pthread_mutex_unlock(&g->lock);
}

void gateway_link_alarms(struct gateway_threads *g, struct alarms *out)
{
    pthread_mutex_lock(&g->lock);
    alarms_append(out, &g->links.alarms);
    pthread_mutex_unlock(&g->lock);
}
