#include "api/erasure/handlers.h"

#include "catalogue/access/team_names.h"
#include "catalogue/erasure/erasure_list.h"
#include "catalogue/erasure/erasure_progress.h"
#include "catalogue/erasure/erasure_receipts.h"
#include "catalogue/erasure/erasure_report.h"
#include "catalogue/restore/backup_locations.h"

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

static struct body_erasure_summary summary_of(struct api_ctx *x, const struct view_erasure *e)
{
    enum erasure_state state = view_erasure_state(x->view, e);
    /* A reader of old erasures reuses the memory of `e`. */
    return (struct body_erasure_summary){
        .id = e->id,
        .reference = arena_copy(x->arena, e->reference),
        .by = e->has_digest ? "subject" : "offsets",
        .requester = arena_copy(x->arena, e->requester),
        .approver = arena_copy(x->arena, e->approver),
        .records = e->records,
        .kind = arena_copy(x->arena, e->kind),
        .subjects = e->people,
        .state = erasure_state_name(state),
        .created_at = body_time_if(x->arena, true, e->created_ms),
        .done_at = body_time_if(x->arena, state == ERASURE_DONE, e->done_ms)};
}

static struct body_erasure_node confirmations_of(const struct view *v, const struct view_erasure *e,
                                                 const struct view_node *n)
{
    bool has[ERASURE_PARTS];
    for (enum erasure_part part = ERASURE_LOGS; part < ERASURE_PARTS; part++)
        has[part] = e->done_ms || view_erasure_confirmed(v, n->id, part) >= e->sequence;
    return (struct body_erasure_node){.node = n->id,
                                      .state = n->state,
                                      .parts = {.logs = has[ERASURE_LOGS],
                                                .tier = has[ERASURE_TIER],
                                                .attachments = has[ERASURE_ATTACHMENTS],
                                                .ledger = has[ERASURE_LEDGER],
                                                .index = has[ERASURE_INDEX]}};
}

static const char *standby_state(const struct view *v, const struct view_erasure *e)
{
    if (!erasure_needs_standby(v))
        return NULL;
    if (!e->done_ms && view_erasure_standby_confirmed(v) < e->sequence)
        return "waiting";
    return api_erasure_has_unread_records(e) ? "incomplete" : "confirmed";
}

/* The topics and gaps, as the audit record has them. */
static const struct body_erasure *audited_part(const struct view_erasure *e, struct bytes *text,
                                               struct arena *a)
{
    struct json_writer w;
    json_writer_init(&w, text);
    json_begin_object(&w);
    erasure_put_topics(&w, e);
    json_end_object(&w);
    return BODY_READ(erasure, bytes_slice(text), a);
}

static void add_awaited_backups(struct api_ctx *x, const struct view_erasure *e,
                                struct body_erasure *body)
{
    struct bytes name = {0};
    size_t n;
    const struct backup_location *all = view_backup_locations(x->view, &n);
    for (size_t i = 0; i < n; i++) {
        if (!backup_lacks_erasure(x->view, &all[i], e))
            continue;
        bytes_clear(&name);
        backup_location_name(&all[i], &name);
        *BODY_ADD(&body->awaited_backups, x->arena) =
            arena_printf(x->arena, "%s", bytes_cstr(&name));
    }
    bytes_free(&name);
}

static void respond_with(struct api_ctx *x, const struct view_erasure *e)
{
    const struct view *v = x->view;
    struct bytes waiting = {0}, text = {0};
    const struct body_erasure *audited = audited_part(e, &text, x->arena);
    erasure_describe_waiting(v, e, &waiting);
    struct body_erasure body = {.summary = summary_of(x, e),
                                .topics = audited->topics,
                                .not_covered = audited->not_covered,
                                .standby = standby_state(v, e),
                                .last_search = e->is_checked ? "clean" : "waiting",
                                .waiting_for = waiting.n > 0 ? bytes_cstr(&waiting) : NULL};
    for (size_t i = 0; i < v->nodes_n; i++)
        if (erasure_needs_node(&v->node[i]))
            *BODY_ADD(&body.nodes, x->arena) = confirmations_of(v, e, &v->node[i]);
    add_awaited_backups(x, e, &body);
    api_add_out_of_reach(x, &body.out_of_reach, e);
    api_respond(x, 200, BODY_VALUE(erasure, &body));
    bytes_free(&waiting);
    bytes_free(&text);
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
    struct body_erasure_list body = {0};
    int32_t limit, taken = 0;
    if (!api_page(x, &limit, &cursor))
        return;
    int64_t last = cursor.p ? slice_to_int(cursor, INT64_MAX / 10) : 0;
    if (last < 0) {
        (void)api_reject_cursor(x);
        return;
    }
    bool wants_done = slice_eq_str(state, "done");
    /* The reader's short list lacks the erasures that wait only for backups. */
    bool is_short = state.n > 0 && !wants_done && view_erasures_awaiting_backups(v).n == 0;
    struct erasure_reader *reader = erasure_reader_new(v, last, is_short);
    const struct view_erasure *e;
    for (size_t i = 0; (e = erasure_reader_next(reader)) && i < PAGE_EXAMINED_MAX; i++) {
        bool is_done = view_erasure_state(v, e) == ERASURE_DONE;
        bool is_listed = (!state.n || wants_done == is_done) && sees_erasure(x, e);
        if (is_listed && taken++ == limit)
            break;
        if (is_listed || taken < limit)
            last = e->id;
        if (is_listed)
            *BODY_ADD(&body.items, x->arena) = summary_of(x, e);
    }
    body.next = e ? arena_printf(x->arena, "%" PRId64, last) : NULL;
    erasure_reader_free(reader);
    api_respond(x, 200, BODY_VALUE(erasure_list, &body));
}
