#include "cli/contracts/new_topic_cluster.h"

#include "base/json_read.h"
#include "base/mem.h"
#include "cli/context.h"
#include "policy/name_list.h"
#include "policy/plan_code.h"
#include "policy/policy.h"

enum { HTTP_OK = 200, HTTP_UNAUTHORIZED = 401 };

static const struct json_limits list_limits = {.max_depth = 300};

/* Returns the status, or 0 without a response. Prints nothing. */
static int status_of_get(const struct cli *c, const char *path)
{
    struct answer a = {0};
    int status =
        answer_fetch(c->target, "GET", path, NULL, &a, &(struct err){0}) == 0 ? a.status : 0;
    answer_free(&a);
    return status;
}

/* Returns false if the caller may not read the list. */
static bool fetch_list(struct cluster_survey *s, const struct cli *c, const char *path,
                       struct bytes *text, struct json_doc *doc)
{
    return status_of_get(c, arena_printf(&s->arena, "%s?limit=1", path)) == HTTP_OK &&
           answer_list(c, path, text) == 0 &&
           json_parse(doc, bytes_slice(text), &list_limits, NULL) == 0;
}

static void fetch_documents(struct cluster_survey *s, const struct cli *c, const char *path,
                            struct document_list *out)
{
    struct bytes text = {0};
    struct json_doc doc = {0};
    struct document_errors errors = {0};
    out->is_known = fetch_list(s, c, path, &text, &doc);
    JSON_EACH (item, &doc, out->is_known ? 0 : JSON_NONE) {
        uint32_t node = json_find(&doc, item, "document");
        struct document *d =
            node != JSON_NONE ? document_parse_response(&doc, node, &errors) : NULL;
        out->is_known &= d != NULL;
        if (!d)
            continue;
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        MEM_ROOM(out->item, out->n, out->cap, 8);
        out->item[out->n++] = d;
    }
    document_errors_free(&errors);
    json_free(&doc);
    bytes_free(&text);
}

static size_t count_nodes(struct cluster_survey *s, const struct cli *c)
{
    struct bytes text = {0};
    struct json_doc doc = {0};
    size_t n = fetch_list(s, c, "/v1/nodes", &text, &doc) ? doc.node[0].count : 0;
    json_free(&doc);
    bytes_free(&text);
    return n;
}

static bool lists_principal(struct name_list list, const char *principal)
{
    return principal && name_list_has_str(list, principal);
}

static const char *find_only_team(struct cluster_survey *s, const char *principal)
{
    const struct document *found = NULL;
    for (size_t i = 0; i < s->teams.n; i++) {
        if (!lists_principal(s->teams.item[i]->team.members, principal))
            continue;
        if (found)
            return NULL;
        found = s->teams.item[i];
    }
    return found ? arena_strdup(&s->arena, found->name) : NULL;
}

static void take_policies(struct cluster_survey *s, const struct cli *c, struct draft_cluster *out)
{
    fetch_documents(s, c, "/v1/policies", &s->policies);
    if (!s->policies.is_known) {
        out->why_no_policies = status_of_get(c, "/v1/policies?limit=1") == HTTP_UNAUTHORIZED
                                   ? "you are not signed in"
                                   : "they could not be read";
        return;
    }
    const struct policy **list = (const struct policy **)arena_zalloc(
        &s->arena, s->policies.n + 1, sizeof(const struct policy *));
    for (size_t i = 0; i < s->policies.n; i++)
        list[i] = &s->policies.item[i]->policy;
    out->policy = list;
    out->policies_n = s->policies.n;
}

int cluster_survey_take(struct cluster_survey *s, const struct cli *c, struct draft_cluster *out)
{
    struct answer session = {0};
    struct err err = {0};
    if (cli_flag(c, "offline")) {
        out->why_no_policies = "--offline was given";
        return 0;
    }
    int rc = context_target(c);
    if (rc != 0)
        return rc;
    s->is_reachable = answer_fetch(c->target, "GET", "/v1/session", NULL, &session, &err) == 0;
    if (answer_text(session.json, "principal")[0])
        out->principal = arena_strdup(&s->arena, slice_str(answer_text(session.json, "principal")));
    struct json_doc doc = {0};
    if (json_parse(&doc, bytes_slice(&session.body), &list_limits, NULL) == 0) {
        s->has_access_control = json_type(&doc, json_find(&doc, 0, "access")) == JSON_TRUE;
        s->is_development = json_type(&doc, json_find(&doc, 0, "development")) == JSON_TRUE;
    }
    json_free(&doc);
    answer_free(&session);
    if (!s->is_reachable) {
        out->why_no_policies = arena_printf(&s->arena, "no cluster was reached (%s)", err.msg);
        return 0;
    }
    take_policies(s, c, out);
    fetch_documents(s, c, "/v1/teams", &s->teams);
    fetch_documents(s, c, "/v1/producers", &s->producers);
    out->nodes_n = count_nodes(s, c);
    out->callers_team = find_only_team(s, out->principal);
    return 0;
}

