/* Reads Avro's binary encoding in place. */
#ifndef AVRO_READER_H
#define AVRO_READER_H

#include "base/ascii.h"
#include "base/codec.h"

struct reader {
    const uint8_t *p, *end;
};

/* All of these return false if the input is truncated or malformed. */
static inline bool read_int(struct reader *r, int64_t *out)
{
    uint64_t v;
    if (r->p < r->end && *r->p < 0x80) {
        *out = zigzag_decode(*r->p++);
        return true;
    }
    size_t n = varint_get(r->p, r->end, 5, &v);
    r->p += n;
    *out = zigzag_decode(v);
    return n > 0;
}

static inline bool read_long(struct reader *r, int64_t *out)
{
    uint64_t v;
    if (r->p < r->end && *r->p < 0x80) {
        *out = zigzag_decode(*r->p++);
        return true;
    }
    size_t n = varint_get(r->p, r->end, 10, &v);
    r->p += n;
    *out = zigzag_decode(v);
    return n > 0;
}

static inline bool read_bytes(struct reader *r, uint64_t n, struct slice *out)
{
    if (n > (uint64_t)(r->end - r->p))
        return false;
    *out = slice_of(r->p, (size_t)n);
    r->p += n;
    return true;
}

/* Reads length-prefixed bytes, the encoding of string and bytes. */
static inline bool read_sized(struct reader *r, struct slice *out)
{
    int64_t n;
    return read_long(r, &n) && n >= 0 && read_bytes(r, (uint64_t)n, out);
}

/* Reads the header of the next array or map block: its item count (0: the end) and its size in
 * bytes, or -1 if that is not given. */
static inline bool read_block(struct reader *r, uint64_t *items, int64_t *size)
{
    int64_t n;
    *size = -1;
    if (!read_long(r, &n))
        return false;
    *items = n < 0 ? 0 - (uint64_t)n : (uint64_t)n;
    return n >= 0 || (read_long(r, size) && *size >= 0);
}

#endif
