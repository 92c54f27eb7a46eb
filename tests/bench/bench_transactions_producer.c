#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "bench_load.h"
#include "bench_transactions.h"
#include "wire/api.h"
#include "wire/error.h"

#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { TIMEOUT_MS = 60000, TRANSACTION_TIMEOUT_MS = 600000, KEY_TRANSACTION = 1 };
enum { TXN_VERSION = 3, INIT_VERSION = 4, PRODUCE_VERSION = 9 };
enum { IMPLICIT_PRODUCE_VERSION = 12, IMPLICIT_END_VERSION = 5 };
enum { END_NAME_AT = 16, END_TAIL_BYTES = 12 };               /* in its request */
enum { END_ERROR_AT = 9, END_ID_AT = 11, END_EPOCH_AT = 19 }; /* in its answer */

int links_make_batch(struct links *l, int32_t records, size_t size_bytes, struct err *err)
{
    struct wire_batch_builder bb;
    uint8_t *value = mem_zalloc(size_bytes, 1);
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    bb.attributes = WIRE_BATCH_TRANSACTIONAL;
    for (int32_t i = 0; i < records; i++)
        wire_batch_builder_add(&bb, (int64_t)time(NULL) * 1000, SLICE_NULL,
                               slice_of(value, size_bytes), NULL, 0);
    l->records = records;
    int rv = wire_batch_builder_finish(&bb, &l->batch, err);
    wire_batch_builder_free(&bb);
    mem_free(value);
    return rv;
}

void links_close(struct links *l)
{
    for (size_t i = 0; i < l->n; i++) {
        kafka_close(l->client[i]);
        l->client[i] = NULL;
    }
}

static size_t link_of(struct links *l, const char *server)
{
    for (size_t i = 0; i < l->n; i++) {
        if (strcmp(l->server[i], server) == 0)
            return i;
    }
    ASSERT(l->n < LINKS_MAX);
    snprintf(l->server[l->n], BENCH_SERVER_BYTES, "%s", server);
    return l->n++;
}

static int link_open(struct links *l, size_t link, struct err *err)
{
    uint64_t until = load_now_ns() + TIMEOUT_MS * 1000000ULL;
    while (!l->client[link]) {
        int rv = kafka_connect(&l->client[link], l->server[link], TIMEOUT_MS, err);
        if (rv == 0 || load_now_ns() > until)
            return rv;
        l->client[link] = NULL;
        usleep((useconds_t)l->wait_ms * 1000);
    }
    return 0;
}

static const void *call(struct links *l, size_t link, int16_t key, int16_t version,
                        const void *request, struct err *err)
{
    void *response = NULL;
    if (link_open(l, link, err) != 0 ||
        kafka_call(l->client[link], key, version, request, &response, err) != 0)
        return NULL;
    return response;
}

/* Each step returns Kafka's error, or -1 when *err says what became of the connection. */

static int step_find(struct links *l, struct producer *p, struct err *err)
{
    struct wire_find_coordinator_request req = wire_find_coordinator_request_default;
    char server[BENCH_SERVER_BYTES];
    req.key = slice_str(p->name);
    req.key_type = KEY_TRANSACTION;
    const struct wire_find_coordinator_response *r =
        call(l, link_of(l, l->bootstrap), WIRE_FIND_COORDINATOR, TXN_VERSION, &req, err);
    if (!r || r->error_code != 0)
        return r ? r->error_code : -1;
    snprintf(server, sizeof(server), "%.*s:%d", SLICE_FMT(r->host), r->port);
    p->coordinator = link_of(l, server);
    return 0;
}

static int step_init(struct links *l, struct producer *p, struct err *err)
{
    struct wire_init_producer_id_request req = {slice_str(p->name), TRANSACTION_TIMEOUT_MS, -1, -1};
    int error = step_find(l, p, err);
    if (error != 0)
        return error;
    const struct wire_init_producer_id_response *r =
        call(l, p->coordinator, WIRE_INIT_PRODUCER_ID, INIT_VERSION, &req, err);
    if (!r)
        return -1;
    p->id = r->producer_id;
    p->epoch = r->producer_epoch;
    return r->error_code;
}

static int step_add(struct links *l, struct producer *p, struct err *err)
{
    struct wire_add_partitions_to_txn_request_topic t = {
        .name = slice_str(l->topic), .partitions = &p->partition, .partitions_n = 1};
    struct wire_add_partitions_to_txn_request req = {.transactional_id = slice_str(p->name),
                                                     .producer_id = p->id,
                                                     .producer_epoch = p->epoch,
                                                     .topics = &t,
                                                     .topics_n = 1};
    const struct wire_add_partitions_to_txn_response *r =
        call(l, p->coordinator, WIRE_ADD_PARTITIONS_TO_TXN, TXN_VERSION, &req, err);
    return r ? r->results[0].results[0].error_code : -1;
}

