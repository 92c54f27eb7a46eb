/* Encodes logical values from the human-readable form that readable.c prints. A value that the type
 * cannot hold exactly is rejected, never rounded. */
#include "avro/internal.h"

#include "base/codec.h"
#include "base/decimal.h"

#include <stdio.h>

enum { UNSCALED_DIGITS_MAX = 1000, CLOCK_TEXT_MAX = 48 };

static bool is_digit(uint8_t c)
{
    return c >= '0' && c <= '9';
}

static size_t skip_digits(struct slice s, size_t at)
{
    while (at < s.n && is_digit(s.p[at]))
        at++;
    return at;
}

/* Is the text a decimal number without an exponent or leading zeros? */
static bool is_plain_number(struct slice s)
{
    size_t first = s.n > 0 && s.p[0] == '-', end = skip_digits(s, first);
    if (end == first || (s.p[first] == '0' && end > first + 1))
        return false;
    return end == s.n || (s.p[end] == '.' && end + 1 < s.n && skip_digits(s, end + 1) == s.n);
}

/* JavaScript can write a large number exactly only as a string. */
static bool number_of(const struct encoder *e, uint32_t node, struct decimal *out)
{
    enum json_type type = json_type(e->doc, node);
    struct slice text = json_raw(e->doc, node);
    if (type != JSON_NUMBER && (type != JSON_STRING || !is_plain_number(text)))
        return false;
    *out = decimal_of(text);
    return true;
}

/* Computes d * 10^scale in two's complement, with the highest byte first. */
static const char *unscaled_of(struct encoder *e, const struct decimal *d, int64_t scale,
                               struct slice *out)
{
    int64_t digits = d->n == 0 ? 0 : d->exponent + scale;
    if ((d->n > 0 && d->huge) || digits > UNSCALED_DIGITS_MAX)
        return "has too many digits";
    if (digits < (int64_t)d->n)
        return "has more decimal places than its scale";
    size_t n = (size_t)digits * 5 / 12 + 2;
    uint8_t *p = arena_zalloc(e->arena, n, 1);
    e->steps -= digits * digits / 256;
    for (uint32_t i = 0; i < (uint32_t)digits; i++) {
        unsigned carry = i < d->n ? decimal_digit(d, i) : 0;
        for (size_t k = n; k-- > 0; carry >>= 8) {
            carry += p[k] * 10U;
            p[k] = (uint8_t)carry;
        }
    }
    unsigned carry = 1;
    for (size_t k = n; d->negative && k-- > 0; carry >>= 8) {
        carry += (uint8_t)~p[k];
        p[k] = (uint8_t)carry;
    }
    for (; n > 1 && p[0] == (p[1] & 0x80 ? 0xff : 0); n--)
        p++;
    *out = slice_of(p, n);
    return NULL;
}

static const char *put_decimal(struct encoder *e, const struct avro_type *t,
                               const struct decimal *d)
{
    struct slice unscaled = SLICE_NULL;
    const char *why = unscaled_of(e, d, t->scale, &unscaled);
    if (why || (why = logical_check(t, 0, unscaled)))
        return why;
    if (t->kind == AVRO_BYTES) {
        encode_sized(e->out, unscaled);
        return NULL;
    }
    e->steps -= t->n / 16;
    if (unscaled.n > t->n || e->steps < 0)
        return "has too many digits";
    for (size_t i = unscaled.n; i < t->n; i++)
        bytes_add_u8(e->out, unscaled.p[0] & 0x80 ? 0xff : 0);
    bytes_add_slice(e->out, unscaled);
    return NULL;
}

/* For the types that store a scale with each value. It is the number of places as written. */
static const char *put_scaled_decimal(struct encoder *e, const struct avro_type *t,
                                      const struct decimal *d)
{
    const uint8_t *dot = slice_find(d->text, '.');
    size_t fraction_at = dot ? (size_t)(dot - d->text.p) + 1 : d->text.n;
    int64_t scale = (int64_t)(skip_digits(d->text, fraction_at) - fraction_at);
    struct slice unscaled = SLICE_NULL;
    if (d->n > 0 && !d->huge && scale < (int64_t)d->n - d->exponent)
        scale = (int64_t)d->n - d->exponent;
    const char *why =
        scale > UNSCALED_DIGITS_MAX ? "has too many digits" : unscaled_of(e, d, scale, &unscaled);
    if (why)
        return why;
    if (t->kind == AVRO_RECORD) {
        encode_long(e->out, scale);
        encode_sized(e->out, unscaled);
        return NULL;
    }
    size_t n = varint_size(zigzag_encode((int64_t)unscaled.n)) + unscaled.n +
               varint_size(zigzag_encode(scale));
    encode_long(e->out, (int64_t)n);
    encode_sized(e->out, unscaled);
    encode_long(e->out, scale);
    return NULL;
}

static const char *put_integer(struct encoder *e, const struct avro_type *t, int64_t v)
{
    if (t->kind == AVRO_INT && (v < INT32_MIN || v > INT32_MAX))
        return "must be a whole number of 32 bits";
    const char *why = logical_check(t, v, SLICE_NULL);
    if (!why)
        encode_long(e->out, v);
    return why;
}

