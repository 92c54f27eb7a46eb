/* Decisions about the Policies of teams (catalogue/access/team_policies.h). The rule: such a Policy
 * lies within its team's prefix, and ends when that prefix changes its owner. Internal to the
 * module. */
#ifndef DECIDE_ACCESS_PLAN_TEAM_POLICIES_H
#define DECIDE_ACCESS_PLAN_TEAM_POLICIES_H

#include "decide/plan.h"

/* Checks the requester's permission, and notes the author. `was` or `now` is NULL if the Policy is
 * created or deleted. */
void team_policies_check(struct plan *p, int index, const struct document *was,
                         const struct document *now);
/* May two Policies have the same prefix? */
bool team_policies_may_share(struct plan *p, const struct policy *a, const struct policy *b);
/* Call it when p->policy has the Policies as they will be. It deletes those of teams that lose
 * their prefix. */
void team_policies_follow_owners(struct plan *p);

#endif
