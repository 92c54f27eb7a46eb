/* The API thread: receives calls and sends their responses. */
#include "admin/deletion_audit.h"
#include "admin/internal.h"

#include "address/address.h"
#include "admin/admission.h"
#include "auditstore/refusals.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/limits.h"
#include "threads/thread.h"

#include <openssl/sha.h>
#include <stdio.h>
#include <unistd.h>

enum {
    BODY_MAX_BYTES = 64 << 20,     /* 20,000 documents of 3 KB */
    STRANGE_BODY_BYTES = 16 << 10, /* unauthenticated; a joining node sends about 2 KB */
    STRANGE_LARGE_BYTES = 1 << 20, /* a schema is rarely larger than this */
    CONNECTIONS_MAX = 1000, /* the rest of DESCRIPTORS_ADMIN is for the reserve and for arrivals */
    HEAD_TIMEOUT_MS = 10000,
    BODY_MIN_BYTES_PER_S = 1024,
    IDLE_TIMEOUT_MS = 60000,
    WRITE_TIMEOUT_MS = 30000,
    FLIGHTS_MAX = 2000, /* calls that wait for another thread */
    PROBES_MAX = 200,   /* extra allowance for probes */
};

static void copy_text(char *out, size_t cap, struct slice s)
{
    size_t n = s.n < cap - 1 ? s.n : cap - 1;
    if (n)
        memcpy(out, s.p, n);
    out[n] = 0;
}

/* ---- Views ---- */

void admin_set_view(struct admin *a, const struct view *v)
{
    pthread_mutex_lock(&a->lock);
    const struct view *old = a->view;
    a->view = v;
    if (v->version > 0 && a->catches_up_until_ms == 0)
        a->catches_up_until_ms = thread_boot_ms() + a->config.catch_up_ms;
    last_search_notice(a, v);
    pthread_mutex_unlock(&a->lock);
    if (old)
        view_unref(old);
}

void admin_set_registered(struct admin *a)
{
    pthread_mutex_lock(&a->lock);
    a->catches_up_until_ms = -1;
    pthread_mutex_unlock(&a->lock);
}

static bool is_catching_up(struct admin *a)
{
    pthread_mutex_lock(&a->lock);
    int64_t until_ms = a->catches_up_until_ms;
    pthread_mutex_unlock(&a->lock);
    return thread_boot_ms() < until_ms;
}

const struct view *admin_view(struct admin *a)
{
    pthread_mutex_lock(&a->lock);
    const struct view *v = a->view ? view_ref(a->view) : NULL;
    pthread_mutex_unlock(&a->lock);
    return v;
}

/* ---- Responses ---- */

/* Records rejected changes and failed logins. Failed reads appear only in the log of calls. */
static void keep_refusal(struct admin *a, const struct flight *f, const struct api_response *r)
{
    struct slice code, detail;
    struct arena arena;
    if (r->status < 400 || r->status >= 500 ||
        (!f->attempt.action && r->status != 401 && r->status != 429))
        return;
    arena_init(&arena, 0);
    api_problem_read(r, &arena, &code, &detail);
    bool login = slice_starts(code, SLICE_LIT("password.")) ||
                 (r->status == 401 && !slice_eq_str(code, "token.required"));
    a->logins_failed += login;
    bool hides_reason = slice_eq_str(code, "erasure.reveals-subject");
    struct api_refusal item[API_REFUSALS_MAX];
    size_t n = 0;
    if (login)
        n = api_refusals_read(r, "", SLICE_NULL, &arena, item);
    else if (f->attempt.action)
        n = api_refusals_read(r, f->attempt.target, bytes_slice(&f->documents), &arena, item);
    for (size_t i = 0; i < n; i++)
        refusals_add(ledger_refusals(a->config.ledger),
                     &(struct refusal){.time_ms = thread_time_ms(),
                                       .principal = caller_principal(&f->caller),
                                       .via = slice_str(caller_via_name(f->caller.via)),
                                       .address = access_host(slice_str(f->caller.address)),
                                       .action = slice_str(login ? "login" : f->attempt.action),
                                       .target = item[i].target,
                                       .code = item[i].code,
                                       .detail = item[i].detail,
                                       .reason = slice_str(hides_reason ? "" : f->reason),
                                       .correlation_id = slice_str(f->correlation_id)});
    arena_free(&arena);
}

