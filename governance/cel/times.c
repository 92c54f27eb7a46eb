#include "cel/times.h"

#include "base/calendar.h"
#include "base/rfc3339.h"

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

void cel_timestamp_read(struct slice text, bool lenient, struct cel_value *out)
{
    struct rfc3339 t;
    if (rfc3339_parse(text, lenient ? RFC3339_JSON_SCHEMA | RFC3339_ANY_LEAP_SECOND : 0, &t))
        cel_set_timestamp(out, rfc3339_seconds(&t), t.nanos);
    else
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
    int minute = text.n == 3 && slice_take(&text, ":") ? (int)slice_to_int(text, 59) : -1;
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