static const char *put_whole(struct encoder *e, const struct avro_type *t, const struct decimal *d)
{
    struct slice unscaled = SLICE_NULL;
    if (unscaled_of(e, d, 0, &unscaled) || unscaled.n > sizeof(int64_t))
        return t->kind == AVRO_INT ? "must be a whole number of 32 bits"
                                   : "must be a whole number of 64 bits";
    uint64_t v = unscaled.p[0] & 0x80 ? UINT64_MAX : 0;
    for (size_t i = 0; i < unscaled.n; i++)
        v = v << 8 | unscaled.p[i];
    return put_integer(e, t, (int64_t)v);
}

static const char *put_clock(struct encoder *e, const struct avro_type *t,
                             const struct avro_clock *c, struct slice s)
{
    static const struct {
        const char *before, *after, *why;
    } forms[] = {
        [CLOCK_DATE] = {"", "T00:00:00Z", "must be a date such as 2026-01-31"},
        [CLOCK_TIME] = {"1970-01-01T", "Z", "must be a time such as 09:30:00"},
        [CLOCK_LOCAL_TIMESTAMP] = {"", "Z", "must be a local time such as 2026-01-31T09:30:00"},
        [CLOCK_TIMESTAMP] = {"", "", "must be a time such as 2026-01-31T09:30:00Z"},
    };
    char text[2 * CLOCK_TEXT_MAX];
    int64_t ms;
    if (s.n > CLOCK_TEXT_MAX)
        return forms[c->shape].why;
    (void)snprintf(text, sizeof text, "%s%.*s%s", forms[c->shape].before, SLICE_FMT(s),
                   forms[c->shape].after);
    if (!time_parse(slice_str(text), &ms))
        return forms[c->shape].why;
    __int128 v = (ms - (ms % 1000 + 1000) % 1000) / 1000;
    const char *dot = strchr(text, '.'), *fraction = dot ? dot + 1 : "";
    for (int i = 0; i < c->digits; i++)
        v = v * 10 + (is_digit((uint8_t)*fraction) ? *fraction++ - '0' : 0);
    while (*fraction == '0')
        fraction++;
    if (is_digit((uint8_t)*fraction))
        return "is more precise than its type";
    if (v < INT64_MIN || v > INT64_MAX)
        return "is outside the range of its type";
    return put_integer(e, t, c->shape == CLOCK_DATE ? (int64_t)v / 86400 : (int64_t)v);
}

static bool put_uuid(struct encoder *e, struct slice s)
{
    uint8_t hex[32], id[16];
    size_t n = 0;
    for (size_t i = 0; s.n == 36 && i < s.n; i++) {
        bool dash = i == 8 || i == 13 || i == 18 || i == 23;
        if (dash && s.p[i] != '-')
            return false;
        if (!dash)
            hex[n++] = s.p[i];
    }
    if (n == 0 || !hex_get(slice_of(hex, n), id, sizeof id, &n))
        return false;
    bytes_add(e->out, id, sizeof id);
    return true;
}

/* "P1M2DT3.004S" */
static bool put_duration(struct encoder *e, struct slice s)
{
    static const char *const after[] = {"M", "DT", ".", "S"};
    uint64_t part[4] = {0};
    size_t at = 1;
    if (s.n == 0 || s.p[0] != 'P')
        return false;
    for (size_t i = 0; i < 4; i++) {
        size_t end = skip_digits(s, at);
        if (end == at || end - at > 10 || (i == 3 && end - at != 3) ||
            !slice_starts(slice_of(s.p + end, s.n - end), slice_str(after[i])))
            return false;
        for (; at < end; at++)
            part[i] = part[i] * 10 + (uint64_t)(s.p[at] - '0');
        at += strlen(after[i]);
    }
    part[2] = part[2] * 1000 + part[3];
    if (at != s.n || (part[0] | part[1] | part[2]) > UINT32_MAX)
        return false;
    for (size_t i = 0; i < 12; i++)
        bytes_add_u8(e->out, (uint8_t)(part[i / 4] >> 8 * (i % 4)));
    return true;
}

bool readable_encode(struct encoder *e, const struct avro_type *t, uint32_t node, const char **why)
{
    struct slice logical = slice_str(logical_name(t));
    bool is_string = json_type(e->doc, node) == JSON_STRING;
    bool is_whole = t->kind == AVRO_INT || t->kind == AVRO_LONG;
    const struct avro_clock *clock = is_whole && is_string ? readable_clock(e->schema, t) : NULL;
    struct decimal d;
    *why = NULL;
    if (is_whole && !e->doc->node[node].integer && !e->in_union && number_of(e, node, &d))
        *why = put_whole(e, t, &d);
    else if (clock)
        *why = put_clock(e, t, clock, json_string(e->doc, node, e->arena));
    else if (t->logical == LOGICAL_DECIMAL && number_of(e, node, &d))
        *why = put_decimal(e, t, &d);
    else if ((slice_eq_str(logical, "big-decimal") || readable_is_scaled_decimal(t)) &&
             number_of(e, node, &d))
        *why = put_scaled_decimal(e, t, &d);
    else if (t->kind == AVRO_FIXED && is_string && logical.n > 0)
        return t->logical == LOGICAL_UUID
                   ? put_uuid(e, json_raw(e->doc, node))
                   : slice_eq_str(logical, "duration") && put_duration(e, json_raw(e->doc, node));
    else
        return false;
    return true;
}
