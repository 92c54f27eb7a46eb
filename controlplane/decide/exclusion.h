/* Applies the controller's exclusions (catalogue/fitness.h) to one partition. */
#ifndef DECIDE_EXCLUSION_H
#define DECIDE_EXCLUSION_H

#include "decide/placing.h"

/* Takes the roles of an excluded node that better nodes can fill. Does nothing for a fit node. */
void exclusion_take_roles(const struct placing *g, int32_t node, int32_t min_insync,
                          struct partition_state *s);
/* Removes from a proposed ISR the new members that must stay out. Returns false if the proposal
 * consisted of nothing else. */
bool exclusion_filter_isr(const struct placing *g, const struct node_set *old, int32_t min_insync,
                          struct node_set *proposed);

#endif
