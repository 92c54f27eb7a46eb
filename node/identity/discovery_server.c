/* The formation listener. */
#include "identity/discovery_state.h"

#include "base/mem.h"
#include "http/http.h"
#include "identity/secret_file.h"
#include "threads/inbox.h"
#include "threads/thread.h"

#include <sodium.h>
#include <stdio.h>

enum {
    CONNECTIONS_MAX = 256,
    ADMISSIONS_MAX = 4,
    TIMEOUT_MS = 10000,
    BODY_MIN_BYTES_PER_S = 1024,
};

/* A request and its response. An admission is carried out on libuv's thread pool. */
struct exchange {
    uv_work_t work;
    struct discovery *discovery;
    uint64_t http_id;
    uint8_t key[FORMATION_KEY_BYTES], request_nonce[FORMATION_NONCE_BYTES];
    struct formation_message request, response;
};

void discovery_set_plan(struct discovery *d, struct link_bundle *plan)
{
    if (d->plan != NULL)
        sodium_memzero(d->plan, d->config.voters_n * sizeof *d->plan);
    mem_free(d->plan);
    d->plan = plan;
}

static void exchange_free(struct exchange *x)
{
    formation_message_free(&x->request);
    formation_message_free(&x->response);
    sodium_memzero(x, sizeof *x);
    mem_free(x);
}

static void reject(struct exchange *x, int status)
{
    http_answer(x->discovery->http, x->http_id, &(struct http_response){.status = status});
    exchange_free(x);
}

static void respond(struct exchange *x)
{
    struct discovery *d = x->discovery;
    struct http_response r = {.status = 200, .content_type = "application/octet-stream"};
    uint8_t nonce[FORMATION_NONCE_BYTES];
    if (d->http != NULL) {
        randombytes_buf(nonce, sizeof nonce);
        x->response.challenge = d->challenge;
        formation_seal(x->key, nonce, slice_of(x->request_nonce, sizeof x->request_nonce),
                       &x->response, &r.body);
        http_answer(d->http, x->http_id, &r);
    }
    exchange_free(x);
}

/* ---- Admission ---- */

static void admit(uv_work_t *work)
{
    struct exchange *x = work->data;
    discovery_admit(x->discovery, &x->request, &x->response);
}

static void admitted(uv_work_t *work, int status)
{
    struct exchange *x = work->data;
    (void)status;
    x->discovery->admissions--;
    respond(x);
}

/* A recorded request for a token must not work again: it would take the vote from a node that is
 * only restarting. */
static bool take_challenge(struct discovery *d, const struct formation_message *request)
{
    if (request->request != FORMATION_ASK_TOKEN)
        return true;
    if (request->challenge != d->challenge)
        return false;
    randombytes_buf(&d->challenge, sizeof d->challenge);
    return true;
}

static void begin_admission(struct exchange *x)
{
    struct discovery *d = x->discovery;
    if (x->response.sender.state != FORMATION_MEMBER || d->admissions == ADMISSIONS_MAX ||
        !take_challenge(d, &x->request)) {
        x->response.status = 503;
        bytes_add_str(&x->response.text, "the member is admitting another node");
        respond(x);
        return;
    }
    d->admissions++;
    x->work.data = x;
    (void)uv_queue_work(&d->loop, &x->work, admit, admitted);
}

/* ---- Requests ---- */

static void report(struct exchange *x)
{
    struct discovery *d = x->discovery;
    const struct formation_report *from = &x->request.sender;
    x->response.request = x->request.request;
    x->response.status = 200;
    (void)snprintf(x->response.peer_address, sizeof x->response.peer_address, "%s",
                   d->config.peer_address);
    pthread_mutex_lock(&d->lock);
    x->response.sender = formation_respond(&d->formation, from->node, from->run);
    if (x->response.sender.offers && x->request.request == FORMATION_ASK_REPORT)
        link_bundle_write(&d->plan[from->node - 1], &x->response.text);
    pthread_mutex_unlock(&d->lock);
}

