/* Common code for transaction request handlers. Each calls the coordinator in `begin`, and
 * repeats the call in `resume` until the result is not TXN_WAIT. */
#ifndef KAFKA_TRANSACTION_H
#define KAFKA_TRANSACTION_H

#include "broker/transactions.h"

/* Returns 0 if the client may write with this ID and the cluster supports transactions. */
int16_t transaction_refused(struct broker *b, const struct request_row *row, struct slice id);
/* Like transaction_refused, but also requires a local coordinator, and fills in *call for it. */
int16_t transaction_call(struct broker *b, struct request_row *row, struct slice id,
                         int64_t producer_id, int16_t epoch, struct coordinator **c,
                         struct txn_call *call);
/* Handles the coordinator's result. Returns false if the request must wait or its connection was
 * closed. Otherwise *error is the response code, translated for request versions before
 * `fenced_from` (KIP-588). */
bool transaction_settled(struct broker *b, struct request_row *row, struct coordinator *c,
                         int16_t fenced_from, int16_t *error);

#endif
