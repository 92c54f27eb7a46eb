/* GET /v1/overdue. */
#include "api/overdue/internal.h"

#include "api/masks/clearance.h"
#include "base/codec.h"
#include "base/saturate.h"

enum { KEY_DIGITS = 16 };

struct list_call {
    struct overdue_filter filter;
    struct slice query;
    int64_t limit;
    struct body_overdue_page *page; /* in the second round */
};

/* ---- the second round ---- */

static void on_clues(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                     size_t n)
{
    const struct list_call *call = p->state;
    struct body_overdue_record_array records = call->page->records;
    const struct view_topic *groups = view_topic_by_name(x->view, SLICE_LIT(VIEW_GROUPS_TOPIC));
    int64_t shards = 0, doubts = 0;
    for (size_t i = 0; i < n; i++) {
        const struct body_overdue_page *found =
            BODY_READ(overdue_page, bytes_slice(&part[i].body), x->arena);
        if (part[i].status != 200 || found->records.n != records.n) {
            doubts |= DOUBT_NODE;
            continue;
        }
        shards = saturated_sum(shards, found->shards);
        for (size_t k = 0; k < records.n; k++) {
            records.item[k].clues.json = SLICE_NULL;
            records.item[k].doubts |= found->records.item[k].doubts;
            BODY_EACH (clue, found->records.item[k].clues)
                *BODY_ADD(&records.item[k].clues, x->arena) = *clue;
        }
    }
    if (groups && shards != groups->partitions_n)
        doubts |= DOUBT_GROUPS;
    BODY_EACH (record, records)
        record->doubts |= doubts;
    overdue_respond(x, call->filter, call->page);
}

static void gather_clues(struct api_ctx *x, struct api_pending *p, struct list_call *call)
{
    struct body_overdue_node_request request = {0};
    call->page = BODY_READ(overdue_page, arena_copy(&p->arena, x->call->body), &p->arena);
    BODY_EACH (record, call->page->records) {
        struct body_overdue_record *sent = BODY_ADD(&request.records, x->arena);
        *sent = (struct body_overdue_record){
            .at = record->at, .from_ms = record->from_ms, .id_key = record->id_key};
        BODY_EACH (c, record->clues)
            if (c->kind == CLUE_RETRY)
                *BODY_ADD(&sent->clues, x->arena) = (struct body_overdue_clue){
                    .topic = c->topic, .partition = c->partition, .offset = c->offset};
    }
    struct slice text = overdue_encode(BODY_VALUE(overdue_node_request, &request), &p->arena);
    p->on_gathered = on_clues;
    api_gather_all(x, p, SLICE_LIT(OVERDUE_PATH), SLICE_NULL);
    for (size_t i = 0; i < p->parts_n; i++)
        p->part[i].request = text;
}

/* ---- the first round ---- */

static void on_pages(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                     size_t n)
{
    const struct list_call *call = p->state;
    struct body_overdue_page page = overdue_merge_pages(x, part, n);
    overdue_page_cut(&page, (size_t)call->limit);
    if (page.records.n == 0) {
        overdue_respond(x, call->filter, &page);
        return;
    }
    /* The call starts again, with the page as its body. */
    struct api_call again = {.method = SLICE_LIT("GET"),
                             .path = SLICE_LIT(OVERDUE_PATH),
                             .query = call->query,
                             .body = overdue_encode(BODY_VALUE(overdue_page, &page), x->arena),
                             .correlation_id = p->correlation_id};
    api_call_encode(&again, &p->caller, SLICE_NULL, &p->again);
}

