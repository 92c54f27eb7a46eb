/* GET /v1/access/can: may a name perform an operation, and why? */
#include "api/access/explanation.h"

#include "api/access/internal.h"
#include "base/json_write.h"
#include "catalogue/access/access_report.h"
#include "catalogue/access/effective.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/access/team_names.h"
#include "catalogue/access/users.h"
#include "catalogue/access/view_permits.h"
#include "catalogue/masks/view_personal.h"

static bool is_read_of_topic(const struct access_question *q)
{
    return q->need.resource == ACCESS_TOPIC && q->need.operation == ACCESS_READ && q->name.p;
}

/* ---- reasons ---- */

static bool is_rule_hidden(struct viewer *s, const struct access_answer *a)
{
    enum document_kind kind = a->why == ACCESS_BY_GRANT ? DOCUMENT_GRANT : DOCUMENT_PRODUCER;
    return (a->why == ACCESS_BY_GRANT || a->why == ACCESS_BY_PRODUCER) &&
           api_sees_named(s, kind, a->rule) == VISIBLE_NOT;
}

const char *api_decision_text(struct api_ctx *x, struct viewer *s, const struct access_answer *a)
{
    if (is_rule_hidden(s, a))
        return a->allowed ? "a document that you may not view allows it"
                          : "a grant that you may not view denies it";
    const char *rule = arena_printf(x->arena, "%.*s", SLICE_FMT(a->rule));
    switch (a->why) {
    case ACCESS_BY_GRANT:
        return arena_printf(x->arena, "the grant %s %s it", rule, a->allowed ? "allows" : "denies");
    case ACCESS_BY_PRODUCER:
        return arena_printf(x->arena, "it writes for the producer %s", rule);
    case ACCESS_BY_TEAM:
        return arena_printf(x->arena, "it is a member of the team %s, which owns it", rule);
    case ACCESS_BY_ROOT:
        if (x->view->development)
            return "writ dev allows it without a login";
        return "the admin token may do everything";
    case ACCESS_BY_TOKEN:
        return a->allowed ? "the token's role and prefixes allow it"
                          : "it is outside the token's role or prefixes";
    case ACCESS_BY_NOTHING:
        break;
    }
    return "no grant, producer or team allows it";
}

/* On a topic with a contract, the write permission alone may not be enough. */
static const char *contract_text(const struct api_ctx *x, const struct access_question *q)
{
    const struct view_topic *t =
        q->need.resource == ACCESS_TOPIC && q->need.operation == ACCESS_WRITE
            ? view_topic_by_name(x->view, q->name)
            : NULL;
    if (!t || !t->governed)
        return "";
    if (t->contract->signing.required)
        return "; its contract accepts only signed records";
    return view_principal_may_write(x->view, q->principal, q->name)
               ? ""
               : "; but its contract accepts unsigned records only from the principals of a "
                 "Producer, and no Producer lists this one";
}

/* Adds the member "cleared" to an allowed read of masked records, and returns its explanation. */
static const char *put_clearance(struct api_ctx *x, struct json_writer *w, struct viewer *s,
                                 struct access_question q)
{
    struct access_answer a;
    const struct view_topic *t = is_read_of_topic(&q) ? view_topic_by_name(x->view, q.name) : NULL;
    if (!view_mask_origin(x->view, t))
        return "";
    view_decide_clearance(&q, t, &a);
    json_member_bool(w, "cleared", a.allowed || !x->view->access);
    if (!x->view->access)
        return "; nothing is masked while access control is off";
    if (a.why == ACCESS_BY_ROOT)
        return "";
    const char *grant = is_rule_hidden(s, &a)
                            ? "a grant that you may not view"
                            : arena_printf(x->arena, "the grant %.*s", SLICE_FMT(a.rule));
    if (a.why != ACCESS_BY_GRANT)
        return "; personal data is masked, because no grant with personal: true clears it";
    return arena_printf(x->arena,
                        a.allowed ? "; %s clears it for personal data"
                                  : "; personal data is masked, because %s denies clearance",
                        grant);
}

/* The reason for a decision that follows from the topic being an application's, or NULL. */
static const char *internal_text(struct api_ctx *x, struct viewer *s,
                                 const struct access_question *q, const struct access_answer *a)
{
    bool is_subject = q->need.resource == ACCESS_SUBJECT;
    if ((q->need.resource != ACCESS_TOPIC && !is_subject) || q->name.n == 0)
        return NULL;
    struct slice name = is_subject ? access_topic_of_subject(q->name) : q->name;
    struct slice team = view_internal_topic(x->view, name).team;
    if (team.n == 0 || !api_sees_topic(x, name) || is_rule_hidden(s, a))
        return NULL;
    if (a->why == ACCESS_BY_PRODUCER)
        return arena_printf(x->arena, "it is an internal topic of the producer %.*s",
                            SLICE_FMT(a->rule));
    return a->why == ACCESS_BY_NOTHING
               ? arena_printf(x->arena,
                              "it is an internal topic, which only the members of the team %.*s "
                              "and its logins in the topic's Producer use; anybody else must be in "
                              "that Producer, and have a grant for just its internal topics",
                              SLICE_FMT(team))
               : NULL;
}

