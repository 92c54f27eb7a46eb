/* When a topic's records may go because a newer one has their key. Before there was compaction
 * `compact` kept everything, so for topics without a contract it takes a mark (CONFIG_COMPACTION):
 * those that become `compact` now get it by themselves, those of before when somebody says so. */
#ifndef DECIDE_PLAN_COMPACTION_H
#define DECIDE_PLAN_COMPACTION_H

#include "decide/plan.h"

/* The mark that goes with the request's settings, as they were read; name NULL: none, or the one
 * that they have. old NULL: a new topic. */
struct view_config compaction_mark(struct plan *p, const struct view_topic *old,
                                   const struct view_config *config);
/* May they put the mark on a topic that is there? False: the plan is refused. */
bool compaction_may_begin(struct plan *p, const struct view_topic *t,
                          const struct view_config *config);
/* Do these settings lose what a `compact` topic has kept: by retention, or by a shorter least lag?
 */
bool compaction_keeps_less(const struct view_topic *old, const struct view_topic *now);
/* A contract's cleanup: the level that it needs, and the guard where it may lose records. */
void compaction_check_contract(struct plan *p, int index, const struct contract *k,
                               const struct view_topic *old);

#endif
