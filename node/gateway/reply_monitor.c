#include "gateway/reply_monitor.h"

#include "gateway/thread.h"
#include "replies/replies.h"

enum { PUBLISH_EVERY_MS = 1000 };

static void publish(struct gateway_threads *all, struct metric_set metrics, struct bytes unanswered)
{
    pthread_mutex_lock(&all->lock);
    metric_set_free(&all->replies.metrics);
    bytes_free(&all->replies.unanswered);
    all->replies.metrics = metrics;
    all->replies.unanswered = unanswered;
    pthread_mutex_unlock(&all->lock);
}

static void on_timer(void *arg)
{
    struct gateway_thread *g = arg;
    struct metric_set metrics = {0};
    struct bytes unanswered = {0};
    replies_report(&g->core, &metrics, &unanswered);
    publish(g->all, metrics, unanswered);
    reply_monitor_follow_view(g);
}

void reply_monitor_follow_view(struct gateway_thread *g)
{
    struct gateway_timer *timer = &g->all->replies.timer;
    if (g->core.phase != GATEWAY_SERVING || g->core.config.is_borrowed ||
        gateway_timer_is_running(timer) || view_relations_count(g->core.view) == 0)
        return;
    replies_start(&g->core);
    gateway_timer_start(&g->core, timer, PUBLISH_EVERY_MS, on_timer, g);
}

void reply_monitor_stop(struct gateway_thread *g)
{
    gateway_timer_stop(&g->core, &g->all->replies.timer);
    replies_stop(&g->core);
    publish(g->all, (struct metric_set){0}, (struct bytes){0});
}

void gateway_reply_metrics(struct gateway_threads *g, struct metric_set *out)
{
    pthread_mutex_lock(&g->lock);
    metric_set_append(out, &g->replies.metrics);
    pthread_mutex_unlock(&g->lock);
}

void gateway_put_unanswered(struct gateway_threads *g, struct json_writer *w)
{
    pthread_mutex_lock(&g->lock);
    if (g->replies.unanswered.n > 0) {
        json_name(w, "unanswered");
        json_put_raw(w, bytes_slice(&g->replies.unanswered));
    }
    pthread_mutex_unlock(&g->lock);
}
