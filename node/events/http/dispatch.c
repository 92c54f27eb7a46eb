/* Takes a request from its head to its route's handler, and interrupts handlers when their client,
 * their credential or the node's lease is gone. */
#include "base/check.h"
#include "base/codec.h"
#include "catalogue/access/tokens.h"
#include "catalogue/links/links.h"
#include "catalogue/standby/site_addresses.h"
#include "events/http/origins.h"
#include "events/http/websocket.h"
#include "events/loop/state.h"

#include <inttypes.h>

enum { LEASE_CHECK_MS = 1000 };

/* ---- Interruptions ---- */

static void each_handled(struct gateway *g, void (*visit)(struct exchange_state *r, int arg),
                         int arg)
{
    for (struct exchange_state *r = LIST_FIRST(&g->requests); r; r = g->next_request) {
        g->next_request = LIST_NEXT(r, all);
        if (r->handled)
            visit(r, arg);
    }
}

static void interrupt(struct exchange_state *r, int why)
{
    exchange_interrupt(r, (enum exchange_interrupt)why);
}

void gateway_interrupt_all(struct gateway *g, enum exchange_interrupt why)
{
    each_handled(g, interrupt, (int)why);
}

/* Without access control every login may do everything, so the admin listener accepts only the
 * credentials that an administrator has issued for it. */
static bool is_barred(const struct exchange_state *r)
{
    const struct caller *c = &r->x.caller;
    return !r->listener && !r->x.gateway->view->access && !r->has_ticket && !caller_is_root(c) &&
           c->via != CALLER_NAMED_TOKEN;
}

/* Returns how long the credential remains valid: 0 if it is not, INT64_MAX if it has no end. */
static int64_t validity_ms(struct exchange *x)
{
    const struct view *v = x->gateway->view;
    if (view_caller_revoked(v, &x->caller))
        return 0;
    int64_t end_ms = view_caller_expires_ms(v, &x->caller);
    if (end_ms && (!x->expires_ms || end_ms < x->expires_ms))
        x->expires_ms = end_ms;
    if (!x->expires_ms)
        return INT64_MAX;
    int64_t left_ms = x->expires_ms - gateway_time_ms(x->gateway);
    return left_ms > 0 ? left_ms : 0;
}

static void on_credential_due(void *arg)
{
    struct exchange_state *r = arg;
    int64_t left_ms = validity_ms(&r->x);
    if (left_ms == 0)
        exchange_interrupt(r, EXCHANGE_REVOKED);
    else if (left_ms != INT64_MAX)
        gateway_timer_start(r->x.gateway, &r->timer, left_ms, on_credential_due, r);
}

/* The admin listener is never closed: operators and the other site need it. */
static bool is_on_closed_listener(const struct exchange_state *r)
{
    const struct gateway_listener *l = r->listener;
    return l && l->url && r->x.gateway->view &&
           site_refuses_events(r->x.gateway->view, l->after_handover, slice_str(l->url));
}

static void review_credential(struct exchange_state *r, int unused)
{
    (void)unused;
    if (is_barred(r))
        exchange_interrupt(r, EXCHANGE_REVOKED);
    else if (is_on_closed_listener(r))
        exchange_interrupt(r, EXCHANGE_STOPPING);
    else
        on_credential_due(r);
}

static void on_lease_due(void *arg)
{
    struct gateway *g = arg;
    if (gateway_lease_has_lapsed(g))
        gateway_interrupt_all(g, EXCHANGE_STOPPING);
    if (!LIST_EMPTY(&g->requests))
        gateway_timer_start(g, &g->lease_timer, LEASE_CHECK_MS, on_lease_due, g);
}

void gateway_review_credentials(struct gateway *g)
{
    each_handled(g, review_credential, 0);
}

/* ---- From the login to the handler ---- */

/* Work that has begun may be finished while the site drains. */
static bool suits_site(const struct exchange *x)
{
    const struct view_site *site = &x->gateway->view->site;
    const struct route *spec = x->route->spec;
    if (site_accepts_writes(site) || spec == &event_routes[ROUTE_TICKET] ||
        strcmp(spec->method, "GET") == 0)
        return true;
    return site_originates(site) &&
           (spec == &event_routes[ROUTE_COMMIT] || spec == &event_routes[ROUTE_ACKNOWLEDGE] ||
            spec == &event_routes[ROUTE_RELEASE] || spec == &event_routes[ROUTE_REJECT] ||
            spec == &event_routes[ROUTE_RENEW]);
}