static bool has_challenge(const struct api_response *r)
{
    for (size_t i = 0; i < r->fields_n; i++)
        if (strcmp(r->field[i].name, "WWW-Authenticate") == 0)
            return true;
    return false;
}

static void answer(struct admin *a, const struct flight *f, struct api_response *r)
{
    struct http_field field[sizeof r->field / sizeof *r->field + 4];
    size_t n = 0;
    if (f->body_dropped && (r->status == 400 || r->status == 422)) {
        api_response_free(r);
        api_refuse(413, "body.too-large",
                   "a body of this size is read only with a token, a password or a certificate", r);
    }
    keep_refusal(a, f, r);
    deletion_audit(a, f, r);
    api_shape(slice_str(f->path), r);
    for (size_t i = 0; i < r->fields_n; i++)
        if (strcmp(r->field[i].name, "X-Request-Id") != 0)
            field[n++] =
                (struct http_field){slice_str(r->field[i].name), slice_str(r->field[i].value)};
    /* RFC 9110, 15.5.2. For Basic, a browser would cover the console with its own dialog. */
    if (r->status == 401 && !has_challenge(r))
        field[n++] = (struct http_field){
            SLICE_LIT("WWW-Authenticate"),
            slice_str(f->challenge && !f->from_console ? f->challenge : "Bearer")};
    flight_audit_reads(f, bytes_slice(&r->topics_read));
    flight_count_reads(f, bytes_slice(&r->topics_read));
    for (size_t i = 0; i < 2 && r->cookie[i].n; i++) {
        bytes_add_str(&r->cookie[i], f->is_secure ? "; Secure" : "");
        field[n++] = (struct http_field){SLICE_LIT("Set-Cookie"), bytes_slice(&r->cookie[i])};
    }
    field[n++] = (struct http_field){SLICE_LIT("x-request-id"), slice_str(f->correlation_id)};
    struct http_response resp = {.status = r->status,
                                 .content_type = r->content_type,
                                 .body = r->body,
                                 .field = field,
                                 .fields_n = n};
    r->body = (struct bytes){0}; /* resp owns it now */
    http_answer(a->http, f->http_id, &resp);
    api_response_free(r);
    uint64_t took_ns = thread_clock_ns() - f->start_ns;
    int class = r->status / 100 - 1;
    if (class >= 0 && class < ADMIN_STATUS_CLASSES)
        a->answers[class]++;
    histogram_add(&a->latency, took_ns);
    bool reading = !strcmp(f->method, "GET") || !strcmp(f->method, "HEAD");
    if (reading && !strcmp(f->path, "/v1/logs")) /* or following the log would feed it */
        return;
    /* The ID of a trace can be a record's key or part of its value. */
    const char *path = strncmp(f->path, "/v1/trace/", 10) == 0 ? "/v1/trace/-" : f->path;
    log_event(reading && r->status < 500 ? LOG_DEBUG : LOG_INFO, "main", "api call",
              LOG_T("method", f->method), LOG_T("path", path), LOG_I("status", r->status),
              LOG_I("took_us", took_ns / 1000), LOG_T("correlation_id", f->correlation_id));
}

void flight_finish(struct flight *f, struct api_response *r)
{
    struct admin *a = f->admin;
    if (f->on_response)
        f->on_response(a, r);
    if (f->gather)
        relay_part(f->gather, f->part, r);
    else if (f->to)
        relay_answer(f, r);
    else if (a->ended || !a->http || f->on_response)
        api_response_free(r); /* there is no client */
    else
        answer(a, f, r);
    if (f->result) {
        result_free(f->result);
        mem_free(f->result);
    }
    bytes_free(&f->reply.body);
    bytes_free(&f->relay.call);
    bytes_free(&f->documents);
    a->flights--;
    mem_free(f);
}

