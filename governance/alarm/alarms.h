/* A list of raised alarms. table.h adds to it. */
#ifndef ALARM_ALARMS_H
#define ALARM_ALARMS_H

#include "base/omissions.h"

/* Zero-initialize it. */
struct alarms {
    struct alarm *item; /* owned */
    size_t n, cap;
    struct omissions omitted; /* further subjects, where only the most urgent one is reported */
};

/* Copies the alarms, except those whose cause and subject `out` already has. */
void alarms_append(struct alarms *out, const struct alarms *more);
/* Each writes a member with an array: of sentences, or of objects with a name and a subject. */
void alarms_write_texts(const struct alarms *all, const char *member, struct json_writer *w);
void alarms_write_named(const struct alarms *all, const char *member, int32_t node,
                        struct json_writer *w);
void alarms_free(struct alarms *all);

#endif
