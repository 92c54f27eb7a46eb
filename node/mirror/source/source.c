/* Chooses the server for each call, and reports results. Both happen in `run`, so that no callback
 * runs while a connection is changing. */
#include "mirror/source/source_server.h"

#include "base/check.h"
#include "base/mem.h"
#include "policy/webhooks/destination.h"

enum {
    DEFAULT_TIMEOUT_MS = 10000,
    NEXT_SERVER_MS = 1000, /* after which another server is tried beside a slow one */
    TOKEN_POLL_MS = 25,    /* while calls wait for the node's token */
};

/* A call does not wait for a second attempt at the same server. */
static bool has_failed(const struct source_server *v, const struct source_call *c)
{
    return v->problem.code && c->began_ms < v->retry_ms;
}

/* A server that is ready, or else one to wait for, or else the one whose failure says most. */
static struct source_server *choose_any(const struct source *s, const struct source_call *c)
{
    struct source_server *next = NULL, *slow = NULL, *failed = NULL;
    for (size_t i = 0; i < s->servers_n; i++) {
        struct source_server *v = s->server[i];
        if (v->state == SERVER_READY)
            return v;
        if (has_failed(v, c)) {
            if (!failed || (strcmp(failed->problem.code, "link.unreachable") == 0 &&
                            strcmp(v->problem.code, "link.unreachable") != 0))
                failed = v;
        } else if (v->state == SERVER_CONNECTING &&
                   gateway_now_ms(s->gateway) - v->dialled_ms >= NEXT_SERVER_MS) {
            slow = slow ? slow : v;
        } else if (!next || (next->problem.code && !v->problem.code)) {
            next = v;
        }
    }
    return next ? next : slow ? slow : failed;
}

static const char *missing_secret(const struct source *s)
{
    if (s->tls.certificate.n > 0 && s->key_pem.n == 0)
        return "the private key of its certificate";
    if (s->is_site && s->token.n == 0)
        return "a token with the role standby";
    if (s->credential && !source_uses_bearer(s) && s->credential->password.n == 0 &&
        !s->tries_without_password)
        return "the password of its user";
    return NULL;
}

static void route(struct source *s, struct source_call *c)
{
    struct mirror_problem problem;
    const char *missing = missing_secret(s);
    if (missing) {
        mirror_problem_set(&problem, "link.no-secret",
                           "the link lacks %s; set it with `writ link secret`", missing);
        source_call_end(c, &problem);
        return;
    }
    if (source_uses_bearer(s) &&
        source_token_is_missing(&s->bearer, s->credential, s->tries_without_password, &problem)) {
        source_call_end(c, &problem);
        return;
    }
    if (s->is_site && c->request.broker >= 0)
        source_server_add_node(s, c->request.broker);
    /* The handshake with any server reveals the brokers. */
    struct source_server *named = source_server_find(s, c->request.broker);
    struct source_server *v = c->server = named ? named : choose_any(s, c);
    if (!v || (!named && c->request.broker != SOURCE_ANY_BROKER && v->state == SERVER_READY)) {
        mirror_problem_set(&problem, "link.unreachable",
                           "the source has not advertised an address for broker %d",
                           c->request.broker);
        source_call_end(c, &problem);
    } else if (has_failed(v, c)) {
        source_call_end(c, &v->problem);
    } else if (source_server_prepare(v)) {
        source_server_send(v, c);
    }
}

static void report(struct source_call *c)
{
    struct source_call ended = *c;
    c->frame = NULL;
    source_call_free(c);
    if (ended.done)
        ended.done(ended.arg,
                   &(struct source_result){.problem = ended.frame ? NULL : &ended.problem,
                                           .version = ended.header.api_version,
                                           .frame = ended.frame});
    buf_unref(ended.frame);
}

static void run(void *arg)
{
    struct source *s = arg;
    for (struct source_call *c = TAILQ_FIRST(&s->waiting), *next; c; c = next) {
        next = TAILQ_NEXT(c, list);
        route(s, c);
    }
    if (!TAILQ_EMPTY(&s->waiting))
        gateway_timer_start(s->gateway, &s->timer,
                            s->bearer.pending ? TOKEN_POLL_MS : NEXT_SERVER_MS, run, s);
    s->is_reporting = true;
    while (!TAILQ_EMPTY(&s->ended))
        report(TAILQ_FIRST(&s->ended));
    s->is_reporting = false;
    if (s->is_closed)
        source_close(s);
}

static int64_t call_timeout_ms(const struct source_call *c)
{
    return c->request.timeout_ms ? c->request.timeout_ms : DEFAULT_TIMEOUT_MS;
}

/* A response that is still arriving is awaited, because a second attempt would take as long. */
static void on_timeout(void *arg)
{
    struct source_call *c = arg;
    struct gateway *g = c->source->gateway;
    bool is_sent = c->server && c->queue == &c->server->sent;
    int64_t left_ms = is_sent ? c->server->partial_ms + call_timeout_ms(c) - gateway_now_ms(g) : 0;
    if (left_ms > 0) {
        gateway_timer_start(g, &c->timeout, left_ms, on_timeout, c);
        return;
    }
    if (!c->server)
        route(c->source, c);
    if (c->queue != &c->source->ended)
        source_server_time_out(c->server, c);
}

