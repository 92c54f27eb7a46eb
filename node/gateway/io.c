/* Connects the gateway's core to the operating system and to the node's other threads. */
#include "admin/admission.h"
#include "api/api.h"
#include "auditstore/ledger.h"
#include "base/check.h"
#include "base/mem.h"
#include "broker/accounting.h"
#include "broker/broker.h"
#include "broker/trace_note.h"
#include "catalogue/replies/relations.h"
#include "events/client/client.h"
#include "events/send/request.h"
#include "flows/flows.h"
#include "gateway/outbound.h"
#include "gateway/thread.h"
#include "threads/thread.h"

#include <sodium.h>
#include <stdatomic.h>
#include <stdio.h>

static int64_t loop_ms(const struct gateway *g)
{
    return (int64_t)uv_now(&thread_of(g)->loop);
}

static int64_t unix_ms(const struct gateway *g)
{
    (void)g;
    return thread_time_ms();
}

static bool doubts_time(const struct gateway *g)
{
    int64_t ms, or_ms;
    (void)g;
    thread_time_at(thread_boot_ms(), &ms, &or_ms);
    return or_ms != 0;
}

static void fill_random(struct gateway *g, void *out, size_t n)
{
    (void)g;
    randombytes_buf(out, n);
}

static void lock_shared(const struct gateway *g)
{
    pthread_mutex_lock(&thread_of(g)->all->core_lock);
}

static void unlock_shared(const struct gateway *g)
{
    pthread_mutex_unlock(&thread_of(g)->all->core_lock);
}

/* ---- Background work ---- */

struct job {
    uv_work_t request;
    struct gateway *gateway;
    void (*work)(void *arg), (*done)(void *arg);
    void *arg;
};

static void run_job(uv_work_t *request)
{
    struct job *j = request->data;
    j->work(j->arg);
}

static void finish_job(uv_work_t *request, int status)
{
    struct job *j = request->data;
    (void)status;
    thread_of(j->gateway)->jobs_n--;
    j->done(j->arg);
    mem_free(j);
}

static void start_job(struct gateway *g, void (*work)(void *arg), void (*done)(void *arg),
                      void *arg)
{
    struct job *j = MEM_NEW(struct job);
    *j = (struct job){.request.data = j, .gateway = g, .work = work, .done = done, .arg = arg};
    thread_of(g)->jobs_n++;
    int rc = uv_queue_work(&thread_of(g)->loop, &j->request, run_job, finish_job);
    ASSERT(rc == 0);
}

/* ---- The rest of the node ---- */

static bool has_lease(const struct gateway *g)
{
    return gateway_has_lease(thread_of(g)->all);
}

static int64_t site_lease_now_ms(const struct gateway *g)
{
    (void)g;
    return thread_boot_ms();
}

static void extend_site_lease(struct gateway *g, int64_t until_ms)
{
    atomic_store(&thread_of(g)->all->site_lease_until_ms, until_ms);
}

static bool has_site_lease(const struct gateway *g)
{
    return gateway_has_site_lease(thread_of(g)->all);
}

static bool broker_runs(const struct gateway *g)
{
    return runtime_runs(thread_of(g)->all->config.runtime);
}

static void change_catalogue(struct gateway *g, struct request *request)
{
    (void)catalogue_call_start(g, request, NULL, NULL);
}

/* On the data thread. */
static void merge(void *arg, struct broker *b)
{
    struct flows *unreported = arg;
    for (size_t i = 0; b != NULL && i < flows_size(unreported); i++) {
        const struct flow *f = flows_at(unreported, i);
        flows_merge(broker_flows(b), f);
        if (f->id.kind == FLOW_HTTP_READER)
            broker_count_http_read(b, f->id.principal, f->total.bytes);
    }
    flows_free(unreported);
}

static void report_flows(struct gateway *g, struct flows *flows)
{
    runtime_ask_broker(thread_of(g)->all->config.runtime, merge, flows);
}

