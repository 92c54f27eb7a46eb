/* Expands alarms.def with the row macros that are defined, skips its other rows, and undefines the
 * macros. It may be included several times. */
#ifndef ALARM
#define ALARM(...)
#endif
#ifndef ALARM_THRESHOLD
#define ALARM_THRESHOLD(...)
#endif
#ifndef ALARM_TEXT
#define ALARM_TEXT(...)
#endif
#ifndef ALARM_LEAD
#define ALARM_LEAD(...)
#endif
#define ALARM_GROUP(...)
#define ALARM_RULE(...)
#define ALARM_MANUAL(...)
#include "alarm/alarms.def"
#undef ALARM
#undef ALARM_THRESHOLD
#undef ALARM_TEXT
#undef ALARM_LEAD
#undef ALARM_GROUP
#undef ALARM_RULE
#undef ALARM_MANUAL