static void on_request(void *arg, const struct http_request *request)
{
    struct exchange *x = MEM_NEW(struct exchange);
    struct err err;
    x->discovery = arg;
    x->http_id = request->id;
    if (!slice_eq_str(request->path, DISCOVERY_PATH)) {
        reject(x, 404);
        return;
    }
    if (discovery_key(x->discovery, x->key, &err) != 0 ||
        !formation_unseal(x->key, SLICE_NULL, request->body, &x->request)) {
        reject(x, 403);
        return;
    }
    memcpy(x->request_nonce, request->body.p, sizeof x->request_nonce);
    report(x);
    if (x->response.sender.state == FORMATION_SILENT)
        reject(x, 503);
    else if (x->request.request == FORMATION_ASK_REPORT)
        respond(x);
    else
        begin_admission(x);
}

/* ---- Startup and shutdown ---- */

static void on_closed(void *arg)
{
    (void)arg;
}

static void on_stop(uv_async_t *stop)
{
    struct discovery *d = stop->data;
    if (d->http != NULL)
        http_server_stop(d->http, 0, on_closed, NULL);
    d->http = NULL;
    uv_close((uv_handle_t *)stop, NULL);
}

static void *run(void *arg)
{
    struct discovery *d = arg;
    uv_run(&d->loop, UV_RUN_DEFAULT);
    return NULL;
}

static void discovery_free(struct discovery *d)
{
    uv_loop_close(&d->loop);
    discovery_set_plan(d, NULL);
    pthread_mutex_destroy(&d->lock);
    mem_free(d);
}

static int listen_http(struct discovery *d, struct err *err)
{
    const struct http_limits limits = {
        .max_body_bytes = FORMATION_MESSAGE_MAX_BYTES,
        .max_bodies_bytes = (size_t)CONNECTIONS_MAX * FORMATION_MESSAGE_MAX_BYTES,
        .max_connections = CONNECTIONS_MAX,
        .max_connections_name = "the limit of the formation listener",
        .head_timeout_ms = TIMEOUT_MS,
        .body_min_bytes_per_s = BODY_MIN_BYTES_PER_S,
        .idle_timeout_ms = TIMEOUT_MS,
        .write_timeout_ms = TIMEOUT_MS};
    const struct discovery_address *at = &d->config.listen;
    int rc = http_server_start(&d->http, &d->loop, at->host, at->port, &limits, on_request, d, err);
    if (rc == 0)
        return 0;
    d->http = NULL;
    return err_wrap(err, "formation-listen %s:%d", at->host, at->port);
}

int discovery_start(struct discovery **out, const struct discovery_config *config, struct err *err)
{
    uint8_t key[FORMATION_KEY_BYTES];
    if (sodium_init() < 0)
        return err_set(err, ERR_IO, "cannot get random bytes");
    int rc = secret_file_key(config->secret_file, key, err);
    if (rc != 0)
        return rc;
    sodium_memzero(key, sizeof key);
    struct discovery *d = MEM_NEW(struct discovery);
    if (loop_open(&d->loop, err) != 0) {
        mem_free(d);
        return ERR_IO;
    }
    struct formation *f = &d->formation;
    d->config = *config;
    *f = (struct formation){.self = {.node = config->node, .may_form = config->may_form},
                            .nodes_n = config->named_n,
                            .voters_n = config->voters_n};
    (void)snprintf(f->required_id, sizeof f->required_id, "%s", config->cluster_id);
    randombytes_buf(&f->self.run, sizeof f->self.run);
    randombytes_buf(&d->challenge, sizeof d->challenge);
    pthread_mutex_init(&d->lock, NULL);
    uv_async_init(&d->loop, &d->stop, on_stop);
    d->stop.data = d;
    rc = listen_http(d, err);
    if (rc == 0)
        rc = thread_start(&d->thread, "writ-formation", run, d, err);
    if (rc == 0) {
        *out = d;
        return 0;
    }
    on_stop(&d->stop);
    run(d);
    discovery_free(d);
    return rc;
}

void discovery_stop(struct discovery *d)
{
    if (d == NULL)
        return;
    atomic_store(&d->stopping, true);
    uv_async_send(&d->stop);
    pthread_join(d->thread, NULL);
    discovery_free(d);
}
