/* The cluster's level (view.h): what all of its nodes can do. */
#ifndef DECIDE_DECIDE_LEVEL_H
#define DECIDE_DECIDE_LEVEL_H

#include "decide/plan.h"

/* May the plan do what needs this level? Where every node can and the level is not raised yet, the
 * plan raises it. False: the plan is refused, with `what` and the nodes that cannot. */
bool plan_needs_level(struct plan *p, enum view_level level, const char *what);
/* The same for what a Protobuf schema needs: release 0.2.0 cannot compile editions. */
bool plan_takes_protobuf(struct plan *p, struct slice text);
void decide_level(struct plan *p);

#endif
