#include "api/trace/trace.h"

#include "api/masks/clearance.h"
#include "base/codec.h"
#include "base/json_value.h"
#include "base/percent.h"
#include "policy/trace/correlation.h"

enum { ID_MAX_BYTES = 4096, CURSOR_MAX_BYTES = 319 };

static bool is_position(struct slice s)
{
    bool ok = s.n >= 41 && s.n <= CURSOR_MAX_BYTES && s.p[12] == '.' && s.p[14] == '.';
    for (size_t i = 0; ok && i < 12; i++)
        ok = hex_digit(s.p[i]) >= 0;
    return ok;
}

static bool take_query(struct api_ctx *x, struct api_pending *p)
{
    struct api_trace *q = &p->question.trace;
    struct slice cursor, id = api_query(x, "id"); /* for IDs that a path cannot hold */
    q->id = arena_copy(&p->arena, id.n ? id : percent_decode(x->param[0], false, x->arena));
    if (!api_page(x, &q->limit, &cursor) || !api_query_times(x, &q->since_ms, &q->until_ms))
        return false;
    q->cursor = arena_copy(&p->arena, cursor);
    if (q->id.n > ID_MAX_BYTES)
        api_problem(x, 400, "query.invalid", "an ID has at most %d bytes", ID_MAX_BYTES);
    else if (cursor.n && !is_position(cursor))
        api_reject_cursor(x);
    else
        return true;
    return false;
}

/* An audit record of an earlier release can repeat a member. */
static const struct json_limits page_limits = {.max_depth = 128, .allow_duplicates = true};

/* The item of a record has its key and some of its headers. */
static void note_topics_read(struct api_ctx *x, const struct json_doc *page)
{
    uint32_t items = json_get(page, 0, "items");
    TRACE_EACH(i, page, items)
    {
        if (trace_number(page, i, "offset") >= 0)
            bytes_printf(&x->resp->topics_read, "%.*s\n", SLICE_FMT(trace_text(page, i, "topic")));
    }
}

/* ---- one node's part ---- */

static struct slice readable_topics(struct api_ctx *x, struct arena *a)
{
    struct bytes out = {0};
    if (caller_is_root(&x->caller))
        return SLICE_NULL;
    bytes_add_u8(&out, '\n');
    for (size_t i = 0; i < x->view->topics_n; i++) {
        struct slice name = view_topic_at(x->view, i)->name;
        if (trace_may_read(x, name))
            bytes_printf(&out, "%.*s\n", SLICE_FMT(name));
    }
    struct slice list = arena_copy(a, bytes_slice(&out));
    bytes_free(&out);
    return list;
}

static void on_own_page_for_client(struct api_ctx *x, struct api_pending *p,
                                   const struct api_reply *r)
{
    struct json_doc page = {0};
    if (json_parse(&page, bytes_slice(&r->body), &page_limits, NULL) == 0)
        note_topics_read(x, &page);
    json_free(&page);
    api_on_json_reply(x, p, r);
}

/* Takes the first "TOPIC:PARTITION:OFFSET" off the list, and returns its topic. */
static struct slice take_place(struct slice *list)
{
    const uint8_t *colon = slice_find(*list, ':'), *comma = slice_find(*list, ',');
    struct slice topic = slice_of(list->p, colon ? (size_t)(colon - list->p) : 0);
    *list = slice_from(*list, comma ? (size_t)(comma - list->p) + 1 : list->n);
    return topic;
}

/* The reason of a failed attempt is a consumer's own text, which may quote the record. */
static void put_without_reason(struct json_writer *w, const struct json_doc *doc, uint32_t attempt,
                               struct arena *a)
{
    static const char *const kept[] = {"time", "outcome", "group", "principal"};
    json_begin_object(w);
    for (size_t k = 0; k < sizeof kept / sizeof *kept; k++) {
        uint32_t i = json_get(doc, attempt, kept[k]);
        json_member_text(w, kept[k], json_string_or_null(doc, i, a));
    }
    json_member_cstr(w, "reason", NULL);
    json_end_object(w);
}

/* Leaves out the groups that the caller may not describe, and returns whether there were any.
 * `names` lists the same places. */
static bool put_visible(struct api_ctx *x, struct json_writer *w, const struct json_doc *doc,
                        enum trace_list list, struct slice names)
{
    uint32_t places = json_get(doc, doc->n ? 0 : JSON_NONE, trace_list_name(list));
    bool hides_groups = false;
    json_begin_array(w);
    TRACE_EACH(place, doc, places)
    {
        bool hides_reasons = list == TRACE_ATTEMPTS &&
                             api_disclose(x, view_topic_by_name(x->view, take_place(&names)),
                                          PURPOSE_QUOTE) != DISCLOSURE_REAL;
        json_begin_array(w);
        TRACE_EACH(i, doc, place)
        {
            if (!api_sees(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_GROUP},
                          json_string(doc, json_get(doc, i, "group"), x->arena)))
                hides_groups = true;
            else if (hides_reasons)
                put_without_reason(w, doc, i, x->arena);
            else
                json_put_raw(w, json_verbatim(doc, i));
        }
        json_end_array(w);
    }
    json_end_array(w);
    return hides_groups;
}

