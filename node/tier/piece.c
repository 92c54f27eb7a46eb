#include "tier/piece.h"

bool tier_batch_take(struct slice *rest, struct slice *bytes, struct log_batch *out)
{
    if (rest->n < LOG_BATCH_HEADER_BYTES || !log_batch_parse(rest->p, out) ||
        out->size_bytes > rest->n || out->base_offset < 0 || out->last_delta < 0 ||
        out->base_offset >= INT64_MAX - out->last_delta)
        return false;
    *bytes = slice_of(rest->p, out->size_bytes);
    *rest = slice_from(*rest, out->size_bytes);
    return true;
}

bool tier_piece_range(struct slice piece, int64_t offset, int64_t limit, uint64_t max_bytes,
                      struct tier_batches *out)
{
    struct slice bytes;
    struct log_batch b;
    do {
        if (!tier_batch_take(&piece, &bytes, &b) || b.base_offset > offset)
            return false;
    } while (b.base_offset + b.last_delta < offset);
    *out = (struct tier_batches){.bytes = slice_of(bytes.p, 0),
                                 .first_batch_bytes = bytes.n,
                                 .first_offset = b.base_offset,
                                 .next_offset = b.base_offset};
    while (b.base_offset + b.last_delta < limit &&
           (out->bytes.n == 0 || out->bytes.n + bytes.n <= max_bytes)) {
        out->bytes.n += bytes.n;
        out->next_offset = b.base_offset + b.last_delta + 1;
        if (!tier_batch_take(&piece, &bytes, &b))
            break;
    }
    return true;
}

bool tier_piece_find_time(struct slice piece, int64_t from, int64_t end, int64_t ms,
                          int64_t *offset, int64_t *timestamp_ms)
{
    struct slice bytes;
    struct log_batch b;
    /* Batches of early releases may understate their largest timestamp, so the headers are trusted
     * first and the records are searched only if that finds nothing. */
    for (int pass = 0; pass < 2; pass++)
        for (struct slice rest = piece; tier_batch_take(&rest, &bytes, &b) && b.base_offset < end;)
            if (b.base_offset + b.last_delta >= from && (b.max_timestamp >= ms) == (pass == 0) &&
                log_batch_find_time(bytes, from, ms, offset, timestamp_ms))
                return *offset < end;
    return false;
}
