/* Decides the stored part of relations (catalogue/replies/relations.h). Internal to the module. */
#ifndef DECIDE_RELATION_STATE_H
#define DECIDE_RELATION_STATE_H

#include "decide/plan.h"

/* Stores the start of each relation that only `now` has, and deletes the rows of those that only
 * `was` has. Either may be NULL. */
void relations_follow_producer(struct plan *p, const struct producer *was,
                               const struct producer *now);

#endif