/* Adds the members "rule" and "cleared", and returns the reason. */
static const char *put_rule(struct api_ctx *x, struct json_writer *w, struct viewer *viewer,
                            const struct access_question *q, const struct access_answer *a)
{
    static const char *const kinds[] = {[ACCESS_BY_GRANT] = "Grant",
                                        [ACCESS_BY_PRODUCER] = "Producer",
                                        [ACCESS_BY_TEAM] = "Team",
                                        [ACCESS_BY_NOTHING] = NULL};
    json_name(w, "rule");
    if (a->rule.p && !is_rule_hidden(viewer, a))
        json_put_cstr(w, arena_printf(x->arena, "%s/%.*s", kinds[a->why], SLICE_FMT(a->rule)));
    else
        json_put_null(w);
    const char *clearance = a->allowed ? put_clearance(x, w, viewer, *q) : "";
    struct slice of_login = access_login_team(q->rules, q->principal);
    const char *internal = internal_text(x, viewer, q, a);
    if (internal)
        return internal;
    const char *why = a->why == ACCESS_BY_TEAM && slice_eq(a->rule, of_login) &&
                              !view_team_has_member(x->view, of_login, q->principal)
                          ? arena_printf(x->arena, "it is a login of the team %.*s, which owns it",
                                         SLICE_FMT(of_login))
                          : api_decision_text(x, viewer, a);
    const char *limit =
        a->why == ACCESS_BY_NOTHING && of_login.n
            ? "; a team's login can only produce and consume, and only where its team may"
            : "";
    return arena_printf(x->arena, "%s%s%s", why, a->allowed ? contract_text(x, q) : limit,
                        clearance);
}

/* ---- decisions ---- */

struct alternative {
    struct access_question question;
    struct access_answer decision;
};

static bool alternative_allows(void *arg, struct access_need need, struct slice name)
{
    struct alternative *other = arg;
    other->question.need = need;
    other->question.name = name;
    other->decision = effective_decide(&other->question);
    return other->decision.allowed;
}

/* As in Kafka, the permission to create on the cluster allows creating any topic. */
void api_decide_alternatives(struct api_ctx *x, const struct access_question *q,
                             struct access_answer *decision)
{
    if (!decision->allowed && q->need.resource == ACCESS_SUBJECT)
        decision->allowed = api_type_allows(x, q);
    if (decision->allowed || q->need.resource != ACCESS_TOPIC)
        return;
    struct alternative other = {.question = *q};
    bool allowed = false;
    if (q->need.operation == ACCESS_CREATE)
        allowed = alternative_allows(&other, (struct access_need){ACCESS_CREATE, ACCESS_CLUSTER},
                                     SLICE_NULL);
    else if (q->need.operation == ACCESS_WRITE && !q->name.p) /* a producer ID request */
        allowed = alternative_allows(&other,
                                     (struct access_need){ACCESS_IDEMPOTENT_WRITE, ACCESS_CLUSTER},
                                     SLICE_NULL) ||
                  view_may_hand_back(q->view, alternative_allows, &other);
    if (allowed)
        *decision = other.decision;
}

/* What a request gets, from the least to the most. */
enum result_level { RESULT_DENIED, RESULT_NEEDS_CLEARANCE, RESULT_MASKED, RESULT_FULL };

/* The result for one credential. */
struct credential_result {
    struct accessor who;
    struct access_question question; /* from the host that the result is for */
    struct access_answer permission;
    enum result_level level;
    bool depends_on_host;
};

static struct credential_result check_question(struct api_ctx *x, const struct accessor *who,
                                               const struct access_question *q)
{
    struct credential_result r = {.who = *who, .question = *q, .permission = effective_decide(q)};
    api_decide_alternatives(x, q, &r.permission);
    const struct view_topic *t = is_read_of_topic(q) ? view_topic_by_name(x->view, q->name) : NULL;
    if (!r.permission.allowed)
        r.level = RESULT_DENIED;
    else if (!view_mask_origin(x->view, t) || view_is_cleared_api(q, t))
        r.level = RESULT_FULL;
    else if (accessor_needs_clearance(x->view, t))
        r.level = RESULT_NEEDS_CLEARANCE;
    else
        r.level = RESULT_MASKED;
    return r;
}

