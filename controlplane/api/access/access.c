/* Authorization. Each route declares the permission it needs, and a single function checks it
 * (policy/access/access.h). */
#include "access/rules.h"
#include "api/access/explanation.h"
#include "api/access/internal.h"
#include "api/access/self_service.h"
#include "api/handlers.h"
#include "api/visible.h"
#include "catalogue/access/team_policies.h"
#include "policy/plan_code.h"

#include <stdio.h>

bool api_route_is_open(const struct api_ctx *x)
{
    return x->route->access == API_OPEN &&
           !(x->api->config.metrics_login && strcmp(x->route->operation, "getMetrics") == 0);
}

/* Open routes are available to every caller. Access rules apply there only to the registry's
 * subjects. */
static bool is_for_anybody(const struct api_ctx *x, struct access_need need)
{
    return x->route && api_route_is_open(x) &&
           (need.resource == ACCESS_CLUSTER || !x->view->access);
}

static bool is_allowed(const struct api_ctx *x, struct access_need need, struct slice name)
{
    struct access_question q = api_access_question(x, need, name);
    if (is_for_anybody(x, need)) {
        q.bounds = NULL;
        q.rules = NULL;
    }
    return x->api->config.allows(&q);
}

const char *api_lacks(struct api_ctx *x, struct access_need need, struct slice name)
{
    if (x->token && x->token->bounds.team.n)
        return arena_printf(
            x->arena,
            "the token %.*s lacks the permission \"%s\" on %s %.*s: it only applies "
            "its team's documents, and changes only topics with \"access: team\"",
            SLICE_FMT(x->token->name), access_operation_name(need.operation),
            access_resource_name(need.resource), (int)(name.n > 250 ? 250 : name.n),
            name.n ? (const char *)name.p : "");
    if (need.resource == ACCESS_SUBJECT && need.operation == ACCESS_ALTER && !name.n)
        return arena_printf(x->arena,
                            "%.*s is not an administrator, and this request affects all subjects",
                            SLICE_FMT(x->principal));
    return arena_printf(x->arena, "%.*s lacks the permission \"%s\" on %s%s%.*s%s%s%s",
                        SLICE_FMT(x->principal), access_operation_name(need.operation),
                        access_resource_name(need.resource), name.n ? " " : "",
                        (int)(name.n > 250 ? 250 : name.n), name.n ? (const char *)name.p : "",
                        x->token ? "; this token's role is " : "",
                        x->token ? access_role_name(x->token->bounds.role) : "",
                        x->token && x->token->bounds.topics_n ? ", for some names only" : "");
}

static bool may(struct api_ctx *x, struct access_need need, struct slice name)
{
    if (is_allowed(x, need, name))
        return true;
    api_problem(x, 403, "access.denied", "%s", api_lacks(x, need, name));
    return false;
}

/* While access control is off, principals have no permissions of their own. A route that needs a
 * token then requires the admin token or a named token, which has a role. */
static bool has_rights(struct api_ctx *x)
{
    if (x->route->access == API_OPEN || x->view->access || x->token || caller_is_root(&x->caller) ||
        !x->api->config.token_required)
        return true;
    api_problem(x, 403, "access.off",
                "%.*s has logged in, but principals have permissions only when access is on (writ "
                "access on): use a token",
                SLICE_FMT(x->principal));
    return false;
}

static bool covers_topics_of(const struct access_bounds *b, const struct document *d)
{
    if (d->kind == DOCUMENT_PRODUCER)
        return access_bounds_cover(b, &d->producer.topics) &&
               access_bounds_cover(b, &d->producer.internal);
    struct slice topic = d->webhook.topic;
    return access_bounds_cover(b, &(struct name_list){&topic, 1});
}

/* Checks that a token's role and names cannot decide alone: a Producer covers topics, and while
 * access control is off the catalogue does not check who owns a Grant. d is the proposed
 * document, or NULL to check only the existing one. Returns NULL if allowed, otherwise the
 * reason. */
