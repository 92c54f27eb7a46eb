/* Percent-encoding (RFC 3986 section 2.1). percent_decode is declared in codec.h. */
#ifndef BASE_PERCENT_H
#define BASE_PERCENT_H

#include "base/codec.h"

enum { PERCENT_ESCAPE_BYTES = 3 };

/* Letters, digits and "-._~", which never need an escape (RFC 3986 section 2.3). */
static inline bool percent_is_unreserved(uint8_t c)
{
    bool is_alnum = (uint8_t)((c | 0x20) - 'a') < 26 || (uint8_t)(c - '0') < 10;
    return is_alnum || c == '-' || c == '.' || c == '_' || c == '~';
}

/* Appends the text with an escape for each byte that is neither unreserved nor in `kept`. */
void percent_encode(struct bytes *out, struct slice text, const char *kept);
/* Writes the escape of one byte, in upper case. */
void percent_put(uint8_t out[PERCENT_ESCAPE_BYTES], uint8_t c);
/* The byte that the escape at this offset stands for, or -1 if no whole escape begins there. */
int percent_escape_at(struct slice text, size_t at);
/* Does each percent sign begin an escape? */
bool percent_is_valid(struct slice text);

#endif
