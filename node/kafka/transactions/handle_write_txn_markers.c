/* WriteTxnMarkers (27). From
 * an operator (kafka-transactions abort), it asks the coordinator to abort the whole
 * transaction, so that no part of it commits elsewhere. The marker is written to this partition
 * alone only if no coordinator has acted after a while. A marker without topics (writ
 * transaction abort) is for this node's coordinators, and its result is one partition of an
 * unnamed topic. */
#include "broker/coordinators/groups.h"
#include "broker/partitions/transactions/txn_markers.h"
#include "kafka/access/audit.h"
#include "kafka/handlers.h"
#include "kafka/transactions/transaction.h"

#include "base/log.h"

enum { LOOK_MS = 20, COORDINATOR_MS = 2000, GIVE_UP_MS = 10000 };

typedef struct wire_write_txn_markers_request_marker asked_marker;

/* One partition of one marker. */
struct item {
    const asked_marker *marker;
    struct slice topic;
    struct wire_write_txn_markers_response_partition *answer;
    int64_t first_offset; /* of the transaction; -1: the item is complete */
};

struct abort_work {
    struct wire_write_txn_markers_response resp;
    struct item *item;
    size_t n;
};

static struct partition *item_partition(const struct broker *b, const struct item *i)
{
    return partition_find(b, topic_by_name(b, i->topic), i->answer->partition_index,
                          &i->answer->error_code);
}

static void ask_to_abort(struct broker *b, const asked_marker *m)
{
    struct wire_txn_post post = wire_txn_post_default;
    post.kind = TXN_CANCEL;
    post.producer_id = m->producer_id;
    post.producer_epoch = m->producer_epoch;
    txn_out_post(&b->posts.out, &post);
}

static struct view_config number_value(struct request_row *row, const char *name, int64_t value)
{
    return (struct view_config){slice_str(name),
                                slice_str(arena_printf(&row->arena, "%lld", (long long)value))};
}

static void item_begin(struct broker *b, struct item *i, int16_t refused)
{
    const asked_marker *m = i->marker;
    i->first_offset = -1;
    i->answer->error_code = refused                 ? refused
                            : m->transaction_result ? WIRE_E_INVALID_TXN_STATE
                                                    : 0;
    const struct partition *p = i->answer->error_code ? NULL : item_partition(b, i);
    if (!p)
        return;
    i->first_offset = txn_outcomes_writer(p->outcomes, m->producer_id).open_offset;
    if (i->first_offset < 0)
        return;
    if (txn_epoch(p->producers, m->producer_id, m->producer_epoch) != m->producer_epoch) {
        i->answer->error_code = WIRE_E_INVALID_PRODUCER_EPOCH;
        i->first_offset = -1;
        return;
    }
    ask_to_abort(b, m);
    log_event(LOG_WARN, "transactions", "an operator aborts a transaction",
              LOG_S("topic", i->topic), LOG_I("partition", p->index),
              LOG_I("producer_id", m->producer_id), LOG_I("offset", i->first_offset));
}

/* Returns true when the item is complete. */
static bool item_look(struct broker *b, struct item *i, int64_t waited_ms)
{
    const asked_marker *m = i->marker;
    struct partition *p = item_partition(b, i);
    if (!p)
        return true;
    if (txn_outcomes_writer(p->outcomes, m->producer_id).open_offset != i->first_offset) {
        if (!p->outcomes ||
            !txn_aborted_has(txn_outcomes_aborted(p->outcomes), m->producer_id, i->first_offset)) {
            i->answer->error_code = WIRE_E_INVALID_TXN_STATE; /* it has committed meanwhile */
            return true;
        }
        if (p->high_watermark == plog_end_offset(p->log) || waited_ms >= COORDINATOR_MS + 1000 ||
            txn_outcomes_first_open(p->outcomes, NULL) > i->first_offset)
            return true;
    } else if (waited_ms >= COORDINATOR_MS) {
        markers_append(b, p,
                       &(struct txn_marker){.producer_id = m->producer_id,
                                            .epoch = m->producer_epoch,
                                            .coordinator_epoch = m->coordinator_epoch,
                                            .number = -1});
    }
    i->answer->error_code = waited_ms >= GIVE_UP_MS ? WIRE_E_REQUEST_TIMED_OUT : 0;
    return waited_ms >= GIVE_UP_MS;
}

static void audit_item(struct broker *b, struct request_row *row, const struct item *i)
{
    struct view_config value[] = {number_value(row, "producer_id", i->marker->producer_id),
                                  number_value(row, "partition", i->answer->partition_index),
                                  number_value(row, "start_offset", i->first_offset)};
    if (!i->answer->error_code)
        audit_done(b, row, REQUEST_TRANSACTION_ABORTED, "Topic", i->topic, value, 3);
}

