#include "wire/batch.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/crc32c.h"

/* Offsets of the fields, see the header. */
enum {
    AT_LENGTH = 8,
    AT_LEADER_EPOCH = 12,
    AT_MAGIC = 16,
    AT_CRC = 17,
    AT_ATTRIBUTES = 21,
    AT_LAST_OFFSET_DELTA = 23,
    AT_BASE_TIMESTAMP = 27,
    AT_MAX_TIMESTAMP = 35,
    AT_PRODUCER_ID = 43,
    AT_PRODUCER_EPOCH = 51,
    AT_BASE_SEQUENCE = 53,
    AT_RECORDS_COUNT = 57,
};

#define ATTRIBUTES_KNOWN                                                                           \
    (WIRE_BATCH_CODEC_MASK | WIRE_BATCH_LOG_APPEND_TIME | WIRE_BATCH_TRANSACTIONAL |               \
     WIRE_BATCH_CONTROL | WIRE_BATCH_DELETE_HORIZON)

int wire_batch_parse(struct slice in, struct wire_batch *out, struct err *err)
{
    const uint8_t *p = in.p;
    if (in.n < AT_CRC)
        return err_set(err, ERR_INVALID, "a batch of %zu bytes has an incomplete header", in.n);
    int8_t magic = (int8_t)p[AT_MAGIC];
    if (magic != 2)
        return err_set(err, ERR_UNSUPPORTED, "message format %d; only format 2 is supported",
                       magic);
    if (in.n < WIRE_BATCH_HEADER_BYTES)
        return err_set(err, ERR_INVALID, "a batch of %zu bytes has an incomplete header", in.n);
    int32_t length = (int32_t)be32_get(p + AT_LENGTH);
    if (length < WIRE_BATCH_HEADER_BYTES - WIRE_BATCH_PREFIX_BYTES ||
        (size_t)length > in.n - WIRE_BATCH_PREFIX_BYTES)
        return err_set(err, ERR_INVALID, "batch length %d in %zu bytes", (int)length, in.n);

    size_t size = (size_t)length + WIRE_BATCH_PREFIX_BYTES;
    *out = (struct wire_batch){
        .base_offset = (int64_t)be64_get(p),
        .batch_length = length,
        .partition_leader_epoch = (int32_t)be32_get(p + AT_LEADER_EPOCH),
        .magic = magic,
        .crc = be32_get(p + AT_CRC),
        .attributes = (int16_t)be16_get(p + AT_ATTRIBUTES),
        .last_offset_delta = (int32_t)be32_get(p + AT_LAST_OFFSET_DELTA),
        .base_timestamp = (int64_t)be64_get(p + AT_BASE_TIMESTAMP),
        .max_timestamp = (int64_t)be64_get(p + AT_MAX_TIMESTAMP),
        .producer_id = (int64_t)be64_get(p + AT_PRODUCER_ID),
        .producer_epoch = (int16_t)be16_get(p + AT_PRODUCER_EPOCH),
        .base_sequence = (int32_t)be32_get(p + AT_BASE_SEQUENCE),
        .records_count = (int32_t)be32_get(p + AT_RECORDS_COUNT),
        .records = slice_of(p + WIRE_BATCH_HEADER_BYTES, size - WIRE_BATCH_HEADER_BYTES),
        .bytes = slice_of(p, size),
    };
    return 0;
}

bool wire_batch_crc_ok(const struct wire_batch *b)
{
    return crc32c(0, b->bytes.p + AT_ATTRIBUTES, b->bytes.n - AT_ATTRIBUTES) == b->crc;
}

/* What is not so is not worth a look at each record, and nobody may make room for so many. */
static int check_room(const struct wire_batch *b, struct slice records, struct err *err)
{
    if (records.n / WIRE_RECORD_MIN_BYTES < (size_t)b->records_count)
        return err_set(err, ERR_INVALID, "%d records in %zu bytes", (int)b->records_count,
                       records.n);
    return 0;
}

static int check_counts(const struct wire_batch *b, struct err *err)
{
    if (b->records_count < 0 || b->last_offset_delta < 0 || b->last_offset_delta == INT32_MAX)
        return err_set(err, ERR_INVALID, "a batch of %d records", (int)b->records_count);
    if (b->last_offset_delta < b->records_count - 1)
        return err_set(err, ERR_INVALID, "%d records with a last offset delta of %d",
                       (int)b->records_count, (int)b->last_offset_delta);
    return wire_batch_codec(b) == WIRE_CODEC_NONE ? check_room(b, b->records, err) : 0;
}

