/* A transactional producer and a reader of committed records, request by request. */
#ifndef TEST_TRANSACTIONAL_H
#define TEST_TRANSACTIONAL_H

#include "governed.h"

#include "wire/error.h"

#define T "t"

struct app {
    struct world *w;
    uint64_t conn;
    const char *id;
    int64_t producer_id;
    int16_t epoch;
    int32_t sequence[4];
    const char *key; /* of its records; NULL: none */
};

static inline int16_t find(struct world *w, uint64_t conn, const char *id, struct slice *message)
{
    struct wire_find_coordinator_request req = wire_find_coordinator_request_default;
    req.key = slice_str(id);
    req.key_type = 1;
    const struct wire_find_coordinator_response *r =
        world_call(w, conn, WIRE_FIND_COORDINATOR, 3, &req);
    *message = r->error_message;
    return r->error_code;
}

/* again: with the id and epoch that it has (KIP-360). */
static inline int16_t init(struct app *p, int32_t timeout_ms, bool again)
{
    struct wire_init_producer_id_request req = {slice_str(p->id), timeout_ms,
                                                again ? p->producer_id : -1, again ? p->epoch : -1};
    const struct wire_init_producer_id_response *r =
        world_call(p->w, p->conn, WIRE_INIT_PRODUCER_ID, 4, &req);
    if (r->error_code == 0) {
        p->producer_id = r->producer_id;
        p->epoch = r->producer_epoch;
        memset(p->sequence, 0, sizeof p->sequence);
    }
    return r->error_code;
}

static inline struct app producer(struct world *w, const char *id)
{
    struct app p = {.w = w, .conn = world_connect(w), .id = id};
    struct slice message;
    assert_int_equal(find(w, p.conn, id, &message), 0);
    world_run_ms(w, 20);
    assert_int_equal(init(&p, 60000, false), 0);
    return p;
}

static inline int16_t add(struct app *p, const char *topic, int32_t partition)
{
    struct wire_add_partitions_to_txn_request_topic t = {
        .name = slice_str(topic), .partitions = &partition, .partitions_n = 1};
    struct wire_add_partitions_to_txn_request req = {.transactional_id = slice_str(p->id),
                                                     .producer_id = p->producer_id,
                                                     .producer_epoch = p->epoch,
                                                     .topics = &t,
                                                     .topics_n = 1};
    const struct wire_add_partitions_to_txn_response *r =
        world_call(p->w, p->conn, WIRE_ADD_PARTITIONS_TO_TXN, 3, &req);
    return r->results[0].results[0].error_code;
}

static inline int16_t put(struct app *p, const char *topic, int32_t partition, const char *value)
{
    struct wire_batch_builder bb;
    struct bytes batch = {0};
    wire_batch_builder_init(&bb, WIRE_CODEC_NONE);
    bb.attributes = WIRE_BATCH_TRANSACTIONAL;
    bb.producer_id = p->producer_id;
    bb.producer_epoch = p->epoch;
    bb.base_sequence = p->sequence[partition];
    wire_batch_builder_add(&bb, world_now_ms(p->w), p->key ? slice_str(p->key) : SLICE_NULL,
                           slice_str(value), NULL, 0);
    assert_int_equal(wire_batch_builder_finish(&bb, &batch, NULL), 0);
    struct wire_produce_request_partition part = {.index = partition,
                                                  .records = bytes_slice(&batch)};
    struct wire_produce_request_topic t = {
        .name = slice_str(topic), .partition_data = &part, .partition_data_n = 1};
    struct wire_produce_request req = wire_produce_request_default;
    req.transactional_id = slice_str(p->id);
    req.acks = -1;
    req.timeout_ms = 5000;
    req.topic_data = &t;
    req.topic_data_n = 1;
    int16_t error = client_outcome(world_call(p->w, p->conn, WIRE_PRODUCE, 9, &req)).error;
    p->sequence[partition] += !error;
    wire_batch_builder_free(&bb);
    bytes_free(&batch);
    return error;
}

static inline void write_to(struct app *p, int32_t partition, const char *value)
{
    assert_int_equal(add(p, T, partition), 0);
    assert_int_equal(put(p, T, partition, value), 0);
}

static inline int16_t end(struct app *p, bool commit)
{
    struct wire_end_txn_request req = {slice_str(p->id), p->producer_id, p->epoch, commit};
    const struct wire_end_txn_response *r = world_call(p->w, p->conn, WIRE_END_TXN, 3, &req);
    return r ? r->error_code : WIRE_E_NETWORK_EXCEPTION;
}

