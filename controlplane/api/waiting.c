/* Changes that wait for approval. Approving one replays the original request on behalf of the
 * requester, with the approver's name attached. */
#include "api/bodies.h"
#include "api/handlers.h"
#include "api/problem.h"
#include "api/visible.h"

#include "access/rules.h"
#include "base/codec.h"
#include "base/json_read.h"
#include "base/json_value.h"
#include "base/json_write.h"
#include "catalogue/access/team_names.h"
#include "catalogue/change_outcomes.h"

enum { ENDED_LISTED_MAX = 10 };

/* Not merely because the requester is a colleague. */
static bool sees_request(const struct api_ctx *x, const struct view_change *c)
{
    return slice_eq(c->principal, x->principal) || api_is_administrator(x) ||
           api_sees_every_topic(x) || view_change_asks(x->view, c, x->principal);
}

/* A deny can hide a topic, also one that does not exist, from a colleague of the requester. */
static bool is_denied_topic(const struct api_ctx *x, struct slice name)
{
    const struct access_question q =
        api_access_question(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_TOPIC}, name);
    return q.rules && name.n > 0 && access_denies(&q);
}

/* Writes the effect as in a plan. A document's former values are shown only to callers who may
 * see it. */
static void put_effect(struct api_ctx *x, struct json_writer *w, const struct view_change *c)
{
    struct viewer viewer = api_viewer(x);
    struct json_doc doc = {0};
    bool sees_topics = sees_request(x, c);
    json_name(w, "changes");
    if (!c->has_terms ||
        json_parse(&doc, c->changes, &(struct json_limits){.max_depth = 100}, NULL) != 0) {
        json_put_null(w);
        json_free(&doc);
        return;
    }
    json_begin_array(w);
    JSON_EACH (i, &doc, 0) {
        const char *action = json_cstr(&doc, json_get(&doc, i, "action"), x->arena);
        struct slice name = json_string(&doc, json_get(&doc, i, "name"), x->arena);
        enum document_kind kind = DOCUMENT_TOPIC;
        (void)document_kind_parse(json_string(&doc, json_get(&doc, i, "kind"), x->arena), &kind);
        if (kind == DOCUMENT_TOPIC && !sees_topics && is_denied_topic(x, name))
            continue;
        bool whole = kind == DOCUMENT_TOPIC ? sees_topics || api_sees_topic(x, name)
                                            : api_sees_named(&viewer, kind, name) == VISIBLE_WHOLLY;
        json_begin_object(w);
        json_member_cstr(w, "action", action);
        json_member_cstr(w, "kind", document_kind_name(kind));
        json_member_text(w, "name", name);
        json_name(w, "fields");
        uint32_t fields = whole ? json_get(&doc, i, "fields") : JSON_NONE;
        json_put_raw(w, fields != JSON_NONE ? json_verbatim(&doc, fields) : SLICE_LIT("[]"));
        json_end_object(w);
    }
    json_end_array(w);
    json_free(&doc);
}

/* As in put_effect, what a stored document has said is only for those who may see it. */
static bool sees_access_item(struct api_ctx *x, struct viewer *viewer, const struct json_doc *doc,
                             uint32_t item, bool sees_topics)
{
    struct slice name = json_get_string(doc, item, "name", x->arena);
    enum access_resource resource = ACCESS_TEAM;
    (void)access_resource_parse(json_get_string(doc, item, "resource", x->arena), &resource);
    if (resource == ACCESS_TOPIC && !sees_topics && is_denied_topic(x, name))
        return false;
    return json_string_is(doc, json_get(doc, item, "change"), SLICE_LIT("gains")) ||
           json_type(doc, json_get(doc, item, "needs_approval")) == JSON_TRUE ||
           resource == ACCESS_TEAM || viewer_sees_pattern(viewer, resource, name);
}

