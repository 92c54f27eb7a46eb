/* The rounds of the job that follows schemas, and the supervisor's sweep over all subjects. */
#include "mirror/migrate/follow_schemas.h"

static int64_t schemas_now_ms(const struct follow_schemas *f)
{
    return gateway_now_ms(f->job.run->gateway);
}

static bool is_hurried(const struct follow_schemas *f)
{
    return f->wanted_version > f->swept_version;
}

/* ---- The listing ---- */

static void take_listing(struct follow_schemas *f)
{
    const struct registry_reply *r = f->listing;
    f->listings_n++;
    f->listed_n = r->n;
    for (size_t i = 0; i < r->n; i++) {
        struct source_subject *s = schemas_subject(f, r->item[i]);
        if (s && (s->is_gone || (s->visited_ms < 0 && !s->has_failed)))
            schemas_make_due(f, s, 0);
        if (s)
            s->listed_in = f->listings_n;
    }
    for (size_t i = 0; i < f->subjects_n; i++)
        if (f->order[i]->listed_in > 0 && f->order[i]->listed_in + 1 == f->listings_n)
            schemas_make_due(f, f->order[i], 0);
    if (f->sweep.is_running)
        return;
    f->sweep.is_running = true;
    f->sweep.has_failed = false;
    f->sweep.next = 0;
    f->sweep.version = f->job.view->version;
    f->sweep.began_ms = f->job.began_ms;
}

/* Returns whether this round has a listing. */
static bool read_listing(struct follow_schemas *f)
{
    if (!f->listing)
        return false;
    const struct mirror_problem *failure =
        f->listing->problem ? f->listing->problem : f->defaults->problem;
    f->list_ms = schemas_now_ms(f) + SCHEMAS_LIST_MS;
    f->problem.code = NULL;
    if (failure)
        f->problem = *failure;
    else if (f->listing->is_absent)
        mirror_problem_set(&f->problem, "link.registry",
                           "the Link's registry is not a schema registry: it has no /subjects");
    if (f->problem.code)
        return false;
    f->default_level = schemas_read_level(f->defaults);
    take_listing(f);
    return true;
}

static void send_empty_subject(struct follow_schemas *f, struct slice qualified)
{
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    schemas_begin_request(f, qualified, &w);
    json_end_array(&w);
    json_member_bool(&w, "is_complete", true);
    json_member_int(&w, "level", -1);
    json_end_object(&w);
    f->pruned[f->pruned_n++] = schemas_send(f, bytes_slice(&text));
    bytes_free(&text);
}

/* Subjects may have been removed at the source while no node was looking. The catalogue ignores
 * those of which the link owns nothing. A request without a subject only reserves IDs. */
static void prune_subjects(struct follow_schemas *f)
{
    const struct view *v = f->job.view;
    struct arena *a = &f->job.task.arena;
    f->pruned = TASK_NEW(&f->job.task, struct task_reply *, view_subjects_n(v) + 1);
    if (f->listed_n == 0)
        send_empty_subject(f, SLICE_LIT(""));
    for (size_t i = 0; i < view_subjects_n(v); i++) {
        const struct view_subject *s = view_subject_at(v, i);
        struct slice qualified =
            s->context.n ? slice_str(arena_printf(a, ":.%.*s:%.*s", SLICE_FMT(s->context),
                                                  SLICE_FMT(s->name)))
                         : s->name;
        const struct view_topic *t = link_subject_topic(v, s->context, s->name);
        bool holds_writers = t && slice_find(s->name, '/');
        if (s->living_n > 0 && !map_get(&f->subjects, qualified) && !holds_writers &&
            !(t && t->governed) && link_follows_subject(v, f->job.run->name, s->context, s->name))
            send_empty_subject(f, qualified);
    }
}

/* ---- Choosing the visits ---- */

static void add_visit(struct follow_schemas *f, struct source_subject *s)
{
    for (size_t i = 0; i < f->visits_n; i++)
        if (f->visit[i].subject == s)
            return;
    s->is_due = false;
    if (s->needed_version == 0 && !schemas_follows(f, s)) {
        s->visited_ms = f->job.began_ms;
        return;
    }
    f->visit[f->visits_n++] =
        (struct subject_visit){.subject = s, .served_version = s->needed_version};
}

/* Subjects that records or references wait for come first. */
static void choose_visits(struct follow_schemas *f)
{
    bool had_due = f->has_due;
    f->has_due = false;
    for (int only_needed = 1; had_due && only_needed >= 0; only_needed--) {
        for (size_t i = 0; i < f->subjects_n; i++) {
            struct source_subject *s = f->order[i];
            if (!s->is_due || (only_needed && s->needed_version == 0))
                continue;
            if (f->visits_n < SCHEMAS_VISITS_MAX)
                add_visit(f, s);
            f->has_due |= s->is_due;
        }
    }
    if (!f->sweep.is_running || f->problem.code || !rules_supervises(&f->job) ||
        (!is_hurried(f) && f->job.began_ms < f->sweep_ms))
        return;
    size_t most = is_hurried(f) ? SCHEMAS_VISITS_MAX : SCHEMAS_ROUTINE_VISITS;
    f->sweep_ms = f->job.began_ms + SCHEMAS_SWEEP_MS;
    while (f->visits_n < most && f->sweep.next < f->subjects_n) {
        struct source_subject *s = f->order[f->sweep.next++];
        if (!s->is_gone && (s->visited_ms < f->sweep.began_ms || s->has_failed))
            add_visit(f, s);
    }
}