static bool producer_serves(const struct producer *p, const struct draft *d)
{
    bool has_topic = false;
    for (size_t i = 0; i < p->topics.n; i++)
        has_topic |= policy_grant_covers(p->topics.item[i], slice_str(d->name));
    return has_topic && lists_principal(p->principals, d->cluster.principal);
}

/* As view_principal_may_write. A signature needs a Producer's key in any case. */
static bool writes_without_producer(const struct cluster_survey *s, const struct draft *d)
{
    const char *principal = d->cluster.principal;
    if (!principal || d->needs_signatures)
        return false;
    if (s->is_development && strcmp(principal, "anonymous") == 0)
        return true;
    if (!s->has_access_control || !d->team_may_write || !d->team)
        return false;
    for (size_t i = 0; i < s->teams.n; i++)
        if (slice_eq_str(s->teams.item[i]->name, d->team))
            return lists_principal(s->teams.item[i]->team.members, principal);
    return false;
}

/* A plan knows what the Policies cannot say, such as the names that are taken. */
static void review_plan(const struct cli *c, struct draft *d)
{
    struct bytes body = {0};
    struct answer a = {0};
    struct json_doc doc = {0};
    bytes_printf(&body, "{\"documents\":[%s]}", bytes_cstr(&d->json));
    bool has_plan = answer_fetch(c->target, "POST", "/v1/plan", &body, &a, &(struct err){0}) == 0 &&
                    json_parse(&doc, bytes_slice(&a.body), &list_limits, NULL) == 0;
    const char *list = a.status == HTTP_OK ? "violations" : "errors";
    JSON_EACH (e, &doc, has_plan ? json_find(&doc, 0, list) : JSON_NONE) {
        const char *code = json_get_cstr(&doc, e, "code", &d->arena);
        struct slice pointer = slice_str(json_get_cstr(&doc, e, "pointer", &d->arena));
        (void)slice_take(&pointer, "/documents/0");
        if (plan_code_is(code, VIOLATION_REFERENCE_TEAM_UNKNOWN))
            d->has_team = d->team ? FACT_NO : FACT_UNKNOWN;
        else
            draft_add_violation(d, code, arena_strdup(&d->arena, pointer),
                                json_get_cstr(&doc, e, "detail", &d->arena));
    }
    json_free(&doc);
    answer_free(&a);
    bytes_free(&body);
}

void cluster_survey_review(struct cluster_survey *s, const struct cli *c, struct draft *d)
{
    struct bytes path = {0};
    if (!s->is_reachable)
        return;
    for (size_t i = 0; d->team && i < s->teams.n; i++)
        if (slice_eq_str(s->teams.item[i]->name, d->team))
            d->has_team = FACT_YES;
    d->has_producer = s->producers.is_known ? FACT_NO : FACT_UNKNOWN;
    for (size_t i = 0; i < s->producers.n; i++)
        if (producer_serves(&s->producers.item[i]->producer, d))
            d->has_producer = FACT_YES;
    if (writes_without_producer(s, d))
        d->has_producer = FACT_YES;
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, d->name);
    if (status_of_get(c, bytes_cstr(&path)) == HTTP_OK)
        draft_add_todo(d, "name", "",
                       "this topic exists, and applying the file would replace its contract and "
                       "settings; choose another name, start from writ adopt, or update only the "
                       "schema of its file with -f");
    else
        review_plan(c, d);
    if (d->has_team == FACT_NO)
        draft_add_todo(d, "team", "", "this Team does not exist; see the end of the contract");
    bytes_free(&path);
}

static void free_document_list(struct document_list *list)
{
    for (size_t i = 0; i < list->n; i++)
        document_free(list->item[i]);
    mem_free((void *)list->item);
}

void cluster_survey_free(struct cluster_survey *s)
{
    free_document_list(&s->policies);
    free_document_list(&s->teams);
    free_document_list(&s->producers);
    arena_free(&s->arena);
}
