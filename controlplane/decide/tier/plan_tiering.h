/* Decides whether a topic can be tiered, and reports what a change of its tiering means. */
#ifndef DECIDE_PLAN_TIERING_H
#define DECIDE_PLAN_TIERING_H

#include "decide/plan.h"

/* Adds violations and impacts. old is NULL for a new topic. */
void tiering_check_contract(struct plan *p, int index, const struct contract *k,
                            const struct view_topic *old);
/* The same for the parsed settings of a Kafka request. False: the plan is rejected. */
bool tiering_check_settings(struct plan *p, const struct view_topic *old,
                            const struct view_config *config);

#endif
