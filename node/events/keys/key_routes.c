/* GET /v1/producers/{name}/keys/{id}/records */
#include "base/codec.h"
#include "catalogue/history/partition_history.h"
#include "catalogue/proofs/retired_keys.h"
#include "events/keys/search.h"
#include "events/read/request.h"

/* ---- the cursor: partition.offset.end.stamp.topic ---- */

/* It changes when the partition's offsets are assigned again. */
static int64_t log_stamp(const struct view_topic *t, int64_t partition)
{
    struct partition_history h = view_history(t, (int32_t)partition);
    return (int64_t)be32_get(t->id.bytes) + (h.n > 0 ? h.change[h.n - 1].leader_epoch : 0);
}

static const char *place_text(const struct key_search *s)
{
    if (s->topic >= s->view->topics_n)
        return NULL;
    const struct view_topic *t = view_topic_at(s->view, s->topic);
    return arena_printf(&s->exchange->arena, "%lld.%lld.%lld.%lld.%.*s", (long long)s->at.partition,
                        (long long)s->at.offset, (long long)s->at.end,
                        (long long)log_stamp(t, s->at.partition), SLICE_FMT(t->name));
}

static bool take_place(struct key_search *s, struct slice text)
{
    int64_t number[4];
    for (size_t i = 0; i < 4; i++) {
        number[i] = slice_take_int(&text, i == 0 ? INT32_MAX : POSITION_MAX);
        if (number[i] < 0 || !slice_take(&text, "."))
            return false;
    }
    s->topic = view_topic_find(s->view, text);
    const struct view_topic *t =
        s->topic < s->view->topics_n ? view_topic_at(s->view, s->topic) : NULL;
    if (t != NULL && slice_eq(t->name, text) && key_search_includes(s, t) &&
        log_stamp(t, number[0]) == number[3])
        s->at = (struct key_place){number[0], number[1], number[2]};
    else
        key_search_gap(s, SLICE_NULL, -1, "history",
                       "a topic or its permissions changed while it was searched; search again");
    return true;
}

/* ---- the response ---- */

static void put_search_progress(const struct key_search *s, struct json_writer *w)
{
    int64_t done = s->at.partition, all = 0;
    for (size_t i = 0; i < s->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(s->view, i);
        int32_t n = key_search_includes(s, t) ? t->partitions_n : 0;
        all += n;
        done += i < s->topic ? n : 0;
    }
    json_member_int(w, "scanned", s->scanned);
    json_member_int(w, "partitions_done", done);
    json_member_int(w, "partitions", all);
}

static void respond_with_found(struct key_search *s)
{
    struct bytes body = {0};
    struct json_writer w = {.out = &body, .depth = 1, .need_comma = true};
    bytes_printf(&body, "{\"items\":[%s],\"not_covered\":[%s]", bytes_cstr(&s->items),
                 bytes_cstr(&s->gaps));
    put_search_progress(s, &w);
    json_member_cstr(&w, "next", place_text(s));
    json_end_object(&w);
    bytes_add_u8(&body, '\n');
    key_search_free(s);
    exchange_add_field(s->exchange, "Cache-Control", "no-store");
    exchange_respond(s->exchange, 200, "application/json", &body);
}

static void abandon_search(struct exchange *x, enum exchange_interrupt why)
{
    struct read_problem problem;
    read_problem_interrupted(&problem, why);
    key_search_free(x->state);
    read_problem_respond(x, &problem);
}

/* ---- the request ---- */

static bool take_search_number(struct exchange *x, enum parameter_id id, int64_t *out)
{
    struct slice text = exchange_query(x, parameter_of(id)->name);
    struct err err = {0};
    if (text.p == NULL || parameter_parse(id, text, out, &err) == 0)
        return true;
    exchange_problem(x, 400, "query.invalid", "%s", err.msg);
    return false;
}

static void list_key_records(struct exchange *x)
{
    struct key_search *s = arena_alloc(&x->arena, sizeof *s);
    *s = (struct key_search){.exchange = x,
                             .view = gateway_view(x->gateway),
                             .since_ms = INT64_MIN,
                             .until_ms = INT64_MAX,
                             .limit = parameter_of(PARAM_SEARCH_LIMIT)->preset,
                             .only = exchange_query(x, "topic"),
                             .done = respond_with_found};
    if (!take_search_number(x, PARAM_SEARCH_SINCE, &s->since_ms) ||
        !take_search_number(x, PARAM_SEARCH_UNTIL, &s->until_ms) ||
        !take_search_number(x, PARAM_SEARCH_LIMIT, &s->limit) ||
        (s->only.n > 0 && exchange_topic(x, s->only, ACCESS_READ) == NULL))
        return;
    const char *kid =
        arena_printf(&x->arena, "%.*s/%.*s", SLICE_FMT(x->param[0]), SLICE_FMT(x->param[1]));
    const struct view_key *k = view_key_ever(s->view, slice_str(kid));
    struct slice cursor = exchange_query(x, "cursor");
    if (k == NULL) {
        exchange_problem(x, 404, "key.unknown", "there has never been a key %.300s", kid);
    } else if (s->since_ms > s->until_ms) {
        exchange_problem(x, 400, "query.invalid", "since must not be later than until");
    } else if (cursor.n > 0 && !take_place(s, cursor)) {
        exchange_problem(x, 400, "cursor.invalid", "the cursor must be the member next of a page");
    } else {
        s->view = view_ref(s->view);
        s->key = k->key;
        x->state = s;
        x->on_interrupt = abandon_search;
        if (cursor.n == 0)
            key_search_note_omitted(s);
        key_search_start(s);
    }
}

const struct gateway_route gateway_key_records_routes[] = {
    {&event_routes[ROUTE_KEY_RECORDS], .handle = list_key_records, .loop = ON_ANY_LOOP},
    {0},
};
