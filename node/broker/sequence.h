/* Idempotent producers (KIP-98, KIP-360): sequence.c. */
#ifndef BROKER_SEQUENCE_H
#define BROKER_SEQUENCE_H

#include "broker/partition.h"

struct txn_batch sequence_batch(const struct wire_batch *batch);
/* Is it a duplicate, wherever it stands in the queue? *stored says of what. Only a question: what a
 * gap means is decided when it is the batch's turn. */
bool sequence_is_stored(const struct broker *b, struct partition *p, const struct wire_batch *batch,
                        struct txn_stored *stored);
/* When it is its turn. 0: next, or not idempotent. -1: a duplicate, *stored says of what. Else the
 * Kafka error. */
int16_t sequence_check(struct broker *b, struct partition *p, const struct wire_batch *batch,
                       struct txn_stored *stored, const char **message);
/* The same of a batch that comes back from the quarantine: there may be others between, and none
 * comes a second time. */
int16_t sequence_returned(struct broker *b, struct partition *p, const struct wire_batch *batch,
                          struct txn_stored *stored, const char **message);
void sequence_appended(struct broker *b, struct partition *p, const struct wire_batch *batch,
                       int64_t base_offset);
void sequence_tick(struct broker *b);
/* A batch of the partition is told to come again, with this error: those behind it are told the
 * same until it has come. */
void sequence_put_off(const struct broker *b, struct partition *p, const struct wire_batch *batch,
                      int16_t error); /* batch: NULL: none in particular */
/* A batch is refused for good: what follows is out of sequence (45). */
void sequence_refused(struct partition *p, const struct wire_batch *batch);
/* The same in a transaction: a later one may go on behind the batch's sequence numbers. */
void sequence_rejected_in_transaction(const struct broker *b, struct partition *p,
                                      const struct wire_batch *batch);
/* A batch was sent to this node for a partition that it does not lead (yet). */
void sequence_unled(struct broker *b);
/* This node begins to lead. */
void sequence_lead(const struct broker *b, struct partition *p);

#endif