static const char *beyond_token(struct api_ctx *x, struct access_need need, struct slice name,
                                const struct document *d)
{
    const struct access_bounds *b = api_bounds(x);
    if (!b || need.operation == ACCESS_DESCRIBE)
        return NULL;
    if (need.resource == ACCESS_GRANT && !x->view->access && !api_is_administrator(x))
        return "while access is off, changing Grants requires an administrator's token";
    if ((need.resource != ACCESS_PRODUCER && need.resource != ACCESS_WEBHOOK) || !b->topics_n)
        return NULL;
    const struct view_document *old = view_document_by_name(
        x->view, need.resource == ACCESS_WEBHOOK ? DOCUMENT_WEBHOOK : DOCUMENT_PRODUCER, name);
    if ((!old || covers_topics_of(b, old->document)) && (!d || covers_topics_of(b, d)))
        return NULL;
    return arena_printf(
        x->arena, "this token may not change %.*s: it covers more than the token's own topics",
        SLICE_FMT(name));
}

const char *api_denial(struct api_ctx *x, struct access_need need, struct slice name)
{
    return is_allowed(x, need, name) ? beyond_token(x, need, name, NULL) : api_lacks(x, need, name);
}

/* Any authenticated caller may ask about its own permissions and denials. The dry run includes
 * only what the caller may see. */
static bool asks_about_itself(struct api_ctx *x)
{
    if (!caller_has_entered(&x->caller))
        return false;
    if (x->route->handle != api_explain_access)
        return x->route->handle == api_preview_access ||
               strcmp(x->route->path, "/v1/access/action") == 0 ||
               strcmp(x->route->path, "/v1/standby/copy") == 0; /* about its own change */
    return api_is_own_name(x, api_query(x, "principal"));
}

/* The token needs no Grant, so that a change of permissions cannot stop the copy. */
static bool may_call_as_standby(struct api_ctx *x)
{
    if (strcmp(x->route->operation, "takeKafka") == 0 &&
        slice_eq_str(api_query(x, "purpose"), "link"))
        return true;
    api_problem(x, 403, "access.denied",
                "a token with the role standby is only for a Link between two sites");
    return false;
}

static bool is_in_a_team(const struct api_ctx *x)
{
    return x->view->access && access_team(x->view->access, x->principal, 0).p;
}

/* For a caller who lacks the permission on Policies. `now` is NULL for a deletion. Returns NULL if
 * the Policy is one that the caller's team may manage. */
static const char *why_not_team_policy(struct api_ctx *x, struct access_need need,
                                       struct slice name, const struct policy *now)
{
    const struct access_question q = api_access_question(x, need, name);
    return is_in_a_team(x) ? team_policy_refusal(&q, name, now, x->arena)
                           : api_lacks(x, need, name);
}

bool api_may_call(struct api_ctx *x, struct slice subject, bool is_import)
{
    bool is_standby = x->token && x->token->bounds.role == ACCESS_ROLE_STANDBY;
    if (x->route->handle == api_get_connection && caller_has_entered(&x->caller) && !is_standby)
        return true; /* whoever can log in may learn how to connect */
    if (!has_rights(x))
        return false;
    if (is_standby && !api_route_is_open(x))
        return may_call_as_standby(x);
    if (x->token && x->token->bounds.team.n && !api_route_is_open(x) &&
        !api_route_is_for_team_tokens(x->route)) {
        api_problem(x, 403, "access.denied",
                    "a team's token can only plan and apply the team's documents");
        return false;
    }
    if (asks_about_itself(x) || (x->route->access == API_OPEN && !api_route_is_open(x)))
        return true; /* the handler checks what the response contains */
    if (api_manages_own_queue(x))
        return true;
    struct access_need need = x->route->need;
    struct slice name = SLICE_NULL; /* for a list request: all names */
    if (need.resource == ACCESS_GROUP && x->param[0].p)
        name = api_group_name(x);
    else if (need.resource == ACCESS_SUBJECT)
        name = subject;
    else if (need.resource != ACCESS_CLUSTER && !x->route->all_names)
        name = x->param[0];
    const char *why = api_denial(x, need, name);
    if (why && need.resource == ACCESS_SUBJECT)
        why = api_type_denial(x, need, name, why);
    if (why && x->route->handle == api_delete_policy)
        why = why_not_team_policy(x, need, name, NULL);
    if (why && x->route->handle == api_put_policy && is_in_a_team(x))
        return true; /* the handler checks the document */
    if (!why || api_serves_itself(x, name) || is_import)
        return true;
    api_problem(x, 403, "access.denied", "%s%s", why, api_self_service_advice(x, name));
    return false;
}

