/* Scanners that skip runs of JSON text: white space, digits and ordinary string characters. */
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

/* Returns the first byte at or after p that is not white space, or end. */
const uint8_t *json_skip_spaces(const uint8_t *p, const uint8_t *end);

static inline const uint8_t *json_skip_space(const uint8_t *p, const uint8_t *end)
{
    return p != end && *p > ' ' ? p : json_skip_spaces(p, end);
}

#if defined(__SSE2__)
/* Sets bit i if byte i is a quote, a backslash, a control character or not ASCII. */
static inline unsigned json_scan_chunk(const uint8_t *p)
{
    __m128i v = _mm_loadu_si128((const __m128i *)(const void *)p);
    __m128i slash = _mm_cmpeq_epi8(v, _mm_set1_epi8('\\'));
    /* Flipping one bit exchanges the quote with the space, so that it follows the control
     * characters. The comparison is signed, so it also catches the bytes from 0x80 up. */
    __m128i flipped = _mm_xor_si128(v, _mm_set1_epi8('"' ^ ' '));
    __m128i usual = _mm_cmpgt_epi8(flipped, _mm_set1_epi8(' '));
    return (unsigned)_mm_movemask_epi8(_mm_andnot_si128(slash, usual)) ^ 0xffffU;
}
#endif

/* Returns the first quote, backslash, control character or non-ASCII byte at or after p, or end.
 * `begin` is the start of the text. */
static inline const uint8_t *json_scan_plain(const uint8_t *begin, const uint8_t *p,
                                             const uint8_t *end)
{
#if defined(__SSE2__)
    for (; end - p >= 16; p += 16) {
        unsigned mask = json_scan_chunk(p);
        if (mask != 0)
            return p + __builtin_ctz(mask);
    }
    if (end - begin >= 16) { /* load the tail, overlapping earlier bytes */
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
