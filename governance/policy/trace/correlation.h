/* The IDs by which the ledger finds a rejected record. Storing and searching derive the same
 * text from the header's value. */
#ifndef POLICY_CORRELATION_H
#define POLICY_CORRELATION_H

#include "base/slice.h"

enum { CORRELATION_ID_BYTES = 256, CORRELATION_TRACE_BYTES = 32 };

/* Is this the name of a header that carries a correlation ID? Case is ignored. */
bool correlation_is_header(struct slice name);
/* Converts an ID to printable ASCII, with '?' for other bytes. An ID that does not fit, or that
 * has such bytes, ends in a hash of the whole ID, so that different IDs stay different. */
void correlation_text(struct slice id, char out[CORRELATION_ID_BYTES]);
/* Returns the trace ID in a W3C traceparent, borrowed, or SLICE_NULL if the format is wrong. */
struct slice correlation_trace_id(struct slice traceparent);
/* The form in which IDs are compared: the trace ID of a traceparent, and any other ID as it is. */
struct slice correlation_canonical(struct slice id);
/* The key under which the ledger stores a further ID of a record. IDs from the record's content
 * have keys of their own, because only those who may read the topic may search for them. */
uint64_t correlation_key(struct slice canonical, bool is_content);

#endif
