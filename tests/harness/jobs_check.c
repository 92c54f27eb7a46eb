/* Invariants 63, 64 and 68 to 73. */
#include "harness/damage.h"
#include "harness/jobs.h"
#include "harness/known_faults.h"

#include "broker/queues/led_queue.h"

enum {
    NODES_APART_US = 200000,                         /* node_steady_ms */
    DEPOSED_US = (LEASE_MS + QUEUE_TRUST_MS) * 1000, /* for which a replaced leader may deliver */
};

static struct cluster *observed_cluster;
static struct jobs *observed;

void jobs_observe(struct cluster *c, struct jobs *j)
{
    observed_cluster = c;
    j->next = observed;
    observed = j;
}

void jobs_forget(const struct jobs *j)
{
    struct jobs **at = &observed;
    while (*at != j)
        at = &(*at)->next;
    *at = j->next;
}

struct job *job_at(struct jobs *j, int32_t partition, int64_t offset)
{
    ASSERT(partition >= 0 && partition < JOBS_PARTITIONS && offset >= 0 && offset < JOBS_OFFSETS);
    return &j->partition[partition].job[offset];
}

void job_violation(struct cluster *c, const struct jobs *j, const struct job *job, const char *what)
{
    size_t i = (size_t)((const char *)job - (const char *)j->partition) / sizeof *j->partition;
    cluster_violation(c, "%s/%zu: offset %td %s", j->topic, i, job - j->partition[i].job, what);
}

static bool needs_no_worker(const struct jobs *j, const struct job *job)
{
    return job->kind <= JOB_NONE || (j->is_filtered && j->is_filtered(job));
}

bool job_may_be_finished(const struct jobs *j, const struct job *job)
{
    return needs_no_worker(j, job) || job->is_excused || job->is_accepted || job->is_given_up;
}

/* ---- at the leader ---- */

struct observation observation_of(const struct queue *core)
{
    struct observation o = {.c = observed_cluster};
    if (!observed || cluster_stepping != observed_cluster)
        return o;
    o.node = &o.c->node[o.c->stepping];
    o.queue = LIST_FIRST(&o.node->broker->queues.led);
    while (o.queue->core != core)
        o.queue = LIST_NEXT(o.queue, link);
    o.jobs = observed;
    while (o.jobs && !slice_eq_str(o.queue->name.group, o.jobs->group))
        o.jobs = o.jobs->next;
    return o;
}

/* A change of history, which a disk snapshot can cause, begins one new round from its offset on. */
static void follow_history(const struct observation *o)
{
    const struct partition *led = o->queue->partition;
    struct jobs_partition *p = &o->jobs->partition[led->index];
    struct partition_history h = view_history(led->topic->view, led->index);
    for (int32_t i = 0; i < h.n && !history_is_pending(h); i++) {
        if (h.change[i].leader_epoch <= p->history_epoch)
            continue;
        p->history_epoch = h.change[i].leader_epoch;
        for (int64_t offset = h.change[i].offset; offset < p->end; offset++) {
            struct job *job = &p->job[offset];
            job->extra_letters += job->was_given_up;
            job->confirmed = (struct job_confirmed){0};
            job->round++;
        }
    }
}

void observation_read_logs(const struct observation *o)
{
    follow_history(o);
    damage_hide(o->c, o->node, true);
    jobs_follow(o->c, o->jobs, o->node);
    damage_hide(o->c, o->node, false);
}

bool observation_is_in_doubt(const struct observation *o, const struct job *job)
{
    return job->is_in_doubt || o->queue->checked_ms <= o->jobs->admin.reset_ms[o->node->at];
}

bool observation_is_deposed(const struct observation *o)
{
    const struct partition *p = o->queue->partition;
    return p->leader_epoch < jobs_topic(o->c, o->jobs)->partition[p->index].leader_epoch;
}

