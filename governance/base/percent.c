#include "base/percent.h"

#include "base/arena.h"

void percent_put(uint8_t out[PERCENT_ESCAPE_BYTES], uint8_t c)
{
    static const uint8_t digits[] = "0123456789ABCDEF";
    out[0] = '%';
    out[1] = digits[c >> 4];
    out[2] = digits[c & 15];
}

void percent_encode(struct bytes *out, struct slice text, const char *kept)
{
    for (size_t i = 0; i < text.n; i++) {
        uint8_t c = text.p[i], escape[PERCENT_ESCAPE_BYTES];
        if (percent_is_unreserved(c) || (c != 0 && strchr(kept, c) != NULL)) {
            bytes_add_u8(out, c);
        } else {
            percent_put(escape, c);
            bytes_add(out, escape, sizeof escape);
        }
    }
}

int percent_escape_at(struct slice text, size_t at)
{
    if (at + PERCENT_ESCAPE_BYTES > text.n || text.p[at] != '%')
        return -1;
    int high = hex_digit(text.p[at + 1]), low = hex_digit(text.p[at + 2]);
    if (high < 0 || low < 0)
        return -1;
    return high * 16 + low;
}

bool percent_is_valid(struct slice text)
{
    for (size_t i = 0; i < text.n; i++)
        if (text.p[i] == '%' && percent_escape_at(text, i) < 0)
            return false;
    return true;
}

struct slice percent_decode(struct slice in, bool form, struct arena *a)
{
    uint8_t *out = arena_alloc(a, in.n + 1);
    size_t n = 0;
    for (size_t i = 0; i < in.n; i++) {
        int escaped = percent_escape_at(in, i);
        if (escaped >= 0) {
            out[n++] = (uint8_t)escaped;
            i += PERCENT_ESCAPE_BYTES - 1;
        } else if (form && in.p[i] == '+') {
            out[n++] = ' ';
        } else {
            out[n++] = in.p[i];
        }
    }
    out[n] = 0;
    return slice_of(out, n);
}
