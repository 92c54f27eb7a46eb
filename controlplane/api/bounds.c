/* The bounds of the named token that calls. */
#include "api/internal.h"

const struct access_bounds *api_bounds(const struct api_ctx *x)
{
    static const struct access_bounds nothing = {.role = ACCESS_ROLE_NONE};
    if (x->caller.via != CALLER_NAMED_TOKEN)
        return NULL;
    const struct view_token *t =
        x->token ? x->token : view_token_by_name(x->view, slice_str(x->caller.token));
    return t ? &t->bounds : &nothing;
}
