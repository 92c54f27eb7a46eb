/* The fast path for patterns such as ^[A-Z]{2}-\d+$: a sequence of characters and classes, each
 * with an optional greedy quantifier, that is anchored at the beginning.
 *
 * A table can only accept. It follows the path that PCRE2 tries first, on which each term takes as
 * many characters as it can, and gives up where PCRE2 would backtrack or read a character that is
 * not ASCII. That path takes PCRE2 about one step for each term, so it would accept the same text
 * without reaching any limit. */
#ifndef JSON_PATTERN_TABLE_H
#define JSON_PATTERN_TABLE_H

#include "base/arena.h"

enum {
    PATTERN_TABLE_TERMS_MAX = 16, /* one bit each in terms_of */
    PATTERN_FIXED_BYTES_MAX = 16,
    PATTERN_FIXED_RANGES = 2,
};

typedef uint8_t pattern_chunk __attribute__((vector_size(PATTERN_FIXED_BYTES_MAX)));

struct pattern_term {
    uint32_t min, max; /* repetitions; UINT32_MAX is more than any text has */
};

struct pattern_table {
    uint32_t terms_n;
    bool must_end; /* the pattern ends with $ */
    struct pattern_term term[PATTERN_TABLE_TERMS_MAX];
    /* If each term has a fixed count: the length of a match, and for each of its positions the
     * first ranges of the characters that match there. Otherwise UINT32_MAX. */
    uint32_t fixed_bytes;
    pattern_chunk first[PATTERN_FIXED_RANGES], further[PATTERN_FIXED_RANGES];
    uint16_t terms_of[256]; /* for each byte, the terms that match it */
};

/* The pattern must be valid. Returns NULL if it has another form. The arena owns the result. */
const struct pattern_table *pattern_table_new(struct slice source, struct arena *arena);

/* False means no verdict. The table may be NULL. */
static inline bool pattern_table_accepts(const struct pattern_table *t, struct slice text)
{
    if (t == NULL)
        return false;
    const struct pattern_term *term = t->term, *last = term + t->terms_n;
    size_t at = 0;
    for (unsigned bit = 1; term != last; term++, bit <<= 1) {
        size_t least = at + term->min, most = at + term->max < text.n ? at + term->max : text.n;
        while (at < most && (t->terms_of[text.p[at]] & bit) != 0)
            at++;
        if (at < least)
            return false;
    }
    return at == text.n || !t->must_end;
}

/* Like pattern_table_accepts for a code of fixed length, but without a loop. It may read beyond the
 * text, up to `end`. */
static inline bool pattern_table_accepts_fixed(const struct pattern_table *t, struct slice text,
                                               const uint8_t *end)
{
    pattern_chunk c;
    uint64_t halves[2];
    if (t == NULL || text.n != t->fixed_bytes || end - text.p < PATTERN_FIXED_BYTES_MAX)
        return false;
    memcpy(&c, text.p, sizeof c);
    pattern_chunk fits =
        (pattern_chunk)((c - t->first[0] <= t->further[0]) | (c - t->first[1] <= t->further[1]));
    memcpy(halves, &fits, sizeof halves);
    return (halves[0] & halves[1]) == UINT64_MAX;
}

#endif
