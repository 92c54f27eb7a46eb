/* GET /v1/findings. Nodes send each other their reports unfiltered, and the node that responds
 * applies the caller's permissions. */
#include "api/findings/findings.h"
#include "api/visible.h"

#include "base/json_read.h"
#include "base/json_write.h"
#include "base/omissions.h"
#include "catalogue/topic_uses.h"
#include "doctor/edition_note.h"
#include "doctor/examine.h"

struct findings_query {
    const struct finding_row *only; /* NULL: all */
    int64_t objects_max;
    bool lacks_lease;
};

struct findings_response {
    const struct findings_query *query;
    struct examination examination;
    struct viewer viewer;
    struct json_writer w;
    struct omissions omitted;
    bool *applies; /* for each acceptance of the view: it covers a present entry */
    size_t hidden;
    bool is_complete;
};

bool api_sees_finding_object(struct viewer *s, enum finding_object kind, struct slice name)
{
    switch (kind) {
    case FINDING_OF_TOPIC:
        return viewer_sees_topic(s, name);
    case FINDING_OF_GROUP:
        return viewer_may(s, (struct access_need){ACCESS_DESCRIBE, ACCESS_GROUP}, name);
    case FINDING_OF_PRODUCER:
        return api_sees_named(s, DOCUMENT_PRODUCER, name) != VISIBLE_NOT;
    case FINDING_OF_GRANT:
        return viewer_may(s, (struct access_need){ACCESS_DESCRIBE, ACCESS_GRANT}, name) &&
               api_sees_named(s, DOCUMENT_GRANT, name) != VISIBLE_NOT;
    case FINDING_OF_LINK:
        return api_sees_named(s, DOCUMENT_LINK, name) != VISIBLE_NOT;
    case FINDING_OF_TOKEN:
        return viewer_may(s, (struct access_need){ACCESS_DESCRIBE, ACCESS_SECRET}, SLICE_NULL);
    default:
        return viewer_may(s, (struct access_need){ACCESS_DESCRIBE_CONFIGS, ACCESS_CLUSTER},
                          SLICE_NULL);
    }
}

static bool sees_finding_entry(struct viewer *s, const struct finding_entry *e)
{
    return api_sees_finding_object(s, e->row->object, e->name) &&
           (e->topic.n == 0 || viewer_sees_topic(s, e->topic)) &&
           (e->group.n == 0 || api_sees_finding_object(s, FINDING_OF_GROUP, e->group)) &&
           (!e->user || viewer_sees_user(s, e->user));
}

static void put_unknown(struct findings_response *r, int32_t node, const char *reason)
{
    r->is_complete = false;
    json_begin_object(&r->w);
    json_member_int(&r->w, "node", node);
    json_member_cstr(&r->w, "reason", reason);
    json_end_object(&r->w);
}

/* Parses the reports into `node`, and writes what is not known. */
static void read_node_reports(struct api_ctx *x, struct findings_response *r,
                              const struct api_part *part, size_t n, struct examined_node *node)
{
    for (size_t i = 0; i < n; i++) {
        struct examined_node *next = &node[r->examination.nodes_n];
        if (!api_part_parse(&part[i], &next->report)) {
            json_free(&next->report);
            put_unknown(r, part[i].node,
                        part[i].status == 404
                            ? "runs a release before 0.5.0, so its listeners, settings, "
                              "certificates, limits and clients were not examined"
                            : "does not respond, so its listeners, settings, certificates, limits "
                              "and clients were not examined");
            continue;
        }
        next->id = part[i].node;
        r->examination.nodes_n++;
        if (json_type(&next->report, json_get(&next->report, 0, "has_more_flows")) == JSON_TRUE)
            put_unknown(r, next->id, "has more clients with findings than it can report");
    }
    if (r->query->lacks_lease)
        put_unknown(r, x->api->config.node_id,
                    "has no contact with a controller, so its catalogue may be out of date");
}

static void put_finding_entry(struct api_ctx *x, struct json_writer *w,
                              const struct finding_entry *e)
{
    json_begin_object(w);
    json_member_string(w, "name", e->name);
    json_member_text(w, "cause", e->cause);
    json_member_cstr(w, "detail",
                     e->usage && api_sees_all_usage(x)
                         ? arena_printf(x->arena, "%s%s", e->detail, e->usage)
                         : e->detail);
    json_member_cstr(w, "command", finding_entry_command(e, x->arena));
    json_member_time_if(w, "due_at", e->due_ms != 0, e->due_ms);
    json_end_object(w);
}

static void begin_finding(struct json_writer *w, const struct finding_row *row)
{
    json_begin_object(w);
    json_member_cstr(w, "code", row->code);
    json_member_cstr(w, "severity", finding_severity_name(row->severity));
    json_member_cstr(w, "kind", finding_object_name(row->object));
    json_member_cstr(w, "meaning", row->meaning);
    json_member_cstr(w, "advice", row->advice);
    json_name(w, "objects");
    json_begin_array(w);
}

