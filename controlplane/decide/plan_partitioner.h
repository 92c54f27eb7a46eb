/* What it means for an existing topic that `key.partitioner` is set, changed or removed. */
#ifndef DECIDE_PLAN_PARTITIONER_H
#define DECIDE_PLAN_PARTITIONER_H

#include "decide/plan.h"

/* `old` is NULL for a new topic, and may have no contract. */
void plan_partitioner(struct plan *p, const struct contract *now, const struct view_topic *old);

#endif