static void note_rejected(struct gateway *g, const struct send_input *in,
                          const struct send_record *r)
{
    struct trace_note note = {
        .kind = NOTE_UNREAD, .time_ms = in->time_ms, .view = in->view, .topic = in->topic};
    struct noted_verdict verdict = {.index = -1};
    struct bytes batch = {0}, detail = {0};
    if (r) {
        send_describe_failed(r, &batch, &detail);
        note = (struct trace_note){.kind = NOTE_REJECTED,
                                   .time_ms = in->time_ms,
                                   .view = in->view,
                                   .topic = in->topic,
                                   .partition = r->partition,
                                   .principal = in->principal,
                                   .client_id = SLICE_LIT(GATEWAY_CLIENT_ID),
                                   .detail = bytes_slice(&detail),
                                   .batch = bytes_slice(&batch),
                                   .is_json = true,
                                   .verdict = &verdict,
                                   .verdicts_n = view_topic_has_replies(in->view, in->topic)};
        (void)snprintf(verdict.code, sizeof verdict.code, "%.*s", SLICE_FMT(r->problem->code));
        (void)snprintf(verdict.path, sizeof verdict.path, "%.*s", SLICE_FMT(r->problem->path));
        (void)snprintf(verdict.detail, sizeof verdict.detail, "%.*s",
                       SLICE_FMT(r->problem->detail));
    }
    ledger_add_note(thread_of(g)->all->config.ledger, &note);
    bytes_free(&batch);
    bytes_free(&detail);
}

static void audit_read(struct exchange *x, struct slice topic)
{
    const struct gateway_config *config = &thread_of(x->gateway)->all->config;
    if (api_is_browser(&x->caller,
                       slice_eq_str(exchange_field(x, "sec-fetch-site"), "same-origin")))
        config->audit_read(config->arg, &x->caller, topic, x->request_id);
}

static struct upstream *open_upstream(struct gateway *g, int32_t node, const struct caller *caller,
                                      const struct upstream_handler *handler, void *arg)
{
    return upstream_open(g, node, caller, 0, handler, arg);
}

static bool is_congested(const struct gateway *g)
{
    return http_server_is_congested(thread_of(g)->http);
}

static bool admit(struct exchange_state *r)
{
    struct gateway *g = r->x.gateway;
    if (admission_admit(thread_of(g)->all->admission, r->conn, g->view, &r->x.caller))
        return true;
    exchange_problem(&r->x, 503, ADMISSION_REFUSED_CODE, ADMISSION_REFUSED_TEXT);
    return false;
}

const struct gateway_io gateway_thread_io = {
    .now_ms = loop_ms,
    .time_ms = unix_ms,
    .doubts_time = doubts_time,
    .random = fill_random,
    .work = start_job,
    .loops = {.lock = lock_shared, .unlock = unlock_shared, .post = gateway_thread_post},
    .scratch = {scratch_file_open, scratch_file_write, scratch_file_read, scratch_file_close},
    .has_lease = has_lease,
    .site_lease = {site_lease_now_ms, extend_site_lease, has_site_lease},
    .broker_runs = broker_runs,
    .change_catalogue = change_catalogue,
    .report_flows = report_flows,
    .note_rejected = note_rejected,
    .audit_read = audit_read,
    .log_in = exchange_log_in,
    .admit = admit,
    .catalogue = {.ask = catalogue_call_start, .cancel = catalogue_call_cancel},
    .upstream = {.open = open_upstream,
                 .open_foreign = upstream_open_foreign,
                 .send = upstream_send,
                 .close = upstream_close},
    .http = {.is_congested = is_congested,
             .length = http_stream_length,
             .will_wait = http_stream_will_wait,
             .read = http_stream_read,
             .pause = http_stream_pause,
             .begin = http_stream_begin,
             .write = http_stream_write,
             .is_writable = http_stream_is_writable,
             .end = http_stream_end,
             .cut = http_stream_cut},
    .frames = &gateway_frames,
    .post = webhook_post,
    .cancel_post = webhook_post_cancel,
    .read_link_token = link_token_read_start,
    .registry = {registry_get_start, registry_get_cancel},
};