static void put_access(struct api_ctx *x, struct json_writer *w, const struct view_change *c)
{
    const struct slice stored = c->access;
    const bool sees_topics = sees_request(x, c);
    struct viewer viewer = api_viewer(x);
    struct json_doc doc = {0};
    if (stored.n > 0 && json_parse(&doc, stored, NULL, NULL) == 0) {
        uint32_t list = json_get(&doc, 0, "access"), omitted = json_get(&doc, 0, "access_omitted");
        json_name(w, "access");
        json_begin_array(w);
        for (uint32_t i = json_first(&doc, list); i != JSON_NONE; i = json_sibling(&doc, list, i))
            if (sees_access_item(x, &viewer, &doc, i, sees_topics))
                json_put_raw(w, json_verbatim(&doc, i));
        json_end_array(w);
        if (omitted != JSON_NONE) {
            json_name(w, "access_omitted");
            json_put_raw(w, json_verbatim(&doc, omitted));
        }
    }
    json_free(&doc);
}

static void put_approving_teams(struct json_writer *w, struct slice teams)
{
    json_name(w, "teams");
    json_begin_array(w);
    for (size_t from = 1, to = 1; from < teams.n; from = ++to) {
        while (to < teams.n && teams.p[to] != ' ')
            to++;
        json_put_string(w, slice_of(teams.p + from, to - from));
    }
    json_end_array(w);
}

/* With `whole`, for showing a single change, also writes its effect and the request body. */
static void put_change(struct api_ctx *x, struct json_writer *w, const struct view_change *c,
                       bool whole)
{
    struct api_field field[API_PASSED_FIELDS];
    struct api_call call;
    struct json_doc doc = {0};
    bool known = api_call_decode(c->call, &call, field);
    json_begin_object(w);
    json_member_int(w, "id", c->id);
    json_member_string(w, "principal", c->principal);
    json_member_text(w, "team", c->team);
    if (c->teams.n > 0)
        put_approving_teams(w, c->teams);
    if (c->needs_administrator)
        json_member_bool(w, "needs_administrator", true);
    json_member_string(w, "summary", c->summary);
    json_member_time(w, "created_at", c->created_ms);
    json_member_time(w, "expires_at", c->expires_ms);
    json_member_string(w, "method", known ? call.method : SLICE_LIT(""));
    json_member_string(w, "path", known ? call.path : SLICE_LIT(""));
    if (whole) {
        struct slice reason = known ? api_header(&call, "x-writ-reason") : SLICE_NULL;
        if (reason.n > 0 && sees_request(x, c))
            json_member_string(w, "reason", reason);
        put_effect(x, w, c);
        put_access(x, w, c);
        json_name(w, "body");
        if (known && call.body.n && sees_request(x, c) &&
            json_parse(&doc, call.body, NULL, NULL) == 0)
            json_put_raw(w, call.body);
        else
            json_put_null(w);
        json_free(&doc);
    }
    json_end_object(w);
}

static bool is_for_some(const struct api_ctx *x)
{
    const struct access_bounds *b = api_bounds(x);
    return b && (b->topics_n || b->team.n);
}

static bool has_asked_by_token(const struct api_ctx *x, const struct view_change *c)
{
    struct api_field field[API_PASSED_FIELDS];
    struct api_call call;
    if (c->call.n == 0) /* it has ended */
        return view_change_is_by_token(c, x->token);
    return api_call_decode(c->call, &call, field) && call.caller.via == CALLER_NAMED_TOKEN &&
           slice_eq_str(x->token->name, call.caller.token) && view_change_is_by_token(c, x->token);
}

/* The summary is all that an ended change keeps, so its words are examined. */
static bool names_hidden_topic(const struct api_ctx *x, const struct view_change *c)
{
    const struct slice text = c->summary;
    for (size_t from = 0, to = 0; from < text.n; from = ++to) {
        while (to < text.n && !strchr(" \n,:;()", text.p[to]))
            to++;
        if (is_denied_topic(x, slice_of(text.p + from, to - from)))
            return true;
    }
    return false;
}

/* A change names topics and contains their documents. It is visible to the requester and
 * its team, the approvers, and callers who may see all topics. */
static bool sees(const struct api_ctx *x, const struct view_change *c)
{
    if (is_for_some(x)) /* the token's principal may have more topics */
        return has_asked_by_token(x, c);
    if (slice_eq(c->principal, x->principal))
        return true;
    if (!api_sees(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_CLUSTER}, SLICE_NULL))
        return false; /* the route is open to it only for its own access requests */
    return sees_request(x, c) ||
           (view_team_has_member(x->view, c->own_team, x->principal) && !names_hidden_topic(x, c));
}

