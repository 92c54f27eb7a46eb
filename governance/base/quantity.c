/* Times, durations and sizes as people write them. */
#include "base/calendar.h"
#include "base/codec.h"
#include "base/rfc3339.h"

#include <stdio.h>

enum { MS_SECOND = 1000, MS_MINUTE = 60 * MS_SECOND, MS_HOUR = 60 * MS_MINUTE };
#define MS_DAY (24 * (int64_t)MS_HOUR)

/* Days since 1970-01-01 in the proleptic Gregorian calendar, and back. The year is counted from
 * March so that the leap day comes last (Hinnant, "chrono-Compatible Low-Level Date Algorithms").
 */
int64_t days_from_civil(int64_t year, int month, int day)
{
    year -= month <= 2;
    int64_t era = (year >= 0 ? year : year - 399) / 400;
    int64_t of_era = year - era * 400;
    int64_t of_year = (153 * (month + (month > 2 ? -3 : 9)) + 2) / 5 + day - 1;
    return era * 146097 + of_era * 365 + of_era / 4 - of_era / 100 + of_year - 719468;
}

void civil_from_days(int64_t days, int64_t *year, int *month, int *day)
{
    days += 719468;
    int64_t era = (days >= 0 ? days : days - 146096) / 146097;
    int64_t of_era = days - era * 146097;
    int64_t y = (of_era - of_era / 1460 + of_era / 36524 - of_era / 146096) / 365;
    int64_t of_year = of_era - (365 * y + y / 4 - y / 100);
    int64_t m = (5 * of_year + 2) / 153;
    *day = (int)(of_year - (153 * m + 2) / 5 + 1);
    *month = (int)(m < 10 ? m + 3 : m - 9);
    *year = y + era * 400 + (*month <= 2);
}

const char *time_text(int64_t ms, char out[TIME_TEXT_SIZE])
{
    int64_t days = ms / MS_DAY;
    int64_t left = ms % MS_DAY;
    if (left < 0) {
        left += MS_DAY;
        days--;
    }
    int64_t year;
    int month, day;
    civil_from_days(days, &year, &month, &day);
    if (year < 0 || year > 9999) { /* outside what RFC 3339 can write */
        snprintf(out, TIME_TEXT_SIZE, "%lldms", (long long)ms);
        return out;
    }
    int t = (int)left;
    const int pair[] = {(int)year / 100,    (int)year % 100,    month,        day, t / MS_HOUR,
                        t / MS_MINUTE % 60, t / MS_SECOND % 60, t % 1000 / 10};
    static const uint8_t place[] = {0, 2, 5, 8, 11, 14, 17, 20};
    static const char pattern[] = "0000-00-00T00:00:00.000Z";
    memcpy(out, pattern, sizeof pattern);
    for (size_t i = 0; i < sizeof place; i++) {
        out[place[i]] = (char)('0' + pair[i] / 10);
        out[place[i] + 1] = (char)('0' + pair[i] % 10);
    }
    out[sizeof pattern - 3] = (char)('0' + t % 10);
    return out;
}

