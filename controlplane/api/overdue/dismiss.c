/* POST /v1/overdue/dismiss. The receiving node checks that the record is unanswered, and only then
 * forwards the request to the controller. */
#include "api/overdue/internal.h"

#include "api/handlers.h"
#include "api/reason.h"
#include "base/minmax.h"

struct dismiss_call {
    struct slice text;
    struct body_overdue_dismissal *body;
    size_t relations_n;
};

/* Returns false after responding with the problem. */
static bool read_dismissal(struct api_ctx *x, struct api_pending *p, struct dismiss_call *call)
{
    struct json_doc doc = {0};
    bool is_valid =
        api_body(x, &doc) && api_has_known_members(x, &doc, body_overdue_dismissal_type);
    json_free(&doc);
    if (!is_valid)
        return false;
    call->text = arena_copy(&p->arena, x->call->body);
    struct body_overdue_dismissal *d = call->body =
        BODY_READ(overdue_dismissal, call->text, &p->arena);
    if (!API_CHECK(x, d, service) || !API_CHECK(x, d, topic) || !API_CHECK(x, d, partition) ||
        !API_CHECK(x, d, offset) || !API_CHECK(x, d, reason))
        return false;
    const char *denial = api_producer_denial(x, d->service);
    if (!d->service.n || !d->topic.n || d->partition < 0 || d->offset < 0)
        api_problem(x, 422, "value.invalid",
                    "service, topic, partition and offset must name a record of the list");
    else if (!api_is_reason(d->reason))
        api_problem(x, 422, "value.invalid", "reason must be one line of 1 to %d characters",
                    API_REASON_MAX);
    else if (denial)
        api_problem(x, 403, "access.denied", "%s", denial);
    else
        return true;
    return false;
}

static void on_checked(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                       size_t n)
{
    const struct dismiss_call *call = p->state;
    const struct body_overdue_dismissal *d = call->body;
    struct body_overdue_page page = overdue_merge_pages(x, part, n);
    struct api_call again = {.method = SLICE_LIT("POST"),
                             .path = slice_str(p->route->path),
                             .body = call->text,
                             .correlation_id = p->correlation_id};
    size_t checking_n = 0;
    BODY_EACH (s, page.statuses)
        checking_n += strcmp(s->status.state, "checking") == 0 && !s->lacks_records;
    if (page.records.n > 0)
        api_call_encode(&again, &p->caller, SLICE_NULL, &p->again);
    else if (checking_n < call->relations_n)
        api_problem(x, 503, "unavailable",
                    "the replies of %.*s to %.*s are not being checked now: see writ overdue",
                    SLICE_FMT(d->service), SLICE_FMT(d->topic));
    else
        api_problem(x, 404, "not-found",
                    "%.*s/%lld@%lld is not waiting for a reply of %.*s: it has been answered or "
                    "dismissed, needs no reply, or does not exist",
                    SLICE_FMT(d->topic), (long long)d->partition, (long long)d->offset,
                    SLICE_FMT(d->service));
}

/* Returns false after responding with the problem. */
static bool check_record(struct api_ctx *x, struct api_pending *p, struct dismiss_call *call)
{
    const struct body_overdue_dismissal *d = call->body;
    struct body_overdue_node_request request = {.at_once = true, .is_for_one = true};
    struct viewer viewer = api_viewer(x);
    for (size_t i = 0; i < view_relations_count(x->view); i++) {
        const struct view_relation *r = view_relation_at(x->view, i);
        if (overdue_matches((struct overdue_filter){d->service, d->topic}, r) &&
            overdue_sees_counts(&viewer, r))
            *BODY_ADD(&request.queries, x->arena) =
                (struct body_overdue_query){.after = {.relation = (int64_t)r->key,
                                                      .partition = min_i64(d->partition, INT32_MAX),
                                                      .offset = d->offset},
                                            .limit = 1};
    }
    call->relations_n = request.queries.n;
    if (call->relations_n == 0) {
        api_problem(x, 404, "not-found", "%.*s declares no replies to %.*s that you may see",
                    SLICE_FMT(d->service), SLICE_FMT(d->topic));
        return false;
    }
    p->on_gathered = on_checked;
    overdue_gather_pages(x, p, request);
    return true;
}

static void store_dismissal(struct api_ctx *x, struct api_pending *p,
                            const struct body_overdue_dismissal *d)
{
    struct request *r = api_request_new(x, REQUEST_OVERDUE_DISMISS);
    relation_dismissal_set(r, &(struct relation_dismissal){.service = d->service,
                                                           .topic = d->topic,
                                                           .reason = d->reason,
                                                           .partition = (int32_t)d->partition,
                                                           .offset = d->offset});
    p->on_result = api_no_content;
    api_ask_catalogue(x, r, p);
}

void api_dismiss_overdue(struct api_ctx *x)
{
    if (x->call->passed_on && !api_is_controller(x)) {
        api_pass_on(x);
        return;
    }
    struct api_pending *p = api_pending_new(x);
    struct dismiss_call *call = p->state = arena_zalloc(&p->arena, 1, sizeof *call);
    bool is_valid = read_dismissal(x, p, call);
    if (is_valid && x->call->passed_on)
        store_dismissal(x, p, call->body);
    else if (!is_valid || !check_record(x, p, call))
        api_pending_free(p);
}
