/* Each round looks at the site's role and at the partner, and takes at most one step. The step is
 * conditional on the role that the round began with, so two supervisors do no harm. */
#include "mirror/standby/site_ends.h"
#include "mirror/standby/site_jobs.h"

struct site_steps {
    struct job job;
    struct site_ends own, other;
    struct task_reply *change;
    uint64_t site_version;
    int64_t role_since_ms; /* when this node first saw that version */
    int64_t progress_ms;   /* that time, or when `copied_sum` last rose */
    uint64_t copied_sum;   /* the highest sum of the standby's high watermarks in this role */
    int64_t next_drain_ms; /* writes are not paused again before it */
};

#define WAIT_FOR(s, ...) mirror_problem_set(&job_note(&(s)->job, JOB_LINK)->waiting, __VA_ARGS__)

static int64_t now_ms(const struct site_steps *s)
{
    return gateway_now_ms(s->job.run->gateway);
}

/* ---- Changing the role ---- */

static void on_changed(void *arg)
{
    struct site_steps *s = arg;
    bool has_failed = job_has_failed(&s->job, JOB_LINK, s->change);
    bool is_seen = s->job.run->view->site.version != s->site_version;
    job_end_round(&s->job, is_seen ? 0 : has_failed ? MIRROR_RETRY_MS : SITE_AGAIN_MS);
}

static struct request *new_change(const struct site_steps *s, enum site_action action)
{
    struct request *r = run_request_of_kind(s->job.run, REQUEST_SITE);
    r->site = (struct request_site){.action = action, .version = s->site_version};
    return r;
}

static void send_change(struct site_steps *s, struct request *r)
{
    s->change = task_ask_catalogue(&s->job.task, r);
    task_then(&s->job.task, on_changed);
}

static void set_role(struct site_steps *s, enum site_role role, int64_t until_ms)
{
    struct request *r = new_change(s, SITE_SET);
    struct site_status *next = &r->site.status;
    *next = s->job.view->site.status;
    next->has_yielded |= next->role == SITE_FROZEN && role == SITE_STANDBY;
    next->wants_to_lead = false;
    next->role = role;
    next->until_ms = until_ms;
    send_change(s, r);
}

/* ---- A switchover, at the primary ---- */

/* Before the logs are frozen, the copy need only have what was replicated a moment ago. */
static bool is_copied(const site_end *own, const site_end *copy, bool is_final)
{
    if (!copy || copy->own_start > own->start_offset)
        return false;
    if (!is_final)
        return copy->high_watermark >= own->high_watermark;
    return copy->high_watermark == own->end_offset && copy->end_offset == own->end_offset &&
           copy->start_offset >= own->start_offset &&
           (copy->last_epoch == own->last_epoch || copy->last_epoch < 0 || own->last_epoch < 0);
}

static struct slice topic_name(const struct site_steps *s, const site_end *end)
{
    const struct view_topic *t = site_end_topic(s->job.run->view, end);
    return t ? t->name : SLICE_LIT("?");
}

static bool standby_has_all(struct site_steps *s, bool is_final)
{
    if (s->other.problem.code) {
        WAIT_FOR(s, "site.standby", "at the standby: %s", s->other.problem.detail);
        return false;
    }
    if (s->other.copied_version < s->own.catalogue_version) {
        WAIT_FOR(s, "site.catalogue",
                 "the standby has the catalogue and the audit log up to version %llu of %llu",
                 (unsigned long long)s->other.copied_version,
                 (unsigned long long)s->own.catalogue_version);
        return false;
    }
    for (const site_end *own = s->own.end; own < s->own.end + s->own.n; own++) {
        const site_end *copy = site_ends_find(&s->other, own);
        if (is_copied(own, copy, is_final))
            continue;
        WAIT_FOR(s, "site.records",
                 "partition %d of %.*s has the offsets %lld to %lld, and its copy %lld to %lld",
                 own->partition, SLICE_FMT(topic_name(s, own)), (long long)own->start_offset,
                 (long long)own->end_offset, copy ? (long long)copy->start_offset : 0,
                 copy ? (long long)copy->high_watermark : 0);
        return false;
    }
    return true;
}

static void note_progress(struct site_steps *s)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < s->other.n; i++)
        sum += (uint64_t)s->other.end[i].high_watermark;
    if (sum <= s->copied_sum)
        return;
    s->copied_sum = sum;
    s->progress_ms = now_ms(s);
}

