/* Continues a search by time past aborted records, and past transaction markers, which have the
 * time of their commit. The time index counts both, so local batches are read. Of the tier, only
 * the pieces that have a record of such a time are read. */
#ifndef BROKER_PARTITIONS_RECORD_TIME_H
#define BROKER_PARTITIONS_RECORD_TIME_H

#include "broker/partitions/tier/read.h"

enum {
    RECORD_TIME_STEP_BYTES = 8 << 20, /* read for one request in one step */
    /* After this time, a request gets the offset that the search has reached. */
    RECORD_TIME_LOCAL_MS = 4000,
    RECORD_TIME_TIERED_MS = 15000,
};

/* Raises *at, a result of partition_find_time, to the first other record whose time is at least
 * `ms`, or to where local records cannot be read. It reads at least one batch, and deducts what it
 * reads from *budget_bytes. After TIER_WAIT, call it again with the same *at. */
enum tier_result record_time_find(struct broker *b, struct partition *p, int64_t ms,
                                  int64_t *budget_bytes, struct partition_time *at);

#endif
