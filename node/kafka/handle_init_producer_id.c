/* InitProducerId (22). IDs are reserved in blocks from the catalogue, and each is issued once.
 * An idempotent producer that asks again gets a new ID, which is always safe. A transactional
 * producer gets the next epoch from its coordinator (KIP-360). */
#include "broker/catalogue_wait.h"
#include "broker/site.h"
#include "kafka/access/checks.h"
#include "kafka/handlers.h"
#include "kafka/transactions/transaction.h"

enum { IDS_LOW = BROKER_PRODUCER_IDS_BLOCK / 4, FENCED_FROM = 4 };

static void init_try(struct broker *b, struct request_row *row);

static void ids_answer(struct broker *b, struct request_row *row, int16_t error, int64_t id,
                       int16_t epoch)
{
    struct wire_init_producer_id_response resp = wire_init_producer_id_response_default;
    resp.error_code = error;
    resp.producer_id = error ? -1 : id;
    resp.producer_epoch = error ? -1 : epoch;
    row_answer(b, row, &resp);
}

/* Requests leave the queue roughly in arrival order, so the search is short. */
static void ids_unlink(struct broker *b, struct request_row *row)
{
    struct request_row *before = NULL, *at = b->sessions.ids_first;
    while (at && at != row) {
        before = at;
        at = at->wait_next;
    }
    if (!at) /* it is waiting for its coordinator instead */
        return;
    if (before)
        before->wait_next = row->wait_next;
    else
        b->sessions.ids_first = row->wait_next;
    if (b->sessions.ids_last == row)
        b->sessions.ids_last = before;
    row->wait_next = NULL;
}

static void ids_serve(struct broker *b)
{
    while (b->sessions.ids_first && txn_ids_left(&b->sessions.ids) > 0) {
        struct request_row *row = b->sessions.ids_first;
        b->sessions.ids_first = row->wait_next;
        if (!b->sessions.ids_first)
            b->sessions.ids_last = NULL;
        row->wait_next = NULL;
        init_try(b, row);
    }
}

static void ids_arrived(struct broker *b, struct request_row *none, uint32_t part,
                        const struct result *r);

static void ids_ask(struct broker *b)
{
    if (!txn_ids_ask(&b->sessions.ids, IDS_LOW))
        return;
    struct request *r = request_new(REQUEST_PRODUCER_IDS);
    r->producer_ids.count = BROKER_PRODUCER_IDS_BLOCK;
    if (!catalogue_ask(b, r, NULL, 0, ids_arrived))
        txn_ids_asked_in_vain(&b->sessions.ids);
}

static void ids_arrived(struct broker *b, struct request_row *none, uint32_t part,
                        const struct result *r)
{
    (void)none;
    (void)part;
    if (r->code == ERR_OK)
        txn_ids_add(&b->sessions.ids, r->first_producer_id, BROKER_PRODUCER_IDS_BLOCK);
    else
        txn_ids_asked_in_vain(&b->sessions.ids);
    ids_serve(b);
    if (b->sessions.ids_first && r->code == ERR_OK)
        ids_ask(b);
}

/* Returns false if the request was queued to wait for the next block. */
static bool ids_take(struct broker *b, struct request_row *row, int64_t *id)
{
    txn_ids_drop_below(&b->sessions.ids, b->view->producer_ids_from);
    bool has = txn_ids_left(&b->sessions.ids) > 0;
    if (has) {
        *id = txn_ids_take(&b->sessions.ids);
    } else {
        *(b->sessions.ids_last ? &b->sessions.ids_last->wait_next : &b->sessions.ids_first) = row;
        b->sessions.ids_last = row;
        row_set_deadline(b, row, BROKER_PRODUCER_IDS_WAIT_MS);
    }
    ids_ask(b);
    return has;
}

static void init_transactional(struct broker *b, struct request_row *row)
{
    const struct wire_init_producer_id_request *req = row->request;
    struct txn_init *init = row->work;
    struct coordinator *c;
    struct txn_call call;
    /* No producer has ID 0, but @platformatic/kafka sends 0 to mean "none". Taken literally,
     * each new instance would seem to repeat the previous one's request, get the same epoch, and
     * lose records as duplicates. */
    bool none = req->producer_id == 0;
    int16_t error = transaction_call(b, row, req->transactional_id, none ? -1 : req->producer_id,
                                     none ? (int16_t)-1 : req->producer_epoch, &c, &call);
    if (!error && (req->producer_id < 0) != (req->producer_epoch < 0))
        error = WIRE_E_INVALID_REQUEST;
    if (!error)
        error = txn_init(c->transactions, &call, init);
    if (error == TXN_NEEDS_ID) {
        if (!ids_take(b, row, &init->unused_id))
            return;
        error = txn_init(c->transactions, &call, init);
    }
    if (transaction_settled(b, row, c, FENCED_FROM, &error))
        ids_answer(b, row, error, init->producer_id, init->epoch);
}

static void init_try(struct broker *b, struct request_row *row)
{
    int64_t id;
    if (row->work)
        init_transactional(b, row);
    else if (!broker_accepts_writes(b))
        ids_answer(b, row, WIRE_E_COORDINATOR_LOAD_IN_PROGRESS, -1, -1);
    else if (ids_take(b, row, &id))
        ids_answer(b, row, 0, id, 0);
}

static void init_producer_id_begin(struct broker *b, struct request_row *row)
{
    const struct wire_init_producer_id_request *req = row->request;
    int16_t refused = 0;
    if (req->transactional_id.p) {
        struct txn_init *init = row->work = arena_zalloc(&row->arena, 1, sizeof *init);
        init->timeout_ms = req->transaction_timeout_ms;
        init->unused_id = -1;
    } else if (!access_only_hands_back(b, row) &&
               access_refused(b, row, ACCESS_WRITE, ACCESS_TOPIC, SLICE_NULL)) {
        /* Write permission on any topic implies idempotent write (KIP-679). */
        refused = access_cluster_refused(b, row, ACCESS_IDEMPOTENT_WRITE);
        if (refused)
            denied_tell(b, row, ACCESS_WRITE, ACCESS_TOPIC, SLICE_NULL);
    }
    if (refused)
        ids_answer(b, row, refused, -1, -1);
    else
        init_try(b, row);
}

/* The catalogue or the replicas are unavailable. All clients retry after this error (14). */
static void init_producer_id_expire(struct broker *b, struct request_row *row)
{
    ids_unlink(b, row);
    ids_answer(b, row, WIRE_E_COORDINATOR_LOAD_IN_PROGRESS, -1, -1);
}

static bool init_producer_id_abandon(struct broker *b, struct request_row *row)
{
    ids_unlink(b, row);
    return true;
}

const struct handler handler_init_producer_id = {
    .begin = init_producer_id_begin,
    .resume = init_try,
    .expire = init_producer_id_expire,
    .abandon = init_producer_id_abandon,
};
