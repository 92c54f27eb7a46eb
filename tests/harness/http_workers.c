/* `cluster_sim --workers`: workers take jobs over HTTP and report on them, each time at any node.
 * They disconnect while they wait, let locks lapse, and repeat what was not confirmed. */
#include "harness/jobs.h"
#include "harness/tagged.h"
#include "harness/tiered.h"

#include "broker/queues/take.h"
#include "events/queue/client.h"
#include "events/queue/watch.h"
#include "queue/store.h"

#include <stdio.h>

#define QUEUE_PATH "/v1/topics/j.http/queues/takers/"

enum {
    HTTP_WORKERS = 4,
    HTTP_TAKE_MAX = 6,
    HTTP_LOCK_MS = 1000,
    HTTP_LONG_DELAY_MS = 2000, /* longer than those of the contract */
    HTTP_PATIENCE_US = 3000000,
    HTTP_RUNNING_US = MEMBER_SESSION_MS * 1000 * 3 / 4,
    HTTP_STOP_US = 1000000, /* after the operator has begun to delete their queues */
};

struct http_worker {
    struct sim_http http; /* the first member */
    int64_t next_us, patience_us;
    int max, wait_s; /* of its take */
    uint64_t life;   /* of the node at that time */
    struct http_job {
        struct job_delivery delivery;
        char receipt[RECEIPT_SIZE];
        bool is_reported; /* by the current request */
    } held[HTTP_TAKE_MAX];
    int held_n;
};

static struct http_takers {
    struct jobs *jobs;
    struct http_worker worker[HTTP_WORKERS];
} * takers;

/* ---- taking ---- */

static void hold_items(struct cluster *c, struct http_worker *w, const struct json_doc *doc)
{
    uint32_t items = json_get(doc, 0, "items");
    if (items == JSON_NONE || doc->node[items].count > (uint32_t)w->max) {
        response_unexpected(c, &w->http, "a take");
        return;
    }
    if (doc->node[items].count == 0 && c->node[w->http.node].life == w->life &&
        (c->now_us - w->http.sent_us) / 1000 + 1 < INT64_C(1000) * w->wait_s)
        cluster_violation(c, "a take ends without records before its wait is over");
    for (uint32_t i = json_first(doc, items); i != JSON_NONE; i = json_sibling(doc, items, i)) {
        struct http_job *job = &w->held[w->held_n++];
        *job =
            (struct http_job){.delivery = {.partition = (int32_t)response_int(doc, i, "partition"),
                                           .offset = response_int(doc, i, "offset"),
                                           .attempt = (int32_t)response_int(doc, i, "attempt")}};
        (void)snprintf(job->receipt, sizeof job->receipt, "%s",
                       json_cstr(doc, json_get(doc, i, "receipt"), &c->arena));
        job_delivered(c, takers->jobs, &job->delivery, job_number_of_item(c, doc, i));
    }
}

static void take_ended(struct cluster *c, struct sim_http *h)
{
    struct http_worker *w = (struct http_worker *)h;
    struct json_doc doc = {0};
    bool is_slow = !c->ending && cluster_random(c, 20) == 0;
    w->next_us = c->now_us + cluster_between(c, 0, is_slow ? 2000 * HTTP_LOCK_MS : 80000);
    if (!h->is_complete || h->status == 503)
        return;
    if (h->status != 200)
        response_unexpected(c, h, "a take");
    else if (response_parse(c, &doc, bytes_slice(&h->body)))
        hold_items(c, w, &doc);
    json_free(&doc);
}

static void send_take(struct cluster *c, struct http_worker *w)
{
    static const char *const more[] = {"", "", "&raw=true", "&from=earliest", "&from=1h"};
    w->max = (int)cluster_between(c, 1, HTTP_TAKE_MAX);
    w->wait_s = (int)cluster_random(c, 3);
    w->http.done = take_ended;
    const char *target =
        arena_printf(&c->arena, QUEUE_PATH "take?max=%d&wait=%ds&lock=%dms%s%s", w->max, w->wait_s,
                     HTTP_LOCK_MS, takers->jobs->is_ordered ? "&ordering=key" : "",
                     more[cluster_random(c, sizeof more / sizeof *more)]);
    if (sim_http_start(
            c, &w->http, ANY_NODE,
            (struct sim_request){"POST", target, .body = slice_str(w->max % 2 ? "{}" : "")}))
        w->life = c->node[w->http.node].life;
}

/* ---- reporting ---- */

static bool lists_receipt(const struct json_doc *doc, const char *member, const char *receipt)
{
    uint32_t list = json_get(doc, 0, member);
    uint32_t i = list == JSON_NONE ? JSON_NONE : json_first(doc, list);
    while (i != JSON_NONE && !json_string_is(doc, i, slice_str(receipt)))
        i = json_sibling(doc, list, i);
    return i != JSON_NONE;
}

