/* On every node of a standby: obtains the primary's lease, and reports which copy this node
 * enforces. A round first brings the local broker up to its view, and then asks the primary. */
#include "catalogue/standby/site_lease.h"
#include "base/codec.h"
#include "catalogue/values.h"
#include "mirror/standby/site_call.h"
#include "mirror/standby/site_jobs.h"

enum { LEASE_RETRY_MS = 250 };

struct lease_job {
    struct job job;
    struct task_reply *reply;
    struct {
        uint64_t version;
        int64_t until_ms;
    } offer;                  /* a lease that waits for the copy of its version */
    int64_t until_ms;         /* of the lease in use */
    int64_t broker_until_ms;  /* what the broker has of it */
    uint64_t enforced;        /* a copied version that the broker has */
    uint64_t reported;        /* the one that the primary has been told */
    int64_t sent_ms, next_ms; /* of the requests to the primary */
};

static int64_t lease_now_ms(const struct lease_job *l)
{
    return gateway_site_lease_now_ms(l->job.run->gateway);
}

/* follow_catalogue.c and site_poll.c report why the primary cannot be used. */
static void on_lease(void *arg)
{
    struct lease_job *l = arg;
    const struct wire_site_response *r = l->reply->response;
    struct mirror_problem problem;
    struct site_page page;
    struct err err;
    if (site_reply_problem(l->reply, &problem) ||
        site_page_read(l->job.run->view, r->page, &page, &err)) {
        l->next_ms = lease_now_ms(l) + LEASE_RETRY_MS;
        job_end_round(&l->job, 0);
        return;
    }
    /* A copy that lags would never reach the newest offer, so an earlier one is kept. */
    if (l->offer.until_ms <= lease_now_ms(l)) {
        l->offer.version = page.next.version;
        l->offer.until_ms = l->sent_ms + SITE_LEASE_USED_MS;
    }
    l->next_ms = l->sent_ms + SITE_LEASE_RENEW_MS;
    job_end_round(&l->job, 0);
}

static bool request_is_due(const struct lease_job *l)
{
    return l->reported != l->enforced || lease_now_ms(l) >= l->next_ms;
}

static void ask_lease(struct lease_job *l)
{
    struct job *j = &l->job;
    struct wire_site_request *body = site_request(&j->task, j->run, WIRE_SITE_LEASE);
    const struct site_lease_request asked = {hash_bytes(j->view->cluster_id, 0),
                                             gateway_node_id(j->run->gateway), l->enforced,
                                             j->view->site.copied_lineage};
    struct bytes packed = {0};
    pack_site_lease_request(&packed, &asked, VIEW_LEVEL_FIFTH);
    body->cursor = arena_copy(&j->task.arena, bytes_slice(&packed));
    bytes_free(&packed);
    l->reported = l->enforced;
    l->sent_ms = lease_now_ms(l);
    l->reply = site_ask_partner(&j->task, SOURCE_ANY_BROKER, body);
    task_then(&j->task, on_lease);
}

static void on_broker_told(void *arg)
{
    struct lease_job *l = arg;
    struct mirror_problem problem;
    if (site_reply_problem(l->reply, &problem)) {
        job_end_round(&l->job, LEASE_RETRY_MS);
        return;
    }
    l->broker_until_ms = l->until_ms;
    l->enforced = l->job.view->site.copied_version;
    if (request_is_due(l))
        ask_lease(l);
    else
        job_end_round(&l->job, 0);
}

static void tell_broker(struct lease_job *l)
{
    struct job *j = &l->job;
    struct wire_site_request *body = site_request(&j->task, j->run, WIRE_SITE_LEASE_HELD);
    uint8_t until[sizeof(uint64_t)];
    be64_put(until, (uint64_t)l->until_ms);
    body->cursor = arena_copy(&j->task.arena, slice_of(until, sizeof until));
    body->after_version = (int64_t)j->view->version - 1;
    body->max_wait_ms = SITE_LEASE_RENEW_MS;
    l->reply = site_ask_node(&j->task, gateway_node_id(j->run->gateway), body);
    task_then(&j->task, on_broker_told);
}

/* A round that has waited for anything is followed by another at once, since the view may have
 * changed meanwhile. */
static void keep_lease(void *arg)
{
    struct lease_job *l = arg;
    uint64_t copied = l->job.view->site.copied_version;
    int64_t wait_ms = l->next_ms - lease_now_ms(l);
    if (l->offer.until_ms > 0 && copied >= l->offer.version) {
        l->until_ms = l->offer.until_ms;
        l->offer.until_ms = 0;
        gateway_extend_site_lease(l->job.run->gateway, l->until_ms);
    }
    if (l->broker_until_ms != l->until_ms || l->enforced != copied)
        tell_broker(l);
    else if (request_is_due(l))
        ask_lease(l);
    else
        job_end_round(&l->job, wait_ms > 0 ? wait_ms : SITE_LEASE_RENEW_MS);
}

struct job *site_lease_new(struct link_run *run)
{
    struct job *j = job_new(run, sizeof(struct lease_job), keep_lease);
    job_use_own_source(j);
    return j;
}
