/* One gateway thread: its start on first use, its loop, and its shutdown. */
#include "gateway/thread.h"
#include "admin/admission.h"
#include "admin/passwords.h"
#include "api/api.h"
#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "events/loop/placement.h"
#include "events/loop/shared.h"
#include "gateway/outbound.h"
#include "mirror/migrate/census.h"
#include "mirror/mirror.h"
#include "net/tls.h"
#include "replies/replies.h"
#include "runtime/publish.h"
#include "usage/connections.h"
#include "webhook/webhooks.h"

#include <openssl/sha.h>
#include <stdatomic.h>
#include <stdio.h>

enum { ROUNDS_PER_ITERATION = 4 };

/* ---- Tasks for other loops, which are woken once for all those of an iteration ---- */

struct loop_tasks {
    struct loop_task {
        void (*run)(void *arg);
        void *arg;
    } * v;
    size_t n, cap;
};

void gateway_thread_post(struct gateway *from, struct gateway *to, void (*task)(void *arg),
                         void *arg)
{
    struct loop_tasks **box = &thread_of(from)->outbox[thread_of(to)->index];
    struct loop_tasks *t = *box = *box ? *box : MEM_NEW(struct loop_tasks);
    MEM_ROOM(t->v, t->n, t->cap, 8);
    t->v[t->n++] = (struct loop_task){task, arg};
}

static void send_tasks(struct gateway_thread *g)
{
    for (unsigned i = 0; i < g->all->n; i++) {
        if (g->outbox[i])
            inbox_send(&g->all->thread[i].inbox, MESSAGE_TASKS, 0, g->outbox[i]);
        g->outbox[i] = NULL;
    }
}

/* ---- Shutdown, on the thread ---- */

static void on_http_stopped(void *arg)
{
    struct gateway_thread *g = arg;
    g->http = NULL;
}

static void begin_stop(struct gateway_thread *g, unsigned grace_ms)
{
    atomic_store(&g->is_stopping, true);
    inspect_stop_all(&g->core);
    census_stop_all(&g->core);
    http_server_stop(g->http, grace_ms, on_http_stopped, g);
    if (g->index == 0)
        link_monitor_stop(g);
    gateway_begin_stop(&g->core);
    if (g->index == 0) {
        webhooks_stop(&g->core);
        mirror_stop(&g->core);
        reply_monitor_stop(g);
    }
}

static void tell_first(struct gateway_thread *g, enum gateway_message kind)
{
    send_tasks(g);
    if (g->index > 0 && g->running)
        inbox_send(&g->all->thread->inbox, (int)kind, 0, NULL);
}

/* The first loop works for the others, so it takes each step after them. */
static void continue_stop(struct gateway_thread *g)
{
    bool is_first = g->index == 0;
    if (g->core.phase == GATEWAY_STOPPING && !g->http &&
        (!is_first || (g->all->serving_n == 0 && webhooks_are_stopped(&g->core) &&
                       replies_are_stopped(&g->core)))) {
        gateway_begin_drain(&g->core);
        tell_first(g, MESSAGE_DRAINING);
    }
    if (g->jobs_n == 0 && gateway_is_drained(&g->core) && (!is_first || g->all->running_n == 0)) {
        g->core.phase = GATEWAY_STOPPED;
        tell_first(g, MESSAGE_STOPPED);
    }
}

/* ---- The loop ---- */

static void on_alarm(uv_timer_t *timer)
{
    (void)timer; /* it only ends the wait for input */
}

/* Runs before the loop waits for input. Timers and output are handled here, so that everything one
 * iteration produces for a socket goes out in one system call. */
static void on_prepare(uv_prepare_t *prepare)
{
    struct gateway_thread *g = prepare->data;
    bool busy = true;
    if (g->core.shared->memory_bytes != g->all->memory_bytes)
        g->core.shared->memory_bytes = g->all->memory_bytes;
    if (g->http)
        http_server_set_memory(g->http, 0,
                               gateway_budget(g->core.shared, GATEWAY_OUTPUT_MAX_BYTES));
    for (int round = 0; busy && round < ROUNDS_PER_ITERATION; round++) {
        busy = gateway_fire_timers(&g->core);
        if (g->http && http_server_flush(g->http))
            busy = true;
    }
    send_tasks(g);
    continue_stop(g);
    if (g->core.phase == GATEWAY_STOPPED) {
        uv_prepare_stop(prepare);
        uv_stop(&g->loop);
        return;
    }
    int64_t next_ms = busy ? 0 : deadlines_next_ms(&g->core.timers),
            now_ms = gateway_now_ms(&g->core);
    if (next_ms == INT64_MAX)
        uv_timer_stop(&g->alarm);
    else
        uv_timer_start(&g->alarm, on_alarm, next_ms > now_ms ? (uint64_t)(next_ms - now_ms) : 0, 0);
}

static void refresh_view(struct gateway_thread *g)
{
    if (!atomic_load(&g->has_new_view))
        return;
    pthread_mutex_lock(&g->all->lock);
    const struct view *v = view_ref(g->all->newest_view);
    atomic_store(&g->has_new_view, false);
    pthread_mutex_unlock(&g->all->lock);
    gateway_use_view(&g->core, v);
}

