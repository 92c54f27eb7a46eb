/* The shell of a simulated gateway: its life, timers, broker connections and webhook requests. */
#include "harness/plant_scripts.h"
#include "harness/sim_gateway_impl.h"

#include "catalogue/access/tokens.h"
#include "flows/flows.h"
#include "mirror/check.h"
#include "mirror/mirror.h"
#include "replies/replies.h"
#include "webhook/webhooks.h"

enum { TURN_MAX_MS = 1000, REDIAL_MS = 200, RESET_ONE_IN = 150, STOP_MAX_MS = 60000 };
enum { CATALOGUE_TIMEOUT_MS = 10000, FOREIGN_POLL_MS = 40, SITE_RESET_ONE_IN = 600 };

/* ---- Time ---- */

static int64_t steady_ms(const struct gateway *g)
{
    return node_boot_ms(sim_of(g)->cluster, sim_of(g)->node) + sim_of(g)->skipped_ms;
}

static int64_t unix_ms(const struct gateway *g)
{
    return node_time_ms(sim_of(g)->cluster, sim_of(g)->node);
}

static bool doubts_time(const struct gateway *g)
{
    return !sim_of(g)->node->clock.sure;
}

static void check_links(struct gateway *g)
{
    if (gateway_view(g) && view_documents_of(gateway_view(g), DOCUMENT_LINK, NULL) > 0)
        mirror_check_invariants(g);
}

static void run_turn(struct cluster *c, uint64_t node)
{
    struct sim_gateway *s = c->gateways->of[node];
    if (s == NULL || s->wake_us != c->now_us)
        return;
    c->stepping = s->node->at;
    if (node_runs(c, s->node))
        gateway_fire_timers(&s->core);
    check_links(&s->core);
    s->wake_us = 0;
    sim_gateway_schedule(s);
}

void sim_gateway_schedule(struct sim_gateway *s)
{
    struct cluster *c = s->cluster;
    int64_t wait_ms = deadlines_next_ms(&s->core.timers) - steady_ms(&s->core);
    int64_t wait_us = wait_ms > 0 ? 1000 * (wait_ms < TURN_MAX_MS ? wait_ms : TURN_MAX_MS) : 50;
    if (!node_runs(c, s->node))
        wait_us = 10000;
    if (s->wake_us != 0 && s->wake_us <= c->now_us + wait_us)
        return;
    s->wake_us = c->now_us + wait_us;
    cluster_after(c, wait_us, run_turn, (uint64_t)s->node->at);
}

/* ---- The rest of the node ---- */

static void fill_random(struct gateway *g, void *out, size_t n)
{
    for (size_t i = 0; i < n; i++)
        ((uint8_t *)out)[i] = (uint8_t)cluster_random(sim_of(g)->cluster, 0);
}

struct sim_job {
    struct sim_gateway *sim;
    struct gateway_timer timer;
    void (*work)(void *arg), (*done)(void *arg);
    void *arg;
};

static void finish_job(void *arg)
{
    struct sim_job *j = arg;
    j->work(j->arg);
    j->sim->jobs_n--;
    j->done(j->arg);
    mem_free(j);
}

static void start_job(struct gateway *g, void (*work)(void *arg), void (*done)(void *arg),
                      void *arg)
{
    struct sim_job *j = MEM_NEW(struct sim_job);
    *j = (struct sim_job){.sim = sim_of(g), .work = work, .done = done, .arg = arg};
    j->sim->jobs_n++;
    gateway_timer_start(g, &j->timer, cluster_between(j->sim->cluster, 0, 20), finish_job, j);
}

static bool has_lease(const struct gateway *g)
{
    return steady_ms(g) <= sim_of(g)->node->broker->lease_until_ms;
}

static void extend_site_lease(struct gateway *g, int64_t until_ms)
{
    sim_of(g)->site_lease_until_ms = until_ms;
}

static bool has_site_lease(const struct gateway *g)
{
    return steady_ms(g) < sim_of(g)->site_lease_until_ms;
}

static bool broker_serves(const struct gateway *g)
{
    return sim_of(g)->node->serving;
}

static void change_catalogue(struct gateway *g, struct request *request)
{
    if (broker_serves(g))
        control_ask(sim_of(g)->cluster, sim_of(g)->node, request, ASK_UNHEARD);
    else
        request_free(request);
}

static void discard_rejected(struct gateway *g, const struct send_input *in,
                             const struct send_record *r)
{
    (void)g;
    (void)in;
    (void)r;
}

