#include "mirror/source/source_server.h"

#include "base/backoff.h"
#include "base/codec.h"
#include "base/mem.h"
#include "events/loop/state.h"

#include <stdio.h>

enum {
    SERVERS_MAX = 4096,
    CONNECT_TIMEOUT_MS = 60000, /* the shell has shorter limits for each of its steps */
    HANDSHAKE_STEP_TIMEOUT_MS = 8000,
    IDLE_MS = 60000,
    BACKOFF_FIRST_MS = 100,
    BACKOFF_MAX_MS = 3000,
    SESSION_MIN_MS = 100,
};

/* ---- Calls ---- */

void source_wake(struct source *s)
{
    gateway_timer_start(s->gateway, &s->timer, 0, s->run, s);
}

static void move_call(struct source_call *c, struct source_calls *to)
{
    TAILQ_REMOVE(c->queue, c, list);
    TAILQ_INSERT_TAIL(to, c, list);
    c->queue = to;
}

void source_call_end(struct source_call *c, const struct mirror_problem *problem)
{
    if (problem)
        c->problem = *problem;
    gateway_timer_stop(c->source->gateway, &c->timeout);
    move_call(c, &c->source->ended);
    source_wake(c->source);
}

void source_call_free(struct source_call *c)
{
    TAILQ_REMOVE(c->queue, c, list);
    gateway_timer_stop(c->source->gateway, &c->timeout);
    buf_unref(c->frame);
    mem_free(c);
}

/* ---- Addresses ---- */

struct source_server *source_server_find(const struct source *s, int32_t broker)
{
    for (size_t i = 0; broker >= 0 && i < s->servers_n; i++)
        if (s->server[i]->broker == broker)
            return s->server[i];
    return NULL;
}

static struct source_server *new_server(struct source *s, int32_t broker)
{
    struct source_server *v = arena_alloc(&s->arena, sizeof *v);
    *v =
        (struct source_server){.source = s, .broker = broker, .via = s->servers_n, .responder = -1};
    TAILQ_INIT(&v->sent);
    s->server = mem_realloc(s->server, (s->servers_n + 1) * sizeof(struct source_server *));
    return s->server[s->servers_n++] = v;
}

void source_server_add_node(struct source *s, int32_t broker)
{
    if (s->urls_n > 0 && s->servers_n < SERVERS_MAX && !source_server_find(s, broker))
        new_server(s, broker)->via = s->working_url;
}

void source_server_add(struct source *s, int32_t broker, struct slice host, int32_t port)
{
    struct source_server *v = source_server_find(s, broker);
    if (s->is_site && broker >= 0) { /* the token goes only to the document's servers */
        source_server_add_node(s, broker);
        return;
    }
    if (host.n == 0 || host.n >= SOURCE_HOST_BYTES || slice_find(host, 0) || port <= 0 ||
        port > UINT16_MAX)
        return;
    if (v ? v->port == port && slice_eq_str(host, v->host) : s->servers_n == SERVERS_MAX)
        return;
    if (!v)
        v = new_server(s, broker);
    (void)snprintf(v->host, sizeof v->host, "%.*s", SLICE_FMT(host));
    v->port = port;
    v->problem.code = NULL;
    v->renew_ms = v->expires_ms = 0;
}

static void learn_brokers(struct source *s, const struct wire_metadata_response *r)
{
    for (int32_t i = 0; r && i < r->brokers_n && i < SERVERS_MAX; i++)
        if (r->brokers[i].node_id >= 0)
            source_server_add(s, r->brokers[i].node_id, r->brokers[i].host, r->brokers[i].port);
}

static void learn_coordinator(struct source *s, const struct wire_find_coordinator_response *r)
{
    if (r && r->error_code == 0 && r->node_id >= 0)
        source_server_add(s, r->node_id, r->host, r->port);
}

/* ---- Failures ---- */

