#include "commands/client/records.h"

#include "base/check.h"

enum {
    FETCH_VERSION = 12,
    PRODUCE_VERSION = 9,
    DELETE_VERSION = 2,
    FETCH_WAIT_MS = 500,
    APPEND_TIMEOUT_MS = 30000,
};

int records_need_clearance(struct slice topic, struct err *err)
{
    return err_set(err, ERR_DENIED,
                   "%.*s has masked personal data, and this needs its real records: you need a "
                   "Grant with personal: true for the topic, or the admin token",
                   SLICE_FMT(topic));
}

int records_error(const struct wire_fetch_response_partition *got, struct slice topic,
                  struct err *err)
{
    if (got->error_code != 0 && got->lacks_clearance)
        return records_need_clearance(topic, err);
    return kafka_error_of("read", got->error_code, "topic", topic, got->partition_index, err);
}

int records_result(struct kafka *k, const struct wire_fetch_response_partition *got,
                   struct slice topic, int64_t offset, struct err *err)
{
    k->purged_offset = got->purged_offset;
    if (got->error_code == WIRE_E_OFFSET_OUT_OF_RANGE)
        return err_set(err, ERR_LIMIT, "offset %lld does not exist", (long long)offset);
    return records_error(got, topic, err);
}

static int match_response(const struct wire_fetch_response *r, int32_t node,
                          struct records_wanted *wanted, size_t n, struct err *err)
{
    size_t at = 0;
    for (int32_t i = 0; i < r->responses_n && r->error_code == 0; i++)
        for (int32_t j = 0; j < r->responses[i].partitions_n && at < n; j++)
            if (r->responses[i].partitions[j].partition_index == wanted[at].partition &&
                slice_eq(r->responses[i].topic, wanted[at].topic))
                wanted[at++].got = &r->responses[i].partitions[j];
    return at == n ? 0
                   : err_set(err, ERR_UNAVAILABLE, "node %d returns no records: %s", node,
                             wire_error_name(r->error_code));
}

int records_fetch_many(struct kafka *k, int32_t node, bool committed, struct records_wanted *wanted,
                       size_t n, struct err *err)
{
    ASSERT(n > 0 && n <= RECORDS_WANTED_MAX);
    struct wire_fetch_request_partition p[RECORDS_WANTED_MAX];
    struct wire_fetch_request_topic t[RECORDS_WANTED_MAX];
    struct wire_fetch_request req = wire_fetch_request_default;
    void *response;
    for (size_t i = 0; i < n; i++) {
        if (i == 0 || !slice_eq(wanted[i].topic, wanted[i - 1].topic)) {
            t[req.topics_n] = wire_fetch_request_topic_default;
            t[req.topics_n].topic = wanted[i].topic;
            t[req.topics_n++].partitions = &p[i];
        }
        p[i] = wire_fetch_request_partition_default;
        p[i].partition = wanted[i].partition;
        p[i].fetch_offset = wanted[i].offset;
        p[i].partition_max_bytes = wanted[i].max_bytes;
        p[i].as_uncleared = wanted[i].wants_blank;
        t[req.topics_n - 1].partitions_n++;
    }
    req.topics = t;
    req.max_wait_ms = FETCH_WAIT_MS;
    req.min_bytes = 1;
    req.isolation_level = (int8_t)committed;
    req.max_bytes = n == 1 ? wanted->max_bytes : RECORDS_FETCH_BYTES;
    req.needs_real = !k->accepts_masked && !wanted->wants_blank;
    int rc = kafka_call(k, node, WIRE_FETCH, FETCH_VERSION, &req, &response, err);
    k->throttle_ms = rc == 0 ? ((const struct wire_fetch_response *)response)->throttle_time_ms : 0;
    return rc != 0 ? rc : match_response(response, node, wanted, n, err);
}

