/* What a full catalogue still accepts (docs/internals/catalogue.md). Internal to the
 * module. */
#ifndef DECIDE_PLAN_SIZE_H
#define DECIDE_PLAN_SIZE_H

#include "decide/plan.h"

/* Sets the outcome catalogue.full if the plan, whose entry has this size, does not fit. */
void plan_check_size(struct plan *p, size_t entry_bytes);

#endif