/* Is d identical to the current document? Always false if the caller may not see that. */
bool api_is_unchanged(struct api_ctx *x, const struct document *d)
{
    const struct access_need see = {ACCESS_DESCRIBE, access_resource_of(d->kind)};
    const struct document *old = NULL;
    struct bytes a = {0}, b = {0};
    if (!is_allowed(x, see, d->name))
        return false;
    if (d->kind == DOCUMENT_TOPIC && x->view->topics_n) {
        const struct view_topic *t = view_topic_by_name(x->view, d->name);
        old = t && !t->deleted && t->contract ? view_topic_document(t, x->arena) : NULL;
    } else if (d->kind != DOCUMENT_TOPIC && x->view->documents_n) {
        const struct view_document *v = view_document_by_name(x->view, d->kind, d->name);
        old = v ? v->document : NULL;
    }
    if (!old)
        return false;
    document_write(old, &a);
    document_write(d, &b);
    bool same = slice_eq(bytes_slice(&a), bytes_slice(&b));
    bytes_free(&a);
    bytes_free(&b);
    return same;
}

static const char *why_not_write(struct api_ctx *x, const struct document *d)
{
    struct access_need need = {ACCESS_ALTER, access_resource_of(d->kind)};
    if (is_allowed(x, need, d->name))
        return beyond_token(x, need, d->name, d);
    return d->kind == DOCUMENT_POLICY ? why_not_team_policy(x, need, d->name, &d->policy)
                                      : api_lacks(x, need, d->name);
}

bool api_may_write(struct api_ctx *x, const struct document *d)
{
    const char *why = why_not_write(x, d);
    if (why)
        api_problem(x, 403, "access.denied", "%s", why);
    return !why;
}

/* An applied directory may also contain other owners' documents. The catalogue rejects those if
 * they differ from the current ones. */
bool api_may_write_all(struct api_ctx *x, struct request *r)
{
    struct document_errors errors = {0};
    for (size_t i = 0; i < r->apply.documents_n; i++) {
        struct request_document *d = &r->apply.documents[i];
        const char *why = why_not_write(x, d->document);
        char pointer[32];
        if (!why)
            continue;
        snprintf(pointer, sizeof pointer, "/documents/%zu", i);
        d->denied = arena_printf(&r->arena, "%s", why);
        if (!r->dry_run && !api_is_unchanged(x, d->document))
            document_errors_add(&errors, VIOLATION_ACCESS_DENIED, pointer, "%s", why);
    }
    bool may_all = errors.n == 0;
    if (!may_all)
        api_problem_list(x, 403, "access.denied", "nothing was changed: permissions are missing",
                         &errors);
    document_errors_free(&errors);
    return may_all;
}

/* A team member may create a topic, and therefore plan one, before having permission to describe
 * it. */
bool api_may_read(struct api_ctx *x, const struct document *d)
{
    const struct view_topic *t =
        d->kind == DOCUMENT_TOPIC && x->view->access ? view_topic_by_name(x->view, d->name) : NULL;
    if (d->kind == DOCUMENT_TOPIC && x->view->access && (!t || t->deleted) && !why_not_write(x, d))
        return true;
    return may(x, (struct access_need){ACCESS_DESCRIBE, access_resource_of(d->kind)}, d->name);
}

bool api_is_trusted(const struct api_ctx *x, struct slice subject)
{
    struct access_question q =
        api_access_question(x, (struct access_need){ACCESS_ALTER, ACCESS_SUBJECT}, subject);
    return caller_is_root(&x->caller) ||
           ((x->token || (x->view->access && caller_has_entered(&x->caller))) &&
            x->api->config.allows(&q));
}

