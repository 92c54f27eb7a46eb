/* A cluster that was started from snapshots of another one's disks has its ID, and would take the
 * other's objects for orphans. Each running node therefore keeps a beacon in the store. A beacon
 * with a node's ID that is not its own, and returns when it is deleted, shows such a twin. */
#ifndef BROKER_PARTITIONS_TIER_TWIN_SEARCH_H
#define BROKER_PARTITIONS_TIER_TWIN_SEARCH_H

#include "broker/partitions/tier/state.h"

/* Updates twin_search.is_alone and twin_search.twin. */
void tier_twin_search_step(struct broker *b);
void tier_twin_search_free(struct broker *b);

#endif