static void handle(struct exchange_state *r)
{
    ASSERT(!r->handled);
    struct gateway *g = r->x.gateway;
    int64_t left_ms = validity_ms(&r->x);
    if (left_ms == 0) {
        exchange_problem(&r->x, 401, "token.revoked", "the credential has expired or was revoked");
        return;
    }
    if (g->view->hold.cluster == HOLD_ALL) {
        exchange_problem(&r->x, 503, "catalogue.unconfirmed",
                         "the cluster is held until an administrator runs writ restore --open");
        return;
    }
    if (!suits_site(&r->x) || is_on_closed_listener(r)) {
        exchange_add_field(&r->x, "Connection", "close"); /* the client resolves the name again */
        exchange_problem(&r->x, 503,
                         !site_role_has_other_primary(g->view->site.status.role) ? "site.switching"
                                                                                 : "site.standby",
                         "%s", view_site_rejection(g->view, &r->x.arena));
        return;
    }
    if (left_ms != INT64_MAX)
        gateway_timer_start(g, &r->timer, left_ms, on_credential_due, r);
    if (g->config.lease_checked && !gateway_timer_is_running(&g->lease_timer))
        gateway_timer_start(g, &g->lease_timer, LEASE_CHECK_MS, on_lease_due, g);
    r->handled = true;
    r->x.route->handle(&r->x);
}

static void collect_body(struct exchange *x, struct slice piece, bool last)
{
    struct exchange_state *r = state_of(x);
    if (!exchange_add_to_body(r, piece)) {
        exchange_problem(x, 503, "busy", "the node is receiving too many request bodies at once");
        return;
    }
    if (!last)
        return;
    x->body = r->body.n ? bytes_slice(&r->body) : SLICE_LIT("");
    handle(r);
}

void exchange_logged_in(struct exchange_state *r)
{
    ASSERT(r->conn != NULL && !r->handled);
    struct exchange *x = &r->x;
    if (x->gateway->io->admit && !x->gateway->io->admit(r))
        return;
    if (is_barred(r))
        exchange_problem(x, 403, "access.off",
                         "while access control is off, the admin listener accepts only tokens; use "
                         "an events listener, or turn access control on");
    else if (x->route->max_body_bytes == 0 && x->gateway->io->http.length(r->conn) > 0)
        exchange_problem(x, 413, "body.too-large",
                         "this request takes no body; its parameters belong in the query");
    else if (x->gateway->io->http.length(r->conn) > x->route->max_body_bytes)
        exchange_problem(x, 413, "body.too-large",
                         "the body is larger than this route's limit of %" PRIu64 " bytes",
                         x->route->max_body_bytes);
    else if (x->route->streams_body)
        handle(r);
    else
        exchange_read_body(x, collect_body);
}

static struct slice bearer_of(struct slice authorization)
{
    struct slice scheme = SLICE_LIT("bearer ");
    size_t from = scheme.n;
    if (authorization.n <= from || !slice_eq_nocase(slice_of(authorization.p, from), scheme))
        return SLICE_NULL;
    while (from < authorization.n && authorization.p[from] == ' ')
        from++;
    return slice_of(authorization.p + from, authorization.n - from);
}

static void redeem(struct exchange_state *r, struct slice ticket)
{
    r->has_ticket = true;
    if (!r->x.route->redeem_ticket)
        exchange_problem(&r->x, 401, "ticket.not-accepted", "this route does not accept tickets");
    else if (r->x.route->redeem_ticket(&r->x, ticket))
        exchange_logged_in(r);
}

static struct slice authorization_of(struct exchange *x)
{
    struct slice field = exchange_field(x, "authorization");
    if (field.n || !x->route->upgrade)
        return field;
    struct slice token = websocket_bearer(exchange_field(x, "sec-websocket-protocol"));
    return token.p ? slice_str(arena_printf(&x->arena, "Bearer %.*s", SLICE_FMT(token))) : field;
}

static void log_in(struct exchange_state *r)
{
    struct exchange *x = &r->x;
    struct slice authorization = authorization_of(x);
    struct slice ticket = exchange_query(x, "ticket"), bearer = bearer_of(authorization);
    if (!ticket.p && slice_starts(bearer, SLICE_LIT(GATEWAY_TICKET_PREFIX)))
        ticket = bearer;
    if (ticket.p)
        redeem(r, ticket);
    else
        x->gateway->io->log_in(r, authorization, bearer);
}

/* ---- The head ---- */

static struct slice take_until(struct slice *text, char separator)
{
    const uint8_t *end = slice_find(*text, separator);
    struct slice part = slice_of(text->p, end ? (size_t)(end - text->p) : text->n);
    *text = end ? slice_of(end + 1, text->n - part.n - 1) : SLICE_LIT("");
    return part;
}

