/* A topic that leaves its number of replicas to the cluster gets more as nodes are added, up to
 * DEFAULT_REPLICAS. The controller first adds the replicas, where disks have room. A contract gets
 * the new number, and the min_insync_replicas that goes with it, only once all of them are in sync.
 * Until then, its partitions may have more replicas than it says. */
#ifndef CATALOGUE_REPLICA_GROWTH_H
#define CATALOGUE_REPLICA_GROWTH_H

#include "catalogue/view.h"

enum replica_choice {
    REPLICAS_UNRECORDED, /* it is from an earlier release, or began with enough replicas */
    REPLICAS_CHOSEN,     /* by its author, its creator, an operator or a Policy */
    REPLICAS_LEFT,       /* to the cluster */
};

/* From the topic's own row TOPIC_STATE_STATED. */
enum replica_choice replica_choice_of(const struct view_topic *t);

/* Does the topic leave its replicas to the cluster, without a contract that has all of them
 * already? A derived topic follows its parent. */
bool replica_growth_applies(const struct view *v, const struct view_topic *t);
/* Does the cluster add replicas to such topics now? */
bool replica_growth_is_open(const struct view *v);
/* Is it time to give this topic's contract the new numbers? */
bool replica_growth_is_complete(const struct view *v, const struct view_topic *t);
/* The number of replicas that the topic is meant to have even in a small cluster. */
int32_t replica_growth_base(const struct view *v, const struct view_topic *t);
/* May a drain drop one of the partition's replicas, if no other node can take it? */
bool replica_growth_may_undo(const struct view *v, const struct view_topic *t,
                             const struct view_partition *p);

/* Iterates over the topics that are derived from `t`. Start with *at = 0; NULL at the end. */
const struct view_topic *view_next_derived(const struct view *v, const struct view_topic *t,
                                           size_t *at);

#endif