static bool was_applied(const struct ended_change *e)
{
    const struct slice end = SLICE_LIT(CHANGE_OUTCOME_APPLIED);
    return e->outcome.n > end.n && slice_eq(slice_from(e->outcome, e->outcome.n - end.n), end);
}

static const char *outcome_text(struct api_ctx *x, const struct ended_change *e)
{
    return arena_printf(x->arena, "%.*s at %s%s%.*s", SLICE_FMT(e->outcome), TIME_TEXT(e->ended_ms),
                        e->reason.n > 0 ? ": " : "", SLICE_FMT(e->reason));
}

static void put_ended_change(struct api_ctx *x, struct json_writer *w, const struct ended_change *e)
{
    const struct body_ended_change body = {.id = e->was.id,
                                           .principal = e->was.principal,
                                           .summary = e->was.summary,
                                           .outcome = outcome_text(x, e),
                                           .applied = was_applied(e),
                                           .decision = e->outcome,
                                           .ended_at = TIME_TEXT(e->ended_ms),
                                           .reason = e->reason};
    body_write_value(w, BODY_VALUE(ended_change, &body));
}

/* The caller's own requests have a limit of their own, so that others cannot displace them. */
static void put_ended(struct api_ctx *x, struct json_writer *w)
{
    const struct ended_change *e;
    size_t own = 0, others = 0;
    json_name(w, "ended");
    json_begin_array(w);
    for (size_t i = 0; (e = view_ended_change_at(x->view, i)); i++) {
        size_t *listed = slice_eq(e->was.principal, x->principal) ? &own : &others;
        if (*listed < ENDED_LISTED_MAX && sees(x, &e->was)) {
            ++*listed;
            put_ended_change(x, w, e);
        }
    }
    json_end_array(w);
}

static void report_absence(struct api_ctx *x, int64_t id)
{
    const struct ended_change *e;
    struct json_writer w;
    size_t i = 0;
    while ((e = view_ended_change_at(x->view, i)) && !(e->was.id == id && sees(x, &e->was)))
        i++;
    const char *detail =
        arena_printf(x->arena, "there is no pending change %.*s: %s",
                     (int)(x->param[0].n > 20 ? 20 : x->param[0].n), (const char *)x->param[0].p,
                     e ? outcome_text(x, e) : "see writ change list");
    api_begin_problem(x, 404, "change.unknown", slice_str(detail), &w);
    if (e) {
        json_name(&w, "ended");
        put_ended_change(x, &w, e);
    }
    json_end_object(&w);
}

void api_list_changes(struct api_ctx *x)
{
    struct json_writer w;
    api_begin_list(x, &w);
    for (size_t i = 0; i < view_changes_n(x->view); i++)
        if (sees(x, view_change_at(x->view, i)))
            put_change(x, &w, view_change_at(x->view, i), false);
    json_end_array(&w);
    put_ended(x, &w);
    json_member_cstr(&w, "next", NULL);
    json_end_object(&w);
}

static const struct view_change *asked_for(struct api_ctx *x)
{
    int64_t id = slice_to_int(x->param[0], INT32_MAX);
    const struct view_change *c = view_change_by_id(x->view, (int32_t)id);
    if (c && !sees(x, c))
        c = NULL;
    if (!c)
        report_absence(x, id);
    return c;
}

void api_get_change(struct api_ctx *x)
{
    const struct view_change *c = asked_for(x);
    struct json_writer w;
    if (!c)
        return;
    api_json(x, 200, &w);
    put_change(x, &w, c, true);
}

/* Removes the idempotency key: the result of the first attempt does not apply to this one. */
static void drop_key(struct api_call *call, struct api_field *field)
{
    size_t n = 0;
    for (size_t i = 0; i < call->fields_n; i++)
        if (!slice_eq_str(field[i].name, "idempotency-key"))
            field[n++] = field[i];
    call->fields_n = n;
}

