/* Handles a report of damaged records on one node's replica. The event is recorded in the audit
 * log, and a leader may hand the partition over to an intact replica. */
#ifndef DECIDE_DECIDE_DAMAGE_H
#define DECIDE_DECIDE_DAMAGE_H

#include "decide/plan.h"

/* Adds to the topic's list in catalogue/history/skips.h. At most once for each plan. */
void damage_note_skip(struct plan *p, const struct view_topic *t, int32_t partition,
                      struct slice offsets);

#endif