static void settle_reported(struct cluster *c, struct http_worker *w, const struct json_doc *doc)
{
    int kept = 0, applied = 0, status = 200;
    for (struct http_job *job = w->held; job < w->held + w->held_n; job++) {
        bool stays = !job->is_reported;
        if (lists_receipt(doc, "unconfirmed", job->receipt)) {
            status = 503;
            stays = true;
        } else if (lists_receipt(doc, "expired", job->receipt)) {
            status = status == 200 ? 409 : status;
        } else if (job->is_reported) {
            applied++;
            takers->jobs->workers_until_us = w->http.sent_us + HTTP_RUNNING_US;
            job_confirmed(c, takers->jobs, &job->delivery);
            stays = job->delivery.verdict == QUEUE_RENEW;
            job->delivery.verdict = 0;
        }
        if (stays)
            w->held[kept++] = *job;
    }
    w->held_n = kept;
    if (status != w->http.status || applied != response_int(doc, 0, "applied"))
        response_unexpected(c, &w->http, "a report on receipts");
}

static void report_ended(struct cluster *c, struct sim_http *h)
{
    struct http_worker *w = (struct http_worker *)h;
    struct json_doc doc = {0};
    w->next_us = c->now_us + (h->status == 200 ? 0 : 100000);
    if (h->is_complete && response_parse(c, &doc, bytes_slice(&h->body)) &&
        (h->status != 503 || json_get(&doc, 0, "applied") != JSON_NONE))
        settle_reported(c, w, &doc);
    json_free(&doc);
}

static void decide_job(struct cluster *c, struct job_delivery *d)
{
    job_decided(c, takers->jobs, d,
                cluster_random(c, 10) ? job_draw_verdict(c, takers->jobs, d) : QUEUE_RENEW);
    d->delay_ms = d->verdict == QUEUE_RELEASE && cluster_random(c, 4) == 0 ? HTTP_LONG_DELAY_MS : 0;
}

/* Reports the first job and all that have the same outcome: one in the query, or more in a body. */
static void send_report(struct cluster *c, struct http_worker *w)
{
    static const char *const verb[] = {[QUEUE_ACCEPT] = "acknowledge",
                                       [QUEUE_RELEASE] = "release",
                                       [QUEUE_REJECT] = "reject",
                                       [QUEUE_RENEW] = "renew"};
    const struct job_delivery *first = &w->held[0].delivery;
    const char *receipts = "", *query = "", *member = "";
    int n = 0;
    for (struct http_job *job = w->held; job < w->held + w->held_n; job++) {
        if (!job->delivery.verdict)
            decide_job(c, &job->delivery);
        job->is_reported =
            job->delivery.verdict == first->verdict && job->delivery.delay_ms == first->delay_ms;
        if (job->is_reported)
            receipts = quoted(c, "%s%s'%s'", receipts, n++ ? "," : "", job->receipt);
    }
    if (first->verdict != QUEUE_ACCEPT) {
        const char *name = first->verdict == QUEUE_RENEW ? "lock"
                           : first->delay_ms             ? "delay"
                                                         : "reason";
        int ms = first->delay_ms ? HTTP_LONG_DELAY_MS : HTTP_LOCK_MS;
        query = quoted(c, "&%s=%dms", name, ms);
        member = quoted(c, ",'%s':'%dms'", name, ms);
    }
    struct sim_request request = {"POST",
                                  .target = quoted(c, QUEUE_PATH "%s", verb[first->verdict])};
    if (n == 1)
        request.target = quoted(c, "%s?receipt=%s%s", request.target, w->held[0].receipt, query);
    else
        request.body = slice_str(quoted(c, "{'receipts':[%s]%s}", receipts, member));
    w->http.done = report_ended;
    sim_http_start(c, &w->http, ANY_NODE, request);
}

/* ---- mistakes ---- */

static void mistake_ended(struct cluster *c, struct sim_http *h)
{
    if (h->is_complete && h->status != 400 && h->status != 503)
        response_unexpected(c, h, "an invalid request to a queue");
}

static void send_mistake(struct cluster *c, struct http_worker *w)
{
    static const char *const mistake[][2] = {{"take?max=0", ""},
                                             {"take?lock=1ms", ""},
                                             {"take?ordering=time", ""},
                                             {"take", "{'max':1}"},
                                             {"acknowledge", ""},
                                             {"acknowledge?receipt=1.2.3", ""},
                                             {"release", "{'receipts':7}"},
                                             {"renew", "{"}};
    const char *const *one = mistake[cluster_random(c, sizeof mistake / sizeof *mistake)];
    w->http.done = mistake_ended;
    sim_http_start(c, &w->http, ANY_NODE,
                   (struct sim_request){"POST", quoted(c, QUEUE_PATH "%s", one[0]),
                                        .body = slice_str(quoted(c, "%s", one[1]))});
}

