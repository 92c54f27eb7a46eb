#include "api/masks/clearance.h"

#include "catalogue/masks/view_personal.h"

static const struct view_topic *masking_topic(const struct api_ctx *x, struct slice name)
{
    return view_mask_origin(x->view, view_topic_by_name(x->view, name));
}

bool api_lacks_clearance(const struct api_ctx *x, struct slice topic)
{
    const struct view_topic *t = view_topic_by_name(x->view, topic);
    return view_mask_origin(x->view, t) && !view_is_cleared(x->view, &x->caller, t);
}

const char *api_clearance_denial(struct api_ctx *x, struct slice topic)
{
    if (!api_lacks_clearance(x, topic))
        return NULL;
    return arena_printf(x->arena,
                        "%.*s masks personal data, and this needs its real records: %.*s needs a "
                        "Grant with personal: true for the topic, and no deny for %.*s",
                        SLICE_FMT(view_topic_name(masking_topic(x, topic))),
                        SLICE_FMT(x->principal), SLICE_FMT(topic));
}

bool api_cleared_or_403(struct api_ctx *x, struct slice topic)
{
    const char *why = api_clearance_denial(x, topic);
    if (why)
        api_problem(x, 403, "access.denied", "%s", why);
    return why == NULL;
}

bool api_may_quote_records_or_503(struct api_ctx *x)
{
    if (!x->call->lacks_lease || !view_quoting_needs_lease(x->view, &x->caller))
        return true;
    api_problem(x, 503, "unavailable",
                "this node has lost contact with the controller and cannot confirm permissions");
    return false;
}
