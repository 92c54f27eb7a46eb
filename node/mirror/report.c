#include "mirror/report.h"

#include "mirror/migrate/follow_rules.h"
#include "mirror/running.h"

struct reporting {
    struct mirror_report *report;
    struct map by_name;
    struct arena *arena;
};

static struct mirror_topic_report *report_of_topic(struct reporting *r, struct slice name)
{
    struct mirror_topic_report *t = map_get(&r->by_name, name);
    if (!t) {
        t = &r->report->topic[r->report->topics_n++];
        t->name = arena_copy(r->arena, name);
        map_put(&r->by_name, name, t);
    }
    return t;
}

/* These end by themselves when a broker of either cluster has been replaced. */
static bool is_transient(const struct mirror_problem *p)
{
    static const char *const codes[] = {"link.source", "link.local", "link.unreachable",
                                        "link.rejected"};
    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
        if (strcmp(p->code, codes[i]) == 0)
            return true;
    return false;
}

/* A command that has just been given must not be shown what the previous one waited for. */
static bool is_outdated(const struct job *j, struct slice topic, const struct job_note *note)
{
    const struct view_topic *t = view_topic_by_name(j->run->view, topic);
    return note->followed_version != 0 && t && t->link &&
           t->link->version != note->followed_version;
}

static void add_notes(struct reporting *r, const struct job *j)
{
    for (struct map_iter it = {0}; map_next(&j->last_notes.by_topic, &it);) {
        const struct job_note *note = it.value;
        struct mirror_topic_report *t = it.key.n > 0 ? report_of_topic(r, it.key) : NULL;
        struct mirror_problem *problem = t ? &t->problem : &r->report->problem;
        bool lasts = gateway_now_ms(j->run->gateway) - note->since_ms >= MIRROR_TROUBLE_MS;
        if (note->problem.code && !problem->code && (lasts || !is_transient(&note->problem)))
            *problem = note->problem;
        if (note->waiting.code && !is_outdated(j, it.key, note))
            *(t ? &t->waiting : &r->report->waiting) = note->waiting;
    }
}

static void add_waiting_producers(struct reporting *r, const struct job *waiting)
{
    for (size_t i = 0; i < r->report->topics_n; i++) {
        const struct waiting_producer *p = waiting_producer_of(waiting, r->report->topic[i].name);
        if (!p)
            continue;
        struct waiting_producer *copy = arena_alloc(r->arena, sizeof *copy);
        *copy = (struct waiting_producer){arena_copy(r->arena, p->principal),
                                          arena_copy(r->arena, p->client_id), p->waited_ms};
        r->report->topic[i].waiting_producer = copy;
    }
}

static void describe_link(const struct running_link *l, struct arena *a, struct mirror_report *out)
{
    const struct link_run *run = &l->run;
    struct reporting r = {.report = out, .arena = a};
    size_t n = 0;
    for (size_t i = 0; i < run->view->topics_all_n; i++)
        n += run_owns(run, view_topic_at(run->view, i));
    for (int i = 0; i < MIRROR_JOBS && l->job[i]; i++)
        n += l->job[i]->last_notes.by_topic.n;
    out->topic = arena_zalloc(a, n, sizeof *out->topic);
    map_init(&r.by_name, gateway_seed(run->gateway));
    for (size_t i = 0; l->copier && i < run->view->topics_all_n; i++)
        if (run_owns(run, view_topic_at(run->view, i)))
            copier_describe(l->copier, report_of_topic(&r, view_topic_at(run->view, i)->name));
    if (l->poll)
        add_notes(&r, l->poll);
    if (l->steps)
        add_notes(&r, l->steps);
    if (l->progress)
        add_notes(&r, l->progress);
    if (l->deposed_erasures)
        add_notes(&r, l->deposed_erasures);
    for (int i = 0; i < MIRROR_JOBS && l->job[i]; i++)
        add_notes(&r, l->job[i]);
    add_waiting_producers(&r, l->waiting);
    map_free(&r.by_name);
    rules_report(run, out);
    out->leads_to_standby = l->poll && site_role_leads(run->view->site.status.role);
    out->partner = run->partner.state;
    if (out->partner.is_known)
        out->partner.age_ms = gateway_now_ms(run->gateway) - run->partner.heard_ms;
    out->copied_bytes = run->copied_bytes;
    out->copied_records = run->copied_records;
    if (l->job[0] && l->offsets.began_ms >= 0) {
        out->groups_n = l->offsets.groups_n;
        out->offsets_age_ms = gateway_now_ms(run->gateway) - l->offsets.began_ms;
    }
}

size_t mirror_report(struct gateway *g, struct arena *a, struct mirror_report **out)
{
    const struct view *v = gateway_view(g);
    size_t first, n = view_documents_of(v, DOCUMENT_LINK, &first);
    *out = arena_zalloc(a, n, sizeof **out);
    for (size_t i = 0; i < n; i++) {
        struct mirror_report *r = &(*out)[i];
        r->name = arena_copy(a, view_document_at(v, first + i)->name);
        r->supervises = view_link_node(v, r->name) == gateway_node_id(g);
        r->offsets_age_ms = -1;
        const struct running_link *l = mirror_find(g, r->name);
        if (l)
            describe_link(l, a, r);
        else if (v->restore != RESTORE_NONE)
            mirror_problem_set(&r->problem, "link.restoring", "links pause during a restore");
    }
    return n;
}
