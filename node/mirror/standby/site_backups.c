/* Each site learns of the other's backups, so that erasures wait for those that are made at a
 * standby, and a failover forgets none. Failed requests to the other site need no report, because
 * site_poll.c has the same ones. */
#include "catalogue/restore/backup_locations.h"
#include "mirror/standby/site_call.h"
#include "mirror/standby/site_jobs.h"

enum { BACKUPS_PAUSE_MS = 3000 };

struct site_backups {
    struct job job;
    const struct task_reply *reply, *merge;
};

/* The page may have further rows that this site lacks. */
static void on_merged(void *arg)
{
    struct site_backups *s = arg;
    job_end_round(&s->job, s->merge->has_changed ? 0 : BACKUPS_PAUSE_MS);
}

static void on_locations(void *arg)
{
    struct site_backups *s = arg;
    struct job *j = &s->job;
    const struct wire_site_response *response = s->reply->response;
    struct mirror_problem problem;
    struct slice row = SLICE_NULL;
    if (!site_reply_problem(s->reply, &problem))
        row = backup_locations_first_newer(j->run->view, response->page, &j->task.arena);
    if (row.n == 0) {
        job_end_round(j, BACKUPS_PAUSE_MS);
        return;
    }
    struct request *r = request_new(REQUEST_RESTORE);
    r->principal = slice_str(arena_printf(&r->arena, "link:%.*s", SLICE_FMT(j->run->name)));
    r->restore.step = RESTORE_STEP_SITE_LOCATIONS;
    r->restore.backup_id = arena_copy(&r->arena, row);
    s->merge = task_ask_catalogue(&j->task, r);
    task_then(&j->task, on_merged);
}

static void request_locations(void *arg)
{
    struct site_backups *s = arg;
    struct job *j = &s->job;
    s->reply = site_ask_partner(&j->task, SOURCE_ANY_BROKER,
                                site_request(&j->task, j->run, WIRE_SITE_BACKUPS));
    task_then(&j->task, on_locations);
}

struct job *site_backups_new(struct link_run *run)
{
    return job_new(run, sizeof(struct site_backups), request_locations);
}
