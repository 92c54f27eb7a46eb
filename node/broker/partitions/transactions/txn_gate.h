/* Prevents hanging transactions. A partition accepts a transaction's batches, and a group its
 * offsets, only with a permit from the coordinator, which will later send a marker. The permit
 * usually arrives when the client adds the partition. Otherwise it is requested here. */
#ifndef BROKER_PARTITIONS_TXN_GATE_H
#define BROKER_PARTITIONS_TXN_GATE_H

#include "broker/partitions/partition.h"

struct gate_question;
struct produce_part;

/* State for one batch or offset commit, in its owner's memory. */
struct txn_gate {
    struct slice id; /* transactional ID; NULL: not in a transaction */
    int64_t producer_id;
    int16_t epoch;
    bool joins;                     /* a quarantine, which adds itself to the transaction */
    int64_t number;                 /* the transaction's number, fixed once known; -1: unknown */
    struct gate_question *question; /* pending; NULL: none */
    int16_t error;                  /* the coordinator's response */
    void (*answered)(struct broker *b, struct txn_gate *g);
};

struct gate_result {
    /* Undecided: check again after `answered`, or when the partition reports CHANGED_HEAD. */
    bool must_wait;
    /* Otherwise 0 if the write may be stored now. On COORDINATOR_NOT_AVAILABLE, the client must
     * retry. Any other error is the reason for a rejection. */
    int16_t error;
};

struct gate_result gate_check(struct broker *b, struct partition *p, struct txn_gate *g);
void gate_leave(struct broker *b, struct txn_gate *g); /* call before the gate is freed */
/* The `answered` function for the gate of a produce_part. */
void gate_wake_part(struct broker *b, struct txn_gate *g);
/* Call when the part is permanently rejected. Its append waits until the transaction can no longer
 * commit. */
void gate_doom(struct broker *b, struct partition *p, struct produce_part *part);
void gate_hear(struct broker *b, const struct wire_txn_post *post); /* TXN_PERMIT */
void gate_tick(struct broker *b);
void gate_free_all(struct broker *b);

#endif
