/* The route table, from which requests are dispatched and /openapi.json is generated. */
#include "api/internal.h"

#define LIST_QUERY PARAM_LIMIT, PARAM_CURSOR
#define LEDGER_QUERY                                                                               \
    PARAM_LIMIT, PARAM_POSITION, PARAM_ORDER, PARAM_SINCE, PARAM_UNTIL, PARAM_CODE,                \
        PARAM_PRINCIPAL, PARAM_KEY_ID, PARAM_CORRELATION_ID, PARAM_SCOPE

/* The permission (policy/access/access.h) is a positional argument, so a route without one does not
 * compile. The other fields of struct api_route are named. By default, a route requires a token
 * and is handled by the node that receives the request. */
/* clang-format off */
#define ROUTE(method_, path_, handler, permission, resource, ...) \
    {.method = (method_), .path = (path_), .handle = (handler), \
     .need = {ACCESS_##permission, ACCESS_##resource}, __VA_ARGS__}
/* clang-format on */

/* clang-format off */
static const struct api_route routes[] = {
#include "api/admin_routes.def"

/* The registry's routes must come last: api.c derives the registry operation from the index. */
#define REGISTRY_ROUTE(function, method, path, permission, ...) \
    ROUTE(method, path, api_registry, permission, SUBJECT, .tag = "registry", .status = 200, __VA_ARGS__),
#include "registry/routes.def"
#undef REGISTRY_ROUTE
};
/* clang-format on */

const struct api_route *api_routes(size_t *n)
{
    *n = sizeof routes / sizeof routes[0];
    return routes;
}

void api_get_openapi(struct api_ctx *x)
{
    api_openapi(x, routes, sizeof routes / sizeof routes[0]);
}
