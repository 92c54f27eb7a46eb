#include "cel/times.h"

#include "base/calendar.h"

#include <inttypes.h>
#include <stdio.h>

__extension__ typedef __int128 int128;

#define TIMESTAMP_SECONDS_MIN INT64_C(-62135596800)
#define TIMESTAMP_SECONDS_MAX INT64_C(253402300799)
#define DURATION_SECONDS_MAX  INT64_C(315576000000)
#define FRACTION_UNIT         INT64_C(1000000000000000000)

static bool normalize_time(int64_t seconds, int64_t nanos, struct cel_time *out)
{
    int64_t rest = nanos % CEL_NANOS_PER_SECOND;
    out->nanos = (int32_t)(rest < 0 ? rest + CEL_NANOS_PER_SECOND : rest);
    return !__builtin_add_overflow(seconds, nanos / CEL_NANOS_PER_SECOND - (rest < 0),
                                   &out->seconds);
}

struct cel_value cel_timestamp(int64_t seconds, int64_t nanos)
{
    struct cel_time t;
    if (!normalize_time(seconds, nanos, &t) || t.seconds < TIMESTAMP_SECONDS_MIN ||
        t.seconds > TIMESTAMP_SECONDS_MAX)
        return cel_error("the timestamp is outside the years 1 to 9999");
    return (struct cel_value){.kind = CEL_TIMESTAMP, .time = t};
}

struct cel_value cel_duration(int64_t seconds, int64_t nanos)
{
    struct cel_time t;
    if (!normalize_time(seconds, nanos, &t) || t.seconds < -DURATION_SECONDS_MAX - (t.nanos > 0) ||
        t.seconds > DURATION_SECONDS_MAX)
        return cel_error("the duration is out of range");
    return (struct cel_value){.kind = CEL_DURATION, .time = t};
}

bool cel_duration_nanos(struct cel_time t, int64_t *out)
{
    int128 nanos = (int128)t.seconds * CEL_NANOS_PER_SECOND + t.nanos;
    *out = (int64_t)nanos;
    return *out == nanos;
}

/* -1: they are not digits, or exceed max. */
static int digit_pair(const uint8_t *p, int max)
{
    int high = p[0] - '0', low = p[1] - '0';
    return high >= 0 && low >= 0 && low <= 9 && high * 10 + low <= max ? high * 10 + low : -1;
}

/* Removes the digits after a point, and returns their value in parts of `unit`, a power of ten.
 * -1: there are none. */
static int64_t take_fraction(struct slice *s, int64_t unit)
{
    int64_t fraction = 0;
    size_t i = 0;
    for (; i < s->n && s->p[i] >= '0' && s->p[i] <= '9'; i++) {
        unit /= 10;
        fraction += (s->p[i] - '0') * unit;
    }
    *s = slice_from(*s, i);
    return i > 0 ? fraction : -1;
}

static bool parse_utc_offset(struct slice s, bool lenient, int *seconds)
{
    *seconds = 0;
    if (s.n == 1)
        return s.p[0] == 'Z' || (lenient && s.p[0] == 'z');
    if (!(s.n == 6 && s.p[3] == ':') && !(lenient && (s.n == 3 || s.n == 5)))
        return false;
    int hour = digit_pair(s.p + 1, 23), minute = s.n > 3 ? digit_pair(s.p + s.n - 2, 59) : 0;
    *seconds = (hour * 60 + minute) * (s.p[0] == '-' ? -60 : 60);
    return (s.p[0] == '+' || s.p[0] == '-') && hour >= 0 && minute >= 0;
}

static bool parse_timestamp(struct slice text, bool lenient, struct cel_value *out)
{
    const uint8_t *p = text.p;
    if (text.n < 20 || p[4] != '-' || p[7] != '-' || p[13] != ':' || p[16] != ':')
        return false;
    if (p[10] != 'T' && !(lenient && slice_find(SLICE_LIT("t \t\n\v\f\r"), (char)p[10])))
        return false;
    int century = digit_pair(p, 99), of_century = digit_pair(p + 2, 99);
    int year = century * 100 + of_century, month = digit_pair(p + 5, 12);
    if (century < 0 || of_century < 0 || month < 1)
        return false;
    int day = digit_pair(p + 8, days_in_month(year, month));
    int hour = digit_pair(p + 11, 23), minute = digit_pair(p + 14, 59);
    int second = digit_pair(p + 17, lenient ? 60 : 59), offset;
    struct slice rest = slice_from(text, p[19] == '.' ? 20 : 19);
    int64_t nanos = p[19] == '.' ? take_fraction(&rest, CEL_NANOS_PER_SECOND) : 0;
    if (day < 1 || hour < 0 || minute < 0 || second < 0 || nanos < 0 ||
        !parse_utc_offset(rest, lenient, &offset))
        return false;
    second += hour * 3600 + minute * 60 - offset;
    cel_set_timestamp(out, days_from_civil(year, month, day) * CEL_SECONDS_PER_DAY + second, nanos);
    return true;
}

