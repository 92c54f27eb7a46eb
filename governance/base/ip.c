#include "base/ip.h"

#include "base/codec.h"

struct slice ip_take_suffix(struct slice *text, char separator)
{
    const uint8_t *at = text->n ? memchr(text->p, separator, text->n) : NULL;
    if (!at)
        return SLICE_NULL;
    struct slice suffix = slice_of(at + 1, text->n - (size_t)(at - text->p) - 1);
    text->n = (size_t)(at - text->p);
    return suffix;
}

bool ip_parse_decimal(struct slice text, unsigned most, unsigned *out)
{
    int64_t v = slice_to_int(text, most);
    *out = (unsigned)v;
    return v >= 0 && (text.n == 1 || text.p[0] != '0');
}

bool ip_parse_v4(struct slice text, uint8_t out[4])
{
    for (size_t i = 0; i < 4; i++) {
        struct slice rest = ip_take_suffix(&text, '.');
        unsigned value;
        if (!ip_parse_decimal(text, 255, &value))
            return false;
        out[i] = (uint8_t)value;
        text = rest;
    }
    return !text.p;
}

static bool parse_group(struct slice text, uint8_t out[2])
{
    unsigned value = 0;
    for (size_t i = 0; i < text.n; i++) {
        int digit = hex_digit(text.p[i]);
        if (digit < 0)
            return false;
        value = value * 16 + (unsigned)digit;
    }
    out[0] = (uint8_t)(value >> 8);
    out[1] = (uint8_t)value;
    return text.n >= 1 && text.n <= 4;
}

/* Parses groups separated by single colons. *n receives the number of bytes written. */
static bool parse_groups(struct slice text, bool may_end_in_ipv4, uint8_t out[IP_V6_BYTES],
                         size_t *n)
{
    *n = 0;
    if (!text.n)
        return true;
    while (text.p) {
        struct slice rest = ip_take_suffix(&text, ':');
        if (!rest.p && may_end_in_ipv4 && *n + 4 <= IP_V6_BYTES && ip_parse_v4(text, out + *n))
            *n += 4;
        else if (*n + 2 <= IP_V6_BYTES && parse_group(text, out + *n))
            *n += 2;
        else
            return false;
        text = rest;
    }
    return true;
}

bool ip_parse_v6(struct slice text, uint8_t out[IP_V6_BYTES])
{
    const uint8_t *gap = text.n ? memmem(text.p, text.n, "::", 2) : NULL;
    uint8_t tail[IP_V6_BYTES];
    size_t head_n, tail_n;
    if (!gap)
        return parse_groups(text, true, out, &head_n) && head_n == IP_V6_BYTES;
    size_t at = (size_t)(gap - text.p);
    if (!parse_groups(slice_of(text.p, at), false, out, &head_n) ||
        !parse_groups(slice_of(gap + 2, text.n - at - 2), true, tail, &tail_n) ||
        head_n + tail_n >= IP_V6_BYTES)
        return false;
    memset(out + head_n, 0, IP_V6_BYTES - head_n - tail_n);
    memcpy(out + IP_V6_BYTES - tail_n, tail, tail_n);
    return true;
}
