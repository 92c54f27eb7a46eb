#include "commands/client/records.h"

enum {
    FETCH_VERSION = 12,
    PRODUCE_VERSION = 9,
    FETCH_WAIT_MS = 500,
    APPEND_TIMEOUT_MS = 30000,
};

int records_error(const struct wire_fetch_response_partition *got, struct slice topic,
                  struct err *err)
{
    if (got->error_code != 0 && got->lacks_clearance)
        return err_set(err, ERR_DENIED,
                       "%.*s has masked personal data, and this needs its real records: you need a "
                       "Grant with personal: true for the topic, or the admin token",
                       SLICE_FMT(topic));
    return kafka_error_of("read", got->error_code, "topic", topic, got->partition_index, err);
}

static int fetch(struct kafka *k, struct slice topic, int32_t partition, int64_t offset,
                 bool committed, int32_t max_bytes,
                 const struct wire_fetch_response_partition **got, struct err *err)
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
    p.partition_max_bytes = max_bytes;
    t.topic = topic;
    t.partitions = &p;
    t.partitions_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    req.max_wait_ms = FETCH_WAIT_MS;
    req.min_bytes = 1;
    req.isolation_level = (int8_t)committed;
    req.max_bytes = max_bytes;
    req.needs_real = !k->accepts_masked;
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
    return records_error(*got, topic, err);
}

int records_fetch(struct kafka *k, struct slice topic, int32_t partition, int64_t offset,
                  struct slice *records, struct err *err)
{
    const struct wire_fetch_response_partition *got = NULL;
    int rc = fetch(k, topic, partition, offset, false, RECORDS_FETCH_BYTES, &got, err);
    if (got != NULL)
        *records = got->records;
    if (rc == 0 && got != NULL && got->records.n == 0 && offset < got->last_stable_offset)
        return err_set(err, ERR_UNAVAILABLE, "%.*s/%d: offset %lld exists, but does not arrive",
                       SLICE_FMT(topic), partition, (long long)offset);
    return rc;
}

int records_fetch_committed(struct kafka *k, struct slice topic, int32_t partition, int64_t offset,
                            const struct wire_fetch_response_partition **got, struct err *err)
{
    return fetch(k, topic, partition, offset, true, RECORDS_FETCH_BYTES, got, err);
}

int records_fetch_up_to(struct kafka *k, struct slice topic, int32_t partition, int64_t offset,
                        int32_t max_bytes, const struct wire_fetch_response_partition **got,
                        struct err *err)
{
    return fetch(k, topic, partition, offset, false, max_bytes, got, err);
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

/* A node of release 0.2.0 takes the same write as a Produce. It recognizes a restore by itself. */
static int append_as_produce(struct kafka *k, int32_t node, const struct wire_append_request *req,
                             void **response, struct err *err)
{
    struct wire_produce_request_partition p = {.index = req->partition, .records = req->records};
    struct wire_produce_request_topic t = {
        .name = req->topic, .partition_data = &p, .partition_data_n = 1};
    struct wire_produce_request produce = wire_produce_request_default;
    produce.acks = -1;
    produce.timeout_ms = req->timeout_ms;
    produce.topic_data = &t;
    produce.topic_data_n = 1;
    if (req->purpose != WIRE_PURPOSE_RESTORE)
        produce.redrives = req->purpose == WIRE_PURPOSE_REDRIVE ? 1 : 2;
    int rc = kafka_call(k, node, WIRE_PRODUCE, PRODUCE_VERSION, &produce, response, err);
    if (rc != 0)
        return rc;
    const struct wire_produce_response *r = *response;
    if (r->responses_n != 1 || r->responses[0].partition_responses_n != 1)
        return err_set(err, ERR_CORRUPT, "node %d sent a response to a different request", node);
    const struct wire_produce_response_partition *o = r->responses[0].partition_responses;
    struct wire_append_response *out = *response = arena_alloc(&k->arena, sizeof *out);
    *out = (struct wire_append_response){.error_code = o->error_code,
                                         .error_message = o->error_message,
                                         .base_offset = o->base_offset,
                                         .record_errors = o->record_errors,
                                         .record_errors_n = o->record_errors_n,
                                         .repeats = o->repeats};
    return 0;
}

int records_append(struct kafka *k, enum wire_append_purpose purpose, struct slice topic,
                   int32_t partition, struct slice batches,
                   const struct wire_append_response **response, struct err *err)
{
    struct wire_append_request req = {.purpose = (int8_t)purpose,
                                      .timeout_ms = APPEND_TIMEOUT_MS,
                                      .topic = topic,
                                      .partition = partition,
                                      .records = batches};
    void *decoded = NULL;
    int32_t node;
    bool has_append = false;
    *response = NULL;
    int rc = kafka_leader(k, topic, partition, &node, err);
    if (rc == 0)
        rc = kafka_has_append(k, node, &has_append, err);
    if (rc == 0)
        rc = has_append ? kafka_call(k, node, WIRE_APPEND, WIRE_APPEND_VERSION, &req, &decoded, err)
                        : append_as_produce(k, node, &req, &decoded, err);
    if (rc != 0)
        return rc;
    const struct wire_append_response *r = *response = decoded;
    bool restores = purpose == WIRE_PURPOSE_RESTORE;
    rc =
        kafka_error_of(restores ? "write" : "alter", r->error_code, "topic", topic, partition, err);
    if ((rc != ERR_CONFLICT && rc != ERR_DENIED) || r->error_message.n == 0)
        return rc;
    return restores ? err_set(err, rc, "%.*s/%d: %.*s", SLICE_FMT(topic), partition,
                              SLICE_FMT(r->error_message))
                    : err_set(err, rc, "%.*s", SLICE_FMT(r->error_message));
}
