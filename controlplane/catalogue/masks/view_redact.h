/* What the ledger and the spans may say about a record of a masked topic, whoever reads them. In
 * these functions, `origin` is a result of view_mask_origin. */
#ifndef CATALOGUE_VIEW_REDACT_H
#define CATALOGUE_VIEW_REDACT_H

#include "catalogue/masks/view_personal.h"

/* verdict_redact with the origin's schema. Does nothing if `origin` is NULL. */
void view_redact_verdict(const struct view_topic *origin, struct verdict *v);
/* May the correlation ID or the trace ID of a ledger entry come from a marked header? */
bool view_hides_correlation(const struct view_topic *origin);
/* Likewise for spans. With `show`, it is enough that the header traceparent is listed. */
bool view_hides_traceparent(const struct view_topic *origin);

#endif
