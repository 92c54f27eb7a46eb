/* A fast ASCII check. Most strings are short and ASCII, so it usually avoids calling utf8_valid. */
#ifndef BASE_ASCII_H
#define BASE_ASCII_H

#include "base/slice.h"

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

/* Requires n > 16. The last load may overlap the previous one. */
static inline bool is_ascii_long(const uint8_t *p, size_t n)
{
#if defined(__SSE2__)
    __m128i all = _mm_loadu_si128((const __m128i *)(const void *)(p + n - 16));
    for (; n > 16; n -= 16, p += 16)
        all = _mm_or_si128(all, _mm_loadu_si128((const __m128i *)(const void *)p));
    return _mm_movemask_epi8(all) == 0;
#else
    uint64_t word, all;
    memcpy(&all, p + n - 8, 8);
    for (; n > 8; n -= 8, p += 8) {
        memcpy(&word, p, 8);
        all |= word;
    }
    return (all & UINT64_C(0x8080808080808080)) == 0;
#endif
}

static inline bool is_ascii(struct slice s)
{
    uint64_t a = 0, b = 0;
    uint32_t low, high;
    if (s.n > 16)
        return is_ascii_long(s.p, s.n);
    if (s.n >= 8) {
        memcpy(&a, s.p, 8);
        memcpy(&b, s.p + s.n - 8, 8);
    } else if (s.n >= 4) {
        memcpy(&low, s.p, 4);
        memcpy(&high, s.p + s.n - 4, 4);
        a = low | high;
    } else if (s.n > 0) {
        a = s.p[0] | s.p[s.n / 2] | s.p[s.n - 1];
    }
    return ((a | b) & UINT64_C(0x8080808080808080)) == 0;
}

/* Like is_ascii for the n bytes at p, but may read beyond them up to `end`. */
static inline bool is_ascii_before(const uint8_t *p, size_t n, const uint8_t *end)
{
#if defined(__SSE2__)
    if (n <= 16 && end - p >= 16) {
        unsigned high =
            (unsigned)_mm_movemask_epi8(_mm_loadu_si128((const __m128i *)(const void *)p));
        return (high & ((1u << n) - 1)) == 0;
    }
#endif
    (void)end;
    return is_ascii(slice_of(p, n));
}

#endif
