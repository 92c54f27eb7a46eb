#include "broker/partitions/resent.h"

#include "broker/partitions/sequence.h"

/* A transaction is aborted before its epoch rises. The gateway raises its epoch only when it knows
 * what is stored. With acks=0, a client takes every batch for acknowledged. */
static bool may_renumber(const struct produce_part *part)
{
    return part->append->origin == APPEND_CLIENT && !part->append->lists_outcomes &&
           part->acks != 0 && part->batch.producer_id >= 0 &&
           !(part->batch.attributes & WIRE_BATCH_TRANSACTIONAL);
}

struct comparison {
    const struct wire_batch *batch;
    int64_t base_offset;
    bool is_equal;
};

/* The records include their keys, values, headers and times. */
static bool compare_stored(void *arg, int64_t base_offset, struct slice bytes)
{
    struct comparison *c = arg;
    const struct wire_batch *sent = c->batch;
    struct wire_batch stored;
    c->is_equal = base_offset == c->base_offset && wire_batch_parse(bytes, &stored, NULL) == 0 &&
                  stored.producer_id == sent->producer_id &&
                  stored.base_timestamp == sent->base_timestamp &&
                  stored.records_count == sent->records_count &&
                  wire_batch_codec(&stored) == wire_batch_codec(sent) &&
                  slice_eq(stored.records, sent->records);
    return false;
}

static bool is_stored_as(struct broker *b, struct partition *p, const struct wire_batch *batch,
                         struct txn_original original)
{
    struct comparison c = {.batch = batch, .base_offset = original.base_offset};
    if (original.records_n == wire_batch_offsets(batch) &&
        original.base_offset >= plog_start_offset(p->log))
        (void)plog_scan(b->store, p->log, original.base_offset, compare_stored, &c, NULL);
    return c.is_equal;
}

/* Returns -1 if the batch equals none. It also does if it equals several: that producer sends equal
 * batches, so this may be another one, and a duplicate is better than a loss. */
static int find_original(struct broker *b, struct partition *p, const struct wire_batch *batch,
                         const struct txn_originals *originals)
{
    int found = -1;
    for (int i = 0; i < originals->n; i++) {
        if (!is_stored_as(b, p, batch, originals->batch[i]))
            continue;
        if (found >= 0)
            return -1;
        found = i;
    }
    return found;
}

static void make_empty(const struct broker *b, const struct produce_part *part,
                       struct resent_copy *out)
{
    struct wire_batch_builder builder;
    struct bytes bytes = {0};
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    builder.producer_id = part->batch.producer_id;
    builder.producer_epoch = part->batch.producer_epoch;
    builder.base_sequence = part->batch.base_sequence;
    builder.base_timestamp = builder.max_timestamp = b->time_ms;
    for (int32_t i = 0; i < wire_batch_offsets(&part->batch); i++)
        wire_batch_builder_skip(&builder);
    int code = wire_batch_builder_finish(&builder, &bytes, NULL);
    ASSERT(code == 0);
    out->buf = buf_from(bytes.p, bytes.n);
    code = wire_batch_parse(buf_bytes(out->buf), &out->empty, NULL);
    ASSERT(code == 0);
    bytes_free(&bytes);
    wire_batch_builder_free(&builder);
}

enum resent_result resent_check(struct broker *b, const struct produce_part *part,
                                struct slice bytes, struct resent_copy *out)
{
    struct partition *p = part->partition;
    struct txn_originals *originals = &out->originals;
    struct wire_batch batch;
    if (!may_renumber(part) || (part->job && (part->job->place || part->job->dropped_n > 0)))
        return RESENT_NO;
    const struct txn_batch sent = sequence_batch(&part->batch);
    uint8_t first = txn_resend_find(p->producers, &sent, part->append->payer, originals);
    if (first == originals->n || wire_batch_parse(bytes, &batch, NULL) || batch.records_count == 0)
        return RESENT_NO;
    if (originals->batch[originals->n - 1].base_offset >= plog_stable_offset(p->log))
        return RESENT_WAIT;
    int found = find_original(b, p, &batch, originals);
    if (found < first)
        return RESENT_NO;
    out->index = (uint8_t)found;
    make_empty(b, part, out);
    return RESENT_COPY;
}

void resent_finish(struct broker *b, struct produce_part *part, struct resent_copy *copy)
{
    struct partition *p = part->partition;
    const struct txn_batch sent = sequence_batch(&part->batch);
    buf_unref(copy->buf);
    txn_resend_note_copy(p->producers, &sent, &copy->originals, copy->index, part->base_offset);
    p->topic->counters.duplicates++;
    part->base_offset = copy->originals.batch[copy->index].base_offset;
    produce_wait(b, part);
}