/* After a graceful change, the stored locks of HTTP workers bind the new leader. */
void jobs_observe_open(const struct queue_state *state, struct queue_time time)
{
    struct jobs *j = observed;
    while (j && !slice_eq_str(state->name.group, j->group))
        j = j->next;
    if (!j || cluster_stepping != observed_cluster)
        return;
    const struct sim_node *n = &observed_cluster->node[observed_cluster->stepping];
    const struct partition *p =
        topic_by_id(n->broker, state->head.topic_id)->partition[state->name.partition];
    struct slice pages = state->pages, page;
    struct queue_stored_span span;
    int64_t number, end = plog_end_offset(p->log);
    while (p->handed_over && pages.n > 0 && queue_pages_next(&pages, &number, &page)) {
        for (uint16_t next = 0; page.n > 0 && queue_span_get(&page, &next, &span);) {
            int64_t offset = number * QUEUE_PAGE_OFFSETS + span.first;
            if (span.lock.until_ms && !span.lock.is_member && !span.key && offset < end &&
                offset < state->head.front)
                job_at(j, p->index, offset)->lock[n->at] = (struct job_lock){
                    state->head.token, time.now_ms + span.lock.until_ms - time.wall_ms};
        }
    }
}

/* What any leader must see by itself. Returns what is wrong, or NULL. */
static const char *fault_of_leader(const struct observation *o, const struct job *job,
                                   int32_t attempt)
{
    const struct job_lock *lock = &job->lock[o->node->at];
    int64_t now_ms = node_steady_ms(o->c, o->node);
    if (job->kind == JOB_NONE || (job->kind == JOB_UNREAD && !o->c->damage))
        return "is delivered, but is no replicated record";
    if ((job->kind == JOB_OPEN || job->kind == JOB_ABORTED) && !o->jobs->reads_aborted)
        return "is delivered, although its transaction has not committed";
    if (job->is_before_start)
        return "is delivered, although the group starts after it";
    if (lock->token == queue_head(o->queue->core)->token && now_ms < lock->until_ms)
        return "is delivered during its lock or its delay";
    if (o->request.until_ms < now_ms + o->jobs->lock_ms)
        return "gets a shorter lock than its worker was promised";
    int32_t extra = o->jobs->has_delivery_limit ? 0 : QUEUE_EXTRA_ATTEMPTS;
    if (attempt < 1 || attempt - extra > o->jobs->attempts || attempt > job->acquisitions)
        return "has too many attempts";
    return NULL;
}

/* What must hold across leaders. */
static const char *fault_of_history(const struct observation *o, const struct job *job,
                                    int32_t attempt)
{
    const struct jobs *j = o->jobs;
    int64_t now_us = o->c->now_us;
    if (observation_is_in_doubt(o, job))
        return NULL;
    bool is_deposed = observation_is_deposed(o);
    /* A lease can be renewed before the node's view shows its successor. */
    bool may_be_unaware = node_boot_ms(o->c, o->node) <= o->node->broker->lease_until_ms ||
                          now_us <= job->confirmed.end_us + DEPOSED_US;
    if (job->confirmed.end &&
        !(is_deposed && may_be_unaware && known_fault_is_exempt(FAULT_replaced_queue_leader)))
        return "is delivered after its end was confirmed";
    if (is_deposed)
        return NULL;
    if (job->letters > job->extra_letters)
        return "is delivered after it became a dead letter";
    if (attempt <= job->confirmed.attempts)
        return "repeats an attempt whose failure was confirmed";
    if (now_us < job->confirmed.due_us - NODES_APART_US)
        return "is delivered before its delay is over";
    for (const struct job *e = job->earlier; e && j->is_ordered; e = e->earlier)
        if (!e->is_redriven && !job_may_be_finished(j, e))
            return "overtakes an earlier record with its key";
    return NULL;
}

