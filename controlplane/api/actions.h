/* GET /v1/access/action: may the caller perform an action? An action can need several permissions
 * and the membership of a team. The response is advice; every request is still authorized. */
#ifndef API_ACTIONS_H
#define API_ACTIONS_H

#include "api/internal.h"

/* The checks that it shares with the routes. A denial is a reason in x->arena, or NULL. */

/* access.c */
const char *api_lacks(struct api_ctx *x, struct access_need need, struct slice name);
const char *api_denial(struct api_ctx *x, struct access_need need, struct slice name);
bool api_is_unchanged(struct api_ctx *x, const struct document *d);
/* registry.c: is the call about a file that a contract imports, from a producer of its topic, or
 * about a version that a schema of the caller refers to? */
bool api_registry_admits(struct api_ctx *x);
/* change.c: may the caller change only what its teams own? */
bool api_checks_owner(const struct api_ctx *x);
/* waiting.c */
const char *api_decision_denial(struct api_ctx *x, struct slice id, bool accepts);

#endif
