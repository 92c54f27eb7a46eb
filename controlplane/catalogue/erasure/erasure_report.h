/* What audit records and the API say about an erasure. It includes no digest and no offset. */
#ifndef CATALOGUE_ERASURE_REPORT_H
#define CATALOGUE_ERASURE_REPORT_H

#include "base/json.h"
#include "catalogue/erasure/erasures.h"

/* Writes the members id, reference, by, requester, approver and records into an open object, and
 * kind and subjects if it has them. */
void erasure_put_summary(struct json_writer *w, const struct view_erasure *e);
/* Likewise for topics and not_covered. A restored topic is listed together with its origin. */
void erasure_put_topics(struct json_writer *w, const struct view_erasure *e);
void erasure_put_gaps(struct json_writer *w, const struct erasure_gap *gap, size_t n);

#endif
