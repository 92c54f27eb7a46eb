#include "api/links/link_status.h"

#include "api/health/health.h"
#include "api/links/link_gaps.h"
#include "api/standby/site_status.h"
#include "api/visible.h"
#include "base/json_write.h"
#include "base/mem.h"
#include "catalogue/links/links.h"

#include <stdlib.h>

struct reason {
    const char *code, *detail; /* NULL: there is none */
};

struct lag {
    int64_t ms, records; /* -1: unknown, or nothing is being copied */
};

struct topic_status {
    struct slice name;
    const struct view_topic *topic; /* NULL: the link has selected it but could not create it */
    int64_t measured, reached;      /* partitions */
    struct lag lag;
    struct reason problem, waiting;
    struct slice waiting_producer; /* JSON; empty: none */
    const char *unknown;           /* why the lag is not known */
    struct health health;
};

/* The other site, from the node that has heard from it last. */
struct partner_status {
    struct slice json; /* empty: none has */
    int64_t age_ms, catalogue_version;
    bool responds, accepts_writes, is_deposed;
};

struct merged_status {
    struct api_ctx *x;
    struct slice name;
    struct health_reach reach;
    int32_t supervisor;
    const struct view_site *site; /* NULL: the source is Kafka */
    struct partner_status partner;
    int64_t reported_records;
    struct reason problem, waiting;
    int64_t groups, offsets_age_ms;
    struct slice rules; /* the supervisor's JSON; empty: there is none */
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

static uint32_t typed_member(const struct json_doc *d, uint32_t object, const char *name,
                             enum json_type type)
{
    uint32_t at = json_type(d, object) == JSON_OBJECT ? json_get(d, object, name) : JSON_NONE;
    return json_type(d, at) == type ? at : JSON_NONE;
}

static int64_t number_or(const struct json_doc *d, uint32_t object, const char *name, int64_t none)
{
    int64_t value;
    return json_int64(d, typed_member(d, object, name, JSON_NUMBER), &value) ? value : none;
}

static void take_reason(struct merged_status *s, const struct json_doc *d, uint32_t at,
                        struct reason *out)
{
    uint32_t code = typed_member(d, at, "code", JSON_STRING);
    uint32_t detail = typed_member(d, at, "detail", JSON_STRING);
    if (!out->code && code != JSON_NONE && detail != JSON_NONE)
        *out = (struct reason){json_cstr(d, code, s->x->arena), json_cstr(d, detail, s->x->arena)};
}

static void take_topic_report(struct merged_status *s, const struct json_doc *d, uint32_t item)
{
    uint32_t name = typed_member(d, item, "name", JSON_STRING);
    if (name == JSON_NONE)
        return;
    struct slice text = json_string(d, name, s->x->arena);
    struct topic_status *t = s->site ? map_get(&s->by_name, text) : topic_status_of(s, text);
    if (!t)
        return;
    int64_t lag_ms = number_or(d, item, "lag_ms", 0);
    t->measured += number_or(d, item, "measured", 0);
    t->reached += number_or(d, item, "reached", 0);
    s->reported_records += number_or(d, item, "lag_records", 0);
    t->lag.records += number_or(d, item, "lag_records", 0);
    t->lag.ms = lag_ms > t->lag.ms ? lag_ms : t->lag.ms;
    take_reason(s, d, json_get(d, item, "problem"), &t->problem);
    take_reason(s, d, json_get(d, item, "waiting"), &t->waiting);
    uint32_t producer = typed_member(d, item, "waiting_producer", JSON_OBJECT);
    if (producer != JSON_NONE)
        t->waiting_producer = arena_copy(s->x->arena, json_raw(d, producer));
}

static void take_partner(struct merged_status *s, const struct json_doc *d)
{
    uint32_t at = typed_member(d, 0, "partner", JSON_OBJECT);
    uint32_t role = typed_member(d, at, "role", JSON_STRING);
    int64_t age_ms = number_or(d, 0, "partner_age_ms", 0);
    if (role == JSON_NONE || (s->partner.json.n > 0 && s->partner.age_ms <= age_ms))
        return;
    s->partner = (struct partner_status){
        .json = arena_copy(s->x->arena, json_raw(d, at)),
        .age_ms = age_ms,
        .catalogue_version = number_or(d, at, "catalogue_version", 0),
        .responds = typed_member(d, at, "responds", JSON_TRUE) != JSON_NONE,
        .accepts_writes = typed_member(d, at, "accepts_writes", JSON_TRUE) != JSON_NONE,
        .is_deposed = json_string_is(d, role, slice_str(site_role_name(SITE_DEPOSED)))};
}

static void take_node_report(struct merged_status *s, const struct api_part *part)
{
    struct json_doc d = {0};
    if (api_part_parse(part, &d)) {
        uint32_t list = typed_member(&d, 0, "topics", JSON_ARRAY);
        take_reason(s, &d, json_get(&d, 0, "problem"), &s->problem);
        take_reason(s, &d, json_get(&d, 0, "waiting"), &s->waiting);
        take_partner(s, &d);
        if (part->node == s->supervisor) {
            s->groups = number_or(&d, 0, "groups", -1);
            s->offsets_age_ms = number_or(&d, 0, "offsets_age_ms", -1);
            uint32_t rules = typed_member(&d, 0, "rules", JSON_OBJECT);
            s->rules =
                rules != JSON_NONE ? arena_copy(s->x->arena, json_raw(&d, rules)) : SLICE_NULL;
        }
        for (uint32_t i = list == JSON_NONE ? JSON_NONE : json_first(&d, list); i != JSON_NONE;
             i = json_sibling(&d, list, i))
            take_topic_report(s, &d, i);
    }
    json_free(&d);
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
        t->problem = (struct reason){link_cause_code(l->status.cause),
                                     link_cause_text(&l->status, s->x->arena)};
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
    if (s->partner.responds && s->partner.is_deposed)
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
        sum.records = t->lag.records < 0 || sum.records < 0 ? -1 : sum.records + t->lag.records;
    }
    return sum.ms < 0 ? unknown : sum;
}

