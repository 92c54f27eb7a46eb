/* Recovery from a lost majority (recover.h), and what is left of it afterwards. Internal. */
#ifndef CATALOGUE_DECIDE_RECOVER_H
#define CATALOGUE_DECIDE_RECOVER_H

#include "catalogue/plan.h"

void decide_recover(struct plan *p);

#endif