struct source_call *source_call(struct source *s, const struct source_request *request,
                                source_done *done, void *arg)
{
    struct source_call *c = MEM_NEW(struct source_call);
    *c = (struct source_call){.source = s,
                              .queue = &s->waiting,
                              .request = *request,
                              .done = done,
                              .arg = arg,
                              .began_ms = gateway_now_ms(s->gateway)};
    TAILQ_INSERT_TAIL(c->queue, c, list);
    gateway_timer_start(s->gateway, &c->timeout, call_timeout_ms(c), on_timeout, c);
    source_wake(s);
    return c;
}

void source_call_cancel(struct source_call *call)
{
    call->done = NULL;
    if (call->queue == &call->source->waiting)
        source_call_free(call);
}

/* ---- Opening and closing ---- */

static struct slice take_line(struct slice *text)
{
    const uint8_t *end = slice_find(*text, '\n');
    struct slice line = slice_of(text->p, end ? (size_t)(end - text->p) : text->n);
    *text = slice_from(*text, line.n + (end != NULL));
    line.n -= end && line.n > 0 && line.p[line.n - 1] == '\r';
    return line;
}

/* Removes everything up to the end of the last PEM block. */
static struct slice take_key(struct slice *secret)
{
    struct slice all = *secret;
    for (struct slice rest = all; rest.n > 0;)
        if (slice_starts(take_line(&rest), SLICE_LIT("-----END ")))
            *secret = rest;
    return slice_of(all.p, all.n - secret->n);
}

static void add_server(struct source *s, struct slice address)
{
    size_t port_at = address.n;
    while (port_at > 0 && address.p[port_at - 1] != ':')
        port_at--;
    struct slice host = slice_of(address.p, port_at > 0 ? port_at - 1 : 0);
    if (host.n > 1 && slice_take(&host, "["))
        host.n--;
    source_server_add(s, SOURCE_ANY_BROKER, host,
                      (int32_t)slice_to_int(slice_from(address, port_at), UINT16_MAX));
}

static void add_url(struct source *s, struct slice text)
{
    struct destination_url url;
    if (!destination_parse(text, &url))
        source_server_add(s, SOURCE_ANY_BROKER, url.host, url.port);
    if (s->servers_n > s->urls_n)
        s->server[s->urls_n++]->is_http = slice_starts(text, SLICE_LIT("http://"));
}

/* It becomes a field of an HTTP request. */
static struct slice take_token(struct slice secret)
{
    while (secret.n > 0 && secret.p[0] <= ' ')
        secret = slice_from(secret, 1);
    size_t n = 0;
    while (n < secret.n && secret.p[n] > ' ' && secret.p[n] <= '~')
        n++;
    return slice_of(secret.p, n);
}

struct source *source_open(struct gateway *g, const struct link_source *settings,
                           struct view_link state)
{
    static const enum sasl_mechanism mechanism[] = {[LINK_LOGIN_PLAIN] = SASL_PLAIN,
                                                    [LINK_LOGIN_SCRAM_256] = SASL_SCRAM_SHA_256,
                                                    [LINK_LOGIN_SCRAM_512] = SASL_SCRAM_SHA_512,
                                                    [LINK_LOGIN_OAUTHBEARER] = SASL_OAUTHBEARER};
    struct source *s = MEM_NEW(struct source);
    struct arena *a = &s->arena;
    *s = (struct source){.gateway = g, .run = run, .tls.is_off = settings->tls.is_off};
    arena_init(a, 0);
    TAILQ_INIT(&s->waiting);
    TAILQ_INIT(&s->ended);
    s->tls.ca = arena_copy(a, settings->tls.ca);
    s->tls.certificate = arena_copy(a, settings->tls.certificate);
    s->cluster_id = arena_copy(a, state.cluster_id);
    struct slice secret = arena_copy(a, state.secret);
    if (s->tls.certificate.n > 0)
        s->key_pem = take_key(&secret);
    if (settings->login.mechanism != LINK_LOGIN_NONE) {
        s->credential = arena_alloc(a, sizeof *s->credential);
        *s->credential = (struct sasl_credential){.mechanism = mechanism[settings->login.mechanism],
                                                  .user = arena_copy(a, settings->login.user)};
        if (source_uses_bearer(s))
            source_token_open(&s->bearer, g, state.name, settings, secret, s->credential, a);
        else
            s->credential->password = take_line(&secret);
    }
    s->is_site = settings->kind == LINK_KIND_WRIT;
    if (s->is_site)
        s->token = take_token(secret);
    for (size_t i = 0; i < settings->servers.n; i++)
        (s->is_site ? add_url : add_server)(s, settings->servers.item[i]);
    return s;
}

void source_try_without_password(struct source *s)
{
    s->tries_without_password = true;
}

void source_close(struct source *s)
{
    ASSERT(TAILQ_EMPTY(&s->waiting));
    s->is_closed = true;
    if (s->is_reporting)
        return;
    for (size_t i = 0; i < s->servers_n; i++)
        source_server_close(s->server[i]);
    while (!TAILQ_EMPTY(&s->ended))
        source_call_free(TAILQ_FIRST(&s->ended));
    gateway_timer_stop(s->gateway, &s->timer);
    source_token_close(&s->bearer);
    arena_free(&s->arena);
    mem_free(s->server);
    mem_free(s);
}
