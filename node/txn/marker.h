/* The control batch that ends a transaction in a partition (KIP-98). Its key and value are as in
 * Kafka. A header `writ`, which clients ignore, holds extra data for replicas: the transaction
 * number (be64), whether the transaction wrote to this partition (one byte), and occasionally a
 * part of the index of aborted transactions. */
#ifndef TXN_MARKER_H
#define TXN_MARKER_H

#include "wire/batch.h"

struct txn_marker {
    int64_t producer_id;
    int16_t epoch;
    bool commit;
    int32_t coordinator_epoch;
    int64_t number;     /* -1: from an operator or another broker */
    bool had;           /* the transaction had records or offsets here */
    struct slice index; /* borrowed; from txn_aborted_due */
};

/* Appends the batch to *out. */
void txn_marker_build(const struct txn_marker *m, int64_t time_ms, struct bytes *out);
/* Returns false if the batch is not a marker. */
bool txn_marker_read(const struct wire_batch *batch, struct txn_marker *out);

#endif
