/* What Quotas for teams mean for a plan. Internal to the module. */
#ifndef DECIDE_PLAN_TEAM_QUOTAS_H
#define DECIDE_PLAN_TEAM_QUOTAS_H

#include "decide/plan.h"

/* Warns of a Quota for a team that has no effect. */
void team_quota_tell_idle(struct plan *p, const struct quota *q);

#endif
