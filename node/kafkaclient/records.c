#include "kafkaclient/records.h"

enum {
    FETCH_VERSION = 12,
    PRODUCE_VERSION = 8,
    PRODUCER_VERSION = 4,
    FETCH_WAIT_MS = 500,
    PRODUCE_TIMEOUT_MS = 30000,
};

static int fetch(struct kafka *k, struct slice topic, int32_t partition, int64_t offset,
                 bool committed, const struct wire_fetch_response_partition **got, struct err *err)
{
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    struct wire_fetch_request_topic t = wire_fetch_request_topic_default;
    struct wire_fetch_request req = wire_fetch_request_default;
    void *response;
    int32_t node;
    int rc = kafka_leader(k, topic, partition, &node, err);
    if (rc != 0)
        return rc;
    p.partition = partition;
    p.fetch_offset = offset;
    p.partition_max_bytes = RECORDS_FETCH_BYTES;
    t.topic = topic;
    t.partitions = &p;
    t.partitions_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    req.max_wait_ms = FETCH_WAIT_MS;
    req.min_bytes = 1;
    req.isolation_level = (int8_t)committed;
    req.max_bytes = RECORDS_FETCH_BYTES;
    rc = kafka_call(k, node, WIRE_FETCH, FETCH_VERSION, &req, &response, err);
    const struct wire_fetch_response *r = rc == 0 ? response : NULL;
    if (rc != 0)
        return rc;
    if (r->error_code != 0 || r->responses_n != 1 || r->responses[0].partitions_n != 1)
        return err_set(err, ERR_UNAVAILABLE, "node %d returns no records: %s", node,
                       wire_error_name(r->error_code));
    *got = &r->responses[0].partitions[0];
    k->purged_offset = (*got)->purged_offset;
    if (r->responses[0].partitions[0].error_code == WIRE_E_OFFSET_OUT_OF_RANGE)
        return err_set(err, ERR_LIMIT, "offset %lld does not exist", (long long)offset);
    return kafka_error_of("read", r->responses[0].partitions[0].error_code, "topic", topic,
                          partition, err);
}

int records_fetch(struct kafka *k, struct slice topic, int32_t partition, int64_t offset,
                  struct slice *records, struct err *err)
{
    const struct wire_fetch_response_partition *got = NULL;
    int rc = fetch(k, topic, partition, offset, false, &got, err);
    if (got != NULL)
        *records = got->records;
    return rc;
}

int records_fetch_committed(struct kafka *k, struct slice topic, int32_t partition, int64_t offset,
                            const struct wire_fetch_response_partition **got, struct err *err)
{
    return fetch(k, topic, partition, offset, true, got, err);
}

bool records_are_undecided(const struct wire_fetch_response_partition *got, int64_t offset)
{
    return got->error_code == 0 && got->records.n == 0 && got->last_stable_offset >= 0 &&
           got->last_stable_offset <= offset && offset < got->high_watermark;
}

int records_offset_at(struct kafka *k, struct slice topic, int32_t partition, int64_t time_ms,
                      int64_t *offset, struct err *err)
{
    int64_t start;
    int rc = kafka_offset(k, topic, partition, time_ms < 0 ? 0 : time_ms, offset, err);
    return rc != 0 || *offset >= 0 ? rc : kafka_offsets(k, topic, partition, &start, offset, err);
}

int records_produce(struct kafka *k, struct slice topic, int32_t partition, struct slice batches,
                    const struct wire_produce_response_partition **answer, struct err *err)
{
    struct wire_produce_request_partition p = wire_produce_request_partition_default;
    struct wire_produce_request_topic t = wire_produce_request_topic_default;
    struct wire_produce_request req = wire_produce_request_default;
    void *response = NULL;
    int32_t node;
    int rc = kafka_leader(k, topic, partition, &node, err);
    p.index = partition;
    p.records = batches;
    t.name = topic;
    t.partition_data = &p;
    t.partition_data_n = 1;
    req.acks = -1;
    req.timeout_ms = PRODUCE_TIMEOUT_MS;
    req.topic_data = &t;
    req.topic_data_n = 1;
    if (answer != NULL)
        *answer = NULL;
    if (rc == 0)
        rc = kafka_call(k, node, WIRE_PRODUCE, PRODUCE_VERSION, &req, &response, err);
    const struct wire_produce_response *r = response;
    if (rc != 0)
        return rc;
    if (r->responses_n != 1 || r->responses[0].partition_responses_n != 1)
        return err_set(err, ERR_CORRUPT, "node %d sent a response to a different request", node);
    const struct wire_produce_response_partition *o = &r->responses[0].partition_responses[0];
    if (answer != NULL)
        *answer = o;
    rc = kafka_error_of("write", o->error_code, "topic", topic, partition, err);
    if (rc == ERR_CONFLICT && o->error_message.n > 0)
        return err_set(err, rc, "%.*s/%d: %.*s", SLICE_FMT(topic), partition,
                       SLICE_FMT(o->error_message));
    return rc;
}

int records_producer_id(struct kafka *k, int64_t *id, struct err *err)
{
    struct wire_init_producer_id_request req = wire_init_producer_id_request_default;
    void *response;
    req.transactional_id = SLICE_NULL;
    int rc = kafka_call_any(k, WIRE_INIT_PRODUCER_ID, PRODUCER_VERSION, &req, &response, err);
    if (rc != 0)
        return rc;
    const struct wire_init_producer_id_response *r = response;
    *id = r->producer_id;
    return kafka_error(r->error_code, "producer", SLICE_LIT("id"), -1, err);
}
