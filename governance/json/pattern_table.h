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

enum { PATTERN_TABLE_TERMS_MAX = 16 }; /* one bit each in terms_of */

struct pattern_term {
    uint32_t min, max; /* repetitions; UINT32_MAX is more than any text has */
};

struct pattern_table {
    uint32_t terms_n;
    bool must_end; /* the pattern ends with $ */
    struct pattern_term term[PATTERN_TABLE_TERMS_MAX];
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

#endif
