#include "attachments/format.h"

#include "base/codec.h"

enum {
    VERSION = 1,
    AT_UPLOAD = 2,
    AT_PARTITION = AT_UPLOAD + OBJECT_ID_BYTES,
    AT_CHUNKS = AT_PARTITION + 4,
    AT_TIME = AT_CHUNKS + 4,
    AT_SIZE = AT_TIME + 8,
    AT_ROOT = AT_SIZE + 8,
    AT_SHA256 = AT_ROOT + 8,
    AT_ROOT_SHA256 = AT_SHA256 + OBJECT_DIGEST_BYTES,
};

void object_entry_write(const struct object_entry *e, uint8_t out[OBJECT_ENTRY_BYTES])
{
    out[0] = VERSION;
    out[1] = (uint8_t)e->state;
    memcpy(out + AT_UPLOAD, e->upload, sizeof e->upload);
    be32_put(out + AT_PARTITION, (uint32_t)e->partition);
    be32_put(out + AT_CHUNKS, e->chunks);
    be64_put(out + AT_TIME, (uint64_t)e->time_ms);
    be64_put(out + AT_SIZE, (uint64_t)e->size_bytes);
    be64_put(out + AT_ROOT, (uint64_t)e->root_offset);
    memcpy(out + AT_SHA256, e->sha256, sizeof e->sha256);
    memcpy(out + AT_ROOT_SHA256, e->root_sha256, sizeof e->root_sha256);
}

bool object_entry_read(struct slice in, struct object_entry *out)
{
    if (in.n != OBJECT_ENTRY_BYTES || in.p[0] != VERSION || in.p[1] < OBJECT_OPEN ||
        in.p[1] > OBJECT_GARBAGE)
        return false;
    *out = (struct object_entry){.state = (enum object_state)in.p[1],
                                 .partition = (int32_t)be32_get(in.p + AT_PARTITION),
                                 .chunks = be32_get(in.p + AT_CHUNKS),
                                 .time_ms = (int64_t)be64_get(in.p + AT_TIME),
                                 .size_bytes = (int64_t)be64_get(in.p + AT_SIZE),
                                 .root_offset = (int64_t)be64_get(in.p + AT_ROOT)};
    memcpy(out->upload, in.p + AT_UPLOAD, sizeof out->upload);
    memcpy(out->sha256, in.p + AT_SHA256, sizeof out->sha256);
    memcpy(out->root_sha256, in.p + AT_ROOT_SHA256, sizeof out->root_sha256);
    return out->partition > OBJECT_INDEX_PARTITION && out->chunks <= OBJECT_CHUNKS_MAX &&
           out->time_ms >= 0 && out->root_offset >= 0 && out->size_bytes >= 0 &&
           out->size_bytes <= (int64_t)(OBJECT_CHUNKS_MAX - 1) * OBJECT_CHUNK_BYTES &&
           (out->state != OBJECT_STORED || out->chunks == object_chunks(out->size_bytes));
}

uint32_t object_data_chunks(int64_t size_bytes)
{
    return size_bytes > 0 ? (uint32_t)((size_bytes - 1) / OBJECT_CHUNK_BYTES + 1) : 1;
}

uint32_t object_chunks(int64_t size_bytes)
{
    return object_data_chunks(size_bytes) + (size_bytes > OBJECT_CHUNK_BYTES);
}

void object_chunk_key(const uint8_t upload[OBJECT_ID_BYTES], uint32_t number,
                      uint8_t out[OBJECT_CHUNK_KEY_BYTES])
{
    memcpy(out, upload, OBJECT_ID_BYTES);
    be32_put(out + OBJECT_ID_BYTES, number);
}

/* Saturates. Negative if there are no digits. */
static int64_t take_position(struct slice *s)
{
    int64_t v = slice_take_int(s, INT64_MAX);
    return v == SLICE_INT_OVERFLOW ? INT64_MAX : v;
}

enum object_range object_range_parse(struct slice field, int64_t size_bytes, int64_t *from,
                                     int64_t *to)
{
    const struct slice unit = SLICE_LIT("bytes=");
    *from = 0;
    *to = size_bytes;
    if (field.n < unit.n || !slice_eq_nocase(slice_of(field.p, unit.n), unit))
        return OBJECT_RANGE_WHOLE;
    field = slice_from(field, unit.n);
    int64_t first = take_position(&field);
    if (!slice_take(&field, "-"))
        return OBJECT_RANGE_WHOLE;
    int64_t last = take_position(&field);
    if (field.n > 0 || (first < 0 && last < 0) || (last >= 0 && last < first))
        return OBJECT_RANGE_WHOLE;
    if (first < 0 ? last == 0 : first >= size_bytes)
        return OBJECT_RANGE_UNSATISFIABLE;
    if (size_bytes == 0) /* Content-Range cannot describe an empty range */
        return OBJECT_RANGE_WHOLE;
    if (first < 0) {
        *from = last < size_bytes ? size_bytes - last : 0;
    } else {
        *from = first;
        *to = last >= 0 && last < size_bytes ? last + 1 : size_bytes;
    }
    return OBJECT_RANGE_PART;
}
