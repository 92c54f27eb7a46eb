/* The cluster's edition (policy/editions/edition.h): choosing it, and moving to a later one. */
#ifndef DECIDE_DECIDE_EDITION_H
#define DECIDE_DECIDE_EDITION_H

#include "decide/plan.h"

/* Topics that were created before `since_ms` do not take the edition with their first contract. The
 * cluster level must allow FEATURE_EDITION. */
void plan_put_edition(struct plan *p, enum edition edition, int64_t since_ms);

#endif
