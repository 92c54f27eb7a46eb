/* Tells which batches of a Fetch response a reader of committed records must skip. */
#ifndef WIRE_ABORTED_H
#define WIRE_ABORTED_H

#include "wire/batch.h"
#include "wire/message.h"

/* The aborted transactions, each kept until its marker has been passed. Initialize to zero. */
struct records_aborted {
    struct wire_fetch_response_aborted_transaction *item; /* owned */
    int32_t n;
};
void records_aborted_take(struct records_aborted *a,
                          const struct wire_fetch_response_partition *got);
/* Is the batch a marker or part of an aborted transaction? Call it for each batch, in order. */
bool records_are_void(struct records_aborted *a, const struct wire_batch *b);
void records_aborted_free(struct records_aborted *a);

#endif
