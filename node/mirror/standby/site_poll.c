#include "base/codec.h"
#include "base/minmax.h"
#include "mirror/standby/site_call.h"
#include "mirror/standby/site_jobs.h"

struct site_poll {
    struct job job;
    struct job *const *steps;
    struct task_reply *site, *metadata, *local;
    bool has_released; /* the hold with which the broker starts */
};

bool site_pairing_problem(const struct view *v, struct slice cluster_id,
                          const struct wire_site_response *other, struct mirror_problem *out)
{
    bool is_primary = site_role_leads(v->site.status.role);
    bool other_is_primary = site_role_leads((enum site_role)other->role);
    out->code = NULL;
    if (slice_eq(cluster_id, v->cluster_id))
        mirror_problem_set(out, "link.self", "the link's servers belong to this cluster");
    else if (slice_eq(other->partner_id, v->cluster_id))
        return false;
    else if (is_primary && other_is_primary)
        mirror_problem_set(out, "link.not-standby",
                           "both clusters are primaries; create a standby with `writ init "
                           "--standby`");
    else if (is_primary && other->partner_id.n > 0)
        mirror_problem_set(out, "link.other-cluster",
                           "the link's servers belong to the standby of another cluster");
    else if (!is_primary && !other_is_primary && !other->has_yielded)
        mirror_problem_set(out, "link.not-primary",
                           "the link's servers belong to a site with the role %s; name the primary",
                           site_role_name((enum site_role)other->role));
    return out->code != NULL;
}

static void fail_round(struct job *j, const struct mirror_problem *problem)
{
    job_note(j, JOB_LINK)->problem = *problem;
    job_end_round(j, MIRROR_RETRY_MS);
}

static void on_pinned(void *arg)
{
    struct site_poll *p = arg;
    (void)job_has_failed(&p->job, JOB_LINK, p->local);
    job_end_round(&p->job, MIRROR_RETRY_MS);
}

static void pin(struct site_poll *p)
{
    struct job *j = &p->job;
    const struct wire_metadata_response *m = p->metadata->response;
    struct mirror_problem problem;
    if (!m || site_pairing_problem(j->view, m->cluster_id, p->site->response, &problem)) {
        fail_round(j, m ? &problem : p->metadata->problem);
        return;
    }
    struct request *r = run_request(j->run, LINK_PIN);
    r->link.text = arena_copy(&r->arena, m->cluster_id);
    p->local = task_ask_catalogue(&j->task, r);
    task_then(&j->task, on_pinned);
}

static void remember(struct link_run *run, const struct wire_site_response *r)
{
    struct site_partner *p = &run->partner;
    p->state = (struct mirror_partner){.is_known = true,
                                       .role = (enum site_role)r->role,
                                       .term = r->term,
                                       .has_yielded = r->has_yielded,
                                       .links_back = slice_eq(r->partner_id, run->view->cluster_id),
                                       .level = r->level,
                                       .catalogue_version = (uint64_t)r->catalogue_version,
                                       .copied_version = (uint64_t)r->copied_version};
    p->copied_catalogue_version = r->page.n == sizeof(uint64_t) ? be64_get(r->page.p) : 0;
    p->heard_ms = gateway_now_ms(run->gateway);
    p->wants_to_lead_until_ms = p->heard_ms + r->wants_to_lead_ms;
    p->max_pause_ms = max_i64(r->max_pause_ms, 0);
    p->nodes_n = 0;
    for (int32_t i = 0; i < r->nodes_n && i < SITE_NODES_MAX; i++)
        p->node[p->nodes_n++] = r->nodes[i];
}

static void on_told(void *arg)
{
    struct site_poll *p = arg;
    p->has_released |= p->local->response != NULL;
    job_end_round(&p->job, 0);
}

static void on_role(void *arg)
{
    struct site_poll *p = arg;
    struct job *j = &p->job;
    const struct wire_site_response *r = p->site->response;
    struct mirror_problem problem;
    if (site_reply_problem(p->site, &problem)) {
        fail_round(j, &problem);
        return;
    }
    if (p->metadata) {
        pin(p);
        return;
    }
    remember(j->run, r);
    job_wake(*p->steps);
    if (p->has_released && r->term <= j->run->view->site.status.term) {
        job_end_round(j, 0);
        return;
    }
    struct wire_site_request *body = site_request(&j->task, j->run, WIRE_SITE_ROLE);
    body->hold_writes_ms = 0;
    body->primary_term = r->term;
    p->local = site_ask_node(&j->task, gateway_node_id(j->run->gateway), body);
    task_then(&j->task, on_told);
}

static void ask_role(void *arg)
{
    struct site_poll *p = arg;
    struct job *j = &p->job;
    const struct link_run *run = j->run;
    const struct site_status *own = &j->view->site.status;
    struct wire_site_request *body = site_request(&j->task, run, WIRE_SITE_ROLE);
    if (run->state.cluster_id.n > 0) {
        body->after_version = (int64_t)run->partner.state.catalogue_version;
        body->max_wait_ms = j->last_notes.by_topic.n > 0 ? 0 : SITE_POLL_MS;
        body->primary_term = site_role_has_other_primary(own->role) ? 0 : own->term;
    } else if (view_link_node(j->view, run->name) == gateway_node_id(run->gateway)) {
        p->metadata =
            task_ask_source(&j->task, SOURCE_ANY_BROKER, WIRE_METADATA, run_metadata(&j->task, 0));
    } else {
        job_end_round(j, MIRROR_RETRY_MS);
        return;
    }
    p->site = site_ask_partner(&j->task, SOURCE_ANY_BROKER, body);
    task_then(&j->task, on_role);
}

struct job *site_poll_new(struct link_run *run, struct job *const *steps)
{
    struct site_poll *p = job_new(run, sizeof *p, ask_role);
    p->steps = steps;
    job_use_own_source(&p->job);
    return &p->job;
}
