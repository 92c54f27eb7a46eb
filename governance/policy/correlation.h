/* The ids by which the ledger finds a rejected record. Whoever stores one and whoever searches for
 * it derive the same text from the header's value. */
#ifndef POLICY_CORRELATION_H
#define POLICY_CORRELATION_H

#include "base/slice.h"

enum { CORRELATION_ID_BYTES = 256, CORRELATION_TRACE_BYTES = 32 };

/* Is this the name of a header that carries a correlation id, in any case? */
bool correlation_is_header(struct slice name);
/* Printable ASCII, with '?' for other bytes. An id that does not fit, or that has such bytes, ends
 * in a hash of the whole, so that different ids stay different. */
void correlation_text(struct slice id, char out[CORRELATION_ID_BYTES]);
/* The trace id in a W3C traceparent, borrowed; SLICE_NULL: it is not one. */
struct slice correlation_trace_id(struct slice traceparent);

#endif
