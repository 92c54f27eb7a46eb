#include "broker/partitions/masks/redact_job.h"

#include "admit/mask.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/redrive/resolved.h"
#include "wire/batch_filter.h"

/* The first acquired range that ends at or after the offset; NULL if there is none. */
static const struct queue_acquired *acquired_from(const struct redact_item *item, int64_t offset)
{
    size_t low = 0, high = item->only_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (item->only[middle].last < offset)
            low = middle + 1;
        else
            high = middle;
    }
    return low < item->only_n ? &item->only[low] : NULL;
}

static void note_omitted(struct redact_item *item, struct redact_omission o)
{
    struct redact_omission *last = item->omitted_n ? &item->omitted[item->omitted_n - 1] : NULL;
    if (!item->only && !(o.is_withheld && item->masks))
        return;
    if (last && last->is_withheld == o.is_withheld && last->last + 1 == o.first) {
        last->last = o.last;
        return;
    }
    MEM_ROOM(item->omitted, item->omitted_n, item->omitted_cap, 4);
    item->omitted[item->omitted_n++] = o;
}

static void note_withheld(struct redact_item *item, int64_t offset, uint64_t records,
                          const char *why)
{
    if (item->withheld == 0) {
        item->withheld_offset = offset;
        item->withheld_why = why;
    }
    item->withheld += records;
}

static bool hides_resolved(const struct redact_item *item, int64_t first, int64_t last)
{
    return !item->keeps_resolved &&
           view_resolved_count(item->topic, item->partition, first, last + 1) > 0;
}

static bool is_left_out(void *arg, const struct record_identity *record)
{
    struct redact_item *item = arg;
    int64_t offset = record->offset;
    const struct queue_acquired *range = acquired_from(item, offset);
    if (offset < item->from || (item->only && (!range || offset < range->first)))
        return true;
    if (!hides_resolved(item, offset, offset) &&
        !erasures_contain(view_erased(item->topic, item->partition), record))
        return false;
    note_omitted(item, (struct redact_omission){offset, offset, false});
    return true;
}

static void on_withheld(void *arg, int64_t offset, enum mask_outcome why)
{
    note_withheld(arg, offset, 1, mask_outcome_text(why));
    note_omitted(arg, (struct redact_omission){offset, offset, true});
}

/* The batch is as it was written, so that neither a retry nor a repair can make it readable. */
static void withhold_batch(struct redact_item *item, const struct wire_batch *batch,
                           struct bytes *out)
{
    int64_t first = batch->base_offset;
    while (item->omitted_n > 0 && item->omitted[item->omitted_n - 1].first >= first)
        item->omitted_n--;
    if (item->omitted_n > 0 && item->omitted[item->omitted_n - 1].last >= first)
        item->omitted[item->omitted_n - 1].last = first - 1;
    note_withheld(item, batch->base_offset, (uint64_t)batch->records_count,
                  "is in a batch that cannot be decoded");
    note_omitted(item, (struct redact_omission){first, wire_batch_last_offset(batch), true});
    wire_batch_add_emptied(batch, out);
}

/* Returns false if the batch has been damaged since it was verified. */
static bool redact_batch(struct redact_job *job, struct admit_masking *m,
                         const struct wire_batch *batch, struct bytes *out)
{
    struct redact_item *item = m->arg;
    struct wire_batch result;
    struct err err;
    size_t before = out->n;
    if (!item->masks && !item->only &&
        !hides_resolved(item, batch->base_offset, wire_batch_last_offset(batch)) &&
        !erasures_overlap(view_erased(item->topic, item->partition), batch->base_offset,
                          wire_batch_last_offset(batch), batch->partition_leader_epoch)) {
        bytes_add_slice(out, batch->bytes);
        return true;
    }
    int code = admit_mask_batches(m, batch->bytes, job->scratch, out, &err);
    if (code && !wire_batch_crc_ok(batch))
        return false;
    if (code)
        withhold_batch(item, batch, out);
    if (item->only && wire_batch_parse(slice_from(bytes_slice(out), before), &result, NULL) == 0 &&
        result.records_count == 0)
        out->n = before;
    return true;
}

/* Takes one batch at least. *plain_bytes and *room are those of the whole job. */
static void redact_item(struct redact_job *job, struct redact_item *item, uint64_t *plain_bytes,
                        uint64_t *room)
{
    struct admit_masking m = {.view = job->view,
                              .topic = item->topic,
                              .partition = item->partition,
                              .origin = item->masks ? item->origin : NULL,
                              .blanks = item->blanks,
                              .is_erased = is_left_out,
                              .on_withheld = on_withheld,
                              .arg = item};
    struct slice rest = bytes_slice(&item->stored);
    struct bytes out = {0};
    struct wire_batch batch;
    bool is_full = false;
    item->next_offset = -1;
    while (!is_full && wire_batch_parse(rest, &batch, NULL) == 0) {
        bool is_repeated = batch.base_offset < item->next_offset;
        item->is_damaged = !is_repeated && !redact_batch(job, &m, &batch, &out);
        if (is_repeated || item->is_damaged)
            break;
        rest = slice_from(rest, batch.bytes.n);
        item->next_offset = m.rest_offset ? m.rest_offset : wire_batch_last_offset(&batch) + 1;
        is_full = m.rest_offset || out.n >= item->room || out.n >= *room ||
                  *plain_bytes + m.plain_bytes + out.n >= REDACT_PLAIN_BYTES;
    }
    *plain_bytes += m.plain_bytes + out.n;
    *room -= out.n < *room ? out.n : *room;
    if (item->next_offset >= 0)
        item->result = buf_from(out.p, out.n);
    bytes_free(&out);
    bytes_free(&item->stored);
}

void redact_job_run(struct work *work)
{
    struct redact_job *job = (struct redact_job *)work;
    uint64_t plain_bytes = 0, room = job->room > 0 ? job->room : 1;
    for (size_t i = 0; i < job->items_n && plain_bytes < REDACT_PLAIN_BYTES && room > 0; i++)
        redact_item(job, &job->item[i], &plain_bytes, &room);
}

void redact_job_free(struct work *work)
{
    struct redact_job *job = (struct redact_job *)work;
    for (size_t i = 0; i < job->items_n; i++) {
        struct redact_item *item = &job->item[i];
        bytes_free(&item->stored);
        buf_unref(item->result);
        mem_free(item->only);
        mem_free(item->omitted);
    }
    admit_scratch_free(job->scratch);
    view_unref(job->view);
    mem_free(job->item);
    mem_free(job);
}
