/* Encodes logical values from the human-readable form that readable.c prints. A value that the type
 * cannot hold exactly is rejected, never rounded. */
#include "avro/internal.h"

#include "base/codec.h"
#include "base/decimal.h"

#include <stdio.h>

enum { CLOCK_TEXT_MAX = 48 };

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

/* Such a string is text that somebody wrote, and not Avro's notation for bytes. */
static bool is_printable(struct slice s)
{
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] < ' ' || s.p[i] > '~')
            return false;
    return true;
}

/* Is it a number with stray characters, such as "12.50\r" or one with a pound sign? Every string is
 * also the bytes of some decimal, so this must hold for very few: about 1 in 10,000. */
static bool is_untidy_number(struct slice s)
{
    size_t digits = 0;
    bool has_words = false;
    for (size_t i = 0; i < s.n; i++) {
        uint8_t c = s.p[i];
        if (is_digit(c))
            digits++;
        else if (c == 0xc2 && slice_find(SLICE_LIT("\xa0\xa2\xa3\xa4\xa5"), (char)s.p[i + 1]))
            i++; /* a no-break space or a currency sign */
        else if (c > '~' || (c < ' ' && c != '\t' && c != '\n' && c != '\r'))
            return false;
        else
            has_words |= c > ' ' && !slice_find(SLICE_LIT(".,+-$"), (char)c);
    }
    return digits >= (has_words ? 3 : 2);
}

static const char *unscaled_of(struct encoder *e, const struct decimal *d, int64_t scale,
                               struct slice *out)
{
    const char *why = decimal_unscaled(d, scale, e->arena, out);
    e->steps -= (int64_t)(out->n * out->n / 48);
    return why;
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

/* For the types that store a scale with each value. It is the scale as written. */
static const char *put_scaled_decimal(struct encoder *e, const struct avro_type *t,
                                      const struct decimal *d)
{
    int64_t scale = decimal_scale(d);
    struct slice unscaled = SLICE_NULL;
    const char *why = scale < INT32_MIN || scale > INT32_MAX ? "has too many digits"
                                                             : unscaled_of(e, d, scale, &unscaled);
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
    uint64_t v;
    if (!decimal_magnitude(d, &v) || v > (uint64_t)INT64_MAX + d->negative)
        return t->kind == AVRO_INT ? "must be a whole number of 32 bits"
                                   : "must be a whole number of 64 bits";
    return put_integer(e, t, (int64_t)(d->negative ? 0 - v : v));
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
    if (s.n > CLOCK_TEXT_MAX || !is_printable(s))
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
        part[i] = (uint64_t)slice_to_int(slice_of(s.p + at, end - at), INT64_MAX);
        at = end + strlen(after[i]);
    }
    part[2] = part[2] * 1000 + part[3];
    if (at != s.n || (part[0] | part[1] | part[2]) > UINT32_MAX)
        return false;
    for (size_t i = 0; i < 12; i++)
        bytes_add_u8(e->out, (uint8_t)(part[i / 4] >> 8 * (i % 4)));
    return true;
}

/* Are the digits a date from 1900 to 2099, with or without a time, as in "20260131093000"? */
static bool is_compact_time(struct slice digits)
{
    char text[] = "0000-00-00T00:00:00Z";
    int64_t ms;
    if (digits.n < 8 || (digits.n < 14 && digits.n % 2))
        return false;
    for (size_t at = 0, i = 0; text[at] && i < digits.n; at++)
        if (text[at] == '0')
            text[at] = (char)digits.p[i++];
    return (slice_starts(digits, SLICE_LIT("19")) || slice_starts(digits, SLICE_LIT("20"))) &&
           time_parse(slice_str(text), &ms);
}

/* Each letter of a layout stands for one digit of a part of a date. */
static bool fits_date_layout(struct slice digits, const char *layout)
{
    static const char letters[] = "Yymdj";
    static const struct {
        int least, most;
    } part[] = {{1900, 2099}, {0, 199}, {1, 12}, {1, 31}, {1, 366}};
    bool fits = digits.n == strlen(layout);
    while (fits && *layout) {
        size_t n = strspn(layout, (char[]){*layout, '\0'}),
               i = strcspn(letters, (char[]){*layout, '\0'});
        int64_t v = slice_take_digits(&digits, n);
        fits = v >= part[i].least && v <= part[i].most;
        layout += n;
    }
    return fits;
}