/* ---- The response ---- */

static void put_reason(struct json_writer *w, const char *name, struct reason r)
{
    json_name(w, name);
    if (!r.code) {
        json_put_null(w);
        return;
    }
    json_begin_object(w);
    json_member_cstr(w, "code", r.code);
    json_member_cstr(w, "detail", r.detail);
    json_end_object(w);
}

static void put_link_lag(struct json_writer *w, struct lag lag)
{
    json_member_seconds(w, "lag_seconds", lag.ms);
    json_member_known(w, "lag_records", lag.records);
}

static void put_stored_state(struct json_writer *w, const struct view_topic *t)
{
    const struct link_status *s = &t->link->status;
    bool moves =
        s->state == LINK_PROMOTING || s->state == LINK_SEALED || s->state == LINK_REVERTING;
    json_member_int(w, "partitions", t->partitions_n);
    json_member_int(w, "version", (int64_t)t->link->version);
    json_member_time(w, "since", t->link->changed_ms);
    json_member_time_if(w, "until", moves && !s->is_forced, s->until_ms);
    json_member_bool(w, "forced", s->is_forced);
    link_put_gaps(w, t->link);
    json_member_bool(w, "writes_denied", s->denial == LINK_DENIAL_IN_FORCE);
    if (s->cause != LINK_CAUSE_WRITTEN)
        return;
    json_name(w, "promoted_offsets");
    json_begin_array(w);
    for (int32_t i = 0; i < t->partitions_n; i++)
        json_put_int(w, link_partition(t->link, i).end_offset);
    json_end_array(w);
}

