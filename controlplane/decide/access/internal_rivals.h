/* Finds the Producer whose `internal` conflicts with an entry of another. Internal to the module.
 */
#ifndef DECIDE_ACCESS_INTERNAL_RIVALS_H
#define DECIDE_ACCESS_INTERNAL_RIVALS_H

#include "decide/plan.h"

/* Searches the Producers as they will be after the request. Returns NULL if there is no conflict.
 */
const struct producer *internal_find_rival(struct plan *p, const struct producer *producer,
                                           struct slice pattern);

#endif
