#include "catalogue/access/team_quotas.h"

#include "catalogue/access/team_names.h"
#include "catalogue/groups/view_groups.h"
#include "catalogue/internal.h"
#include "policy/access/ownership.h"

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

struct slice view_retry_team(const struct view *v, const struct ladder_name *l, struct slice stored)
{
    char room[LADDER_NAME_SIZE];
    struct slice group = ladder_group(l, room);
    const struct view_document *d = view_group_webhook(v, group, l->topic);
    if (d)
        return d->document->webhook.team;
    if (!stored.n)
        return team_named_by(v, group);
    return view_document_by_name(v, DOCUMENT_TEAM, stored) ? stored : SLICE_NULL;
}

struct slice view_storing_team(const struct view *v, const struct view_topic *t)
{
    struct slice team = view_charged_team(v, t);

    /* A topic's team does not pay for a reader that is known to be outside it (TEAM_NONE). */
    if (team.n == 0 && view_is_ladder(t) && leaf_of(t)->body->retry_team.n == 0)
        return view_topic_team(v, t);
    return team;
}

struct slice view_charged_team(const struct view *v, const struct view_topic *t)
{
    if (view_is_ladder(t))
        return view_retry_team(v, &t->parent, leaf_of(t)->body->retry_team);
    struct slice team = view_topic_team(v, t);
    return team.n
               ? team
               : policy_charged_team(v->policy, v->policies_n, v->governance, view_topic_name(t));
}