static void ask_standby(void *arg);

static void on_standby_ends(void *arg)
{
    struct site_steps *s = arg;
    struct job *j = &s->job;
    const struct site_status *status = &j->view->site.status;
    bool is_final = status->role == SITE_FROZEN;
    site_ends_read(&s->other, &j->task);
    note_progress(s);
    if (standby_has_all(s, is_final) && gateway_time_ms(j->run->gateway) < status->until_ms) {
        job_note(j, JOB_LINK)->waiting.code = NULL;
        set_role(s, is_final ? SITE_STANDBY : SITE_DRAINING, is_final ? 0 : status->until_ms);
    } else if (now_ms(s) - j->began_ms < SITE_CLOSE_BEHIND_MS) {
        task_pause(&j->task, SITE_AGAIN_MS, ask_standby);
    } else {
        job_end_round(j, 0);
    }
}

static void ask_standby(void *arg)
{
    struct site_steps *s = arg;
    site_ends_ask_partner(&s->other, &s->job.task, s->job.run);
    task_then(&s->job.task, on_standby_ends);
}

static bool own_ends_are_known(struct site_steps *s, bool is_final)
{
    if (s->own.problem.code || s->own.catalogue_version < s->site_version) {
        WAIT_FOR(s, "site.primary", "at the primary: %s",
                 s->own.problem.code ? s->own.problem.detail : "a node has not seen the new role");
        return false;
    }
    for (const site_end *e = s->own.end; is_final && e < s->own.end + s->own.n; e++) {
        if (e->high_watermark == e->end_offset)
            continue;
        WAIT_FOR(s, "site.primary", "at the primary: partition %d of %.*s is not yet replicated",
                 e->partition, SLICE_FMT(topic_name(s, e)));
        return false;
    }
    return true;
}

/* What is still unfinished after SITE_DRAIN_MS is in the logs, and continues at the other site. */
static bool is_drained(struct site_steps *s)
{
    if (now_ms(s) - s->role_since_ms >= SITE_DRAIN_MS)
        return true;
    if (!own_ends_are_known(s, false))
        return false;
    if (s->own.transactions_n == 0 && s->own.locks_n == 0)
        return true;
    WAIT_FOR(s, "site.draining",
             "unfinished transactions: %lld; queues with work in progress: %lld",
             (long long)s->own.transactions_n, (long long)s->own.locks_n);
    return false;
}

static void on_own_ends(void *arg)
{
    struct site_steps *s = arg;
    const struct site_status *status = &s->job.view->site.status;
    site_ends_read(&s->own, &s->job.task);
    if (status->role == SITE_DRAINING && is_drained(s))
        set_role(s, SITE_FROZEN, status->until_ms);
    else if (status->role != SITE_DRAINING && own_ends_are_known(s, status->role == SITE_FROZEN))
        ask_standby(s);
    else
        job_end_round(&s->job, SITE_AGAIN_MS);
}

/* Returns NULL if the partner is a standby of this site's term, or what it is instead. */
static const char *partner_obstacle(const struct site_steps *s)
{
    const struct mirror_partner *p = &s->job.run->partner.state;
    if (!p->is_known)
        return "has not responded";
    if (p->role != SITE_STANDBY)
        return p->role == SITE_DEPOSED ? "needs `writ link resync`" : "is not a standby";
    if (!p->links_back)
        return "has no working Link to this one";
    if (p->term != s->job.view->site.status.term)
        return "does not follow this term yet";
    return run_partner_is_ahead(s->job.run) ? "has catalogue changes that this one lacks" : NULL;
}

static void step_switchover(struct site_steps *s)
{
    struct job *j = &s->job;
    const char *obstacle = partner_obstacle(s);
    bool is_paused = !site_accepts_writes(&j->view->site);
    if (gateway_time_ms(j->run->gateway) >= j->view->site.status.until_ms) {
        set_role(s, SITE_PRIMARY, 0);
    } else if (is_paused && now_ms(s) - s->progress_ms >= SITE_PAUSE_MAX_MS) {
        s->next_drain_ms = now_ms(s) + SITE_PAUSE_MAX_MS;
        set_role(s, SITE_PREPARING, j->view->site.status.until_ms);
    } else if (!is_paused && now_ms(s) < s->next_drain_ms) {
        WAIT_FOR(s, "site.standby", "the copy made no progress, so writes are accepted again");
        job_end_round(j, MIRROR_RETRY_MS);
    } else if (obstacle) {
        WAIT_FOR(s, "site.standby", "the other site %s", obstacle);
        job_end_round(j, MIRROR_RETRY_MS);
    } else {
        site_ends_ask_local(&s->own, &j->task, j->run);
        task_then(&j->task, on_own_ends);
    }
}

