/* A deterministic form of a small automaton, which takes one lookup in a table for each byte. It
 * decides short ASCII texts, and leaves all others to the pattern's library. It is immutable. */
#ifndef CEL_DFA_H
#define CEL_DFA_H

#include "base/arena.h"
#include "cel/automaton.h"

enum {
    DFA_TEXT_BYTES_MAX = 512,   /* the libraries skip through longer texts faster */
    DFA_VISITS_MAX = 60 * 1000, /* to build one, which also bounds its size in bytes */
};

enum dfa_result { DFA_NO, DFA_YES, DFA_UNKNOWN, DFA_RESULTS };

/* A state is the offset of its row in `next`. The row has the result at the end of the text, and
 * then the next state for each class of bytes. The first rows are the states that a text cannot
 * leave, one for each result. */
struct dfa {
    uint32_t start;
    uint32_t first_open; /* the first state that can be left */
    uint8_t column_of[256];
    uint16_t next[];
};

/* The library must have accepted the pattern. Returns NULL if the pattern has no automaton, has
 * other assertions than those for the ends of the text, or needs too many states or more than
 * *visits, which is reduced by the work. The arena owns the result. */
const struct dfa *dfa_new(struct slice pattern, const struct automaton_library *library,
                          int64_t *visits, struct arena *a);

/* The same, with higher limits, for a result that is not kept. */
const struct dfa *dfa_new_large(struct slice pattern, const struct automaton_library *library,
                                int64_t *visits, struct arena *a);

/* Does the pattern match any part of the text? `d` may be NULL. */
static inline enum dfa_result dfa_search(const struct dfa *d, struct slice text)
{
    if (d == NULL || text.n > DFA_TEXT_BYTES_MAX)
        return DFA_UNKNOWN;
    size_t state = d->start;
    for (size_t i = 0; i < text.n && state >= d->first_open; i++) {
        const uint16_t *column = d->next + d->column_of[text.p[i]];
        __asm__("" : "+r"(column)); /* keeps the addition out of the chain of dependent loads */
        state = column[state];
    }
    return (enum dfa_result)d->next[state];
}

#endif
