/* writ redrive hands records over to the brokers itself; what it needs here is a word in the audit
 * log before it begins. */
#include "api/internal.h"

static void on_result(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    (void)p;
    if (r->code)
        api_problem_result(x, r);
    else
        x->resp->status = 204;
}

void api_begin_redrive(struct api_ctx *x)
{
    struct request *r = api_request_new(x, REQUEST_REDRIVE);
    struct api_pending *p = api_pending_new(x);
    r->name = arena_copy(&r->arena, x->param[0]);
    p->on_result = on_result;
    api_ask_catalogue(x, r, p);
}
