/* The checks of a Link to the other site of a pair. */
#include "mirror/migrate/inspection.h"
#include "mirror/standby/site_call.h"
#include "mirror/standby/site_jobs.h"

/* This also tests the way to each node. */
void inspect_ask_site(struct inspection *x, const struct wire_metadata_response *metadata)
{
    x->nodes.item = TASK_NEW(&x->task, struct inspection_reply, metadata->brokers_n + 1);
    for (int32_t i = -1; i < metadata->brokers_n; i++)
        x->nodes.item[x->nodes.n++].reply =
            site_ask_partner(&x->task, i < 0 ? SOURCE_ANY_BROKER : metadata->brokers[i].node_id,
                             &wire_site_request_default);
    x->topics_n = 0;
    for (int32_t i = 0; i < metadata->topics_n; i++)
        x->topics_n += !metadata->topics[i].is_internal;
}

static void check_partner(struct inspection *x, const struct wire_site_response *r)
{
    struct mirror_problem problem;
    if (view_link_of(x->view, x->link->name).cluster_id.n == 0 &&
        site_pairing_problem(x->view, x->cluster_id, r, &problem))
        findings_add(&x->findings, FINDING_ERROR, problem.code, problem.detail);
    else if (r->partner_id.n > 0 && !slice_eq(r->partner_id, x->view->cluster_id))
        FINDINGS_WARN(&x->findings, "link.other-cluster",
                      "the other site's Link names the cluster %.*s, so it will neither switch "
                      "over to this one nor stop after a failover",
                      SLICE_FMT(r->partner_id));
}

void inspect_read_site(struct inspection *x)
{
    struct mirror_problem problem;
    for (size_t i = 0; i < x->nodes.n; i++) {
        if (site_reply_problem(x->nodes.item[i].reply, &problem))
            findings_add(&x->findings, FINDING_ERROR, problem.code, problem.detail);
        else
            check_partner(x, x->nodes.item[i].reply->response);
    }
}