static inline int16_t commit_offset(struct app *p, int64_t offset, int32_t generation, bool added)
{
    struct wire_add_offsets_to_txn_request adds = {slice_str(p->id), p->producer_id, p->epoch,
                                                   SLICE_LIT("g")};
    if (added) {
        const struct wire_add_offsets_to_txn_response *r =
            world_call(p->w, p->conn, WIRE_ADD_OFFSETS_TO_TXN, 3, &adds);
        assert_int_equal(r->error_code, 0);
    }
    struct wire_txn_offset_commit_request_partition part = {.committed_offset = offset};
    struct wire_txn_offset_commit_request_topic t = {
        .name = SLICE_LIT(T), .partitions = &part, .partitions_n = 1};
    struct wire_txn_offset_commit_request req = wire_txn_offset_commit_request_default;
    req.transactional_id = adds.transactional_id;
    req.group_id = adds.group_id;
    req.producer_id = p->producer_id;
    req.producer_epoch = p->epoch;
    req.generation_id = generation;
    req.topics = &t;
    req.topics_n = 1;
    const struct wire_txn_offset_commit_response *r =
        world_call(p->w, p->conn, WIRE_TXN_OFFSET_COMMIT, 3, &req);
    return r->topics[0].partitions[0].error_code;
}

/* The offset, or its error negated. */
static inline int64_t offset(struct world *w, bool stable)
{
    struct wire_offset_fetch_request_topic t = {
        .name = SLICE_LIT(T), .partition_indexes = &(int32_t){0}, .partition_indexes_n = 1};
    struct wire_offset_fetch_request req = wire_offset_fetch_request_default;
    req.group_id = SLICE_LIT("g");
    req.topics = &t;
    req.topics_n = 1;
    req.require_stable = stable;
    const struct wire_offset_fetch_response *r =
        world_call(w, world_connect(w), WIRE_OFFSET_FETCH, 7, &req);
    const struct wire_offset_fetch_response_partition *p = &r->topics[0].partitions[0];
    if (p->error_code == WIRE_E_UNSTABLE_OFFSET_COMMIT) /* makes librdkafka ask again */
        assert_int_equal(p->committed_offset, -1000);
    return p->error_code ? -p->error_code : p->committed_offset;
}

/* As Kafka's consumers decide it: a producer's batches are left out from the first offset of an
 * aborted transaction to its marker. */
static inline int64_t take_committed(const struct wire_fetch_response_partition *p,
                                     struct bytes *text)
{
    int64_t aborting[8], next = -1;
    size_t n = 0;
    int32_t told = 0;
    struct wire_batch b;
    for (struct slice rest = p->records; wire_batch_parse(rest, &b, NULL) == 0;
         rest = slice_of(rest.p + b.bytes.n, rest.n - b.bytes.n)) {
        struct wire_record_iter it;
        struct wire_record r;
        size_t at = 0;
        next = wire_batch_last_offset(&b) + 1;
        for (;
             told < p->aborted_transactions_n && p->aborted_transactions[told].first_offset < next;
             told++)
            aborting[n++] = p->aborted_transactions[told].producer_id;
        while (at < n && aborting[at] != b.producer_id)
            at++;
        bool control = b.attributes & WIRE_BATCH_CONTROL, aborted = at < n;
        if (control && aborted)
            aborting[at] = aborting[--n];
        if (control || (aborted && b.attributes & WIRE_BATCH_TRANSACTIONAL))
            continue;
        wire_record_iter_init(&it, b.records, &b, false);
        while (wire_record_next(&it, &r, NULL) == 1)
            bytes_add_slice(text, r.value);
    }
    return next;
}

/* The values that a reader of committed records sees, one after the other. */
static inline const char *seen(struct world *w, const char *topic, int32_t partition)
{
    struct wire_fetch_request_partition part = wire_fetch_request_partition_default;
    struct wire_fetch_request_topic t = {
        .topic = slice_str(topic), .partitions = &part, .partitions_n = 1};
    struct wire_fetch_request req = wire_fetch_request_default;
    struct bytes text = {0};
    uint64_t conn = world_connect(w);
    part.partition = partition;
    part.partition_max_bytes = 1000;
    req.isolation_level = 1;
    req.topics = &t;
    req.topics_n = 1;
    world_run_ms(w, 20); /* markers follow the answer */
    for (int i = 0; i < 10000 && part.fetch_offset >= 0; i++) {
        const struct wire_fetch_response *r = world_call(w, conn, WIRE_FETCH, 11, &req);
        assert_int_equal(r->responses[0].partitions[0].error_code, 0);
        part.fetch_offset = take_committed(&r->responses[0].partitions[0], &text);
    }
    const char *all = arena_strdup(world_arena(w), slice_str(bytes_cstr(&text)));
    bytes_free(&text);
    return all;
}

static inline struct world *open_world(uint64_t seed)
{
    struct world *w = world_new(
        &(struct world_options){.seed = seed, .governance_off = true, .groups_partitions = 2});
    client_create_topic(w, world_connect(w), T, 3);
    return w;
}

static inline void restart(struct app *p)
{
    world_crash(p->w);
    world_start(p->w, NULL);
    world_run_ms(p->w, 50);
    p->conn = world_connect(p->w);
}

#endif