static void follow_view(struct gateway_thread *g)
{
    refresh_view(g);
    if (g->index == 0) {
        link_monitor_follow_view(g);
        reply_monitor_follow_view(g);
    }
    if (g->index == 0 && view_documents_of(g->core.view, DOCUMENT_WEBHOOK, NULL) > 0)
        webhooks_start(&g->core);
    if (g->index == 0 && view_documents_of(g->core.view, DOCUMENT_LINK, NULL) > 0)
        mirror_start(&g->core);
}

/* A question is sent only before MESSAGE_STOP. */
static void on_question(struct gateway_thread *g, struct webhook_question *q)
{
    follow_view(g);
    webhooks_ask(&g->core, q);
}

/* Like a question, it is sent only before MESSAGE_STOP. */
static void on_relayed(struct gateway_thread *g, struct relayed_client *client)
{
    follow_view(g);
    kafka_relay_start(&g->core, client);
    mem_free(client);
}

static void on_link_report(struct gateway_thread *g, struct link_report_question *q)
{
    struct err err;
    follow_view(g);
    if (q->takes_census)
        census_start(&g->core, q->name, (struct census_request){q->json, q->done, q->arg});
    else
        q->done(q->arg, link_monitor_report(g, q->name, q->json, &err) ? &err : NULL);
    mem_free(q);
}

static void on_overdue(struct gateway_thread *g, struct overdue_query *q)
{
    follow_view(g);
    replies_query(&g->core, q);
    mem_free(q);
}

static void on_reset_relations(struct gateway_thread *g)
{
    follow_view(g);
    replies_reset(&g->core);
}

static void on_inspect(struct gateway_thread *g, struct inspect_request *request)
{
    follow_view(g);
    inspect_start(&g->core, request);
}

static void on_tasks(struct gateway_thread *g, struct loop_tasks *t)
{
    refresh_view(g);
    for (size_t i = 0; i < t->n; i++)
        t->v[i].run(t->v[i].arg);
    mem_free(t->v);
    mem_free(t);
}

static void on_arrival(struct gateway_thread *g, struct http_client *client)
{
    g->load -= client->totals != NULL; /* on_connections counts it from now on */
    if (g->core.phase == GATEWAY_SERVING)
        http_server_resume(g->http, client);
    else
        http_client_refuse(client, "stopping", "the node is shutting down");
}

static void receive(void *arg, const struct inbox_message *m)
{
    struct gateway_thread *g = arg;
    if (m->kind == MESSAGE_TASKS)
        on_tasks(g, m->p);
    else if (m->kind == MESSAGE_RESULT)
        catalogue_call_finish(m->p);
    else if (m->kind == MESSAGE_CLIENT)
        on_arrival(g, m->p);
    else if (m->kind == MESSAGE_VIEW && g->core.phase != GATEWAY_STOPPED)
        follow_view(g);
    else if (m->kind == MESSAGE_WEBHOOK)
        on_question(g, m->p);
    else if (m->kind == MESSAGE_RELAY)
        on_relayed(g, m->p);
    else if (m->kind == MESSAGE_LINK_REPORT)
        on_link_report(g, m->p);
    else if (m->kind == MESSAGE_INSPECT)
        on_inspect(g, m->p);
    else if (m->kind == MESSAGE_LINK_TOKEN)
        link_token_read_finish(m->p);
    else if (m->kind == MESSAGE_OVERDUE)
        on_overdue(g, m->p);
    else if (m->kind == MESSAGE_RESET_RELATIONS)
        on_reset_relations(g);
    else if (m->kind == MESSAGE_STOP)
        begin_stop(g, (unsigned)m->id);
    else if (m->kind == MESSAGE_DRAINING)
        g->all->serving_n--;
    else if (m->kind == MESSAGE_STOPPED)
        g->all->running_n--;
}

static void on_head(void *arg, struct http_conn *c, const struct http_request *head)
{
    struct gateway_thread *g = arg;
    refresh_view(g); /* a client must see the change that it has just made */
    struct exchange_state *r =
        exchange_new(&g->core, c, head, head->tag ? &g->all->config.listener[head->tag - 1] : NULL);
    proxies_set_address(&g->all->proxies, head, &r->x.caller);
    http_stream_accept(c, r, &r->head);
    exchange_dispatch(r, head);
}

static void on_connections(void *arg, int delta)
{
    struct gateway_thread *g = arg;
    gateway_count(&g->core, GATEWAY_CONNECTIONS, delta);
    g->load += delta;
}

static bool is_for_admin(void *arg, const struct http_request *head)
{
    (void)arg;
    return head->tag == 0 && !routes_have_path(head->path);
}

static void give_back(void *arg, struct http_client *client)
{
    struct gateway_thread *g = arg;
    g->all->config.give_back(g->all->config.arg, client);
}

