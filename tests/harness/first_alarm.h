/* Runs one of the broker's functions that raise alarms. */
#ifndef HARNESS_FIRST_ALARM_H
#define HARNESS_FIRST_ALARM_H

#include "alarm/table.h"

#include <stdio.h>

struct broker;

/* Returns whether it has raised any, and then copies the sentence of the first. */
static inline bool first_alarm(void (*check)(const struct broker *b, struct alarms *out),
                               const struct broker *b, char *text, size_t size_bytes)
{
    struct alarms all = {0};
    check(b, &all);
    bool is_raised = all.n > 0;
    if (is_raised)
        (void)snprintf(text, size_bytes, "%s", all.item[0].text);
    alarms_free(&all);
    return is_raised;
}

#endif