/* Writes the finding of the entries from *at on, if one of them is visible and not accepted. */
static void put_open_finding(struct api_ctx *x, struct findings_response *r, size_t *at)
{
    const struct examination *all = &r->examination;
    const struct finding_row *row = all->entry[*at].row;
    size_t acceptances_n;
    const struct view_acceptance *acceptances = view_acceptances(x->view, &acceptances_n);
    int64_t total = 0;
    for (; *at < all->n && all->entry[*at].row == row; (*at)++) {
        const struct finding_entry *e = &all->entry[*at];
        if (r->query->only && r->query->only != row)
            continue;
        if (e->acceptance) {
            r->applies[e->acceptance - acceptances] = true;
        } else if (!sees_finding_entry(&r->viewer, e)) {
            r->hidden++;
        } else {
            if (total == 0)
                begin_finding(&r->w, row);
            if (total++ < r->query->objects_max)
                put_finding_entry(x, &r->w, e);
        }
    }
    if (total == 0)
        return;
    json_end_array(&r->w);
    json_member_int(&r->w, "total", total);
    json_end_object(&r->w);
    if (total > r->query->objects_max)
        omissions_add(&r->omitted, OMITTED_EXACTLY, row->code, SLICE_NULL,
                      (size_t)(total - r->query->objects_max));
}

static void put_acceptances(struct api_ctx *x, struct findings_response *r)
{
    struct json_writer *w = &r->w;
    size_t n;
    const struct view_acceptance *all = view_acceptances(x->view, &n);
    json_name(w, "accepted");
    json_begin_array(w);
    for (size_t i = 0; i < n; i++) {
        const struct view_acceptance *a = &all[i];
        const struct finding_row *row = finding_by_code(a->code);
        if (!row || (r->query->only && r->query->only != row) ||
            !api_sees_finding_object(&r->viewer, row->object, a->name))
            continue;
        json_begin_object(w);
        json_member_string(w, "code", a->code);
        json_member_string(w, "kind", a->kind);
        json_member_string(w, "name", a->name);
        json_member_string(w, "reason", a->reason);
        json_member_string(w, "by", a->by);
        json_member_time(w, "at", a->time_ms);
        json_member_cstr(w, "state",
                         r->applies[i]    ? "applies"
                         : r->is_complete ? "unused"
                                          : "unknown");
        json_end_object(w);
    }
    json_end_array(w);
}

static void on_node_reports(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                            size_t n)
{
    struct examined_node *node = arena_zalloc(x->arena, n + 1, sizeof *node);
    size_t acceptances_n;
    (void)view_acceptances(x->view, &acceptances_n);
    struct findings_response r = {.query = p->state,
                                  .examination = {.view = x->view,
                                                  .now_ms = p->began_ms,
                                                  .node = node,
                                                  .arena = x->arena,
                                                  .memory = x->api->examination_memory},
                                  .viewer = api_viewer(x),
                                  .applies =
                                      arena_zalloc(x->arena, acceptances_n + 1, sizeof(bool)),
                                  .is_complete = true};
    api_json(x, 200, &r.w);
    json_begin_object(&r.w);
    json_name(&r.w, "unknown");
    json_begin_array(&r.w);
    read_node_reports(x, &r, part, n, node);
    examine(&r.examination);
    if (r.examination.unexamined_contracts > 0)
        put_unknown(&r, x->api->config.node_id,
                    "has not compiled all schemas yet, and continues with the next request");
    json_end_array(&r.w);
    json_name(&r.w, "items");
    json_begin_array(&r.w);
    for (size_t at = 0; at < r.examination.n;)
        put_open_finding(x, &r, &at);
    json_end_array(&r.w);
    put_acceptances(x, &r);
    const char *note = edition_note(x->view, x->arena);
    if (note)
        json_member_cstr(&r.w, "note", note);
    json_member_int(&r.w, "hidden", (int64_t)r.hidden);
    omissions_write(&r.omitted, &r.w);
    json_end_object(&r.w);
    omissions_free(&r.omitted);
    for (size_t i = 0; i < r.examination.nodes_n; i++)
        json_free(&node[i].report);
    examination_free(&r.examination);
}

void api_list_findings(struct api_ctx *x)
{
    struct slice code = api_query(x, "finding");
    struct findings_query q = {
        .only = finding_by_code(code), .objects_max = 100, .lacks_lease = x->call->lacks_lease};
    if (x->call->passed_on && api_scope_node(x)) { /* only a node can make such a call */
        struct api_pending *p = api_pending_new(x);
        p->question.view = view_ref(x->view);
        api_ask(x, p);
        return;
    }
    if (code.p && !q.only) {
        api_problem(x, 404, "finding.unknown", "there is no finding with this code");
        return;
    }
    if (!api_query_value(x, PARAM_FINDING_OBJECTS, &q.objects_max))
        return;
    struct api_pending *p = api_pending_new(x);
    p->state = memcpy(arena_alloc(&p->arena, sizeof q), &q, sizeof q);
    p->on_gathered = on_node_reports;
    api_gather_all(x, p, SLICE_LIT(API_FINDINGS_PATH), SLICE_NULL);
}