/* Returns false after finishing the exchange with a problem. */
static bool read_query(struct exchange *x, struct slice text)
{
    size_t most = text.n > 0;
    for (size_t i = 0; i < text.n; i++)
        most += text.p[i] == '&';
    if (most > GATEWAY_QUERY_MAX) {
        exchange_problem(x, 400, "query.invalid", "a request may have at most %d query parameters",
                         GATEWAY_QUERY_MAX);
        return false;
    }
    struct http_field *query = most ? arena_zalloc(&x->arena, most, sizeof *query) : NULL;
    x->query = query;
    while (query && text.n) {
        struct slice value = take_until(&text, '&');
        if (!value.n)
            continue;
        struct slice name = percent_decode(take_until(&value, '='), true, &x->arena);
        query[x->query_n++] = (struct http_field){name, percent_decode(value, true, &x->arena)};
        const enum parameter_id *known = x->route->spec->parameters;
        if (!parameter_find(known, name) && !slice_eq_str(name, "ticket")) {
            exchange_problem(x, 400, "query.invalid",
                             "\"%.*s\" is not a query parameter of this route, which accepts: %s",
                             SLICE_FMT(name), parameter_names(known, &x->arena));
            return false;
        }
    }
    return true;
}

/* Version 1.0 of CloudEvents' webhook specification makes a router send its host name as Origin. */
static bool is_from_event_router(struct exchange *x)
{
    return origins_is_host_name(exchange_field(x, "origin")) &&
           (exchange_field(x, "webhook-request-origin").p ||
            exchange_field(x, "ce-specversion").p ||
            slice_starts(exchange_media_type(x), SLICE_LIT("application/cloudevents")));
}

static enum origin_trust trust_of(const struct exchange_state *r, struct slice origin)
{
    return origins_match(slice_str(r->listener ? r->listener->origins : ""), origin,
                         exchange_field(&r->x, "host"));
}

/* Browsers send some cross-origin requests without asking first, so other origins are rejected,
 * and not merely kept from reading the response. Returns false after finishing the exchange. */
static bool check_origin(struct exchange_state *r)
{
    struct exchange *x = &r->x;
    struct slice origin = exchange_field(x, "origin");
    /* The console may be behind a proxy that rewrites Host. */
    if (!origin.p || is_from_event_router(x) ||
        (!r->listener && slice_eq_str(exchange_field(x, "sec-fetch-site"), "same-origin")))
        return true;
    enum origin_trust trust = trust_of(r, origin);
    if (trust == ORIGIN_DENIED) {
        exchange_problem(x, 403, "origin.denied",
                         "pages from %.*s may not use this listener; see origins= of events-listen",
                         SLICE_FMT(origin));
        return false;
    }
    if (trust == ORIGIN_PUBLIC) {
        r->certificate = SLICE_NULL;
        origin = SLICE_LIT("*");
    } else {
        exchange_add_field(x, "Access-Control-Allow-Credentials", "true");
    }
    exchange_add_field(x, "Access-Control-Allow-Origin", "%.*s", SLICE_FMT(origin));
    exchange_add_field(x, "Access-Control-Expose-Headers",
                       "*, Retry-After, X-Request-Id, ETag, Content-Range, Location");
    exchange_add_field(x, "Vary", "Origin");
    return true;
}

/* JSON as text/plain has had no preflight request, which keeps a browser from adding a remembered
 * password for a public origin, and from sending at all through a proxy that removes Origin.
 * Returns false after finishing the exchange. */
static bool check_beacon(struct exchange_state *r)
{
    struct exchange *x = &r->x;
    if (!exchange_query(x, "json").p || !slice_eq_str(exchange_media_type(x), "text/plain"))
        return true;
    struct slice origin = exchange_field(x, "origin"), site = exchange_field(x, "sec-fetch-site");
    struct slice authorization = exchange_field(x, "authorization");
    if (!origin.p && site.p && !slice_eq_str(site, "same-origin"))
        exchange_problem(x, 403, "origin.denied",
                         "text/plain from another origin needs the field Origin");
    else if (origin.p && authorization.n && !bearer_of(authorization).p &&
             trust_of(r, origin) == ORIGIN_PUBLIC)
        exchange_problem(x, 403, "origin.denied",
                         "text/plain with a password needs an origin that is named in origins= of "
                         "events-listen");
    else
        return true;
    return false;
}

