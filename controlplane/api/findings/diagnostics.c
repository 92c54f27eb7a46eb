/* GET /v1/nodes/{id}/diagnostics: parts of a node's report, and its metrics. */
#include "api/findings/findings.h"

enum { DIAGNOSTICS_REPORT, DIAGNOSTICS_METRICS };

static void on_diagnostics(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                           size_t n)
{
    const struct api_part *report = &part[DIAGNOSTICS_REPORT],
                          *metrics = &part[DIAGNOSTICS_METRICS];
    (void)p, (void)n;
    struct body_diagnostics *body = BODY_READ(
        diagnostics, report->status == 200 ? bytes_slice(&report->body) : SLICE_NULL, x->arena);
    body->parsed.json = SLICE_NULL; /* the report has further members, which are not filtered */
    body->node = metrics->node;
    body->metrics = metrics->status == 200 ? bytes_slice(&metrics->body) : SLICE_NULL;
    api_respond(x, 200, BODY_VALUE(diagnostics, body));
}

void api_get_diagnostics(struct api_ctx *x)
{
    const struct view_node *node = api_may_see_all(x) ? api_node_or_404(x) : NULL;
    if (!node)
        return;
    struct api_pending *p = api_pending_new(x);
    p->on_gathered = on_diagnostics;
    api_gather_one(x, p, node->id, SLICE_LIT(API_FINDINGS_PATH));
    /* There is room for one part more than there are nodes. */
    p->part[DIAGNOSTICS_METRICS] = p->part[DIAGNOSTICS_REPORT];
    p->part[DIAGNOSTICS_METRICS].path = SLICE_LIT("/metrics");
    x->outcome->parts_n = ++p->parts_n;
}