/* Is the number a day of the years 1 to 9999 that spells no date, as "2026" and "260131" do? */
static bool is_day_count(struct slice text)
{
    enum { DAYS_BEFORE_1970 = 719162, DAYS_FROM_1970 = 2932896 };
    static const char layouts[][8] = {"YYYY",   "YYYYmm",  "mmYYYY",  "yymmdd",  "ddmmyy",
                                      "mmddyy", "YYYYjjj", "yyymmdd", "dmmYYYY", "mddYYYY"};
    if (slice_take(&text, "-"))
        return slice_take_int(&text, DAYS_BEFORE_1970) >= 0;
    struct slice digits = slice_of(text.p, skip_digits(text, 0));
    for (size_t i = 0; i < sizeof layouts / sizeof *layouts; i++)
        if (fits_date_layout(digits, layouts[i]))
            return false;
    return slice_to_int(digits, DAYS_FROM_1970) >= 0;
}

/* Digits for a timestamp are not a count if they spell a date, unless they count a time from 1971
 * to about 2286. */
static bool is_count(const struct encoder *e, const struct avro_clock *c, struct slice text)
{
    enum { YEAR_S = 365 * 24 * 60 * 60, SECONDS_MAX_DIGITS = 10 };
    if (!is_plain_number(text))
        return false;
    if (c->shape == CLOCK_DATE)
        return e->lenient && is_day_count(text);
    struct slice digits = slice_of(text.p, skip_digits(text, 0));
    if (c->shape == CLOCK_TIME || !is_compact_time(digits))
        return true;
    size_t n = digits.n > (size_t)c->digits ? digits.n - (size_t)c->digits : 0;
    return n <= SECONDS_MAX_DIGITS && slice_to_int(slice_of(digits.p, n), INT64_MAX) >= YEAR_S;
}

static struct slice text_of(struct encoder *e, uint32_t node)
{
    e->steps -= e->doc->node[node].length / 16;
    return json_type(e->doc, node) == JSON_STRING ? json_string(e->doc, node, e->arena)
                                                  : json_raw(e->doc, node);
}

/* JavaScript can write a large number exactly only as a string. */
static bool take_whole(struct encoder *e, const struct avro_type *t, uint32_t node,
                       const char **why)
{
    struct slice text = text_of(e, node);
    const struct avro_clock *clock =
        json_type(e->doc, node) == JSON_STRING ? readable_clock(e->schema, t) : NULL;
    struct decimal d;
    if (clock && (e->in_union || !is_count(e, clock, text)))
        *why = put_clock(e, t, clock, text);
    else if (!e->in_union && decimal_parse(text, &d))
        *why = put_whole(e, t, &d);
    else
        return false;
    return true;
}

static bool are_valid_bytes(const struct avro_type *t, struct slice s)
{
    return t->logical == LOGICAL_DECIMAL && (t->kind == AVRO_BYTES || s.n == t->n) &&
           logical_check(t, 0, s) == NULL;
}

bool readable_is_only_number(const struct avro_type *t, struct slice text)
{
    return t->logical == LOGICAL_DECIMAL && is_plain_number(text) && !are_valid_bytes(t, text);
}

static bool is_bytes_by_dialect(const struct encoder *e, const struct avro_type *t,
                                struct slice text)
{
    bool is_text = is_printable(text) || (e->dialect == DIALECT_NATIVE && is_untidy_number(text));
    return !is_text || (e->dialect == DIALECT_CONFLUENT && t->kind != AVRO_RECORD);
}

/* Also notes the string in e->decimal_strings. Only `decimal` has bytes that can be printable. */
static bool is_bytes_by_content(struct encoder *e, const struct avro_type *t, uint32_t node,
                                struct slice text)
{
    struct decimal d;
    bool is_text = is_printable(text);
    if (text.n == 0 || decimal_parse(text, &d) || is_untidy_number(text) ||
        (is_text && t->logical != LOGICAL_DECIMAL)) {
        e->decimal_strings.number |= readable_is_only_number(t, text);
        return false;
    }
    e->decimal_strings.text |= is_text;
    e->decimal_strings.bytes |= !is_text || (node > 0 && node == e->named_node);
    return true;
}

