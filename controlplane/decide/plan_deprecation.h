/* What a plan says about deprecated topics. None of it blocks a change. */
#ifndef DECIDE_PLAN_DEPRECATION_H
#define DECIDE_PLAN_DEPRECATION_H

#include "decide/plan.h"

/* For a document that the plan creates or changes: the users of a deprecated topic, or the
 * deprecated topics that another kind of document begins to use. */
void plan_tell_deprecations(struct plan *p, const struct document *d);

#endif
