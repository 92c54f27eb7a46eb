/* Damaged records on one node's replica: the audit log records what happened, and a leader may hand
 * the partition to an intact replica. */
#ifndef DECIDE_DECIDE_DAMAGE_H
#define DECIDE_DECIDE_DAMAGE_H

#include "decide/plan.h"

void decide_damage(struct plan *p);

#endif