static void note_unclear(struct encoder *e, uint32_t node, const char *why)
{
    if (!e->unclear.why) {
        e->unclear.node = node;
        e->unclear.why = why;
    }
}

/* Is called for a string that is about to be read as the bytes of a decimal. Only the generator is
 * known to mean the bytes of "12.50", which are 2112952865.76 at scale 2. */
static void note_if_like_number(struct encoder *e, uint32_t node, struct slice text)
{
    struct decimal d;
    if (!e->is_generated && (decimal_parse(text, &d) || is_untidy_number(text)))
        note_unclear(
            e, node,
            "could be a number or the bytes of another one; send the number without quotes");
}

static bool take_decimal(struct encoder *e, const struct avro_type *t, uint32_t node,
                         const char **why)
{
    struct slice text = text_of(e, node);
    bool is_string = json_type(e->doc, node) == JSON_STRING;
    struct decimal d;
    if (is_string &&
        (e->lenient ? is_bytes_by_content(e, t, node, text) : is_bytes_by_dialect(e, t, text))) {
        note_if_like_number(e, node, text);
        return false;
    }
    if (!decimal_parse(text, &d)) {
        *why = slice_find(text, ',') ? "must be a number such as 1234.50; a comma is ambiguous"
                                     : "must be a number such as 1234.50";
        return text.n > 0 || e->dialect == DIALECT_NATIVE; /* no bytes are printed as "" */
    }
    *why = t->logical == LOGICAL_DECIMAL ? put_decimal(e, t, &d) : put_scaled_decimal(e, t, &d);
    if (!*why && is_string && e->ambiguous == JSON_NONE && are_valid_bytes(t, text))
        e->ambiguous = node;
    return true;
}

/* A UUID or a duration. Other text of the right length must not become its bytes. */
static bool take_fixed(struct encoder *e, const struct avro_type *t, uint32_t node,
                       const char **why)
{
    struct slice text = text_of(e, node);
    bool is_uuid = t->logical == LOGICAL_UUID;
    if (e->dialect == DIALECT_CONFLUENT && text.n == t->n) {
        size_t before = e->out->n;
        if (!is_uuid && put_duration(e, text))
            note_unclear(e, node,
                         "could be a duration or the bytes of another one; add a leading zero to a "
                         "number");
        e->out->n = before;
        return false;
    }
    if (!(is_uuid ? put_uuid(e, text) : put_duration(e, text)))
        *why = is_uuid ? "is not a UUID" : "must be a duration such as P1M2DT3.004S";
    return !*why || (e->readable && is_printable(text));
}

bool readable_encode(struct encoder *e, const struct avro_type *t, uint32_t node, const char **why)
{
    enum json_type type = json_type(e->doc, node);
    *why = NULL;
    if (type != JSON_STRING && type != JSON_NUMBER)
        return false;
    if (t->kind == AVRO_STRING || t->kind == AVRO_DOUBLE) /* frequent, and with only one form */
        return false;
    /* "P0M0DT0.000S" would pass for the 12 bytes of Avro's own JSON. */
    if (t->kind == AVRO_FIXED && type == JSON_STRING &&
        slice_eq_str(slice_str(logical_name(t)), "duration"))
        return take_fixed(e, t, node, why);
    /* writ read prints decimals as numbers within Avro's own JSON. */
    if (readable_is_decimal_bytes(t) && type == JSON_NUMBER && e->dialect == DIALECT_PRINTED) {
        e->took_number = true;
        return take_decimal(e, t, node, why);
    }
    if (!e->readable) {
        if (readable_is_decimal_bytes(t) && type == JSON_STRING)
            note_if_like_number(e, node, text_of(e, node));
        return false;
    }
    if (t->kind == AVRO_INT || t->kind == AVRO_LONG)
        return !e->doc->node[node].integer && take_whole(e, t, node, why);
    if (readable_is_decimal_bytes(t) || readable_is_scaled_decimal(t))
        return take_decimal(e, t, node, why);
    return t->kind == AVRO_FIXED && t->logical == LOGICAL_UUID && type == JSON_STRING &&
           take_fixed(e, t, node, why);
}
