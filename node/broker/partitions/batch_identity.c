#include "broker/partitions/batch_identity.h"

#include "log/tail.h"

static enum tier_result parse(const uint8_t *header, struct batch_identity *out)
{
    struct log_batch batch;
    if (!log_batch_parse(header, &batch))
        return TIER_FAILED;
    *out = (struct batch_identity){batch.epoch, batch.crc};
    return TIER_FOUND;
}

static enum tier_result find_tiered(struct broker *b, struct partition *p, int64_t offset,
                                    struct batch_identity *out)
{
    struct partition_tier row = partition_tier_row(p);
    struct tier_reading reading = {
        .offset = offset, .limit = INT64_MAX, .max_bytes = 1, .yields = true};
    struct tier_range range;
    if (offset == row.end - 1 && row.last_epoch >= 0 && row.last_crc > 0) {
        *out = (struct batch_identity){row.last_epoch, (uint32_t)(row.last_crc - 1)};
        return TIER_FOUND;
    }
    enum tier_result result = tier_read(b, p, reading, &range);
    return result == TIER_FOUND ? parse(range.batches.bytes.p, out) : result;
}

enum tier_result batch_identity_find(struct broker *b, struct partition *p, int64_t offset,
                                     struct batch_identity *out)
{
    uint8_t header[LOG_BATCH_HEADER_BYTES];
    struct plog_range range;
    if (offset < partition_start(p) || offset >= p->high_watermark)
        return TIER_NONE;
    if (tier_serves(p, offset))
        return find_tiered(b, p, offset, out);
    if (plog_read(b->store, p->log, offset, 1, INT64_MAX, &range, NULL) != 0 ||
        range.size_bytes == 0 ||
        !store_range_read(b->store, &range, range.position, header, sizeof header))
        return TIER_FAILED;
    return parse(header, out);
}
