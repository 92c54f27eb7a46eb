/* What a change of a contract means for the queues on its topic. Internal to the module. */
#ifndef DECIDE_PLAN_QUEUE_H
#define DECIDE_PLAN_QUEUE_H

#include "decide/plan.h"

/* `old` is NULL for a new topic. */
void plan_tell_queues(struct plan *p, const struct contract *k, const struct view_topic *old);
/* Reports a webhook whose own delays outlast the records of its topic. */
void plan_tell_webhook_retention(struct plan *p, const struct webhook *w, const struct contract *k);
/* Warns of conditions that no record can meet under the topic's schema, as it is after the plan. */
void plan_tell_webhook_filter(struct plan *p, const struct webhook *w);

#endif