/* The detail may quote the source, and is shown on terminals. */
static struct mirror_problem locate(const struct source_server *v, const char *code,
                                    const char *detail)
{
    struct mirror_problem p;
    char origin[48] = "";
    if (v->broker >= 0)
        (void)snprintf(origin, sizeof origin, " (%s %d)",
                       v->source->is_site ? "for node" : "advertised by broker", v->broker);
    v = v->source->server[v->via];
    bool is_ipv6 = slice_find(slice_str(v->host), ':') != NULL;
    mirror_problem_set(&p, code, "%s%s%s:%d%s: %s", is_ipv6 ? "[" : "", v->host, is_ipv6 ? "]" : "",
                       v->port, origin, detail);
    for (char *c = p.detail; *c; c++)
        if (*c < ' ' || *c > '~')
            *c = '?';
    return p;
}

void source_server_close(struct source_server *v)
{
    struct gateway *g = v->source->gateway;
    if (v->state == SERVER_CLOSED)
        return;
    v->state = SERVER_CLOSED;
    g->io->upstream.close(v->upstream);
    gateway_timer_stop(g, &v->timer);
    handshake_end(&v->handshake);
    while (!TAILQ_EMPTY(&v->sent))
        source_call_end(TAILQ_FIRST(&v->sent), &v->problem);
    source_wake(v->source);
}

static void fail(struct source_server *v, const char *code, const char *detail)
{
    v->problem = locate(v, code, detail);
    v->backoff_ms = backoff_next_ms(v->backoff_ms, BACKOFF_FIRST_MS, BACKOFF_MAX_MS);
    v->retry_ms = gateway_now_ms(v->source->gateway) + v->backoff_ms;
    source_server_close(v);
}

static void fail_handshake(struct source_server *v)
{
    struct handshake *h = &v->handshake;
    if (source_uses_bearer(v->source) && h->request.api_key == WIRE_SASL_AUTHENTICATE)
        source_token_note_rejected(&v->source->bearer, v->token_version,
                                   gateway_time_ms(v->source->gateway), &h->problem);
    fail(v, h->problem.code, h->problem.detail);
}

static void on_failed(void *arg, enum upstream_failure cause, const char *why)
{
    struct source_server *v = arg;
    if (v->state == SERVER_CONNECTING) {
        if (cause == UPSTREAM_TLS_FAILED)
            mirror_problem_set(&v->handshake.problem, "link.tls", "%s", why);
        else if (cause == UPSTREAM_TOKEN_REJECTED)
            mirror_problem_set(&v->handshake.problem, "link.login", "%s", why);
        else
            handshake_explain_failure(&v->handshake, why);
        fail_handshake(v);
    } else if (TAILQ_EMPTY(&v->sent) && TAILQ_EMPTY(&v->source->waiting)) {
        source_server_close(v); /* brokers close idle connections */
    } else {
        fail(v, "link.unreachable", why);
    }
}

static void on_timer(void *arg)
{
    struct source_server *v = arg;
    if (v->state == SERVER_CONNECTING)
        fail(v, "link.unreachable", "it does not respond; check that a Kafka broker runs there");
    else if (TAILQ_EMPTY(&v->sent))
        source_server_close(v);
}

void source_server_time_out(struct source_server *v, struct source_call *c)
{
    if (c->queue == &v->sent) {
        fail(v, "link.unreachable", "it did not respond in time");
        return;
    }
    const char *pending = v->source->bearer.pending;
    struct mirror_problem slow =
        pending ? locate(v, "link.login", pending)
                : locate(v, "link.unreachable",
                         "there is no connection yet; check the resolver and the network");
    source_call_end(c, v->problem.code ? &v->problem : &slow);
}

/* ---- The connection ---- */

static void start_timer(struct source_server *v, int64_t delay_ms)
{
    gateway_timer_start(v->source->gateway, &v->timer, delay_ms, on_timer, v);
}

static void send_bytes(struct source_server *v, const struct bytes *out)
{
    v->source->gateway->io->upstream.send(v->upstream, bytes_slice(out));
}