static void on_http_stopped(void *arg)
{
    struct admin *a = arg;
    a->http = NULL;
    uv_stop(&a->loop);
}

_Static_assert((int)HTTP_PRINCIPAL_MAX == (int)CALLER_PRINCIPAL_MAX, "a principal is never cut");

void admin_take(struct admin *a, struct http_client *client)
{
    inbox_send(&a->inbox, MESSAGE_GUEST, 0, client);
}

struct posted_call {
    void (*call)(void *arg);
    void *arg;
};

void admin_call(struct admin *a, void (*call)(void *arg), void *arg)
{
    struct posted_call *posted = MEM_NEW(struct posted_call);
    *posted = (struct posted_call){call, arg};
    inbox_send(&a->inbox, MESSAGE_CALL, 0, posted);
}

static void receive_call(struct admin *a, struct posted_call *posted)
{
    if (!a->ended && !a->stopping)
        posted->call(posted->arg);
    mem_free(posted);
}

static void receive_guest(struct admin *a, struct http_client *client)
{
    if (a->http && !a->ended && !a->stopping)
        http_server_resume(a->http, client);
    else
        http_client_free(client);
}

/* A client of admin.sock counts as one on the loopback address. */
static void on_local(void *arg, int fd)
{
    receive_guest(arg, http_client_new(fd, 0, SLICE_LIT("127.0.0.1:0"), SLICE_NULL));
}

static bool is_for_gateway(void *arg, const struct http_request *head)
{
    const struct admin *a = arg;
    return a->config.hooks.is_event_route && a->config.hooks.is_event_route(head->path);
}

static void give_to_gateway(void *arg, struct http_client *client)
{
    const struct admin *a = arg;
    a->config.hooks.serve_events(a->config.hooks.arg, client);
}

/* Sets the CA digest by which join tokens identify the cluster, and the trusted CAs. */
static void set_authorities(struct admin *a, const char *ca_cert_pem, const char *cert_pem)
{
    uint8_t digest[16];
    struct bytes text = {0};
    link_token_ca_digest(ca_cert_pem, digest);
    base64url_add(&text, slice_of(digest, sizeof digest));
    api_set_ca_digest(a->api, bytes_cstr(&text));
    bytes_free(&text);
    struct api_authorities all = {.own = link_identity_signer(ca_cert_pem, cert_pem)};
    all.n = link_authorities(ca_cert_pem, all.trusted);
    api_set_authorities(a->api, &all);
}

struct renewed {
    struct admin *admin;
    char *ca_cert_pem, *cert_pem; /* owned */
};

void admin_renew(struct admin *a, const char *ca_cert_pem, const char *cert_pem)
{
    struct renewed *r = MEM_NEW(struct renewed);
    r->admin = a;
    r->ca_cert_pem = mem_strndup(ca_cert_pem, strlen(ca_cert_pem));
    r->cert_pem = mem_strndup(cert_pem, strlen(cert_pem));
    inbox_send(&a->inbox, MESSAGE_RENEWED, 0, r);
}

/* Runs on the worker, because the worker reads the authorities without the lock. */
static void renew(void *arg)
{
    struct renewed *r = arg;
    pthread_mutex_lock(&r->admin->api_lock);
    set_authorities(r->admin, r->ca_cert_pem, r->cert_pem);
    pthread_mutex_unlock(&r->admin->api_lock);
    mem_free(r->ca_cert_pem);
    mem_free(r->cert_pem);
}

static void receive(void *arg, const struct inbox_message *m)
{
    struct admin *a = arg;
    switch ((enum admin_message)m->kind) {
    case MESSAGE_RESULT:
    case MESSAGE_REPLY:
        flight_resume(m->p, (enum admin_message)m->kind);
        break;
    case MESSAGE_WORKED:
        worker_done(m->p);
        break;
    case MESSAGE_PASSED:
        relay_passed(a, m->p);
        break;
    case MESSAGE_RECEIVED:
        relay_received(a, m->p);
        break;
    case MESSAGE_GUEST:
        receive_guest(a, m->p);
        break;
    case MESSAGE_CALL:
        receive_call(a, m->p);
        break;
    case MESSAGE_RENEWED:
        worker_run(a, LANE_WORK, renew, mem_free, m->p);
        break;
    case MESSAGE_STOP:
        if (!a->stopping)
            http_server_stop(a->http, (unsigned)m->id, on_http_stopped, a);
        a->stopping = true;
        break;
    }
}

