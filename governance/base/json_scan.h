/* The bytes of a JSON text that readers pass over: white space, digits, and what is plain in a
 * string. */
#ifndef BASE_JSON_SCAN_H
#define BASE_JSON_SCAN_H

#include "base/slice.h"

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

static inline bool json_is_digit(uint8_t c)
{
    return (uint8_t)(c - '0') < 10;
}

/* From p on, the first byte that is no white space, or end. */
const uint8_t *json_skip_spaces(const uint8_t *p, const uint8_t *end);

static inline const uint8_t *json_skip_space(const uint8_t *p, const uint8_t *end)
{
    return p != end && *p > ' ' ? p : json_skip_spaces(p, end);
}

#if defined(__SSE2__)
/* Bit i: byte i needs a look. */
static inline unsigned json_scan_chunk(const uint8_t *p)
{
    __m128i v = _mm_loadu_si128((const __m128i *)(const void *)p);
    __m128i quote = _mm_cmpeq_epi8(v, _mm_set1_epi8('"'));
    __m128i slash = _mm_cmpeq_epi8(v, _mm_set1_epi8('\\'));
    /* Signed: bytes from 0x80 on are negative, so both ends in one comparison. */
    __m128i low = _mm_cmplt_epi8(v, _mm_set1_epi8(0x20));
    return (unsigned)_mm_movemask_epi8(_mm_or_si128(_mm_or_si128(quote, slash), low));
}
#endif

/* The first byte from p on that needs a look: quote, backslash, control or not ASCII; or end. The
 * text begins at begin. */
static inline const uint8_t *json_scan_plain(const uint8_t *begin, const uint8_t *p,
                                             const uint8_t *end)
{
#if defined(__SSE2__)
    for (; end - p >= 16; p += 16) {
        unsigned mask = json_scan_chunk(p);
        if (mask != 0)
            return p + __builtin_ctz(mask);
    }
    if (end - begin >= 16) { /* the last few, together with some that were passed */
        unsigned mask = json_scan_chunk(end - 16) >> (16 - (end - p));
        return mask != 0 ? p + __builtin_ctz(mask) : end;
    }
#endif
    (void)begin;
    while (p < end && *p >= 0x20 && *p < 0x80 && *p != '"' && *p != '\\')
        p++;
    return p;
}

#endif
