/* The topics of retry ladders: made when their group asks for them, kept in step with their
 * contract, and deleted with it. Internal. */
#ifndef DECIDE_PLAN_RETRY_H
#define DECIDE_PLAN_RETRY_H

#include "decide/plan.h"

/* The contract comes into force, or stays: the ladders that it has are made to fit. */
void plan_ladders(struct plan *p, int index, const struct contract *k);
/* A contract for a name that belongs to a ladder: a violation. */
bool ladder_is_named(struct plan *p, int index, struct slice name);
/* REQUEST_TOPIC_CREATE. False: the name is of no ladder, or the topic is there; nothing was
 * decided. */
bool decide_ladder(struct plan *p);
/* Kafka's requests do not change it: false, and the result says so. */
bool ladder_is_not(struct plan *p, const struct view_topic *t);
/* The next topic of the ladders of `t`, from *at on, which is 0 to begin with; NULL: no more. Of a
 * deleted topic that is kept: those that are kept. */
const struct view_topic *ladder_next(struct plan *p, const struct view_topic *t, size_t *at);

#endif
