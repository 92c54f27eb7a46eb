#ifndef DECIDE_DECIDE_SALVAGE_H
#define DECIDE_DECIDE_SALVAGE_H

#include "decide/plan.h"

/* REQUEST_RECOVER with recovery.salvage set. */
void decide_salvage(struct plan *p);

#endif
