#include "protobuf/known.h"

#include "base/calendar.h"
#include "base/rfc3339.h"

#include <stdio.h>

enum { BILLION = 1000000000 };
static const int64_t first_second = -62135596800, last_second = 253402300799; /* years 1 to 9999 */
static const int64_t longest = 315576000000;                                  /* 10,000 years */

/* Writes the fraction with 3, 6 or 9 digits (".500" for .5), or nothing if it is zero. */
static void add_nanos(char *out, size_t size, int64_t nanos)
{
    if (nanos == 0)
        *out = 0;
    else if (nanos % 1000000 == 0)
        snprintf(out, size, ".%03d", (int)(nanos / 1000000));
    else if (nanos % 1000 == 0)
        snprintf(out, size, ".%06d", (int)(nanos / 1000));
    else
        snprintf(out, size, ".%09d", (int)nanos);
}

bool known_timestamp_text(int64_t seconds, int64_t nanos, char out[KNOWN_TEXT_SIZE])
{
    int64_t y;
    int m, d;
    char part[12];
    if (seconds < first_second || seconds > last_second || nanos < 0 || nanos >= BILLION)
        return false;
    int64_t days = (seconds - first_second) / 86400 + first_second / 86400;
    int in_day = (int)(seconds - days * 86400);
    civil_from_days(days, &y, &m, &d);
    add_nanos(part, sizeof part, nanos);
    snprintf(out, KNOWN_TEXT_SIZE, "%04d-%02d-%02dT%02d:%02d:%02d%sZ", (int)y, m, d, in_day / 3600,
             in_day / 60 % 60, in_day % 60, part);
    return true;
}

bool known_duration_text(int64_t seconds, int64_t nanos, char out[KNOWN_TEXT_SIZE])
{
    char part[12];
    bool negative = seconds < 0 || nanos < 0;
    if (seconds < -longest || seconds > longest || nanos <= -BILLION || nanos >= BILLION ||
        (seconds > 0 && nanos < 0) || (seconds < 0 && nanos > 0))
        return false;
    add_nanos(part, sizeof part, nanos < 0 ? -nanos : nanos);
    snprintf(out, KNOWN_TEXT_SIZE, "%s%lld%ss", negative ? "-" : "",
             (long long)(seconds < 0 ? -seconds : seconds), part);
    return true;
}

/* Reads up to n digits and returns how many it read. */
static size_t read_digits(struct slice *s, size_t n, int64_t *out)
{
    size_t before = s->n;
    *out = slice_take_digits(s, n);
    return before - s->n;
}

static bool take(struct slice *s, const char *any_of)
{
    if (s->n == 0 || s->p[0] == 0 || !strchr(any_of, s->p[0]))
        return false;
    *s = slice_of(s->p + 1, s->n - 1);
    return true;
}

static bool read_nanos(struct slice *s, int32_t *nanos)
{
    int64_t v = 0;
    size_t n = 9;
    if (take(s, ".") && (n = read_digits(s, 9, &v)) == 0)
        return false;
    for (; n < 9; n++)
        v *= 10;
    *nanos = (int32_t)v;
    return true;
}

/* Protobuf's JSON allows no variation, no leap second and at most nine digits of a fraction. */
bool known_timestamp_read(struct slice s, int64_t *seconds, int32_t *nanos)
{
    struct rfc3339 t;
    if (!rfc3339_parse(s, 0, &t) || t.fraction_digits > 9)
        return false;
    *seconds = rfc3339_seconds(&t);
    *nanos = t.nanos;
    return *seconds >= first_second && *seconds <= last_second;
}

bool known_duration_read(struct slice s, int64_t *seconds, int32_t *nanos)
{
    bool negative = take(&s, "-");
    if (read_digits(&s, 12, seconds) == 0 || !read_nanos(&s, nanos) || !take(&s, "s") || s.n > 0 ||
        *seconds > longest)
        return false;
    if (negative) {
        *seconds = -*seconds;
        *nanos = -*nanos;
    }
    return true;
}

bool known_mask_put(struct slice path, struct bytes *out)
{
    for (size_t i = 0; i < path.n; i++) {
        uint8_t c = path.p[i];
        if ((c >= 'A' && c <= 'Z') || c == ',')
            return false;
        if (c == '_') {
            if (++i == path.n || path.p[i] < 'a' || path.p[i] > 'z')
                return false;
            c = (uint8_t)(path.p[i] - 'a' + 'A');
        }
        bytes_add_u8(out, c);
    }
    return true;
}

bool known_mask_read(struct slice path, struct bytes *out)
{
    for (size_t i = 0; i < path.n; i++) {
        uint8_t c = path.p[i];
        if (c == '_')
            return false;
        if (c >= 'A' && c <= 'Z') {
            bytes_add_u8(out, '_');
            c = (uint8_t)(c - 'A' + 'a');
        }
        bytes_add_u8(out, c);
    }
    return true;
}
