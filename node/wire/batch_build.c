#include "wire/batch.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/crc32c.h"

void wire_batch_builder_init(struct wire_batch_builder *bb, int codec)
{
    ASSERT(codec >= 0 && codec < WIRE_CODECS_N);
    *bb = (struct wire_batch_builder){
        .codec = codec, .producer_id = -1, .producer_epoch = -1, .base_sequence = -1};
}

void wire_batch_builder_free(struct wire_batch_builder *bb)
{
    bytes_free(&bb->records);
}

static void add_varint(struct bytes *out, int64_t v)
{
    uint8_t text[10];
    bytes_add(out, text, varint_put(text, zigzag_encode(v)));
}

static void add_bytes(struct bytes *out, struct slice s)
{
    add_varint(out, s.p ? (int64_t)s.n : -1);
    bytes_add_slice(out, s);
}

static size_t varint_bytes(int64_t v)
{
    return varint_size(zigzag_encode(v));
}

static size_t slice_bytes(struct slice s)
{
    return varint_bytes(s.p ? (int64_t)s.n : -1) + s.n;
}

/* The record's time as a delta. The first one makes the base, unless the caller has given it. */
static int64_t take_time(struct wire_batch_builder *bb, int64_t base_ms, int64_t time_ms)
{
    if (!bb->times_given) {
        if (bb->records_count == 0) {
            bb->base_timestamp = base_ms;
            bb->max_timestamp = time_ms;
        }
        if (time_ms > bb->max_timestamp)
            bb->max_timestamp = time_ms;
    }
    return (int64_t)((uint64_t)time_ms - (uint64_t)bb->base_timestamp);
}

/* A record without its headers; room: what those will take. */
static void begin_record(struct wire_batch_builder *bb, int64_t time_delta, struct slice key,
                         struct slice value, size_t headers_n, size_t room)
{
    size_t n = 1 + varint_bytes(time_delta) + varint_bytes(bb->offsets) + slice_bytes(key) +
               slice_bytes(value) + varint_bytes((int64_t)headers_n) + room;
    ASSERT(n <= INT32_MAX && headers_n <= WIRE_RECORD_HEADERS_MAX);
    struct bytes *out = &bb->records;
    add_varint(out, (int64_t)n);
    bytes_add_u8(out, 0);
    add_varint(out, time_delta);
    add_varint(out, bb->offsets);
    add_bytes(out, key);
    add_bytes(out, value);
    add_varint(out, (int64_t)headers_n);
    bb->records_count++;
    bb->offsets++;
}

static size_t headers_bytes(const struct wire_record_header *header, size_t n)
{
    size_t bytes = 0;
    for (size_t i = 0; i < n; i++)
        bytes += slice_bytes(header[i].key) + slice_bytes(header[i].value);
    return bytes;
}

static void add_headers(struct wire_batch_builder *bb, const struct wire_record_header *header,
                        size_t n)
{
    for (size_t i = 0; i < n; i++) {
        ASSERT(header[i].key.p);
        add_bytes(&bb->records, header[i].key);
        add_bytes(&bb->records, header[i].value);
    }
}

void wire_batch_builder_add(struct wire_batch_builder *bb, int64_t timestamp_ms, struct slice key,
                            struct slice value, const struct wire_record_header *header,
                            size_t headers_n)
{
    begin_record(bb, take_time(bb, timestamp_ms, timestamp_ms), key, value, headers_n,
                 headers_bytes(header, headers_n));
    add_headers(bb, header, headers_n);
}

void wire_batch_builder_copy(struct wire_batch_builder *bb, const struct wire_batch *from,
                             const struct wire_record *record,
                             const struct wire_record_header *more, size_t more_n)
{
    int64_t time_ms = wire_record_timestamp(from, record);
    begin_record(bb, take_time(bb, from->base_timestamp, time_ms), record->key, record->value,
                 (size_t)record->headers_count + more_n,
                 record->headers.n + headers_bytes(more, more_n));
    bytes_add_slice(&bb->records, record->headers);
    add_headers(bb, more, more_n);
}

void wire_batch_builder_skip(struct wire_batch_builder *bb)
{
    bb->offsets++;
}

static int add_records(const struct wire_batch_builder *bb, struct bytes *out, struct err *err)
{
    if (bb->codec == WIRE_CODEC_SNAPPY && bb->snappy_raw)
        return wire_compress_snappy_raw(bytes_slice(&bb->records), out, err);
    return wire_compress(bb->codec, bytes_slice(&bb->records), out, err);
}

int wire_batch_builder_finish(struct wire_batch_builder *bb, struct bytes *out, struct err *err)
{
    ASSERT(bb->offsets > 0);
    int codec =
        bb->records_count ? bb->codec : WIRE_CODEC_NONE; /* of nothing: as Kafka's cleaner */
    size_t start = out->n;
    bytes_add_be64(out, 0);
    bytes_add_be32(out, 0);          /* length, below */
    bytes_add_be32(out, UINT32_MAX); /* leader epoch -1 */
    bytes_add_u8(out, 2);
    bytes_add_be32(out, 0); /* CRC, below */
    size_t covered = out->n;
    bytes_add_be16(out, (uint16_t)(bb->attributes | codec));
    bytes_add_be32(out, (uint32_t)(bb->offsets - 1));
    bytes_add_be64(out, (uint64_t)bb->base_timestamp);
    bytes_add_be64(out, (uint64_t)bb->max_timestamp);
    bytes_add_be64(out, (uint64_t)bb->producer_id);
    bytes_add_be16(out, (uint16_t)bb->producer_epoch);
    bytes_add_be32(out, (uint32_t)bb->base_sequence);
    bytes_add_be32(out, (uint32_t)bb->records_count);
    ASSERT(out->n - start == WIRE_BATCH_HEADER_BYTES);
    int rv = bb->records_count ? add_records(bb, out, err) : 0;
    if (rv != 0) {
        out->n = start;
        return rv;
    }
    be32_put(out->p + start + 8, (uint32_t)(out->n - start - WIRE_BATCH_PREFIX_BYTES));
    be32_put(out->p + covered - 4, crc32c(0, out->p + covered, out->n - covered));

    if (bb->base_sequence >= 0) /* sequences wrap from the largest number to 0 */
        bb->base_sequence = (int32_t)(((int64_t)bb->base_sequence + bb->offsets) % (1LL << 31));
    bb->records_count = bb->offsets = 0;
    bytes_clear(&bb->records);
    return 0;
}