int days_in_month(int year, int month)
{
    static const uint8_t days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    bool leap = (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;
    return days[month - 1] + (month == 2 && leap);
}

static bool parse_time(struct slice s, unsigned allowed, int64_t *ms)
{
    struct rfc3339 t;
    if (!rfc3339_parse(s, allowed | RFC3339_LOWER_CASE | RFC3339_LEAP_SECOND, &t))
        return false;
    *ms = rfc3339_seconds(&t) * MS_SECOND + t.nanos / 1000000;
    return true;
}

bool time_parse(struct slice s, int64_t *ms)
{
    return parse_time(s, 0, ms);
}

bool time_parse_lenient(struct slice s, int64_t *ms)
{
    return parse_time(s, RFC3339_SPACE | RFC3339_SHORT_OFFSET | RFC3339_NO_SECONDS, ms);
}

bool time_read(const char *text, int64_t now_ms, bool end, int64_t *ms)
{
    struct slice s = slice_str(text);
    int64_t today = now_ms - (now_ms % MS_DAY + MS_DAY) % MS_DAY, ago;
    if (time_parse_lenient(s, ms))
        return true;
    if (slice_eq_str(s, "now")) {
        *ms = now_ms;
        return true;
    }
    bool yesterday = slice_eq_str(s, "yesterday");
    if (yesterday || slice_eq_str(s, "today")) {
        *ms = today + (end ? MS_DAY : 0) - (yesterday ? MS_DAY : 0);
        return true;
    }
    struct slice word = SLICE_LIT(" ago"), length = s;
    if (s.n > word.n && slice_eq(slice_of(s.p + s.n - word.n, word.n), word))
        length.n -= word.n;
    if (duration_parse(length, &ago) && ago >= 0) {
        *ms = now_ms - ago;
        return true;
    }
    size_t at = RFC3339_DATE_BYTES;
    struct rfc3339 date;
    if (s.n < at || !rfc3339_parse_date(slice_of(s.p, at), &date))
        return false;
    *ms = days_from_civil(date.year, date.month, date.day) * MS_DAY;
    if (at == s.n) {
        *ms += end ? MS_DAY : 0;
        return true;
    }
    /* "2026-12-01 09:00", with seconds or without: UTC, as times are shown. */
    char full[32];
    int n = s.n - at == 6 || s.n - at == 9 ? snprintf(full, sizeof full, "%.10sT%s%sZ", text,
                                                      text + at + 1, s.n - at == 6 ? ":00" : "")
                                           : 0;
    return n > 0 && (text[at] == ' ' || text[at] == 'T') && time_parse(slice_str(full), ms);
}

struct unit {
    const char *name;
    int64_t factor;
};

/* Years come after the unit that divides everything, so they are read but never written. */
static const struct unit duration_units[] = {
    {"d", 24 * (int64_t)MS_HOUR}, {"h", MS_HOUR}, {"m", MS_MINUTE}, {"s", MS_SECOND}, {"ms", 1},
    {"y", 365 * (int64_t)MS_DAY}};

static const struct unit size_units[] = {{"TiB", INT64_C(1) << 40},
                                         {"GiB", INT64_C(1) << 30},
                                         {"MiB", INT64_C(1) << 20},
                                         {"KiB", INT64_C(1) << 10},
                                         {"", 1},
                                         {"B", 1},
                                         {"kB", 1000},
                                         {"KB", 1000},
                                         {"MB", 1000 * 1000},
                                         {"GB", 1000 * 1000 * 1000},
                                         {"TB", INT64_C(1000000000000)}};
enum { SIZE_UNITS_BINARY = 5 }; /* the ones that size_text writes come first */

/* digits [ "." digits ] unit, where the product must be a whole number. */
static bool quantity_parse(struct slice s, const struct unit *units, size_t units_n, int64_t *out)
{
    int64_t whole = slice_take_int(&s, INT64_MAX), fraction = 0, scale = 1;
    if (slice_take(&s, ".")) {
        size_t n = s.n;
        fraction = slice_take_digits(&s, 6); /* so that the product stays in 64 bits */
        for (; n > s.n; n--)
            scale *= 10;
    }
    if (whole < 0 || fraction < 0)
        return false;
    for (size_t i = 0; i < units_n; i++) {
        if (!slice_eq_str(s, units[i].name))
            continue;
        int64_t part;
        if (__builtin_mul_overflow(whole, units[i].factor, &whole) ||
            __builtin_mul_overflow(fraction, units[i].factor, &part) || part % scale != 0 ||
            __builtin_add_overflow(whole, part / scale, out))
            return false;
        return true;
    }
    return false;
}

static bool unbounded(struct slice s, int64_t *out)
{
    if (!slice_eq_str(s, "forever") && !slice_eq_str(s, "unlimited"))
        return false;
    *out = -1;
    return true;
}

bool duration_parse(struct slice s, int64_t *ms)
{
    return unbounded(s, ms) ||
           quantity_parse(s, duration_units, sizeof duration_units / sizeof *duration_units, ms);
}

bool size_parse(struct slice s, int64_t *size_bytes)
{
    return unbounded(s, size_bytes) ||
           quantity_parse(s, size_units, sizeof size_units / sizeof *size_units, size_bytes);
}

static void quantity_text(int64_t v, const struct unit *units, size_t units_n, char *out)
{
    for (size_t i = 0; i < units_n; i++) {
        if (v % units[i].factor != 0)
            continue;
        snprintf(out, TIME_TEXT_SIZE, "%lld%s", (long long)(v / units[i].factor), units[i].name);
        return;
    }
}

void duration_text(int64_t ms, char out[TIME_TEXT_SIZE])
{
    if (ms < 0)
        snprintf(out, TIME_TEXT_SIZE, "forever");
    else if (ms == 0)
        snprintf(out, TIME_TEXT_SIZE, "0s");
    else
        quantity_text(ms, duration_units, sizeof duration_units / sizeof *duration_units, out);
}

void size_text(int64_t size_bytes, char out[TIME_TEXT_SIZE])
{
    if (size_bytes < 0)
        snprintf(out, TIME_TEXT_SIZE, "unlimited");
    else if (size_bytes == 0)
        snprintf(out, TIME_TEXT_SIZE, "0");
    else
        quantity_text(size_bytes, size_units, SIZE_UNITS_BINARY, out);
}
