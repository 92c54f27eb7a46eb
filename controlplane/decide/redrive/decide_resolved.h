/* What other decisions do to the state of redrives (catalogue/redrive/resolved.h). */
#ifndef DECIDE_RESOLVED_H
#define DECIDE_RESOLVED_H

#include "decide/plan.h"

/* A standby can get the state before the records that were redriven, and nothing shows which of
 * them it lacks. A failover therefore lists all resolved records again that the log still has. The
 * caller touches the topic. */
void resolved_failed_over(struct plan *p, const struct view_topic *t, int32_t partition);

#endif
