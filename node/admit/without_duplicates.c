/* Removes already stored records from a batch. A non-idempotent producer resends an
 * unacknowledged record in its next batch, together with new records. */
#include "admit/scratch.h"

#include "base/check.h"
#include "base/mem.h"

/* Shifts the base sequence so that the last one is unchanged and the producer's next batch
 * follows. */
static int32_t rest_sequence(const struct wire_batch *batch, int32_t left_out)
{
    return batch->producer_id < 0
               ? batch->base_sequence
               : (int32_t)(((int64_t)batch->base_sequence + left_out) & INT32_MAX);
}

static size_t rest_collect(struct admit_job *job, const struct wire_batch *batch,
                           struct slice records, struct wire_batch_builder *bb, int32_t *place)
{
    struct wire_record_iter it;
    struct wire_record record;
    size_t n = 0;
    wire_record_iter_init(&it, records, batch, true);
    while (wire_record_next(&it, &record, NULL) == 1) {
        if (job->stored[record.index])
            continue;
        if (job->seen)
            job->seen[n] = job->seen[record.index];
        place[n++] = admit_place(job, record.index);
        wire_batch_builder_copy(bb, batch, &record, NULL, 0);
    }
    return n;
}

int admit_leave_out(struct admit_job *job, struct admit_scratch *scratch, struct err *err)
{
    struct wire_batch batch;
    struct slice records;
    int code = wire_batch_parse(job->batch, &batch, err);
    if (!code)
        code = wire_batch_records(&batch, ADMIT_RECORDS_MAX_BYTES, scratch->codec,
                                  &scratch->records[0], &records, err);
    if (code)
        return code;
    struct wire_batch_builder bb;
    struct bytes out = {0};
    int32_t *place = mem_alloc((size_t)batch.records_count * sizeof *place);
    wire_batch_builder_init(&bb, wire_batch_codec(&batch));
    bb.attributes = (int16_t)(batch.attributes & ~WIRE_BATCH_CODEC_MASK);
    bb.producer_id = batch.producer_id;
    bb.producer_epoch = batch.producer_epoch;
    size_t n = rest_collect(job, &batch, records, &bb, place);
    ASSERT(n > 0 && n < (size_t)batch.records_count);
    bb.base_sequence = rest_sequence(&batch, batch.records_count - (int32_t)n);
    code = wire_batch_builder_finish(&bb, &out, err);
    wire_batch_builder_free(&bb);
    mem_free(job->stored);
    mem_free(job->repeats); /* recomputed for the remaining records */
    job->stored = job->repeats = NULL;
    if (code) {
        mem_free(place);
    } else {
        mem_free(job->place);
        job->place = place;
        buf_unref(job->buf);
        job->buf = buf_from(out.p, out.n);
        job->batch = buf_bytes(job->buf);
    }
    bytes_free(&out);
    return code;
}
