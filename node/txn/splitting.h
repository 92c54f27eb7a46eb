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

struct txn_split_request {
    struct txn_split_batch batch;
    int32_t size_bytes; /* of the batch */
    int32_t timeout_ms; /* of the Produce request; the client's delivery timeout is no shorter */
    int64_t age_ms;     /* of the batch by its first timestamp; INT64_MAX: unknown */
};

/* Of one producer in one partition. All zero is empty. */
struct txn_splitting {
    struct txn_split_batch last; /* the batch that the producer was last asked to split, */
    uint8_t times;               /* and how often in a row */
    int64_t record_bytes;        /* the mean in that batch */
    int32_t pending_n; /* records of split batches that are neither stored nor rejected yet */
    /* An estimate of what splitting adds to the wait of a queued record, up to limit_ms. It rises
     * with the clock while records are pending, and otherwise falls with it. */
    int64_t delay_ms;
    int64_t limit_ms;
    int64_t updated_ms;
};

/* True if the producer is to be asked, which is then recorded. Otherwise the batch is rejected as a
 * whole. */
bool txn_splitting_request(struct txn_splitting *s, const struct txn_split_request *r,
                           int64_t now_ms);
/* A batch of the producer was stored or finally rejected. */
void txn_splitting_finish(struct txn_splitting *s, int32_t records_n, int64_t now_ms);

#endif
