#include "broker/stored_batch.h"

#include "broker/partitions/txn_outcome.h"
#include "log/tail.h"

int broker_stored_batch(struct broker *b, struct slice topic, int32_t partition, int64_t offset,
                        struct bytes *out, struct err *err)
{
    struct txn_outcome_asker asker = {.producer_id = -1};
    struct plog_range range;
    int16_t error;
    struct partition *p = partition_find(b, topic_by_name(b, topic), partition, &error);
    if (p == NULL)
        return err_set(err, ERR_UNAVAILABLE, "the partition's leader is changing: try again");
    if (offset < plog_start_offset(p->log))
        return err_set(err, ERR_NOT_FOUND, "the records before offset %lld have been deleted",
                       (long long)plog_start_offset(p->log));
    if (offset >= p->high_watermark)
        return err_set(err, ERR_NOT_FOUND, "the partition ends before offset %lld",
                       (long long)p->high_watermark);
    if (plog_read(b->store, p->log, offset, 1, INT64_MAX, &range, NULL) != 0)
        return err_set(err, ERR_CORRUPT, "the record cannot be read: see writ status");
    if (range.size_bytes == 0)
        return err_set(err, ERR_NOT_FOUND, "there is no record at this offset");
    enum txn_outcome outcome = txn_outcome_of(b, p, offset, &asker);
    if (outcome != TXN_OUTCOME_COUNTS)
        return err_set(err, ERR_NOT_FOUND, "the record's transaction %s",
                       outcome == TXN_OUTCOME_ABORTED ? "was aborted" : "is not committed yet");
    size_t n = (size_t)range.first_batch_bytes;
    bytes_reserve(out, n);
    if (!store_range_read(b->store, &range, range.position, out->p + out->n, n))
        return err_set(err, ERR_IO, "the record cannot be read: see writ status");
    out->n += n;
    return 0;
}
