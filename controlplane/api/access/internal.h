/* Access control, for the rest of the API. */
#ifndef API_ACCESS_INTERNAL_H
#define API_ACCESS_INTERNAL_H

#include "api/internal.h"

/* ---- cookie.c: The cookies of browser sessions, and the check that a request comes from the
 * console. */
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

/* ---- record_subjects.c: Permissions on the subjects of record types (value.subjects: record). */
/* Does a topic that lists the type allow what `q` asks about its subject? */
bool api_type_allows(struct api_ctx *x, const struct access_question *q);
/* For a request that the caller's permissions on the subject do not allow, for the reason `why`.
 * Returns NULL if a topic that lists the type allows it, and otherwise the reason. */
const char *api_type_denial(struct api_ctx *x, struct access_need need, struct slice subject,
                            const char *why);

/* ---- team_access.c: The admin API's side of catalogue/access/team_rights.h. */
/* May the caller see that this group reads the topic? */
bool api_sees_reader(const struct api_ctx *x, struct slice group, struct slice topic);
/* Is the route one that planning and applying documents needs? A team's token may call no other. */
bool api_route_is_for_team_tokens(const struct api_route *route);

#endif
