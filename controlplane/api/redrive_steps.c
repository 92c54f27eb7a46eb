/* The requests by which writ redrive claims, resolves and discards records
 * (catalogue/redrive/resolved.h). */
#include "api/bodies.h"
#include "api/handlers.h"
#include "api/masks/clearance.h"
#include "catalogue/redrive/resolved.h"
#include "catalogue/redrive/written_topics.h"
#include "policy/delivery/quarantine.h"

/* The topic's quarantine, or the dead letters of the group that the query names. Returns NULL after
 * responding with the problem. */
static const struct view_topic *find_source(struct api_ctx *x)
{
    const struct slice name = x->param[0], group = api_query(x, "group");
    if (!api_gets_real_data(x, name, PURPOSE_COMPARE))
        return NULL;
    const struct view_topic *topic = view_topic_by_name(x->view, name), *source = NULL;
    if (group.p)
        source = view_dead_letters(x->view, name, group);
    else if (topic && !topic->deleted)
        source = view_quarantine(x->view, topic);
    if (!source)
        api_problem(x, 404, "topic.unknown", "%.*s has no %s", SLICE_FMT(name),
                    group.p ? "dead letters of this group" : "quarantine");
    return source;
}

void api_get_redrive_state(struct api_ctx *x)
{
    const struct view_topic *source = find_source(x);
    int64_t partition = slice_to_int(api_query(x, "partition"), INT32_MAX);
    if (!source)
        return;
    if (!view_allows(x->view, FEATURE_RESOLVED_RECORDS)) {
        api_problem(x, 501, "request.unknown",
                    "this needs every node at release 0.8.0 or a later one");
        return;
    }
    if (partition < 0 || partition >= source->partitions_n) {
        api_problem(x, 400, "query.invalid", "partition must be from 0 to %d",
                    source->partitions_n - 1);
        return;
    }
    struct partition_resolved state;
    struct bytes text = {0};
    view_resolved_copy(source, (int32_t)partition, &state);
    resolved_write(&state, &text);
    struct body_redrive_state body = {
        .state = bytes_slice(&text), .principal = x->principal, .once_topic = SLICE_LIT("")};
    const struct slice group = api_query(x, "group");
    const struct view_topic *written = group.p ? view_shortest_once_window(x->view, group) : NULL;
    if (written)
        body.once_window_ms = written->contract->once.window_ms;
    if (written && api_sees_topic(x, written->name))
        body.once_topic = written->name;
    api_respond(x, 200, BODY_VALUE(redrive_state, &body));
    bytes_free(&text);
    resolved_free(&state);
}

/* ---- steps ---- */

static bool is_within(int64_t value, int64_t max)
{
    return value >= 0 && value <= max;
}

static bool step_is_valid(const struct body_redrive_step *s)
{
    bool has_claim = s->producer_id >= QUARANTINE_PRODUCER_ID;
    return is_within(s->partition, INT32_MAX) && is_within(s->start, OFFSET_SET_END_MAX) &&
           is_within(s->epoch, INT16_MAX) && is_within(s->destination, INT32_MAX) &&
           s->records >= 0 && (has_claim || (s->producer_id == 0 && s->epoch == 0)) &&
           (s->epoch > 0 || s->claims.n == 0);
}

static void submit_step(struct api_ctx *x, const struct view_topic *source,
                        const struct body_redrive_step *s)
{
    /* When a run has ended, no reader may get the records that it has resolved. */
    bool is_last = s->producer_id == 0 && s->resolves.n > 0;
    struct request *r = api_request_new(x, is_last ? REQUEST_REDRIVE_END : REQUEST_REDRIVE_STEP);
    struct redrive_step *step = arena_alloc(&r->arena, sizeof *step);
    *step = (struct redrive_step){.partition = (int32_t)s->partition,
                                  .history_ms = s->history,
                                  .resolves = arena_copy(&r->arena, s->resolves),
                                  .serial = s->serial,
                                  .start = s->start,
                                  .claim = {.producer_id = s->producer_id,
                                            .epoch = (int16_t)s->epoch,
                                            .destination = (int32_t)s->destination,
                                            .is_for_queue = s->for_queue},
                                  .claims = arena_copy(&r->arena, s->claims),
                                  .records = s->records,
                                  .outcome = s->corrected ? REDRIVE_CORRECTED : REDRIVE_REDRIVEN};
    r->name = arena_copy(&r->arena, source->name);
    r->redrive = (struct request_redrive){step, 1};
    struct api_pending *p = api_pending_new(x);
    p->on_result = api_no_content;
    api_ask_catalogue(x, r, p);
}

void api_take_redrive_step(struct api_ctx *x)
{
    struct json_doc doc = {0};
    const struct view_topic *source = find_source(x);
    const struct body_redrive_step *s =
        source && api_body(x, &doc) ? API_READ(x, &doc, redrive_step) : NULL;
    if (s && step_is_valid(s))
        submit_step(x, source, s);
    else if (s)
        api_problem(x, 422, "value.invalid", "the step is malformed");
    json_free(&doc);
}

/* ---- discards ---- */

static void on_discarded(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    (void)p;
    if (r->code) {
        api_problem_result(x, r);
        return;
    }
    struct body_discard_result body = {0};
    if (r->changed)
        body.records = BODY_READ(discard_result, bytes_slice(&r->body), x->arena)->records;
    api_respond(x, 200, BODY_VALUE(discard_result, &body));
}

static bool discard_is_valid(const struct body_discard_request *d)
{
    int64_t previous = -1;
    BODY_EACH (part, d->partitions) {
        if (part->partition <= previous || part->partition > INT32_MAX)
            return false;
        previous = part->partition;
    }
    return d->partitions.n > 0;
}

static void submit_discard(struct api_ctx *x, const struct view_topic *source,
                           const struct body_discard_request *d)
{
    struct request *r = api_request_new(x, REQUEST_DISCARD);
    struct redrive_step *step = arena_zalloc(&r->arena, d->partitions.n, sizeof *step);
    int32_t n = 0;
    BODY_EACH (part, d->partitions)
        step[n++] = (struct redrive_step){.partition = (int32_t)part->partition,
                                          .history_ms = part->history,
                                          .resolves = arena_copy(&r->arena, part->offsets)};
    r->name = arena_copy(&r->arena, source->name);
    r->redrive = (struct request_redrive){step, n};
    api_take_accept(x, r);
    struct api_pending *p = api_pending_new(x);
    p->on_result = on_discarded;
    api_ask_catalogue(x, r, p);
}

/* A group may discard its own dead letters. Anybody else needs the permission of a cut. */
static bool may_discard(struct api_ctx *x, const struct view_topic *source)
{
    const struct access_need deleting = {ACCESS_DELETE, ACCESS_TOPIC};
    const char *denial = api_manages_own_queue(x) ? NULL : api_denial(x, deleting, source->name);
    if (denial)
        api_problem(x, 403, "access.denied", "%s", denial);
    return denial == NULL;
}

void api_discard_records(struct api_ctx *x)
{
    struct json_doc doc = {0};
    const struct view_topic *source = find_source(x);
    bool has_body = source && may_discard(x, source) && api_body(x, &doc);
    const struct body_discard_request *d = has_body ? API_READ(x, &doc, discard_request) : NULL;
    if (d && discard_is_valid(d))
        submit_discard(x, source, d);
    else if (d)
        api_problem(x, 422, "value.invalid", "partitions must be listed in ascending order");
    json_free(&doc);
}
