#include "catalogue/access/team_quotas.h"

#include "policy/access/ownership.h"
#include "policy/editions/edition.h"

bool view_quota_applies(const struct view *v, const struct quota *q)
{
    return !quota_team(q).n || quota_limits_holdings(q) ||
           edition_has(v->edition, EDITION_TEAM_QUOTAS);
}

struct slice policy_charged_team(const struct policy *const *policies, size_t n,
                                 enum governance cluster, struct slice topic)
{
    if (view_name_internal(topic))
        return SLICE_NULL;
    const struct policy *p = policy_adopting(policies, n, topic, cluster);
    if (p)
        return p->adopt.team;
    p = policy_owning(policies, n, topic);
    return p ? p->owner : SLICE_NULL;
}

struct slice view_charged_team(const struct view *v, const struct view_topic *t)
{
    struct slice team = view_topic_team(v, t);
    return team.n
               ? team
               : policy_charged_team(v->policy, v->policies_n, v->governance, view_topic_name(t));
}
