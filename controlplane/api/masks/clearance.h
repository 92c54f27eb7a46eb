/* Clearance for the routes that reveal or move the real records of a masked topic. Internal to the
 * module. */
#ifndef API_CLEARANCE_H
#define API_CLEARANCE_H

#include "api/internal.h"

/* `topic` may name a derived topic, or none. */
bool api_lacks_clearance(const struct api_ctx *x, struct slice topic);
/* The sentence that names the missing Grant, or NULL if the caller needs none. */
const char *api_clearance_denial(struct api_ctx *x, struct slice topic);
/* Returns false after responding with that sentence. */
bool api_cleared_or_403(struct api_ctx *x, struct slice topic);

/* A node without a lease may lack a mask or a revocation. If it has masked topics, this returns
 * false after responding with 503 to a caller other than root. */
bool api_may_quote_records_or_503(struct api_ctx *x);

#endif
