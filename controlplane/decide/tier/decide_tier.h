/* The rows of tiered storage: what brokers commit, and what the removal of a topic leaves. */
#ifndef DECIDE_DECIDE_TIER_H
#define DECIDE_DECIDE_TIER_H

#include "decide/plan.h"

/* The topic is permanently deleted: removes its rows and records that its objects must go. */
void tier_topic_removed(struct plan *p, const struct view_topic *t);

#endif
