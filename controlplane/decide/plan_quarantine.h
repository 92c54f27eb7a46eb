/* The quarantine of a topic: made with the contract's mode, and deleted with the topic. Internal.
 */
#ifndef DECIDE_PLAN_QUARANTINE_H
#define DECIDE_PLAN_QUARANTINE_H

#include "decide/plan.h"

/* The contract comes into force, or stays: its quarantine is made, or made to fit, if its mode
 * needs one. */
void plan_quarantine(struct plan *p, int index, const struct contract *k);
/* A contract for a quarantine: a violation, since it has none. So is, with false, a new topic that
 * takes the name which another team's quarantine would need. */
bool quarantine_is_named(struct plan *p, int index, struct slice name);
/* The quarantine of a topic that goes; NULL: it has none. */
const struct view_topic *quarantine_of_topic(struct plan *p, const struct view_topic *t);
/* May it be deleted alone? False: its topic needs it, and the result says so. */
bool quarantine_is_free(struct plan *p, const struct view_topic *t);
void decide_redrive(struct plan *p);
/* A backup brings the quarantine of a topic that is there, and may have another mode by now. */
bool quarantine_returns(const struct view *v, struct slice name);
/* The team that answers for it is its topic's. Empty: it is no quarantine and of no ladder, or its
 * topic has no contract. */
struct slice quarantine_team(struct plan *p, const struct view_topic *t);

#endif
