/* The text form of a UUID (RFC 4122, section 3). */
#ifndef BASE_UUID_TEXT_H
#define BASE_UUID_TEXT_H

#include "base/slice.h"

typedef uint8_t uuid_chunk __attribute__((vector_size(16)));

/* Compares 16 bytes with a layout, in which x stands for a hexadecimal digit. It does so without
 * branches, because a processor cannot predict which digits are letters. */
static inline bool uuid_chunk_fits(const uint8_t *text, const char *layout)
{
    uuid_chunk c, wanted;
    uint64_t halves[2];
    memcpy(&c, text, sizeof c);
    memcpy(&wanted, layout, sizeof wanted);
    uuid_chunk is_hex = (uuid_chunk)((c - '0' < 10) | ((c | 0x20) - 'a' < 6));
    uuid_chunk wants_hex = (uuid_chunk)(wanted == 'x');
    uuid_chunk fits = (wants_hex & is_hex) | (~wants_hex & (uuid_chunk)(c == wanted));
    memcpy(halves, &fits, sizeof halves);
    return (halves[0] & halves[1]) == UINT64_MAX;
}

/* Accepts letters of either case, and any version. */
static inline bool uuid_text_is_valid(struct slice s)
{
    static const char layout[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
    return s.n == sizeof layout - 1 && uuid_chunk_fits(s.p, layout) &&
           uuid_chunk_fits(s.p + 16, layout + 16) && uuid_chunk_fits(s.p + 20, layout + 20);
}

#endif
