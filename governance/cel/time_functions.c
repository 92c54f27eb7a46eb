/* Arithmetic on timestamps and durations, and their parts. */
#include "base/calendar.h"
#include "cel/library.h"
#include "cel/times.h"

enum time_part {
    TIME_YEAR,
    TIME_MONTH,
    TIME_DAY_OF_YEAR,
    TIME_DAY_OF_MONTH,
    TIME_DATE,
    TIME_DAY_OF_WEEK,
    TIME_HOURS,
    TIME_MINUTES,
    TIME_SECONDS,
    TIME_MILLISECONDS,
};

/* The rules of a named zone change, so nodes could disagree about them. */
static const char invalid_zone[] = "a time zone must be \"UTC\" or an offset such as \"+02:00\"";

/* The variant is the sign of the second operand. */
static struct cel_value add_times(const struct cel_call *c)
{
    struct cel_time a = c->args[0].time, b = c->args[1].time;
    int64_t sign = c->overload->variant;
    int64_t seconds = a.seconds + sign * b.seconds, nanos = a.nanos + sign * b.nanos;
    if (c->overload->result->kind == CEL_TIMESTAMP)
        return cel_timestamp(seconds, nanos);
    struct cel_value sum = cel_duration(seconds, nanos);
    if (sum.kind == CEL_DURATION && !cel_duration_nanos(sum.time, &nanos))
        return cel_error("the duration is out of range");
    return sum;
}

static struct cel_value part_of_timestamp(const struct cel_call *c)
{
    int offset = 0;
    if (c->overload->args[1] != NULL && !cel_zone_parse(c->args[1].s, &offset))
        return cel_error(invalid_zone);
    struct cel_date d = cel_date_of(c->args[0].time.seconds + offset);
    const int64_t parts[] = {
        [TIME_YEAR] = d.year,
        [TIME_MONTH] = d.month - 1,
        [TIME_DAY_OF_YEAR] = d.days - days_from_civil(d.year, 1, 1),
        [TIME_DAY_OF_MONTH] = d.day - 1,
        [TIME_DATE] = d.day,
        [TIME_DAY_OF_WEEK] = (d.days % 7 + 7 + 4) % 7, /* 1970 began on a Thursday */
        [TIME_HOURS] = d.second / 3600,
        [TIME_MINUTES] = d.second / 60 % 60,
        [TIME_SECONDS] = d.second % 60,
        [TIME_MILLISECONDS] = c->args[0].time.nanos / 1000000,
    };
    return cel_int(parts[c->overload->variant]);
}

static struct cel_value part_of_duration(const struct cel_call *c)
{
    struct cel_time t = c->args[0].time;
    if (t.seconds < 0 && t.nanos > 0) { /* round towards zero */
        t.seconds++;
        t.nanos -= CEL_NANOS_PER_SECOND;
    }
    const int64_t parts[] = {
        [TIME_HOURS] = t.seconds / 3600,
        [TIME_MINUTES] = t.seconds / 60,
        [TIME_SECONDS] = t.seconds,
        [TIME_MILLISECONDS] = t.nanos / 1000000,
    };
    return cel_int(parts[c->overload->variant]);
}

static const char *check_zone(const struct cel_value *const *constants, struct arena *a, void **out)
{
    (void)a;
    int offset;
    *out = NULL;
    return constants[1] == NULL || cel_zone_parse(constants[1]->s, &offset) ? NULL : invalid_zone;
}

static const struct cel_preparer zone_checker = {.prepare = check_zone};

#define TIME_SUM(name, sign, result, a, b)                                                         \
    CEL_FUNCTION(name, add_times, sign, 1, CEL_T(result), CEL_T(a), CEL_T(b))
#define IN_ZONE(name, part)                                                                        \
    {                                                                                              \
        name, true, CEL_T(INT), {CEL_T(TIMESTAMP), CEL_T(STRING)}, part_of_timestamp, part, 8,     \
            &zone_checker                                                                          \
    }
#define OF_TIMESTAMP(name, part)                                                                   \
    CEL_METHOD(name, part_of_timestamp, part, 4, CEL_T(INT), CEL_T(TIMESTAMP)), IN_ZONE(name, part)
#define OF_ANY_TIME(name, part)                                                                    \
    OF_TIMESTAMP(name, part),                                                                      \
        CEL_METHOD(name, part_of_duration, part, 1, CEL_T(INT), CEL_T(DURATION))

static const struct cel_overload time_rows[] = {
    TIME_SUM("_+_", 1, TIMESTAMP, TIMESTAMP, DURATION),
    TIME_SUM("_+_", 1, TIMESTAMP, DURATION, TIMESTAMP),
    TIME_SUM("_+_", 1, DURATION, DURATION, DURATION),
    TIME_SUM("_-_", -1, DURATION, TIMESTAMP, TIMESTAMP),
    TIME_SUM("_-_", -1, TIMESTAMP, TIMESTAMP, DURATION),
    TIME_SUM("_-_", -1, DURATION, DURATION, DURATION),
    OF_TIMESTAMP("getFullYear", TIME_YEAR),
    OF_TIMESTAMP("getMonth", TIME_MONTH),
    OF_TIMESTAMP("getDayOfYear", TIME_DAY_OF_YEAR),
    OF_TIMESTAMP("getDayOfMonth", TIME_DAY_OF_MONTH),
    OF_TIMESTAMP("getDate", TIME_DATE),
    OF_TIMESTAMP("getDayOfWeek", TIME_DAY_OF_WEEK),
    OF_ANY_TIME("getHours", TIME_HOURS),
    OF_ANY_TIME("getMinutes", TIME_MINUTES),
    OF_ANY_TIME("getSeconds", TIME_SECONDS),
    OF_ANY_TIME("getMilliseconds", TIME_MILLISECONDS),
};

const struct cel_overloads cel_time_overloads = CEL_ROWS(time_rows);
