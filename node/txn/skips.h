/* The part of a partition's producer state (producer.h) that lets a producer skip the sequence
 * numbers of rejected batches. */
#ifndef TXN_SKIPS_H
#define TXN_SKIPS_H

#include "txn/producer.h"
#include "txn/unstored.h"

struct txn_sending {
    struct txn_batch batch;
    uint64_t conn;
    uint32_t crc;
};

/* Records the response to a batch that is in no transaction and was not acknowledged. */
void txn_note_unstored(struct txn_producers *t, const struct txn_sending *s, enum txn_fate fate,
                       int64_t now_ms);
/* Is it certain that all batches missing before this one were rejected and given up? */
bool txn_has_skipped(const struct txn_producers *t, const struct txn_sending *s);

enum txn_gap_cause {
    TXN_GAP_UNEXPLAINED,  /* no rejection can have caused it, or the batch does not lie ahead */
    TXN_GAP_REJECTION,    /* this leader has recently rejected a batch of the producer */
    TXN_GAP_FORMER_LEADER /* an earlier leader may have done so */
};
/* Why batches may be missing before this one. `transaction` is the number of its transaction, or
 * -1. A rejection in that transaction is no cause. */
enum txn_gap_cause txn_gap_cause(const struct txn_producers *t, const struct txn_batch *b,
                                 int64_t transaction);

/* See txn_unstored_reason_is_new. False if there is no room for the producer. */
bool txn_reason_is_new(struct txn_producers *t, int64_t producer_id, uint64_t hash, int64_t now_ms);

/* See txn_splitting_request. False if there is no room for the producer. */
bool txn_request_split(struct txn_producers *t, int64_t producer_id,
                       const struct txn_split_batch *batch, int64_t now_ms);
/* Does the producer have pieces of a split batch that are neither stored nor rejected yet? */
bool txn_is_splitting(const struct txn_producers *t, int64_t producer_id);

#endif
