/* The routes that a signed-in caller may use without their permission. A route that is not listed
 * here stays closed. */
#include "api/access/self_service.h"

#include "access/rules.h"
#include "base/codec.h"
#include "base/json_value.h"
#include "catalogue/access/team_logins.h"
#include "catalogue/access/team_rights.h"
#include "catalogue/schemas/subjects.h"
#include "policy/access/ownership.h"

static bool is_discovered_topic(struct api_ctx *x, struct slice name)
{
    return api_discovers_topic(x, name);
}

static bool is_discovered_subject(struct api_ctx *x, struct slice name)
{
    return api_discovers_subject(x, name);
}

/* For lists, whose handlers filter what they return. */
static bool has_discovered(struct api_ctx *x, struct slice name)
{
    (void)name;
    return api_discovers_any(x);
}

/* The registry itself returns any schema by its ID. */
static bool is_discovered_schema(struct api_ctx *x, struct slice name)
{
    int64_t id = slice_to_int(x->param[0], INT32_MAX);
    (void)name;
    if (x->registry_context.p || slice_starts(api_query(x, "subject"), SLICE_LIT(":")))
        return false;
    for (size_t i = 0; i < view_subjects_n(x->view); i++) {
        const struct view_subject *s = view_subject_at(x->view, i);
        for (size_t k = 0; s->context.n == 0 && k < s->versions_n; k++)
            if (s->version[k].schema->id == id && api_discovers_subject(x, s->name))
                return true;
    }
    return false;
}

/* A requester can follow and withdraw its requests, and learn their outcome. */
static bool may_have_requests(struct api_ctx *x, struct slice name)
{
    for (size_t i = 0; i < view_changes_n(x->view); i++) {
        const struct view_change *c = view_change_at(x->view, i);
        if (c->requests_access && slice_eq(c->principal, x->principal))
            return true;
    }
    const struct ended_change *e;
    for (size_t i = 0; (e = view_ended_change_at(x->view, i)); i++)
        if (slice_eq(e->was.principal, x->principal))
            return true;
    return has_discovered(x, name);
}

static bool is_denied_secrets(const struct api_ctx *x)
{
    const struct access_question q =
        api_access_question(x, (struct access_need){ACCESS_ALTER, ACCESS_SECRET}, SLICE_NULL);
    return access_denies(&q);
}

bool api_manages_login(const struct api_ctx *x, struct slice name)
{
    return view_is_own_login(x->view, name, x->principal) && !is_denied_secrets(x);
}

static bool names_own_login(struct api_ctx *x, struct slice name)
{
    (void)name;
    return api_manages_login(x, api_user_name(x));
}

static bool lists_own_failed_logins(struct api_ctx *x, struct slice name)
{
    (void)name;
    return slice_eq_str(api_query(x, "action"), "login") &&
           api_manages_login(x, api_query(x, "principal"));
}

/* The first of the caller's teams that has logins or may create them; SLICE_NULL: none. */
static struct slice team_with_logins(const struct api_ctx *x)
{
    const struct view *v = x->view;
    struct slice team;
    for (size_t i = 0; (team = access_team(v->access, x->principal, i)).p; i++)
        if (policy_allows_logins(v->policy, v->policies_n, team) || view_team_logins_n(v, team))
            break;
    return team;
}

static bool may_have_logins(struct api_ctx *x, struct slice name)
{
    (void)name;
    return team_with_logins(x).n > 0;
}

/* The first of the caller's teams that has tokens or may create them; SLICE_NULL: none. */
static struct slice team_with_tokens(const struct api_ctx *x)
{
    const struct view *v = x->view;
    if (access_login_team(v->access, x->principal).n)
        return SLICE_NULL;
    for (size_t i = 0; i < v->tokens_n; i++)
        if (team_manages_token(v, &x->caller, v->token[i].name))
            return v->token[i].bounds.team;
    return access_team(v->access, x->principal, 0);
}

static bool may_have_tokens(struct api_ctx *x, struct slice name)
{
    (void)name;
    return team_with_tokens(x).n > 0;
}