static void *choose_loop(void *arg, const struct http_request *head,
                         struct http_placement *placement)
{
    struct gateway_thread *g = arg;
    struct gateway_threads *all = g->all;
    struct loop_loads loads = {.loops_n = all->n};
    struct err err;
    for (unsigned i = 0; i < all->n; i++)
        loads.connections[i] = (unsigned)all->thread[i].load;
    struct loop_choice choice = gateway_place(&loads, g->index, &placement->stay, head);
    struct gateway_thread *to = &all->thread[choice.loop];
    placement->must_move = choice.is_required;
    if (to == g || g->core.phase != GATEWAY_SERVING)
        return NULL;
    if (to->index == 0)
        return to;
    pthread_mutex_lock(&all->lock);
    if (all->may_run && gateway_thread_start(to, &err))
        log_limit("gateway", "threads", "a further gateway loop cannot start",
                  LOG_T("why", err.msg));
    bool serves = all->may_run && to->running;
    pthread_mutex_unlock(&all->lock);
    return serves ? to : NULL;
}

static void move_to_loop(void *destination, struct http_client *client)
{
    struct gateway_thread *to = destination;
    to->load++;
    inbox_send(&to->inbox, MESSAGE_CLIENT, 0, client);
}

static void publish_core_account(void *arg)
{
    struct gateway_thread *g = arg;
    gateway_lock(&g->core);
    runtime_publish_account(g->all->config.runtime, g->core.shared->account);
    gateway_unlock(&g->core);
}

static void open_loop(struct gateway_thread *g)
{
    static const struct http_stream_hooks hooks = {.head = on_head,
                                                   .body = exchange_on_body,
                                                   .bad_body = exchange_on_bad_body,
                                                   .writable = exchange_on_writable,
                                                   .closed = exchange_on_closed,
                                                   .counted = on_connections};
    struct api_config api = {.token_required = true, .node_id = g->all->config.core.node_id};
    struct admission_config admission = {.name = "events-max-connections",
                                         .limit = g->all->config.core.max_connections,
                                         .runtime = g->all->config.runtime,
                                         .on_publish = publish_core_account,
                                         .arg = g};
    if (g->index == 0)
        g->all->admission = admission_open(&g->loop, &admission);
    struct http_limits limits = {.streams = &hooks,
                                 .max_queued_bytes = GATEWAY_OUTPUT_MAX_BYTES,
                                 .is_foreign = is_for_admin,
                                 .transfer = give_back,
                                 .totals = &g->all->totals,
                                 .choose = g->all->n > 1 ? choose_loop : NULL,
                                 .move = move_to_loop,
                                 .admission = admission_of_server(g->all->admission),
                                 .max_connections = (unsigned)connections_ceiling(admission.limit),
                                 .max_connections_name = admission.name,
                                 .head_timeout_ms = GATEWAY_HEAD_TIMEOUT_MS,
                                 .body_min_bytes_per_s = GATEWAY_BODY_MIN_BYTES_PER_S,
                                 .idle_timeout_ms = GATEWAY_IDLE_TIMEOUT_MS,
                                 .write_timeout_ms = GATEWAY_WRITE_TIMEOUT_MS};
    uv_timer_init(&g->loop, &g->alarm);
    uv_prepare_init(&g->loop, &g->prepare);
    g->prepare.data = g;
    uv_prepare_start(&g->prepare, on_prepare);
    SHA256((const uint8_t *)g->all->config.own_token, strlen(g->all->config.own_token),
           api.own_token_sha256);
    memcpy(api.token_sha256, g->all->config.admin_sha256, sizeof api.token_sha256);
    g->api = api_new(&api);
    if (g->index == 0)
        g->all->passwords = passwords_new();
    int rc = http_server_start(&g->http, &g->loop, NULL, 0, &limits, NULL, g, NULL);
    ASSERT(rc == 0);
    g->has_loop = true;
}

int gateway_thread_open(struct gateway_thread *g, struct err *err)
{
    if (g->has_loop)
        return 0;
    int rc = inbox_open(&g->inbox, &g->loop, receive, g, err);
    if (rc)
        return rc;
    open_loop(g);
    return 0;
}

int gateway_thread_start(struct gateway_thread *g, struct err *err)
{
    if (g->running)
        return 0;
    char name[24] = "writ-gateway";
    if (g->index > 0)
        (void)snprintf(name, sizeof name, "writ-gateway-%u", g->index);
    int rc = gateway_thread_open(g, err);
    if (!rc)
        rc = inbox_run(&g->inbox, &g->thread, name, err);
    g->running = rc == 0;
    return rc;
}

void gateway_thread_close(struct gateway_thread *g)
{
    if (!g->has_loop) {
        gateway_close(&g->core);
        return;
    }
    if (g->core.phase == GATEWAY_SERVING) { /* the thread never ran */
        begin_stop(g, 0);
        uv_run(&g->loop, UV_RUN_DEFAULT);
    }
    gateway_close(&g->core);
    uv_close((uv_handle_t *)&g->prepare, NULL);
    uv_close((uv_handle_t *)&g->alarm, NULL);
    inbox_drain(&g->inbox);
    if (g->index == 0)
        admission_close(g->all->admission);
    inbox_end(&g->inbox);
    api_free(g->api);
    tls_free(g->tls);
}