/* ---- Calls ---- */

static bool is_probe(struct slice path)
{
    return slice_eq_str(path, "/healthz") || slice_eq_str(path, "/readyz") ||
           slice_eq_str(path, "/syncz") || slice_eq_str(path, "/metrics") ||
           slice_eq_str(path, "/v1/status");
}

struct flight *flight_new(struct admin *a, struct slice method, struct slice path)
{
    struct flight *f = MEM_NEW(struct flight);
    f->admin = a;
    f->start_ns = thread_clock_ns();
    f->reply.next = -1;
    f->is_probe = is_probe(path);
    copy_text(f->method, sizeof f->method, method);
    copy_text(f->path, sizeof f->path, path);
    a->flights++;
    return f;
}

static void call_itself(struct admin *a, const struct api_call *call,
                        void (*on_response)(struct admin *a, const struct api_response *r))
{
    struct flight *f = flight_new(a, call->method, call->path);
    flight_correlate(f, SLICE_NULL);
    f->on_response = on_response;
    flight_begin(f, call);
}

bool admin_has_catalogue(struct admin *a)
{
    const struct view *v = admin_view(a);
    bool has_version = v->version > 0;
    view_unref(v);
    return has_version && !is_catching_up(a);
}

bool admin_may_answer(struct admin *a, struct slice path)
{
    return admin_has_catalogue(a) || is_probe(path);
}

static struct api_field *fields_of(const struct http_request *req)
{
    struct api_field *field = mem_zalloc(req->fields_n + 1, sizeof *field);
    for (size_t i = 0; i < req->fields_n; i++)
        field[i] = (struct api_field){req->field[i].name, req->field[i].value};
    return field;
}

/* Identifies the caller by an externally issued bearer token, before the API sees the call. */
static void take_bearer(const struct admin *a, const struct http_request *req, struct caller *c)
{
    struct slice field = http_field_get(req, "authorization"), scheme = SLICE_LIT("bearer ");
    if (!a->config.hooks.bearer || field.n <= scheme.n ||
        !slice_eq_nocase(slice_of(field.p, scheme.n), scheme))
        return;
    size_t from = scheme.n;
    while (from < field.n && field.p[from] == ' ')
        from++;
    a->config.hooks.bearer(a->config.hooks.arg, slice_of(field.p + from, field.n - from), c);
}

/* Creates the flight and the call for a request. The caller frees call->field. */
static struct flight *receive_request(struct admin *a, const struct http_request *req,
                                      struct api_call *call)
{
    struct flight *f = flight_new(a, req->method, req->path);
    *call = (struct api_call){.method = req->method,
                              .path = req->path,
                              .query = req->query,
                              .body = req->body,
                              .field = fields_of(req),
                              .fields_n = req->fields_n};
    f->http_id = req->id;
    f->body_dropped = req->body_dropped;
    f->from_console = http_field_get(req, API_CONSOLE_FIELD).p != NULL;
    f->is_secure = slice_starts(http_field_get(req, "origin"), SLICE_LIT("https://"));
    f->same_origin = slice_eq_str(http_field_get(req, "sec-fetch-site"), "same-origin");
    proxies_set_address(&a->proxies, req, &call->caller);
    if (req->principal.n)
        (void)caller_enter(&call->caller, CALLER_CERTIFICATE, req->principal);
    take_bearer(a, req, &call->caller);
    copy_text(f->reason, sizeof f->reason, http_field_get(req, "x-writ-reason"));
    flight_correlate_request(f, req);
    return f;
}

void flight_read_body(struct flight *f, bool known)
{
    struct admin *a = f->admin;
    uint64_t http_id = f->http_id;
    a->flights--;
    mem_free(f);
    if (a->http)
        http_read_body(a->http, http_id, known);
}

