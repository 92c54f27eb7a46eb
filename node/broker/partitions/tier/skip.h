/* Looks at damaged tiered records again, because their files may have been put back, and gives up
 * those that an operator has asked to skip and that are still lost. */
#ifndef BROKER_PARTITIONS_TIER_SKIP_H
#define BROKER_PARTITIONS_TIER_SKIP_H

#include "broker/partitions/tier/state.h"

/* Marks the damaged ranges within these offsets, and returns their number. */
uint64_t tier_skip_request(struct broker *b, struct tier_leader *l, int64_t first, int64_t last);
/* Why a marked range is not skipped yet; NULL: nothing is in the way. */
const char *tier_skip_obstacle(const struct broker *b);
void tier_skip_look(struct broker *b, struct tier_leader *l);

#endif
