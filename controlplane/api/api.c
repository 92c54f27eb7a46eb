/* The way in and out: which handler a call gets, and how one that waited is continued. */
#include "api/access/internal.h"
#include "api/attempt.h"
#include "api/handlers.h"
#include "api/problem.h"

#include "access/seen.h"
#include "api/masks/clearance.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/access/view_permits.h"
#include "doctor/examine.h"
#include "policy/judge.h"
#include "registry/registry.h"

#include <stdio.h>

struct api *api_new(const struct api_config *config)
{
    struct api *a = MEM_NEW(struct api);
    a->config = *config;
    if (!a->config.allows)
        a->config.allows = view_permits_api;
    a->schema_scratch = schema_scratch_new();
    a->judge_scratch = judge_scratch_new();
    a->examination_memory = MEM_NEW(struct examination_memory);
    return a;
}

void api_free(struct api *a)
{
    if (!a)
        return;
    schema_scratch_free(a->schema_scratch);
    judge_scratch_free(a->judge_scratch);
    examination_memory_free(a->examination_memory);
    mem_free(a->examination_memory);
    access_seen_free(a->seen);
    mem_free(a);
}

void api_set_ca_digest(struct api *a, const char *digest)
{
    snprintf(a->ca_digest, sizeof a->ca_digest, "%s", digest);
}

void api_set_authorities(struct api *a, const struct api_authorities *authorities)
{
    a->authorities = *authorities;
}

/* ---- dispatch ---- */

/* Matches "/v1/topics/{name}" against a path; parameters are single segments. */
static bool match_path(const char *pattern, struct slice path, struct slice *param)
{
    size_t i = 0, params = 0;
    const char *p = pattern;
    while (*p) {
        if (*p == '{') {
            size_t from = i;
            while (i < path.n && path.p[i] != '/')
                i++;
            if (i == from)
                return false;
            ASSERT(params < API_PARAMS_MAX);
            param[params++] = slice_of(path.p + from, i - from);
            p = strchr(p, '}') + 1;
        } else {
            if (i >= path.n || path.p[i] != (uint8_t)*p)
                return false;
            i++;
            p++;
        }
    }
    return i == path.n;
}

static const struct api_route *find_route(struct api_ctx *x, struct slice method, char *allow,
                                          size_t allow_n)
{
    size_t n;
    const struct api_route *routes = api_routes(&n);
    allow[0] = 0;
    for (size_t i = 0; i < n; i++) {
        struct slice param[API_PARAMS_MAX] = {SLICE_NULL};
        bool reached = !x->registry_context.p || routes[i].handle == api_registry;
        if (!reached || !match_path(routes[i].path, x->path, param))
            continue;
        if (slice_eq_str(method, routes[i].method)) {
            x->registry_row = i + REGISTRY_OPERATIONS - n; /* they are the last */
            memcpy(x->param, param, sizeof param);
            return &routes[i];
        }
        size_t used = strlen(allow);
        snprintf(allow + used, allow_n - used, "%s%s", used ? ", " : "", routes[i].method);
    }
    return NULL;
}

static void refuse_unknown(struct api_ctx *x)
{
    bool given = api_header(x->call, "authorization").n > 0;
    bool has_session = !given && cookie_get(x, COOKIE_SESSION).n > 0;
    if (has_session && !cookie_origin_is_own(x->call)) {
        cookie_reject_origin(x);
        return;
    }
    api_field(x, "WWW-Authenticate", "Bearer");
    if (has_session) {
        api_problem(x, 401, "token.required", "the session has ended: sign in again");
        return;
    }
    if (x->over) {
        bool revoked = view_token_is_revoked(x->over);
        api_problem(x, 401, revoked ? "token.revoked" : "token.ended",
                    revoked ? "the token %.*s was revoked on %s"
                            : "the token %.*s expired on %s: create a new one with writ token add",
                    SLICE_FMT(x->over->name), TIME_TEXT(x->over->expires_ms));
        return;
    }
    if (x->former) {
        api_problem(x, 401, "token.node-gone",
                    "the token belongs to node %d, which was removed or replaced", x->former->id);
        return;
    }
    api_problem(x, 401, given ? "token.wrong" : "token.required",
                given ? "the token is not valid for this cluster"
                      : "send \"Authorization: Bearer TOKEN\"; the token is in the file \"token\" "
                        "in the node's data directory");
}

