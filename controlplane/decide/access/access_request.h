/* An access request is a Grant that the API has composed (api/access/requests.c). It waits for the
 * topic's team like any other, but only once, and within limits of its own. */
#ifndef DECIDE_ACCESS_REQUEST_H
#define DECIDE_ACCESS_REQUEST_H

#include "decide/plan.h"

/* Called after the whole request is planned. If the same Grant is pending already, the result has
 * the reason "request.pending" and that change's ID. */
void access_request_settle(struct plan *p);
/* Has an access request given this Grant to the requester or to one of the requester's teams? */
bool access_request_is_own(const struct plan *p, const struct grant *g);

#endif
