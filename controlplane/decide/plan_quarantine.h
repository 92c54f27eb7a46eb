/* A topic's quarantine is created according to the contract's mode and deleted with the topic.
 * Internal to the module. */
#ifndef DECIDE_PLAN_QUARANTINE_H
#define DECIDE_PLAN_QUARANTINE_H

#include "decide/plan.h"

/* Called for a new, changed or unchanged contract. Creates or adjusts the quarantine if the mode
 * needs one. */
void plan_quarantine(struct plan *p, int index, const struct contract *k);
/* Reports a violation and returns true if the name is a quarantine, which cannot have a
 * contract. A new topic that takes the name of another team's future quarantine is also a
 * violation, but returns false. */
bool quarantine_is_named(struct plan *p, int index, struct slice name);
/* May the quarantine be deleted on its own? If its topic needs it, sets the error and returns
 * false. */
bool quarantine_is_free(struct plan *p, const struct view_topic *t);
/* Is a backup restoring the quarantine of an existing topic? That topic may have another mode by
 * now. */
bool quarantine_returns(const struct view *v, struct slice name);

#endif
