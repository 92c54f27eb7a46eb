/* Asks view_disclose for the routes that quote, reveal or move records. Internal to the module. */
#ifndef API_CLEARANCE_H
#define API_CLEARANCE_H

#include "api/internal.h"
#include "catalogue/access/disclosure.h"

/* The sentence that names the missing Grant, or NULL if the caller needs none. `topic` may name a
 * derived topic, or none. */
const char *api_clearance_denial(struct api_ctx *x, struct slice topic);

enum disclosure api_disclose(const struct api_ctx *x, const struct view_topic *t,
                             enum disclosure_purpose purpose);
/* For every route. Returns false after responding with 503, if the site cannot know whether the
 * caller may still see the response. */
bool api_confirms_caller_or_503(struct api_ctx *x);
/* Returns false after responding with 403 or 503, unless the caller gets the real data. */
bool api_gets_real_data(struct api_ctx *x, struct slice topic, enum disclosure_purpose purpose);
/* Before a search that quotes records of `topic`, or of all topics if that is empty or unknown.
 * Returns false after responding with 503. */
bool api_may_quote_records_or_503(struct api_ctx *x, struct slice topic);

#endif
