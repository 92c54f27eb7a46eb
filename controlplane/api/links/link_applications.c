/* The response combines a census, which this node takes, with the flows of all nodes. Both arrive
 * unfiltered, and the caller's permissions are applied here. */
#include "api/links/link_applications.h"

#include "api/flows/flows.h"
#include "api/links/applications.h"
#include "api/visible.h"
#include "base/json_write.h"
#include "catalogue/links/links.h"
#include "policy/ownership.h"

#include <stdlib.h>

enum { CENSUS_PART_TIMEOUT_MS = 55000 };

struct applications_filter {
    struct slice pattern, team;
};

/* ---- Merging ---- */

/* A topic that is being moved often has no contract yet. */
static struct slice owner_of(const struct view *v, const struct view_topic *t, struct slice name)
{
    struct slice team = t ? view_topic_team(v, t) : SLICE_NULL;
    const struct policy *owning = team.n ? NULL : policy_owning(v->policy, v->policies_n, name);
    return owning ? owning->owner : team;
}

static void add_local_knowledge(struct api_ctx *x, struct applications *a, struct api_flows *flows,
                                const struct applications_filter *f)
{
    for (struct moving_topic *t = a->topic; t < a->topic + a->topics_n; t++) {
        const struct view_topic *local = view_topic_by_name(x->view, t->name);
        t->team = owner_of(x->view, local, t->name);
        t->is_listed = (!f->pattern.n || access_pattern_fits(f->pattern, t->name)) &&
                       (!f->team.n || slice_eq(f->team, t->team)) && api_sees_topic(x, t->name);
        if (!local || !local->link || !slice_eq(local->link->link, a->link))
            continue;
        struct api_topic_flows of = api_flows_of(x, flows, local);
        t->link = local->link;
        applications_take_flows(a, t, of.flow, of.n + of.uses_n, flows->now_ms);
    }
    for (struct moving_group *g = a->group; g < a->group + a->groups_n; g++)
        g->is_visible = api_sees(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_GROUP}, g->name);
}

/* ---- The response ---- */

/* The cause can name what other callers may not see. */
static const char *problem_text(const struct api_ctx *x, struct moving_problem p)
{
    if (!*p.code)
        return NULL;
    return api_is_administrator(x) ? arena_printf(x->arena, "%s (%s)", p.cause, p.code) : p.code;
}

static const char *gap_text(const char *name)
{
    static const char *const texts[][2] = {
        {"source", "The source has not responded, so nothing is known about its applications"},
        {"source-groups", "The source has not listed all its groups"},
        {"source-offsets", "Some groups at the source could not be examined, and may be missing"},
        {"local-groups", "This cluster has not listed all its groups"},
        {"share-groups", "The source has share groups, which are neither examined nor copied"}};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (strcmp(name, texts[i][0]) == 0)
            return texts[i][1];
    return "There are too many groups to examine them all";
}

static void put_unknown(struct json_writer *w, const char *code, const char *detail)
{
    json_begin_object(w);
    json_member_cstr(w, "code", code);
    json_member_cstr(w, "detail", detail);
    json_end_object(w);
}

static void put_unknowns(struct api_ctx *x, struct json_writer *w, const struct applications *a)
{
    json_name(w, "unknown");
    json_begin_array(w);
    for (const struct moving_gap *g = a->gap; g < a->gap + a->gaps_n; g++) {
        const char *cause = problem_text(x, g->problem);
        put_unknown(w, g->name,
                    arena_printf(x->arena, "%s%s%s.", gap_text(g->name), cause ? ": " : "",
                                 cause ? cause : ""));
    }
    if (a->lacks_flows)
        put_unknown(w, "local-producers",
                    "Not all nodes have responded, so producers in this cluster may be missing.");
    json_end_array(w);
}

static void put_moving_topic(struct api_ctx *x, struct json_writer *w, const struct moving_topic *t)
{
    json_begin_object(w);
    json_member_text(w, "name", t->name);
    json_member_cstr(w, "state", t->link ? link_state_name(t->link->status.state) : "absent");
    json_member_cstr(w, "producers", producers_state_name(t->producers));
    json_member_seconds(w, "last_record_seconds", t->newest_age_ms);
    json_member_cstr(w, "unknown", problem_text(x, t->problem));
    json_name(w, "producers_here");
    json_begin_array(w);
    for (const struct moving_producer *p = t->producer; p && p < t->producer + t->producers_n;
         p++) {
        const struct flow_id *id = &p->flow->id;
        json_begin_object(w);
        json_member_text(w, "name", id->name.n ? id->name : id->principal);
        json_member_text(w, "client_id", id->client_id);
        json_member_cstr(w, "state", producers_state_name(p->state));
        json_member_time(w, "last_seen", p->flow->last_ms);
        json_end_object(w);
    }
    json_end_array(w);
    json_end_object(w);
}

