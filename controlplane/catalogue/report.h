/* Facts reported by brokers upward, with their age: guards that decide on them say so. */
#ifndef CATALOGUE_REPORT_H
#define CATALOGUE_REPORT_H

#include "base/slice.h"

/* A follower as its leader sees it. */
struct report_follower {
    int32_t node;
    bool in_sync;
    int64_t log_end_offset; /* -1: it has not fetched from this leader yet */
    int64_t synced_offset;  /* -1: likewise */
    int64_t caught_up_ms;   /* wall-clock time when it was last at the leader's end; 0: never */
};

struct report_partition {
    struct slice topic;
    int32_t partition;
    int64_t log_start_offset;
    int64_t high_watermark;
    int64_t log_end_offset;
    int64_t size_bytes;
    int64_t max_timestamp_ms;
    /* Tiered storage. log_start_offset is what clients see, and size_bytes is the local size. */
    int64_t local_start_offset, unuploaded_bytes;
    int64_t total_bytes;  /* local and tiered, each record once; only in this node's own report */
    int32_t leader_epoch; /* of the role */
    bool leads, follows;  /* neither: nobody leads it */
    bool under_min_isr;   /* led here, with fewer in sync than acks=all needs */
    bool has_stale_watermark; /* of a new leader: it may lie below acknowledged records */
    const struct report_follower *follower; /* of a partition that is led here */
    size_t followers_n;
};

struct report {
    int64_t made_at_ms;
    struct report_partition *partition;
    size_t partitions_n;
    size_t leads, follows, leaderless; /* partitions held here, by role */
};

#endif
