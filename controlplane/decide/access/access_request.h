/* An access request is a Grant that the API has composed (api/access/requests.c). It waits for the
 * topic's team like any other, but only once, and within limits of its own. */
#ifndef DECIDE_ACCESS_REQUEST_H
#define DECIDE_ACCESS_REQUEST_H

#include "decide/plan.h"

/* Has an access request given this Grant to the requester or to one of the requester's teams? */
bool access_request_is_own(const struct plan *p, const struct grant *g);

#endif