/* `team` NULL: any. */
static bool reads_listed_topic(const struct moving_group *g, const struct slice *team)
{
    for (size_t i = 0; i < g->topics_n; i++)
        if (g->topic[i]->is_listed && (!team || slice_eq(g->topic[i]->team, *team)))
            return true;
    return false;
}

static void put_moving_group(struct api_ctx *x, struct json_writer *w, const struct moving_group *g,
                             struct slice team)
{
    json_begin_object(w);
    json_member_text(w, "name", g->name);
    json_member_cstr(w, "state", moving_group_state_name(g->state));
    json_member_cstr(w, "unknown", problem_text(x, g->problem));
    json_name(w, "topics");
    json_begin_array(w);
    for (size_t i = 0; i < g->topics_n; i++)
        if (g->topic[i]->is_listed && slice_eq(g->topic[i]->team, team))
            json_put_string(w, g->topic[i]->name);
    json_end_array(w);
    json_end_object(w);
}

static void put_progress(struct json_writer *w, const struct moving_team *team)
{
    int64_t promoted = 0, moved = 0;
    for (size_t i = 0; i < team->topics_n; i++)
        promoted += moving_topic_is(team->topic[i], LINK_PROMOTED);
    for (size_t i = 0; i < team->groups_n; i++)
        moved += team->group[i]->state == MOVING_GROUP_MOVED;
    json_name(w, "progress");
    json_begin_object(w);
    json_member_int(w, "topics", (int64_t)team->topics_n);
    json_member_int(w, "promoted", promoted);
    json_member_int(w, "groups", (int64_t)team->groups_n);
    json_member_int(w, "moved", moved);
    json_end_object(w);
}

/* Returns whether there are others, which the caller may not see. */
static bool find_groups(const struct applications *a, const struct slice *name,
                        struct moving_team *team)
{
    bool has_hidden = false;
    team->groups_n = 0;
    for (struct moving_group *g = a->group; g < a->group + a->groups_n; g++) {
        if (!reads_listed_topic(g, name))
            continue;
        has_hidden |= !g->is_visible;
        if (g->is_visible)
            team->group[team->groups_n++] = g;
    }
    return has_hidden;
}

static void put_moving_team(struct api_ctx *x, struct json_writer *w, const struct applications *a,
                            struct moving_team *team)
{
    json_begin_object(w);
    json_member_text(w, "team", team->name);
    json_member_bool(w, "groups_hidden", find_groups(a, &team->name, team));
    put_progress(w, team);
    applications_write_steps(a, team, w);
    json_name(w, "groups");
    json_begin_array(w);
    for (size_t i = 0; i < team->groups_n; i++)
        put_moving_group(x, w, team->group[i], team->name);
    json_end_array(w);
    json_name(w, "topics");
    json_begin_array(w);
    for (size_t i = 0; i < team->topics_n; i++)
        put_moving_topic(x, w, team->topic[i]);
    json_end_array(w);
    json_end_object(w);
}

/* The topics without an owner come last. */
static int compare_by_team(const void *left, const void *right)
{
    const struct moving_topic *a = *(struct moving_topic *const *)left;
    const struct moving_topic *b = *(struct moving_topic *const *)right;
    if ((a->team.n == 0) != (b->team.n == 0))
        return a->team.n == 0 ? 1 : -1;
    int order = slice_cmp(a->team, b->team);
    return order ? order : slice_cmp(a->name, b->name);
}