static void discard_flows(struct gateway *g, struct flows *flows)
{
    (void)g;
    flows_free(flows);
}

/* ---- Requests to the catalogue ---- */

struct catalogue_call {
    struct sim_gateway *sim;
    LIST_ENTRY(catalogue_call) list;
    int id;
    struct gateway_timer timer;
    struct request *unsent;
    struct result result;
    void (*done)(void *arg, const struct result *result);
    void *arg;
};

static void free_call(struct catalogue_call *call)
{
    if (call->unsent)
        request_free(call->unsent);
    gateway_timer_stop(&call->sim->core, &call->timer);
    LIST_REMOVE(call, list);
    mem_free(call);
}

static void finish_call(void *arg)
{
    struct catalogue_call *call = arg;
    call->done(call->arg, &call->result);
    free_call(call);
}

static void send_call(void *arg)
{
    struct catalogue_call *call = arg;
    gateway_timer_start(&call->sim->core, &call->timer, CATALOGUE_TIMEOUT_MS, finish_call, call);
    control_call(call->sim->cluster, call->sim->node, call->unsent, call->id);
    call->unsent = NULL;
}

static struct catalogue_call *start_call(struct gateway *g, struct request *request,
                                         void (*done)(void *arg, const struct result *result),
                                         void *arg)
{
    struct sim_gateway *s = sim_of(g);
    struct catalogue_call *call = MEM_NEW(struct catalogue_call);
    *call = (struct catalogue_call){.sim = s,
                                    .id = ++s->last_call,
                                    .unsent = request,
                                    .result.code = ERR_UNAVAILABLE,
                                    .done = done,
                                    .arg = arg};
    LIST_INSERT_HEAD(&s->calls, call, list);
    gateway_timer_start(g, &call->timer, 0, send_call, call);
    return call;
}

void sim_gateway_result(struct cluster *c, struct sim_node *n, int call, const struct result *r)
{
    struct sim_gateway *s = c->gateways->of[n->at];
    struct catalogue_call *found = LIST_FIRST(&s->calls);
    while (found && found->id != call)
        found = LIST_NEXT(found, list);
    if (!found)
        return;
    found->result.code = r->code;
    found->result.version = r->version;
    memcpy(found->result.reason, r->reason, sizeof r->reason);
    memcpy(found->result.message, r->message, sizeof r->message);
    gateway_timer_start(&s->core, &found->timer, 0, finish_call, found);
    sim_gateway_schedule(s);
}

/* ---- Connections to brokers ---- */

struct upstream {
    struct sim_gateway *sim;
    const struct upstream_handler *handler;
    void *arg;
    struct caller caller;
    struct cluster *site; /* of the server */
    int server;
    int relay;     /* at the other site: the node whose admin listener is used */
    uint64_t conn; /* 0: not open yet */
    struct bytes unsent;
    struct gateway_timer timer;
    int64_t dial_until_ms;
    /* To another cluster. A request stays in `unsent` until its response has arrived. */
    struct foreign_request foreign;
    struct buf *response;
};

static void serve_foreign(void *arg);

static void travel(struct upstream *u, void (*arrive)(void *arg))
{
    struct cluster *c = u->sim->cluster;
    int64_t most_ms = c->ending || cluster_random(c, 100) ? 8 : 600;
    gateway_timer_start(&u->sim->core, &u->timer, cluster_between(c, 0, most_ms), arrive, u);
}

static void receive_foreign(void *arg)
{
    struct upstream *u = arg;
    struct buf *frame = u->response;
    struct slice rest = slice_from(bytes_slice(&u->unsent), 4 + be32_get(u->unsent.p));
    memmove(u->unsent.p, rest.p, rest.n);
    u->unsent.n = rest.n;
    u->response = NULL;
    u->foreign.waited_ms = 0;
    if (rest.n > 0)
        travel(u, serve_foreign);
    sim_gateway_receive(u, frame);
}

static void serve_foreign(void *arg)
{
    struct upstream *u = arg;
    struct cluster *c = u->sim->cluster;
    u->foreign.frame = slice_of(u->unsent.p + 4, be32_get(u->unsent.p));
    if (c->gateways->foreign(c, &u->foreign, &u->response) != FOREIGN_WAITS) {
        travel(u, receive_foreign);
        return;
    }
    u->foreign.waited_ms += FOREIGN_POLL_MS;
    gateway_timer_start(&u->sim->core, &u->timer, FOREIGN_POLL_MS, serve_foreign, u);
}

