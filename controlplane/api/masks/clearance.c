#include "api/masks/clearance.h"

#include "catalogue/masks/view_personal.h"

#include <string.h>

static const struct view_topic *masking_topic(const struct api_ctx *x, struct slice name)
{
    return view_mask_origin(x->view, view_topic_by_name(x->view, name));
}

const char *api_clearance_denial(struct api_ctx *x, struct slice topic)
{
    if (!view_lacks_clearance(x->view, &x->caller, view_topic_by_name(x->view, topic)))
        return NULL;
    return arena_printf(x->arena,
                        "%.*s masks personal data, and this needs its real records: %.*s needs a "
                        "Grant with personal: true for the topic, and no deny for %.*s",
                        SLICE_FMT(view_topic_name(masking_topic(x, topic))),
                        SLICE_FMT(x->principal), SLICE_FMT(topic));
}

/* A continuation has no call. It presents the results of nodes that have checked their leases. */
static struct view_lease lease_of_call(const struct api_ctx *x)
{
    if (!x->call)
        return VIEW_LEASE_VALID;
    return (struct view_lease){.node = !x->call->lacks_lease, .site = x->call->has_site_lease};
}

enum disclosure api_disclose(const struct api_ctx *x, const struct view_topic *t,
                             enum disclosure_purpose purpose)
{
    const struct recipient to = recipient_of_api(x->view, &x->caller);
    return view_disclose(x->view, &to, t, purpose, lease_of_call(x));
}

static void respond_unconfirmed(struct api_ctx *x)
{
    api_problem(x, 503, x->call->lacks_lease ? "unavailable" : "catalogue.unconfirmed", "%s",
                view_unconfirmed_reason(x->view, lease_of_call(x)));
}

/* What monitoring and a failover need. */
static bool describes_site(const struct api_route *route)
{
    static const char *const tags[] = {"node", "nodes", "links", "sessions"};
    for (size_t i = 0; i < sizeof tags / sizeof *tags; i++)
        if (strcmp(route->tag, tags[i]) == 0)
            return true;
    return false;
}

static bool is_sensitive(const struct api_route *route)
{
    return route->need.resource == ACCESS_SECRET || route->need.resource == ACCESS_AUDIT ||
           route->handle == api_save_catalogue || route->handle == api_export_erasures;
}

/* Those who run the cluster must be able to inspect a site whose primary is lost. Changes need no
 * check here, because site_guard and hold_guard reject them. */
bool api_confirms_caller_or_503(struct api_ctx *x)
{
    const struct access_need operate = {ACCESS_ALTER, ACCESS_CLUSTER};
    if (!x->view->access || view_confirms_caller(x->view, &x->caller, lease_of_call(x)))
        return true;
    if (strcmp(x->route->method, "GET") != 0 || api_route_is_open(x) || describes_site(x->route))
        return true;
    if (!is_sensitive(x->route) && api_sees(x, operate, SLICE_NULL))
        return true;
    respond_unconfirmed(x);
    return false;
}

bool api_gets_real_data(struct api_ctx *x, struct slice topic, enum disclosure_purpose purpose)
{
    enum disclosure disclosed = api_disclose(x, view_topic_by_name(x->view, topic), purpose);
    const char *denial = disclosed == DISCLOSURE_REAL ? NULL : api_clearance_denial(x, topic);
    if (denial)
        api_problem(x, 403, "access.denied", "%s", denial);
    else if (disclosed != DISCLOSURE_REAL)
        respond_unconfirmed(x);
    return disclosed == DISCLOSURE_REAL;
}

bool api_may_quote_records_or_503(struct api_ctx *x, struct slice topic)
{
    const struct view_topic *t = topic.n ? view_topic_by_name(x->view, topic) : NULL;
    const struct recipient to = recipient_of_api(x->view, &x->caller);
    bool is_confirmed = t && !t->deleted
                            ? api_disclose(x, t, PURPOSE_QUOTE) != DISCLOSURE_UNCONFIRMED
                            : view_confirms_search(x->view, &to, lease_of_call(x));
    if (!is_confirmed)
        respond_unconfirmed(x);
    return is_confirmed;
}
