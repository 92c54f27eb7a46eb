#include "objectstore/tier/internal.h"

#include "base/check.h"
#include "base/mem.h"

#include <stdio.h>

static enum lane_kind lane_of(enum tier_op_kind kind)
{
    return kind == TIER_OP_GET ? LANE_DOWN : kind == TIER_OP_PUT ? LANE_UP : LANE_OTHER;
}

struct lane *tier_job_lane(const struct job *j)
{
    return &j->store->lane[lane_of(j->op.kind)];
}

void tier_job_free(struct job *j)
{
    buf_unref(j->op.body);
    buf_unref(j->copy);
    name_list_free(&j->scanned);
    bytes_free(&j->continuation);
    mem_free(j);
}

static void give_back(struct job *j)
{
    struct tier_op *op = j->original;
    j->original = NULL;
    TAILQ_REMOVE(&j->store->jobs, j, link);
    j->done(j->arg, op);
}

void tier_job_finish(struct job *j)
{
    struct tier_op *op = j->original;
    op->status = j->op.status;
    op->has_more = j->op.has_more;
    op->object_bytes = j->op.object_bytes;
    op->was_read_back = j->op.was_read_back;
    op->cause = j->op.cause;
    memcpy(op->etag, j->op.etag, sizeof op->etag);
    memcpy(op->message, j->op.message, sizeof op->message);
    if (op->kind != TIER_OP_PUT && op->status == TIER_OK) {
        op->body = j->op.body;
        j->op.body = NULL;
    }
    give_back(j);
    tier_job_free(j);
}

void tier_job_abort(struct job *j, enum tier_status status, const char *why)
{
    if (j->state == JOB_SENT)
        outgoing_cancel(j->store->bucket->client, j->transfer);
    atomic_store(&j->progress.abandoned, true);
    tier_op_fail(j->original, status, "%s in %s: %s", tier_op_kind_name(j->original->kind),
                 j->store->location, why);
    (void)snprintf(j->original->cause.text, sizeof j->original->cause.text, "%s", why);
    give_back(j);
    if (j->state != JOB_RUNNING) /* otherwise tier_job_ran frees it */
        tier_job_free(j);
}

void tier_job_fail(struct job *j, enum tier_status status, const struct err *why)
{
    j->original->cause.error = why->code;
    tier_job_abort(j, status, why->msg);
}

static void *lane_main(void *arg)
{
    struct lane *lane = arg;
    if (!lane->store->for_backup)
        thread_yield_to_others();
    for (struct job *j;
         worker_take(&lane->worker, WORKER_FOREVER, (void *)&j, sizeof(struct job *));) {
        j->run(j);
        inbox_send(&lane->store->inbox, MESSAGE_RAN, 0, j);
    }
    return NULL;
}

static void dispatch(struct lane *lane, struct job *j)
{
    j->state = JOB_RUNNING;
    (void)progress_note(&j->progress);
    lane->running++;
    bool queued = worker_push(&lane->worker, (const void *)&j, sizeof(struct job *));
    ASSERT(queued);
}

void tier_job_run(struct job *j, job_step *run, job_step *then)
{
    static const char *const name[LANES] = {"writ-tier-get", "writ-tier-put", "writ-tier-list"};
    struct lane *lane = tier_job_lane(j);
    struct err err;
    j->state = JOB_QUEUED;
    j->run = run;
    j->then = then;
    (void)progress_note(&j->progress);
    if (lane->running == lane->threads && lane->threads < lane->threads_max &&
        worker_start(&lane->worker, name[lane_of(j->op.kind)], lane_main, lane, &err) == 0)
        lane->threads++;
    if (lane->running < lane->threads)
        dispatch(lane, j);
    else if (lane->threads == 0)
        tier_job_abort(j, TIER_UNAVAILABLE, err.msg);
}

void tier_job_ran(struct job *j)
{
    struct lane *lane = tier_job_lane(j);
    struct job *next = TAILQ_FIRST(&j->store->jobs);
    lane->running--;
    lane->progress_ms = clock_monotonic_ms();
    while (next != NULL && (next->state != JOB_QUEUED || tier_job_lane(next) != lane))
        next = TAILQ_NEXT(next, link);
    if (next != NULL)
        dispatch(lane, next);
    j->state = JOB_QUEUED;
    if (j->original != NULL)
        j->then(j);
    else
        tier_job_free(j);
}