static void observe_acquired(void *arg, struct queue_acquired range)
{
    const struct observation *o = arg;
    cluster_trace(o->c, "%s/%d: node %d delivers %lld to %lld, attempt %d", o->jobs->topic,
                  o->queue->name.partition, o->node->at + 1, (long long)range.first,
                  (long long)range.last, range.deliveries);
    for (int64_t offset = range.first; offset <= range.last; offset++) {
        struct job *job = job_at(o->jobs, o->queue->name.partition, offset);
        if (job->acquisitions++ == 0 || range.deliveries == 1)
            job->was_begun_too_late |=
                job->is_expiring || offset < o->jobs->partition[o->queue->name.partition].cleaned;
        const char *fault = fault_of_leader(o, job, range.deliveries);
        fault = fault ? fault : fault_of_history(o, job, range.deliveries);
        if (fault)
            job_violation(o->c, o->jobs, job, fault);
        job->lock[o->node->at] =
            (struct job_lock){queue_head(o->queue->core)->token, o->request.until_ms};
        job->has_had_last |= range.deliveries >= o->jobs->attempts;
        job->attempts_seen |= UINT64_C(1) << range.deliveries % 64;
        /* Of several records, none may be given up unless its worker says so. */
        if (range.deliveries >= o->jobs->attempts &&
            (o->jobs->has_delivery_limit || range.first == range.last))
            job->is_given_up = job->was_given_up = true;
    }
    o->request.acquired(o->request.arg, range);
}

WRAPPED(void, queue_acquire, struct queue *q, const struct queue_policy *policy,
        struct queue_request *request, int64_t first, int64_t last)
{
    struct observation o = observation_of(q);
    o.request = *request;
    if (o.jobs) {
        observation_read_logs(&o);
        request->acquired = observe_acquired;
        request->arg = &o;
    }
    __real_queue_acquire(q, policy, request, first, last);
    request->acquired = o.request.acquired;
    request->arg = o.request.arg;
}

/* A worker repeats a release that was not saved, and the next leader may have inherited the lock.
 */
static void observe_release(const struct observation *o, struct job *job)
{
    bool is_repeated =
        job->release.acquisitions == job->acquisitions && job->release.node != o->node->at;
    job->release = (struct job_release){job->acquisitions, o->node->at};
    if (!is_repeated && job->failures-- == 0)
        job_violation(o->c, o->jobs, job, "loses an attempt, although it has not failed");
}

static void observe_outcome(const struct observation *o, int64_t offset,
                            const struct queue_outcome *outcome)
{
    struct job *job = job_at(o->jobs, o->queue->name.partition, offset);
    int64_t delay_ms = outcome->delay_ms;
    cluster_trace(o->c, "%s/%d: node %d applies verdict %d to %lld", o->jobs->topic,
                  o->queue->name.partition, o->node->at + 1, outcome->verdict, (long long)offset);
    if (outcome->verdict == QUEUE_ACCEPT && !job->was_accepted && !needs_no_worker(o->jobs, job))
        job_violation(o->c, o->jobs, job, "is accepted, but by no worker");
    if (outcome->verdict == QUEUE_RELEASE)
        observe_release(o, job);
    /* A renewal of everything for no time stands for a lost session. */
    if (outcome->verdict == QUEUE_RENEW && outcome->last < QUEUE_OFFSET_MAX &&
        delay_ms < o->jobs->lock_ms)
        job_violation(o->c, o->jobs, job, "is renewed for less than its worker was promised");
    if (outcome->verdict == QUEUE_RELEASE && job->has_had_last)
        job->is_given_up = job->was_given_up = true;
    job->verdicts_seen |= 1u << outcome->verdict;
    if (outcome->verdict == QUEUE_RELEASE && delay_ms < jobs_delay_ms(o->jobs, 1))
        delay_ms = jobs_delay_ms(o->jobs, 1);
    if (outcome->verdict == QUEUE_RELEASE && job->was_given_up)
        delay_ms = 0; /* a redrive may follow */
    job->lock[o->node->at].until_ms = node_steady_ms(o->c, o->node) + delay_ms;
}

