/* The leader epoch and the CRC of a stored batch, by which a backup recognizes that a partition
 * still has the last batch that it saved. */
#ifndef BROKER_PARTITIONS_BATCH_IDENTITY_H
#define BROKER_PARTITIONS_BATCH_IDENTITY_H

#include "broker/partitions/tier/read.h"

enum { BATCH_IDENTITY_WAIT_MS = 2000 }; /* for the downloads of one request */

struct batch_identity {
    int32_t leader_epoch;
    uint32_t crc;
};

/* Of the batch that has the offset, which is not verified. The last tiered batch needs no download,
 * and is described as it was before any erasure. TIER_NONE: consumers cannot read the offset. */
enum tier_result batch_identity_find(struct broker *b, struct partition *p, int64_t offset,
                                     struct batch_identity *out);

#endif
