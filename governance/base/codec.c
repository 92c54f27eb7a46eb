#include "base/codec.h"

size_t varint_get(const uint8_t *p, const uint8_t *end, size_t max_bytes, uint64_t *out)
{
    uint64_t v = 0;
    size_t left = (size_t)(end - p);
    for (size_t i = 0; i < max_bytes && i < left; i++) {
        uint64_t part = p[i] & 0x7f;
        /* The last byte may not carry bits beyond the type: 4 bits of the fifth byte for 32 bits,
         * 1 bit of the tenth for 64. */
        if ((max_bytes == 5 && i == 4 && part > 0x0f) || (i == 9 && part > 1))
            return 0;
        v |= part << (7 * i);
        if (!(p[i] & 0x80)) {
            *out = v;
            return i + 1;
        }
    }
    return 0;
}

size_t varint_put(uint8_t *p, uint64_t v)
{
    size_t n = 0;
    while (v >= 0x80) {
        p[n++] = (uint8_t)(v | 0x80);
        v >>= 7;
    }
    p[n++] = (uint8_t)v;
    return n;
}

void bytes_add_varint(struct bytes *out, uint64_t v)
{
    uint8_t text[10];
    if (out->cap - out->n >= sizeof text)
        out->n += varint_put(out->p + out->n, v);
    else
        bytes_add(out, text, varint_put(text, v));
}

size_t varint_size(uint64_t v)
{
    size_t n = 1;
    while (v >= 0x80) {
        v >>= 7;
        n++;
    }
    return n;
}

void hex_put(uint8_t *out, struct slice in)
{
    static const char digits[] = "0123456789abcdef";
    for (size_t i = 0; i < in.n; i++) {
        out[2 * i] = (uint8_t)digits[in.p[i] >> 4];
        out[2 * i + 1] = (uint8_t)digits[in.p[i] & 15];
    }
}

void hex_add(struct bytes *out, struct slice in)
{
    bytes_reserve(out, in.n * 2);
    if (in.n > 0) /* out->p may be NULL otherwise */
        hex_put(out->p + out->n, in);
    out->n += in.n * 2;
}

int hex_digit(uint8_t c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    if (c >= 'a' && c <= 'f')
        return c - 'a' + 10;
    if (c >= 'A' && c <= 'F')
        return c - 'A' + 10;
    return -1;
}

bool hex_get(struct slice in, uint8_t *out, size_t out_cap, size_t *out_n)
{
    if (in.n % 2 != 0 || in.n / 2 > out_cap)
        return false;
    for (size_t i = 0; i < in.n; i += 2) {
        int high = hex_digit(in.p[i]);
        int low = hex_digit(in.p[i + 1]);
        if (high < 0 || low < 0)
            return false;
        out[i / 2] = (uint8_t)(high << 4 | low);
    }
    *out_n = in.n / 2;
    return true;
}

unsigned text_distance(struct slice a, struct slice b)
{
    enum { TEXT_MAX = 255 }; /* names are shorter; of longer ones the beginnings are compared */
    size_t a_n = a.n < TEXT_MAX ? a.n : TEXT_MAX;
    size_t b_n = b.n < TEXT_MAX ? b.n : TEXT_MAX;
    unsigned row[TEXT_MAX + 1];
    for (size_t j = 0; j <= b_n; j++)
        row[j] = (unsigned)j;
    for (size_t i = 1; i <= a_n; i++) {
        unsigned diagonal = row[0];
        row[0] = (unsigned)i;
        for (size_t j = 1; j <= b_n; j++) {
            unsigned best = diagonal + (a.p[i - 1] != b.p[j - 1]);
            if (row[j] + 1 < best)
                best = row[j] + 1;
            if (row[j - 1] + 1 < best)
                best = row[j - 1] + 1;
            diagonal = row[j];
            row[j] = best;
        }
    }
    return row[b_n];
}
