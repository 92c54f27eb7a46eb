/* The actions of the audit log, and the API operations and Kafka requests that attempt them. */
#ifndef AUDIT_ACTIONS_H
#define AUDIT_ACTIONS_H

#include "base/slice.h"

enum { AUDIT_ACTIONS_MAX = 200 };

/* Returns their number. */
size_t audit_actions_list(const char *out[AUDIT_ACTIONS_MAX]);
/* Returns the request's own name if it has no action, or several. */
struct slice audit_action_of_request(struct slice request);
/* Whether a filter for `action`, which may also be a request's name, selects this request. */
bool audit_request_attempts(struct slice request, struct slice action);

#endif
