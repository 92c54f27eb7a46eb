/* Makes an object of ranges of the local log, or of given batches, on another thread. It lacks the
 * records that the view shows as erased. */
#ifndef BROKER_PARTITIONS_TIER_BUILD_H
#define BROKER_PARTITIONS_TIER_BUILD_H

#include "broker/partitions/tier/state.h"
#include "tier/object.h"

struct tier_build {
    struct work work;
    /* Who waits for it; NULL: it is no longer wanted. Only for the broker's thread. */
    struct tier_upload *upload;
    struct tier_rewrite *rewrite;
    struct tier_reindex *reindex;

    struct plog_range range[TIER_UPLOAD_RANGES];
    bool is_timed[TIER_UPLOAD_RANGES]; /* plog_range_is_timed */
    size_t ranges_n;
    struct bytes batches; /* in place of the ranges */
    uint64_t version;     /* tier/stale.h */
    int64_t first, end, time_ms;
    uint64_t size_bytes;
    int32_t leader_epoch;
    uint32_t piece_bytes;
    struct bytes aborted;
    const struct view *view; /* a reference, for the rules by which records have IDs */
    const struct view_topic *topic;
    int32_t partition;

    /* The result. */
    struct err err;
    int64_t failed_offset;
    struct tier_entry entry;
    uint32_t last_crc;
    struct buf *body;
};

/* For the batches from `first` that end at or below `limit`: about max_bytes, and at least one.
 * Returns NULL if there is none, or it cannot be read. */
struct tier_build *tier_build_new(struct broker *b, struct partition *p, int64_t first,
                                  int64_t limit, uint64_t max_bytes);
/* Takes the batches, which are verified and cover [first, end). The caller adds `aborted`. */
struct tier_build *tier_build_of_batches(struct broker *b, struct partition *p, int64_t first,
                                         int64_t end, struct bytes *batches);
void tier_build_free(struct work *work);

#endif
