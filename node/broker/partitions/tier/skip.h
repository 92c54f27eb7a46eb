/* Looks at damaged tiered records again, because their files may have been put back, and gives up
 * those that an operator has asked to skip and that are still lost. */
#ifndef BROKER_PARTITIONS_TIER_SKIP_H
#define BROKER_PARTITIONS_TIER_SKIP_H

#include "broker/partitions/tier/state.h"

/* Marks the damaged ranges within these offsets, and returns their number. */
uint64_t tier_skip_request(struct broker *b, struct tier_leader *l, int64_t first, int64_t last);
/* A replica that is out of sync has not followed the local start, and so may have lost records.
 * Returns the ID of such a node, or -1. */
int32_t tier_skip_absent_replica(const struct partition *p);
/* Would this replica, whose log has these offsets, drop the last copy of tiered records if it
 * followed this leader? It then has to wait until they are back in the store, or skipped. */
bool tier_replica_has_last_copy(const struct partition *p, int32_t node, struct tier_gap log);
/* Why a marked range is not skipped yet; NULL: nothing is in the way. */
const char *tier_skip_obstacle(const struct broker *b);
void tier_skip_look(struct broker *b, struct tier_leader *l);

#endif
