/* A primary learns how far the standby has erased, and takes the erasures that only the other site
 * has. A deposed site takes those of the primary. Failed requests to the other site need no report,
 * because site_poll.c has the same ones. */
#include "catalogue/erasure/erasure_progress.h"
#include "catalogue/erasure/erasure_site.h"
#include "mirror/standby/site_call.h"
#include "mirror/standby/site_jobs.h"

enum { PENDING_PAUSE_MS = 250, IDLE_PAUSE_MS = 3000 };

struct site_erasures {
    struct job job;
    const struct task_reply *reply;
};

static void end_round(void *arg)
{
    struct job *j = arg;
    job_end_round(j, view_pending_erasure(j->run->view, 0) ? PENDING_PAUSE_MS : IDLE_PAUSE_MS);
}

static struct request *new_request(const struct job *j, enum request_kind kind)
{
    struct request *r = request_new(kind);
    r->principal = slice_str(arena_printf(&r->arena, "link:%.*s", SLICE_FMT(j->run->name)));
    r->erasure.node_id = ERASURE_STANDBY;
    return r;
}

static void on_page(void *arg)
{
    struct site_erasures *s = arg;
    struct job *j = &s->job;
    const struct view *v = j->run->view;
    const struct wire_site_response *response = s->reply->response;
    struct mirror_problem problem;
    struct erasure_site other = {0};
    if (!site_reply_problem(s->reply, &problem) && site_accepts_writes(&v->site))
        other = erasure_site_read(v, response->page);
    bool confirms =
        view_pending_erasure(v, 0) && other.sequence > view_erasure_standby_confirmed(v);
    if (!confirms && other.list.n == 0) {
        end_round(j);
        return;
    }
    struct request *r = new_request(j, confirms ? REQUEST_ERASURE_CONFIRM : REQUEST_ERASURE_IMPORT);
    if (confirms)
        r->erasure.sequence = other.sequence;
    else
        r->erasure.list = arena_copy(&r->arena, other.list);
    (void)task_ask_catalogue(&j->task, r);
    task_then(&j->task, end_round);
}

static void ask_page(void *arg)
{
    struct site_erasures *s = arg;
    struct job *j = &s->job;
    s->reply = site_ask_partner(&j->task, SOURCE_ANY_BROKER,
                                site_request(&j->task, j->run, WIRE_SITE_ERASURES));
    task_then(&j->task, on_page);
}

struct job *site_erasures_new(struct link_run *run)
{
    return job_new(run, sizeof(struct site_erasures), ask_page);
}

/* ---- At a deposed site ---- */

struct deposed_erasures {
    struct job job;
    const struct task_reply *reply, *import;
    struct erasure_updates updates; /* in `reply` */
    struct bytes cursor;
    uint64_t complete_version; /* this site has all erasures of that version of the primary */
};

static void on_imported(void *arg)
{
    struct deposed_erasures *d = arg;
    const struct wire_site_response *response = d->reply->response;
    if (d->import && job_has_failed(&d->job, JOB_LINK, d->import)) {
        job_end_round(&d->job, SITE_POLL_MS);
        return;
    }
    bytes_clear(&d->cursor);
    bytes_add_slice(&d->cursor, d->updates.cursor);
    d->complete_version = d->updates.is_last ? (uint64_t)response->catalogue_version : 0;
    job_end_round(&d->job, d->updates.is_last ? PENDING_PAUSE_MS : 0);
}

static void on_updates(void *arg)
{
    struct deposed_erasures *d = arg;
    struct job *j = &d->job;
    const struct wire_site_response *response = d->reply->response;
    struct mirror_problem problem;
    if (site_reply_problem(d->reply, &problem) ||
        !erasure_site_read_updates(response->page, &d->updates)) {
        job_end_round(j, SITE_POLL_MS);
        return;
    }
    d->import = NULL;
    if (d->updates.list.n == 0) {
        on_imported(d);
        return;
    }
    struct request *r = new_request(j, REQUEST_ERASURE_IMPORT);
    r->erasure.list = arena_copy(&r->arena, d->updates.list);
    d->import = task_ask_catalogue(&j->task, r);
    task_then(&j->task, on_imported);
}

static void ask_updates(void *arg)
{
    struct deposed_erasures *d = arg;
    struct job *j = &d->job;
    const struct mirror_partner *partner = &j->run->partner.state;
    if (!partner->is_known || partner->catalogue_version == d->complete_version) {
        job_end_round(j, PENDING_PAUSE_MS);
        return;
    }
    struct wire_site_request *body = site_request(&j->task, j->run, WIRE_SITE_ERASURE_UPDATES);
    body->cursor = arena_copy(&j->task.arena, bytes_slice(&d->cursor));
    d->reply = site_ask_partner(&j->task, SOURCE_ANY_BROKER, body);
    task_then(&j->task, on_updates);
}

static void close_deposed(struct job *j)
{
    bytes_free(&((struct deposed_erasures *)j)->cursor);
}

struct job *site_deposed_erasures_new(struct link_run *run)
{
    struct job *j = job_new(run, sizeof(struct deposed_erasures), ask_updates);
    j->close = close_deposed;
    return j;
}
