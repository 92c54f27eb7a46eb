/* The cluster level (view.h): the features that all nodes support. */
#ifndef DECIDE_DECIDE_LEVEL_H
#define DECIDE_DECIDE_LEVEL_H

#include "decide/plan.h"

/* May the plan use a feature that needs this level? If every node supports the level and it has
 * not been raised yet, the plan raises it. Returns false if the plan is rejected; the message
 * names `what` and the nodes that lack support. */
bool plan_needs_level(struct plan *p, enum view_level level, const char *what);
/* Likewise for the features of a Protobuf schema: release 0.2.0 cannot compile editions. */
bool plan_takes_protobuf(struct plan *p, struct slice text);
void decide_level(struct plan *p);

#endif
