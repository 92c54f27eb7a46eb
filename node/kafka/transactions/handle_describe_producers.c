/* DescribeProducers (61): the idempotent producers that a replica remembers, and their open
 * transactions. Followers also respond, as in Kafka. */
#include "broker/partitions/partition.h"
#include "kafka/access/checks.h"
#include "kafka/handlers.h"

typedef struct wire_describe_producers_response_partition told_partition;

struct listing {
    const struct broker *b;
    const struct partition *p;
    told_partition *out;
};

static void list_producer(void *arg, const struct txn_producer_fact *f)
{
    const struct listing *l = arg;
    struct txn_writer w = txn_outcomes_writer(l->p->outcomes, f->id);
    l->out->active_producers[l->out->active_producers_n++] =
        (struct wire_describe_producers_response_producer){
            .producer_id = f->id,
            .producer_epoch = w.last.epoch > f->epoch ? w.last.epoch : f->epoch,
            .last_sequence = w.last.epoch > f->epoch ? -1 : f->last_sequence,
            .last_timestamp = l->b->time_ms - (l->b->now_ms - f->last_ms),
            .coordinator_epoch = w.last.coordinator_epoch,
            .current_txn_start_offset = w.open_offset};
}

static void count_open(void *arg, int64_t producer_id)
{
    (void)producer_id;
    ++*(size_t *)arg;
}

/* Lists a producer whose sequence state has been evicted. Open transactions are never evicted. */
static void list_open(void *arg, int64_t producer_id)
{
    const struct listing *l = arg;
    if (txn_epoch(l->p->producers, producer_id, -1) < 0)
        list_producer(arg, &(struct txn_producer_fact){
                               .id = producer_id, .last_sequence = -1, .last_ms = l->b->now_ms});
}

static void describe_partition(const struct broker *b, struct request_row *row, struct topic_row *t,
                               told_partition *out)
{
    int32_t index = out->partition_index;
    const struct partition *p =
        t && index >= 0 && index < t->partitions_n ? t->partition[index] : NULL;
    if (!p) {
        partition_find(b, t, index, &out->error_code);
        return;
    }
    struct listing l = {b, p, out};
    size_t n = txn_producers_count(p->producers);
    if (p->outcomes)
        txn_outcomes_each_open(p->outcomes, count_open, &n);
    if (row->arena.used_bytes + n * sizeof *out->active_producers > BROKER_LISTED_BYTES) {
        out->error_code = WIRE_E_INVALID_REQUEST;
        out->error_message = SLICE_LIT("the response would be too large: request fewer partitions");
        return;
    }
    out->active_producers = arena_zalloc(&row->arena, n, sizeof *out->active_producers);
    txn_each_producer(p->producers, list_producer, &l);
    if (p->outcomes)
        txn_outcomes_each_open(p->outcomes, list_open, &l);
}

static void describe_producers_begin(struct broker *b, struct request_row *row)
{
    const struct wire_describe_producers_request *req = row->request;
    struct wire_describe_producers_response resp = wire_describe_producers_response_default;
    resp.topics_n = req->topics_n;
    resp.topics = arena_zalloc(&row->arena, (size_t)req->topics_n, sizeof *resp.topics);
    for (int32_t i = 0; i < req->topics_n; i++) {
        const struct wire_describe_producers_request_topic *in = &req->topics[i];
        struct wire_describe_producers_response_topic *o = &resp.topics[i];
        int16_t refused = access_refused(b, row, ACCESS_READ, ACCESS_TOPIC, in->name);
        denied_tell_read(b, row, refused, ACCESS_TOPIC, in->name);
        o->name = in->name;
        o->partitions_n = in->partition_indexes_n;
        o->partitions = arena_zalloc(&row->arena, (size_t)o->partitions_n, sizeof *o->partitions);
        for (int32_t k = 0; k < o->partitions_n; k++) {
            o->partitions[k].partition_index = in->partition_indexes[k];
            o->partitions[k].error_code = refused;
            if (!refused)
                describe_partition(b, row, topic_by_name(b, in->name), &o->partitions[k]);
        }
    }
    row_answer(b, row, &resp);
}

const struct handler handler_describe_producers = {
    .begin = describe_producers_begin,
};