/* "DUE.RELATION.PARTITION.OFFSET", or a time. Returns false after responding with 400. */
static bool take_cursor(struct api_ctx *x, struct body_overdue_position *out)
{
    struct slice text = api_query(x, "after");
    uint64_t key = 0;
    *out = (struct body_overdue_position){
        .relation = INT64_MAX, .partition = INT32_MAX, .offset = INT64_MAX};
    if (text.n == 0 || (time_parse(text, &out->due_ms) && out->due_ms >= 0))
        return true;
    out->due_ms = slice_take_int(&text, API_CURSOR_MAX);
    bool is_valid = out->due_ms >= 0 && slice_take(&text, ".") && text.n > KEY_DIGITS;
    for (size_t i = 0; is_valid && i < KEY_DIGITS; i++, text = slice_from(text, 1)) {
        is_valid = hex_digit(text.p[0]) >= 0;
        key = key << 4 | (uint64_t)(hex_digit(text.p[0]) & 15);
    }
    out->relation = (int64_t)key;
    out->partition = slice_take(&text, ".") ? slice_take_int(&text, INT32_MAX) : -1;
    out->offset = slice_take(&text, ".") ? slice_to_int(text, INT64_MAX) : -1;
    if (is_valid && out->partition >= 0 && out->offset >= 0)
        return true;
    api_problem(x, 400, "query.invalid",
                "after must be the value of next from an earlier page, or an RFC 3339 time");
    return false;
}

/* The position in one relation after which its records follow the cursor. */
static struct body_overdue_position position_in(int64_t relation,
                                                struct body_overdue_position cursor)
{
    if (relation == cursor.relation)
        return cursor;
    return (struct body_overdue_position){.due_ms = cursor.due_ms - (relation > cursor.relation),
                                          .relation = relation,
                                          .partition = INT32_MAX,
                                          .offset = INT64_MAX};
}

/* Returns false after responding. */
static bool gather_records(struct api_ctx *x, struct api_pending *p, const struct list_call *call)
{
    struct viewer viewer = api_viewer(x);
    struct body_overdue_position cursor;
    int64_t at_once = 0;
    if (!take_cursor(x, &cursor) || !api_query_value(x, PARAM_OVERDUE_PENDING, &at_once))
        return false;
    if (call->filter.service.n && !overdue_sees_service(&viewer, call->filter.service)) {
        api_problem(x, 404, "not-found", "there is no Producer %.*s that you may see",
                    SLICE_FMT(call->filter.service));
        return false;
    }
    struct body_overdue_node_request request = {.at_once = at_once != 0};
    for (size_t i = 0; i < view_relations_count(x->view); i++) {
        const struct view_relation *r = view_relation_at(x->view, i);
        if (overdue_matches(call->filter, r) && overdue_sees_counts(&viewer, r))
            *BODY_ADD(&request.queries, x->arena) = (struct body_overdue_query){
                .after = position_in((int64_t)r->key, cursor),
                .limit = overdue_sees_records(x, &viewer, r) ? call->limit : 0};
    }
    if (request.queries.n == 0) {
        overdue_respond(x, call->filter, &(struct body_overdue_page){0});
        return false;
    }
    p->on_gathered = on_pages;
    overdue_gather_pages(x, p, request);
    return true;
}

void api_list_overdue(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    /* This route is not forwarded, so such a body comes from a node. */
    bool is_from_node = x->call->passed_on && x->call->body.n > 0;
    if (is_from_node && !x->call->own) {
        p->question.name = arena_copy(&p->arena, x->call->body);
        p->question.view = view_ref(x->view);
        api_ask(x, p);
        return;
    }
    struct list_call *call = p->state = arena_alloc(&p->arena, sizeof *call);
    *call = (struct list_call){.filter = {arena_copy(&p->arena, api_query(x, "service")),
                                          arena_copy(&p->arena, api_query(x, "topic"))},
                               .query = arena_copy(&p->arena, x->call->query),
                               .limit = parameter_of(PARAM_OVERDUE_LIMIT)->preset};
    if (is_from_node && api_may_quote_records_or_503(x, SLICE_NULL))
        gather_clues(x, p, call);
    else if (is_from_node || !api_query_value(x, PARAM_OVERDUE_LIMIT, &call->limit) ||
             !gather_records(x, p, call))
        api_pending_free(p);
}
