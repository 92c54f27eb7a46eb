/* Decisions about the internal topics of applications (catalogue/access/internal_topics.h).
 * Internal to the module. */
#ifndef DECIDE_ACCESS_PLAN_INTERNAL_H
#define DECIDE_ACCESS_PLAN_INTERNAL_H

#include "decide/plan.h"

/* ---- plan_internal.c: Which names a Producer may list, and what becomes of existing topics. */
/* `was` or `now` is NULL if the Producer is created or deleted. */
void internal_check_producer(struct plan *p, int index, const struct producer *was,
                             const struct producer *now);
/* For a contract that is new or changed. old: the topic, or NULL. */
void internal_check_contract(struct plan *p, int index, const struct contract *k,
                             const struct view_topic *old);
/* Marks a new topic with its team, if its name is internal. */
void internal_mark_topic(struct plan *p, struct slice name, struct slice id);

/* ---- internal_settings.c: The durability and the limits of an internal topic. */
/* Makes *out the plan's request with the replicas and settings that the topic gets, in the plan's
 * arena. `t` is NULL for a new topic. Returns false with the reason in the result. */
bool internal_complete_request(struct plan *p, const struct view_topic *t, struct request *out);

#endif
