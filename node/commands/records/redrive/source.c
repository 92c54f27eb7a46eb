/* Reads and deletes the records of a quarantine or a dead-letter topic. */
#include "commands/records/redrive/state.h"

bool redrive_write_again(struct redrive *r, int *rc, int64_t *since_ms, struct err *err)
{
    if (*rc == ERR_UNAVAILABLE && !r->is_dry_run && kafka_has_other_primary(&r->k))
        *rc = err_set(err, ERR_CONFLICT,
                      "this site is no longer the primary: run the same command at the other site "
                      "to resume");
    return kafka_again(&r->k, *rc, since_ms);
}

int redrive_source_offsets(struct redrive *r, int32_t partition, int64_t *start, int64_t *end,
                           struct err *err)
{
    int64_t since_ms = 0;
    int rc;
    do
        rc = kafka_offsets(&r->k, slice_str(r->source), partition, start, end, err);
    while (kafka_again(&r->k, rc, &since_ms));
    return rc;
}

int redrive_delete_before(struct redrive *r, int64_t offset, struct err *err)
{
    int64_t since_ms = 0;
    int rc;
    do
        rc = records_delete(&r->k, slice_str(r->source), r->partition.index, offset, err);
    while (redrive_write_again(r, &rc, &since_ms, err));
    if (rc == 0 && offset > r->partition.start)
        r->partition.start = offset;
    return rc;
}

/* A copy of one Fetch's result, because the next request invalidates the response. */
struct fetched {
    struct bytes records;
    struct records_aborted aborted;
};

static int visit_batches(struct redrive *r, struct fetched *f, int64_t *next, int64_t end,
                         redrive_visit visit, void *arg, bool *waits, struct err *err)
{
    struct slice records = bytes_slice(&f->records);
    struct wire_batch b;
    while (records.n > 0 && *next < end && !redrive_is_stopped(r)) {
        int rc = wire_batch_parse(records, &b, err);
        if (rc != 0)
            return rc;
        bool has_records = !records_are_void(&f->aborted, &b) && b.records_count > 0;
        int64_t batch_end = wire_batch_last_offset(&b) + 1;
        rc = visit(arg, has_records ? &b : NULL, *next, batch_end, waits, err);
        if (rc != 0 || *waits)
            return rc;
        *next = batch_end;
        records = slice_from(records, b.bytes.n);
        progress_step(&r->progress, r->counts.seen + r->counts.unselected, r->total);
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

int redrive_read(struct redrive *r, int64_t *next, int64_t end, redrive_visit visit, void *arg,
                 struct err *err)
{
    const int32_t partition = r->partition.index;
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
        rc = visit_batches(r, &f, next, end, visit, arg, &waits, err);
        bytes_free(&f.records);
        records_aborted_free(&f.aborted);
    }
    if (rc == 0 && waits)
        r->counts.undecided += (uint64_t)(end - *next);
    return rc;
}
