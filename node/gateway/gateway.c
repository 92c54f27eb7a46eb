/* The gateway as the rest of the node sees it. Connections and questions go to the first loop. */
#include "admin/passwords.h"
#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "gateway/thread.h"
#include "replies/query.h"
#include "threads/cores.h"
#include "threads/thread.h"

#include <openssl/crypto.h>
#include <stdatomic.h>
#include <unistd.h>

_Static_assert((int)CORES_LOOPS_MAX <= (int)GATEWAY_LOOPS_MAX, "the core has room for all loops");

bool gateway_serves(struct slice path)
{
    return routes_have_path(path);
}

/* ---- Calls from other threads ---- */

void gateway_take(struct gateway_threads *g, struct http_client *client)
{
    struct err err;
    pthread_mutex_lock(&g->lock);
    if (g->may_run && gateway_thread_start(g->thread, &err))
        log_event(LOG_WARN, "gateway", "the gateway cannot start", LOG_T("why", err.msg));
    if (g->may_run && g->thread->running)
        inbox_send(&g->thread->inbox, MESSAGE_CLIENT, 0, client);
    else
        http_client_free(client);
    pthread_mutex_unlock(&g->lock);
}

void gateway_relay(struct gateway_threads *g, const struct relayed_client *client)
{
    struct err err;
    pthread_mutex_lock(&g->lock);
    if (g->may_run && gateway_thread_start(g->thread, &err))
        log_event(LOG_WARN, "gateway", "the gateway cannot start", LOG_T("why", err.msg));
    if (g->may_run && g->thread->running)
        inbox_send(&g->thread->inbox, MESSAGE_RELAY, 0,
                   memcpy(mem_alloc(sizeof *client), client, sizeof *client));
    else
        close(client->fd);
    pthread_mutex_unlock(&g->lock);
}

static int send_question(struct gateway_threads *g, enum gateway_message kind, const void *q,
                         size_t size, struct err *err)
{
    pthread_mutex_lock(&g->lock);
    int rc = g->may_run ? gateway_thread_start(g->thread, err)
                        : err_set(err, ERR_UNAVAILABLE, "the node is starting or stopping");
    if (!rc)
        inbox_send(&g->thread->inbox, (int)kind, 0, memcpy(mem_alloc(size), q, size));
    pthread_mutex_unlock(&g->lock);
    return rc;
}

void gateway_ask_webhook(struct gateway_threads *g, const struct webhook_question *q)
{
    struct err err;
    if (send_question(g, MESSAGE_WEBHOOK, q, sizeof *q, &err))
        q->done(q->arg, &err);
}

void gateway_ask_link_report(struct gateway_threads *g, const struct link_report_question *q)
{
    struct err err;
    if (send_question(g, MESSAGE_LINK_REPORT, q, sizeof *q, &err))
        q->done(q->arg, &err);
}

void gateway_query_overdue(struct gateway_threads *g, const struct overdue_query *q)
{
    struct err err;
    if (send_question(g, MESSAGE_OVERDUE, q, sizeof *q, &err))
        q->done(q->arg, NULL, &err);
}

void gateway_reset_relations(struct gateway_threads *g)
{
    pthread_mutex_lock(&g->lock);
    if (g->may_run && g->thread->running)
        inbox_send(&g->thread->inbox, MESSAGE_RESET_RELATIONS, 0, NULL);
    pthread_mutex_unlock(&g->lock);
}

/* With the lock held. */
static void announce_view(struct gateway_threads *g)
{
    struct err err;
    if (g->may_run &&
        (view_documents_of(g->newest_view, DOCUMENT_WEBHOOK, NULL) > 0 ||
         view_documents_of(g->newest_view, DOCUMENT_LINK, NULL) > 0 ||
         view_relations_count(g->newest_view) > 0) &&
        gateway_thread_start(g->thread, &err))
        log_event(LOG_WARN, "gateway", "the gateway cannot start", LOG_T("why", err.msg));
    for (unsigned i = 0; i < g->n; i++)
        if (g->may_run && g->thread[i].running)
            inbox_send(&g->thread[i].inbox, MESSAGE_VIEW, 0, NULL);
}

void gateway_set_view(struct gateway_threads *g, const struct view *v)
{
    pthread_mutex_lock(&g->lock);
    const struct view *old = g->newest_view;
    g->newest_view = v;
    for (unsigned i = 0; i < g->n; i++)
        atomic_store(&g->thread[i].has_new_view, true);
    announce_view(g);
    pthread_mutex_unlock(&g->lock);
    if (old)
        view_unref(old);
}

void gateway_inspect_source(struct gateway_threads *g, const struct inspect_request *request)
{
    struct err err;
    if (send_question(g, MESSAGE_INSPECT, request, sizeof *request, &err))
        request->done(request->arg, &err);
}

void gateway_set_lease(struct gateway_threads *g, int64_t until_boot_ms)
{
    atomic_store(&g->lease_until_ms, until_boot_ms);
}

void gateway_set_memory(struct gateway_threads *g, int64_t bytes)
{
    g->memory_bytes = bytes < GATEWAY_BODIES_MAX_BYTES ? (size_t)bytes : 0;
}