static void on_own_commits(struct api_ctx *x, struct api_pending *p, const struct api_reply *r)
{
    struct json_doc doc = {0};
    struct json_writer w;
    bool hides_groups = false;
    uint32_t root = json_parse(&doc, bytes_slice(&r->body), NULL, NULL) ? JSON_NONE : 0;
    if (root == JSON_NONE)
        json_free(&doc);
    api_json(x, 200, &w);
    json_begin_object(&w);
    for (enum trace_list list = 0; list < TRACE_LISTS; list++) {
        json_name(&w, trace_list_name(list));
        hides_groups |= put_visible(x, &w, &doc, list, p->question.trace.places);
    }
    json_member_bool(&w, "hides_groups", hides_groups);
    json_member_bool(&w, "partial", root == JSON_NONE || trace_is_true(&doc, root, "partial"));
    json_member_bool(&w, "more_attempts", trace_is_true(&doc, root, "more_attempts"));
    json_end_object(&w);
    json_free(&doc);
}

static void ask_own(struct api_ctx *x, struct api_pending *p)
{
    struct api_trace *q = &p->question.trace;
    const struct view_node *own = view_node_by_id(x->view, x->api->config.node_id);
    /* Only a node that has checked the permissions for these records can ask about them. */
    struct slice places = x->call->passed_on ? api_query(x, "places") : SLICE_NULL;
    if (places.n) {
        q->places = arena_copy(&p->arena, places);
        p->on_reply = on_own_commits;
    } else {
        q->topics = readable_topics(x, &p->arena);
        q->creations =
            api_topic_creations(x, (struct access_need){ACCESS_READ, ACCESS_TOPIC}, &p->arena);
        q->sees_audit =
            api_sees(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_AUDIT}, SLICE_NULL);
        p->question.view = view_ref(x->view);
        q->audit_log = q->sees_audit && own && slice_eq_str(own->role, "voter");
        p->on_reply = x->call->passed_on ? api_on_json_reply : on_own_page_for_client;
    }
    api_ask(x, p);
}

/* ---- the second round ---- */

static void on_commits(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                       size_t n)
{
    struct json_doc page = {0};
    struct json_writer w;
    api_json(x, 200, &w);
    if (json_parse(&page, p->item, &page_limits, NULL) == 0) {
        trace_merge_groups(x, &page, part, n, &x->resp->body);
        note_topics_read(x, &page);
    }
    json_free(&page);
}

static bool is_missing(const struct json_doc *page, int32_t node)
{
    uint32_t missing = json_get(page, 0, "missing");
    int64_t id;
    TRACE_EACH(i, page, missing)
    {
        if (json_int64(page, i, &id) && id == node)
            return true;
    }
    return false;
}

/* Appends "TOPIC:PARTITION:OFFSET" for each record of the page. */
static void add_places(const struct json_doc *page, struct bytes *out)
{
    uint32_t items = json_get(page, 0, "items");
    TRACE_EACH(i, page, items)
    {
        if (trace_number(page, i, "offset") >= 0)
            bytes_printf(out, "%s%.*s:%lld:%lld",
                         out->n ? "," : "places=", SLICE_FMT(trace_text(page, i, "topic")),
                         (long long)trace_number(page, i, "partition"),
                         (long long)trace_number(page, i, "offset"));
    }
}

static void gather_commits(struct api_ctx *x, struct api_pending *p)
{
    struct json_doc page = {0};
    struct bytes query = {0};
    size_t kept = 0;
    p->item = arena_copy(&p->arena, x->call->body);
    p->on_gathered = on_commits;
    bool parsed =
        json_parse(&page, p->item, &page_limits, NULL) == 0 && json_type(&page, 0) == JSON_OBJECT;
    if (parsed)
        add_places(&page, &query);
    api_gather_all(x, p, x->call->path, bytes_slice(&query));
    for (size_t i = 0; parsed && i < p->parts_n; i++) /* do not wait for a node twice */
        if (!is_missing(&page, p->part[i].node))
            p->part[kept++] = p->part[i];
    x->outcome->parts_n = p->parts_n = kept;
    json_free(&page);
    bytes_free(&query);
}

/* ---- the first round ---- */

static void on_pages(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                     size_t n)
{
    struct json_writer w;
    api_json(x, 200, &w);
    bool has_records = trace_merge_pages(x, correlation_canonical(p->question.trace.id),
                                         &p->question.trace, p->began_ms, part, n, &x->resp->body);
    if (!has_records)
        return;
    /* The call starts again, with the page as its body. */
    struct api_call call = {.method = SLICE_LIT("GET"),
                            .path = p->name,
                            .body = bytes_slice(&x->resp->body),
                            .correlation_id = p->correlation_id};
    api_call_encode(&call, &p->caller, SLICE_NULL, &p->again);
    bytes_free(&x->resp->body);
}

/* The parameters that the nodes need, without any others that the client has sent. */
static void add_parameters(const struct api_trace *q, struct bytes *out)
{
    const struct slice texts[] = {q->id, q->cursor};
    const int64_t times[] = {q->since_ms, q->until_ms};
    bytes_printf(out, "limit=%d", q->limit);
    for (size_t i = 0; i < 2; i++) {
        bytes_add_str(out, i ? "&cursor=" : "&id=");
        percent_encode(out, texts[i], "");
        if (times[i] > 0)
            bytes_printf(out, "&%s=%s", i ? "until" : "since", TIME_TEXT(times[i]));
    }
}

void api_get_trace(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    struct bytes query = {0};
    if (!take_query(x, p) || (api_scope_node(x) && !api_may_quote_records_or_503(x, SLICE_NULL))) {
        api_pending_free(p);
    } else if (api_scope_node(x)) {
        ask_own(x, p);
    } else if (x->call->passed_on && x->call->body.n) {
        gather_commits(x, p);
    } else {
        p->name = SLICE_LIT("/v1/trace/-");
        p->on_gathered = on_pages;
        add_parameters(&p->question.trace, &query);
        api_gather_all(x, p, p->name, bytes_slice(&query));
        bytes_free(&query);
    }
}
