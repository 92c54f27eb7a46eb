/* GET /v1/flows: a page of topics, each with the flows that all nodes have seen on it. Nodes send
 * each other their encoded tables unfiltered, and the node that responds applies the caller's
 * permissions. */
#include "api/flows/flows.h"

#include "api/access/internal.h"
#include "api/visible.h"
#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/features.h"
#include "catalogue/history/lost_history.h"
#include "catalogue/history/partition_history.h"
#include "flows/encoding.h"

static bool wants_series(struct api_ctx *x)
{
    return slice_eq_str(api_query(x, "series"), "true");
}

static void ask_for_table(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    p->question.flows.first_topic = arena_copy(&p->arena, api_query(x, "first"));
    p->question.flows.last_topic = arena_copy(&p->arena, api_query(x, "last"));
    p->question.flows.minutes = wants_series(x) ? FLOW_MINUTES : FLOW_RATE_MINUTES;
    p->question.flows.with_others = api_wants_services(x); /* a service spans pages */
    p->takes_body = true;
    api_ask(x, p);
}

void api_flows_gather(struct api_ctx *x, struct api_pending *p, struct slice first,
                      struct slice last)
{
    api_gather_all(x, p, SLICE_LIT("/v1/flows"),
                   slice_str(arena_printf(x->arena, "first=%.*s&last=%.*s%s%s", SLICE_FMT(first),
                                          SLICE_FMT(last), wants_series(x) ? "&series=true" : "",
                                          api_wants_services(x) ? "&services=true" : "")));
}

void api_flows_merge(struct api_ctx *x, const struct api_pending *p, struct api_flows *out)
{
    uint64_t seed = hash_bytes(x->view->cluster_id, (uint64_t)p->began_ms);
    *out = (struct api_flows){.table = flows_new(seed, SIZE_MAX, p->began_ms),
                              .telemetry = telemetry_new(seed, SIZE_MAX),
                              .now_ms = p->began_ms};
    for (struct api_part *part = p->part; part < p->part + p->parts_n; part++)
        if (part->status == 200 &&
            !flows_decode(bytes_slice(&part->body), out->table, out->telemetry))
            part->status = 0;
    flows_expire(out->table, out->now_ms);
    flows_sort(out->table);
}

void api_flows_free(struct api_flows *all)
{
    flows_free(all->table);
    telemetry_free(all->telemetry);
}

struct api_topic_flows api_flows_of(struct api_ctx *x, struct api_flows *all,
                                    const struct view_topic *t)
{
    size_t size = flows_size(all->table), from = all->next;
    while (from < size && slice_cmp(flows_at(all->table, from)->id.topic, t->name) < 0)
        from++;
    all->next = from;
    while (all->next < size && slice_eq(flows_at(all->table, all->next)->id.topic, t->name))
        all->next++;
    struct api_topic_flows of = {.topic = t};
    of.flow = (const struct flow **)arena_zalloc(x->arena, all->next - from + 1, sizeof(void *));
    for (size_t i = from; i < all->next; i++) {
        const struct flow *f = flows_at(all->table, i);
        if (memcmp(f->id.topic_id, t->id.bytes, sizeof t->id.bytes) != 0)
            continue;
        of.flow[of.n + of.uses_n] = f;
        if (flow_is_traffic(f->id.kind))
            of.n++;
        else
            of.uses_n++;
    }
    return of;
}

bool api_flow_is_visible(const struct api_ctx *x, const struct flow *f)
{
    return f->id.kind != FLOW_GROUP || api_sees_reader(x, f->id.name, f->id.topic);
}

struct slice api_flow_signer(const struct flow *f)
{
    const uint8_t *slash = f->id.kind != FLOW_GROUP ? slice_find(f->id.name, '/') : NULL;
    return slash ? slice_of(f->id.name.p, (size_t)(slash - f->id.name.p)) : SLICE_NULL;
}

struct flows_page {
    struct slice pattern, team; /* filters */
    struct slice next;          /* the cursor of the next page */
    bool with_series, with_services;
};

static bool is_listed(const struct api_ctx *x, const struct flows_page *q,
                      const struct view_topic *t)
{
    return !t->internal && !view_is_object_store(t) &&
           (!q->pattern.n || access_pattern_fits(q->pattern, t->name)) &&
           (!q->team.n || slice_eq(q->team, view_topic_team(x->view, t))) &&
           api_sees_topic(x, t->name);
}

/* What the merged tables cover. */
struct flows_coverage {
    const struct api_part *part;
    size_t parts_n;
    int64_t since_ms;
    uint64_t evicted;
    const char *doubt; /* why even later use may be missing, or NULL */
};

static struct flows_coverage coverage_of(struct api_ctx *x, const struct api_flows *all,
                                         const struct api_part *part, size_t n)
{
    struct flows_summary summary = flows_summary(all->table);
    int64_t oldest_ms = all->now_ms - FLOWS_KEEP_MS, lost_ms = view_lost_history(x->view).time_ms;
    struct flows_coverage c = {part, n, max_i64(summary.since_ms, max_i64(oldest_ms, lost_ms)),
                               summary.evicted, NULL};
    c.since_ms = max_i64(c.since_ms, view_other_site_until_ms(x->view, all->now_ms));
    if (!site_role_leads(x->view->site.status.role))
        c.doubt = "this site is not the primary";
    if (c.evicted > 0)
        c.doubt = "a full table has dropped flows";
    for (size_t i = 0; i < n; i++)
        if (part[i].status != 200)
            c.doubt = "not all nodes responded";
    return c;
}

