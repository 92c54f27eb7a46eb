#include "api/links/links.h"

#include "api/bodies.h"
#include "api/health/health.h"
#include "api/standby/site_status.h"
#include "api/visible.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/saturate.h"
#include "catalogue/links/links.h"

#include <stdlib.h>

struct lag {
    int64_t ms, records; /* -1: unknown, or nothing is being copied */
};

struct topic_status {
    struct slice name;
    const struct view_topic *topic; /* NULL: the link has selected it but could not create it */
    int64_t measured, reached;      /* partitions */
    struct lag lag;
    struct body_link_reason problem, waiting;
    struct body_waiting_producer waiting_producer;
    const char *unknown; /* why the lag is not known */
    struct health health;
};

struct merged_status {
    struct api_ctx *x;
    struct slice name;
    struct health_reach reach;
    int32_t supervisor;
    const struct view_site *site;     /* NULL: the source is Kafka */
    struct body_site_partner partner; /* from the node that has heard from it last */
    int64_t partner_age_ms, reported_records;
    struct body_link_reason problem, waiting;
    int64_t groups, offsets_age_ms;
    struct body_link_rules rules; /* the supervisor's */
    struct map by_name;
    struct topic_status **topic;
    size_t topics_n, topics_cap;
};

/* ---- Merging ---- */

static struct topic_status *topic_status_of(struct merged_status *s, struct slice name)
{
    struct topic_status *t = map_get(&s->by_name, name);
    if (t)
        return t;
    t = arena_zalloc(s->x->arena, 1, sizeof *t);
    t->name = name;
    map_put(&s->by_name, name, t);
    MEM_ROOM(s->topic, s->topics_n, s->topics_cap, 64); /* NOLINT(bugprone-sizeof-expression) */
    return s->topic[s->topics_n++] = t;
}

static struct body_link_reason reason_of(const char *code, const char *detail)
{
    return (struct body_link_reason){.is_present = true, .code = code, .detail = detail};
}

static void take_reason(const struct body_link_reason *given, struct body_link_reason *out)
{
    if (!out->code && BODY_HAS(given, code) && BODY_HAS(given, detail) && !given->parsed.invalid)
        *out = reason_of(given->code, given->detail);
}

static void take_topic_report(struct merged_status *s, const struct body_link_topic_report *r)
{
    struct topic_status *t = s->site ? map_get(&s->by_name, r->name) : topic_status_of(s, r->name);
    if (!t)
        return;
    t->measured = saturated_sum(t->measured, r->measured);
    t->reached = saturated_sum(t->reached, max_i64(r->reached, 0));
    s->reported_records = saturated_sum(s->reported_records, r->lag_records);
    t->lag.records = saturated_sum(t->lag.records, r->lag_records);
    t->lag.ms = max_i64(t->lag.ms, r->lag_ms);
    take_reason(&r->problem, &t->problem);
    take_reason(&r->waiting, &t->waiting);
    if (r->waiting_producer.is_present)
        t->waiting_producer = r->waiting_producer;
}

static void take_node_report(struct merged_status *s, const struct api_part *part)
{
    const struct body_link_report *r =
        BODY_READ(link_report, bytes_slice(&part->body), s->x->arena);
    take_reason(&r->problem, &s->problem);
    take_reason(&r->waiting, &s->waiting);
    if (*r->partner.role && (!s->partner.is_present || r->partner_age_ms < s->partner_age_ms)) {
        s->partner = r->partner;
        s->partner_age_ms = r->partner_age_ms;
    }
    if (part->node == s->supervisor) {
        s->groups = r->groups;
        s->offsets_age_ms = r->offsets_age_ms;
        s->rules = r->rules;
    }
    BODY_EACH (topic, r->topics)
        if (topic->name.n > 0)
            take_topic_report(s, topic);
}

/* ---- Assessment ---- */