/* Tokens need no Grant, so the access preview omits them. */
static void record_for_preview(const struct api_ctx *x, struct slice subject)
{
    const struct access_question q = api_access_question(x, x->route->need, subject);
    if (q.root || q.bounds || x->call->stage == API_STAGE_REST)
        return;
    api_set_locked(x->api, true);
    if (!x->api->seen)
        x->api->seen = access_seen_new(be64_get(x->api->config.token_sha256));
    access_seen_add(x->api->seen, &q, 1, x->call->now_ms);
    api_set_locked(x->api, false);
}

static bool may_call(struct api_ctx *x)
{
    bool registry = x->route->need.resource == ACCESS_SUBJECT;
    struct slice subject = registry ? api_registry_subject(x) : SLICE_NULL;
    if (registry)
        record_for_preview(x, subject);
    return api_may_call(x, subject, registry && api_registry_admits(x)) &&
           api_confirms_caller_or_503(x);
}

static void route_call(struct api_ctx *x)
{
    struct slice method = x->call->method;
    if (slice_eq_str(method, "HEAD"))
        method = SLICE_LIT("GET");
    char allow[96];
    api_registry_path(x);
    x->route = find_route(x, method, allow, sizeof allow);
    /* A client of the registry is told that a path is wrong, not that it needs a token. */
    bool open = x->route ? api_route_is_open(x) : registry_has_path(x->call->path);
    api_authenticate(x);
    x->outcome->caller = x->caller;
    if (x->route && !x->first) /* who accepts a change has asked for that, not for the change */
        attempt_describe(x, &x->outcome->attempt);
    if (!open && x->api->config.token_required && !caller_has_entered(&x->caller)) {
        refuse_unknown(x);
    } else if (x->caller.via == CALLER_CERTIFICATE && cookie_is_foreign_change(x->call)) {
        /* A browser presents its certificate for the pages of every site. */
        api_problem(x, 403, "origin.denied",
                    "a page from another origin cannot make changes with a client certificate");
    } else if (x->route && (!may_call(x) || !api_command_is_recent(x))) {
        return; /* answered */
    } else if (x->route && x->route->where == API_CONTROLLER && !api_is_controller(x)) {
        api_pass_on(x);
    } else if (x->route) {
        if (api_choices_ok(x) && (!x->route->conditional || api_conditions_ok(x)))
            x->route->handle(x);
    } else if (allow[0]) {
        api_field(x, "Allow", "%s", allow);
        api_problem(x, 405, "method.not-allowed", "this resource allows %s", allow);
    } else {
        api_problem(x, 404, "path.unknown", "no such resource; /openapi.json lists all of them");
    }
}

static void finish(struct api_ctx *x, struct slice correlation_id)
{
    if (correlation_id.n)
        api_field(x, "X-Request-Id", "%.*s", (int)(correlation_id.n > 128 ? 128 : correlation_id.n),
                  (const char *)correlation_id.p);
}

bool api_is_lookup(const struct api_call *call)
{
    struct arena arena;
    arena_init(&arena, 0);
    struct api_ctx x = {.call = call, .arena = &arena};
    char allow[96];
    api_registry_path(&x);
    const struct api_route *route = find_route(&x, call->method, allow, sizeof allow);
    arena_free(&arena);
    if (!route || route->handle != api_registry || call->body.n > API_LOOKUP_MAX_BYTES)
        return false;
    if (slice_eq_str(call->method, "GET"))
        return x.registry_row != REGISTRY_list_schemas;
    /* By default, a serializer gets its schema's ID by registering the schema again. */
    return x.registry_row == REGISTRY_find_schema || x.registry_row == REGISTRY_add_version;
}