void cel_timestamp_read(struct slice text, bool lenient, struct cel_value *out)
{
    if (!parse_timestamp(text, lenient, out))
        *out = cel_error("the string is not an RFC 3339 timestamp");
}

struct cel_value cel_timestamp_parse(struct slice text, bool lenient)
{
    struct cel_value value;
    cel_timestamp_read(text, lenient, &value);
    return value;
}

/* In nanoseconds. 0: there is none. */
static int64_t take_time_unit(struct slice *s)
{
    static const struct {
        char name[4];
        int64_t nanos;
    } time_units[] = {{"ns", 1},       {"us", 1000},      {"\u00b5s", 1000},  {"\u03bcs", 1000},
                      {"ms", 1000000}, {"s", 1000000000}, {"m", 60000000000}, {"h", 3600000000000}};
    for (size_t i = 0; i < sizeof time_units / sizeof *time_units; i++)
        if (slice_take(s, time_units[i].name))
            return time_units[i].nanos;
    return 0;
}

/* Removes leading digits. -1: there are none. It stops counting beyond 64 bits. */
static int128 take_whole(struct slice *s)
{
    int128 whole = 0;
    size_t i = 0;
    for (; i < s->n && s->p[i] >= '0' && s->p[i] <= '9'; i++)
        if (whole <= UINT64_MAX)
            whole = whole * 10 + (s->p[i] - '0');
    *s = slice_from(*s, i);
    return i > 0 ? whole : -1;
}

struct cel_value cel_duration_parse(struct slice text)
{
    bool negative = !slice_take(&text, "+") && slice_take(&text, "-");
    int128 total = 0;
    if (slice_eq_str(text, "0"))
        return cel_duration(0, 0);
    do {
        int128 whole = take_whole(&text);
        int64_t fraction = slice_take(&text, ".") ? take_fraction(&text, FRACTION_UNIT) : -1;
        int128 unit = take_time_unit(&text);
        if (unit == 0 || (whole < 0 && fraction < 0))
            return cel_error("a duration needs numbers with the units h, m, s, ms, us or ns");
        total +=
            (whole > 0 ? whole * unit : 0) + (fraction > 0 ? fraction * unit / FRACTION_UNIT : 0);
        if (total - negative > INT64_MAX)
            return cel_error("the duration is out of range");
    } while (text.n > 0);
    return cel_duration(0, (int64_t)(negative ? -total : total));
}

bool cel_zone_parse(struct slice text, int *offset_seconds)
{
    *offset_seconds = 0;
    if (slice_eq_str(text, "UTC"))
        return true;
    bool negative = !slice_take(&text, "+") && slice_take(&text, "-");
    int hour = (int)slice_take_digits(&text, 2);
    int minute = text.n == 3 && text.p[0] == ':' ? digit_pair(text.p + 1, 59) : -1;
    *offset_seconds = (hour * 60 + minute) * (negative ? -60 : 60);
    return hour >= 0 && hour <= 23 && minute >= 0;
}

struct cel_date cel_date_of(int64_t seconds)
{
    struct cel_date d = {.days =
                             seconds / CEL_SECONDS_PER_DAY - (seconds % CEL_SECONDS_PER_DAY < 0)};
    d.second = (int)(seconds - d.days * CEL_SECONDS_PER_DAY);
    civil_from_days(d.days, &d.year, &d.month, &d.day);
    return d;
}

struct slice cel_time_text(const struct cel_value *v, char text[CEL_TIME_TEXT_SIZE])
{
    struct cel_time t = v->time;
    int n;
    if (v->kind == CEL_TIMESTAMP) {
        struct cel_date d = cel_date_of(t.seconds);
        n = snprintf(text, CEL_TIME_TEXT_SIZE, "%04d-%02d-%02dT%02d:%02d:%02d.%09d", (int)d.year,
                     d.month, d.day, d.second / 3600, d.second / 60 % 60, d.second % 60, t.nanos);
    } else {
        bool negative = t.seconds < 0;
        if (negative)
            normalize_time(-t.seconds, -t.nanos, &t);
        n = snprintf(text, CEL_TIME_TEXT_SIZE, "%s%" PRId64 ".%09d", negative ? "-" : "", t.seconds,
                     t.nanos);
    }
    while (text[n - 1] == '0')
        n--;
    n -= text[n - 1] == '.';
    text[n++] = v->kind == CEL_TIMESTAMP ? 'Z' : 's';
    return slice_of(text, (size_t)n);
}
