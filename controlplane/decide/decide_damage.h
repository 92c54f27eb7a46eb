/* Handles a report of damaged records on one node's replica. The event is recorded in the audit
 * log, and a leader may hand the partition over to an intact replica. */
#ifndef DECIDE_DECIDE_DAMAGE_H
#define DECIDE_DECIDE_DAMAGE_H

#include "decide/plan.h"

void decide_damage(struct plan *p);

#endif
