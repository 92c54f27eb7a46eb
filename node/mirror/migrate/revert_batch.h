/* Builds the batches that a revert produces to the source. Kafka accepts no gaps, so the committed
 * records of a range get consecutive offsets. */
#ifndef MIRROR_REVERT_BATCH_H
#define MIRROR_REVERT_BATCH_H

#include "wire/aborted.h"

struct revert_batch {
    struct wire_batch_builder builder; /* it takes the codec of its first record's batch */
    int64_t next, end;                 /* the local offsets that are left to add */
    size_t max_bytes;                  /* before compression; the first record always fits */
    bool is_full;
};

/* Adds records from a local Fetch response for `next`, and advances it. */
int revert_batch_add(struct revert_batch *b, const struct wire_fetch_response_partition *got,
                     struct err *err);

#endif