/* ---- The steps, last first ---- */

static void end_sweep(struct follow_schemas *f)
{
    if (!f->sweep.is_running || f->sweep.next < f->subjects_n || f->has_due)
        return;
    f->sweep.is_running = false;
    if (f->sweep.has_failed || !f->has_pruned)
        return;
    f->swept_version = f->sweep.version;
    f->swept_ms = f->sweep.began_ms;
    if (is_hurried(f))
        f->list_ms = 0;
}

static void end_schemas_round(void *arg)
{
    struct follow_schemas *f = arg;
    bool has_failed = f->client.outage != NULL;
    f->has_pruned |= f->pruned != NULL;
    for (size_t i = 0; f->pruned && i < f->pruned_n; i++)
        f->has_pruned &= schemas_note_stored(f, f->pruned[i]);
    for (size_t i = 0; i < f->visits_n; i++) {
        schemas_visit_end(f, &f->visit[i]);
        f->sweep.has_failed |= f->visit[i].has_failed;
    }
    schemas_needs_end(f);
    end_sweep(f);
    f->retry_ms = has_failed ? schemas_now_ms(f) + SCHEMAS_RETRY_MS : 0;
    registry_client_close(&f->client);
    job_end_round(&f->job, has_failed || !f->has_due ? RULES_TICK_MS : 0);
}

static void store_subjects(void *arg)
{
    struct follow_schemas *f = arg;
    for (size_t i = 0; i < f->visits_n; i++)
        schemas_visit_store(f, &f->visit[i]);
    schemas_needs_store(f);
    task_then(&f->job.task, end_schemas_round);
}

static void read_versions(void *arg)
{
    struct follow_schemas *f = arg;
    for (size_t i = 0; i < f->visits_n; i++)
        schemas_visit_read(f, &f->visit[i]);
    registry_then(&f->client, store_subjects);
}

static void list_versions(void *arg)
{
    struct follow_schemas *f = arg;
    schemas_needs_read(f);
    if (read_listing(f) && !f->has_pruned)
        prune_subjects(f);
    choose_visits(f);
    for (size_t i = 0; i < f->visits_n; i++)
        schemas_visit_list(f, &f->visit[i]);
    registry_then(&f->client, read_versions);
}

static void begin_schemas_round(void *arg)
{
    struct follow_schemas *f = arg;
    struct job *j = &f->job;
    bool supervises = rules_supervises(j);
    bool lists = supervises && j->began_ms >= f->list_ms;
    bool sweeps = supervises && f->sweep.is_running && !f->problem.code &&
                  (is_hurried(f) || j->began_ms >= f->sweep_ms);
    if ((lists || sweeps) && link_is_finished(j->view, j->run->name)) {
        f->list_ms = j->began_ms + SCHEMAS_LIST_MS;
        lists = sweeps = f->sweep.is_running = false;
    }
    if (!(lists || sweeps || f->has_due || f->has_wanted) || j->began_ms < f->retry_ms ||
        j->view->version < f->awaited_version) {
        job_end_round(j, RULES_TICK_MS);
        return;
    }
    registry_client_open(&f->client, j->run->gateway, j->run->document,
                         view_link_registry_secret(j->view, j->run->name), f);
    f->visits_n = f->pruned_n = 0;
    f->pruned = NULL;
    schemas_needs_ask(f);
    f->listing = lists ? registry_ask_list(&f->client, "/subjects?deleted=true", 1) : NULL;
    f->defaults = lists ? registry_ask(&f->client, "/config") : NULL;
    registry_then(&f->client, list_versions);
}

static void close_schemas(struct job *j)
{
    struct follow_schemas *f = (struct follow_schemas *)j;
    registry_client_close(&f->client);
    schemas_forget_needs(f);
    schemas_forget_subjects(f);
}

struct follow_schemas *follow_schemas_new(struct link_run *run)
{
    struct follow_schemas *f = job_new(run, sizeof *f, begin_schemas_round);
    f->job.close = close_schemas;
    f->job.is_paused = rules_pause_job;
    f->default_level = -1;
    f->swept_ms = -1;
    map_init(&f->subjects, gateway_seed(run->gateway));
    map_init(&f->needs, gateway_seed(run->gateway));
    return f;
}

bool follow_schemas_are_current(struct follow_schemas *f, const struct view_topic *t)
{
    if (t->link->version > f->wanted_version) {
        f->wanted_version = t->link->version;
        f->list_ms = 0;
    }
    return f->swept_version >= t->link->version && !f->problem.code;
}

void follow_schemas_report(const struct follow_schemas *f, struct mirror_rule_report *out)
{
    out->age_ms = f->swept_ms < 0 ? -1 : schemas_now_ms(f) - f->swept_ms;
    out->read_n = f->listed_n;
    out->problem = f->problem;
    for (size_t i = 0; i < f->subjects_n; i++) {
        const struct source_subject *s = f->order[i];
        if (!s->problem ||
            !link_follows_subject(f->job.run->view, f->job.run->name, s->context, s->name))
            continue;
        out->left_out_n++;
        if (!out->problem.code)
            out->problem = *s->problem;
    }
}
