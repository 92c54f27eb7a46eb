#include "mirror/mirror.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/development.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/features.h"
#include "events/loop/state.h"
#include "mirror/check.h"
#include "mirror/migrate/denials.h"
#include "mirror/migrate/follow_rules.h"
#include "mirror/running.h"
#include "mirror/standby/following.h"
#include "mirror/standby/site_jobs.h"

struct mirror {
    struct gateway *gateway;
    LIST_HEAD(, running_link) links;
    bool is_stopped;
};

static void end_jobs(struct running_link *l)
{
    for (int i = 0; i < MIRROR_JOBS; i++) {
        job_free(l->job[i]);
        l->job[i] = NULL;
    }
    l->waiting = NULL;
}

static bool is_between_sites(const struct link_document *d)
{
    return d->source.kind == LINK_KIND_WRIT;
}

static bool copies(const struct link_run *run)
{
    return run->state.cluster_id.n > 0 &&
           (!is_between_sites(run->document) || site_copies(&run->view->site));
}

static void start_kafka_jobs(struct running_link *l)
{
    struct link_run *run = &l->run;
    struct job **job = l->job;
    *job++ = follow_topics_new(run);
    *job++ = follow_offsets_new(run, &l->offsets);
    *job++ = l->waiting = waiting_producers_new(run);
    l->job[0]->is_paused = l->job[1]->is_paused = rules_pause_job;
    *job++ = watch_new(run);
    struct job *denials = *job++ = denials_new(run);
    *job++ = promote_new(
        run, (struct promote_inputs){l->job[0], l->job[1], l->waiting, denials, &l->offsets});
    *job = revert_new(run);
}

static void start_standby_jobs(struct running_link *l)
{
    l->job[0] = follow_catalogue_new(&l->run);
    l->job[1] = follow_audit_new(&l->run);
    l->offsets.began_ms = -1; /* they are copied as records */
}

static void keep_job(struct running_link *l, struct job **job, bool is_wanted,
                     struct job *(*create)(struct link_run *run))
{
    if (!is_wanted) {
        job_free(*job);
        *job = NULL;
    } else if (!*job) {
        *job = create(&l->run);
    }
}

static void update_site_jobs(struct running_link *l, bool supervises_site)
{
    const struct view *v = l->run.view;
    bool has_partner = supervises_site && l->run.state.cluster_id.n > 0;
    keep_job(l, &l->steps, supervises_site, site_steps_new);
    job_wake(l->steps);
    keep_job(l, &l->compare, has_partner, site_compare_new);
    keep_job(l, &l->checkpoint, supervises_site && site_needs_checkpoint(v), site_checkpoint_new);
    if (v->site.status.role == SITE_TAKING_OVER)
        job_wake(l->checkpoint);
    keep_job(l, &l->erasures, has_partner && site_accepts_writes(&v->site), site_erasures_new);
    keep_job(l, &l->backups, has_partner && view_allows(v, FEATURE_BACKUP_LOCATIONS),
             site_backups_new);
    if (view_pending_erasure(v, 0)) {
        job_wake(l->backups);
        job_wake(l->erasures);
    }
    keep_job(l, &l->progress, has_partner && site_accepts_writes(&v->site), site_progress_new);
    keep_job(l, &l->deposed_erasures, has_partner && v->site.status.role == SITE_DEPOSED,
             site_deposed_erasures_new);
}

static void update_jobs(struct running_link *l)
{
    struct link_run *run = &l->run;
    bool supervises = view_link_node(run->view, run->name) == gateway_node_id(run->gateway);
    bool is_site = is_between_sites(run->document);
    if (!supervises || (is_site && !copies(run)))
        end_jobs(l);
    else if (!l->job[0])
        (is_site ? start_standby_jobs : start_kafka_jobs)(l);
    update_site_jobs(l, supervises && is_site);
    keep_job(l, &l->lease, is_site && copies(run), site_lease_new);
    job_wake(l->lease);
}

static void update_copier(struct running_link *l, const struct view *old)
{
    if (!copies(&l->run)) {
        copier_free(l->copier);
        l->copier = NULL;
    } else if (l->copier) {
        copier_view_changed(l->copier, old);
    } else {
        l->copier = copier_new(&l->run);
    }
}

static void end_link(struct running_link *l)
{
    end_jobs(l);
    job_free(l->poll);
    job_free(l->lease);
    job_free(l->compare);
    job_free(l->erasures);
    job_free(l->backups);
    job_free(l->progress);
    job_free(l->deposed_erasures);
    job_free(l->steps);
    job_free(l->checkpoint);
    copier_free(l->copier);
    rules_free(l->run.rules);
    source_close(l->run.source);
    view_unref(l->run.view);
    LIST_REMOVE(l, list);
    mem_free(l);
}

static void use_view(struct link_run *run, const struct view *v, const struct view_document *d)
{
    run->view = view_ref(v);
    run->name = d->name;
    run->document = &d->document->link;
    run->version = d->version;
    run->state = view_link_of(v, d->name);
}

static void begin_link(struct mirror *m, const struct view_document *d)
{
    struct running_link *l = MEM_NEW(struct running_link);
    l->run.gateway = m->gateway;
    use_view(&l->run, gateway_view(m->gateway), d);
    l->run.source = source_open(m->gateway, &l->run.document->source, l->run.state);
    if (is_between_sites(l->run.document))
        l->poll = site_poll_new(&l->run, &l->steps);
    l->run.rules = rules_new(&l->run);
    update_copier(l, NULL);
    update_jobs(l);
    LIST_INSERT_HEAD(&m->links, l, list);
}

