/* The operator lists unfinished records, retries one or all now, and gives one up. Invariant 84. */
#include "harness/jobs.h"

#include "broker/queues/led_queue.h"
#include "broker/queues/manage.h"
#include "queue/retry.h"

/* ---- at the operator ---- */

void jobs_manage_ask(struct cluster *c, struct jobs *j)
{
    struct jobs_management *m = &j->admin.manage;
    if (!m->has_next) {
        int32_t partition = (int32_t)cluster_random(c, JOBS_PARTITIONS);
        int64_t end = j->partition[partition].end;
        m->request = (struct wire_queue_manage_request){
            .group_id = slice_str(j->group),
            .topic = slice_str(j->topic),
            .partition = partition,
            .offset = cluster_random(c, 4) ? -1 : cluster_between(c, 0, end),
            .max_records = cluster_random(c, 4) ? 50 : 3,
            .reason = SLICE_LIT("")};
    }
    m->has_next = false;
    m->changed = 0;
    m->number++;
    line_ask(c, &j->admin.line, jobs_leader(c, j, m->request.partition), WIRE_QUEUE_MANAGE, 0,
             &m->request);
}

/* The record may be in any state, but a waiting one is more likely. */
static void choose_change(struct cluster *c, struct jobs_management *m,
                          const struct wire_queue_manage_response *list)
{
    const struct wire_queue_manage_record *r = NULL;
    for (int i = 0; i < 3 && !(r && slice_eq_str(r->state, "waiting")); i++)
        r = &list->records[cluster_random(c, (uint64_t)list->records_n)];
    m->has_next = true;
    m->request.give_up = cluster_random(c, 2);
    m->request.retry = !m->request.give_up;
    m->request.offset = m->request.retry && cluster_random(c, 3) == 0 ? -1 : r->offset;
}

void jobs_manage_heard(struct cluster *c, struct jobs *j,
                       const struct wire_queue_manage_response *response)
{
    struct jobs_management *m = &j->admin.manage;
    int32_t partition = m->request.partition;
    if (response->error_code) {
        if (!wire_error_is_retriable(response->error_code))
            cluster_violation(c, "%s: QueueManage gets error %d", j->topic, response->error_code);
        return;
    }
    if (!m->request.retry && !m->request.give_up) {
        if (response->records_n > 0)
            choose_change(c, m, response);
        return;
    }
    if (response->count != m->changed)
        cluster_violation(c, "%s: QueueManage changes %d records and reports %lld", j->topic,
                          m->changed, (long long)response->count);
    j->operations += m->changed > 0;
    for (int64_t at = 0; m->changed > 0 && at < j->partition[partition].end; at++) {
        struct job *job = job_at(j, partition, at);
        struct job_delivery d = {partition, 0, at, job->round, .verdict = QUEUE_REJECT};
        if (job->managed_by != m->number)
            continue;
        if (m->request.give_up)
            job_confirmed(c, j, &d);
        else
            job->confirmed.retried_after = job->retried_after;
    }
}

/* ---- changes at the leader ---- */

static bool request_names(const struct observation *o, int64_t offset)
{
    const struct wire_queue_manage_request *req = &o->jobs->admin.manage.request;
    return req->partition == o->queue->name.partition && (req->offset < 0 || req->offset == offset);
}

static void note_change(const struct observation *o, struct job *job)
{
    job->managed_by = o->jobs->admin.manage.number;
    o->jobs->admin.manage.changed++;
}

/* A retry, or resuming a webhook, ends a record's delay, but not its lock. */
static struct job *end_delay(const struct observation *o, const struct queue_record *r)
{
    struct job *job = job_at(o->jobs, o->queue->name.partition, r->offset);
    if (strcmp(r->state, "held") != 0) {
        job->lock[o->node->at].until_ms = 0;
        job->confirmed.due_us = 0;
        job->retried_us = o->c->now_us;
    }
    return job;
}

WRAPPED(bool, queue_resume, struct queue *q, int64_t resumed_ms)
{
    if (!__real_queue_resume(q, resumed_ms))
        return false;
    struct observation o = observation_of(q);
    struct queue_record r;
    if (!o.jobs) /* it belongs to a recovered cluster */
        return true;
    if (!o.jobs->resumptions || queue_stats(q).waiting > 0)
        cluster_violation(o.c, "%s: a queue resumes unasked, or keeps delays", o.jobs->topic);
    for (int64_t at = 0; queue_record_from(q, at, &r); at = r.offset + 1)
        end_delay(&o, &r);
    return true;
}

