/* What departs in a plan. Deletions note it here, below the code that changes documents for it
 * (departures.h). Internal to the module. */
#ifndef DECIDE_DEPARTURE_MARKS_H
#define DECIDE_DEPARTURE_MARKS_H

#include "decide/plan.h"

bool departure_is_noted(struct plan *p, enum departure what, struct slice name);
/* For DEPARTURE_NAME and DEPARTURE_NAME_KEPT: the deleted topic that has this name, or of which a
 * derived topic would have it. NULL: none. */
const struct view_topic *departure_of_name(struct plan *p, enum departure what, struct slice name);
/* The topic of which a derived topic has, or would have, this name. SLICE_NULL: none. */
struct slice departure_parent_name(const struct view *v, struct slice name);

#endif
