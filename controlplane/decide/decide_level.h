/* The feature gate (catalogue/features.h) as decisions use it. */
#ifndef DECIDE_DECIDE_LEVEL_H
#define DECIDE_DECIDE_LEVEL_H

#include "decide/plan.h"

/* May the plan use this feature? If every node supports its level and the level has not been raised
 * yet, the plan raises it. Returns false if the plan is rejected; the message names the feature and
 * the nodes that lack support. */
bool plan_needs(struct plan *p, enum feature feature);
/* Likewise for a level, where `what` describes what needs it. */
bool plan_needs_level(struct plan *p, enum view_level level, const char *what);
/* Likewise for the features that are apparent from the document alone. */
bool plan_allows_document(struct plan *p, const struct request_document *d);
/* Likewise for the features of a Protobuf schema: release 0.2.0 cannot compile editions. */
bool plan_takes_protobuf(struct plan *p, struct slice text);

#endif