/* A large body is read only after its sender has been authenticated. */
static void on_head(void *arg, const struct http_request *head)
{
    struct admin *a = arg;
    struct api_call call;
    struct flight *f = receive_request(a, head, &call);
    const struct view *v = admin_view(a);
    http_server_set_memory(a->http, admin_bodies_bytes(a), 0);
    f->head_only = true;
    call.now_ms = thread_time_ms();
    if (!a->running || (!basic_check(f, &call, v) && flight_admit(f, &call)))
        flight_read_body(f, api_knows_caller(a->api, v, &call));
    view_unref(v);
    mem_free((void *)(uintptr_t)call.field);
}

static void on_request(void *arg, const struct http_request *req)
{
    struct admin *a = arg;
    if (admin_serve_console(a, req))
        return;
    struct api_call call;
    struct flight *f = receive_request(a, req, &call);
    if (!admin_may_answer(a, req->path) || admin_login_must_wait(a, req, call.caller)) {
        struct api_response starting;
        api_refuse(503, "starting", "the node does not have the catalogue yet: see /readyz",
                   &starting);
        flight_finish(f, &starting);
    } else if (a->flights <= FLIGHTS_MAX + (f->is_probe ? PROBES_MAX : 0U) && a->running) {
        const struct view *v = admin_view(a);
        if (!basic_check(f, &call, v))
            flight_begin(f, &call);
        view_unref(v);
    } else {
        struct api_response busy;
        api_refuse(503, "busy", "too many calls are under way", &busy);
        flight_finish(f, &busy);
    }
    mem_free((void *)(uintptr_t)call.field);
}

/* ---- Startup and shutdown ---- */

static void shape_error(struct slice target, struct http_response *r)
{
    const uint8_t *query = slice_find(target, '?');
    struct api_response shaped = {
        .status = r->status, .content_type = r->content_type, .body = r->body};
    api_shape(slice_of(target.p, query ? (size_t)(query - target.p) : target.n), &shaped);
    r->content_type = shaped.content_type;
    r->body = shaped.body;
}

static int listen_http(struct admin *a, struct err *err)
{
    struct http_limits limits = {.max_body_bytes = BODY_MAX_BYTES,
                                 .max_bodies_bytes = admin_bodies_bytes(a),
                                 .identify = on_head,
                                 .shape_error = shape_error,
                                 .is_foreign = is_for_gateway,
                                 .transfer = give_to_gateway,
                                 .strange_body_bytes = STRANGE_BODY_BYTES,
                                 .strange_large_bytes = STRANGE_LARGE_BYTES,
                                 .admission = admission_of_server(a->admission),
                                 .is_proxied = !a->config.listen,
                                 .max_connections = DESCRIPTORS_ADMIN,
                                 .head_timeout_ms = HEAD_TIMEOUT_MS,
                                 .body_min_bytes_per_s = BODY_MIN_BYTES_PER_S,
                                 .idle_timeout_ms = IDLE_TIMEOUT_MS,
                                 .write_timeout_ms = WRITE_TIMEOUT_MS};
    const char *listen = a->config.listen;
    char host[256];
    int port = 0;
    bool ok = !listen || address_split(listen, host, &port);
    ASSERT(ok); /* validated with the configuration */
    int rc = http_server_start(&a->http, &a->loop, listen ? host : NULL, port, &limits, on_request,
                               a, err);
    if (rc)
        return err_wrap(err, "admin-listen %s", a->config.listen);
    a->port = http_server_port(a->http);
    return 0;
}

static void set_locked(void *lock, bool is_locked)
{
    if (is_locked)
        pthread_mutex_lock(lock);
    else
        pthread_mutex_unlock(lock);
}

