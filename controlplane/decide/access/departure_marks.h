/* What departs in a plan. Deletions note it here, below the code that changes documents for it
 * (departures.h). Internal to the module. */
#ifndef DECIDE_DEPARTURE_MARKS_H
#define DECIDE_DEPARTURE_MARKS_H

#include "decide/plan.h"

/* In plan.marks. */
enum departure { DEPARTURE_ANY = '0', DEPARTURE_PRINCIPAL = '1', DEPARTURE_TOPIC = '2' };

bool departure_is_noted(struct plan *p, enum departure what, struct slice name);

#endif
