/* A record as a line of a person's export. */
#ifndef TRACE_RECORD_TEXT_H
#define TRACE_RECORD_TEXT_H

#include "events/record_ids.h"

struct record_text {
    const struct view_topic *topic;
    int32_t partition;
    int64_t offset, time_ms;
    const struct wire_record *record;
    const char *transaction; /* its state; NULL: there is none */
};

/* Appends a JSON object without line breaks. `x` has just read the IDs of this record. */
void record_text_write(struct record_ids *x, const struct record_text *r, struct bytes *out);

#endif
