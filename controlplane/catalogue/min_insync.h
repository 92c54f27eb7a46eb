/* The min.insync.replicas that is in force for a topic. */
#ifndef CATALOGUE_MIN_INSYNC_H
#define CATALOGUE_MIN_INSYNC_H

#include "catalogue/view.h"

/* As in a contract: with three replicas, two copies still leave room for one failure. */
enum { MIN_INSYNC_SAFE_REPLICAS = 3, MIN_INSYNC_SAFE = 2 };

/* The value that this topic has without a contract and without the setting. */
int32_t min_insync_unstated(const struct view_topic *t);
/* The lowest number of replicas to which the topic's setting lets a partition be reassigned. */
int32_t min_insync_replicas_needed(const struct view_topic *t);
/* Sets t->min_insync_replicas. Call it after a change of the topic's settings or partitions. */
void min_insync_settle(struct view_topic *t);

#endif
