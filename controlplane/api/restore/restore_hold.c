/* The routes that show and end a hold (catalogue/restore/hold.h). */
#include "api/internal.h"
#include "base/json_write.h"

void api_get_hold(struct api_ctx *x)
{
    static const char *const scopes[HOLD_SCOPES] = {
        [HOLD_NOTHING] = "none", [HOLD_REFUSING] = "refusing", [HOLD_ALL] = "all"};
    const struct view_hold *h = &x->view->hold;
    struct json_writer w;
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_member_bool(&w, "held", hold_exists(h));
    json_member_cstr(&w, "cluster", scopes[h->cluster]);
    json_member_int(&w, "restores", (int64_t)h->restores_n);
    json_member_time_if(&w, "since", hold_exists(h), h->since_ms);
    json_end_object(&w);
}

static void on_opened(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    (void)p;
    struct json_writer w;
    if (r->code) {
        api_problem_result(x, r);
        return;
    }
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_member_bool(&w, "was_held", r->changed);
    json_end_object(&w);
}

void api_end_hold(struct api_ctx *x)
{
    if (!api_is_administrator(x)) {
        api_problem(x, 403, "access.denied", "only an administrator can open a held cluster");
        return;
    }
    struct request *r = api_request_new(x, REQUEST_RESTORE);
    struct api_pending *p = api_pending_new(x);
    r->restore.step = RESTORE_STEP_OPEN;
    p->on_result = on_opened;
    api_ask_catalogue(x, r, p);
}