static void abort_look(struct broker *b, struct request_row *row)
{
    struct abort_work *work = row->work;
    bool waits = false;
    for (struct item *i = work->item; i != work->item + work->n; i++) {
        if (i->first_offset >= 0 && item_look(b, i, b->now_ms - row->received_ms)) {
            audit_item(b, row, i);
            i->first_offset = -1;
        }
        waits |= i->first_offset >= 0;
    }
    if (waits)
        row_set_deadline(b, row, LOOK_MS);
    else
        row_answer(b, row, &work->resp);
}

struct search {
    const asked_marker *marker;
    struct slice id; /* NULL: not found */
};

static void match_ongoing(void *arg, const struct txn_fact *f)
{
    struct search *s = arg;
    if (f->producer_id == s->marker->producer_id && f->epoch == s->marker->producer_epoch &&
        strcmp(f->state, "Ongoing") == 0)
        s->id = f->id;
}

static int16_t abort_at_coordinator(struct broker *b, struct request_row *row,
                                    const asked_marker *m)
{
    struct search s = {.marker = m};
    for (const struct coordinator *c = b->coordinators.first; c; c = c->next)
        if (c->transactions)
            txn_each_active(c->transactions, match_ongoing, &s);
    if (!s.id.p) /* the client looks up the coordinator and the state again */
        return WIRE_E_NOT_COORDINATOR;
    struct view_config producer = number_value(row, "producer_id", m->producer_id);
    log_event(LOG_WARN, "transactions", "an operator aborts a transaction",
              LOG_S("transactional_id", s.id), LOG_I("producer_id", m->producer_id));
    audit_done(b, row, REQUEST_TRANSACTION_ABORTED, "TransactionalId", s.id, &producer, 1);
    ask_to_abort(b, m);
    return 0;
}

static void whole_begin(struct broker *b, struct request_row *row, const asked_marker *m,
                        struct wire_write_txn_markers_response_marker *o, int16_t refused)
{
    o->producer_id = m->producer_id;
    o->topics_n = 1;
    o->topics = arena_zalloc(&row->arena, 1, sizeof *o->topics);
    o->topics->partitions_n = 1;
    o->topics->partitions = arena_zalloc(&row->arena, 1, sizeof *o->topics->partitions);
    o->topics->partitions->error_code = refused                 ? refused
                                        : m->transaction_result ? WIRE_E_INVALID_TXN_STATE
                                                                : abort_at_coordinator(b, row, m);
}

static void marker_begin(struct broker *b, struct request_row *row, const asked_marker *m,
                         struct wire_write_txn_markers_response_marker *o, int16_t refused)
{
    struct abort_work *work = row->work;
    o->producer_id = m->producer_id;
    o->topics_n = m->topics_n;
    o->topics = arena_zalloc(&row->arena, (size_t)m->topics_n, sizeof *o->topics);
    for (int32_t i = 0; i < m->topics_n; i++) {
        struct wire_write_txn_markers_response_topic *t = &o->topics[i];
        t->name = m->topics[i].name;
        t->partitions_n = m->topics[i].partition_indexes_n;
        t->partitions = arena_zalloc(&row->arena, (size_t)t->partitions_n, sizeof *t->partitions);
        for (int32_t k = 0; k < t->partitions_n; k++) {
            struct item *item = &work->item[work->n++];
            t->partitions[k].partition_index = m->topics[i].partition_indexes[k];
            *item = (struct item){.marker = m, .topic = t->name, .answer = &t->partitions[k]};
            if (!refused && work->n == BROKER_TXN_ABORTS_MAX + 1)
                log_limit("broker", "partitions in a request to abort",
                          "the request has too many partitions",
                          LOG_I("most", BROKER_TXN_ABORTS_MAX));
            item_begin(b, item,
                       refused                           ? refused
                       : work->n > BROKER_TXN_ABORTS_MAX ? WIRE_E_INVALID_REQUEST
                                                         : 0);
        }
    }
}

static void markers_begin(struct broker *b, struct request_row *row)
{
    const struct wire_write_txn_markers_request *req = row->request;
    struct abort_work *work = row->work = arena_zalloc(&row->arena, 1, sizeof *work);
    int16_t refused = audit_cluster_refused(b, row);
    size_t n = 0;
    for (int32_t i = 0; i < req->markers_n; i++)
        for (int32_t k = 0; k < req->markers[i].topics_n; k++)
            n += (size_t)req->markers[i].topics[k].partition_indexes_n;
    work->item = arena_zalloc(&row->arena, n, sizeof *work->item);
    work->resp.markers_n = req->markers_n;
    work->resp.markers =
        arena_zalloc(&row->arena, (size_t)req->markers_n, sizeof *work->resp.markers);
    for (int32_t i = 0; i < req->markers_n; i++)
        if (req->markers_n == 1 && req->markers[i].topics_n == 0 && audit_by_admin_listener(row))
            whole_begin(b, row, &req->markers[i], &work->resp.markers[i], refused);
        else
            marker_begin(b, row, &req->markers[i], &work->resp.markers[i], refused);
    abort_look(b, row);
}

const struct handler handler_write_txn_markers = {
    .begin = markers_begin,
    .expire = abort_look,
};