/* A token may be read-only even though its principal is an approver. */
static const char *token_denial(struct api_ctx *x, bool accepts)
{
    const struct access_bounds *b = api_bounds(x);
    if (accepts && is_for_some(x))
        return "approving a change acts for a whole team, but this token is limited to some names";
    if (!b || access_role_operations(b->role, ACCESS_TOPIC) & 1u << ACCESS_ALTER)
        return NULL;
    return arena_printf(x->arena, "a token with the role %s cannot approve or reject changes",
                        access_role_name(b->role));
}

static const struct view_change *to_decide(struct api_ctx *x, bool accepts)
{
    const char *why = token_denial(x, accepts);
    if (why)
        api_problem(x, 403, "access.denied", "%s", why);
    return why ? NULL : asked_for(x);
}

const char *api_decision_denial(struct api_ctx *x, struct slice id, bool accepts)
{
    const char *why = token_denial(x, accepts);
    if (why)
        return why;
    const struct view_change *c = view_change_by_id(x->view, (int32_t)slice_to_int(id, INT32_MAX));
    if (!c || !sees(x, c))
        return "there is no such pending change";
    if (!accepts && slice_eq(c->principal, x->principal))
        return NULL;
    if (view_change_asks(x->view, c, x->principal) ||
        (accepts ? api_is_administrator(x) : !api_checks_owner(x)))
        return NULL;
    return arena_printf(x->arena, "%.*s is not an approver of this change",
                        SLICE_FMT(x->principal));
}

/* The change is made on behalf of the requester, with the requester's current permissions, but
 * the issuer's groups of the original request. A revoked or expired token has no permissions,
 * even if a new token has the same name. */
static bool asker_is_good(struct api_ctx *x, const struct view_change *c,
                          const struct api_call *call)
{
    if (call->caller.via == CALLER_TOKEN &&
        !view_change_admin_token_is_good(x->view, c, x->call->now_ms)) {
        api_problem(x, 409, "change.token-ended",
                    "the admin token that requested this change has been replaced: refuse the "
                    "change and have it requested again");
        return false;
    }
    if (call->caller.via != CALLER_NAMED_TOKEN)
        return true;
    const struct view_token *t = view_token_by_name(x->view, slice_str(call->caller.token));
    if (t && view_token_is_good(t, x->call->now_ms) && view_change_is_by_token(c, t))
        return true;
    api_problem(x, 409, "change.token-ended",
                "the token %s, which requested this change, is revoked or expired: refuse the "
                "change and have it requested again",
                call->caller.token);
    return false;
}

void api_accept_change(struct api_ctx *x)
{
    const struct view_change *c = to_decide(x, true);
    struct api_field *field = arena_zalloc(x->arena, API_PASSED_FIELDS, sizeof *field);
    struct api_call *call = arena_zalloc(x->arena, 1, sizeof *call);
    if (!c)
        return;
    if (x->consent.change || !api_call_decode(c->call, call, field)) {
        api_problem(x, 409, "change.unknown", "the change cannot be read: refuse it");
        return;
    }
    if (!asker_is_good(x, c, call))
        return;
    drop_key(call, field);
    call->now_ms = x->call->now_ms;
    memcpy(call->random, x->call->random, sizeof call->random);
    call->controller = x->call->controller;
    call->correlation_id = x->call->correlation_id;
    x->consent = (struct consent){
        .change = c->id,
        .principal = arena_copy(x->arena, x->principal),
        .issuer_groups = arena_copy(x->arena, issuer_groups_digests(&x->caller.groups)),
        .reason = api_header(x->call, "x-writ-reason"),
        .may_all = api_is_administrator(x),
        .root = caller_is_root(&x->caller),
        .token = arena_copy(x->arena, slice_str(x->caller.token))};
    x->again = call;
}

void api_refuse_change(struct api_ctx *x)
{
    const struct view_change *c = to_decide(x, false);
    if (!c)
        return;
    struct request *r = api_request_new(x, REQUEST_CHANGE_REFUSE);
    struct api_pending *p = api_pending_new(x);
    r->change.id = c->id;
    p->on_result = api_no_content;
    api_ask_catalogue(x, r, p);
}
