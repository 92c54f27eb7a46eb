/* Who may change a team's logins. governance/access limits what they can do. */
#ifndef DECIDE_PLAN_LOGINS_H
#define DECIDE_PLAN_LOGINS_H

#include "decide/plan.h"

/* For CREDENTIALS_BY_TEAM. Returns false with the reason in the result. */
bool logins_allow_change(struct plan *p, const struct request_credential *k);
void logins_check_team_deletion(struct plan *p, int index, struct slice team);

#endif
