/* The broker takes batches at their offsets from an operator while a backup is being restored
 * (node/broker/restore.c). */
#include "backup/load.h"

#include "base/codec.h"
#include "wire/batch.h"

enum { SEND_BYTES = 4 << 20, TIMEOUT_MS = 30000 };

struct place_in {
    struct slice topic;
    int32_t partition;
};

static int produce_surely(struct load *l, const struct place_in *at, struct slice records,
                          struct err *err)
{
    int64_t since_ms = 0;
    int rc;
    do
        rc = records_produce(&l->k, at->topic, at->partition, records, NULL, err);
    while (kafka_again(&l->k, rc, &since_ms));
    return rc;
}

/* Sends the batches of a file from the offset `next` on, several at a time. Producers' numbers
 * belong to the old cluster: the new one gives the same ones to others. */
static int send_batches(struct load *l, const struct place_in *at, int64_t next, struct err *err)
{
    uint8_t *run = l->data.p, *p = run, *end = run + l->data.n;
    int rc = 0;
    while (p < end && rc == 0) {
        struct wire_batch b;
        rc = wire_batch_parse(slice_of(p, (size_t)(end - p)), &b, err);
        if (rc != 0)
            break;
        uint8_t *after = p + b.bytes.n;
        if (wire_batch_last_offset(&b) < next) { /* it is there */
            run = p = after;
            continue;
        }
        if (b.producer_id >= 0)
            wire_batch_forget_producer(p, b.bytes.n);
        if (p > run && after - run > SEND_BYTES) {
            rc = produce_surely(l, at, slice_of(run, (size_t)(p - run)), err);
            run = p;
        }
        p = after;
        l->done += (uint64_t)b.records_count;
        l->sent += (uint64_t)b.records_count;
        progress_step(&l->progress, l->done, l->total);
    }
    return rc == 0 && p > run ? produce_surely(l, at, slice_of(run, (size_t)(p - run)), err) : rc;
}

/* A log that is empty and begins at `offset`: a record is put before that, and deleted. */
static int send_filler(struct load *l, const struct place_in *at, int64_t offset, struct err *err)
{
    struct wire_batch_builder bb;
    struct bytes batch = {0};
    wire_batch_builder_init(&bb, 0);
    wire_batch_builder_add(&bb, clock_now_ms(), SLICE_NULL, SLICE_NULL, NULL, 0);
    int rc = wire_batch_builder_finish(&bb, &batch, err);
    if (rc == 0) {
        wire_batch_set_base_offset(batch.p, offset - 1);
        rc = produce_surely(l, at, bytes_slice(&batch), err);
    }
    wire_batch_builder_free(&bb);
    bytes_free(&batch);
    return rc;
}

static int delete_before(struct kafka *k, const struct place_in *at, int64_t offset,
                         struct err *err)
{
    enum { VERSION = 1 };
    struct wire_delete_records_request_partition p = wire_delete_records_request_partition_default;
    struct wire_delete_records_request_topic t = wire_delete_records_request_topic_default;
    struct wire_delete_records_request req = wire_delete_records_request_default;
    void *response = NULL;
    int32_t node;
    int rc = kafka_leader(k, at->topic, at->partition, &node, err);
    p.partition_index = at->partition;
    p.offset = offset;
    t.name = at->topic;
    t.partitions = &p;
    t.partitions_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    req.timeout_ms = TIMEOUT_MS;
    if (rc == 0)
        rc = kafka_call(k, node, WIRE_DELETE_RECORDS, VERSION, &req, &response, err);
    const struct wire_delete_records_response *r = response;
    if (rc != 0 || r->topics_n != 1 || r->topics[0].partitions_n != 1)
        return rc != 0 ? rc : err_set(err, ERR_CORRUPT, "node %d answers another question", node);
    return kafka_error(r->topics[0].partitions[0].error_code, "topic", at->topic, at->partition,
                       err);
}

static int set_start(struct load *l, const struct place_in *at, int64_t start, struct err *err)
{
    int64_t since_ms = 0;
    int rc;
    do
        rc = delete_before(&l->k, at, start, err);
    while (kafka_again(&l->k, rc, &since_ms));
    return rc;
}

int load_partition(struct load *l, const struct manifest_topic *t, size_t number, struct err *err)
{
    const struct manifest_partition *p = &t->partition[number];
    struct place_in at = {slice_str(t->name), (int32_t)number};
    int64_t start = 0, end = 0, since_ms = 0;
    int rc;
    do
        rc = kafka_offsets(&l->k, at.topic, at.partition, &start, &end, err);
    while (kafka_again(&l->k, rc, &since_ms));
    int64_t first = p->chunks_n > 0 ? p->chunk[0].first : p->end - 1;
    for (size_t i = 0; i < p->chunks_n && rc == 0; i++) {
        const struct manifest_chunk *c = &p->chunk[i];
        if (c->end <= end) {
            l->done += (uint64_t)(c->end - c->first);
            continue;
        }
        bytes_clear(&l->data);
        rc = manifest_get(l->place, &c->file, &l->data, err);
        if (rc == 0)
            rc = send_batches(l, &at, end, err);
    }
    if (rc == 0 && p->chunks_n == 0 && p->end > 0 && end < p->end)
        rc = send_filler(l, &at, p->end, err);
    if (rc == 0 && p->start > first && p->start > start)
        rc = set_start(l, &at, p->start, err);
    return rc;
}