static void connect_foreign(void *arg)
{
    struct upstream *u = arg;
    u->handler->opened(u->arg);
}

/* What an admin listener does with POST /v1/kafka?purpose=link. A token's secret is its name. */
static void dial_site(void *arg)
{
    struct upstream *u = arg;
    struct cluster *c = u->site;
    const struct sim_node *relay = &c->node[u->relay];
    if (!net_wan_passes(c, u->relay, u->sim->node) || (relay->up && !node_runs(c, relay))) {
        gateway_timer_start(&u->sim->core, &u->timer, REDIAL_MS, dial_site, u);
        return;
    }
    const struct view_token *token =
        relay->serving ? view_token_by_name(member_view(relay->core), slice_str(u->caller.token))
                       : NULL;
    if (!token || !c->node[u->server].serving || !nodes_linked(c, u->relay, u->server)) {
        u->handler->failed(u->arg, UPSTREAM_BROKEN, "the connection was refused");
        return;
    }
    struct sim_conn *k = net_open(c, u->server, -1);
    k->upstream = u;
    k->remote = u->sim->node;
    (void)caller_enter(&k->forwarded, CALLER_NAMED_TOKEN, token->principal);
    memcpy(k->forwarded.token, u->caller.token, sizeof u->caller.token);
    memcpy(k->forwarded.credential.sha256, token->sha256, sizeof token->sha256);
    k->visitor = (struct broker_visitor){.caller = &k->forwarded, .backs_up = true};
    u->conn = k->id;
    u->handler->upgraded(u->arg, u->relay + 1);
    u->handler->opened(u->arg);
}

static struct upstream *open_foreign(struct gateway *g, const struct foreign_broker *to,
                                     const struct upstream_handler *handler, void *arg)
{
    struct upstream *u = MEM_NEW(struct upstream);
    *u = (struct upstream){
        .sim = sim_of(g), .handler = handler, .arg = arg, .site = sim_of(g)->cluster};
    if (to->token.n == 0) {
        u->foreign = (struct foreign_request){.node = sim_of(g)->node->at, .port = to->port};
        travel(u, connect_foreign);
        return u;
    }
    ASSERT(to->token.n <= CALLER_TOKEN_MAX);
    memcpy(u->caller.token, to->token.p, to->token.n);
    u->site = u->site->other;
    u->relay = to->port - SIM_ADMIN_PORT;
    u->server = to->node < 0 ? u->relay : to->node - 1;
    gateway_timer_start(g, &u->timer, 3 * u->site->wan.latency_us / 1000, dial_site, u);
    return u;
}

static void send_frames(struct upstream *u, struct slice bytes)
{
    struct sim_conn *k = net_find(u->site, u->conn);
    if (u->foreign.port && u->unsent.n == 0)
        travel(u, serve_foreign);
    if (u->conn == 0)
        bytes_add_slice(&u->unsent, bytes);
    for (; k != NULL && k->client_open && bytes.n > 0;
         bytes = slice_from(bytes, 4 + be32_get(bytes.p)))
        net_to_server(u->site, k, buf_from(bytes.p + 4, be32_get(bytes.p)));
}

static void dial(void *arg)
{
    struct upstream *u = arg;
    struct cluster *c = u->sim->cluster;
    struct gateway *g = &u->sim->core;
    int self = u->sim->node->at;
    bool is_linked = nodes_linked(c, self, u->server) && nodes_linked(c, u->server, self);
    if (!is_linked && steady_ms(g) < u->dial_until_ms) {
        gateway_timer_start(g, &u->timer, REDIAL_MS, dial, u);
    } else if (!is_linked || !c->node[u->server].serving || !broker_serves(g)) {
        u->handler->failed(u->arg, UPSTREAM_BROKEN, "the connection was refused");
    } else {
        struct sim_conn *k = net_open(c, u->server, self);
        k->upstream = u;
        k->forwarded = u->caller;
        k->visitor = (struct broker_visitor){.caller = &k->forwarded, .by_gateway = true};
        u->conn = k->id;
        send_frames(u, bytes_slice(&u->unsent));
        u->handler->opened(u->arg);
    }
}

static struct upstream *open_upstream(struct gateway *g, int32_t node, const struct caller *caller,
                                      const struct upstream_handler *handler, void *arg)
{
    struct upstream *u = MEM_NEW(struct upstream);
    *u = (struct upstream){.sim = sim_of(g),
                           .handler = handler,
                           .arg = arg,
                           .caller = *caller,
                           .site = sim_of(g)->cluster,
                           .server = node - 1,
                           .dial_until_ms = steady_ms(g) + GATEWAY_DIAL_TIMEOUT_MS};
    gateway_timer_start(g, &u->timer, cluster_between(u->sim->cluster, 0, 2), dial, u);
    return u;
}

