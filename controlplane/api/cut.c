/* Deleting the oldest records of a topic, and previews of deletions. */
#include "api/internal.h"

static void on_result(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    if (p->dry_run)
        api_put_plan(x, r, true);
    else if (r->code)
        api_problem_result(x, r);
    else
        x->resp->status = 204;
}

/* Parses "120,,300": one offset per partition, starting at 0. An empty entry deletes nothing. */
static bool take_offsets(struct slice text, int64_t *offset, int32_t most, int32_t *n)
{
    *n = 0;
    for (bool more = text.n > 0; more; more = slice_take(&text, ",")) {
        int64_t v = slice_take_int(&text, INT64_MAX / 10 * 10 - 1);
        if (*n == most || v == SLICE_INT_OVERFLOW)
            return false;
        offset[(*n)++] = v < 0 ? 0 : v;
    }
    return *n > 0 && text.n == 0;
}

static void submit(struct api_ctx *x, struct request *r, bool dry_run)
{
    api_take_accept(x, r);
    struct api_pending *p = api_pending_new(x);
    p->dry_run = r->dry_run = dry_run;
    p->on_result = on_result;
    api_ask_catalogue(x, r, p);
}

static void cut_topic(struct api_ctx *x, bool dry_run)
{
    const struct view_topic *t = api_topic_or_404(x);
    if (!t)
        return;
    struct request *r = api_request_new(x, REQUEST_CUT);
    int64_t *offset = arena_zalloc(&r->arena, (size_t)t->partitions_n, sizeof *offset);
    if (!take_offsets(api_query(x, "starts"), offset, t->partitions_n, &r->cut.n)) {
        api_problem(x, 400, "query.invalid",
                    "starts must be a comma-separated list of at most %d offsets, one for each "
                    "partition",
                    t->partitions_n);
        request_free(r);
        return;
    }
    r->cut.offset = offset;
    r->name = arena_copy(&r->arena, t->name);
    submit(x, r, dry_run);
}

void api_cut_topic(struct api_ctx *x)
{
    cut_topic(x, false);
}

void api_plan_cut(struct api_ctx *x)
{
    cut_topic(x, true);
}

void api_plan_deletion(struct api_ctx *x)
{
    struct request *r = api_request_new(x, REQUEST_DELETE);
    r->deletion.kind = DOCUMENT_TOPIC;
    r->name = arena_copy(&r->arena, x->param[0]);
    submit(x, r, true);
}
