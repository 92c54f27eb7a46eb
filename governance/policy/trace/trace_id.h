/* The spellings of trace IDs: W3C Trace Context, B3, Jaeger, X-Ray and Sentry. */
#ifndef POLICY_TRACE_ID_H
#define POLICY_TRACE_ID_H

#include "base/slice.h"

enum { TRACE_ID_DIGITS = 32, TRACE_ID_SIZE = 37, TRACE_ID_SPELLINGS = 4 };

/* The slices are distinct, and point into the given ID or into this structure. */
struct trace_id_spellings {
    struct slice id[TRACE_ID_SPELLINGS];
    size_t n;
    char lower[TRACE_ID_SIZE], upper[TRACE_ID_SIZE];
};

/* Removes surrounding white space and one pair of quotes, as a JSON header mapper adds them. */
struct slice trace_id_unquote(struct slice text);
/* The normal form of a header's value or of an ID that is searched for, in `room`: 32 lower-case
 * hexadecimal digits, or a lower-case UUID. SLICE_NULL: the text is neither. */
struct slice trace_id_normal(struct slice text, char room[TRACE_ID_SIZE]);
/* What to search for where IDs are stored as they were sent: the ID, the trace ID in a traceparent,
 * and the normal form in lower and upper case. An empty ID has none. */
void trace_id_spell(struct slice id, struct trace_id_spellings *out);
/* The value after `name`, such as "Root=", in a list with semicolons or commas, or SLICE_NULL. */
struct slice trace_id_field(struct slice list, const char *name);

#endif