static bool names_own_token(struct api_ctx *x, struct slice name)
{
    return team_manages_token(x->view, &x->caller, percent_decode(name, false, x->arena));
}

/* The handler reports what else is wrong with the body. */
static bool adds_own_token(struct api_ctx *x, struct slice name)
{
    struct json_doc doc = {0};
    bool is_object =
        json_parse(&doc, x->call->body, NULL, NULL) == 0 && json_type(&doc, 0) == JSON_OBJECT;
    name = is_object ? json_string_or_null(&doc, json_get(&doc, 0, "name"), x->arena) : SLICE_NULL;
    json_free(&doc);
    return team_manages_token(x->view, &x->caller, name);
}

static const struct {
    const char *operation;
    bool (*is_open)(struct api_ctx *x, struct slice name);
} self_services[] = {
    {"getTopic", is_discovered_topic},
    {"getTopicFields", is_discovered_topic},
    {"listTopicRules", is_discovered_topic},
    {"requestAccess", is_discovered_topic},
    {"listTopics", has_discovered},
    {"listTopicActivity", has_discovered},
    {"getAsyncApi", has_discovered},
    {"getAsyncApiYaml", has_discovered},
    {"listSubjects", has_discovered},
    {"listSchemas", has_discovered},
    /* The console and AsyncAPI ask for these, which have nothing about a discovered topic. */
    {"getActivity", has_discovered},
    {"listFlows", has_discovered},
    {"listPersonalData", has_discovered},
    {"listProposals", has_discovered},
    {"listVersions", is_discovered_subject},
    {"getVersion", is_discovered_subject},
    {"getVersionText", is_discovered_subject},
    {"getSubjectConfig", is_discovered_subject},
    {"getSchemaById", is_discovered_schema},
    {"getSchemaTextById", is_discovered_schema},
    {"listChanges", may_have_requests},
    {"getChange", may_have_requests},
    {"refuseChange", may_have_requests},
    {"listUsers", may_have_logins},
    {"getUser", names_own_login},
    {"putUser", names_own_login},
    {"deleteUser", names_own_login},
    {"listRefusals", lists_own_failed_logins},
    {"listTokens", may_have_tokens},
    {"addToken", adds_own_token},
    {"revokeToken", names_own_token},
};

bool api_serves_itself(struct api_ctx *x, struct slice name)
{
    if (!api_is_signed_in(x))
        return false;
    const struct access_question q = api_access_question(x, x->route->need, name);
    /* Without a name, the deny of a single topic would close the list of all others. */
    if ((name.p || q.need.resource == ACCESS_CLUSTER || q.need.resource == ACCESS_SECRET ||
         q.need.resource == ACCESS_AUDIT) &&
        access_denies(&q))
        return false;
    for (size_t i = 0; i < sizeof self_services / sizeof *self_services; i++)
        if (strcmp(self_services[i].operation, x->route->operation) == 0)
            return self_services[i].is_open(x, name);
    return false;
}

const char *api_self_service_advice(struct api_ctx *x, struct slice name)
{
    if (!api_is_signed_in(x))
        return "";
    if (x->route->need.resource == ACCESS_TOPIC && name.n > 0 && api_only_discovers(x, name))
        return arena_printf(x->arena, "; to ask for access, run writ access request %.*s",
                            SLICE_FMT(name));
    struct slice of_tokens =
        strcmp(x->route->operation, "addToken") == 0 ? team_with_tokens(x) : SLICE_NULL;
    if (of_tokens.n)
        return arena_printf(x->arena,
                            "; the tokens of your team are named " TEAM_LOGIN_PREFIX "%.*s/NAME",
                            SLICE_FMT(of_tokens));
    bool sets_password = strcmp(x->route->operation, "putUser") == 0;
    struct slice team = sets_password ? team_with_logins(x) : SLICE_NULL;
    return team.n ? arena_printf(x->arena,
                                 "; the logins of your team are named " TEAM_LOGIN_PREFIX
                                 "%.*s/SERVICE",
                                 SLICE_FMT(team))
                  : "";
}