/* `wanted` has the need, name, host, rules and groups. Without a host, the best one counts. */
static struct credential_result check_credential(struct api_ctx *x, const struct accessor *who,
                                                 const struct access_question *wanted)
{
    struct caller *caller = arena_alloc(x->arena, sizeof *caller);
    struct access_question q = accessor_question(x->view, who, SLICE_NULL, caller);
    q.need = wanted->need;
    q.name = wanted->name;
    q.host = wanted->host;
    q.rules = wanted->rules;
    if (who->kind == ACCESSOR_PRINCIPAL)
        q.issuer_groups = wanted->issuer_groups;
    struct credential_result best = check_question(x, who, &q);
    if (q.host.n > 0)
        return best;
    const struct name_list hosts = accessor_hosts(&q, x->arena, &(size_t){0});
    bool depends_on_host = false;
    for (size_t i = 1; i < hosts.n; i++) {
        q.host = hosts.item[i];
        const struct credential_result next = check_question(x, who, &q);
        depends_on_host |= next.level != best.level;
        if (next.level > best.level)
            best = next;
    }
    best.depends_on_host = depends_on_host;
    return best;
}

static bool is_success(const struct credential_result *r)
{
    return r->level >= RESULT_MASKED;
}

/* ---- the credentials that a name stands for ---- */

struct credentials {
    struct accessor *item;
    size_t n;
    size_t meant_n; /* the result is that of the best of these; the others are only mentioned */
};

static struct accessor token_accessor(const struct view_token *t)
{
    return (struct accessor){.kind = ACCESSOR_TOKEN, .name = t->name, .token = t};
}

static struct accessor own_credential(const struct api_ctx *x)
{
    if (x->token)
        return token_accessor(x->token);
    return (struct accessor){.kind =
                                 caller_is_root(&x->caller) ? ACCESSOR_ROOT : ACCESSOR_PRINCIPAL,
                             .name = x->principal};
}

static bool has_password(const struct view *v, struct slice user)
{
    return view_credential(v, user, SCRAM_SHA_256) || view_credential(v, user, SCRAM_SHA_512);
}

/* A name means the token and the user that have it. With neither, it means any other way to act as
 * that principal: a certificate, an issuer's token, or an API token of another name. */
static struct credentials credentials_named(struct api_ctx *x, struct viewer *viewer,
                                            struct slice name, bool has_groups)
{
    const struct view *v = x->view;
    const struct accessor login = {.kind = ACCESSOR_PRINCIPAL, .name = name};
    struct credentials c = {.item = arena_zalloc(x->arena, v->tokens_n + 2, sizeof *c.item)};
    const struct view_token *named = view_token_by_name(v, name);
    bool is_login = has_groups || has_password(v, name) ||
                    (slice_eq(name, x->principal) && own_credential(x).kind == ACCESSOR_PRINCIPAL);
    if (is_login)
        c.item[c.n++] = login;
    if (!is_login && slice_eq_str(name, "admin"))
        c.item[c.n++] = (struct accessor){.kind = ACCESSOR_ROOT, .name = name};
    if (named && view_token_is_good(named, x->call->now_ms) && viewer_sees_token(viewer, named))
        c.item[c.n++] = token_accessor(named);
    c.meant_n = c.n;
    if (!is_login)
        c.item[c.n++] = login;
    for (size_t i = 0; i < v->tokens_n; i++) {
        const struct view_token *t = &v->token[i];
        if (t != named && slice_eq(t->principal, name) && view_token_is_good(t, x->call->now_ms) &&
            viewer_sees_token(viewer, t))
            c.item[c.n++] = token_accessor(t);
    }
    if (c.meant_n == 0)
        c.meant_n = c.n;
    return c;
}

/* The first of those that get the most. */
static struct credential_result best_of(struct api_ctx *x, const struct accessor *who, size_t n,
                                        const struct access_question *wanted)
{
    struct credential_result best = check_credential(x, &who[0], wanted);
    for (size_t i = 1; i < n && best.level < RESULT_FULL; i++) {
        const struct credential_result next = check_credential(x, &who[i], wanted);
        if (next.level > best.level)
            best = next;
    }
    return best;
}

/* ---- the response ---- */

static bool can_copy(struct api_ctx *x, const struct access_question *q)
{
    if (!is_read_of_topic(q) || !effective_copy(q).allowed)
        return false;
    const struct view_topic *t = view_topic_by_name(x->view, q->name);
    return !api_sees_topic(x, q->name) || !view_mask_origin(x->view, t) ||
           view_is_cleared_api(q, t);
}

/* What a plain denial would leave unsaid. */
static const char *other_ways_text(struct api_ctx *x, const struct credentials *c,
                                   const struct credential_result *o,
                                   const struct access_question *wanted)
{
    if (can_copy(x, &o->question))
        return "; but it can copy the records with a backup or as a standby";
    if (c->meant_n == c->n)
        return "";
    const struct credential_result other =
        best_of(x, c->item + c->meant_n, c->n - c->meant_n, wanted);
    if (!is_success(&other))
        return "";
    if (other.who.kind == ACCESSOR_TOKEN)
        return arena_printf(x->arena, "; but the token %.*s, which acts as this principal, may",
                            SLICE_FMT(other.who.name));
    return "; but a client that logs in under this name, by a certificate or an issuer, may";
}

