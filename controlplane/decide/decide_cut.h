/* writ topic cut: the catalogue records the offsets, and the leaders raise their log starts. */
#ifndef DECIDE_DECIDE_CUT_H
#define DECIDE_DECIDE_CUT_H

#include "decide/plan.h"

void decide_cut(struct plan *p);

#endif
