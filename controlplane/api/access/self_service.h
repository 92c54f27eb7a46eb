/* What a signed-in caller may do without a Grant: read discoverable contracts, request access,
 * change its password, and manage the logins of its teams. Internal to the module. */
#ifndef API_SELF_SERVICE_H
#define API_SELF_SERVICE_H

#include "api/internal.h"

/* discovery.c. False while access control is off, and for a named token, which has no more than its
 * role and names. */
bool api_is_signed_in(const struct api_ctx *x);
/* A Policy opens these to the caller, whatever permissions it has. A discovered topic
 * must not be treated as one that the caller may describe, which would reveal its rejections. */
bool api_discovers_topic(const struct api_ctx *x, struct slice name);
bool api_discovers_subject(const struct api_ctx *x, struct slice subject);
bool api_discovers_any(const struct api_ctx *x);
/* May the caller describe the topic, or discover it? */
bool api_sees_contract(const struct api_ctx *x, struct slice name);
bool api_only_discovers(const struct api_ctx *x, struct slice name);

/* self_service.c. May the caller use this route although it lacks the route's permission? The
 * handler then limits the response. name: the resource of that permission. */
bool api_serves_itself(struct api_ctx *x, struct slice name);
/* For a denial: a clause that says what the caller can do instead, or "". */
const char *api_self_service_advice(struct api_ctx *x, struct slice name);
bool api_manages_login(const struct api_ctx *x, struct slice name);

#endif
