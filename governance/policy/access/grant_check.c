/* The checks of Grant and Quota documents that their field tables cannot express. */
#include "policy/access/quota.h"
#include "policy/parse.h"

static void check_topics(struct parse *p, const struct name_list *topics)
{
    for (size_t i = 0; i < topics->n; i++) {
        struct slice stem = topics->item[i];
        char at[POINTER_MAX];
        pointer_item(at, "/topics", (uint32_t)i);
        if (stem.p[stem.n - 1] == '*')
            stem.n--;
        if (stem.n > 0 && !field_name_valid(stem))
            parse_invalid(p, at, "must be a topic name, or a prefix that ends in *");
    }
}

static bool is_for_whole_cluster(enum access_role role)
{
    return role == ACCESS_ROLE_ADMINISTRATOR || role == ACCESS_ROLE_OPERATOR ||
           role == ACCESS_ROLE_AUDITOR;
}

static void check_names(struct parse *p, const struct grant *g)
{
    size_t names = g->topics.n + g->groups.n + g->transactional_ids.n;
    if (is_for_whole_cluster(g->role) && names > 0)
        parse_invalid(p, "/role",
                      "applies to the whole cluster: omit topics, groups and transactional_ids, or "
                      "use another role");
    else if (g->role == ACCESS_ROLE_CONSUMER && (g->topics.n == 0 || g->groups.n == 0))
        parse_invalid(
            p, g->topics.n == 0 ? "/topics" : "/groups",
            "a consumer reads topics as a member of a group: name both (\"*\" matches any)");
    else if ((g->role == ACCESS_ROLE_PRODUCER || g->role == ACCESS_ROLE_OWNER) && g->topics.n == 0)
        parse_invalid(p, "/topics", "list the topics (\"*\" matches every topic)");
    if (g->role != ACCESS_ROLE_NONE && g->cluster)
        parse_invalid(p, "/cluster", "can be used only with operations, not with a role");
    if (g->operations != 0 && names == 0 && !g->cluster)
        parse_invalid(
            p, "/operations",
            "needs a resource: list topics, groups or transactional_ids, or set cluster: true");
}

/* Converts operation names to the bitmap that access checks use. */
static uint32_t operations_of(const struct field_choice *known, const struct name_list *names)
{
    uint32_t out = 0;
    for (size_t i = 0; i < names->n; i++)
        for (const struct field_choice *c = known; c->name != NULL; c++)
            if (slice_eq_str(names->item[i], c->name))
                out |= c->value ? UINT32_C(1) << c->value : ACCESS_ALL_OPERATIONS;
    return out;
}

static const struct field_choice *operation_choices(void)
{
    size_t i = 0;
    while (strcmp(grant_table.field[i].path, "operations") != 0)
        i++;
    return grant_table.field[i].choices;
}

void check_grant(struct parse *p, struct grant *g)
{
    g->operations = operations_of(operation_choices(), &g->operation_names);
    check_topics(p, &g->topics);
    if (g->principals.n + g->issuer_groups.n == 0)
        parse_invalid(p, "/principals", "names nobody");
    bool only_clears = g->personal && g->role == ACCESS_ROLE_NONE && g->operations == 0;
    if (!only_clears && (g->role == ACCESS_ROLE_NONE) == (g->operations == 0))
        parse_invalid(p, "/role", "set either a role or operations, but not both");
    if (g->personal && g->topics.n == 0 && !is_for_whole_cluster(g->role))
        parse_invalid(p, "/personal", "needs topics (\"*\" matches every topic)");
    if (only_clears && (g->groups.n > 0 || g->transactional_ids.n > 0 || g->cluster))
        parse_invalid(p, "/role", "set a role or operations, or list only topics");
    check_names(p, g);
}

static void check_holdings(struct parse *p, const struct quota *q)
{
    const char *field = q->storage > 0 ? "/storage" : "/partitions";
    if (!quota_team(q).n || !field_name_valid(quota_team(q)))
        parse_invalid(p, field, "limits the topics of a team: set principal to team:NAME");
    else if (q->client_id.n + q->address.n > 0)
        parse_invalid(p, field, "limits the topics of a team: omit client_id and address");
}

void check_quota(struct parse *p, const struct quota *q)
{
    if (quota_limits_holdings(q))
        check_holdings(p, q);
    if (q->principal.n + q->client_id.n + q->address.n == 0)
        parse_invalid(p, "/principal", "needs a subject: set principal, client_id or address");
    if ((q->connections > 0) != (q->address.n > 0))
        parse_invalid(p, q->address.n ? "/address" : "/connections",
                      "only connections can be limited by address: set both or neither");
    if (q->produce < 0 && q->fetch < 0 && q->requests < 0 && q->connections < 0 &&
        q->mutations < 0 && !quota_limits_holdings(q))
        parse_invalid(p, "",
                      "limits nothing: set produce, fetch, requests, connections or "
                      "mutations, or for a team storage or partitions");
}
