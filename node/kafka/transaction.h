/* What the handlers of a transaction's requests share. Each asks the coordinator in `begin`, and in
 * `resume` in the same way, until that does not say TXN_WAIT. */
#ifndef KAFKA_TRANSACTION_H
#define KAFKA_TRANSACTION_H

#include "broker/transactions.h"

/* 0: the client may write with this id, and the cluster has transactions. */
int16_t transaction_refused(struct broker *b, const struct request_row *row, struct slice id);
/* The same, and its coordinator is here: *call is for it. */
int16_t transaction_call(struct broker *b, struct request_row *row, struct slice id,
                         int64_t producer_id, int16_t epoch, struct coordinator **c,
                         struct txn_call *call);
/* After the call. False: the row waits, or its connection is closed. Else *error is the answer, as
 * clients before `fenced_from` know it (KIP-588). */
bool transaction_settled(struct broker *b, struct request_row *row, struct coordinator *c,
                         int16_t fenced_from, int16_t *error);

#endif
