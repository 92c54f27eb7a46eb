#include "admin/findings_watch.h"

#include "admin/internal.h"
#include "base/json_read.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "broker/accounting.h"
#include "broker/broker.h"
#include "broker/limits_used.h"
#include "doctor/finding.h"
#include "doctor/node_report.h"
#include "threads/thread.h"

#include <stdatomic.h>

/* An evaluation queries every node. So that scrapes cost little, the counts are kept for a time
 * that grows with the number of nodes, unless the catalogue changes. The pause between evaluations
 * is at least COUNTS_PAUSE_FACTOR times as long as the last one took. */
enum { COUNTS_KEPT_PER_NODE_MS = 3000, COUNTS_PAUSE_FACTOR = 20, COUNTS_PAUSE_MAX_MS = 60000 };
enum { SCRAPE_WAIT_MS = 500, SCRAPES_WAITING_MAX = 16 };

struct findings_watch {
    struct admin *admin;
    struct findings_host host;
    uv_timer_t sample_timer, wait_timer;
    struct trend trend[USAGE_LIMITS];
    _Atomic int64_t of_broker[USAGE_LIMITS]; /* the last sample, from the data thread */
    _Atomic bool is_sampling;

    bool is_evaluating, has_counts;
    uint64_t version; /* of the view when the last evaluation began */
    int64_t began_ms, ended_ms;
    int64_t count[FINDINGS], unknown;
    struct {
        struct ask *ask;
        void (*resume)(struct ask *ask);
    } waiting[SCRAPES_WAITING_MAX];
    size_t waiting_n;
};

/* ---- The use of limits ---- */

static const enum usage_limit limits_of_broker[] = {USAGE_KAFKA_CONNECTIONS, USAGE_REPLAY_MEMORY,
                                                    USAGE_ONCE_MEMORY, USAGE_GROUP_MEMORY};
enum { BROKER_LIMITS = sizeof limits_of_broker / sizeof *limits_of_broker };

static void measure_broker(const struct broker *b, struct usage usage[USAGE_LIMITS])
{
    struct broker_limits_used used = broker_limits_used(b);
    usage[USAGE_KAFKA_CONNECTIONS].used = (int64_t)used.connections;
    usage[USAGE_REPLAY_MEMORY].used = (int64_t)used.replay_bytes;
    usage[USAGE_ONCE_MEMORY].used = (int64_t)used.once_bytes;
    usage[USAGE_GROUP_MEMORY].used = (int64_t)used.group_bytes;
}

static void measure_node(const struct findings_watch *w, struct usage usage[USAGE_LIMITS])
{
    const struct admin_hooks *hooks = &w->admin->config.hooks;
    if (hooks->usage)
        hooks->usage(hooks->arg, usage);
    for (size_t i = 0; i < BROKER_LIMITS; i++)
        usage[limits_of_broker[i]].used = w->of_broker[limits_of_broker[i]];
}

/* On the data thread. */
static void sample_broker(void *arg, struct broker *b)
{
    struct findings_watch *w = arg;
    struct usage usage[USAGE_LIMITS] = {0};
    if (!b)
        return;
    measure_broker(b, usage);
    for (size_t i = 0; i < BROKER_LIMITS; i++)
        w->of_broker[limits_of_broker[i]] = usage[limits_of_broker[i]].used;
    w->is_sampling = false;
}

static void on_sample_due(uv_timer_t *timer)
{
    struct findings_watch *w = timer->data;
    struct admin *a = w->admin;
    struct usage usage[USAGE_LIMITS] = {0};
    if (a->stopping || a->ended || !a->config.hooks.usage || !runtime_runs(a->config.runtime))
        return;
    measure_node(w, usage);
    for (size_t i = 0; i < USAGE_LIMITS; i++)
        trend_add(&w->trend[i], usage[i].used, thread_boot_ms());
    if (!atomic_exchange(&w->is_sampling, true))
        runtime_ask_broker(a->config.runtime, sample_broker, w);
}

/* ---- The node's report ---- */

struct report_in_progress {
    struct ask *ask;
    struct json_writer w;
    struct usage usage[USAGE_LIMITS];
    struct trend_estimate estimate[USAGE_LIMITS];
};

static void finish_node_report(struct report_in_progress *r, struct flows *flows)
{
    json_name(&r->w, "limits");
    json_begin_array(&r->w);
    for (enum usage_limit i = 0; i < USAGE_LIMITS; i++)
        if (r->usage[i].most > 0)
            node_report_limit(&r->w, i, r->usage[i], r->estimate[i]);
    json_end_array(&r->w);
    node_report_flows(&r->w, flows, r->ask->question->view, thread_time_ms());
    json_end_object(&r->w);
    ask_done(r->ask, NULL);
    mem_free(r);
}

/* On the data thread. */
static void report_broker(void *arg, struct broker *b)
{
    struct report_in_progress *r = arg;
    if (b) {
        measure_broker(b, r->usage);
        accounting_write_findings(b, &r->w);
        finish_node_report(r, broker_flows(b));
    } else {
        flight_drop(r->ask->flight);
        mem_free(r);
    }
}

void answer_node_report(struct ask *a)
{
    const struct findings_watch *watch = a->flight->admin->findings;
    const struct admin_hooks *hooks = &a->config->hooks;
    struct report_in_progress *r = MEM_NEW(struct report_in_progress);
    r->ask = a;
    json_writer_init(&r->w, &a->reply->body);
    json_begin_object(&r->w);
    if (hooks->report)
        hooks->report(hooks->arg, &r->w);
    measure_node(watch, r->usage);
    for (size_t i = 0; i < USAGE_LIMITS; i++)
        r->estimate[i] = trend_estimate(&watch->trend[i], r->usage[i], thread_boot_ms());
    if (runtime_runs(a->config->runtime))
        runtime_ask_broker(a->config->runtime, report_broker, r);
    else
        finish_node_report(r, NULL);
}

