/* Inline comparisons and additions for encoders. Most of their names and values are so short that a
 * call would cost more than the work. */
#ifndef BASE_SHORT_BYTES_H
#define BASE_SHORT_BYTES_H

#include "base/bytes.h"
#include "base/codec.h"

/* Compares the first and the last `width` bytes, which is all of them if n <= 2 * width. */
static inline bool short_ends_eq(const uint8_t *a, const uint8_t *b, size_t n, size_t width)
{
    return memcmp(a, b, width) == 0 && memcmp(a + n - width, b + n - width, width) == 0;
}

/* Like slice_eq. */
static inline bool short_eq(struct slice a, struct slice b)
{
    if (a.n != b.n)
        return false;
    if (a.n < 2 || a.n > 16)
        return slice_eq(a, b);
    if (a.n >= 8)
        return short_ends_eq(a.p, b.p, a.n, 8);
    return a.n >= 4 ? short_ends_eq(a.p, b.p, a.n, 4) : short_ends_eq(a.p, b.p, a.n, 2);
}

static inline void short_copy_ends(uint8_t *to, struct slice s, size_t width)
{
    memcpy(to, s.p, width);
    memcpy(to + s.n - width, s.p + s.n - width, width);
}

/* Like bytes_add_slice. */
static inline void short_add(struct bytes *out, struct slice s)
{
    if (s.n < 4 || s.n > 64 || out->cap - out->n < s.n) {
        bytes_add_slice(out, s);
        return;
    }
    uint8_t *to = out->p + out->n;
    out->n += s.n;
    if (s.n > 32)
        short_copy_ends(to, s, 32);
    else if (s.n >= 16)
        short_copy_ends(to, s, 16);
    else if (s.n >= 8)
        short_copy_ends(to, s, 8);
    else
        short_copy_ends(to, s, 4);
}

/* Like bytes_add_varint. */
static inline void short_add_varint(struct bytes *out, uint64_t v)
{
    if (v < 0x80 && out->n < out->cap)
        out->p[out->n++] = (uint8_t)v;
    else
        bytes_add_varint(out, v);
}

#endif
