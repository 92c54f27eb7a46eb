/* Each round looks at the site's role and at the partner, and takes at most one step. The step is
 * conditional on the role that the round began with, so two supervisors do no harm. */
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/standby/checkpoint.h"
#include "mirror/standby/site_ends.h"
#include "mirror/standby/site_jobs.h"

/* What the primary had at one moment, and the standby is to reach. */
struct switch_target {
    site_end *end; /* owned; NULL: there is no target */
    size_t n;
    uint64_t catalogue_version;
    int64_t taken_ms;
};

struct site_steps {
    struct job job;
    struct site_ends own, other;
    struct task_reply *change;
    uint64_t site_version;
    struct switch_target target;
    int64_t last_lag_ms;   /* how long the previous target took in this role; 0: there was none */
    bool is_paused;        /* writes, in the previous round */
    int64_t paused_ms;     /* when this node first saw that */
    uint64_t copied_sum;   /* the highest sum of the standby's high watermarks in this role */
    int64_t progress_ms;   /* when that last rose */
    int64_t next_drain_ms; /* writes are not paused again before it */
    struct gateway_timer pause_timer; /* ends a round that would outlast the permitted pause */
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
    if (until_ms == 0)
        next->max_pause_ms = 0;
    else if (next->role == SITE_PRIMARY) /* the standby has asked for this switchover */
        next->max_pause_ms = s->job.run->partner.max_pause_ms;
    next->has_yielded |= next->role == SITE_FROZEN && role == SITE_STANDBY;
    next->wants_to_lead = false;
    next->role = role;
    next->until_ms = until_ms;
    send_change(s, r);
}

/* ---- A switchover, at the primary ---- */

static int64_t max_pause_ms(const struct site_steps *s)
{
    return site_max_pause_ms(&s->job.view->site.status);
}

/* The standby catches up while the primary drains. The rest of the pause is for the last records
 * and the changes of the role. */
static int64_t max_lag_ms(const struct site_steps *s)
{
    return max_pause_ms(s) - max_pause_ms(s) / 4;
}

static int64_t max_drain_ms(const struct site_steps *s)
{
    return min_i64(SITE_DRAIN_MS, max_pause_ms(s) / 4);
}

static void drop_target(struct site_steps *s)
{
    mem_free(s->target.end);
    s->target = (struct switch_target){0};
}

