/* Skips parts of JSON text that is known to be valid. Internal to the module. */
#ifndef JSON_TEXT_SKIP_H
#define JSON_TEXT_SKIP_H

#include "base/json_scan.h"

static inline bool json_needs_escape(struct slice text)
{
    for (size_t i = 0; i < text.n; i++)
        if (text.p[i] < ' ' || text.p[i] == '"' || text.p[i] == '\\')
            return true;
    return false;
}

/* From after the opening quote to the closing one. */
static inline const uint8_t *closing_quote(struct slice data, const uint8_t *p, bool *escaped)
{
    const uint8_t *end = data.p + data.n;
    while (*(p = json_scan_plain(data.p, p, end)) != '"') {
        if (*p == '\\') {
            *escaped = true;
            p += 2;
        }
        while (*p >= 0x80)
            p++;
    }
    return p;
}

/* Passes 16 bytes at a time from outside a string, and updates the depth. It stops outside a
 * string: after the bracket that leaves depth 0, or before an escape or the end of the data. */
static inline const uint8_t *pass_nested(const uint8_t *p, const uint8_t *end, uint32_t *depth)
{
#if defined(__SSE2__)
    unsigned in_string = 0;
    for (const uint8_t *chunk = p; end - chunk >= 16; chunk += 16) {
        __m128i v = _mm_loadu_si128((const __m128i *)(const void *)chunk);
        __m128i folded = _mm_or_si128(v, _mm_set1_epi8(0x20)); /* [ and ] become { and } */
        __m128i escape = _mm_cmpeq_epi8(v, _mm_set1_epi8('\\'));
        __m128i open = _mm_cmpeq_epi8(folded, _mm_set1_epi8('{'));
        __m128i close = _mm_cmpeq_epi8(folded, _mm_set1_epi8('}'));
        unsigned quoted = (unsigned)_mm_movemask_epi8(_mm_cmpeq_epi8(v, _mm_set1_epi8('"')));
        unsigned found =
            (unsigned)_mm_movemask_epi8(_mm_or_si128(_mm_or_si128(open, close), escape));
        if (found == 0) {
            in_string ^= 0 - ((unsigned)__builtin_popcount(quoted) & 1);
            continue;
        }
        if (_mm_movemask_epi8(escape))
            break;
        unsigned opens = (unsigned)_mm_movemask_epi8(open);
        quoted ^= quoted << 1; /* each bit becomes the parity of the quotes up to it */
        quoted ^= quoted << 2;
        quoted ^= quoted << 4;
        quoted ^= quoted << 8 ^ in_string;
        in_string = 0 - (quoted >> 15 & 1);
        for (unsigned brackets = found & ~quoted; brackets; brackets &= brackets - 1) {
            int i = __builtin_ctz(brackets);
            p = chunk + i + 1;
            *depth += (opens >> i & 1) * 2 - 1;
            if (*depth == 0)
                return p;
        }
    }
#endif
    (void)end, (void)depth;
    return p;
}

/* From a value in a container to the comma or bracket that follows it. */
static inline const uint8_t *end_of_child(struct slice data, const uint8_t *p)
{
    enum { OTHER, QUOTE, OPENS, CLOSES, COMMA };
    static const uint8_t classes[256] = {
        ['"'] = QUOTE, ['['] = OPENS, ['{'] = OPENS, [']'] = CLOSES, ['}'] = CLOSES, [','] = COMMA};
    bool escaped;
    for (uint32_t depth = 0;; p++) {
        while (classes[*p] == OTHER)
            p++;
        if (*p == '"') {
            p = closing_quote(data, p + 1, &escaped);
        } else if (classes[*p] == OPENS) {
            depth++;
            p = pass_nested(p + 1, data.p + data.n, &depth) - 1;
        } else if (depth == 0) {
            return p;
        } else {
            depth -= classes[*p] == CLOSES;
        }
    }
}

#endif
