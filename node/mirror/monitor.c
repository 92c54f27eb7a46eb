#include "mirror/monitor.h"

#include "alarm/table.h"
#include "base/json_write.h"
#include "base/saturate.h"

/* The next topic of a link that this node supervises, or NULL. */
static const struct view_topic *next_supervised(const struct view *v, const struct mirror_report *r,
                                                size_t *at)
{
    while (r->supervises && *at < v->topics_n) {
        const struct view_topic *t = view_topic_at(v, (*at)++);
        if (t->link && slice_eq(t->link->link, r->name))
            return t;
    }
    return NULL;
}

static bool partner_responds(const struct mirror_report *r)
{
    return r->partner.is_known && r->partner.age_ms < MONITOR_SILENCE_MS;
}

static bool partner_accepts_writes(const struct mirror_report *r)
{
    return site_accepts_writes(&(struct view_site){.status.role = r->partner.role});
}

/* ---- Status ---- */

static void put_problem(struct json_writer *w, const char *name, const struct mirror_problem *p)
{
    if (!p->code)
        return;
    json_name(w, name);
    json_begin_object(w);
    json_member_cstr(w, "code", p->code);
    json_member_cstr(w, "detail", p->detail);
    json_end_object(w);
}

static void put_partner(struct json_writer *w, const struct mirror_report *r)
{
    const struct mirror_partner *p = &r->partner;
    json_member_int(w, "partner_age_ms", p->age_ms);
    json_name(w, "partner");
    json_begin_object(w);
    json_member_cstr(w, "role", site_role_name(p->role));
    json_member_int(w, "term", p->term);
    json_member_bool(w, "accepts_writes", partner_accepts_writes(r));
    json_member_bool(w, "responds", partner_responds(r));
    json_name(w, "age_seconds");
    json_put_double(w, (double)p->age_ms / 1000);
    json_member_bool(w, "links_back", p->links_back);
    json_member_int(w, "level", p->level);
    json_member_int(w, "catalogue_version", (int64_t)p->catalogue_version);
    json_end_object(w);
}

static void put_waiting_producer(struct json_writer *w, const struct waiting_producer *p)
{
    json_name(w, "waiting_producer");
    json_begin_object(w);
    json_member_text(w, "principal", p->principal);
    json_member_text(w, "client_id", p->client_id);
    json_name(w, "seconds");
    json_put_double(w, (double)p->waited_ms / 1000);
    json_end_object(w);
}

static void put_followed_rules(struct json_writer *w, const struct mirror_report *r)
{
    size_t n = 0;
    for (enum link_rule rule = 0; rule < LINK_RULES; rule++) {
        const struct mirror_rule_report *its = &r->rule[rule];
        if (!its->is_listed)
            continue;
        if (n++ == 0) {
            json_name(w, "rules");
            json_begin_object(w);
        }
        json_name(w, link_rule_name(rule));
        json_begin_object(w);
        json_member_bool(w, "finished", its->is_finished);
        json_member_seconds(w, "age_seconds", its->age_ms);
        json_member_int(w, "at_source", (int64_t)its->read_n);
        json_member_int(w, "left_out", (int64_t)its->left_out_n);
        put_problem(w, "problem", &its->problem);
        json_end_object(w);
    }
    if (n > 0)
        json_end_object(w);
}

void mirror_write_report(const struct mirror_report *r, struct json_writer *w)
{
    json_begin_object(w);
    json_member_text(w, "name", r->name);
    put_problem(w, "problem", &r->problem);
    put_problem(w, "waiting", &r->waiting);
    if (r->partner.is_known)
        put_partner(w, r);
    if (r->supervises && r->offsets_age_ms >= 0) {
        json_member_int(w, "groups", r->groups_n);
        json_member_int(w, "offsets_age_ms", r->offsets_age_ms);
    }
    put_followed_rules(w, r);
    json_name(w, "topics");
    json_begin_array(w);
    for (size_t i = 0; i < r->topics_n; i++) {
        const struct mirror_topic_report *t = &r->topic[i];
        json_begin_object(w);
        json_member_text(w, "name", t->name);
        json_member_int(w, "measured", t->partitions_n - t->unknown_n);
        json_member_int(w, "reached", t->reached_n);
        json_member_int(w, "lag_records", t->lag_records);
        json_member_int(w, "lag_ms", t->lag_ms);
        put_problem(w, "problem", &t->problem);
        put_problem(w, "waiting", &t->waiting);
        if (t->waiting_producer)
            put_waiting_producer(w, t->waiting_producer);
        json_end_object(w);
    }
    json_end_array(w);
    json_end_object(w);
}