static void close_upstream(struct upstream *u)
{
    struct sim_conn *k = net_find(u->site, u->conn);
    if (k != NULL)
        net_close_by_client(u->site, k);
    gateway_timer_stop(&u->sim->core, &u->timer);
    buf_unref(u->response);
    bytes_free(&u->unsent);
    mem_free(u);
}

void sim_gateway_receive(struct upstream *u, struct buf *frame)
{
    struct sim_gateway *s = u->sim;
    uint64_t one_in = s->cluster->other ? SITE_RESET_ONE_IN : RESET_ONE_IN;
    s->cluster->stepping = s->node->at;
    if (frame == NULL || (!s->cluster->ending && cluster_random(s->cluster, one_in) == 0))
        u->handler->failed(u->arg, UPSTREAM_BROKEN, "the connection was closed");
    else
        u->handler->frame(u->arg, frame);
    buf_unref(frame);
    sim_gateway_schedule(s);
}

/* ---- Webhook requests ---- */

struct webhook_post {
    struct gateway *gateway;
    struct gateway_timer timer;
    struct endpoint_response response;
    webhook_post_done *done;
    void *arg;
};

static void finish_post(void *arg)
{
    struct webhook_post *p = arg;
    p->done(p->arg, p->response, p->response.status ? "" : "the endpoint did not respond");
    mem_free(p);
}

static struct webhook_post *start_post(struct gateway *g, const struct webhook *w,
                                       const struct webhook_message *m,
                                       const struct webhook_signature *signature,
                                       webhook_post_done *done, void *arg)
{
    struct cluster *c = sim_of(g)->cluster;
    struct sim_reply reply =
        c->gateways->endpoint(c, &(struct sim_post){sim_of(g)->node->at, w, m, signature});
    struct webhook_post *p = MEM_NEW(struct webhook_post);
    if (reply.delay_ms > w->timeout_ms)
        reply = (struct sim_reply){{.connected = reply.response.connected}, w->timeout_ms};
    *p = (struct webhook_post){.gateway = g, .response = reply.response, .done = done, .arg = arg};
    gateway_timer_start(g, &p->timer, reply.delay_ms, finish_post, p);
    return p;
}

static void cancel_post(struct webhook_post *p)
{
    gateway_timer_stop(p->gateway, &p->timer);
    mem_free(p);
}

/* ---- Requests to a registry ---- */

struct registry_get {
    struct gateway *gateway;
    struct gateway_timer timer;
    int status;
    registry_get_done *done;
    void *arg;
    char body[];
};

static void finish_get(void *arg)
{
    struct registry_get *get = arg;
    get->done(get->arg, get->status, slice_str(get->body), "the registry did not respond");
    mem_free(get);
}

static struct registry_get *start_get(struct gateway *g, const struct registry_request *r,
                                      registry_get_done *done, void *arg)
{
    struct cluster *c = sim_of(g)->cluster;
    struct sim_registry_reply reply = c->gateways->registry(c, r->url);
    size_t size = strlen(reply.body) + 1;
    struct registry_get *get = mem_alloc(sizeof *get + size);
    *get = (struct registry_get){.gateway = g, .status = reply.status, .done = done, .arg = arg};
    memcpy(get->body, reply.body, size);
    gateway_timer_start(g, &get->timer, reply.delay_ms, finish_get, get);
    return get;
}

static void cancel_get(struct registry_get *get)
{
    gateway_timer_stop(get->gateway, &get->timer);
    mem_free(get);
}

void sim_gateway_set_registry(struct cluster *c, sim_registry *serve)
{
    c->gateways->registry = serve;
}

/* ---- Life ---- */

void sim_gateway_enable(struct cluster *c)
{
    if (c->gateways == NULL)
        c->gateways = MEM_NEW(struct sim_gateways);
}

void sim_gateway_set_endpoint(struct cluster *c, sim_endpoint *endpoint)
{
    c->gateways->endpoint = endpoint;
}

void sim_gateway_set_foreign(struct cluster *c, sim_foreign *serve)
{
    c->gateways->foreign = serve;
}

struct gateway *sim_gateway_core(const struct cluster *c, int node)
{
    struct sim_gateway *s = c->gateways->of[node];
    return s && gateway_view(&s->core) ? &s->core : NULL;
}

