/* Decisions after damage or the loss of a majority. */
#ifndef DECIDE_RECOVERY_DECISIONS_H
#define DECIDE_RECOVERY_DECISIONS_H

#include "decide/plan.h"

/* ---- decide_damage.c: Handles a report of damaged records on one node's replica. The event is
 * recorded in the audit log, and a leader may hand the partition over to an intact replica. */
/* Adds to the topic's list in catalogue/history/skips.h. At most once for each plan. */
void damage_note_skip(struct plan *p, const struct view_topic *t, int32_t partition,
                      struct slice offsets);

/* ---- decide_salvage.c */
/* REQUEST_RECOVER with recovery.salvage set. */
void decide_salvage(struct plan *p);
/* With a topic's ID in hexadecimal, names the Grant that closes it, and a nameless topic. */
#define SALVAGE_NAME_PREFIX "recovered-"

#endif
