/* Compares the addresses of the two sites whenever either catalogue has changed, and stores the
 * result (catalogue/standby/site_addresses.h). site_poll.c reports why the other site cannot be
 * used. */
#include "catalogue/standby/site_addresses.h"
#include "mirror/standby/site_call.h"
#include "mirror/standby/site_jobs.h"

struct site_compare {
    struct job job;
    const struct task_reply *reply;
    uint64_t own_version, other_version; /* of the catalogues for which the stored list is right */
};

static void on_addresses_stored(void *arg)
{
    job_end_round(arg, SITE_POLL_MS);
}

static void on_addresses(void *arg)
{
    struct site_compare *c = arg;
    struct job *j = &c->job;
    const struct view *v = j->run->view;
    const struct wire_site_response *response = c->reply->response;
    struct mirror_problem problem;
    struct bytes list = {0};
    if (site_reply_problem(c->reply, &problem)) {
        job_end_round(j, SITE_POLL_MS);
        return;
    }
    site_addresses_compare(v, response->page, &list);
    if (slice_eq(bytes_slice(&list), view_site_addresses(v))) {
        c->own_version = v->version;
        c->other_version = (uint64_t)response->catalogue_version;
        job_end_round(j, SITE_POLL_MS);
    } else {
        struct request *r = run_request_of_kind(j->run, REQUEST_SITE);
        r->site = (struct request_site){.action = SITE_ADDRESSES,
                                        .version = v->site.version,
                                        .data = arena_copy(&r->arena, bytes_slice(&list))};
        (void)task_ask_catalogue(&j->task, r);
        task_then(&j->task, on_addresses_stored);
    }
    bytes_free(&list);
}

static void ask_addresses(void *arg)
{
    struct site_compare *c = arg;
    struct job *j = &c->job;
    const struct mirror_partner *other = &j->run->partner.state;
    if (!other->is_known ||
        (c->own_version == j->view->version && c->other_version == other->catalogue_version)) {
        job_end_round(j, other->is_known ? SITE_POLL_MS : MIRROR_RETRY_MS);
        return;
    }
    c->reply = site_ask_partner(&j->task, SOURCE_ANY_BROKER,
                                site_request(&j->task, j->run, WIRE_SITE_ADDRESSES));
    task_then(&j->task, on_addresses);
}

struct job *site_compare_new(struct link_run *run)
{
    return job_new(run, sizeof(struct site_compare), ask_addresses);
}
