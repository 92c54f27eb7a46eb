/* Decides which findings of writ doctor are accepted (catalogue/acceptances.h). */
#ifndef DECIDE_DECIDE_ACCEPTANCE_H
#define DECIDE_DECIDE_ACCEPTANCE_H

#include "decide/plan.h"

void decide_finding_accept(struct plan *p);
void decide_finding_revoke(struct plan *p);
/* Deletes the acceptances of the objects that the plan deletes, so that they do not hide the
 * findings of a later object with the same name. */
void acceptances_follow_deletions(struct plan *p);

#endif
