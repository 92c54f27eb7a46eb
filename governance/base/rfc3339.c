#include "base/rfc3339.h"

#include "base/calendar.h"

enum { DAY_MINUTES = 24 * 60, DAY_SECONDS = DAY_MINUTES * 60, NANOS_FIRST_DIGIT = 100000000 };

/* Returns -1 unless the two bytes are digits whose value is at most `max`. */
static inline int digit_pair(const uint8_t *p, int max)
{
    unsigned high = p[0] - (unsigned)'0', low = p[1] - (unsigned)'0';
    if (high > 9 || low > 9 || (int)(high * 10 + low) > max)
        return -1;
    return (int)(high * 10 + low);
}

bool rfc3339_parse_date(struct slice text, struct rfc3339 *out)
{
    if (text.n != RFC3339_DATE_BYTES || text.p[4] != '-' || text.p[7] != '-')
        return false;
    int century = digit_pair(text.p, 99), of_century = digit_pair(text.p + 2, 99);
    out->year = century * 100 + of_century;
    out->month = digit_pair(text.p + 5, 12);
    if (century < 0 || of_century < 0 || out->month < 1)
        return false;
    out->day = digit_pair(text.p + 8, days_in_month(out->year, out->month));
    return out->day >= 1;
}

/* Removes a point and its digits, if *s begins with a point. */
static bool take_second_fraction(struct slice *s, struct rfc3339 *out)
{
    if (s->n == 0 || s->p[0] != '.')
        return true;
    int32_t nanos = 0, unit = NANOS_FIRST_DIGIT;
    size_t i = 1;
    for (; i < s->n && s->p[i] >= '0' && s->p[i] <= '9'; i++) {
        nanos += (s->p[i] - '0') * unit;
        unit /= 10;
    }
    out->nanos = nanos;
    out->fraction_digits = i - 1;
    *s = slice_from(*s, i);
    return out->fraction_digits > 0;
}

/* *minutes is positive east of Greenwich. */
static bool parse_zone_offset(struct slice s, unsigned allowed, int *minutes)
{
    *minutes = 0;
    if (s.n == 1)
        return s.p[0] == 'Z' || (s.p[0] == 'z' && (allowed & RFC3339_LOWER_CASE));
    bool is_full = s.n == 6 && s.p[3] == ':';
    bool is_short = s.n == 3 || s.n == 5;
    if (!is_full && !(is_short && (allowed & RFC3339_SHORT_OFFSET)))
        return false;
    int hour = digit_pair(s.p + 1, 23), minute = 0;
    if (s.n > 3)
        minute = digit_pair(s.p + s.n - 2, 59);
    if ((s.p[0] != '+' && s.p[0] != '-') || hour < 0 || minute < 0)
        return false;
    *minutes = hour * 60 + minute;
    if (s.p[0] == '-')
        *minutes = -*minutes;
    return true;
}

/* A leap second is the last second of a UTC day (RFC 3339 section 5.7). */
static bool allows_leap_second(unsigned allowed, int utc_minute)
{
    if (allowed & RFC3339_ANY_LEAP_SECOND)
        return true;
    return (allowed & RFC3339_LEAP_SECOND) && (utc_minute + 1) % DAY_MINUTES == 0;
}

bool rfc3339_parse_time(struct slice text, unsigned allowed, struct rfc3339 *out)
{
    if (text.n < sizeof "09:00Z" - 1 || text.p[2] != ':')
        return false;
    int hour = digit_pair(text.p, 23), minute = digit_pair(text.p + 3, 59), second = 0, offset;
    struct slice rest = slice_from(text, 5);
    out->nanos = 0;
    out->fraction_digits = 0;
    if (rest.n >= 3 && rest.p[0] == ':') {
        second = digit_pair(rest.p + 1, 60);
        rest = slice_from(rest, 3);
        if (!take_second_fraction(&rest, out))
            return false;
    } else if (!(allowed & RFC3339_NO_SECONDS)) {
        return false;
    }
    if (hour < 0 || minute < 0 || second < 0 || !parse_zone_offset(rest, allowed, &offset))
        return false;
    int utc_minute = hour * 60 + minute - offset;
    out->utc_second = utc_minute * 60 + second;
    return second < 60 || allows_leap_second(allowed, utc_minute);
}

static bool is_time_separator(uint8_t c, unsigned allowed)
{
    if (c == 'T')
        return true;
    if (c == 't')
        return allowed & RFC3339_LOWER_CASE;
    if (c == ' ')
        return allowed & RFC3339_SPACE;
    return c >= '\t' && c <= '\r' && (allowed & RFC3339_CONTROL_SPACE);
}

bool rfc3339_parse(struct slice text, unsigned allowed, struct rfc3339 *out)
{
    return text.n > RFC3339_DATE_BYTES && is_time_separator(text.p[RFC3339_DATE_BYTES], allowed) &&
           rfc3339_parse_date(slice_of(text.p, RFC3339_DATE_BYTES), out) &&
           rfc3339_parse_time(slice_from(text, RFC3339_DATE_BYTES + 1), allowed, out);
}

int64_t rfc3339_seconds(const struct rfc3339 *t)
{
    return days_from_civil(t->year, t->month, t->day) * DAY_SECONDS + t->utc_second;
}
