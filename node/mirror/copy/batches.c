#include "mirror/copy/batches.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "mirror/limits.h"
#include "wire/removed_ids.h"

enum { AT_LENGTH = 8, AT_MAGIC = 16, EMPTY_BATCH_OFFSETS = 1 << 30 };

void batches_put_empty(int64_t from, int64_t end, int32_t leader_epoch, struct bytes *out)
{
    for (; from < end; from += EMPTY_BATCH_OFFSETS) {
        uint8_t empty[WIRE_BATCH_HEADER_BYTES];
        wire_batch_put_empty(empty, from, min_i64(end, from + EMPTY_BATCH_OFFSETS) - 1,
                             leader_epoch);
        bytes_add(out, empty, sizeof empty);
    }
}

static void fill_to(struct batches *b, int64_t end, struct bytes *out)
{
    batches_put_empty(b->next, end, -1, out);
    b->next = max_i64(b->next, end);
}

/* For a batch that begins below `next`, as after DeleteRecords at the source. */
static int add_tail(struct batches *b, const struct wire_batch *batch, struct bytes *out)
{
    struct wire_batch_builder builder;
    struct wire_record_iter it;
    struct wire_record r;
    struct bytes scratch = {0};
    size_t at = out->n;
    int rc;
    wire_batch_builder_init(&builder, wire_batch_codec(batch));
    builder.attributes = batch->attributes & WIRE_BATCH_LOG_APPEND_TIME;
    builder.times_given = true;
    builder.base_timestamp = batch->base_timestamp;
    builder.max_timestamp = batch->max_timestamp;
    (void)wire_record_iter_open(&it, batch, MIRROR_RECORDS_MAX_BYTES, NULL, &scratch, &b->err);
    while ((rc = wire_record_next(&it, &r, &b->err)) == 1) {
        if (wire_record_offset(batch, &r) < b->next)
            continue;
        builder.offsets = (int32_t)(wire_record_offset(batch, &r) - b->next);
        wire_batch_builder_copy(&builder, batch, &r, NULL, 0);
    }
    builder.offsets = (int32_t)(wire_batch_last_offset(batch) + 1 - b->next);
    b->records_n += (uint64_t)builder.records_count;
    if (rc == 0)
        rc = wire_batch_builder_finish(&builder, out, &b->err);
    if (rc == 0)
        wire_batch_set_base_offset(out->p + at, b->next);
    wire_batch_builder_free(&builder);
    bytes_free(&scratch);
    return rc;
}

static int add_batch(struct batches *b, const struct wire_batch *batch, struct bytes *out)
{
    int64_t end = wire_batch_last_offset(batch) + 1;
    bool has_ids = wire_removed_ids_count(batch) > 0 && batch->base_offset >= b->next;
    if (records_are_void(&b->aborted, batch) || (batch->records_count == 0 && !has_ids) ||
        end <= b->next) {
        fill_to(b, end, out);
        return 0;
    }
    if (batch->base_offset >= b->next) {
        fill_to(b, batch->base_offset, out);
        bytes_add_slice(out, batch->bytes);
        if (batch->producer_id >= 0)
            wire_batch_forget_producer(out->p + out->n - batch->bytes.n, batch->bytes.n);
        b->records_n += (uint64_t)batch->records_count;
    } else if (add_tail(b, batch, out)) {
        return ERR_INVALID;
    }
    b->next = end;
    return 0;
}

static struct batch_summary summarize(const struct wire_batch *batch)
{
    return (struct batch_summary){batch->base_offset, wire_batch_last_offset(batch) + 1,
                                  batch->max_timestamp,
                                  batch->records_count == wire_batch_offsets(batch)};
}

/* A copy ends where a batch of the source does. Only compaction may change a batch. */
static bool contradicts_copy(const struct batches *b, struct batch_summary got)
{
    if (got.base >= b->next || !got.is_whole || b->next <= b->first)
        return false;
    if (got.end != b->last.end || !b->last.is_whole)
        return got.end > b->next;
    return got.base != b->last.base || got.max_timestamp != b->last.max_timestamp;
}

static bool has_batch(struct slice in)
{
    return in.n > AT_MAGIC && be32_get(in.p + AT_LENGTH) <= in.n - WIRE_BATCH_PREFIX_BYTES;
}

static int check_offset(int64_t offset, struct err *err)
{
    return offset >= 0 && offset <= BATCHES_OFFSET_MAX
               ? 0
               : err_set(err, ERR_INVALID, "offset %lld is out of range", (long long)offset);
}

enum batches_result batches_convert(struct batches *b, struct bytes *out)
{
    struct wire_batch batch;
    b->records_n = 0;
    if (check_offset(b->first, &b->err))
        return BATCHES_INVALID;
    fill_to(b, b->first, out);
    for (; has_batch(b->input); b->input = slice_from(b->input, batch.bytes.n)) {
        if (b->input.p[AT_MAGIC] < 2)
            return BATCHES_OLD_FORMAT;
        if (wire_batch_parse(b->input, &batch, &b->err))
            return BATCHES_INVALID;
        if (out->n > 0 && out->n + batch.bytes.n > MIRROR_APPEND_BYTES)
            return BATCHES_MORE;
        if (wire_batch_check(&batch, &b->err) || check_offset(batch.base_offset, &b->err))
            return BATCHES_INVALID;
        struct batch_summary got = summarize(&batch);
        if (contradicts_copy(b, got))
            return BATCHES_DIVERGED;
        if (batch.partition_leader_epoch > b->max_epoch)
            return BATCHES_NEW_EPOCH;
        if (b->forbids_gaps && got.end > b->next && (got.base > b->next || !got.is_whole))
            return BATCHES_COMPACTED;
        if (add_batch(b, &batch, out))
            return BATCHES_INVALID;
        b->last = got;
    }
    return BATCHES_END;
}

int32_t batches_last_epoch(struct slice input)
{
    struct wire_batch batch;
    int32_t epoch = -1;
    for (; wire_batch_parse(input, &batch, NULL) == 0; input = slice_from(input, batch.bytes.n))
        epoch = (int32_t)max_i64(epoch, batch.partition_leader_epoch);
    return epoch;
}