static int check_producer(const struct wire_batch *b, struct err *err)
{
    if (b->producer_id < -1)
        return err_set(err, ERR_INVALID, "producer id %lld", (long long)b->producer_id);
    if (b->producer_id >= 0 &&
        (b->producer_epoch < 0 || (b->base_sequence < 0 && !(b->attributes & WIRE_BATCH_CONTROL))))
        return err_set(err, ERR_INVALID, "producer id %lld with epoch %d and sequence %d",
                       (long long)b->producer_id, b->producer_epoch, (int)b->base_sequence);
    if (b->producer_id < 0 && (b->attributes & WIRE_BATCH_TRANSACTIONAL))
        return err_set(err, ERR_INVALID, "a transactional batch without a producer id");
    return 0;
}

int wire_batch_check(const struct wire_batch *b, struct err *err)
{
    if (wire_batch_codec(b) >= WIRE_CODECS_N)
        return err_set(err, ERR_UNSUPPORTED, "compression codec %d", wire_batch_codec(b));
    if (b->attributes & ~ATTRIBUTES_KNOWN)
        return err_set(err, ERR_INVALID, "unknown batch attributes 0x%04x",
                       (unsigned)(uint16_t)b->attributes);
    int rv = check_counts(b, err);
    if (rv == 0)
        rv = check_producer(b, err);
    if (rv != 0)
        return rv;
    if (!wire_batch_crc_ok(b))
        return err_set(err, ERR_CORRUPT, "the batch's CRC does not match its bytes");
    return 0;
}

int wire_batch_check_client(const struct wire_batch *b, struct err *err)
{
    if (b->attributes & WIRE_BATCH_CONTROL)
        return err_set(err, ERR_INVALID, "clients may not write control batches");
    if (b->attributes & (WIRE_BATCH_LOG_APPEND_TIME | WIRE_BATCH_DELETE_HORIZON))
        return err_set(err, ERR_INVALID, "attributes 0x%02x may be set only by the broker",
                       (unsigned)b->attributes);
    if (b->records_count < 1 || b->last_offset_delta != b->records_count - 1)
        return err_set(err, ERR_INVALID, "%d records with a last offset delta of %d",
                       (int)b->records_count, (int)b->last_offset_delta);
    return wire_batch_check(b, err);
}

void wire_batch_set_base_offset(uint8_t *p, int64_t base_offset)
{
    be64_put(p, (uint64_t)base_offset);
}

void wire_batch_set_leader_epoch(uint8_t *p, int32_t epoch)
{
    be32_put(p + AT_LEADER_EPOCH, (uint32_t)epoch);
}

void wire_batch_set_crc(uint8_t *p, size_t n)
{
    be32_put(p + AT_CRC, crc32c(0, p + AT_ATTRIBUTES, n - AT_ATTRIBUTES));
}

void wire_batch_set_log_append_time(uint8_t *p, size_t n, int64_t time_ms)
{
    ASSERT(n >= WIRE_BATCH_HEADER_BYTES);
    uint16_t attributes = be16_get(p + AT_ATTRIBUTES);
    be16_put(p + AT_ATTRIBUTES, (uint16_t)(attributes | WIRE_BATCH_LOG_APPEND_TIME));
    be64_put(p + AT_MAX_TIMESTAMP, (uint64_t)time_ms);
    wire_batch_set_crc(p, n);
}

void wire_batch_set_max_timestamp(uint8_t *p, size_t n, int64_t time_ms)
{
    ASSERT(n >= WIRE_BATCH_HEADER_BYTES);
    if ((int64_t)be64_get(p + AT_MAX_TIMESTAMP) == time_ms)
        return;
    be64_put(p + AT_MAX_TIMESTAMP, (uint64_t)time_ms);
    wire_batch_set_crc(p, n);
}

void wire_batch_clear_attributes(uint8_t *p, int attributes)
{
    be16_put(p + AT_ATTRIBUTES, (uint16_t)(be16_get(p + AT_ATTRIBUTES) & ~attributes));
}

void wire_batch_set_producer(uint8_t *p, size_t n, int64_t id, int16_t epoch, int32_t sequence)
{
    ASSERT(n >= WIRE_BATCH_HEADER_BYTES);
    be64_put(p + AT_PRODUCER_ID, (uint64_t)id);
    be16_put(p + AT_PRODUCER_EPOCH, (uint16_t)epoch);
    be32_put(p + AT_BASE_SEQUENCE, (uint32_t)sequence);
    wire_batch_set_crc(p, n);
}