/* ---- Metrics ---- */

struct sampling {
    const struct view *view;
    struct metric_set *out;
};

static void each_link(const struct mirror_reports *all,
                      void (*add)(const struct mirror_report *r, struct sampling s),
                      struct metric_set *out)
{
    for (size_t i = 0; i < all->n; i++)
        add(&all->link[i], (struct sampling){all->view, out});
}

static void add_lag_seconds(const struct mirror_report *r, struct sampling s)
{
    for (size_t i = 0; i < r->topics_n; i++)
        if (r->topic[i].partitions_n > 0)
            METRIC_ADD(s.out, (double)r->topic[i].lag_ms / 1000, r->name, r->topic[i].name);
}

static void add_lag_records(const struct mirror_report *r, struct sampling s)
{
    for (size_t i = 0; i < r->topics_n; i++) {
        const struct mirror_topic_report *t = &r->topic[i];
        if (t->partitions_n > 0 && t->unknown_n == 0 && !t->problem.code)
            METRIC_ADD(s.out, t->lag_records, r->name, t->name);
    }
}

static void add_bytes(const struct mirror_report *r, struct sampling s)
{
    METRIC_ADD(s.out, r->copied_bytes, r->name);
}

static void add_records(const struct mirror_report *r, struct sampling s)
{
    METRIC_ADD(s.out, r->copied_records, r->name);
}

static void add_problems(const struct mirror_report *r, struct sampling s)
{
    size_t n = r->problem.code != NULL;
    for (size_t i = 0; i < r->topics_n; i++)
        n += r->topic[i].problem.code != NULL;
    METRIC_ADD(s.out, n, r->name);
}

static void add_states(const struct mirror_report *r, struct sampling s)
{
    size_t count[LINK_STATES] = {0}, at = 0;
    for (const struct view_topic *t; (t = next_supervised(s.view, r, &at)) != NULL;)
        count[t->link->status.state]++;
    for (enum link_state state = 0; r->supervises && state < LINK_STATES; state++)
        METRIC_ADD(s.out, count[state], r->name, slice_str(link_state_name(state)));
}

static void add_causes(const struct mirror_report *r, struct sampling s)
{
    size_t at = 0;
    for (const struct view_topic *t; (t = next_supervised(s.view, r, &at)) != NULL;)
        if (t->link->status.cause != LINK_CAUSE_NONE)
            METRIC_ADD(s.out, 1, r->name, t->name,
                       slice_str(link_cause_code(t->link->status.cause)));
}

static void add_gaps(const struct mirror_report *r, struct sampling s)
{
    size_t at = 0;
    for (const struct view_topic *t; (t = next_supervised(s.view, r, &at)) != NULL;) {
        int64_t offsets_n = link_topic_gaps(t->link).offsets_n;
        if (offsets_n > 0)
            METRIC_ADD(s.out, offsets_n, r->name, t->name);
    }
}

static void add_offsets_age(const struct mirror_report *r, struct sampling s)
{
    if (r->supervises && r->offsets_age_ms >= 0)
        METRIC_ADD(s.out, (double)r->offsets_age_ms / 1000, r->name);
}

static void add_rules_age(const struct mirror_report *r, struct sampling s)
{
    for (enum link_rule rule = 0; rule < LINK_RULES; rule++)
        if (r->rule[rule].is_listed && r->rule[rule].age_ms >= 0)
            METRIC_ADD(s.out, (double)r->rule[rule].age_ms / 1000, r->name,
                       slice_str(link_rule_name(rule)));
}

static void add_partner_role(const struct mirror_report *r, struct sampling s)
{
    if (partner_responds(r))
        METRIC_ADD(s.out, 1, r->name, slice_str(site_role_name(r->partner.role)));
}

