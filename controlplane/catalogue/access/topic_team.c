/* Which team answers for a topic. */
#include "catalogue/access/authors.h"
#include "catalogue/internal.h"
#include "policy/access/ownership.h"
#include "policy/policy.h"

/* The team whose own Policy will give this topic the contract that it waits for, or empty. */
static struct slice team_awaiting_topic(const struct view *v, const struct view_topic *t)
{
    const struct slice name = view_topic_name(t);
    const struct policy *policy = policy_adopting(v->policy, v->policies_n, name, v->governance);
    bool waits = policy && !t->internal && !view_is_derived(t) &&
                 view_is_by_team(v, DOCUMENT_POLICY, policy->name) &&
                 policy_owning(v->policy, v->policies_n, name) && !view_name_ungoverned(v, name);
    return waits ? policy->adopt.team : SLICE_NULL;
}

/* An administrator has chosen both what the Link copies and who owns the prefix. Any other topic
 * without a contract may be older than the Policy, and hold somebody else's records. A name that
 * only resembles the prefix is reserved for its owner, but was not chosen. */
static struct slice team_of_copy(const struct view *v, const struct view_topic *t)
{
    const struct policy *owning = policy_owning(v->policy, v->policies_n, view_topic_name(t));
    return owning && slice_starts(view_topic_name(t), owning->prefix) ? owning->owner : SLICE_NULL;
}

struct slice view_topic_team(const struct view *v, const struct view_topic *t)
{
    if (view_is_derived(t)) {
        const struct view_topic *live = view_topic_live(v, t->parent.topic);
        t = live ? live : view_topic_kept(v, t->parent.topic);
    } else if (!t->contract && t->internal_team.n > 0) {
        return t->internal_team;
    }
    if (!t)
        return SLICE_NULL;
    if (t->contract)
        return t->contract->team;
    return t->link ? team_of_copy(v, t) : team_awaiting_topic(v, t);
}