static bool may_run(const struct view *v, const struct view_document *d)
{
    return (is_between_sites(&d->document->link) || site_accepts_writes(&v->site)) &&
           development_runs_link(v->development, &d->document->link);
}

/* Returns false if the link has changed or is gone. */
static bool continue_link(struct running_link *l, const struct view *v)
{
    const struct view *old = l->run.view;
    const struct view_document *d = view_document_by_name(v, DOCUMENT_LINK, l->run.name);
    struct view_link state = view_link_of(v, l->run.name);
    if (!d || !may_run(v, d) || d->version != l->run.version ||
        !slice_eq(state.secret, l->run.state.secret) ||
        !slice_eq(state.cluster_id, l->run.state.cluster_id))
        return false;
    use_view(&l->run, v, d);
    update_copier(l, old);
    update_jobs(l);
    view_unref(old);
    return true;
}

static struct running_link *find_link(const struct mirror *m, struct slice name)
{
    struct running_link *l = LIST_FIRST(&m->links);
    while (l && !slice_eq(l->run.name, name))
        l = LIST_NEXT(l, list);
    return l;
}

/* A restore may be writing to linked topics. */
static void update_links(void *state)
{
    struct mirror *m = state;
    const struct view *v = gateway_view(m->gateway);
    bool runs = !m->is_stopped && v && v->restore == RESTORE_NONE;
    size_t first = 0, n = runs ? view_documents_of(v, DOCUMENT_LINK, &first) : 0;
    for (struct running_link *l = LIST_FIRST(&m->links), *next; l; l = next) {
        next = LIST_NEXT(l, list);
        if (!runs || !continue_link(l, v))
            end_link(l);
    }
    for (size_t i = first; i < first + n; i++)
        if (may_run(v, view_document_at(v, i)) && !find_link(m, view_document_at(v, i)->name))
            begin_link(m, view_document_at(v, i));
}

static void *open_mirror(struct gateway *g)
{
    struct mirror *m = MEM_NEW(struct mirror);
    m->gateway = g;
    m->is_stopped = g->config.is_borrowed;
    return m;
}

static const struct gateway_service mirror_service = {open_mirror, update_links, mem_free};

void mirror_start(struct gateway *g)
{
    struct mirror *m = gateway_service(g, &mirror_service);
    if (LIST_EMPTY(&m->links))
        update_links(m);
}

void mirror_stop(struct gateway *g)
{
    struct mirror *m = gateway_service(g, &mirror_service);
    m->is_stopped = true;
    update_links(m);
}

struct running_link *mirror_find(struct gateway *g, struct slice name)
{
    return find_link(gateway_service(g, &mirror_service), name);
}

/* A job whose task has no next step would never work again. Only the last one, the revert, also
 * waits for other tasks, which are those of its partitions. */
static void check_job(const struct running_link *l, const struct job *j, bool is_allowed)
{
    if (!j)
        return;
    ASSERT(is_allowed && j->run == &l->run && j->task.owner == j);
    ASSERT(task_check_invariants(&j->task) || (j == l->job[MIRROR_JOBS - 1] && j->view));
    ASSERT(!j->view || j->view->version <= l->run.view->version);
}

static void check_link(const struct running_link *l, const struct view_document *d)
{
    const struct link_run *run = &l->run;
    bool supervises = view_link_node(run->view, run->name) == gateway_node_id(run->gateway);
    bool is_site = is_between_sites(run->document), supervises_site = supervises && is_site;
    bool is_primary = site_accepts_writes(&run->view->site);
    ASSERT(run->view == gateway_view(run->gateway) && run->version == d->version);
    ASSERT((l->copier != NULL) == copies(run) && !(l->copier && is_site && is_primary));
    ASSERT((l->job[0] != NULL) == (supervises && (!is_site || l->copier)));
    ASSERT((l->poll != NULL) == is_site && (l->steps != NULL) == supervises_site);
    for (int i = 0; i < MIRROR_JOBS; i++)
        check_job(l, l->job[i], l->job[0] != NULL);
    check_job(l, l->poll, is_site);
    check_job(l, l->lease, is_site && l->copier);
    check_job(l, l->steps, supervises_site);
    check_job(l, l->compare, supervises_site);
    check_job(l, l->checkpoint, supervises_site);
    check_job(l, l->erasures, supervises_site && is_primary);
    check_job(l, l->progress, supervises_site && is_primary);
    check_job(l, l->deposed_erasures, supervises_site && !is_primary);
    if (l->copier)
        copier_check_invariants(l->copier);
}

void mirror_check_invariants(struct gateway *g)
{
    const struct mirror *m = gateway_service(g, &mirror_service);
    const struct view *v = gateway_view(g);
    size_t first = 0, n = view_documents_of(v, DOCUMENT_LINK, &first), running_n = 0;
    for (const struct running_link *l = LIST_FIRST(&m->links); l; l = LIST_NEXT(l, list))
        running_n++;
    for (size_t i = first; i < first + n; i++) {
        const struct view_document *d = view_document_at(v, i);
        const struct running_link *l = find_link(m, d->name);
        ASSERT((l != NULL) == (!m->is_stopped && v->restore == RESTORE_NONE && may_run(v, d)));
        if (l)
            check_link(l, d);
        running_n -= l != NULL;
    }
    ASSERT(running_n == 0);
}
