#include "log/batch.h"

#include "base/codec.h"
#include "base/crc32c.h"
#include "log/limits.h"
#include "wire/batch.h"

bool log_batch_parse(const uint8_t *p, struct log_batch *out)
{
    uint32_t length = be32_get(p + 8);
    if (p[16] != 2 || length < LOG_BATCH_HEADER_BYTES - LOG_BATCH_PREFIX_BYTES ||
        length > LOG_SEGMENT_MAX_BYTES - LOG_BATCH_PREFIX_BYTES) {
        return false;
    }
    out->base_offset = (int64_t)be64_get(p);
    out->size_bytes = length + LOG_BATCH_PREFIX_BYTES;
    out->epoch = (int32_t)be32_get(p + 12);
    out->crc = be32_get(p + 17);
    out->attributes = (int16_t)be16_get(p + 21);
    out->last_delta = (int32_t)be32_get(p + 23);
    out->base_timestamp = (int64_t)be64_get(p + 27);
    out->max_timestamp = (int64_t)be64_get(p + 35);
    out->records_n = (int32_t)be32_get(p + 57);
    return out->base_offset >= 0 && out->last_delta >= 0 &&
           out->base_offset < INT64_MAX - out->last_delta;
}

bool log_batch_is_sparse(const uint8_t *p)
{
    struct log_batch b;
    return log_batch_parse(p, &b) && b.records_n > 0 && b.records_n <= b.last_delta;
}

bool log_batch_is_empty(const uint8_t *p)
{
    struct log_batch b;
    return log_batch_parse(p, &b) && b.records_n == 0;
}

bool log_batch_is_transactional(const uint8_t *p)
{
    enum { TRANSACTIONAL = 0x10, CONTROL = 0x20 };
    return (be16_get(p + LOG_BATCH_CRC_FROM) & (TRANSACTIONAL | CONTROL)) != 0;
}

void log_batch_patch(uint8_t *p, int64_t base_offset, int32_t epoch)
{
    wire_batch_set_base_offset(p, base_offset);
    wire_batch_set_leader_epoch(p, epoch);
}

bool log_batch_intact(struct slice bytes)
{
    struct log_batch b;
    return bytes.n >= LOG_BATCH_HEADER_BYTES && log_batch_parse(bytes.p, &b) &&
           b.size_bytes == bytes.n &&
           crc32c(0, bytes.p + LOG_BATCH_CRC_FROM, bytes.n - LOG_BATCH_CRC_FROM) == b.crc;
}

bool log_batch_is_mistimed(const struct log_batch *b)
{
    return b->max_timestamp < b->base_timestamp &&
           !(b->attributes & (WIRE_BATCH_LOG_APPEND_TIME | WIRE_BATCH_DELETE_HORIZON));
}

int64_t log_batch_newest(struct slice batch)
{
    struct wire_batch b;
    struct bytes scratch = {0};
    int64_t newest = -1;
    if (wire_batch_parse(batch, &b, NULL)) {
        return -1;
    }
    if (b.attributes & WIRE_BATCH_LOG_APPEND_TIME) {
        return b.max_timestamp;
    }
    struct wire_record_iter it;
    struct wire_record r;
    struct slice records;
    /* A producer can cause this in an append, so the limit on the compression ratio applies. */
    int more = wire_batch_records(&b, LOG_DECOMPRESS_MAX_BYTES, NULL, &scratch, &records, NULL);
    if (more != 0) {
        bytes_free(&scratch);
        return b.max_timestamp;
    }
    wire_record_iter_init(&it, records, &b, false);
    while ((more = wire_record_next(&it, &r, NULL)) == 1) {
        int64_t time = wire_record_timestamp(&b, &r);
        newest = time > newest ? time : newest;
    }
    bytes_free(&scratch);
    return more ? b.max_timestamp : newest;
}

/* The first record that fits, among the uncompressed records of b. */
static bool find_record(const struct wire_batch *b, struct bytes *scratch, int64_t from, int64_t ms,
                        int64_t *offset, int64_t *timestamp_ms)
{
    struct wire_record_iter it;
    struct wire_record r;
    wire_record_iter_open(&it, b, LOG_DECOMPRESS_MAX_BYTES, NULL, scratch, NULL);
    if (it.open_error == ERR_LIMIT && b->max_timestamp >= ms && wire_batch_last_offset(b) >= from) {
        *offset = b->base_offset > from ? b->base_offset : from;
        *timestamp_ms = b->max_timestamp;
        return true;
    }
    while (wire_record_next(&it, &r, NULL) == 1) {
        int64_t time = wire_record_timestamp(b, &r), at = wire_record_offset(b, &r);
        if (time >= ms && at >= from) {
            *offset = at;
            *timestamp_ms = time;
            return true;
        }
    }
    return false;
}

bool log_batch_find_time(struct slice batch, int64_t from, int64_t ms, int64_t *offset,
                         int64_t *timestamp_ms)
{
    struct wire_batch b;
    if (wire_batch_parse(batch, &b, NULL)) {
        return false;
    }
    if (b.attributes & WIRE_BATCH_LOG_APPEND_TIME) { /* one time for all */
        if (b.max_timestamp < ms) {
            return false;
        }
        *offset = b.base_offset > from ? b.base_offset : from;
        *timestamp_ms = b.max_timestamp;
        return true;
    }
    struct bytes scratch = {0};
    bool found = find_record(&b, &scratch, from, ms, offset, timestamp_ms);
    bytes_free(&scratch);
    return found;
}
