/* Idempotent producers (KIP-98, KIP-360): sequence.c. */
#ifndef BROKER_PARTITIONS_SEQUENCE_H
#define BROKER_PARTITIONS_SEQUENCE_H

#include "broker/partitions/partition.h"

struct append;
struct produce_part;

static inline struct txn_batch sequence_batch(const struct wire_batch *batch)
{
    return (struct txn_batch){
        .producer_id = batch->producer_id,
        .epoch = batch->producer_epoch,
        .base_sequence = batch->base_sequence,
        .records_n = wire_batch_offsets(batch),
    };
}

/* Is the batch a duplicate, regardless of its place in the queue? *stored describes the
 * original. Gaps are evaluated later, when the batch reaches the head of the queue. */
bool sequence_is_stored(const struct broker *b, struct partition *p, const struct wire_batch *batch,
                        struct txn_stored *stored);

/* All zero: the batch is next in sequence, or not idempotent. */
struct sequence_result {
    bool is_duplicate; /* of `stored` */
    struct txn_stored stored;
    int16_t error; /* Kafka's; 0 for a duplicate */
    const char *message;
};

/* Checks the batch at the head of the queue. */
struct sequence_result sequence_check(struct broker *b, const struct produce_part *part);
/* Like sequence_check, for a batch redriven from the quarantine. Gaps are allowed, and no batch
 * is stored twice. */
struct sequence_result sequence_returned(struct broker *b, const struct produce_part *part);
void sequence_appended(struct broker *b, struct partition *p, const struct wire_batch *batch,
                       int64_t base_offset);
/* On a leader: charges the batch's producer to the sender, unless it has a holder. */
void sequence_charge(struct partition *p, const struct wire_batch *batch, const struct append *a);
void sequence_tick(struct broker *b);
/* Records that a batch was deferred with this retriable error. Later batches of the partition
 * get the same error until it has been resent. */
void sequence_put_off(const struct broker *b, struct partition *p, const struct wire_batch *batch,
                      int16_t error); /* batch may be NULL */
/* Records a permanent rejection. Later batches get OUT_OF_ORDER_SEQUENCE_NUMBER, unless they may
 * skip its numbers (rejected.h). */
void sequence_refused(struct partition *p, const struct wire_batch *batch);
/* Records a permanent rejection in a transaction. A later transaction may continue after the
 * batch's sequence numbers. */
void sequence_rejected_in_transaction(const struct broker *b, struct partition *p,
                                      const struct wire_batch *batch);
/* Call when a batch arrives for a partition that this node does not lead, or not yet. */
void sequence_unled(struct broker *b);
/* Call when this node becomes the leader. */
void sequence_lead(const struct broker *b, struct partition *p);

#endif
