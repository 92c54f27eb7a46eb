/* GET /v1/findings. Nodes send each other their reports unfiltered, and the node that responds
 * applies the caller's permissions. */
#include "api/findings/findings.h"
#include "api/visible.h"

#include "catalogue/readers/topic_uses.h"
#include "doctor/examine.h"
#include "doctor/pseudonym_uses.h"

enum { SHARED_PSEUDONYMS_MAX = 1000 };

struct findings_query {
    const struct finding_row *only; /* NULL: all */
    int64_t objects_max;
    bool lacks_lease;
};

struct findings_response {
    const struct findings_query *query;
    struct examination examination;
    struct viewer viewer;
    struct body_finding_list body;
    bool *applies; /* for each acceptance of the view: it covers a present entry */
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

static void add_unknown(struct findings_response *r, int32_t node, const char *reason)
{
    *BODY_ADD(&r->body.unknown, r->examination.arena) =
        (struct body_finding_unknown){.node = node, .reason = reason};
}

/* Parses the reports into `node`, and notes what is not known. */
static void read_node_reports(struct api_ctx *x, struct findings_response *r,
                              const struct api_part *part, size_t n, struct examined_node *node)
{
    for (size_t i = 0; i < n; i++) {
        struct examined_node *next = &node[r->examination.nodes_n];
        if (!api_part_parse(&part[i], &next->report)) {
            json_free(&next->report);
            add_unknown(r, part[i].node,
                        "does not respond, so its listeners, settings, certificates, limits and "
                        "clients were not examined");
            continue;
        }
        next->id = part[i].node;
        r->examination.nodes_n++;
        if (json_type(&next->report, json_get(&next->report, 0, "has_more_flows")) == JSON_TRUE)
            add_unknown(r, next->id, "has more clients with findings than it can report");
    }
    if (r->query->lacks_lease)
        add_unknown(r, x->api->config.node_id,
                    "has no contact with a controller, so its catalogue may be out of date");
}

static struct body_finding_object describe_entry(struct api_ctx *x, const struct finding_entry *e)
{
    return (struct body_finding_object){
        .name = e->name,
        .cause = e->cause,
        .detail = e->usage && api_sees_all_usage(x)
                      ? arena_printf(x->arena, "%s%s", e->detail, e->usage)
                      : e->detail,
        .command = finding_entry_command(e, x->arena),
        .due_at = body_time_if(x->arena, e->due_ms != 0, e->due_ms)};
}

/* Adds the finding of the entries from *at on, if one of them is visible and not accepted. */
static void add_open_finding(struct api_ctx *x, struct findings_response *r, size_t *at)
{
    const struct examination *all = &r->examination;
    const struct finding_row *row = all->entry[*at].row;
    size_t acceptances_n;
    const struct view_acceptance *acceptances = view_acceptances(x->view, &acceptances_n);
    struct body_finding finding = {.code = row->code,
                                   .severity = finding_severity_name(row->severity),
                                   .kind = finding_object_name(row->object),
                                   .meaning = row->meaning,
                                   .advice = row->advice};
    for (; *at < all->n && all->entry[*at].row == row; (*at)++) {
        const struct finding_entry *e = &all->entry[*at];
        if (r->query->only && r->query->only != row)
            continue;
        if (e->acceptance)
            r->applies[e->acceptance - acceptances] = true;
        else if (!sees_finding_entry(&r->viewer, e))
            r->body.hidden++;
        else if (finding.total++ < r->query->objects_max)
            *BODY_ADD(&finding.objects, x->arena) = describe_entry(x, e);
    }
    if (finding.total > 0)
        *BODY_ADD(&r->body.items, x->arena) = finding;
    if (finding.total > r->query->objects_max)
        *BODY_ADD(&r->body.omitted, x->arena) = (struct body_omission){
            .list = row->code, .count = finding.total - r->query->objects_max, .kind = "exact"};
}

static void add_acceptances(struct api_ctx *x, struct findings_response *r)
{
    size_t n;
    const struct view_acceptance *all = view_acceptances(x->view, &n);
    for (size_t i = 0; i < n; i++) {
        const struct view_acceptance *a = &all[i];
        const struct finding_row *row = finding_by_code(a->code);
        if (!row || (r->query->only && r->query->only != row) ||
            !api_sees_finding_object(&r->viewer, row->object, a->name))
            continue;
        const char *otherwise = r->body.unknown.n == 0 ? "unused" : "unknown";
        *BODY_ADD(&r->body.accepted, x->arena) =
            (struct body_finding_acceptance){.code = a->code,
                                             .kind = a->kind,
                                             .name = a->name,
                                             .reason = a->reason,
                                             .by = a->by,
                                             .at = body_time_if(x->arena, true, a->time_ms),
                                             .state = r->applies[i] ? "applies" : otherwise};
    }
}

static void add_shared_pseudonyms(struct api_ctx *x, struct findings_response *r)
{
    size_t n;
    const struct pseudonym_use *use = pseudonym_uses(x->view, x->arena, &n);
    int64_t total = 0;
    for (size_t i = 0; i < n;) {
        struct body_shared_pseudonym shared = {.kind = use[i].kind};
        bool is_visible = false;
        for (size_t first = i; i < n && slice_eq(use[i].kind, shared.kind); i++) {
            is_visible = is_visible || viewer_sees_topic(&r->viewer, use[i].topic);
            if (i == first || !slice_eq(use[i].team, use[i - 1].team))
                *BODY_ADD(&shared.teams, x->arena) = use[i].team;
        }
        if (is_visible && shared.teams.n > 1 && total++ < SHARED_PSEUDONYMS_MAX)
            *BODY_ADD(&r->body.shared_pseudonyms, x->arena) = shared;
    }
    if (total > SHARED_PSEUDONYMS_MAX)
        *BODY_ADD(&r->body.omitted, x->arena) = (struct body_omission){
            .list = "shared_pseudonyms", .count = total - SHARED_PSEUDONYMS_MAX, .kind = "exact"};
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
                                      arena_zalloc(x->arena, acceptances_n + 1, sizeof(bool))};
    read_node_reports(x, &r, part, n, node);
    examine(&r.examination);
    if (r.examination.unexamined_contracts > 0)
        add_unknown(&r, x->api->config.node_id,
                    "has not compiled all schemas yet, and continues with the next request");
    for (size_t at = 0; at < r.examination.n;)
        add_open_finding(x, &r, &at);
    add_acceptances(x, &r);
    if (!r.query->only)
        add_shared_pseudonyms(x, &r);
    api_respond(x, 200, BODY_VALUE(finding_list, &r.body));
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
