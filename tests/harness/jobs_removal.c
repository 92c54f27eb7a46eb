/* Invariant 283: a record that a queue has begun is finished, still stored, or a dead letter. */
#include "harness/jobs.h"

#include "broker/partitions/superseded.h"
#include "broker/partitions/unfinished.h"
#include "broker/queues/led_queue.h"
#include "queue/retry.h"

WRAPPED(int64_t, unfinished_limit_start, struct broker *b, struct partition *p, int64_t offset)
{
    int64_t permitted = __real_unfinished_limit_start(b, p, offset);
    return jobs_planted(PLANT_RETENTION_IGNORES_QUEUES) ? offset : permitted;
}

WRAPPED(enum superseded_decision, superseded_check, struct broker *b, struct partition *p,
        const struct clean_round *round, int64_t paused_ms)
{
    if (jobs_planted(PLANT_COMPACTION_IGNORES_QUEUES))
        return SUPERSEDED_CONTINUE;
    return __real_superseded_check(b, p, round, paused_ms);
}

WRAPPED(void, queue_evict, struct queue *q, int64_t first, int64_t last, bool ends_locks,
        struct queue_remainder *remainder)
{
    struct observation o = observation_of(q);
    struct queue_record r;
    if (o.jobs)
        observation_read_logs(&o);
    for (int64_t at = first; o.jobs && queue_record_from(q, at, &r) && r.offset <= last;
         at = r.offset + 1) {
        if (queue_is_given_up(q, r.offset) || (!ends_locks && strcmp(r.state, "held") == 0))
            continue;
        struct job *job = job_at(o.jobs, o.queue->name.partition, r.offset);
        cluster_trace(o.c, "%s/%d: node %d evicts %lld", o.jobs->topic, o.queue->name.partition,
                      o.node->at + 1, (long long)r.offset);
        if (job->kind != JOB_UNREAD && !job->is_expiring && !job->is_superseded)
            job_violation(o.c, o.jobs, job, "is given up, although it is not about to be removed");
        job->is_given_up = job->was_given_up = true;
        job->lock[o.node->at].until_ms = 0; /* a redrive may follow */
    }
    __real_queue_evict(q, first, last, ends_locks, remainder);
}

static bool must_be_dead_letter(const struct observation *o, const struct job *job)
{
    if (!o->jobs->has_letters || o->jobs->was_short_of_space || o->c->damage)
        return false;
    if (job->kind != JOB_COMMITTED || job->acquisitions == 0 || job->was_begun_too_late)
        return false;

    /* The queue may not have saved what has finished the record. */
    if (job->was_accepted || job->letters > 0 ||
        (o->jobs->is_filtered && o->jobs->is_filtered(job)))
        return false;
    return job->round == 0 && !observation_is_in_doubt(o, job) && !observation_is_deposed(o);
}

/* A queue forgets an unfinished record when it finds that the log no longer has it. */
WRAPPED(int64_t, queue_skip, struct queue *q, int64_t first, int64_t last)
{
    struct observation o = observation_of(q);
    struct queue_record r;
    for (int64_t at = first; o.jobs && queue_record_from(q, at, &r) && r.offset <= last;
         at = r.offset + 1) {
        const struct job *job = job_at(o.jobs, o.queue->name.partition, r.offset);
        if (strcmp(r.state, "held") != 0 && must_be_dead_letter(&o, job))
            job_violation(o.c, o.jobs, job,
                          "was begun, and has left the log without a dead letter");
    }
    return __real_queue_skip(q, first, last);
}
