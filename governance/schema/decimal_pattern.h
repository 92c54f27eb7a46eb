/* Expresses the limits of a decimal as patterns, because JSON Schema has no limits for a number
 * that is written as a string. The strings are those of Python and Java: "-12.50", "1.5E-7",
 * "1E+3". */
#ifndef SCHEMA_DECIMAL_PATTERN_H
#define SCHEMA_DECIMAL_PATTERN_H

#include "base/json.h"

enum decimal_limit {
    DECIMAL_GE,
    DECIMAL_GT,
    DECIMAL_LE,
    DECIMAL_LT,
    DECIMAL_MULTIPLE_OF,
    DECIMAL_MAX_DIGITS,
    DECIMAL_PLACES,
    DECIMAL_LIMITS
};

/* Writes the members "pattern" and, for limits, "allOf". Each limit is the text of a number, or
 * empty. Returns a bit for each limit that no pattern can check. */
unsigned decimal_pattern_write(const struct slice limit[DECIMAL_LIMITS], struct json_writer *w,
                               struct arena *a);

#endif
