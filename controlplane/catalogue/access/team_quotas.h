/* Quotas for `team:NAME`, and the team to which a topic's bytes and partitions are charged. */
#ifndef CATALOGUE_TEAM_QUOTAS_H
#define CATALOGUE_TEAM_QUOTAS_H

#include "catalogue/view.h"
#include "policy/access/quota.h"

/* Stands for the principals and topics that have no team. No team can have this name. */
#define TEAM_NONE "(none)"

/* The only setting of a queue's request for a dead-letter topic: the principal of its worker. */
#define RETRY_WORKER_SETTING "worker"

/* The team whose consumers fill a retry or dead-letter topic: that of the webhook, or else
 * `stored`, its row TOPIC_STATE_RETRY_TEAM. Without that row, the group's name decides. Empty:
 * none. */
struct slice view_retry_team(const struct view *v, const struct ladder_name *l,
                             struct slice stored);
/* That team for a retry or dead-letter topic, and otherwise the team of its contract or its
 * parent's. It includes soft-deleted topics. Empty: none. */
struct slice view_charged_team(const struct view *v, const struct view_topic *t);
/* The team that pays for the topic's bytes. The retries and dead letters of a group whose team is
 * unknown count for the team of their parent. */
struct slice view_storing_team(const struct view *v, const struct view_topic *t);
/* view_charged_team for a topic without a contract: the team for which a Policy adopts it, or else
 * the owner of its prefix. */
struct slice policy_charged_team(const struct policy *const *policies, size_t n,
                                 enum governance cluster, struct slice topic);

/* The lower of two limits; -1 is none. */
static inline int64_t quota_lower_limit(int64_t a, int64_t b)
{
    return a < 0 || (b >= 0 && b < a) ? b : a;
}

#endif
