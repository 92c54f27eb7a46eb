/* Finds batches in a piece. These functions are safe on any bytes. */
#ifndef TIER_PIECE_H
#define TIER_PIECE_H

#include "log/batch.h"

struct tier_batches {
    struct slice bytes; /* whole batches; empty if the first one reaches beyond the limit */
    size_t first_batch_bytes;
    int64_t first_offset, next_offset;
};

/* Removes the first batch from *rest. False: there is no whole one. */
bool tier_batch_take(struct slice *rest, struct slice *bytes, struct log_batch *out);
/* The batches from the one that holds `offset` that end at or below `limit`: at most max_bytes, but
 * at least one. False: no batch holds the offset. */
bool tier_piece_range(struct slice piece, int64_t offset, int64_t limit, uint64_t max_bytes,
                      struct tier_batches *out);
/* The first record in [from, end) whose timestamp is at least `ms`. */
bool tier_piece_find_time(struct slice piece, int64_t from, int64_t end, int64_t ms,
                          int64_t *offset, int64_t *timestamp_ms);

#endif