static const char *why_lag_is_unknown(const struct merged_status *s, const struct topic_status *t)
{
    for (int32_t i = 0; i < t->topic->partitions_n; i++) {
        int32_t leader = t->topic->partition[i].leader;
        if (leader < 0)
            return arena_printf(s->x->arena, "partition %d has no leader here", i);
        if (!health_responds(&s->reach, leader))
            return arena_printf(s->x->arena, "node %d, which copies partition %d, does not respond",
                                leader, i);
    }
    return t->measured == t->topic->partitions_n
               ? NULL
               : "not all partitions have been compared with the source yet";
}

static const char *why_link_is_unknown(const struct merged_status *s)
{
    if (!s->reach.has_majority)
        return "No majority confirms these states.";
    return health_responds(&s->reach, s->supervisor) ? NULL
                                                     : "The supervising node does not respond.";
}

static void assess_linked_topic(const struct merged_status *s, struct topic_status *t)
{
    static const struct topic_link following = {.status.state = LINK_FOLLOWING};
    const struct topic_link *l = !t->topic ? NULL : s->site ? &following : t->topic->link;
    bool has_cause = l && l->status.cause != LINK_CAUSE_NONE, copies = l && link_copies(l);
    if (has_cause)
        t->problem =
            reason_of(link_cause_code(l->status.cause), link_cause_text(&l->status, s->x->arena));
    t->unknown = copies ? why_lag_is_unknown(s, t) : NULL;
    if (t->unknown || !copies)
        t->lag = (struct lag){-1, -1};
    if (t->problem.code) /* the source may have grown since its last response */
        t->lag.records = -1;
    t->health.label = l ? link_state_name(l->status.state) : "absent";
    bool has_diverged = t->problem.code && strcmp(t->problem.code, "link.diverged") == 0;
    if (has_diverged)
        t->health.label = link_state_name(LINK_STOPPED);
    if (has_cause || has_diverged)
        t->health.state = HEALTH_CRITICAL;
    else if (t->problem.code || health_is_behind(t->lag.ms))
        t->health.state = HEALTH_WARNING;
    else if (!l || t->unknown || !s->reach.has_majority)
        t->health.state = HEALTH_UNKNOWN;
}

static struct health health_of_link(const struct merged_status *s)
{
    enum health_state worst = HEALTH_OK;
    bool has_problem = s->problem.code != NULL;
    for (size_t i = 0; i < s->topics_n; i++) {
        worst = s->topic[i]->health.state > worst ? s->topic[i]->health.state : worst;
        has_problem |= s->topic[i]->problem.code != NULL;
    }
    const char *unknown = why_link_is_unknown(s);
    if (worst == HEALTH_CRITICAL)
        return (struct health){worst, "needs attention", unknown};
    if (has_problem || worst == HEALTH_WARNING)
        return (struct health){HEALTH_WARNING, has_problem ? "failing" : "behind", unknown};
    if (unknown || worst == HEALTH_UNKNOWN)
        return (struct health){HEALTH_UNKNOWN, "unknown", unknown};
    return s->topics_n > 0 ? (struct health){HEALTH_OK, "healthy", NULL}
                           : (struct health){HEALTH_IDLE, "no topics", NULL};
}

static struct health health_of_pair(const struct merged_status *s)
{
    enum site_role role = s->site->status.role;
    struct health link = health_of_link(s);
    if (role == SITE_DEPOSED)
        return (struct health){HEALTH_CRITICAL, "deposed",
                               "The other site has become the primary. Run writ link resync here."};
    if (s->partner.responds && s->partner.accepts_writes && site_accepts_writes(s->site))
        return (struct health){HEALTH_CRITICAL, "two primaries", "Both sites accept writes."};
    if (s->partner.responds && strcmp(s->partner.role, site_role_name(SITE_DEPOSED)) == 0)
        return (struct health){HEALTH_WARNING, "no standby",
                               "The other site is deposed. Run writ link resync there."};
    if ((role != SITE_PRIMARY && role != SITE_STANDBY) || s->site->status.has_yielded)
        return (struct health){HEALTH_WARNING, "switching", NULL};
    if (health_is_problem(link.state))
        return link;
    if (!s->partner.responds)
        return (struct health){HEALTH_UNKNOWN, "unknown", "The other site has not responded."};
    if (role == SITE_STANDBY && s->site->copied_version == 0)
        return (struct health){HEALTH_UNKNOWN, "unknown", "The catalogue has not been copied yet."};
    return (struct health){HEALTH_OK, "healthy", NULL};
}

