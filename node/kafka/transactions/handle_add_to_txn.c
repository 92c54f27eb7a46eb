/* AddPartitionsToTxn (24), AddOffsetsToTxn (25): register the partitions that a transaction will
 * write to. For offsets, that is the group's partition of __consumer_offsets. Either all
 * partitions are added or none. */
#include "broker/partitions/links/early_producers.h"
#include "kafka/access/checks.h"
#include "kafka/handlers.h"
#include "kafka/software.h"
#include "kafka/transactions/transaction.h"

enum { FENCED_FROM = 2 };

static struct txn_partition partition_of(const struct topic_row *t, int32_t index)
{
    struct txn_partition at = {.partition = index};
    memcpy(at.topic, t->id.bytes, sizeof at.topic);
    return at;
}

/* ---- partitions ---- */

struct add_work {
    struct txn_partition *partition;
    int16_t *error; /* per partition */
    size_t n;
    bool refused; /* some partition has an error */
};

static int16_t topic_refused(struct broker *b, const struct request_row *row, struct slice name,
                             struct topic_row *t)
{
    int16_t refused = access_refused(b, row, ACCESS_WRITE, ACCESS_TOPIC, name);
    if (refused)
        denied_tell(b, row, ACCESS_WRITE, ACCESS_TOPIC, name);
    if (refused || !t)
        return refused ? refused : WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
    /* The marker would take an offset of the link's source. All clients retry this error after a
     * pause, whereas CONCURRENT_TRANSACTIONS would make them try every 20 ms. */
    if (link_forbids_writes(t->view->link)) {
        if ((row->conn &&
             early_producer_waits(b, t, conn_principal(row->conn), row->header.client_id)) ||
            t->view->link->status.state == LINK_SEALED)
            return WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
        denied_tell_linked(b, row, name); /* the response has no message */
        return WIRE_E_POLICY_VIOLATION;
    }
    return t->view->internal ? WIRE_E_TOPIC_AUTHORIZATION_FAILED : 0;
}

static struct add_work *add_work(struct broker *b, struct request_row *row)
{
    const struct wire_add_partitions_to_txn_request *req = row->request;
    struct add_work *work = arena_zalloc(&row->arena, 1, sizeof *work);
    size_t n = 0;
    for (int32_t i = 0; i < req->topics_n; i++)
        n += (size_t)req->topics[i].partitions_n;
    work->partition = arena_zalloc(&row->arena, n, sizeof *work->partition);
    work->error = arena_zalloc(&row->arena, n, sizeof *work->error);
    for (int32_t i = 0; i < req->topics_n; i++) {
        const struct wire_add_partitions_to_txn_request_topic *in = &req->topics[i];
        struct topic_row *t = topic_by_name(b, in->name);
        int16_t refused = topic_refused(b, row, in->name, t);
        for (int32_t k = 0; k < in->partitions_n; k++, work->n++) {
            int32_t index = in->partitions[k];
            if (!refused && index >= 0 && index < t->view->partitions_n) {
                work->partition[work->n] = partition_of(t, index);
                continue;
            }
            work->error[work->n] = refused ? refused : WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
            work->refused = true;
        }
    }
    return work;
}

/* The error of the partitions that have none of their own, if another one has. librdkafka retries
 * for an unknown partition, such as one that this node has not learned of yet, but aborts the
 * transaction for OPERATION_NOT_ATTEMPTED. */
static int16_t not_attempted_error(const struct request_row *row)
{
    const struct add_work *work = row->work;
    for (size_t i = 0; i < work->n; i++)
        if (work->error[i] && work->error[i] != WIRE_E_UNKNOWN_TOPIC_OR_PARTITION)
            return WIRE_E_OPERATION_NOT_ATTEMPTED;
    return row->conn && software_is_librdkafka(row->conn) ? WIRE_E_COORDINATOR_LOAD_IN_PROGRESS
                                                          : WIRE_E_OPERATION_NOT_ATTEMPTED;
}

static void add_answer(struct broker *b, struct request_row *row, int16_t error)
{
    const struct wire_add_partitions_to_txn_request *req = row->request;
    const struct add_work *work = row->work;
    const int16_t *own = work->error;
    bool is_not_attempted = error == WIRE_E_OPERATION_NOT_ATTEMPTED;
    if (is_not_attempted)
        error = not_attempted_error(row);
    struct wire_add_partitions_to_txn_response resp = wire_add_partitions_to_txn_response_default;
    resp.results_n = req->topics_n;
    resp.results = arena_zalloc(&row->arena, (size_t)req->topics_n, sizeof *resp.results);
    for (int32_t i = 0; i < req->topics_n; i++) {
        struct wire_add_partitions_to_txn_response_topic *o = &resp.results[i];
        o->name = req->topics[i].name;
        o->results_n = req->topics[i].partitions_n;
        o->results = arena_zalloc(&row->arena, (size_t)o->results_n, sizeof *o->results);
        for (int32_t k = 0; k < o->results_n; k++, own++) {
            o->results[k].partition_index = req->topics[i].partitions[k];
            o->results[k].error_code = *own && is_not_attempted ? *own : error;
        }
    }
    row_answer(b, row, &resp);
}

static void add_partitions(struct broker *b, struct request_row *row)
{
    const struct wire_add_partitions_to_txn_request *req = row->request;
    const struct add_work *work = row->work = row->work ? row->work : add_work(b, row);
    struct coordinator *c;
    struct txn_call call;
    int16_t error = transaction_call(b, row, req->transactional_id, req->producer_id,
                                     req->producer_epoch, &c, &call);
    if (work->refused && !access_is_refusal(error))
        error = WIRE_E_OPERATION_NOT_ATTEMPTED;
    if (!error && work->n)
        error = txn_add(c->transactions, &call, work->partition, work->n);
    if (transaction_settled(b, row, c, FENCED_FROM, &error))
        add_answer(b, row, error);
}

static void add_partitions_expire(struct broker *b, struct request_row *row)
{
    add_answer(b, row, WIRE_E_COORDINATOR_NOT_AVAILABLE);
}

const struct handler handler_add_partitions_to_txn = {
    .begin = add_partitions,
    .resume = add_partitions,
    .expire = add_partitions_expire,
};

/* ---- offsets ---- */

static void offsets_answer(struct broker *b, struct request_row *row, int16_t error)
{
    row_answer(b, row, &(struct wire_add_offsets_to_txn_response){.error_code = error});
}

static void add_offsets(struct broker *b, struct request_row *row)
{
    const struct wire_add_offsets_to_txn_request *req = row->request;
    struct coordinator *c;
    struct txn_call call;
    int16_t error = transaction_call(b, row, req->transactional_id, req->producer_id,
                                     req->producer_epoch, &c, &call);
    int16_t refused = access_refused(b, row, ACCESS_READ, ACCESS_GROUP, req->group_id);
    if (refused && !access_is_refusal(error))
        error = refused;
    if (!error) {
        const struct topic_row *t = c->partition->topic;
        struct txn_partition at =
            partition_of(t, group_shard_of(req->group_id, t->view->partitions_n));
        error = txn_add(c->transactions, &call, &at, 1);
    }
    if (transaction_settled(b, row, c, FENCED_FROM, &error))
        offsets_answer(b, row, error);
}

static void add_offsets_expire(struct broker *b, struct request_row *row)
{
    offsets_answer(b, row, WIRE_E_COORDINATOR_NOT_AVAILABLE);
}

const struct handler handler_add_offsets_to_txn = {
    .begin = add_offsets,
    .resume = add_offsets,
    .expire = add_offsets_expire,
};