void mirror_metrics(const struct mirror_reports *all, struct metric_set *out)
{
    if (all->n == 0)
        return;
#include "mirror/metrics.def"
}

/* ---- Alarms. They name no topic or address, because more callers see them than the Link. ---- */

static void alarm_causes(const struct view *v, const struct mirror_report *r, struct alarms *out)
{
    size_t stopped = 0, written = 0, at = 0;
    for (const struct view_topic *t; (t = next_supervised(v, r, &at)) != NULL;) {
        stopped += t->link->status.state == LINK_STOPPED;
        written += t->link->status.cause == LINK_CAUSE_WRITTEN;
    }
    if (stopped > 0)
        ALARM_RAISE(LINK_STOPPED, out, stopped, stopped > 1 ? "s" : "", SLICE_FMT(r->name));
    if (written > 0)
        ALARM_RAISE(LINK_WRITTEN, out, written, written > 1 ? "s" : "", SLICE_FMT(r->name));
}

/* The first copy of a large topic is far behind for hours, but it gains on the source. */
static void alarm_progress(struct monitored_link *l, const struct mirror_report *r, int64_t now_ms,
                           struct alarms *out)
{
    const char *code = r->problem.code;
    int64_t lag_records = 0;
    bool is_behind = false;
    for (size_t i = 0; i < r->topics_n; i++) {
        code = code ? code : r->topic[i].problem.code;
        is_behind |= r->topic[i].lag_ms > MONITOR_LAG_MS;
        lag_records = saturated_sum(
            lag_records, r->topic[i].lag_ms > MONITOR_LAG_MS ? r->topic[i].lag_records : 0);
    }
    if (!is_behind || !l->is_behind || now_ms - l->sampled_ms >= MONITOR_LAG_MS) {
        l->stays_behind = is_behind && l->is_behind && lag_records >= l->lag_records;
        l->is_behind = is_behind;
        l->lag_records = lag_records;
        l->sampled_ms = now_ms;
    }
    if (!code)
        l->sound_ms = now_ms;
    bool fails = code && now_ms - l->sound_ms >= MONITOR_PROBLEM_MS;
    if (fails && r->leads_to_standby)
        ALARM_RAISE(STANDBY_LINK_FAILS, out, code, SLICE_FMT(r->name));
    else if (fails)
        ALARM_RAISE(LINK_FAILS, out, code, SLICE_FMT(r->name));
    else if (l->stays_behind)
        ALARM_RAISE(LINK_BEHIND, out, SLICE_FMT(r->name));
}

/* Just after a switchover, the last response of the other site may still have its old role. */
static void alarm_partner(struct monitored_link *l, const struct view *v,
                          const struct mirror_report *r, int64_t now_ms, struct alarms *out)
{
    bool leads = partner_responds(r) && site_accepts_writes(&v->site);
    if (!leads || !partner_accepts_writes(r))
        l->single_ms = now_ms;
    if (now_ms - l->single_ms > MONITOR_SILENCE_MS)
        ALARM_RAISE(SITE_TWO_PRIMARIES, out, SLICE_FMT(r->name));
    else if (leads && r->partner.role == SITE_DEPOSED)
        ALARM_RAISE(SITE_PARTNER_DEPOSED, out, SLICE_FMT(r->name));
}

void mirror_alarms(struct mirror_monitor *m, const struct mirror_reports *all, int64_t now_ms,
                   struct alarms *out)
{
    const struct mirror_monitor before = *m;
    m->links_n = all->n < LINKS_MAX ? all->n : LINKS_MAX;
    for (size_t i = 0; i < m->links_n; i++) {
        const struct mirror_report *r = &all->link[i];
        struct monitored_link *l = &m->link[i];
        *l = (struct monitored_link){
            .name_hash = hash_bytes(r->name, 0), .sound_ms = now_ms, .single_ms = now_ms};
        for (size_t k = 0; k < before.links_n; k++)
            if (before.link[k].name_hash == l->name_hash)
                *l = before.link[k];
        alarm_causes(all->view, r, out);
        alarm_partner(l, all->view, r, now_ms, out);
        alarm_progress(l, r, now_ms, out);
    }
}