static struct sim_gateway *start_gateway(struct cluster *c, struct sim_node *n)
{
    struct sim_gateway *s = MEM_NEW(struct sim_gateway);
    s->cluster = c;
    s->node = n;
    s->io =
        (struct gateway_io){.now_ms = steady_ms,
                            .time_ms = unix_ms,
                            .doubts_time = doubts_time,
                            .random = fill_random,
                            .work = start_job,
                            .has_lease = has_lease,
                            .site_lease = {steady_ms, extend_site_lease, has_site_lease},
                            .broker_runs = broker_serves,
                            .change_catalogue = change_catalogue,
                            .report_flows = discard_flows,
                            .note_rejected = discard_rejected,
                            .catalogue = {start_call, free_call},
                            .upstream = {open_upstream, open_foreign, send_frames, close_upstream},
                            .registry = {start_get, cancel_get},
                            .post = start_post,
                            .cancel_post = cancel_post};
    sim_http_fill_io(&s->io);
    gateway_init(&s->core, &s->io,
                 (struct gateway_settings){.node_id = n->at + 1,
                                           .lease_checked = true,
                                           .idempotency_window_ms = 900000,
                                           /* One node has a small pool of connections. */
                                           .max_connections = n->at == 1 ? 128 : 4096,
                                           .max_streams_per_principal = 100});
    return s;
}

void sim_gateway_refresh_view(void *arg)
{
    struct sim_gateway *s = arg;
    const struct view *v = s->next_view;
    if (v == NULL)
        return;
    s->next_view = NULL;
    gateway_use_view(&s->core, v);
    if (view_documents_of(v, DOCUMENT_WEBHOOK, NULL) > 0)
        webhooks_start(&s->core);
    if (view_documents_of(v, DOCUMENT_LINK, NULL) > 0)
        mirror_start(&s->core);
    if (view_relations_count(v) > 0)
        replies_start(&s->core);
}

void sim_gateway_view(struct cluster *c, struct sim_node *n, const struct view *v)
{
    if (c->gateways == NULL)
        return;
    if (c->gateways->of[n->at] == NULL)
        c->gateways->of[n->at] = start_gateway(c, n);
    struct sim_gateway *s = c->gateways->of[n->at];
    if (s->next_view != NULL)
        view_unref(s->next_view);
    else
        gateway_timer_start(&s->core, &s->view_timer, cluster_between(c, 0, 3),
                            sim_gateway_refresh_view, s);
    s->next_view = view_ref(v);
    sim_gateway_schedule(s);
}

static void skip_to_next_timer(struct sim_gateway *s)
{
    int64_t wait_ms = deadlines_next_ms(&s->core.timers) - steady_ms(&s->core);
    ASSERT(wait_ms < STOP_MAX_MS - s->skipped_ms);
    s->skipped_ms += wait_ms > 0 ? wait_ms : 0;
    gateway_fire_timers(&s->core);
}

/* The core goes through its shutdown, which frees its memory. Brokers see nothing of that, and
 * clients only its beginning. */
void sim_gateway_killed(struct cluster *c, struct sim_node *n)
{
    struct sim_gateway *s = c->gateways ? c->gateways->of[n->at] : NULL;
    if (s == NULL)
        return;
    c->gateways->of[n->at] = NULL;
    sim_gateway_refresh_view(s);
    gateway_begin_stop(&s->core);
    webhooks_stop(&s->core);
    mirror_stop(&s->core);
    replies_stop(&s->core);
    sim_http_close_all(s);
    while (!webhooks_are_stopped(&s->core) || !replies_are_stopped(&s->core))
        skip_to_next_timer(s);
    gateway_begin_drain(&s->core);
    while (s->jobs_n > 0 || !gateway_is_drained(&s->core))
        skip_to_next_timer(s);
    if (!LIST_EMPTY(&s->core.requests))
        cluster_violation(c, "a request to %s outlasts the shutdown of node %d",
                          LIST_FIRST(&s->core.requests)->x.route->spec->path, n->at + 1);
    gateway_close(&s->core);
    mem_free(s);
}

void script_delay_views(struct cluster *c, struct sim_node *n, int64_t delay_ms)
{
    sim_gateway_view(c, n, member_view(n->core)); /* later views wait for this one's timer */
    struct sim_gateway *s = c->gateways->of[n->at];
    gateway_timer_start(&s->core, &s->view_timer, delay_ms, sim_gateway_refresh_view, s);
}
