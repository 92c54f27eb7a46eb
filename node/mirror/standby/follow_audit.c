#include "mirror/standby/following.h"

#include "catalogue/standby/audit_copies.h"
#include "mirror/standby/site_call.h"
#include "wire/api.h"

enum { AUDIT_POLL_MS = 5000, AUDIT_RETRY_MS = 200 };

struct follow_audit {
    struct job job;
    const struct task_reply *reply;
    int32_t broker; /* of the primary; it is changed after a failure */
    int32_t next_broker;
    int64_t seen_version;    /* of the primary's catalogue, at the last response without a page */
    uint64_t stored_version; /* of the local one, with the last page */
};

/* job_end_round would extend the pause by the time that the request has waited. */
static void end_round_after(struct follow_audit *f, int64_t pause_ms)
{
    f->job.began_ms = gateway_now_ms(f->job.run->gateway);
    job_end_round(&f->job, pause_ms);
}

/* Another node's file may be complete and intact. */
static void try_another_node(struct follow_audit *f)
{
    f->broker = f->next_broker;
    end_round_after(f, AUDIT_RETRY_MS);
}

static void on_page_stored(void *arg)
{
    struct follow_audit *f = arg;
    if (f->reply->problem) {
        mirror_problem_set(&job_note(&f->job, JOB_LINK)->problem, "link.audit", "%s",
                           f->reply->problem->detail);
        try_another_node(f);
        return;
    }
    f->stored_version = f->reply->catalogue_version;
    job_end_round(&f->job, 0);
}

static int32_t node_after(const struct wire_site_response *r, int32_t node)
{
    for (int32_t i = 0; r && i < r->nodes_n; i++)
        if (r->nodes[i] > node)
            return r->nodes[i];
    return SOURCE_ANY_BROKER;
}

static void store_page(struct follow_audit *f, struct slice page)
{
    const struct link_run *run = f->job.run;
    struct request *r = request_new(REQUEST_AUDIT_COPY);
    r->name = arena_copy(&r->arena, page);
    r->principal = slice_str(arena_printf(&r->arena, "link:%.*s", SLICE_FMT(run->name)));
    r->now_ms = gateway_time_ms(run->gateway);
    gateway_random(run->gateway, r->random, sizeof r->random);
    f->reply = task_ask_catalogue(&f->job.task, r);
    task_then(&f->job.task, on_page_stored);
}

static void on_audit_page(void *arg)
{
    struct follow_audit *f = arg;
    const struct wire_site_response *r = f->reply->response;
    struct mirror_problem problem;
    struct audit_page page;
    f->next_broker = node_after(r, f->broker);
    f->seen_version = 0;
    if (site_reply_problem(f->reply, &problem)) {
        job_note(&f->job, JOB_LINK)->problem = problem;
        try_another_node(f);
    } else if (audit_page_unpack(r->page, &page)) {
        store_page(f, r->page);
    } else {
        /* The response may have a later version than the log that was read. */
        f->seen_version = (int64_t)audit_copies_limit(f->job.view, f->job.run->state.cluster_id,
                                                      (uint64_t)r->catalogue_version);
        end_round_after(f, f->seen_version < r->catalogue_version ? AUDIT_RETRY_MS : 0);
    }
}

static void ask_audit_page(void *arg)
{
    struct follow_audit *f = arg;
    struct job *j = &f->job;
    struct bytes cursor = {0};
    if (j->view->version < f->stored_version) {
        job_end_round(j, 1);
        return;
    }
    struct wire_site_request *body = site_request(&j->task, j->run, WIRE_SITE_AUDIT);
    audit_cursor_pack(j->view, &cursor);
    body->cursor = arena_copy(&j->task.arena, bytes_slice(&cursor));
    bytes_free(&cursor);
    body->after_version = f->seen_version;
    body->max_wait_ms = AUDIT_POLL_MS;
    f->reply = task_ask_source(&j->task, f->broker, WIRE_SITE, body);
    task_then(&j->task, on_audit_page);
}

struct job *follow_audit_new(struct link_run *run)
{
    struct follow_audit *f = job_new(run, sizeof *f, ask_audit_page);
    f->broker = SOURCE_ANY_BROKER;
    job_use_own_source(&f->job);
    return &f->job;
}