/* ---- The counts for the metrics ---- */

static void resume_scrapes(struct findings_watch *w)
{
    uv_timer_stop(&w->wait_timer);
    for (size_t i = 0; i < w->waiting_n; i++)
        w->waiting[i].resume(w->waiting[i].ask);
    w->waiting_n = 0;
}

static void on_wait_over(uv_timer_t *timer)
{
    struct findings_watch *w = timer->data;
    resume_scrapes(w);
}

static void read_finding_counts(struct findings_watch *w, const struct json_doc *doc)
{
    uint32_t unknown = json_find(doc, 0, "unknown");
    w->unknown = json_type(doc, unknown) == JSON_ARRAY ? doc->node[unknown].count : 0;
    memset(w->count, 0, sizeof w->count);
    JSON_EACH (item, doc, json_find(doc, 0, "items")) {
        const struct finding_row *row = finding_by_code(json_raw(doc, json_get(doc, item, "code")));
        (void)json_int64(doc, json_get(doc, item, "total"), &w->count[row - finding_at(0)]);
    }
}

static void on_findings(struct admin *a, const struct api_response *r)
{
    struct findings_watch *w = a->findings;
    struct json_doc doc = {0};
    if (a->ended)
        return;
    w->is_evaluating = false;
    w->ended_ms = thread_boot_ms();
    w->has_counts = r->status == 200 && json_parse(&doc, bytes_slice(&r->body), NULL, NULL) == 0;
    if (w->has_counts)
        read_finding_counts(w, &doc);
    json_free(&doc);
    resume_scrapes(w);
}

static bool are_counts_due(const struct findings_watch *w, const struct view *v, int64_t now_ms)
{
    int64_t age_ms = now_ms - w->ended_ms;
    int64_t pause_ms =
        min_i64((w->ended_ms - w->began_ms) * COUNTS_PAUSE_FACTOR, COUNTS_PAUSE_MAX_MS);
    return w->ended_ms == 0 ||
           (age_ms >= pause_ms &&
            (v->version != w->version || age_ms >= (int64_t)v->nodes_n * COUNTS_KEPT_PER_NODE_MS));
}

void findings_watch_refresh(struct admin *a)
{
    struct findings_watch *w = a->findings;
    struct api_call call = {.method = SLICE_LIT("GET"),
                            .path = SLICE_LIT("/v1/findings"),
                            .query = SLICE_LIT("objects=0"),
                            .passed_on = true};
    if (w->is_evaluating || a->stopping || a->ended || !a->config.hooks.report ||
        !runtime_runs(a->config.runtime))
        return;
    const struct view *v = w->host.view(a);
    if (are_counts_due(w, v, thread_boot_ms())) {
        w->is_evaluating = true;
        w->version = v->version;
        w->began_ms = thread_boot_ms();
        (void)caller_enter(&call.caller, CALLER_SOCKET, SLICE_LIT("admin"));
        w->host.call(a, &call, on_findings);
    }
    view_unref(v);
}

void findings_watch_await(struct ask *ask, void (*resume)(struct ask *ask))
{
    struct admin *a = ask->flight->admin;
    struct findings_watch *w = a->findings;
    findings_watch_refresh(a);
    int64_t left_ms = w->began_ms + SCRAPE_WAIT_MS - thread_boot_ms();
    if (!w->is_evaluating || left_ms <= 0 || a->stopping || a->ended ||
        w->waiting_n == SCRAPES_WAITING_MAX) {
        resume(ask);
        return;
    }
    w->waiting[w->waiting_n].ask = ask;
    w->waiting[w->waiting_n++].resume = resume;
    uv_timer_start(&w->wait_timer, on_wait_over, (uint64_t)left_ms, 0);
}

void findings_watch_add_counts(const struct findings_watch *w, struct metric_set *out)
{
    for (size_t i = 0; w->has_counts && i < FINDINGS; i++)
        METRIC_ADD(out, w->count[i], slice_str(finding_at(i)->code),
                   slice_str(finding_severity_name(finding_at(i)->severity)));
}

void findings_watch_add_unknown(const struct findings_watch *w, struct metric_set *out)
{
    if (w->has_counts)
        metric_add(out, (double)w->unknown, NULL, 0);
}

/* ---- Startup and shutdown ---- */

void findings_watch_open(struct admin *a, struct findings_host host)
{
    struct findings_watch *w = a->findings = MEM_NEW(struct findings_watch);
    w->admin = a;
    w->host = host;
    uv_timer_init(&a->loop, &w->sample_timer);
    uv_timer_init(&a->loop, &w->wait_timer);
    w->sample_timer.data = w->wait_timer.data = w;
    uv_timer_start(&w->sample_timer, on_sample_due, TREND_STEP_MS, TREND_STEP_MS);
}

void findings_watch_close(struct admin *a)
{
    struct findings_watch *w = a->findings;
    for (size_t i = 0; i < w->waiting_n; i++)
        flight_drop(w->waiting[i].ask->flight);
    w->waiting_n = 0;
    uv_close((uv_handle_t *)&w->sample_timer, NULL);
    uv_close((uv_handle_t *)&w->wait_timer, NULL);
}