static void respond_to_options(struct exchange *x, const char *allowed)
{
    struct slice router = exchange_field(x, "webhook-request-origin");
    bool consents = router.n > 0 && strstr(allowed, "POST");
    struct slice fields = exchange_field(x, "access-control-request-headers");
    exchange_add_field(x, "Allow", "%s, OPTIONS", allowed);
    if (exchange_field(x, "origin").p) {
        exchange_add_field(x, "Access-Control-Allow-Methods", "%s", allowed);
        exchange_add_field(x, "Access-Control-Max-Age", "%d", GATEWAY_PREFLIGHT_MAX_AGE_S);
        if (fields.n)
            exchange_add_field(x, "Access-Control-Allow-Headers", "%.*s", SLICE_FMT(fields));
    }
    if (consents) { /* CloudEvents' webhook specification, 4.2 */
        exchange_add_field(x, "WebHook-Allowed-Origin", "%.*s", SLICE_FMT(router));
        exchange_add_field(x, "WebHook-Allowed-Rate", "*");
    }
    exchange_respond(x, consents ? 200 : 204, NULL, NULL);
}

static void respond_without_route(struct exchange *x, const struct http_request *head,
                                  const char *allowed)
{
    if (!*allowed && routes_is_below_queues(head->path)) {
        exchange_problem(x, 404, "path.unknown",
                         "the requests of a queue are POST /v1/topics/{topic}/queues/{group}/ "
                         "followed by take, acknowledge, release, reject or renew");
    } else if (!*allowed) {
        exchange_problem(x, 404, "path.unknown",
                         "this listener serves only events, such as /v1/topics/{topic}/records; "
                         "the admin API has a listener of its own");
    } else if (slice_eq_str(head->method, "OPTIONS")) {
        respond_to_options(x, allowed);
    } else {
        exchange_add_field(x, "Allow", "%s, OPTIONS", allowed);
        exchange_problem(x, 405, "method.not-allowed", "this path accepts %s", allowed);
    }
}

/* It is not in a table of routes, because the admin listener has a /readyz of its own. */
static bool is_readiness_probe(const struct http_request *head)
{
    return slice_eq_str(head->path, "/readyz") &&
           (slice_eq_str(head->method, "GET") || slice_eq_str(head->method, "HEAD"));
}

static void respond_to_probe(struct exchange *x)
{
    struct bytes body = {0};
    if (!gateway_view_is_confirmed(x->gateway)) {
        exchange_problem(x, 503, "unavailable", "this node has lost contact with the controller");
        return;
    }
    if (is_on_closed_listener(state_of(x))) {
        exchange_problem(x, 503, "site.standby", "this site has handed over the primary's role");
        return;
    }
    bytes_add_str(&body, "{\"ready\":true,\"reasons\":[]}\n");
    exchange_add_field(x, "Cache-Control", "no-store");
    exchange_respond(x, 200, "application/json", &body);
}

void exchange_dispatch(struct exchange_state *r, const struct http_request *head)
{
    struct gateway *g = r->x.gateway;
    char allowed[64];
    struct exchange *x = &r->x;
    x->route = routes_find(head, x->param, allowed);
    if (!check_origin(r))
        return;
    if (!x->route && !is_readiness_probe(head)) {
        respond_without_route(x, head, allowed);
        return;
    }
    for (size_t i = 0; x->route && i < ROUTE_PARAMS_MAX && x->param[i].p; i++)
        x->param[i] = percent_decode(x->param[i], false, &x->arena);
    if (g->phase != GATEWAY_SERVING)
        exchange_problem(x, 503, "stopping", "the node is shutting down");
    else if (!g->io->broker_runs(g))
        exchange_problem(x, 503, "starting", "the node is starting");
    else if (!x->route)
        respond_to_probe(x);
    else if (gateway_lease_has_lapsed(g))
        exchange_problem(x, 503, "unavailable",
                         "this node has lost contact with the controller and cannot confirm "
                         "permissions");
    else if (g->io->http.is_congested(g) && slice_eq_str(head->method, "GET"))
        exchange_problem(x, 503, "busy", "too many responses are waiting for their clients");
    else if (read_query(x, head->query) && check_beacon(r))
        log_in(r);
}

/* ---- Other events of a connection ---- */

void exchange_on_body(void *owner, struct slice piece, bool last)
{
    struct exchange_state *r = owner;
    ASSERT(r->reader != NULL);
    r->reader(&r->x, piece, last);
}

void exchange_on_writable(void *owner)
{
    struct exchange *x = owner;
    if (x->on_writable)
        x->on_writable(x);
}

void exchange_on_closed(void *owner)
{
    struct exchange_state *r = owner;
    r->conn = NULL;
    r->x.disconnected = true;
    if (r->handled)
        exchange_interrupt(r, EXCHANGE_DISCONNECTED);
    else if (!r->checking)
        exchange_free(r);
}

void exchange_on_bad_body(void *owner, int status, const char *why)
{
    const char *code = status == 413   ? "body.too-large"
                       : status == 408 ? "body.too-slow"
                                       : "http.refused";
    exchange_reject(owner, status, code, why);
    exchange_on_closed(owner);
}
