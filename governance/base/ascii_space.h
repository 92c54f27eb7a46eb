/* White space in text that people write: space, tab and the ends of lines. */
#ifndef BASE_ASCII_SPACE_H
#define BASE_ASCII_SPACE_H

#include "base/slice.h"

static inline bool ascii_is_space(uint8_t c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static inline struct slice ascii_trim(struct slice s)
{
    while (s.n > 0 && ascii_is_space(s.p[0]))
        s = slice_from(s, 1);
    while (s.n > 0 && ascii_is_space(s.p[s.n - 1]))
        s.n--;
    return s;
}

#endif
