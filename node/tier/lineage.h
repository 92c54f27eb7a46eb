/* A root's lineage lists the latest leader epochs that wrote its predecessors, each with its first
 * version. After disks were put back from snapshots, the store can have a root of the abandoned
 * history, with a higher epoch and other records at the same offsets. The lineage tells it apart.
 */
#ifndef TIER_LINEAGE_H
#define TIER_LINEAGE_H

#include "catalogue/history/history_chain.h"
#include "tier/format.h"

/* Appends the lineage for a new root to `out`. `before` is its predecessor's, and may be empty. */
void tier_lineage_write(struct bytes *out, struct slice before, int32_t leader_epoch,
                        uint64_t version);
/* False if the root is known not to descend from the row's. */
bool tier_lineage_includes(const struct tier_block *root, const struct partition_tier *row);

/* The offset below which a partition with the history `now` has kept the root's records. The root's
 * own later changes do not count, because the catalogue may be outdated. INT64_MAX: it has kept
 * all, or the root has no history. */
int64_t tier_root_kept_end(const struct tier_block *root, const struct history_chain *now);

#endif