void wire_batch_forget_producer(uint8_t *p, size_t n)
{
    wire_batch_clear_attributes(p, WIRE_BATCH_TRANSACTIONAL);
    wire_batch_set_producer(p, n, -1, -1, -1);
}

void wire_batch_set_attributes(uint8_t *p, size_t n, int16_t attributes)
{
    be16_put(p + AT_ATTRIBUTES, (uint16_t)attributes);
    wire_batch_set_crc(p, n);
}

void wire_batch_set_last_offset(uint8_t *p, int64_t last_offset)
{
    be32_put(p + AT_LAST_OFFSET_DELTA, (uint32_t)(last_offset - (int64_t)be64_get(p)));
}

void wire_batch_put_empty(uint8_t p[WIRE_BATCH_HEADER_BYTES], int64_t base_offset,
                          int64_t last_offset, int32_t leader_epoch)
{
    memset(p, 0, WIRE_BATCH_HEADER_BYTES);
    wire_batch_set_base_offset(p, base_offset);
    be32_put(p + AT_LENGTH, WIRE_BATCH_HEADER_BYTES - WIRE_BATCH_PREFIX_BYTES);
    wire_batch_set_leader_epoch(p, leader_epoch);
    p[AT_MAGIC] = 2;
    wire_batch_set_last_offset(p, last_offset);
    be64_put(p + AT_BASE_TIMESTAMP, UINT64_MAX);
    be64_put(p + AT_MAX_TIMESTAMP, UINT64_MAX);
    wire_batch_forget_producer(p, WIRE_BATCH_HEADER_BYTES);
}

bool wire_batch_rest(const struct wire_batch *b, int64_t offset, size_t max_bytes,
                     uint8_t out[WIRE_BATCH_HEADER_BYTES])
{
    struct bytes scratch = {0};
    struct wire_record_iter it;
    struct wire_record r;
    if (b->base_offset < 0 || b->base_offset >= offset || wire_batch_last_offset(b) < offset)
        return false;
    int more;
    wire_record_iter_open(&it, b, max_bytes, NULL, &scratch, NULL);
    do
        more = wire_record_next(&it, &r, NULL);
    while (more == 1 && wire_record_offset(b, &r) < offset);
    bytes_free(&scratch);
    if (more == 0)
        wire_batch_put_empty(out, offset, wire_batch_last_offset(b), b->partition_leader_epoch);
    return more == 0;
}

static int unpack_records(const struct wire_batch *b, bool is_stored, size_t max_bytes,
                          struct wire_codec_scratch *codec, struct bytes *scratch,
                          struct slice *out, struct err *err)
{
    if (wire_batch_codec(b) == WIRE_CODEC_NONE) {
        if (b->records.n > max_bytes)
            return err_set(err, ERR_LIMIT, "records of %zu bytes", b->records.n);
        *out = b->records;
        return 0;
    }
    bytes_clear(scratch);
    int rv = (is_stored ? wire_decompress_stored : wire_decompress)(wire_batch_codec(b), b->records,
                                                                    max_bytes, codec, scratch, err);
    if (rv == 0)
        rv = check_room(b, bytes_slice(scratch), err);
    if (rv == 0)
        *out = bytes_slice(scratch);
    return rv;
}

int wire_batch_records(const struct wire_batch *b, size_t max_bytes,
                       struct wire_codec_scratch *codec, struct bytes *scratch, struct slice *out,
                       struct err *err)
{
    return unpack_records(b, false, max_bytes, codec, scratch, out, err);
}

int wire_batch_stored_records(const struct wire_batch *b, size_t max_bytes,
                              struct wire_codec_scratch *codec, struct bytes *scratch,
                              struct slice *out, struct err *err)
{
    return unpack_records(b, true, max_bytes, codec, scratch, out, err);
}

int wire_record_iter_open(struct wire_record_iter *it, const struct wire_batch *b, size_t max_bytes,
                          struct wire_codec_scratch *codec, struct bytes *scratch, struct err *err)
{
    struct slice records;
    int rv = wire_batch_stored_records(b, max_bytes, codec, scratch, &records, err);
    if (rv == 0)
        wire_record_iter_init(it, records, b, false);
    else
        *it = (struct wire_record_iter){.open_error = rv};
    return rv;
}
