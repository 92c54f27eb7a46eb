/* Groups as others ask for them: DescribeGroups, and facts for pages and metrics. */
#include "group/modern.h"
#include "group/share.h"

static const char *state_name(enum group_state state)
{
    switch (state) {
    case GROUP_EMPTY:
        return "Empty";
    case GROUP_PREPARING:
        return "PreparingRebalance";
    case GROUP_COMPLETING:
        return "CompletingRebalance";
    case GROUP_STABLE:
        return "Stable";
    }
    UNREACHABLE();
}

/* For tools that know the classic protocol only, a group of the new one is told in its words. */
static enum group_state classic_state(const struct group *g)
{
    static const enum group_state like[] = {[MODERN_EMPTY] = GROUP_EMPTY,
                                            [MODERN_ASSIGNING] = GROUP_PREPARING,
                                            [MODERN_RECONCILING] = GROUP_COMPLETING,
                                            [MODERN_STABLE] = GROUP_STABLE};
    return g->modern ? like[modern_state_of(g)] : g->state;
}

static struct slice protocol_of(const struct group *g)
{
    if (g->share.is)
        return g->members_n > 0 ? SLICE_LIT(SHARE_ASSIGNOR) : SLICE_NULL;
    return g->modern && g->members_n > 0 ? slice_str(assignor_name(assignor_of(g))) : g->protocol;
}

static void describe_members(const struct group *g, struct arena *a,
                             struct wire_describe_groups_response_group *resp)
{
    resp->members = arena_zalloc(a, g->members_n, sizeof *resp->members);
    for (const struct member *m = g->first; m; m = m->next) {
        struct wire_describe_groups_response_group_member *d = &resp->members[resp->members_n++];
        *d = wire_describe_groups_response_group_member_default;
        d->member_id = m->id;
        d->group_instance_id = m->instance_id;
        d->client_id = m->client_id;
        d->client_host = m->client_host;
        if (g->modern) {
            d->member_assignment = ownership_as_classic(m, a);
            d->member_metadata = modern_subscription_as_classic(m, a);
            continue;
        }
        if (g->state != GROUP_COMPLETING) /* not stored yet. While members join: what they had */
            d->member_assignment = m->assignment;
        if (g->state == GROUP_STABLE)
            d->member_metadata = member_metadata(m, g->protocol);
    }
}

void group_describe(const struct group_shard *s, struct slice group_id, struct arena *a,
                    struct wire_describe_groups_response_group *resp)
{
    *resp = wire_describe_groups_response_group_default;
    resp->group_id = group_id;
    const struct group *g = group_find(s, group_id);
    if (g == NULL) {
        resp->group_state = SLICE_LIT("Dead");
        return;
    }
    resp->group_state = slice_str(state_name(classic_state(g)));
    if (g->protocol_type.p)
        resp->protocol_type = g->protocol_type;
    if (g->state == GROUP_STABLE)
        resp->protocol_data = protocol_of(g);
    if (g->members_n > 0)
        describe_members(g, a, resp);
}

static const char *type_of(const struct group *g)
{
    if (g->share.is)
        return GROUP_TYPE_SHARE;
    return g->modern ? "consumer" : "classic";
}

static bool is_dormant(const struct group *g)
{
    const struct group_shard *s = g->shard;
    if (g->state != GROUP_EMPTY || g->share.is || g->committed_n == 0)
        return false;
    return group_used_ms(g) <= group_time_ms(s) - s->config.offsets_retention_ms;
}

struct group_fact group_fact_of(const struct group *g)
{
    return (struct group_fact){.type = type_of(g),
                               .id = g->id,
                               .protocol_type = g->protocol_type,
                               .protocol = protocol_of(g),
                               .state = g->modern ? modern_state_name(g) : state_name(g->state),
                               .generation = g->generation,
                               .members_n = g->members_n,
                               .offsets_n = g->committed_n,
                               .holder = g->holder->name,
                               .team = g->holder->team,
                               .is_dormant = is_dormant(g)};
}

bool group_find_fact(const struct group_shard *s, struct slice group_id, struct group_fact *out)
{
    const struct group *g = group_find(s, group_id);
    if (g)
        *out = group_fact_of(g);
    return g != NULL;
}

bool group_next_fact(const struct group_shard *s, struct slice from, bool inclusive,
                     struct group_fact *out)
{
    const struct group *g = group_order_next(s, from, inclusive);
    if (g)
        *out = group_fact_of(g);
    return g != NULL;
}

void group_each(const struct group_shard *s, void (*visit)(void *arg, const struct group_fact *g),
                void *arg)
{
    for (const struct group *g = s->first; g; g = g->next) {
        struct group_fact fact = group_fact_of(g);
        visit(arg, &fact);
    }
}