bool api_sees_all_topics(const struct api_ctx *x)
{
    const struct access_bounds *b = api_bounds(x);
    return caller_is_root(&x->caller) || (!x->view->access && !(b && b->topics_n));
}

/* Returns the first topic that the caller may not see, or NULL. */
static const struct view_topic *unseen(const struct api_ctx *x)
{
    bool all = api_sees_all_topics(x);
    for (size_t i = 0; !all && i < x->view->topics_n; i++)
        if (!api_sees_topic(x, view_topic_at(x->view, i)->name))
            return view_topic_at(x->view, i);
    return NULL;
}

bool api_oversees_cluster(const struct api_ctx *x)
{
    static const struct access_need needs[] = {{ACCESS_DESCRIBE_CONFIGS, ACCESS_CLUSTER},
                                               {ACCESS_DESCRIBE, ACCESS_TOPIC},
                                               {ACCESS_DESCRIBE, ACCESS_GROUP},
                                               {ACCESS_DESCRIBE, ACCESS_TRANSACTIONAL_ID}};
    const struct access_bounds *b = api_bounds(x);
    bool oversees = b ? !b->team.n && !b->topics_n : api_is_administrator(x);
    /* Only a rule for all names matches the empty one. */
    for (size_t i = 0; oversees && i < sizeof needs / sizeof *needs; i++)
        oversees = is_allowed(x, needs[i], SLICE_LIT(""));
    return oversees;
}

bool api_may_see_all(struct api_ctx *x)
{
    if (api_oversees_cluster(x) || !unseen(x))
        return true;
    api_problem(
        x, 403, "access.denied",
        "%.*s lacks the permission \"describe\" on some topics, and this request covers all",
        SLICE_FMT(x->principal));
    return false;
}

bool api_sees_every_topic(const struct api_ctx *x)
{
    return !unseen(x);
}

bool api_sees(const struct api_ctx *x, struct access_need need, struct slice name)
{
    return is_allowed(x, need, name);
}

bool api_sees_topic(const struct api_ctx *x, struct slice name)
{
    return is_allowed(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_TOPIC}, name);
}

struct slice api_topics_seen(struct api_ctx *x, struct arena *a)
{
    struct bytes out = {0};
    if (api_sees_all_topics(x))
        return SLICE_NULL;
    bytes_add_u8(&out, '\n');
    for (size_t i = 0; i < x->view->topics_all_n; i++) { /* includes soft-deleted topics */
        struct slice name = view_topic_name(view_topic_at(x->view, i));
        if (!api_sees_topic(x, name))
            continue;
        bytes_add_slice(&out, name);
        bytes_add_u8(&out, '\n');
    }
    struct slice list = arena_copy(a, bytes_slice(&out));
    bytes_free(&out);
    return list;
}

struct slice api_topic_creations(struct api_ctx *x, struct access_need need, struct arena *a)
{
    struct bytes out = {0};
    /* No topic has this name, so only a permission on all names covers it. */
    if (api_sees_all_topics(x) || is_allowed(x, need, SLICE_LIT("*")))
        return SLICE_NULL;
    bytes_add_u8(&out, '\n');
    /* Soft-deleted topics come last, so the first line with a name is that of a live topic. */
    for (size_t i = 0; i < x->view->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        if (is_allowed(x, need, view_topic_name(t)))
            bytes_printf(&out, "%.*s %lld\n", SLICE_FMT(view_topic_name(t)),
                         (long long)t->created_ms);
    }
    struct slice list = arena_copy(a, bytes_slice(&out));
    bytes_free(&out);
    return list;
}

bool api_may_back_up(struct api_ctx *x)
{
    if (!x->token || !x->token->bounds.topics_n)
        return may(x, (struct access_need){ACCESS_ALTER, ACCESS_CLUSTER}, SLICE_NULL);
    api_problem(x, 403, "access.denied",
                "a backup covers all topics, but this token is limited to some");
    return false;
}
