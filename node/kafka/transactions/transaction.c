#include "kafka/transactions/transaction.h"
#include "kafka/access/access.h"
#include "kafka/access/checks.h"
#include "txn/drain.h"

int16_t transaction_refused(struct broker *b, const struct request_row *row, struct slice id)
{
    int16_t refused = access_refused(b, row, ACCESS_WRITE, ACCESS_TRANSACTIONAL_ID, id);
    if (refused)
        denied_tell(b, row, ACCESS_WRITE, ACCESS_TRANSACTIONAL_ID, id);
    return refused ? refused : groups_id_valid(id, false) ? 0 : WIRE_E_INVALID_REQUEST;
}

/* While the site drains, a producer can only finish its transaction. */
static int16_t find_unless_draining(struct broker *b, const struct request_row *row,
                                    struct slice id, struct coordinator **c)
{
    int16_t error = transactions_find(b, id, c);
    if (error || site_accepts_writes(&b->view->site) || row->header.api_key == WIRE_END_TXN ||
        txn_is_open((*c)->transactions, id))
        return error;
    *c = NULL;
    return WIRE_E_COORDINATOR_LOAD_IN_PROGRESS;
}

int16_t transaction_call(struct broker *b, struct request_row *row, struct slice id,
                         int64_t producer_id, int16_t epoch, struct coordinator **c,
                         struct txn_call *call)
{
    int16_t error = transaction_refused(b, row, id);
    *c = NULL;
    *call = (struct txn_call){.request = row->id,
                              .connection = row->conn ? row->conn->order : 0,
                              .id = id,
                              .producer_id = producer_id,
                              .epoch = epoch,
                              .holder = row->conn ? row->conn->holder : NULL,
                              .now = txn_now(b)};
    return error ? error : find_unless_draining(b, row, id, c);
}

bool transaction_settled(struct broker *b, struct request_row *row, struct coordinator *c,
                         int16_t fenced_from, int16_t *error)
{
    if (c)
        coordinator_mark(b, c);
    if (*error == WIRE_E_PRODUCER_FENCED && row->header.api_version < fenced_from)
        *error = WIRE_E_INVALID_PRODUCER_EPOCH;
    if (*error == TXN_LATE && row->conn)
        conn_close(b, row->conn, "its request may belong to a transaction that has ended");
    if (*error == TXN_WAIT && !row->deadline.place)
        row_set_deadline(b, row, BROKER_TXN_WAIT_MS);
    return *error != TXN_WAIT && *error != TXN_LATE;
}