static void put_teams(struct api_ctx *x, struct json_writer *w, const struct applications *a)
{
    struct moving_team all = {
        .topic = (struct moving_topic **)arena_zalloc(x->arena, a->topics_n + 1, sizeof(void *)),
        .group = (struct moving_group **)arena_zalloc(x->arena, a->groups_n + 1, sizeof(void *))};
    for (size_t i = 0; i < a->topics_n; i++)
        if (a->topic[i].is_listed)
            all.topic[all.topics_n++] = &a->topic[i];
    qsort((void *)all.topic, all.topics_n, sizeof(void *), compare_by_team);
    (void)find_groups(a, NULL, &all);
    put_progress(w, &all);
    json_name(w, "teams");
    json_begin_array(w);
    for (size_t from = 0; from < all.topics_n;) {
        struct moving_team team = {
            .name = all.topic[from]->team, .topic = all.topic + from, .group = all.group};
        for (; from < all.topics_n && slice_eq(all.topic[from]->team, team.name); from++)
            team.topics_n++;
        put_moving_team(x, w, a, &team);
    }
    json_end_array(w);
}

static void respond_with_applications(struct api_ctx *x, struct api_pending *p,
                                      const struct json_doc *census, const struct document *link)
{
    struct api_pending of_flows = *p;
    struct api_flows flows;
    struct json_writer w;
    struct applications a = {.arena = x->arena,
                             .link = p->name,
                             .producers_wait = link->link.producers == LINK_PRODUCERS_WAIT};
    of_flows.parts_n--; /* the census is the last part */
    api_flows_merge(x, &of_flows, &flows);
    for (size_t i = 0; i < of_flows.parts_n; i++)
        a.lacks_flows |= p->part[i].status != 200;
    applications_read(&a, census);
    add_local_knowledge(x, &a, &flows, p->state);
    applications_assess(&a);
    api_json(x, 200, &w);
    json_begin_object(&w);
    json_member_text(&w, "name", p->name);
    api_put_missing(&w, p->part, of_flows.parts_n);
    put_unknowns(x, &w, &a);
    put_teams(x, &w, &a);
    applications_write_last_step(&a, &w);
    json_end_object(&w);
    api_flows_free(&flows);
}

static void on_census(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                      size_t n)
{
    const struct view_document *d = view_document_by_name(x->view, DOCUMENT_LINK, p->name);
    struct api_response failure = {.content_type = "application/problem+json",
                                   .body = part[n - 1].body};
    struct slice code, detail;
    struct json_doc census = {0};
    if (!d)
        api_problem(x, 404, "not-found", "there is no Link %.*s", SLICE_FMT(p->name));
    else if (api_part_parse(&part[n - 1], &census))
        respond_with_applications(x, p, &census, d->document);
    else if (api_problem_read(&failure, x->arena, &code, &detail))
        api_problem(x, 503, "unavailable", "%.*s", SLICE_FMT(detail));
    else
        api_problem(x, 503, "unavailable", "the applications could not be examined: try again");
    json_free(&census);
}

/* A team may not see the Link, but the description of its own topic names it. */
static bool knows_of_link(struct api_ctx *x, const struct view_document *d)
{
    struct viewer viewer = api_viewer(x);
    bool knows = viewer_sees_document(&viewer, d->document) != VISIBLE_NOT;
    for (size_t i = 0; !knows && i < x->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        knows = t->link && slice_eq(t->link->link, d->name) && api_sees_topic(x, t->name);
    }
    return knows;
}

void api_get_link_applications(struct api_ctx *x)
{
    const struct view_document *d = view_document_by_name(x->view, DOCUMENT_LINK, x->param[0]);
    if (!d || !knows_of_link(x, d)) {
        api_problem(x, 404, "not-found", "there is no Link %.*s", SLICE_FMT(x->param[0]));
        return;
    }
    if (d->document->link.source.kind != LINK_KIND_KAFKA) {
        api_problem(x, 409, "link.kind",
                    "the Link %.*s joins two sites, whose applications move all at once",
                    SLICE_FMT(d->name));
        return;
    }
    if (x->call->passed_on && api_scope_node(x)) { /* only a node can make such a call */
        api_ask_node(x);
        return;
    }
    struct api_pending *p = api_pending_new(x);
    struct applications_filter *f = p->state = arena_zalloc(&p->arena, 1, sizeof *f);
    f->pattern = arena_copy(&p->arena, api_query(x, "topic"));
    f->team = arena_copy(&p->arena, api_query(x, "team"));
    p->name = arena_copy(&p->arena, d->name);
    p->on_gathered = on_census;
    api_flows_gather(x, p, SLICE_LIT(""), SLICE_LIT(""));
    api_gather_own_too(x, p, x->call->path, CENSUS_PART_TIMEOUT_MS);
}
