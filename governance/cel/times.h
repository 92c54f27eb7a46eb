/* Timestamps and durations, and their texts. A function that returns a value returns a CEL_ERROR
 * if its input is invalid or out of range, and none charges steps. */
#ifndef CEL_TIMES_H
#define CEL_TIMES_H

#include "cel/value.h"

enum { CEL_NANOS_PER_SECOND = 1000000000, CEL_SECONDS_PER_DAY = 86400, CEL_TIME_TEXT_SIZE = 48 };

/* The sum of both parts, which may have any sign and size. A timestamp lies in the years 1 to 9999.
 * A duration has Protobuf's range of 10,000 years here, but one that is parsed or calculated has
 * CEL's: 64 bits of nanoseconds. */
struct cel_value cel_timestamp(int64_t seconds, int64_t nanos);
struct cel_value cel_duration(int64_t seconds, int64_t nanos);

/* Like cel_timestamp, but common values are written in place. */
static inline void cel_set_timestamp(struct cel_value *out, int64_t seconds, int64_t nanos)
{
    if ((uint64_t)seconds <= UINT32_MAX && (uint64_t)nanos < CEL_NANOS_PER_SECOND) {
        out->kind = CEL_TIMESTAMP;
        out->time = (struct cel_time){seconds, (int32_t)nanos};
    } else {
        *out = cel_timestamp(seconds, nanos);
    }
}

/* per_second: 1, 1000, 1000000 or 1000000000. */
static inline struct cel_value cel_timestamp_of_units(int64_t count, int64_t per_second)
{
    return cel_timestamp(count / per_second,
                         count % per_second * (CEL_NANOS_PER_SECOND / per_second));
}

/* RFC 3339. Digits beyond nanoseconds are dropped. `lenient` adds what JSON Schema's `date-time`
 * accepts: lower case, white space for the T, short offsets, and a leap second, which is read as
 * the following second. */
struct cel_value cel_timestamp_parse(struct slice text, bool lenient);
void cel_timestamp_read(struct slice text, bool lenient, struct cel_value *out); /* in place */
struct cel_value cel_duration_parse(struct slice text); /* "1h30m", "-1.5s" */
/* "UTC", "+05:30" or "05:30". */
bool cel_zone_parse(struct slice text, int *offset_seconds);

struct cel_date {
    int64_t days; /* since 1970 */
    int64_t year;
    int month, day; /* from 1 */
    int second;     /* of the day */
};

struct cel_date cel_date_of(int64_t seconds);

/* False: the duration does not fit. */
bool cel_duration_nanos(struct cel_time t, int64_t *out);
/* Of a timestamp or duration: "2009-02-13T23:31:30.5Z", "-1.5s". */
struct slice cel_time_text(const struct cel_value *v, char text[CEL_TIME_TEXT_SIZE]);

#endif
