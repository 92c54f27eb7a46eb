/* Requests and responses whose bodies are declared in bodies/bodies.def. */
#ifndef API_BODIES_H
#define API_BODIES_H

#include "api/internal.h"
#include "bodies/bodies.h"

void api_respond(struct api_ctx *x, int status, struct body_value body);
/* The nodes that have not responded. */
struct body_integer_array api_missing_nodes(struct api_ctx *x, const struct api_part *part,
                                            size_t n);

/* The following return false or NULL after responding with the problem. */

/* Rejects unknown members. The result is in x->arena. */
void *api_read_members(struct api_ctx *x, const struct json_doc *doc, body_type *type);
#define API_READ(x, doc, type) ((body_##type##_t *)api_read_members(x, doc, body_##type##_type))
bool api_has_known_members(struct api_ctx *x, const struct json_doc *doc, body_type *type);
/* Rejects a string, boolean or integer member that has another type, or is required and absent. A
 * handler calls it for each, because the order decides which of several problems is reported. */
bool api_check_member(struct api_ctx *x, const struct body_source *request, const void *member);
#define API_CHECK(x, request, member) api_check_member(x, &(request)->parsed, &(request)->member)
/* The same for a slice for which null means absent. *out is then SLICE_NULL. */
bool api_take_slice(struct api_ctx *x, const struct body_source *request,
                    const struct slice *member, struct slice *out);
#define API_TAKE_SLICE(x, request, member, out)                                                    \
    api_take_slice(x, &(request)->parsed, &(request)->member, out)

#endif
