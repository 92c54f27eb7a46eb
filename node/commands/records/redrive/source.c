/* Reads and deletes the records of a quarantine or a dead-letter topic. */
#include "commands/records/redrive/state.h"

enum { DELETE_VERSION = 2, TIMEOUT_MS = 30000 };

bool redrive_write_again(struct redrive *r, int *rc, int64_t *since_ms, struct err *err)
{
    if (*rc == ERR_UNAVAILABLE && !r->is_dry_run && kafka_has_other_primary(&r->k))
        *rc = err_set(err, ERR_CONFLICT,
                      "this site is no longer the primary: run the same command at the other site "
                      "to resume");
    return kafka_again(&r->k, *rc, since_ms);
}

int redrive_delete_before(struct redrive *r, int32_t partition, int64_t offset, struct err *err)
{
    struct wire_delete_records_request_partition p = wire_delete_records_request_partition_default;
    struct wire_delete_records_request_topic t = wire_delete_records_request_topic_default;
    struct wire_delete_records_request req = wire_delete_records_request_default;
    const struct wire_delete_records_response *got;
    void *response = NULL;
    int64_t since_ms = 0;
    int32_t node;
    int rc;
    p.partition_index = partition;
    p.offset = offset;
    t.name = slice_str(r->source);
    t.partitions = &p;
    t.partitions_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    req.timeout_ms = TIMEOUT_MS;
    do {
        rc = kafka_leader(&r->k, t.name, partition, &node, err);
        if (rc == 0)
            rc = kafka_call(&r->k, node, WIRE_DELETE_RECORDS, DELETE_VERSION, &req, &response, err);
        got = response;
        if (rc == 0 && (got->topics_n != 1 || got->topics[0].partitions_n != 1))
            rc = err_set(err, ERR_CORRUPT, "node %d sent an unexpected response", node);
        if (rc == 0)
            rc = kafka_error_of("delete", got->topics[0].partitions[0].error_code, "topic", t.name,
                                partition, err);
    } while (redrive_write_again(r, &rc, &since_ms, err));
    return rc;
}

/* A copy of one Fetch's result, because the next request invalidates the response. */
struct fetched {
    struct bytes records;
    struct records_aborted aborted;
};

static int visit_batches(struct redrive *r, int32_t partition, struct fetched *f, int64_t *next,
                         int64_t end, redrive_visit visit, bool *waits, struct err *err)
{
    struct slice records = bytes_slice(&f->records);
    struct wire_batch b;
    while (records.n > 0 && *next < end && !redrive_is_stopped(r)) {
        int rc = wire_batch_parse(records, &b, err);
        if (rc != 0)
            return rc;
        bool has_records = !records_are_void(&f->aborted, &b) && b.records_count > 0;
        int64_t batch_end = wire_batch_last_offset(&b) + 1;
        rc = visit(r, partition, has_records ? &b : NULL, *next, batch_end, waits, err);
        if (rc != 0 || *waits)
            return rc;
        *next = batch_end;
        records = slice_from(records, b.bytes.n);
        progress_step(&r->progress, r->seen, r->total);
    }
    return 0;
}

/* Another redrive may have moved the records at *next. Returns whether *next has advanced. */
static bool skip_deleted(struct redrive *r, int32_t partition, int64_t *next)
{
    struct err ignored = {0};
    int64_t start = 0, end = 0;
    if (kafka_offsets(&r->k, slice_str(r->source), partition, &start, &end, &ignored) != 0 ||
        start <= *next)
        return false;
    *next = start;
    return true;
}

int redrive_read(struct redrive *r, int32_t partition, int64_t *next, int64_t end,
                 redrive_visit visit, struct err *err)
{
    int rc = 0;
    bool waits = false;
    while (rc == 0 && !waits && *next < end && !redrive_is_stopped(r)) {
        const struct wire_fetch_response_partition *got = NULL;
        struct fetched f = {0};
        int64_t since_ms = 0;
        do
            rc = records_fetch_committed(&r->k, slice_str(r->source), partition, *next, &got, err);
        while (kafka_again(&r->k, rc, &since_ms));
        if (rc != 0 && skip_deleted(r, partition, next)) {
            rc = 0;
            continue;
        }
        waits = rc == 0 && records_are_undecided(got, *next);
        if (rc != 0 || waits)
            break;
        bytes_add_slice(&f.records, got->records);
        records_aborted_take(&f.aborted, got);
        rc = visit_batches(r, partition, &f, next, end, visit, &waits, err);
        bytes_free(&f.records);
        records_aborted_free(&f.aborted);
    }
    if (rc == 0 && waits)
        r->undecided += (uint64_t)(end - *next);
    return rc;
}
