/* The memories of IDs and signatures hold only offsets and ignore transactions. Nothing needs
 * undoing on an abort or a restart, because the outcome is looked up when a repeat arrives. */
#include "broker/partitions/transactions/txn_outcome.h"
#include "broker/partitions/transactions/stable.h"

#include "base/codec.h"
#include "log/tail.h"

struct txn_outcome_asker txn_outcome_asker_of(const struct wire_batch *batch)
{
    bool in_one = batch->attributes & WIRE_BATCH_TRANSACTIONAL;
    return (struct txn_outcome_asker){.producer_id = in_one ? batch->producer_id : -1,
                                      .producer_epoch = batch->producer_epoch};
}

bool txn_outcome_read_header(struct broker *b, struct partition *p, int64_t offset,
                             struct wire_batch *out)
{
    struct plog_range range;
    uint8_t h[WIRE_BATCH_HEADER_BYTES];
    if (plog_read(b->store, p->log, offset, 1, INT64_MAX, &range, NULL) || range.size_bytes == 0 ||
        (!range.verified && plog_verify(b->store, p->log, &range, NULL)) ||
        !store_range_read(b->store, &range, range.position, h, sizeof h))
        return false;
    be32_put(h + 8, WIRE_BATCH_HEADER_BYTES - WIRE_BATCH_PREFIX_BYTES); /* parse the header only */
    if (wire_batch_parse(slice_of(h, sizeof h), out, NULL))
        return false;
    out->bytes = out->records = SLICE_NULL;
    return true;
}

static enum txn_outcome txn_outcome_of_batch(const struct partition *p,
                                             const struct wire_batch *batch,
                                             const struct txn_outcome_asker *asker)
{
    if (!(batch->attributes & WIRE_BATCH_TRANSACTIONAL))
        return TXN_OUTCOME_COUNTS;
    int64_t open = partition_open_since(p, batch->producer_id);
    if (open < 0 || open > wire_batch_last_offset(batch))
        return partition_is_aborted(p, batch->producer_id, wire_batch_last_offset(batch))
                   ? TXN_OUTCOME_ABORTED
                   : TXN_OUTCOME_COUNTS;
    bool own =
        batch->producer_id == asker->producer_id && batch->producer_epoch == asker->producer_epoch;
    return own ? TXN_OUTCOME_COUNTS : TXN_OUTCOME_OPEN;
}

static void note_any(void *arg, int64_t producer_id, int64_t first_offset, int64_t last_offset)
{
    (void)producer_id;
    (void)first_offset;
    (void)last_offset;
    *(bool *)arg = true;
}

/* Usually no transaction overlaps the offset, and nothing has to be read. */
static bool is_in_doubt(const struct partition *p, int64_t offset)
{
    bool any = offset >= partition_stable_offset(p);
    if (!any)
        partition_aborted(p, offset, offset + 1, note_any, &any);
    return any;
}

enum txn_outcome txn_outcome_of(struct broker *b, struct partition *p, int64_t offset,
                                struct txn_outcome_asker *asker)
{
    struct wire_batch batch;
    if (asker->of == p && offset >= asker->from && offset <= asker->to)
        return asker->outcome;
    if (offset < plog_start_offset(p->log))
        return TXN_OUTCOME_ABORTED;
    if (!is_in_doubt(p, offset))
        return TXN_OUTCOME_COUNTS;
    if (offset >= plog_stable_offset(p->log))
        return TXN_OUTCOME_NOT_YET;
    if (!txn_outcome_read_header(b, p, offset, &batch))
        return TXN_OUTCOME_OPEN;
    asker->of = p;
    asker->from = batch.base_offset;
    asker->to = wire_batch_last_offset(&batch);
    return asker->outcome = txn_outcome_of_batch(p, &batch, asker);
}
