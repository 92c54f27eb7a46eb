/* Before local records go, the leader downloads the footers of the objects that have them. A store
 * may have lost an object since its upload, and a missing one is then uploaded again. */
#ifndef BROKER_PARTITIONS_TIER_READ_BACK_H
#define BROKER_PARTITIONS_TIER_READ_BACK_H

#include "broker/partitions/tier/state.h"

/* Continues the reading, and returns the offset below which local records may go. `wanted` is the
 * offset below which they should. */
int64_t tier_read_back(struct broker *b, struct tier_leader *l, int64_t wanted);
/* This leader has committed its uploads of these offsets, which it had read back. */
void tier_read_back_uploaded(struct tier_leader *l, int64_t first, int64_t end);
/* Forgets what has been read. */
void tier_read_back_reset(struct broker *b, struct tier_leader *l);

#endif
