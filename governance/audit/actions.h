/* The actions that requests attempt. A rejection is stored under the name of its API operation or
 * Kafka request, and is shown and found under the action that a success would have recorded. */
#ifndef AUDIT_ACTIONS_H
#define AUDIT_ACTIONS_H

#include "base/slice.h"

/* Returns the request's own name if it has no action, or several. */
struct slice audit_action_of_request(struct slice request);
/* Whether a filter for `action`, which may also be a request's name, selects the request. */
bool audit_request_attempts(struct slice request, struct slice action);

#endif