int admin_open(struct admin **out, const struct admin_config *config, struct err *err)
{
    struct admin *a = MEM_NEW(struct admin);
    if (inbox_open(&a->inbox, &a->loop, receive, a, err)) {
        mem_free(a);
        return ERR_IO;
    }
    a->config = *config;
    pthread_mutex_init(&a->lock, NULL);
    pthread_mutex_init(&a->api_lock, NULL);
    pthread_mutex_init(&a->lookup_lock, NULL);
    a->admission = admission_open(
        &a->loop, &(struct admission_config){.name = "connections to the admin listener",
                                             .limit = CONNECTIONS_MAX,
                                             .runtime = config->runtime});
    relay_open(a);
    last_search_open(
        a, (struct last_search_host){admin_view, relay_controller, admin_call, call_itself});
    findings_watch_open(a, (struct findings_host){admin_view, call_itself});
    const struct folder *folder = config->folder;
    struct api_config api = {.token_required = true,
                             .node_id = folder->node_id,
                             .metrics_login = config->metrics_login,
                             .cluster_name = config->cluster_name,
                             .access_contact = config->access_contact,
                             .idempotency_window_ms = config->idempotency_window_ms,
                             .has_issuer = config->hooks.issuer != NULL,
                             .set_locked = set_locked,
                             .set_locked_arg = &a->lookup_lock};
    SHA256((const uint8_t *)folder->token, strlen(folder->token), api.own_token_sha256);
    memcpy(api.token_sha256, config->admin_sha256, sizeof api.token_sha256);
    a->api = api_new(&api);
    a->passwords = passwords_new();
    set_authorities(a, config->ca_cert_pem, config->cert_pem);
    int rc = proxies_parse(config->trusted_proxies, &a->proxies, err);
    if (!rc)
        rc = listen_http(a, err);
    if (!rc)
        rc = sock_open_admin(&a->admin_sock, &a->loop, folder->dir_fd, on_local, a, err);
    if (!rc)
        rc = sock_open(&a->sock, &a->loop, folder->dir_fd, config->hooks.status, config->hooks.arg,
                       err);
    if (rc) {
        admin_free(a);
        return rc;
    }
    *out = a;
    return 0;
}

void admin_set_control(struct admin *a, struct control *control)
{
    a->control = control;
}

int admin_port(const struct admin *a)
{
    return a->port;
}

int admin_run(struct admin *a, struct err *err)
{
    ASSERT(a->view);
    a->running = true;
    int rc = admin_worker_start(a, err);
    if (!rc)
        rc = inbox_run(&a->inbox, &a->thread, "writ-api", err);
    if (rc) {
        admin_worker_stop(a);
        a->running = false;
    }
    return rc;
}

void admin_stop(struct admin *a, unsigned grace_ms)
{
    if (!a->running)
        return;
    inbox_send(&a->inbox, MESSAGE_STOP, grace_ms, NULL);
    pthread_join(a->thread, NULL);
    admin_worker_stop(a);
}

void admin_free(struct admin *a)
{
    a->ended = true; /* the loop below handles messages too, and the control thread is gone */
    if (a->http)
        http_server_stop(a->http, 0, on_http_stopped, a);
    if (a->sock)
        sock_close(a->sock);
    if (a->admin_sock)
        sock_close(a->admin_sock);
    while (a->http)
        uv_run(&a->loop, UV_RUN_DEFAULT);
    inbox_drain(&a->inbox);
    admission_close(a->admission);
    relay_close(a);
    last_search_close(a);
    findings_watch_close(a);
    operations_close(a);
    inbox_end(&a->inbox);
    mem_free(a->findings);
    passwords_free(a->passwords);
    api_free(a->api);
    if (a->view)
        view_unref(a->view);
    pthread_mutex_destroy(&a->lock);
    pthread_mutex_destroy(&a->api_lock);
    pthread_mutex_destroy(&a->lookup_lock);
    mem_free(a);
}

static void add_responses(const struct admin *a, struct metric_set *out)
{
    static const char *const name[ADMIN_STATUS_CLASSES] = {"1xx", "2xx", "3xx", "4xx", "5xx"};
    for (int i = 0; i < ADMIN_STATUS_CLASSES; i++)
        METRIC_ADD(out, a->answers[i], slice_str(name[i]));
}

void admin_refresh_findings(struct admin *a)
{
    findings_watch_refresh(a);
}

void admin_metrics(const struct admin *a, struct metric_set *out)
{
#include "admin/metrics.def"
}
