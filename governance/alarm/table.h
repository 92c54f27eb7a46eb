/* The causes and thresholds of alarms.def. */
#ifndef ALARM_TABLE_H
#define ALARM_TABLE_H

#include "alarm/alarms.h"

enum alarm_cause {
#define ALARM_TEXT(cause, ...) ALARM_##cause,
#include "alarm/rows.h"
    ALARM_UNKNOWN /* of another release */
};

#define ALARM_THRESHOLD(name, value) enum { ALARM_##name = (value) };
/* The compiler checks the arguments of ALARM_RAISE against these. */
#define ALARM_TEXT(cause, scope, lead, format) static const char alarm_format_##cause[] = format;
#include "alarm/rows.h"

struct alarm {
    enum alarm_cause cause;
    char *text, *subject; /* owned; the subject consists of JSON members */
};

struct alarm_lead {
    const char *command, *affects, *covered_by;
};

#define ALARM_FORMAT(cause) alarm_format_##cause
/* ALARM_RAISE(CAUSE, list, the arguments of its format) */
#define ALARM_RAISE(cause, ...) alarm_raise(ALARM_##cause, alarm_format_##cause, __VA_ARGS__)
void alarm_raise(enum alarm_cause cause, const char *format, struct alarms *out, ...)
    __attribute__((format(printf, 2, 4)));
/* The same with a text in which the format's conversions have been replaced. */
void alarm_add(enum alarm_cause cause, const char *format, struct alarms *out, const char *text);

const char *alarm_name(enum alarm_cause cause); /* NULL if the cause is unknown */
const struct alarm_lead *alarm_lead_of(const char *cause);

#endif
