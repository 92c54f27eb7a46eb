/* EndTxn (26). Responds once the decision is on all in-sync replicas. Markers are written later. */
#include "kafka/handlers.h"
#include "kafka/transactions/transaction.h"

enum { FENCED_FROM = 2 };

static void end_answer(struct broker *b, struct request_row *row, int16_t error)
{
    row_answer(b, row, &(struct wire_end_txn_response){.error_code = error});
}

static void end_txn(struct broker *b, struct request_row *row)
{
    const struct wire_end_txn_request *req = row->request;
    struct coordinator *c;
    struct txn_call call;
    int16_t error = transaction_call(b, row, req->transactional_id, req->producer_id,
                                     req->producer_epoch, &c, &call);
    if (!error)
        error = txn_end(c->transactions, &call, req->committed);
    if (transaction_settled(b, row, c, FENCED_FROM, &error))
        end_answer(b, row, error);
}

static void end_txn_expire(struct broker *b, struct request_row *row)
{
    end_answer(b, row, WIRE_E_COORDINATOR_NOT_AVAILABLE);
}

const struct handler handler_end_txn = {
    .begin = end_txn,
    .resume = end_txn,
    .expire = end_txn_expire,
};
