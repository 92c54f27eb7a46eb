/* Blocks of the tier for searches on other threads. Called on the broker's thread, between steps.
 * They go through the broker's cache, so they share its limits and report damage as reads do. */
#ifndef BROKER_TIER_BLOCKS_H
#define BROKER_TIER_BLOCKS_H

#include "broker/broker.h"
#include "tier/find.h"

/* False: this node has no replica of the partition. */
bool broker_tier_row(struct broker *b, const struct plog_id *id, struct partition_tier *out);
/* As tier_cache_get, but it gives up after a few failed downloads. *out is borrowed. */
enum tier_result broker_tier_block(struct broker *b, const struct plog_id *id,
                                   const struct tier_entry *entry, const struct tier_entry *object,
                                   struct buf **out);

#endif
