/* Recovery from a lost majority (recover.h), and what is left of it afterwards. Internal. */
#ifndef DECIDE_DECIDE_RECOVER_H
#define DECIDE_DECIDE_RECOVER_H

#include "decide/plan.h"

void decide_recover(struct plan *p);

#endif
