/* Damaged records and scrubs. Each node knows only its own replicas, so every request goes to
 * all nodes. */
#include "api/internal.h"

#include "base/minmax.h"
#include "base/percent.h"

#define GUARD "loses-records"

enum { DIGITS_MAX = 18 };

static void on_all(struct api_ctx *x, struct api_pending *p, const struct api_part *part, size_t n)
{
    struct json_writer w;
    (void)p;
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_name(&w, "nodes");
    json_begin_array(&w);
    for (size_t i = 0; i < n; i++)
        if (part[i].status == 200)
            json_put_raw(&w, bytes_slice(&part[i].body));
    json_end_array(&w);
    api_put_missing(&w, part, n);
    json_end_object(&w);
}

static void ask(struct api_ctx *x, struct api_pending *p, struct slice query)
{
    p->on_gathered = on_all;
    if (api_scope_node(x)) {
        api_ask(x, p);
        return;
    }
    api_gather_all(x, p, x->call->path, query);
    for (size_t i = 0; i < p->parts_n; i++) {
        p->part[i].remove = slice_eq_str(x->call->method, "DELETE");
        p->part[i].post = slice_eq_str(x->call->method, "POST");
    }
}

void api_get_damage(struct api_ctx *x)
{
    ask(x, api_pending_new(x), SLICE_NULL);
}

static const struct view_topic *topic_or_404(struct api_ctx *x, struct slice name)
{
    const struct view_topic *t = view_topic_by_name(x->view, name);
    if (t && !t->deleted)
        return t;
    api_problem(x, 404, "topic.unknown", "topic %.*s does not exist", SLICE_FMT(name));
    return NULL;
}

void api_start_scrub(struct api_ctx *x)
{
    struct slice topic = api_query(x, "topic");
    if (topic.p && !topic_or_404(x, topic))
        return;
    struct api_pending *p = api_pending_new(x);
    p->question.scrub.topic = arena_copy(&p->arena, topic);
    p->question.scrub.with_tier = slice_eq_str(api_query(x, "tier"), "true");
    ask(x, p, x->call->query);
}

/* "10-19" or "10"; absent: all. */
static bool take_offsets(struct slice text, struct api_skip *q)
{
    q->first_offset = 0;
    q->last_offset = INT64_MAX;
    if (!text.p)
        return true;
    q->first_offset = q->last_offset = slice_take_digits(&text, DIGITS_MAX);
    if (slice_take(&text, "-"))
        q->last_offset = slice_take_digits(&text, DIGITS_MAX);
    return !text.n && q->first_offset >= 0 && q->first_offset <= q->last_offset;
}

/* The other nodes get no headers, so the reason for the audit log goes into the query. */
static struct slice query_with_reason(struct api_ctx *x)
{
    struct slice reason = api_header(x->call, "x-writ-reason");
    struct bytes query = {0};
    bytes_add_slice(&query, x->call->query);
    if (reason.n)
        bytes_add_str(&query, "&reason=");
    percent_encode(&query, slice_of(reason.p, min_u64(reason.n, API_REASON_MAX)), "");
    struct slice all = arena_copy(x->arena, bytes_slice(&query));
    bytes_free(&query);
    return all;
}

void api_skip_damage(struct api_ctx *x)
{
    struct api_skip q = {.force = slice_eq_str(api_query(x, "force"), "true")};
    struct slice name = api_query(x, "topic"), number = api_query(x, "partition");
    int64_t partition = slice_take_digits(&number, DIGITS_MAX);
    if (!name.n || partition < 0 || number.n || !take_offsets(api_query(x, "offsets"), &q)) {
        api_problem(x, 400, "query.invalid",
                    "topic and partition are required, and offsets has the form FIRST-LAST");
        return;
    }
    const struct view_topic *t = topic_or_404(x, name);
    if (!t)
        return;
    if (partition >= t->partitions_n) {
        api_problem(x, 404, "partition.unknown", "%.*s has the partitions 0 to %d",
                    SLICE_FMT(t->name), t->partitions_n - 1);
        return;
    }
    if (!slice_eq_str(api_query(x, "accept"), GUARD)) {
        api_problem(x, 422, GUARD,
                    "skipped records are lost permanently; to proceed, accept " GUARD);
        return;
    }
    struct api_pending *p = api_pending_new(x);
    struct slice reason = api_query(x, "reason");
    q.topic = arena_copy(&p->arena, name);
    q.reason = arena_copy(&p->arena, reason.n ? reason : api_header(x->call, "x-writ-reason"));
    q.partition = (int32_t)partition;
    p->question.skip = q;
    ask(x, p, query_with_reason(x));
}
