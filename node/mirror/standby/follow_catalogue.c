/* Each round passes one page. After any failure, the copy begins again. */
#include "mirror/standby/following.h"

#include "catalogue/standby/site_page.h"
#include "mirror/standby/site_call.h"

enum { CATALOGUE_WAIT_MS = 2000 };

struct following {
    struct job job;
    struct bytes cursor; /* empty between copies */
    const struct task_reply *reply;
};

static void begin_again(struct following *f, int64_t pause_ms)
{
    bytes_clear(&f->cursor);
    job_end_round(&f->job, pause_ms);
}

static void give_up(struct following *f, const struct mirror_problem *problem)
{
    job_note(&f->job, JOB_LINK)->problem = *problem;
    begin_again(f, MIRROR_RETRY_MS);
}

/* The next cursor is made from the view, which may reach this loop after the result. */
static void on_stored(void *arg)
{
    struct following *f = arg;
    if (f->reply->problem)
        give_up(f, f->reply->problem);
    else if (f->cursor.n == 0 && f->job.run->view->version < f->reply->catalogue_version)
        task_pause(&f->job.task, MIRROR_LINGER_MS, on_stored);
    else
        job_end_round(&f->job, 0);
}

static void store(struct following *f, struct slice encoded)
{
    struct request *r = request_new(REQUEST_SITE_COPY);
    r->name = arena_copy(&r->arena, f->job.run->name);
    r->principal = slice_str(arena_printf(&r->arena, "link:%.*s", SLICE_FMT(r->name)));
    r->site.data = arena_copy(&r->arena, encoded);
    f->reply = task_ask_catalogue(&f->job.task, r);
    task_then(&f->job.task, on_stored);
}

static void on_page(void *arg)
{
    struct following *f = arg;
    const struct wire_site_response *response = f->reply->response;
    struct mirror_problem problem;
    struct site_page page;
    struct err err;
    if (site_reply_problem(f->reply, &problem)) {
        give_up(f, &problem);
        return;
    }
    const char *code = site_page_read(f->job.run->view, response->page, &page, &err);
    if (code) {
        mirror_problem_set(&problem, code, "%s", err.msg);
        give_up(f, &problem);
    } else if (page.next.version == page.next.base_version) {
        begin_again(f, 0);
    } else {
        bytes_clear(&f->cursor);
        if (!page.is_last)
            site_cursor_write(&page.next, &f->cursor);
        store(f, response->page);
    }
}

static void ask_page(void *arg)
{
    struct following *f = arg;
    struct wire_site_request *r = site_request(&f->job.task, f->job.run, WIRE_SITE_CATALOGUE);
    if (f->cursor.n == 0) {
        struct site_cursor first = site_cursor_first(f->job.view);
        site_cursor_write(&first, &f->cursor);
        r->after_version = (int64_t)first.version;
        r->max_wait_ms = CATALOGUE_WAIT_MS;
    }
    r->cursor = arena_copy(&f->job.task.arena, bytes_slice(&f->cursor));
    f->reply = task_ask_source(&f->job.task, SOURCE_ANY_BROKER, WIRE_SITE, r);
    task_then(&f->job.task, on_page);
}

static void close_following(struct job *j)
{
    bytes_free(&((struct following *)j)->cursor);
}

struct job *follow_catalogue_new(struct link_run *run)
{
    struct job *j = job_new(run, sizeof(struct following), ask_page);
    j->close = close_following;
    job_use_own_source(j);
    return j;
}