/* Returns false after responding. */
static bool read_issuer_groups(struct api_ctx *x, struct slice principal, struct issuer_groups *out)
{
    struct slice list = api_query(x, "issuer_groups");
    if (!list.n && slice_eq(principal, x->principal))
        *out = x->caller.groups;
    if (list.n && !api_sees(x, x->route->need, SLICE_NULL)) {
        api_problem(x, 403, "access.denied",
                    "asking about a group needs the permission to describe Grants");
        return false;
    }
    for (size_t from = 0, to; from < list.n; from = to + 1) {
        for (to = from; to < list.n && list.p[to] != '\n';)
            to++;
        if (!issuer_groups_add(out, slice_of(list.p + from, to - from))) {
            api_problem(x, 400, "query.invalid", "issuer_groups has more than %d names",
                        ISSUER_GROUPS_MAX);
            return false;
        }
    }
    return true;
}

/* Returns the reason, and adds the members about the result under the rules. */
static const char *put_decision(struct api_ctx *x, struct json_writer *w, struct viewer *viewer,
                                const struct credentials *c, const struct access_question *wanted,
                                bool *is_allowed)
{
    const struct credential_result o = best_of(x, c->item, c->meant_n, wanted);
    const char *why = put_rule(x, w, viewer, &o.question, &o.permission);
    *is_allowed = is_success(&o);
    if (o.level == RESULT_NEEDS_CLEARANCE)
        why = arena_printf(x->arena, "this topic cannot be masked, so it needs clearance: %s", why);
    if (o.who.kind == ACCESSOR_TOKEN)
        why = arena_printf(x->arena, "for the token %.*s, %s", SLICE_FMT(o.who.name), why);
    if (!is_success(&o))
        return arena_printf(x->arena, "%s%s", why, other_ways_text(x, c, &o, wanted));
    return o.depends_on_host ? arena_printf(x->arena, "%s; other hosts get less", why) : why;
}

bool api_is_own_name(const struct api_ctx *x, struct slice name)
{
    return name.n == 0 || slice_eq(name, x->principal) ||
           (x->token && slice_eq(name, x->token->name));
}

void api_explain_access(struct api_ctx *x)
{
    struct slice operation = api_query(x, "operation"), resource = api_query(x, "resource");
    struct slice name = api_query(x, "principal");
    struct access_question wanted = {.need = {ACCESS_DESCRIBE, ACCESS_TOPIC},
                                     .name = api_query(x, "name"),
                                     .host = api_query(x, "host")};
    struct issuer_groups groups = {0};
    if (!read_issuer_groups(x, name.n > 0 ? name : x->principal, &groups))
        return;
    wanted.issuer_groups = issuer_groups_digests(&groups);
    if (operation.n) /* already validated by api_choices_ok */
        access_operation_parse(operation, &wanted.need.operation);
    if (resource.n)
        access_resource_parse(resource, &wanted.need.resource);
    struct viewer viewer = api_viewer(x);
    struct accessor own = own_credential(x);
    struct credentials c = {&own, 1, 1};
    const bool is_about_others = name.n > 0 && api_sees(x, x->route->need, SLICE_NULL);
    if (is_about_others)
        c = credentials_named(x, &viewer, name, groups.size_bytes > 0);

    struct access_rules *rules =
        x->view->access ? access_ref(x->view->access) : view_access_rules(x->view);
    struct json_writer w;
    bool is_allowed = false;
    api_json(x, 200, &w);
    json_begin_object(&w);
    wanted.rules = rules;
    const char *why = put_decision(x, &w, &viewer, &c, &wanted, &is_allowed);
    if (!is_allowed && !api_is_own_name(x, name) &&
        !viewer_may(&viewer, (struct access_need){ACCESS_DESCRIBE, ACCESS_SECRET}, SLICE_NULL))
        why = arena_printf(x->arena, "%s; API tokens that you may not view were not checked", why);
    json_member_bool(&w, "allowed_by_rules", is_allowed);
    if (!x->view->access && !is_allowed) {
        wanted.rules = NULL;
        const struct credential_result now = best_of(x, c.item, c.meant_n, &wanted);
        is_allowed = is_success(&now);
        if (is_allowed)
            why = arena_printf(x->arena, "only because access control is off: %s", why);
    }
    json_member_bool(&w, "allowed", is_allowed);
    json_member_cstr(&w, "why", why);
    json_member_cstr(&w, "access", x->view->access ? "on" : "off");
    json_end_object(&w);
    access_unref(rules);
}
