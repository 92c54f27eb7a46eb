#include "api/erasure/erasures.h"

#include "catalogue/erasure/erasure_list.h"
#include "catalogue/erasure/erasure_progress.h"
#include "catalogue/erasure/erasure_receipts.h"
#include "catalogue/erasure/erasure_report.h"
#include "catalogue/team_names.h"

#include <inttypes.h>

/* A page ends after so many erasures, also if the caller may view few of them. */
enum { PAGE_EXAMINED_MAX = 50000 };

/* Being able to describe its topics is not enough, because it says who asked, and why. */
static bool sees_erasure(const struct api_ctx *x, const struct view_erasure *e)
{
    const struct access_bounds *bounds = api_bounds(x);
    bool is_limited = bounds && bounds->topics_n, is_member = true;
    if (api_sees_all_topics(x))
        return true;
    for (size_t i = 0; i < e->topics_n; i++) {
        const struct view_topic *t = view_topic_by_id(x->view, &e->topic[i].id);
        if (is_limited && !api_sees_topic(x, e->topic[i].name))
            return false;
        is_member = is_member && t && !t->deleted &&
                    view_team_has_member(x->view, view_topic_team(x->view, t), x->principal);
    }
    return is_member || !x->view->access || slice_eq(e->requester, x->principal) ||
           slice_eq(e->approver, x->principal) ||
           api_sees(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_AUDIT}, SLICE_NULL);
}

/* ---- one erasure ---- */

static void put_state(struct json_writer *w, const struct view *v, const struct view_erasure *e)
{
    erasure_put_summary(w, e);
    json_member_cstr(w, "state", erasure_state_name(view_erasure_state(v, e)));
    json_member_time(w, "created_at", e->created_ms);
    json_member_time_if(w, "done_at", e->done_ms != 0, e->done_ms);
}

static void put_node(struct json_writer *w, const struct view *v, const struct view_erasure *e,
                     const struct view_node *n)
{
    json_begin_object(w);
    json_member_int(w, "node", n->id);
    json_member_text(w, "state", n->state);
    json_name(w, "parts");
    json_begin_object(w);
    for (enum erasure_part part = ERASURE_LOGS; part < ERASURE_PARTS; part++)
        json_member_bool(w, erasure_part_name(part),
                         e->done_ms || view_erasure_confirmed(v, n->id, part) >= e->sequence);
    json_end_object(w);
    json_end_object(w);
}

static const char *standby_state(const struct view *v, const struct view_erasure *e)
{
    if (!erasure_needs_standby(v))
        return NULL;
    if (!e->done_ms && view_erasure_standby_confirmed(v) < e->sequence)
        return "waiting";
    return api_erasure_has_unread_records(e) ? "incomplete" : "confirmed";
}

static void put_progress(struct json_writer *w, const struct view *v, const struct view_erasure *e)
{
    struct bytes waiting = {0};
    json_name(w, "nodes");
    json_begin_array(w);
    for (size_t i = 0; i < v->nodes_n; i++)
        if (erasure_needs_node(&v->node[i]))
            put_node(w, v, e, &v->node[i]);
    json_end_array(w);
    json_member_cstr(w, "standby", standby_state(v, e));
    json_member_cstr(w, "last_search", e->is_checked ? "clean" : "waiting");
    erasure_describe_waiting(v, e, &waiting);
    json_member_text(w, "waiting_for", bytes_slice(&waiting));
    bytes_free(&waiting);
}

static void respond_with(struct api_ctx *x, const struct view_erasure *e)
{
    struct json_writer w;
    api_json(x, 200, &w);
    json_begin_object(&w);
    put_state(&w, x->view, e);
    erasure_put_topics(&w, e);
    put_progress(&w, x->view, e);
    api_put_out_of_reach(x, &w, e);
    json_end_object(&w);
}

void api_get_erasure(struct api_ctx *x)
{
    int64_t id = slice_to_int(x->param[0], INT64_MAX / 10);
    const struct view_erasure *e = view_erasure_report(x->view, id, x->arena);
    if (e && sees_erasure(x, e))
        respond_with(x, e);
    else /* The path is not repeated, in case it has a person's ID. */
        api_problem(x, 404, "erasure.unknown", "there is no such erasure: see writ erase list");
}

/* ---- importing ---- */

static void on_imported(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    (void)p;
    api_put_plan(x, r, false);
}

void api_import_erasures(struct api_ctx *x)
{
    struct json_doc doc = {0};
    if (api_may_back_up(x) && api_body(x, &doc)) {
        struct request *r = api_request_new(x, REQUEST_ERASURE_IMPORT);
        r->erasure.list = arena_copy(&r->arena, doc.text);
        struct api_pending *p = api_pending_new(x);
        p->on_result = on_imported;
        api_ask_catalogue(x, r, p);
    }
    json_free(&doc);
}

/* ---- lists ---- */

void api_export_erasures(struct api_ctx *x)
{
    struct json_writer w;
    if (!api_may_back_up(x))
        return;
    api_json(x, 200, &w);
    view_erasures_write(x->view, w.out);
    api_field(x, "Catalogue-Version", "%" PRIu64, x->view->version);
}

void api_list_erasures(struct api_ctx *x)
{
    const struct view *v = x->view;
    struct slice cursor, state = api_query(x, "state");
    struct json_writer w;
    int32_t limit, taken = 0;
    if (!api_page(x, &limit, &cursor))
        return;
    int64_t last = cursor.p ? slice_to_int(cursor, INT64_MAX / 10) : 0;
    if (last < 0) {
        (void)api_reject_cursor(x);
        return;
    }
    api_begin_list(x, &w);
    struct erasure_reader *reader =
        erasure_reader_new(v, last, state.n && !slice_eq_str(state, "done"));
    const struct view_erasure *e;
    for (size_t i = 0; (e = erasure_reader_next(reader)) && i < PAGE_EXAMINED_MAX; i++) {
        bool is_listed =
            (!state.n || slice_eq_str(state, "done") == (e->done_ms != 0)) && sees_erasure(x, e);
        if (is_listed && taken++ == limit)
            break;
        if (is_listed || taken < limit)
            last = e->id;
        if (!is_listed)
            continue;
        json_begin_object(&w);
        put_state(&w, v, e);
        json_end_object(&w);
    }
    json_end_array(&w);
    json_member_cstr(&w, "next", e ? arena_printf(x->arena, "%" PRId64, last) : NULL);
    erasure_reader_free(reader);
    json_end_object(&w);
}