WRAPPED(int64_t, queue_apply_ack, struct queue *q, const struct queue_policy *policy,
        uint64_t holder, const struct queue_outcome *outcome, int64_t now_ms)
{
    struct observation o = observation_of(q);
    for (int64_t at = outcome->first; o.jobs && at <= outcome->last && at < queue_front(q); at++)
        if (queue_holds(q, holder, at, at))
            observe_outcome(&o, at, outcome);
    return __real_queue_apply_ack(q, policy, holder, outcome, now_ms);
}

/* ---- at the workers ---- */

void job_delivered(struct cluster *c, struct jobs *j, struct job_delivery *d, int32_t number)
{
    const struct job *job = job_at(j, d->partition, d->offset);
    if (job->kind != JOB_UNREAD && number != job->number)
        job_violation(c, j, job, "reaches a worker with another value");
    if (!job->acquisitions || (d->attempt && !(job->attempts_seen >> d->attempt % 64 & 1)))
        job_violation(c, j, job, "reaches a worker in an attempt that no leader began");
    d->round = job->round;
    j->deliveries++;
}

enum queue_verdict job_draw_verdict(struct cluster *c, struct jobs *j, const struct job_delivery *d)
{
    const struct job *job = job_at(j, d->partition, d->offset);
    if (job->number % 17 == 0 && !job->is_redriven)
        return QUEUE_REJECT;
    return !c->ending && (job->number % 11 == 0 || cluster_random(c, 6) == 0) ? QUEUE_RELEASE
                                                                              : QUEUE_ACCEPT;
}

void job_decided(struct cluster *c, struct jobs *j, struct job_delivery *d,
                 enum queue_verdict verdict)
{
    struct job *job = job_at(j, d->partition, d->offset);
    job->failures += verdict == QUEUE_RELEASE;
    d->verdict = verdict;
    d->decided_us = c->now_us;
    if (verdict == QUEUE_ACCEPT)
        job->is_accepted = job->was_accepted = true;
    if (verdict == QUEUE_REJECT)
        job->is_given_up = job->was_given_up = true;
}

void job_confirmed(struct cluster *c, struct jobs *j, const struct job_delivery *d)
{
    struct job *job = job_at(j, d->partition, d->offset);
    struct job_confirmed *known = &job->confirmed;
    if (!(job->verdicts_seen >> d->verdict & 1))
        job_violation(c, j, job, "has a verdict confirmed that no leader has applied");
    if (d->round != job->round || job->is_in_doubt || d->verdict == QUEUE_RENEW)
        return;
    if (d->verdict != QUEUE_RELEASE || d->attempt >= j->attempts) {
        if (known->end)
            job_violation(c, j, job, "has its end confirmed twice");
        known->end = d->verdict == QUEUE_ACCEPT ? QUEUE_ACCEPT : QUEUE_REJECT;
        known->end_us = c->now_us;
    } else if (d->attempt > known->attempts) {
        int64_t delay_ms = jobs_delay_ms(j, d->attempt);
        known->attempts = d->attempt;
        if (job->retried_us < d->decided_us)
            known->due_us =
                d->decided_us + 1000 * (delay_ms > d->delay_ms ? delay_ms : d->delay_ms);
    }
}

/* ---- at the operator ---- */

void jobs_check_finished(struct cluster *c, struct jobs *j, int32_t partition, int64_t below)
{
    char why[1];
    bool knows_letters = j->has_letters && damage_is_healed(c, why, sizeof why);
    for (int64_t offset = 0; offset < below; offset++) {
        const struct job *job = job_at(j, partition, offset);
        bool has_failed = !job->is_accepted || job->confirmed.end == QUEUE_REJECT;
        if (!job_may_be_finished(j, job))
            job_violation(c, j, job, "is lost: the group has passed it");
        if (knows_letters && has_failed && !job->has_letter && !job->is_excused &&
            !needs_no_worker(j, job))
            job_violation(c, j, job, "is given up without a dead letter");
        if (job->confirmed.end == QUEUE_ACCEPT && job->letters > job->extra_letters)
            job_violation(c, j, job, "is both accepted and a dead letter");
    }
}
