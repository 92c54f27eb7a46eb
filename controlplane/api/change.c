/* Requests that change the catalogue. */
#include "api/handlers.h"

#include "base/check.h"
#include "catalogue/limits.h"
#include "catalogue/outcome.h"

/* A caller that may change policies may do everything. While access control is off, no principal
 * is denied by name. A named token is limited to its role. */
bool api_is_administrator(const struct api_ctx *x)
{
    const struct access_question q =
        api_access_question(x, (struct access_need){ACCESS_ALTER, ACCESS_POLICY}, SLICE_NULL);
    return !(q.bounds && q.bounds->topics_n) && x->api->config.allows(&q);
}

/* While access control is off, a token is limited by its prefixes, not by its principal. */
bool api_checks_owner(const struct api_ctx *x)
{
    return !api_is_administrator(x) && !(x->token && !x->view->access);
}

/* Records what the catalogue needs to know about the caller, and the encoded request in case it
 * has to wait for approval. */
static void take_call(struct api_ctx *x, struct request *r)
{
    /* Nodes have no owner: the permission to alter the cluster is enough. */
    bool nodes =
        x->route->need.resource == ACCESS_CLUSTER && x->route->need.operation != ACCESS_DESCRIBE;
    r->owner_checked = !nodes && !api_manages_own_queue(x) && api_checks_owner(x);
    r->consent = x->consent;
    r->consent.principal = arena_copy(&r->arena, x->consent.principal);
    r->consent.issuer_groups = arena_copy(&r->arena, x->consent.issuer_groups);
    r->consent.token = arena_copy(&r->arena, x->consent.token);
    r->consent.reason = arena_copy(&r->arena, x->consent.reason);
    if (r->consent.reason.n > API_REASON_MAX)
        r->consent.reason.n = API_REASON_MAX;
    bool erases = r->kind == REQUEST_ERASE || r->kind == REQUEST_ERASURE_IMPORT;
    size_t max_bytes = erases ? CATALOGUE_ERASURE_CHANGE_MAX_BYTES : CATALOGUE_CHANGE_MAX_BYTES;
    if (x->consent.change || x->call->body.n > max_bytes || slice_eq_str(x->call->method, "GET"))
        return;
    struct bytes text = {0};
    api_call_encode(x->call, &x->caller, SLICE_NULL, &text);
    if (text.n <= max_bytes)
        r->call = arena_copy(&r->arena, bytes_slice(&text));
    bytes_free(&text);
}

struct request *api_request_new(struct api_ctx *x, enum request_kind kind)
{
    struct request *r = request_new(kind);
    r->principal = arena_copy(&r->arena, x->principal);
    r->caller = x->caller;
    r->reason = arena_copy(&r->arena, api_header(x->call, "x-writ-reason"));
    if (r->reason.n > API_REASON_MAX)
        r->reason.n = API_REASON_MAX;
    r->correlation_id = arena_copy(&r->arena, x->call->correlation_id);
    r->now_ms = x->call->now_ms;
    memcpy(r->random, x->call->random, sizeof r->random);
    struct slice key = api_header(x->call, "idempotency-key");
    if (key.p)
        r->idempotency_key = arena_copy(&r->arena, key);
    take_call(x, r);
    return r;
}

void api_ask_catalogue(struct api_ctx *x, struct request *r, struct api_pending *p)
{
    ASSERT(p->on_result);
    request_prepare(r); /* here, on the worker, rather than on the control thread */
    request_parse_schemas(r, x->view);
    outcome_prepare_digest(r);
    x->outcome->next = API_CATALOGUE;
    x->outcome->caller = x->caller;
    x->outcome->request = r;
    x->outcome->pending = p;
}