static void on_opened(void *arg)
{
    struct source_server *v = arg;
    struct bytes out = {0};
    handshake_begin(&v->handshake, &out);
    send_bytes(v, &out);
    bytes_free(&out);
    start_timer(v, HANDSHAKE_STEP_TIMEOUT_MS);
}

/* A relayed connection costs the other site bandwidth, so the other servers are asked who they
 * are. A broker moves to its own server as soon as that is known. */
static void on_upgraded(void *arg, int32_t node)
{
    struct source_server *v = arg;
    struct source *s = v->source;
    struct source_server *own = source_server_find(s, node);
    v->responder = s->server[v->via]->responder = node;
    s->working_url = v->via;
    if (own && own->responder != node && own->via != v->via)
        own->renew_ms = 0;
    for (size_t i = 0; v->broker >= 0 && node != v->broker && i < s->urls_n; i++)
        if (i != v->via && s->server[i]->state == SERVER_CLOSED)
            (void)source_server_prepare(s->server[i]);
}

static void choose_url(struct source_server *v)
{
    const struct source *s = v->source;
    size_t failed = v->problem.code ? v->via : s->urls_n;
    if (v->problem.code)
        v->via = (v->via + 1) % s->urls_n;
    for (size_t i = 0; i < s->urls_n; i++)
        if (i != failed && s->server[i]->responder == v->broker)
            v->via = i;
    if (failed < s->urls_n)
        s->server[failed]->responder = -1;
    v->responder = -1;
}

/* A broker closes a connection that sends a request after its session has ended (KIP-368). */
static void plan_renewal(struct source_server *v, int64_t session_ms)
{
    struct source *s = v->source;
    int64_t now_ms = gateway_now_ms(s->gateway);
    v->renew_ms = min_i64(v->renew_ms, now_ms + max_i64(session_ms / 2, SESSION_MIN_MS));
    v->expires_ms = now_ms + session_ms / 10 * 9;
    if (s->bearer.of_node)
        node_token_renew_by(s->bearer.of_node, v->token_version, v->renew_ms);
}

static void become_ready(struct source_server *v, struct arena *a)
{
    struct source *s = v->source;
    const struct handshake *h = &v->handshake;
    struct slice id = h->metadata->cluster_id;
    if (s->cluster_id.n == 0 && id.n > 0)
        s->cluster_id = arena_copy(&s->arena, id);
    if (!slice_eq(id, s->cluster_id)) {
        fail(
            v, "link.other-cluster",
            arena_printf(a,
                         "it belongs to the cluster \"%s\", but the link follows \"%.*s\"; correct "
                         "the address, or create another Link",
                         arena_strdup(a, id), SLICE_FMT(s->cluster_id)));
        return;
    }
    if (h->session_ms > 0)
        plan_renewal(v, h->session_ms);
    v->state = SERVER_READY;
    v->problem.code = NULL;
    learn_brokers(s, h->metadata);
    start_timer(v, IDLE_MS);
    source_wake(s);
}

static void continue_handshake(struct source_server *v, struct slice frame, struct arena *a)
{
    struct bytes out = {0};
    switch (handshake_take(&v->handshake, frame, a, &out)) {
    case HANDSHAKE_SEND:
        send_bytes(v, &out);
        start_timer(v, HANDSHAKE_STEP_TIMEOUT_MS);
        break;
    case HANDSHAKE_DONE:
        become_ready(v, a);
        break;
    case HANDSHAKE_FAILED:
        fail_handshake(v);
        break;
    }
    bytes_free(&out);
}