/* A restored topic has none of the flows of the one that was saved. Returns 0 for other topics. */
static int64_t topic_restored_ms(const struct view_topic *t)
{
    struct partition_history h = view_history(t, 0);
    return h.n > 0 && h.change[0].cause == HISTORY_BY_RESTORE ? h.change[0].time_ms : 0;
}

static const char *caveat_of(struct api_ctx *x, const struct flows_coverage *c,
                             const struct view_topic *t, int64_t now_ms)
{
    const char *text = "";
    /* Otherwise the cluster may just be new. */
    bool has_earlier_use = t->updated_ms < c->since_ms || topic_restored_ms(t) > 0 ||
                           view_lost_history(x->view).time_ms > 0;
    if (has_earlier_use && c->since_ms > now_ms - FLOWS_KEEP_MS)
        text =
            arena_printf(x->arena, " since %s (earlier use is not known)", TIME_TEXT(c->since_ms));
    return c->doubt ? arena_printf(x->arena, "%s; uncertain, because %s", text, c->doubt) : text;
}

static void put_coverage(struct json_writer *w, const struct flows_coverage *c)
{
    api_put_missing(w, c->part, c->parts_n);
    json_member_time(w, "since", c->since_ms);
    json_member_int(w, "evicted", (int64_t)(c->evicted & INT64_MAX));
}

static void put_topic(struct api_ctx *x, struct json_writer *w, struct api_flows *all,
                      const struct view_topic *t, const struct flows_coverage *coverage)
{
    struct api_topic_flows of = api_flows_of(x, all, t);
    struct flows_coverage own = *coverage;
    own.since_ms = max_i64(own.since_ms, topic_restored_ms(t));
    json_begin_object(w);
    json_member_text(w, "topic", t->name);
    json_member_text(w, "team", view_topic_team(x->view, t));
    api_put_flows(x, w, all, &of);
    api_put_flow_differences(x, w, all, &of, caveat_of(x, &own, t, all->now_ms));
    api_put_deprecation(x, w, all->viewer, t);
    put_coverage(w, &own); /* writ flows -o json prints only the items */
    json_end_object(w);
}

enum { PAGE_CHECKS_MAX = 50000 }; /* of permissions */

/* The page goes from p->name to p->item, or ends after PAGE_CHECKS_MAX. */
static void on_page(struct api_ctx *x, struct api_pending *p, const struct api_part *part, size_t n)
{
    const struct flows_page *q = p->state;
    struct api_flows all;
    struct json_writer w;
    struct viewer viewer = api_viewer(x);
    struct slice last = SLICE_NULL, next = q->next;
    api_flows_merge(x, p, &all);
    all.viewer = &viewer;
    all.with_series = q->with_series;
    if (q->with_services)
        api_flows_find_services(x, &all);
    struct flows_coverage coverage = coverage_of(x, &all, part, n);
    api_begin_list(x, &w);
    for (size_t i = view_topic_find(x->view, p->name); i < x->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        if (slice_cmp(t->name, p->item) > 0)
            break;
        if (!is_listed(x, q, t))
            continue;
        if (all.checks_n > PAGE_CHECKS_MAX) {
            next = last;
            break;
        }
        put_topic(x, &w, &all, t, &coverage);
        last = t->name;
    }
    json_end_array(&w);
    json_member_text(&w, "next", next);
    put_coverage(&w, &coverage);
    json_end_object(&w);
    api_flows_free(&all);
}

void api_list_flows(struct api_ctx *x)
{
    int32_t limit, taken = 0;
    struct slice cursor, first = SLICE_LIT("-"), last = first;
    if (x->call->passed_on && api_scope_node(x)) { /* only a node can make such a call */
        ask_for_table(x);
        return;
    }
    if (!api_page(x, &limit, &cursor))
        return;
    struct api_pending *p = api_pending_new(x);
    struct flows_page *q = p->state = arena_zalloc(&p->arena, 1, sizeof *q);
    q->with_series = wants_series(x);
    q->with_services = api_wants_services(x);
    q->pattern = arena_copy(&p->arena, api_query(x, "topic"));
    q->team = arena_copy(&p->arena, api_query(x, "team"));
    for (size_t i = cursor.n ? view_topic_find(x->view, cursor) : 0; i < x->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        if (slice_eq(t->name, cursor) || !is_listed(x, q, t))
            continue;
        if (taken++ == limit) {
            q->next = arena_copy(&p->arena, last);
            break;
        }
        first = taken == 1 ? t->name : first;
        last = t->name;
    }
    p->name = arena_copy(&p->arena, first);
    p->item = arena_copy(&p->arena, last);
    p->on_gathered = on_page;
    api_flows_gather(x, p, first, last);
}
