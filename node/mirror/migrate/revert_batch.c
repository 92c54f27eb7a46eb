#include "mirror/migrate/revert_batch.h"

#include "base/minmax.h"
#include "mirror/limits.h"

static int add_records(struct revert_batch *b, const struct wire_batch *from, struct err *err)
{
    struct wire_record_iter it;
    struct wire_record r;
    struct bytes scratch = {0};
    int rc;
    (void)wire_record_iter_open(&it, from, MIRROR_RECORDS_MAX_BYTES, NULL, &scratch, err);
    while ((rc = wire_record_next(&it, &r, err)) == 1 && wire_record_offset(from, &r) < b->end) {
        if (wire_record_offset(from, &r) < b->next)
            continue;
        if (b->builder.records_count == 0)
            b->builder.codec = wire_batch_codec(from);
        else if ((b->is_full = b->builder.records.n + r.bytes.n > b->max_bytes))
            break;
        if (from->attributes & WIRE_BATCH_LOG_APPEND_TIME)
            r.timestamp_delta =
                (int64_t)((uint64_t)from->max_timestamp - (uint64_t)from->base_timestamp);
        wire_batch_builder_copy(&b->builder, from, &r, NULL, 0);
        b->next = wire_record_offset(from, &r) + 1;
    }
    bytes_free(&scratch);
    return rc == 1 ? 0 : rc;
}

int revert_batch_add(struct revert_batch *b, const struct wire_fetch_response_partition *got,
                     struct err *err)
{
    struct records_aborted aborted = {0};
    struct wire_batch batch;
    int rc = 0;
    records_aborted_take(&aborted, got);
    for (struct slice in = got->records; b->next < b->end && !wire_batch_parse(in, &batch, NULL);
         in = slice_from(in, batch.bytes.n)) {
        if (!records_are_void(&aborted, &batch))
            rc = add_records(b, &batch, err);
        if (rc || b->is_full)
            break;
        b->next = max_i64(b->next, min_i64(wire_batch_last_offset(&batch) + 1, b->end));
    }
    records_aborted_free(&aborted);
    return rc;
}
