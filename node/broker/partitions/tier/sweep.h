/* Deletion from the store: what a commit has dropped, orphans, and the objects of removed topics.
 */
#ifndef BROKER_PARTITIONS_TIER_SWEEP_H
#define BROKER_PARTITIONS_TIER_SWEEP_H

#include "broker/partitions/tier/state.h"

/* Queues the deletion of an entry's file and its copy. False: the queue is full. */
bool tier_garbage_add(struct broker *b, const char *prefix, const struct tier_entry *entry);
/* Gives up the deletions of a partition's files, which a rebuild may need. A sweep repeats them. */
void tier_garbage_spare(struct broker *b, struct tier_leader *l);
bool tier_garbage_is_gone(const struct tiering *all); /* every deletion has succeeded */
/* Continues all three. `is_tick` also looks for the next sweep or purge. */
void tier_sweep_step(struct broker *b, bool is_tick);
void tier_sweep_cancel(struct broker *b, const struct tier_leader *l);
void tier_sweep_free(struct broker *b);

/* Can the file of this name be deleted? TIER_NONE: yes. TIER_FOUND: it is needed, or may be. */
enum tier_result tier_sweep_keeps(struct broker *b, struct tier_leader *l,
                                  const struct tier_entry *name);

#endif