static void put_topic_status(struct json_writer *w, const struct topic_status *t, bool is_site)
{
    json_begin_object(w);
    json_member_text(w, "name", t->name);
    json_member_cstr(w, "state", t->health.label);
    health_put(w, "health", t->health);
    put_link_lag(w, t->lag);
    json_member_cstr(w, "unknown", t->unknown);
    put_reason(w, "problem", t->problem);
    put_reason(w, "waiting", t->waiting);
    if (t->waiting_producer.n > 0) {
        json_name(w, "waiting_producer");
        json_put_raw(w, t->waiting_producer);
    }
    if (t->topic && is_site)
        json_member_int(w, "partitions", t->topic->partitions_n);
    else if (t->topic)
        put_stored_state(w, t->topic);
    json_end_object(w);
}

/* What the nodes have reached is only in their memory, so after a restart it names too many. */
static void put_incomplete_topics(struct json_writer *w, const struct merged_status *s)
{
    json_name(w, "incomplete_topics");
    json_begin_array(w);
    for (size_t i = 0; i < s->topics_n && !site_has_caught_up(s->x->view); i++)
        if (s->topic[i]->reached < s->topic[i]->topic->partitions_n)
            json_put_string(w, s->topic[i]->name);
    json_end_array(w);
}

/* The lag of a partition that has never been complete counts from the start of its copy, and so
 * says nothing about the age of the missing records. */
static void put_uncopied(struct json_writer *w, const struct merged_status *s)
{
    int64_t unknown_n = 0, ms = lag_of_link(s).ms;
    int64_t versions = s->partner.catalogue_version - (int64_t)s->site->copied_version;
    for (size_t i = 0; i < s->topics_n; i++)
        if (s->topic[i]->reached < s->topic[i]->topic->partitions_n)
            unknown_n += s->topic[i]->topic->partitions_n - s->topic[i]->reached;
    if (ms >= 0 && s->partner.age_ms > ms)
        ms = s->partner.age_ms;
    json_begin_object(w);
    json_member_seconds(w, "seconds", unknown_n > 0 ? -1 : ms);
    json_member_int(w, "records", s->reported_records);
    json_member_known(w, "catalogue_versions",
                      s->partner.json.n == 0 ? -1
                      : versions > 0         ? versions
                                             : 0);
    json_member_int(w, "unknown_partitions", unknown_n);
    put_incomplete_topics(w, s);
    json_end_object(w);
}

static void put_pair(struct json_writer *w, const struct merged_status *s)
{
    json_name(w, "site");
    json_begin_object(w);
    site_put_members(w, s->x->view);
    put_reason(w, "waiting", s->waiting);
    json_name(w, "partner");
    json_put_raw(w, s->partner.json.n > 0 ? s->partner.json : slice_str("null"));
    json_name(w, "uncopied");
    if (site_copies(s->site))
        put_uncopied(w, s);
    else
        json_put_null(w);
    json_end_object(w);
}

static void put_link_status(const struct merged_status *s)
{
    struct json_writer w;
    api_json(s->x, 200, &w);
    json_begin_object(&w);
    json_member_text(&w, "name", s->name);
    json_member_text(&w, "source_cluster_id", view_link_of(s->x->view, s->name).cluster_id);
    json_member_known(&w, "node", s->supervisor);
    health_put(&w, "health", s->site ? health_of_pair(s) : health_of_link(s));
    if (s->site)
        put_pair(&w, s);
    put_reason(&w, "problem", s->problem);
    put_link_lag(&w, lag_of_link(s));
    json_member_known(&w, "groups", s->groups);
    json_member_seconds(&w, "offsets_age_seconds", s->offsets_age_ms);
    if (s->rules.n > 0) {
        json_name(&w, "rules");
        json_put_raw(&w, s->rules);
    }
    api_put_missing(&w, s->reach.part, s->reach.parts_n);
    json_name(&w, "topics");
    json_begin_array(&w);
    for (size_t i = 0; i < s->topics_n; i++)
        put_topic_status(&w, s->topic[i], s->site != NULL);
    json_end_array(&w);
    json_end_object(&w);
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
