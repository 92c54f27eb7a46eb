#ifndef DECIDE_SCHEMAS_INCOMPATIBILITY_H
#define DECIDE_SCHEMAS_INCOMPATIBILITY_H

#include "catalogue/schemas/incompatibilities.h"
#include "decide/plan.h"

/* Adds `c` to the result, as far as its violations have just been reported for the topic. It fills
 * in policy_level. */
void plan_note_incompatibility(struct plan *p, struct slice topic, struct incompatibility c);

#endif