static int fetch(struct kafka *k, struct slice topic, int32_t partition, int64_t offset,
                 bool committed, int32_t max_bytes,
                 const struct wire_fetch_response_partition **got, struct err *err)
{
    struct records_wanted one = {
        .topic = topic, .partition = partition, .max_bytes = max_bytes, .offset = offset};
    int32_t node;
    int rc = kafka_leader(k, topic, partition, &node, err);
    if (rc == 0)
        rc = records_fetch_many(k, node, committed, &one, 1, err);
    k->is_blank = one.wants_blank = rc == 0 && k->accepts_blank && one.got->lacks_clearance;
    if (one.wants_blank)
        rc = records_fetch_many(k, node, committed, &one, 1, err);
    if (rc != 0)
        return rc;
    *got = one.got;
    return records_result(k, one.got, topic, offset, err);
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

int records_produce(struct kafka *k, struct slice topic, int32_t partition, struct slice batch,
                    struct err *err)
{
    struct wire_produce_request_partition p = {.index = partition, .records = batch};
    struct wire_produce_request_topic t = {
        .name = topic, .partition_data = &p, .partition_data_n = 1};
    struct wire_produce_request req = wire_produce_request_default;
    void *decoded = NULL;
    int32_t node;
    req.acks = -1;
    req.timeout_ms = APPEND_TIMEOUT_MS;
    req.topic_data = &t;
    req.topic_data_n = 1;
    int rc = kafka_leader(k, topic, partition, &node, err);
    if (rc == 0)
        rc = kafka_call(k, node, WIRE_PRODUCE, PRODUCE_VERSION, &req, &decoded, err);
    if (rc != 0)
        return rc;
    const struct wire_produce_response *response = decoded;
    if (response->responses_n != 1 || response->responses[0].partition_responses_n != 1)
        return err_set(err, ERR_CORRUPT, "node %d sent a response to a different request", node);
    const struct wire_produce_response_partition *r = response->responses[0].partition_responses;
    rc = kafka_error_of("write", r->error_code, "topic", topic, partition, err);
    return rc == 0 || r->error_message.n == 0
               ? rc
               : err_set(err, rc, "%.*s", SLICE_FMT(r->error_message));
}

int records_append(struct kafka *k, enum wire_append_purpose purpose, struct slice topic,
                   int32_t partition, struct slice batches,
                   const struct wire_append_response **response, struct err *err)
{
    struct wire_append_request req = {
        .purpose = (int8_t)purpose, .topic = topic, .partition = partition, .records = batches};
    return records_append_request(k, req, response, err);
}

int records_append_request(struct kafka *k, struct wire_append_request req,
                           const struct wire_append_response **response, struct err *err)
{
    struct slice topic = req.topic;
    int32_t partition = req.partition;
    req.timeout_ms = APPEND_TIMEOUT_MS;
    void *decoded = NULL;
    int32_t node;
    *response = NULL;
    int rc = kafka_leader(k, topic, partition, &node, err);
    if (rc == 0)
        rc = kafka_call(k, node, WIRE_APPEND, WIRE_APPEND_VERSION, &req, &decoded, err);
    if (rc != 0)
        return rc;
    const struct wire_append_response *r = *response = decoded;
    bool restores = req.purpose == WIRE_PURPOSE_RESTORE;
    rc =
        kafka_error_of(restores ? "write" : "alter", r->error_code, "topic", topic, partition, err);
    if ((rc != ERR_CONFLICT && rc != ERR_DENIED) || r->error_message.n == 0)
        return rc;
    return restores ? err_set(err, rc, "%.*s/%d: %.*s", SLICE_FMT(topic), partition,
                              SLICE_FMT(r->error_message))
                    : err_set(err, rc, "%.*s", SLICE_FMT(r->error_message));
}

int records_delete(struct kafka *k, struct slice topic, int32_t partition, int64_t offset,
                   struct err *err)
{
    struct wire_delete_records_request_partition p = {.partition_index = partition,
                                                      .offset = offset};
    struct wire_delete_records_request_topic t = {
        .name = topic, .partitions = &p, .partitions_n = 1};
    const struct wire_delete_records_request req = {
        .topics = &t, .topics_n = 1, .timeout_ms = APPEND_TIMEOUT_MS};
    void *decoded = NULL;
    int32_t node;
    int rc = kafka_leader(k, topic, partition, &node, err);
    if (rc == 0)
        rc = kafka_call(k, node, WIRE_DELETE_RECORDS, DELETE_VERSION, &req, &decoded, err);
    if (rc != 0)
        return rc;
    const struct wire_delete_records_response *r = decoded;
    if (r->topics_n != 1 || r->topics[0].partitions_n != 1)
        return err_set(err, ERR_CORRUPT, "node %d sent a response to a different request", node);
    return kafka_error_of("delete", r->topics[0].partitions[0].error_code, "topic", topic,
                          partition, err);
}
