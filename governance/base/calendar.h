/* The proleptic Gregorian calendar. Days count from 1970-01-01, and months and their days from 1.
 */
#ifndef BASE_CALENDAR_H
#define BASE_CALENDAR_H

#include "base/slice.h"

#include <stdbool.h>
#include <stdint.h>

int64_t days_from_civil(int64_t year, int month, int day);
void civil_from_days(int64_t days, int64_t *year, int *month, int *day);
int days_in_month(int year, int month);

/* Like time_parse, but also as languages print a time by default: with a space for the T, without
 * seconds, or with an offset such as +0100 or +01. The zone is required. */
bool time_parse_lenient(struct slice s, int64_t *ms);

#endif
