/* Recovery from a lost majority (recover.h), and the state that it leaves. Internal to the
 * module. */
#ifndef DECIDE_DECIDE_RECOVER_H
#define DECIDE_DECIDE_RECOVER_H

#include "decide/plan.h"

void decide_recover(struct plan *p);

#endif