static void step_primary(struct site_steps *s)
{
    const struct link_run *run = s->job.run;
    int64_t wanted_ms = run->partner.wants_to_lead_until_ms - now_ms(s);
    s->next_drain_ms = 0;
    if (!partner_obstacle(s) && wanted_ms > MIRROR_RETRY_MS)
        set_role(s, SITE_PREPARING, gateway_time_ms(run->gateway) + wanted_ms);
    else
        job_end_round(&s->job, SITE_POLL_MS);
}

/* ---- Taking over ---- */

static void step_standby(struct site_steps *s)
{
    struct job *j = &s->job;
    const struct site_status *status = &j->view->site.status;
    const struct mirror_partner *p = &j->run->partner.state;
    if (!status->has_yielded && p->has_yielded && p->role == SITE_STANDBY &&
        p->term == status->term && p->links_back) {
        send_change(s, new_change(s, SITE_TAKE_OVER));
        return;
    }
    if (status->wants_to_lead && gateway_time_ms(j->run->gateway) >= status->until_ms) {
        set_role(s, SITE_STANDBY, 0);
        return;
    }
    if (status->has_yielded && p->term <= status->term)
        WAIT_FOR(s, "site.standby", "this site has yielded, and the other has not taken over yet");
    else if (status->wants_to_lead && !p->links_back)
        WAIT_FOR(s, "site.primary", "the primary %s",
                 p->is_known ? "has no working Link to this site" : "has not responded");
    else if (status->wants_to_lead && p->role == SITE_PREPARING)
        WAIT_FOR(s, "site.primary",
                 "this site is not known to be close behind; see `writ link status` at both sites");
    else if (status->wants_to_lead && p->role != SITE_PRIMARY)
        WAIT_FOR(s, "site.primary", "`writ link status` at the other site has the details");
    job_end_round(j, SITE_POLL_MS);
}

/* The ends only save time. The leader of any other partition reports its end afterwards. */
static void on_failover_ends(void *arg)
{
    struct site_steps *s = arg;
    site_ends_read(&s->own, &s->job.task);
    struct request *r = new_change(s, SITE_TAKE_OVER);
    struct request_site_end *out = arena_zalloc(&r->arena, s->own.n + 1, sizeof *out);
    r->site.end = out;
    for (const site_end *e = s->own.end; e < s->own.end + s->own.n; e++) {
        if (s->own.catalogue_version < s->site_version || e->high_watermark < e->end_offset ||
            r->site.ends_n == SITE_ENDS_MAX)
            continue;
        *out = (struct request_site_end){
            .partition = e->partition, .last_epoch = e->last_epoch, .offset = e->end_offset};
        memcpy(out++->topic.bytes, e->topic_id, sizeof e->topic_id);
        r->site.ends_n++;
    }
    send_change(s, r);
}

static void step_failover(struct site_steps *s)
{
    site_ends_ask_local(&s->own, &s->job.task, s->job.run);
    s->own.request->after_version = (int64_t)s->site_version - 1;
    s->own.request->max_wait_ms = SITE_POLL_MS;
    task_then(&s->job.task, on_failover_ends);
}

static void step(void *arg)
{
    struct site_steps *s = arg;
    const struct view_site *site = &s->job.view->site;
    if (site->version != s->site_version) {
        s->role_since_ms = s->progress_ms = now_ms(s);
        s->copied_sum = 0;
    }
    s->site_version = site->version;
    if (site->status.role == SITE_PRIMARY)
        step_primary(s);
    else if (site_role_leads(site->status.role))
        step_switchover(s);
    else if (site->status.role == SITE_STANDBY)
        step_standby(s);
    else if (site->status.role == SITE_TAKING_OVER)
        step_failover(s);
    else
        job_end_round(&s->job, SITE_POLL_MS);
}

struct job *site_steps_new(struct link_run *run)
{
    return job_new(run, sizeof(struct site_steps), step);
}