static void take_response(struct source_server *v, struct buf *frame, struct arena *a)
{
    struct source_call *c = TAILQ_FIRST(&v->sent);
    if (!c || frame->n < sizeof(int32_t) ||
        (int32_t)be32_get(frame->data) != c->header.correlation_id) {
        fail(v, "link.protocol", "it sent a response that belongs to no request");
        return;
    }
    if (c->header.api_key == WIRE_METADATA)
        learn_brokers(v->source, source_decode(&c->header, buf_bytes(frame), a));
    if (c->header.api_key == WIRE_FIND_COORDINATOR)
        learn_coordinator(v->source, source_decode(&c->header, buf_bytes(frame), a));
    const struct wire_site_response *site =
        c->header.api_key == WIRE_SITE ? source_decode(&c->header, buf_bytes(frame), a) : NULL;
    if (site && site->error_code == WIRE_E_BROKER_NOT_AVAILABLE) { /* another one is tried next */
        fail(v, "link.unreachable", "the node has lost contact with its controller");
        return;
    }
    v->backoff_ms = 0;
    c->frame = buf_ref(frame);
    source_call_end(c, NULL);
    start_timer(v, IDLE_MS);
}

static void on_frame(void *arg, struct buf *frame)
{
    struct source_server *v = arg;
    struct arena a;
    arena_init(&a, 0);
    if (v->state == SERVER_CONNECTING)
        continue_handshake(v, buf_bytes(frame), &a);
    else
        take_response(v, frame, &a);
    arena_free(&a);
}

static void on_partial(void *arg)
{
    struct source_server *v = arg;
    v->partial_ms = gateway_now_ms(v->source->gateway);
}

bool source_server_prepare(struct source_server *v)
{
    static const struct upstream_handler handler = {.opened = on_opened,
                                                    .frame = on_frame,
                                                    .failed = on_failed,
                                                    .upgraded = on_upgraded,
                                                    .partial = on_partial};
    struct source *s = v->source;
    struct gateway *g = s->gateway;
    bool is_due = gateway_now_ms(g) >= v->renew_ms;
    if (v->state != SERVER_CLOSED && !is_due)
        return v->state == SERVER_READY;
    struct node_token_value token = source_token_take(&s->bearer, s->credential);
    if (token.state != NODE_TOKEN_READY && v->state == SERVER_READY &&
        gateway_now_ms(g) < v->expires_ms)
        return true;
    if (!TAILQ_EMPTY(&v->sent))
        return false;
    source_server_close(v);
    if (token.state == NODE_TOKEN_FAILED) {
        fail(v, "link.login", token.why);
        source_wake(s);
    }
    if (token.state != NODE_TOKEN_READY)
        return false;
    v->token_version = token.version;
    v->state = SERVER_CONNECTING;
    v->dialled_ms = gateway_now_ms(g);
    v->renew_ms = INT64_MAX;
    v->handshake = (struct handshake){
        .credential = s->credential, .uses_tls = !s->tls.is_off, .is_site = s->is_site};
    gateway_random(g, v->handshake.nonce, sizeof v->handshake.nonce);
    if (s->is_site && v->broker >= 0)
        choose_url(v);
    const struct source_server *at = s->server[v->via];
    struct link_tls tls = s->tls;
    if (s->is_site)
        tls.is_off = at->is_http;
    if (s->bearer.of_node) /* the author of the Link must not decide who receives the token */
        tls.ca = token.ca;
    struct foreign_broker to = {slice_str(at->host), at->port, &tls,
                                s->key_pem,          s->token, v->broker};
    v->upstream = g->io->upstream.open_foreign(g, &to, &handler, v);
    start_timer(v, CONNECT_TIMEOUT_MS);
    return false;
}

void source_server_send(struct source_server *v, struct source_call *c)
{
    struct handshake *h = &v->handshake;
    struct bytes out = {0};
    if (handshake_encode(h, c->request.api_key, c->request.max_version, c->request.body, &out)) {
        c->header = h->request;
        move_call(c, &v->sent);
        send_bytes(v, &out);
    } else {
        struct mirror_problem problem = locate(v, h->problem.code, h->problem.detail);
        source_call_end(c, &problem);
    }
    bytes_free(&out);
}