/* ---- planted bugs ---- */

static const struct cluster_plant takers_plants[] = {
    {PLANT_UNCONFIRMED_IS_APPLIED, "safety 72",
     "a receipt with an unknown outcome counts as applied"},
    {PLANT_RELEASE_DELAY_DROPPED, "safety 68", "the delay of a release over HTTP is ignored"},
    {PLANT_TAKES_UNCOMMITTED, "safety 70", "a take over HTTP reads uncommitted records"},
    {PLANT_WORKERS_UNKNOWN, "safety 71", "the queues of running HTTP workers can be deleted"},
    {0},
};

WRAPPED(int64_t, queue_store_workers_ms, const struct queue_store *s, size_t at, int64_t wall_ms)
{
    return jobs_planted(PLANT_WORKERS_UNKNOWN) ? 0 : __real_queue_store_workers_ms(s, at, wall_ms);
}

static acknowledge_done *planted_done;

static void hide_unknown_outcomes(void *arg, const struct acknowledge_result *result)
{
    for (size_t i = 0; i < result->n; i++)
        if (result->error[i] != WIRE_E_INVALID_RECORD_STATE)
            ((int16_t *)result->error)[i] = 0;
    planted_done(arg, result);
}

WRAPPED(void, gateway_acknowledge, struct gateway *g, const struct caller *caller,
        const struct topic_id *topic, struct slice group, const struct acknowledgement *item,
        size_t n, acknowledge_done *done, void *arg)
{
    if (jobs_planted(PLANT_UNCONFIRMED_IS_APPLIED) && done &&
        slice_eq_str(group, takers->jobs->group)) {
        planted_done = done;
        done = hide_unknown_outcomes;
    }
    if (jobs_planted(PLANT_RELEASE_DELAY_DROPPED) && item->verdict == QUEUE_RELEASE)
        ((struct acknowledgement *)item)->delay_ms = -1;
    __real_gateway_acknowledge(g, caller, topic, group, item, n, done, arg);
}

WRAPPED(struct gateway_call *, queue_call_leader, struct gateway *g, const struct view_topic *t,
        struct call_request call, struct wire_queue_take_request request, call_done *done,
        void *arg)
{
    request.read_committed &= !jobs_planted(PLANT_TAKES_UNCOMMITTED);
    return __real_queue_call_leader(g, t, call, request, done, arg);
}

/* The group's default would otherwise make up for the request. */
WRAPPED(struct queue_settings, queue_settings_of, const struct broker *b,
        const struct view_share *share)
{
    struct queue_settings settings = __real_queue_settings_of(b, share);
    settings.committed &= !jobs_planted(PLANT_TAKES_UNCOMMITTED);
    return settings;
}

/* ---- the workload ---- */

static void takers_open(struct cluster *c)
{
    sim_gateway_enable(c);
    takers = MEM_NEW(struct http_takers);
    takers->jobs = jobs_new(c, "j.http", "takers");
    takers->jobs->lock_ms = HTTP_LOCK_MS;
}

static const char *takers_documents(struct cluster *c)
{
    return jobs_documents(c, takers->jobs, "");
}

static void takers_tick(struct cluster *c)
{
    jobs_tick(c, takers->jobs);
    const struct jobs_operator *o = &takers->jobs->admin;
    if (tiered_workers_rest(c) ||
        (o->task >= JOBS_DELETE_OFFSETS && c->now_us > o->due_us + HTTP_STOP_US))
        return;
    for (struct http_worker *w = takers->worker; w < takers->worker + HTTP_WORKERS; w++) {
        if (!sim_http_is_idle(c, &w->http, w->patience_us) || c->now_us < w->next_us)
            continue;
        w->patience_us =
            HTTP_PATIENCE_US >> (c->ending || cluster_random(c, 8) ? 0 : cluster_random(c, 14));
        if (!c->ending && cluster_random(c, 40) == 0) {
            w->held_n = 0; /* it has crashed */
            send_mistake(c, w);
        } else {
            (w->held_n > 0 ? send_report : send_take)(c, w);
        }
    }
}

static void takers_stepped(struct cluster *c, struct sim_node *n)
{
    jobs_follow(c, takers->jobs, n);
}

static bool takers_are_done(struct cluster *c, char *why, size_t size)
{
    (void)c;
    return jobs_are_done(takers->jobs, why, size);
}

static void takers_close(struct cluster *c)
{
    for (int i = 0; i < HTTP_WORKERS; i++)
        sim_http_free(&takers->worker[i].http);
    jobs_free(c, takers->jobs);
    mem_free(takers);
}

const struct workload workload_workers = {
    .option = "--workers",
    .plants = takers_plants,
    .open = takers_open,
    .documents = takers_documents,
    .topic = "j.http",
    .tick = takers_tick,
    .stepped = takers_stepped,
    .is_done = takers_are_done,
    .close = takers_close,
};
