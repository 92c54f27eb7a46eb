/* What a change of `derived_topics` means for running consumers. Internal to the module. */
#ifndef DECIDE_PLAN_LISTING_H
#define DECIDE_PLAN_LISTING_H

#include "decide/plan.h"

/* Called for a new, changed or unchanged contract. Only reports impacts. */
void plan_listing(struct plan *p, const struct contract *k);

#endif
