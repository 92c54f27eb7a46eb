/* The control batch that ends a transaction in a partition (KIP-98). Key and value are Kafka's. A
 * header `writ`, which clients pass over, says what replicas need beside: be64 the transaction's
 * number, one byte whether it had anything here, and now and then a part of the index of aborted
 * transactions. */
#ifndef TXN_MARKER_H
#define TXN_MARKER_H

#include "wire/batch.h"

struct txn_marker {
    int64_t producer_id;
    int16_t epoch;
    bool commit;
    int32_t coordinator_epoch;
    int64_t number;     /* -1: of no coordinator (an operator's, or another broker's) */
    bool had;           /* the transaction had records or offsets here */
    struct slice index; /* borrowed: txn_outcomes_index */
};

/* Appends the batch to *out. */
void txn_marker_build(const struct txn_marker *m, int64_t time_ms, struct bytes *out);
/* False: it is no marker. */
bool txn_marker_read(const struct wire_batch *batch, struct txn_marker *out);

#endif