static struct lag lag_of_link(const struct merged_status *s)
{
    const struct lag unknown = {-1, -1};
    struct lag sum = {-1, 0};
    if (s->site && site_copies(s->site) && s->site->copied_version > 0 && s->partner.responds)
        sum.ms = 0; /* also without topics */
    for (size_t i = 0; i < s->topics_n; i++) {
        const struct topic_status *t = s->topic[i];
        if (!s->site && t->topic && t->topic->link->status.state >= LINK_SEALED)
            continue;
        if (t->lag.ms < 0)
            return unknown;
        sum.ms = t->lag.ms > sum.ms ? t->lag.ms : sum.ms;
        sum.records =
            t->lag.records < 0 || sum.records < 0 ? -1 : saturated_sum(sum.records, t->lag.records);
    }
    return sum.ms < 0 ? unknown : sum;
}

/* ---- The response ---- */

static struct body_health_verdict verdict_of(struct health h)
{
    return (struct body_health_verdict){
        .state = health_state_name(h.state), .label = h.label, .detail = h.detail};
}

static void add_stored_state(struct body_linked_topic *out, const struct view_topic *t,
                             struct arena *a)
{
    const struct link_status *s = &t->link->status;
    bool moves =
        s->state == LINK_PROMOTING || s->state == LINK_SEALED || s->state == LINK_REVERTING;
    out->has_stored_state = true;
    out->version = (int64_t)t->link->version;
    out->since = body_time_if(a, true, t->link->changed_ms);
    out->until = body_time_if(a, moves && !s->is_forced, s->until_ms);
    out->forced = s->is_forced;
    out->gaps = link_describe_gaps(t->link, a);
    out->writes_denied = s->denial == LINK_DENIAL_IN_FORCE;
    for (int32_t i = 0; s->cause == LINK_CAUSE_WRITTEN && i < t->partitions_n; i++)
        *BODY_ADD(&out->promoted_offsets, a) = link_partition(t->link, i).end_offset;
}

static struct body_linked_topic describe_linked_topic(const struct merged_status *s,
                                                      const struct topic_status *t)
{
    struct body_linked_topic out = {.name = arena_strdup(s->x->arena, t->name),
                                    .state = t->health.label,
                                    .health = verdict_of(t->health),
                                    .lag_seconds = (double)t->lag.ms / 1000,
                                    .lag_records = t->lag.records,
                                    .unknown = t->unknown,
                                    .problem = t->problem,
                                    .waiting = t->waiting,
                                    .waiting_producer = t->waiting_producer,
                                    .exists = t->topic != NULL,
                                    .partitions = t->topic ? t->topic->partitions_n : 0};
    if (t->topic && !s->site)
        add_stored_state(&out, t->topic, s->x->arena);
    return out;
}

/* The lag of a partition that has never been complete counts from the start of its copy, and so
 * says nothing about the age of the missing records. */
static struct body_site_uncopied describe_uncopied(const struct merged_status *s)
{
    int64_t ms = lag_of_link(s).ms;
    int64_t versions = max_i64(s->partner.catalogue_version, 0) - (int64_t)s->site->copied_version;
    struct body_site_uncopied out = {.is_present = true,
                                     .records = s->reported_records,
                                     .catalogue_versions =
                                         s->partner.is_present ? max_i64(versions, 0) : -1};
    /* What the nodes have reached is only in their memory, so after a restart it names too many. */
    for (size_t i = 0; i < s->topics_n; i++) {
        int64_t unknown_n = max_i64(s->topic[i]->topic->partitions_n - s->topic[i]->reached, 0);
        out.unknown_partitions += unknown_n;
        if (unknown_n > 0 && !site_has_caught_up(s->x->view))
            *BODY_ADD(&out.incomplete_topics, s->x->arena) = s->topic[i]->name;
    }
    out.seconds =
        ms < 0 || out.unknown_partitions > 0 ? -1 : (double)max_i64(ms, s->partner_age_ms) / 1000;
    return out;
}

