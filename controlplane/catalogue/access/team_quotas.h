/* Quotas for `team:NAME`, and the team to which a topic's bytes and partitions are charged. */
#ifndef CATALOGUE_TEAM_QUOTAS_H
#define CATALOGUE_TEAM_QUOTAS_H

#include "catalogue/view.h"
#include "policy/access/quota.h"

/* Stands for the principals and topics that have no team. No team can have this name. */
#define TEAM_NONE "(none)"

/* False for a team's Quota that releases before 0.6.0 accepted and ignored, unless the cluster's
 * edition says otherwise. */
bool view_quota_applies(const struct view *v, const struct quota *q);

/* The team whose consumers fill these retry and dead-letter topics: that of the webhook, or else
 * the one after which the group is named. Empty: none. */
struct slice view_retry_team(const struct view *v, const struct ladder_name *l);
/* The team of its contract or, for a derived topic, of its group or else of its parent. It includes
 * soft-deleted topics. Empty: none. */
struct slice view_charged_team(const struct view *v, const struct view_topic *t);
/* The same for a topic without a contract: the team for which a Policy adopts it, or else the
 * owner of its prefix. */
struct slice policy_charged_team(const struct policy *const *policies, size_t n,
                                 enum governance cluster, struct slice topic);

/* The lower of two limits; -1 is none. */
static inline int64_t quota_lower_limit(int64_t a, int64_t b)
{
    return a < 0 || (b >= 0 && b < a) ? b : a;
}

#endif