static int step_produce(struct links *l, struct producer *p, struct err *err)
{
    struct wire_produce_request_partition part = {.index = p->partition,
                                                  .records = bytes_slice(&l->batch)};
    struct wire_produce_request_topic t = {
        .name = slice_str(l->topic), .partition_data = &part, .partition_data_n = 1};
    struct wire_produce_request req = wire_produce_request_default;
    req.transactional_id = slice_str(p->name);
    req.acks = -1;
    req.timeout_ms = TIMEOUT_MS;
    req.topic_data = &t;
    req.topic_data_n = 1;
    wire_batch_set_producer(l->batch.p, l->batch.n, p->id, p->epoch, p->sequence);
    const struct wire_produce_response *r =
        call(l, link_of(l, l->leaders + (size_t)p->partition * BENCH_SERVER_BYTES), WIRE_PRODUCE,
             l->implicit ? IMPLICIT_PRODUCE_VERSION : PRODUCE_VERSION, &req, err);
    if (!r)
        return -1;
    int error = r->responses[0].partition_responses[0].error_code;
    p->sequence += error == 0 ? l->records : 0;
    return error;
}

static int step_end(struct links *l, struct producer *p, struct err *err)
{
    struct wire_end_txn_request req = {slice_str(p->name), p->id, p->epoch, true};
    const struct wire_end_txn_response *r =
        call(l, p->coordinator, WIRE_END_TXN, TXN_VERSION, &req, err);
    return r ? r->error_code : -1;
}

/* By hand, because the wire room ends at version 3. The answer has the next id and epoch. */
static int step_end_implicit(struct links *l, struct producer *p, struct err *err)
{
    uint8_t frame[END_NAME_AT + PRODUCER_NAME_BYTES + END_TAIL_BYTES] = {0};
    struct slice name = slice_str(p->name), said;
    size_t n = END_NAME_AT + name.n + END_TAIL_BYTES;
    uint8_t *tail = frame + END_NAME_AT + name.n;
    be32_put(frame, (uint32_t)n - 4);
    be16_put(frame + 4, WIRE_END_TXN);
    be16_put(frame + 6, IMPLICIT_END_VERSION);
    frame[END_NAME_AT - 1] = (uint8_t)(name.n + 1);
    memcpy(frame + END_NAME_AT, name.p, name.n);
    be64_put(tail, (uint64_t)p->id);
    be16_put(tail + 8, (uint16_t)p->epoch);
    tail[10] = 1; /* commit */
    if (link_open(l, p->coordinator, err) != 0 ||
        kafka_write(l->client[p->coordinator], slice_of(frame, n), err) != 0 ||
        kafka_read_frame(l->client[p->coordinator], &said, err) != 0)
        return -1;
    ASSERT(said.n > END_EPOCH_AT + 2);
    int error = be16_get(said.p + END_ERROR_AT);
    if (error == 0) {
        p->id = (int64_t)be64_get(said.p + END_ID_AT);
        p->epoch = (int16_t)be16_get(said.p + END_EPOCH_AT);
        p->sequence = 0;
    }
    return error;
}

static bool passes(int error)
{
    return error == WIRE_E_CONCURRENT_TRANSACTIONS || error == WIRE_E_COORDINATOR_NOT_AVAILABLE ||
           error == WIRE_E_COORDINATOR_LOAD_IN_PROGRESS || error == WIRE_E_NOT_COORDINATOR ||
           error == WIRE_E_NOT_LEADER_OR_FOLLOWER || error == WIRE_E_NOT_ENOUGH_REPLICAS ||
           error == WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
}

static int repeat(int (*step)(struct links *, struct producer *, struct err *), const char *name,
                  struct links *l, struct producer *p, struct err *err)
{
    uint64_t until = load_now_ns() + TIMEOUT_MS * 1000000ULL;
    int error = step(l, p, err);
    for (; passes(error) && load_now_ns() < until; error = step(l, p, err)) {
        l->repeats++;
        usleep((useconds_t)l->wait_ms * 1000);
    }
    if (error > 0)
        return err_set(err, ERR_INVALID, "%s of %s answers %d", name, p->name, error);
    return error;
}

int producer_init(struct links *l, struct producer *p, struct err *err)
{
    return repeat(step_init, "InitProducerId", l, p, err);
}

int producer_write(struct links *l, struct producer *p, struct err *err)
{
    int rv = l->implicit ? 0 : repeat(step_add, "AddPartitionsToTxn", l, p, err);
    return rv != 0 ? rv : repeat(step_produce, "Produce", l, p, err);
}

int producer_commit(struct links *l, struct producer *p, struct err *err)
{
    return repeat(l->implicit ? step_end_implicit : step_end, "EndTxn", l, p, err);
}
