/* Parses the dates and times of RFC 3339 section 5.6. The specifications that refer to it allow
 * different variations, so each caller names those that it accepts. */
#ifndef BASE_RFC3339_H
#define BASE_RFC3339_H

#include "base/slice.h"

/* Without any of these, only the form 2026-12-01T09:00:00[.5](Z|+01:00) is accepted. */
enum rfc3339_variation {
    RFC3339_LOWER_CASE = 1 << 0,      /* t and z */
    RFC3339_SPACE = 1 << 1,           /* a space for the T */
    RFC3339_CONTROL_SPACE = 1 << 2,   /* a tab, line break or form feed for the T */
    RFC3339_SHORT_OFFSET = 1 << 3,    /* +0100 and +01 */
    RFC3339_NO_SECONDS = 1 << 4,      /* 09:00Z */
    RFC3339_LEAP_SECOND = 1 << 5,     /* second 60, in the last minute of a UTC day */
    RFC3339_ANY_LEAP_SECOND = 1 << 6, /* second 60, in any minute */
    /* The formats "date-time" and "time" of JSON Schema, as ajv-formats reads them. */
    RFC3339_JSON_SCHEMA = RFC3339_LOWER_CASE | RFC3339_SPACE | RFC3339_CONTROL_SPACE |
                          RFC3339_SHORT_OFFSET | RFC3339_LEAP_SECOND,
};

struct rfc3339 {
    int year, month, day;
    int utc_second; /* since 00:00 UTC of that date; the offset can move it out of the day */
    int32_t nanos;  /* further digits are dropped */
    size_t fraction_digits;
};

/* Each parses the whole text, and sets only the members that the text has. `allowed` is a set of
 * variations. */
bool rfc3339_parse_date(struct slice text, struct rfc3339 *out);
bool rfc3339_parse_time(struct slice text, unsigned allowed, struct rfc3339 *out);
bool rfc3339_parse(struct slice text, unsigned allowed, struct rfc3339 *out);

/* Seconds since 1970 of a result of rfc3339_parse. A leap second equals the second after it. */
int64_t rfc3339_seconds(const struct rfc3339 *t);

enum { RFC3339_DATE_BYTES = 10 };

#endif
