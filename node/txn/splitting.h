/* Decides whether a producer is asked to split a batch that has both valid and invalid records
 * (docs/internals/broker.md#splitting-a-rejected-batch). Only the leader has this state, and only
 * in memory: a new leader begins with an empty one. */
#ifndef TXN_SPLITTING_H
#define TXN_SPLITTING_H

#include <stdbool.h>
#include <stdint.h>

struct txn_split_batch {
    uint64_t conn;
    int16_t epoch;
    int32_t base_sequence, records_n;
};

/* Of one producer in one partition. All zero is empty. */
struct txn_splitting {
    struct txn_split_batch last; /* the batch that the producer was last asked to split, */
    uint8_t times;               /* and how often in a row */
    int32_t pending_n; /* records of split batches that are neither stored nor rejected yet */
};

/* True if the producer is to be asked, which is then recorded. Otherwise the batch is rejected as a
 * whole. */
bool txn_splitting_request(struct txn_splitting *s, const struct txn_split_batch *batch);
/* A batch of the producer was stored or finally rejected. */
void txn_splitting_finish(struct txn_splitting *s, int32_t records_n);

#endif
