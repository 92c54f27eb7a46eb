/* writ topic cut: the catalogue records the offsets, and the leaders raise their log starts. */
#ifndef CATALOGUE_DECIDE_CUT_H
#define CATALOGUE_DECIDE_CUT_H

#include "catalogue/plan.h"

void decide_cut(struct plan *p);

#endif
