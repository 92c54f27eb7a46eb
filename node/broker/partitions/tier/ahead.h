/* Read-ahead: begins the downloads that a reader will need next, as far as the cache admits them.
 * The reader's distance is noted in those blocks, so there is no state for each reader. */
#ifndef BROKER_PARTITIONS_TIER_AHEAD_H
#define BROKER_PARTITIONS_TIER_AHEAD_H

#include "broker/partitions/tier/state.h"

/* The distance, lowered to the share of one of the reader's partitions. */
uint32_t tier_ahead_limit(uint32_t distance, uint32_t partitions_n);
/* The next `distance` pieces from the offset on, with the footers and pages that lead to them. */
void tier_ahead_pieces(struct broker *b, struct partition *p, int64_t offset, uint32_t distance);
/* The footers of the next n objects in [offset, end), without their pieces. */
void tier_ahead_footers(struct broker *b, struct partition *p, int64_t offset, int64_t end,
                        uint32_t n);

#endif