void api_call(struct api *a, const struct view *view, const struct api_call *call,
              struct api_outcome *out)
{
    struct arena arena;
    arena_init(&arena, 0);
    memset(out, 0, sizeof *out);
    struct api_ctx x = {.api = a,
                        .view = view,
                        .call = call,
                        .resp = &out->response,
                        .outcome = out,
                        .arena = &arena};
    route_call(&x);
    if (x.again) { /* a change that waited: its answer is this call's */
        x.first = x.call;
        x.first_caller = x.caller;
        x.call = x.again;
        route_call(&x);
        out->caller = x.first_caller; /* in whose name it is passed on, if it must be */
    }
    if (out->next == API_ANSWERED && !out->needs_worker)
        finish(&x, call->correlation_id);
    arena_free(&arena);
}

/* What continues a call that waited: *out is emptied for its answer. */
static struct api_ctx pending_ctx(struct api *a, const struct view *view, struct api_pending *p,
                                  struct api_response *out)
{
    memset(out, 0, sizeof *out);
    return (struct api_ctx){.api = a,
                            .view = view,
                            .route = p->route,
                            .caller = p->caller,
                            .principal = caller_principal(&p->caller),
                            .resp = out,
                            .arena = &p->arena};
}

static void report_waiting(struct api_ctx *x, const struct result *result)
{
    struct json_writer w;
    api_begin_problem(x, 409, "change.waits", slice_str(result->message), &w);
    json_member_int(&w, "change", result->waiting_change);
    json_end_object(&w);
}

struct request *api_result(struct api *a, const struct view *view, struct api_pending *p,
                           const struct result *result, struct api_response *out)
{
    struct api_ctx x = pending_ctx(a, view, p, out);
    if (!result->code && result->waiting_change > 0 && !p->reports_waiting)
        report_waiting(&x, result);
    else
        p->on_result(&x, p, result);
    if (p->next) {
        struct request *next = p->next;
        p->next = NULL;
        return next;
    }
    if (result->is_for_standby && out->fields_n < sizeof out->field / sizeof *out->field)
        api_field(&x, "Standby-Version", "%llu", (unsigned long long)result->version);
    finish(&x, p->correlation_id);
    api_pending_free(p);
    return NULL;
}

void api_reply(struct api *a, const struct view *view, struct api_pending *p,
               struct api_reply *reply, struct api_response *out)
{
    struct api_ctx x = pending_ctx(a, view, p, out);
    if (!reply->code && p->takes_body) {
        out->body = reply->body;
        reply->body = (struct bytes){0};
    }
    if (reply->code)
        api_problem(&x, api_status_of(reply->code, ""), err_code_name(reply->code), "%s",
                    reply->message);
    else
        p->on_reply(&x, p, reply);
    finish(&x, p->correlation_id);
    api_pending_free(p);
}

void api_gathered(struct api *a, const struct view *view, struct api_pending *p,
                  struct api_response *out, struct bytes *again)
{
    struct api_ctx x = pending_ctx(a, view, p, out);
    p->on_gathered(&x, p, p->part, p->parts_n);
    for (size_t i = 0; i < p->parts_n; i++)
        bytes_free(&p->part[i].body);
    finish(&x, p->correlation_id);
    *again = p->again;
    p->again = (struct bytes){0};
    api_pending_free(p);
}

bool api_problem_read(const struct api_response *r, struct arena *a, struct slice *code,
                      struct slice *detail)
{
    struct json_doc doc = {0};
    bool problem = r->content_type && strcmp(r->content_type, "application/problem+json") == 0 &&
                   json_parse(&doc, bytes_slice(&r->body), NULL, NULL) == 0 &&
                   json_type(&doc, 0) == JSON_OBJECT;
    uint32_t at[2] = {problem ? json_get(&doc, 0, "code") : JSON_NONE,
                      problem ? json_get(&doc, 0, "detail") : JSON_NONE};
    struct slice *out[2] = {code, detail};
    for (int i = 0; i < 2; i++)
        *out[i] =
            json_type(&doc, at[i]) == JSON_STRING ? json_string(&doc, at[i], a) : SLICE_LIT("");
    json_free(&doc);
    return problem;
}

void api_refuse(int status, const char *code, const char *detail, struct api_response *out)
{
    struct arena arena;
    arena_init(&arena, 0);
    memset(out, 0, sizeof *out);
    struct api_ctx x = {.resp = out, .arena = &arena};
    api_problem(&x, status, code, "%s", detail);
    arena_free(&arena);
}
