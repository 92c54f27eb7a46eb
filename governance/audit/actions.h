/* The actions that requests attempt. A rejection is stored under the action that a success would
 * have recorded. Some stored ones have the name of their API operation or Kafka request instead. */
#ifndef AUDIT_ACTIONS_H
#define AUDIT_ACTIONS_H

#include "base/slice.h"

/* Returns the request's own name if it has no action, or several. */
struct slice audit_action_of_request(struct slice request);
/* Whether a filter for `action` selects an entry. Either name may be an action's or a request's. */
bool audit_request_attempts(struct slice request, struct slice action);

#endif