WRAPPED(int64_t, queue_retry_now, struct queue *q, int64_t first, int64_t last)
{
    struct observation o = observation_of(q);
    struct queue_record r;
    for (int64_t at = first; queue_record_from(q, at, &r) && r.offset <= last; at = r.offset + 1) {
        struct job *job = end_delay(&o, &r);
        if (!o.jobs->admin.manage.request.retry || !request_names(&o, r.offset))
            job_violation(o.c, o.jobs, job, "is retried now, but nobody has asked for that");
        if (strcmp(r.state, "waiting") != 0 && (strcmp(r.state, "blocked") != 0 || r.due_ms == 0))
            continue;
        job->retried_after = job->acquisitions;
        note_change(&o, job);
    }
    return __real_queue_retry_now(q, first, last);
}

WRAPPED(bool, queue_give_up, struct queue *q, const struct queue_policy *policy, int64_t offset)
{
    struct observation o = observation_of(q);
    struct queue_policy used = *policy;
    int64_t held = queue_stats(q).held;
    used.dead_letters &= !jobs_planted(PLANT_GIVEN_UP_IS_DROPPED);
    if (!__real_queue_give_up(q, &used, offset))
        return false;
    struct job *job = job_at(o.jobs, o.queue->name.partition, offset);
    cluster_trace(o.c, "%s/%d: node %d gives up %lld", o.jobs->topic, o.queue->name.partition,
                  o.node->at + 1, (long long)offset);
    if (!o.jobs->admin.manage.request.give_up || !request_names(&o, offset) ||
        queue_stats(q).held != held)
        job_violation(o.c, o.jobs, job, "is given up unasked, or while a worker holds it");
    job->is_given_up = job->was_given_up = true;
    job->verdicts_seen |= 1u << QUEUE_REJECT;
    job->lock[o.node->at].until_ms = 0; /* a redrive may follow */
    note_change(&o, job);
    return true;
}

/* ---- lists at the leader ---- */

/* Returns what is wrong, or NULL. `r` is NULL if the list omits the job. */
static const char *fault_of_entry(const struct observation *o, const struct job *job,
                                  const struct wire_queue_manage_record *r)
{
    const struct job_lock *lock = &job->lock[o->node->at];
    const struct broker *b = o->node->broker;
    if (!r)
        return job_may_be_finished(o->jobs, job) ? NULL : "is unfinished, but is not listed";
    if (r->attempts > job->acquisitions || r->attempts < job->confirmed.attempts)
        return "is listed with a wrong number of attempts";
    if (slice_eq_str(r->state, "given-up"))
        return job->was_given_up ? NULL : "is listed as given up before its last attempt";
    if (job->confirmed.end)
        return "is listed after its end was confirmed";
    if (job->confirmed.attempts > 0 && r->reason.n == 0)
        return "has failed, but is listed without a reason";
    if (lock->token == queue_head(o->queue->core)->token && b->now_ms < lock->until_ms &&
        r->due_ms - b->time_ms < lock->until_ms - b->now_ms)
        return "is listed as due during its lock or its delay";
    if (slice_eq_str(r->state, "waiting") && job->confirmed.retried_after == job->acquisitions)
        return "still waits after its retry was confirmed";
    return NULL;
}

static void check_list(const struct observation *o, const struct queue_manage *m)
{
    const struct wire_queue_manage_request *req = m->request;
    const struct wire_queue_manage_response *list = &m->response;
    int32_t n = 0;
    for (int64_t at = req->offset < 0 ? 0 : req->offset;
         at < queue_front(o->queue->core) && n < req->max_records; at++) {
        const struct job *job = job_at(o->jobs, req->partition, at);
        bool is_listed = n < list->records_n && list->records[n].offset == at;
        const char *fault = fault_of_entry(o, job, is_listed ? &list->records[n] : NULL);
        if (fault && !observation_is_in_doubt(o, job))
            job_violation(o->c, o->jobs, job, fault);
        n += is_listed;
    }
    bool is_whole = req->offset < 0 && n < req->max_records;
    if (n != list->records_n || list->count < n || (is_whole && list->count != n))
        cluster_violation(o->c, "%s: a list has a wrong order, length or count", o->jobs->topic);
}

static void (*send_manage_response)(struct broker *b, struct queue_manage *m);

static void observe_manage_response(struct broker *b, struct queue_manage *m)
{
    const struct wire_queue_manage_request *req = m->request;
    if (m->response.exists && !req->retry && !req->give_up) {
        const struct partition *p = topic_by_name(b, req->topic)->partition[req->partition];
        struct observation o = observation_of(led_queue_find(p, req->group_id)->core);
        observation_read_logs(&o);
        if (!observation_is_deposed(&o))
            check_list(&o, m);
    }
    send_manage_response(b, m);
}

WRAPPED(void, queue_manage, struct broker *b, struct queue_manage *m)
{
    send_manage_response = m->done;
    m->done = observe_manage_response;
    __real_queue_manage(b, m);
}
