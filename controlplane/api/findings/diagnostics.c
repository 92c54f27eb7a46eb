/* GET /v1/nodes/{id}/diagnostics: parts of a node's report, and its metrics. */
#include "api/findings/findings.h"

#include "base/json_read.h"
#include "base/json_write.h"

enum { DIAGNOSTICS_REPORT, DIAGNOSTICS_METRICS };

static void on_diagnostics(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                           size_t n)
{
    static const char *const lists[] = {"settings", "listeners", "expiries", "limits"};
    const struct api_part *metrics = &part[DIAGNOSTICS_METRICS];
    struct json_doc report = {0};
    struct json_writer w;
    (void)p, (void)n;
    bool has_report = api_part_parse(&part[DIAGNOSTICS_REPORT], &report);
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_member_int(&w, "node", metrics->node);
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        uint32_t list = has_report ? json_find(&report, 0, lists[i]) : JSON_NONE;
        json_name(&w, lists[i]);
        json_put_raw(&w, list == JSON_NONE ? SLICE_LIT("null") : json_verbatim(&report, list));
    }
    json_member_string_if(&w, "metrics", metrics->status == 200, bytes_slice(&metrics->body));
    json_end_object(&w);
    json_free(&report);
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
