/* Decides when a topic's records may be compacted. Before Writ supported compaction, `compact`
 * kept everything, so a topic without a contract needs a mark (CONFIG_COMPACTION). Topics that
 * become `compact` now get the mark automatically, and older ones only on request. */
#ifndef DECIDE_PLAN_COMPACTION_H
#define DECIDE_PLAN_COMPACTION_H

#include "decide/plan.h"

/* Returns the mark to add to the request's parsed settings. Its name is NULL if none is needed
 * or the settings already have one. old is NULL for a new topic. */
struct view_config compaction_mark(struct plan *p, const struct view_topic *old,
                                   const struct view_config *config);
/* May these settings put the mark on an existing topic? If not, the plan is rejected. */
bool compaction_may_begin(struct plan *p, const struct view_topic *t,
                          const struct view_config *config);
/* Could these settings lose records that a `compact` topic has kept, through retention or a
 * shorter minimum lag? */
bool compaction_keeps_less(const struct view_topic *old, const struct view_topic *now);
/* Checks a contract's cleanup policy: the cluster level that it needs, and the guard against
 * losing records. */
void compaction_check_contract(struct plan *p, int index, const struct contract *k,
                               const struct view_topic *old);

#endif
