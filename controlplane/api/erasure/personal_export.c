/* All records of one person, in pages. Each page is a search that begins at the cursor. */
#include "api/erasure/erase_call.h"
#include "api/erasure/handlers.h"
#include "api/handlers.h"
#include "api/masks/clearance.h"
#include "base/codec.h"
#include "catalogue/erasure/erasure_step.h"

static const char *export_denial(struct api_ctx *x, const struct view_topic *t)
{
    const struct access_need need = {ACCESS_READ, ACCESS_TOPIC};
    const struct view_topic *origin = search_origin(x->view, t);
    enum disclosure disclosed = api_disclose(x, t, PURPOSE_EXPORT);
    if (!api_sees(x, need, view_topic_name(t)))
        return api_lacks(x, need, view_topic_name(t));
    if (disclosed == DISCLOSURE_REAL)
        return NULL;
    if (disclosed == DISCLOSURE_UNCONFIRMED)
        return "the topic is held until writ restore --open";
    return arena_printf(
        x->arena, "%.*s needs a Grant with \"personal: true\" for %.*s, and no deny for %.*s",
        SLICE_FMT(x->principal), SLICE_FMT(view_topic_name(origin)), SLICE_FMT(view_topic_name(t)));
}

/* Places are in the order of view_topic_at, in which the names, with their marks, ascend. */
static int compare_to_cursor(const struct view *v, const struct search_place *p, struct slice name,
                             int64_t partition)
{
    int order = slice_cmp(view_topic_by_id(v, &p->topic)->name, name);
    return order ? order : (p->partition > partition) - (p->partition < partition);
}

/* The cursor is "PARTITION.OFFSET.TOPIC". */
static bool skip_to_cursor(struct api_ctx *x, struct slice cursor, struct record_search *s)
{
    int64_t partition = slice_take_int(&cursor, INT32_MAX);
    int64_t offset = slice_take(&cursor, ".") ? slice_take_int(&cursor, API_CURSOR_MAX) : -1;
    size_t first = 0;
    if (partition < 0 || offset < 0 || !slice_take(&cursor, "."))
        return api_reject_cursor(x);
    while (first < s->places_n &&
           compare_to_cursor(x->view, &s->place[first], cursor, partition) < 0)
        first++;
    s->places_n -= first;
    memmove(s->place, s->place + first, s->places_n * sizeof *s->place);
    if (s->places_n && compare_to_cursor(x->view, s->place, cursor, partition) == 0)
        s->place->from = offset;
    return true;
}

static void put_export_page(struct api_ctx *x, struct erase_call *c, struct search_stop stop)
{
    const struct record_search *s = &c->search;
    struct body_personal_export_page page = {.search = c->token};
    for (size_t i = 0; i < s->places_n && !page.next; i++) {
        const struct search_place *p = &s->place[i];
        const struct view_topic *t = view_topic_by_id(x->view, &p->topic);
        int64_t below = i == stop.place ? stop.offset : INT64_MAX;
        for (size_t k = 0; k < p->found.texts_n && p->found.text[k].offset < below; k++)
            BODY_ADD(&page.items, x->arena)->parsed.json = bytes_slice(&p->found.text[k].json);
        if (t && p->found.texts_n && !t->kept_until_ms)
            bytes_printf(&x->resp->topics_read, "%.*s\n", SLICE_FMT(t->name));
        if (below > 0)
            search_gaps_add_place(&c->gaps, x->arena, x->view, p);
        if (t && i == stop.place)
            page.next = arena_printf(x->arena, "%d.%lld.%.*s", p->partition, (long long)below,
                                     SLICE_FMT(t->name));
    }
    page.not_covered = search_gaps_describe(&c->gaps, x->arena);
    page.is_last = !page.next;
    if (page.is_last)
        api_add_unsearchable(x, &page.out_of_reach);
    api_respond(x, 200, BODY_VALUE(personal_export_page, &page));
}

static void on_export_searched(struct api_ctx *x, struct api_pending *p,
                               const struct api_part *part, size_t n)
{
    struct erase_call c;
    struct gathered g;
    erase_call_resume(p, &c);
    record_gather_merge(x->view, &c.search, part, n, &g);
    if (g.stop.place < g.n && !view_topic_by_id(x->view, &c.search.place[g.stop.place].topic))
        g.state = GATHERED_OUTDATED;
    if (!gathered_respond(x, &g, c.token)) {
        gathered_fold(&g, &c.search);
        put_export_page(x, &c, g.stop);
    }
    gathered_free(&g);
    record_search_free(&c.search);
}

static bool take_export(struct api_ctx *x, struct search_request *r, struct erase_call *c,
                        struct slice *cursor)
{
    if (!search_request_read(x, body_personal_export_request_type, r))
        return false;
    const struct body_personal_export_request *body =
        body_read_doc(body_personal_export_request_type, &r->doc, x->arena);
    if (!API_TAKE_SLICE(x, body, cursor, cursor) ||
        !API_TAKE_SLICE(x, body, reference, &r->reference))
        return false;
    if (!r->subjects.n) {
        api_problem(x, 422, "value.invalid", "subject is required");
        return false;
    }
    if (r->reference.n > 0 && !erasure_reference_is_valid(r->reference)) {
        api_problem(x, 422, "value.invalid", "reference must be one line of at most %d bytes",
                    ERASURE_REFERENCE_MAX_BYTES);
        return false;
    }
    c->token = r->token;
    if (!search_request_conceals(x, r, "the reference", r->reference) ||
        !search_request_conceals(x, r, "the reason", api_header(x->call, "x-writ-reason")) ||
        !search_request_add_topics(x, r, export_denial,
                                   SEARCH_SUBJECT | SEARCH_UNREADABLE | SEARCH_TEXTS, &c->search,
                                   &c->gaps))
        return false;
    search_request_add_query(r, &c->search);
    return true;
}

/* No record is returned without a token, and no token without an audit record. */
void api_export_personal(struct api_ctx *x)
{
    struct search_request r;
    struct erase_call c = {0};
    struct slice cursor;
    if (!api_may_quote_records_or_503(x, SLICE_NULL))
        return;
    bool is_valid = take_export(x, &r, &c, &cursor);
    if (is_valid && r.is_new) {
        search_request_audit(x, &r, &c.search, "personal.exported");
    } else if (is_valid && (!cursor.n || skip_to_cursor(x, cursor, &c.search))) {
        struct api_pending *p = erase_call_keep(x, &c);
        p->on_gathered = on_export_searched;
        record_gather(x, p, &c.search);
    }
    record_search_free(&c.search);
    json_free(&r.doc);
}