static void take_target(struct site_steps *s)
{
    drop_target(s);
    s->target = (struct switch_target){.end = mem_zalloc(s->own.n + 1, sizeof(site_end)),
                                       .n = s->own.n,
                                       .catalogue_version = s->own.catalogue_version,
                                       .taken_ms = s->job.began_ms};
    memcpy(s->target.end, s->own.end, s->own.n * sizeof(site_end));
}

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
    if (s->other.copied_version < s->target.catalogue_version) {
        WAIT_FOR(s, "site.catalogue",
                 "the standby has the catalogue and the audit log up to version %llu of %llu",
                 (unsigned long long)s->other.copied_version,
                 (unsigned long long)s->target.catalogue_version);
        return false;
    }
    for (const site_end *own = s->target.end; own < s->target.end + s->target.n; own++) {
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

/* The standby has just reached the target. One that is still gaining on the primary is given time
 * to shorten the pause, but a distant one never comes closer than its round trips allow. */
static bool is_close_behind(struct site_steps *s)
{
    int64_t lag_ms = now_ms(s) - s->target.taken_ms;
    bool gains = s->last_lag_ms == 0 || lag_ms < s->last_lag_ms - s->last_lag_ms / 4;
    s->last_lag_ms = lag_ms;
    if (lag_ms > max_lag_ms(s))
        WAIT_FOR(s, "site.standby",
                 "the standby is %lld ms behind, too far for the permitted pause; see "
                 "--max-pause",
                 (long long)lag_ms);
    return lag_ms <= max_lag_ms(s) && (lag_ms <= SITE_CLOSE_BEHIND_MS || !gains);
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
    if (!standby_has_all(s, is_final)) {
        if (now_ms(s) - j->began_ms < SITE_CLOSE_BEHIND_MS)
            task_pause(&j->task, SITE_AGAIN_MS, ask_standby);
        else
            job_end_round(j, 0);
        return;
    }
    job_note(j, JOB_LINK)->waiting.code = NULL;
    bool proceeds = is_final || is_close_behind(s);
    drop_target(s);
    if (proceeds && gateway_time_ms(j->run->gateway) < status->until_ms)
        set_role(s, is_final ? SITE_STANDBY : SITE_DRAINING, is_final ? 0 : status->until_ms);
    else
        job_end_round(j, SITE_AGAIN_MS);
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

/* What is still unfinished after max_drain_ms is in the logs, and continues at the other site. */
static bool is_drained(struct site_steps *s)
{
    if (now_ms(s) - s->paused_ms >= max_drain_ms(s))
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
    if (status->role == SITE_DRAINING && is_drained(s)) {
        set_role(s, SITE_FROZEN, status->until_ms);
    } else if (status->role != SITE_DRAINING &&
               own_ends_are_known(s, status->role == SITE_FROZEN)) {
        take_target(s);
        ask_standby(s);
    } else {
        job_end_round(&s->job, SITE_AGAIN_MS);
    }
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

/* A request to the other site may take longer than what is left of the pause. */
static void on_pause_over(void *arg)
{
    struct site_steps *s = arg;
    if (s->job.view)
        job_end_round(&s->job, 0);
    else
        job_wake(&s->job);
}

/* Without a limit from the operator, the pause lasts for as long as the copy advances. */
static int64_t pause_counted_from_ms(const struct site_steps *s)
{
    bool is_limited = s->job.view->site.status.max_pause_ms > 0;
    return is_limited ? s->paused_ms : max_i64(s->paused_ms, s->progress_ms);
}

static void step_switchover(struct site_steps *s)
{
    struct job *j = &s->job;
    const char *obstacle = partner_obstacle(s);
    int64_t until_ms = j->view->site.status.until_ms;
    int64_t pause_left_ms = pause_counted_from_ms(s) + max_pause_ms(s) - now_ms(s);
    if (s->is_paused && pause_left_ms > 0)
        gateway_timer_start(j->run->gateway, &s->pause_timer, pause_left_ms, on_pause_over, s);
    if (gateway_time_ms(j->run->gateway) >= until_ms) {
        set_role(s, SITE_PRIMARY, 0);
    } else if (s->is_paused && pause_left_ms <= 0) {
        s->next_drain_ms = now_ms(s) + max_i64(max_pause_ms(s), SITE_PAUSE_DEFAULT_MS);
        set_role(s, SITE_PREPARING, until_ms);
    } else if (!s->is_paused && now_ms(s) < s->next_drain_ms) {
        WAIT_FOR(s, "site.standby",
                 "the copy did not finish within the permitted pause, so writes are accepted "
                 "again; see --max-pause");
        job_end_round(j, MIRROR_RETRY_MS);
    } else if (obstacle) {
        WAIT_FOR(s, "site.standby", "the other site %s", obstacle);
        job_end_round(j, MIRROR_RETRY_MS);
    } else if (!s->is_paused && s->target.end && now_ms(s) - s->target.taken_ms < max_lag_ms(s)) {
        ask_standby(s);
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
                 "this site is not known to be close behind; see `writ link status` at both "
                 "sites, and --max-pause");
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
    gateway_timer_stop(s->job.run->gateway, &s->pause_timer);
    if (site->version != s->site_version) {
        drop_target(s);
        s->last_lag_ms = 0;
        s->copied_sum = 0;
    }
    if (!s->is_paused)
        s->paused_ms = now_ms(s);
    s->is_paused = site_role_leads(site->status.role) && !site_accepts_writes(site);
    s->site_version = site->version;
    if (site->status.role == SITE_PRIMARY)
        step_primary(s);
    else if (site_role_leads(site->status.role))
        step_switchover(s);
    else if (site->status.role == SITE_STANDBY)
        step_standby(s);
    else if (site->status.role == SITE_TAKING_OVER && view_checkpoint_is_decided(s->job.view))
        step_failover(s);
    else
        job_end_round(&s->job, SITE_POLL_MS);
}

static void close_steps(struct job *j)
{
    struct site_steps *s = (struct site_steps *)j;
    gateway_timer_stop(j->run->gateway, &s->pause_timer);
    drop_target(s);
}

struct job *site_steps_new(struct link_run *run)
{
    struct job *j = job_new(run, sizeof(struct site_steps), step);
    j->close = close_steps;
    return j;
}
