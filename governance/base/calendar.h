/* The proleptic Gregorian calendar. Days count from 1970-01-01, and months and their days from 1.
 */
#ifndef BASE_CALENDAR_H
#define BASE_CALENDAR_H

#include <stdint.h>

int64_t days_from_civil(int64_t year, int month, int day);
void civil_from_days(int64_t days, int64_t *year, int *month, int *day);
int days_in_month(int year, int month);

#endif