static void describe_pair(const struct merged_status *s, struct body_site *out)
{
    site_describe(s->x->view, s->x->arena, out);
    out->is_of_link = true;
    out->waiting = s->waiting;
    out->partner = s->partner;
    if (site_copies(s->site))
        out->uncopied = describe_uncopied(s);
}

static void put_link_status(const struct merged_status *s)
{
    struct lag lag = lag_of_link(s);
    struct body_link_status body = {
        .name = arena_strdup(s->x->arena, s->name),
        .source_cluster_id = view_link_of(s->x->view, s->name).cluster_id,
        .node = s->supervisor,
        .health = verdict_of(s->site ? health_of_pair(s) : health_of_link(s)),
        .problem = s->problem,
        .lag_seconds = (double)lag.ms / 1000,
        .lag_records = lag.records,
        .groups = s->groups,
        .offsets_age_seconds = (double)s->offsets_age_ms / 1000,
        .rules = s->rules,
        .missing = api_missing_nodes(s->x, s->reach.part, s->reach.parts_n)};
    if (s->site)
        describe_pair(s, &body.site);
    for (size_t i = 0; i < s->topics_n; i++)
        *BODY_ADD(&body.topics, s->x->arena) = describe_linked_topic(s, s->topic[i]);
    api_respond(s->x, 200, BODY_VALUE(link_status, &body));
}

static int compare_topic_statuses(const void *a, const void *b)
{
    return slice_cmp((*(struct topic_status *const *)a)->name,
                     (*(struct topic_status *const *)b)->name);
}

static void on_link_reports(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                            size_t n)
{
    struct merged_status s = {.x = x,
                              .name = p->name,
                              .reach = health_reach(x, part, n),
                              .supervisor = view_link_node(x->view, p->name),
                              .groups = -1,
                              .offsets_age_ms = -1};
    map_init(&s.by_name, x->view->version);
    const struct view_document *pair = view_site_link(x->view);
    s.site = pair && slice_eq(pair->name, s.name) ? &x->view->site : NULL;
    for (size_t i = 0; i < (s.site ? x->view->topics_all_n : x->view->topics_n); i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        if (s.site ? site_copies(s.site) && !t->is_retained
                   : t->link && slice_eq(t->link->link, s.name))
            topic_status_of(&s, t->name)->topic = t;
    }
    for (size_t i = 0; i < n; i++)
        if (part[i].status == 200)
            take_node_report(&s, &part[i]);
    if (s.topics_n > 0)
        qsort(s.topic, s.topics_n, sizeof(struct topic_status *), compare_topic_statuses);
    for (size_t i = 0; i < s.topics_n; i++)
        assess_linked_topic(&s, s.topic[i]);
    put_link_status(&s);
    map_free(&s.by_name);
    mem_free(s.topic);
}

/* Problems name topics and groups of the source, so there is no partial view. */
void api_get_link_status(struct api_ctx *x)
{
    const struct view_document *d = view_document_by_name(x->view, DOCUMENT_LINK, x->param[0]);
    struct viewer viewer = api_viewer(x);
    if (api_link_is_closed(x, x->param[0]))
        return;
    if (!d || viewer_sees_document(&viewer, d->document) == VISIBLE_NOT) {
        api_problem(x, 404, "not-found", "there is no Link %.*s", SLICE_FMT(x->param[0]));
        return;
    }
    if (!api_may_see_all(x))
        return;
    if (api_scope_node(x)) {
        api_ask_node(x);
        return;
    }
    struct api_pending *p = api_pending_new(x);
    p->name = arena_copy(&p->arena, d->name);
    p->on_gathered = on_link_reports;
    api_gather_all(x, p, x->call->path, SLICE_NULL);
}