bool gateway_has_site_lease(const struct gateway_threads *g)
{
    return thread_boot_ms() < atomic_load(&g->site_lease_until_ms);
}

bool gateway_has_lease(const struct gateway_threads *g)
{
    return thread_boot_ms() <= atomic_load(&g->lease_until_ms);
}

static void forget_certificate(struct gateway_threads *g)
{
    if (g->key_pem)
        OPENSSL_cleanse(g->key_pem, strlen(g->key_pem));
    mem_free(g->ca_cert_pem);
    mem_free(g->cert_pem);
    mem_free(g->key_pem);
}

void gateway_renew(struct gateway_threads *g, const struct runtime_tls *tls)
{
    if (!g->config.tls)
        return;
    pthread_mutex_lock(&g->lock);
    forget_certificate(g);
    g->ca_cert_pem = mem_strdup(tls->ca_cert_pem);
    g->cert_pem = mem_strdup(tls->cert_pem);
    g->key_pem = mem_strdup(tls->key_pem);
    for (unsigned i = 0; i < g->n; i++)
        g->thread[i].tls_renewed = true;
    pthread_mutex_unlock(&g->lock);
}

void gateway_metrics(const struct gateway_threads *g, struct metric_set *out)
{
    int64_t sum[GATEWAY_METRICS_N] = {0};
    for (unsigned i = 0; i < g->n; i++)
        for (int k = 0; k < GATEWAY_METRICS_N; k++)
            sum[k] += g->thread[i].core.metric[k];
#define METRIC(id, name, type, help) METRIC_VALUE(name, type, sum[GATEWAY_##id], help)
#include "events/loop/metrics.def"
}

/* ---- Start and stop ---- */

static int open_listener(struct gateway_threads *g, size_t i, struct err *err)
{
    const struct gateway_listener *l = &g->config.listener[i];
    int rc = gateway_thread_open(g->thread, err);
    if (!rc)
        rc = http_server_listen(g->thread->http, l->host, l->port, (unsigned)i + 1, &g->port[i],
                                err);
    return rc ? err_wrap(err, "events-listen") : 0;
}

int gateway_open(struct gateway_threads **out, const struct gateway_config *config, struct err *err)
{
    struct gateway_threads *g = MEM_NEW(struct gateway_threads);
    g->config = *config;
    pthread_mutex_init(&g->lock, NULL);
    pthread_mutex_init(&g->core_lock, NULL);
    pthread_mutex_init(&g->scratch_lock, NULL);
    g->n = cores_loops(config->cores) > 0 ? cores_loops(config->cores) : 1;
    g->thread = mem_zalloc(g->n, sizeof *g->thread);
    gateway_init(&g->thread->core, &gateway_thread_io, config->core);
    for (unsigned i = 0; i < g->n; i++) {
        g->thread[i].all = g;
        g->thread[i].index = i;
        if (i > 0)
            gateway_init_beside(&g->thread[i].core, &g->thread->core);
    }
    gateway_renew(g, config->tls);
    int rc = proxies_parse(config->trusted_proxies, &g->proxies, err);
    for (size_t i = 0; i < config->listeners_n && !rc; i++)
        if (config->listener[i].host)
            rc = open_listener(g, i, err);
    if (rc) {
        gateway_free(g);
        return rc;
    }
    *out = g;
    return 0;
}

int gateway_port(const struct gateway_threads *g, size_t listener)
{
    return g->port[listener];
}

int gateway_run(struct gateway_threads *g, struct err *err)
{
    pthread_mutex_lock(&g->lock);
    ASSERT(g->newest_view);
    g->may_run = true;
    /* Started by the thread that performs TLS handshakes, it would inherit a low priority. */
    int rc = g->config.listeners_n > 0 ? gateway_thread_start(g->thread, err) : 0;
    if (!rc)
        announce_view(g);
    pthread_mutex_unlock(&g->lock);
    return rc;
}

void gateway_stop(struct gateway_threads *g, unsigned grace_ms)
{
    pthread_mutex_lock(&g->lock);
    g->may_run = false;
    pthread_mutex_unlock(&g->lock); /* no thread starts from now on */
    for (unsigned i = 1; i < g->n; i++)
        g->running_n += g->thread[i].running;
    g->serving_n = g->running_n;
    for (unsigned i = 0; i < g->n; i++)
        if (g->thread[i].running)
            inbox_send(&g->thread[i].inbox, MESSAGE_STOP, grace_ms, NULL);
    for (unsigned i = 0; i < g->n; i++)
        if (g->thread[i].running)
            pthread_join(g->thread[i].thread, NULL);
}

void gateway_free(struct gateway_threads *g)
{
    for (unsigned i = g->n; i-- > 0;)
        gateway_thread_close(&g->thread[i]);
    if (g->passwords)
        passwords_free(g->passwords);
    if (g->newest_view)
        view_unref(g->newest_view);
    forget_certificate(g);
    pthread_mutex_destroy(&g->lock);
    pthread_mutex_destroy(&g->core_lock);
    pthread_mutex_destroy(&g->scratch_lock);
    mem_free(g->thread);
    mem_free(g);
}
