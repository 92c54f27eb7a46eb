/* The cookies of browser sessions, and the check that a request comes from the console. */
#ifndef API_COOKIE_H
#define API_COOKIE_H

#include "api/internal.h"

#define COOKIE_SESSION "writ_session"
#define COOKIE_RENEWAL "writ_renewal"
#define COOKIE_SIGN_IN "writ_sign_in"

/* Browsers send a host's cookies to all its ports, so the full name includes the cluster's ID. */
struct slice cookie_get(const struct api_ctx *x, const char *name); /* SLICE_NULL: absent */
/* At most twice for a response. */
void cookie_set(struct api_ctx *x, const char *name, struct slice value, int64_t lifetime_ms);

/* False if a page of another origin may have made the browser send this request. */
bool cookie_origin_is_own(const struct api_call *call);
/* Whether a browser says that a page of another origin has sent this request, which is no read. */
bool cookie_is_foreign_change(const struct api_call *call);
bool cookie_is_foreign(const struct api_call *call); /* the same, whatever the method */
void cookie_reject_origin(struct api_ctx *x);        /* responds with 403 */

#endif
