/* PUT /v1/cluster/edition. */
#include "policy/editions/edition.h"
#include "api/internal.h"

static void on_edition_result(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    api_put_plan(x, r, p->dry_run);
}

static void submit_edition(struct api_ctx *x, const struct json_doc *doc)
{
    uint32_t stated = json_get(doc, 0, "edition"), dry_run = json_get(doc, 0, "dry_run");
    enum edition edition;
    if (stated == JSON_NONE || !edition_parse(json_raw(doc, stated), &edition)) {
        api_problem(x, 422, "value.invalid", "edition must be " EDITION_CHOICES);
        return;
    }
    if (dry_run != JSON_NONE && json_type(doc, dry_run) != JSON_TRUE &&
        json_type(doc, dry_run) != JSON_FALSE) {
        api_problem(x, 422, "value.invalid", "dry_run must be true or false");
        return;
    }
    struct request *r = api_request_new(x, REQUEST_EDITION);
    struct api_pending *p = api_pending_new(x);
    r->edition.year = (int32_t)edition;
    p->dry_run = r->dry_run = json_type(doc, dry_run) == JSON_TRUE;
    p->on_result = on_edition_result;
    api_ask_catalogue(x, r, p);
}

void api_put_edition(struct api_ctx *x)
{
    static const char *const members[] = {"edition", "dry_run"};
    struct json_doc doc = {0};
    if (api_body(x, &doc) &&
        api_known_members(x, &doc, 0, members, sizeof members / sizeof *members))
        submit_edition(x, &doc);
    json_free(&doc);
}
