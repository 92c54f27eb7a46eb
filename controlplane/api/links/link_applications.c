/* The response combines a census, which this node takes, with the flows of all nodes. Both arrive
 * unfiltered, and the caller's permissions are applied here. */
#include "api/links/links.h"

#include "api/bodies.h"
#include "api/flows/flows.h"
#include "api/links/applications.h"
#include "api/visible.h"
#include "catalogue/links/links.h"
#include "policy/access/ownership.h"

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

static void add_unknowns(struct api_ctx *x, const struct applications *a,
                         struct body_link_unknown_array *out)
{
    for (const struct moving_gap *g = a->gap; g < a->gap + a->gaps_n; g++) {
        const char *cause = problem_text(x, g->problem);
        *BODY_ADD(out, x->arena) = (struct body_link_unknown){
            .code = g->name,
            .detail = arena_printf(x->arena, "%s%s%s.", gap_text(g->name), cause ? ": " : "",
                                   cause ? cause : "")};
    }
    if (a->lacks_flows)
        *BODY_ADD(out, x->arena) = (struct body_link_unknown){
            .code = "local-producers",
            .detail = "Not all nodes have responded, so producers in this cluster may be missing."};
}

static struct body_link_topic_producers describe_moving_topic(struct api_ctx *x,
                                                              const struct moving_topic *t)
{
    struct body_link_topic_producers out = {
        .name = t->name,
        .state = t->link ? link_state_name(t->link->status.state) : "absent",
        .producers = producers_state_name(t->producers),
        .last_record_seconds = (double)t->newest_age_ms / 1000,
        .unknown = problem_text(x, t->problem)};
    for (const struct moving_producer *p = t->producer; p && p < t->producer + t->producers_n;
         p++) {
        const struct flow_id *id = &p->flow->id;
        *BODY_ADD(&out.producers_here, x->arena) = (struct body_link_producer){
            .name = id->name.n ? id->name : id->principal,
            .client_id = id->client_id,
            .state = producers_state_name(p->state),
            .last_seen = body_time_if(x->arena, true, p->flow->last_ms)};
    }
    return out;
}

/* `team` NULL: any. */
static bool reads_listed_topic(const struct moving_group *g, const struct slice *team)
{
    for (size_t i = 0; i < g->topics_n; i++)
        if (g->topic[i]->is_listed && (!team || slice_eq(g->topic[i]->team, *team)))
            return true;
    return false;
}

static struct body_link_group describe_moving_group(struct api_ctx *x, const struct moving_group *g,
                                                    struct slice team)
{
    struct body_link_group out = {.name = g->name,
                                  .state = moving_group_state_name(g->state),
                                  .unknown = problem_text(x, g->problem)};
    for (size_t i = 0; i < g->topics_n; i++)
        if (g->topic[i]->is_listed && slice_eq(g->topic[i]->team, team))
            *BODY_ADD(&out.topics, x->arena) = g->topic[i]->name;
    return out;
}

static struct body_link_progress progress_of(const struct moving_team *team)
{
    struct body_link_progress out = {.topics = (int64_t)team->topics_n,
                                     .groups = (int64_t)team->groups_n};
    for (size_t i = 0; i < team->topics_n; i++)
        out.promoted += moving_topic_is(team->topic[i], LINK_PROMOTED);
    for (size_t i = 0; i < team->groups_n; i++)
        out.moved += team->group[i]->state == MOVING_GROUP_MOVED;
    return out;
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

static void describe_moving_team(struct api_ctx *x, const struct applications *a,
                                 struct moving_team *team, struct body_link_team *out)
{
    out->team = team->name;
    out->groups_hidden = find_groups(a, &team->name, team);
    out->progress = progress_of(team);
    applications_add_steps(a, team, &out->next);
    for (size_t i = 0; i < team->groups_n; i++)
        *BODY_ADD(&out->groups, x->arena) = describe_moving_group(x, team->group[i], team->name);
    for (size_t i = 0; i < team->topics_n; i++)
        *BODY_ADD(&out->topics, x->arena) = describe_moving_topic(x, team->topic[i]);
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

static void add_teams(struct api_ctx *x, const struct applications *a,
                      struct body_link_applications *out)
{
    struct moving_team all = {
        .topic = (struct moving_topic **)arena_zalloc(x->arena, a->topics_n + 1, sizeof(void *)),
        .group = (struct moving_group **)arena_zalloc(x->arena, a->groups_n + 1, sizeof(void *))};
    for (size_t i = 0; i < a->topics_n; i++)
        if (a->topic[i].is_listed)
            all.topic[all.topics_n++] = &a->topic[i];
    qsort((void *)all.topic, all.topics_n, sizeof(void *), compare_by_team);
    (void)find_groups(a, NULL, &all);
    out->progress = progress_of(&all);
    for (size_t from = 0; from < all.topics_n;) {
        struct moving_team team = {
            .name = all.topic[from]->team, .topic = all.topic + from, .group = all.group};
        for (; from < all.topics_n && slice_eq(all.topic[from]->team, team.name); from++)
            team.topics_n++;
        describe_moving_team(x, a, &team, BODY_ADD(&out->teams, x->arena));
    }
}

static void respond_with_applications(struct api_ctx *x, struct api_pending *p,
                                      const struct json_doc *census, const struct document *link)
{
    struct api_pending of_flows = *p;
    struct api_flows flows;
    struct body_link_applications body = {.name = p->name};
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
    body.missing = api_missing_nodes(x, p->part, of_flows.parts_n);
    add_unknowns(x, &a, &body.unknown);
    add_teams(x, &a, &body);
    applications_add_last_step(&a, &body.next);
    api_respond(x, 200, BODY_VALUE(link_applications, &body));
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

void api_get_link_applications(struct api_ctx *x)
{
    const struct view_document *d = view_document_by_name(x->view, DOCUMENT_LINK, x->param[0]);
    if (!d || !api_knows_of_link(x, d)) {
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
