/* The workers: the threads that run the API, each one step at a time and in order. A step of
 * LANE_WORK can take seconds, for example to compile schemas or to plan thousands of documents.
 * Meanwhile LANE_LOOKUPS answers serializers, and the API thread serves its connections and runs
 * the steps of probes itself. */
#include "admin/internal.h"

#include "base/check.h"
#include "base/mem.h"
#include "threads/worker.h"

struct worker_job {
    worker_step *work, *done;
    void *arg;
};

static void run_steps(struct admin *a, enum admin_lane lane)
{
    struct worker_job *job;
    while (worker_take(&a->worker[lane], WORKER_FOREVER, &job, sizeof(struct worker_job *))) {
        job->work(job->arg);
        inbox_send(&a->inbox, MESSAGE_WORKED, 0, job);
    }
}

static void *run_work(void *arg)
{
    run_steps(arg, LANE_WORK);
    return NULL;
}

static void *run_lookups(void *arg)
{
    run_steps(arg, LANE_LOOKUPS);
    return NULL;
}

int admin_worker_start(struct admin *a, struct err *err)
{
    a->worker = mem_zalloc(LANES, sizeof *a->worker);
    for (size_t i = 0; i < LANES; i++)
        worker_init(&a->worker[i], WORKER_UNLIMITED);
    int rc = worker_start(&a->worker[LANE_WORK], "writ-api-work", run_work, a, err);
    return rc ? rc : worker_start(&a->worker[LANE_LOOKUPS], "writ-api-lookup", run_lookups, a, err);
}

void admin_worker_stop(struct admin *a)
{
    if (!a->worker)
        return;
    for (size_t i = 0; i < LANES; i++)
        worker_stop(&a->worker[i]);
    for (size_t i = 0; i < LANES; i++)
        worker_free(&a->worker[i]);
    mem_free(a->worker);
    a->worker = NULL;
}

bool worker_is_stopping(const struct admin *a)
{
    return !a->worker || atomic_load(&a->worker[LANE_WORK].stopping);
}

void worker_run(struct admin *a, enum admin_lane lane, worker_step *work, worker_step *done,
                void *arg)
{
    if (!a->worker) {
        work(arg);
        done(arg);
        return;
    }
    struct worker_job *job = MEM_NEW(struct worker_job);
    *job = (struct worker_job){work, done, arg};
    bool queued = worker_push(&a->worker[lane], &job, sizeof(struct worker_job *));
    ASSERT(queued);
}

void worker_done(struct worker_job *job)
{
    job->done(job->arg);
    mem_free(job);
}

void flight_work(struct flight *f, worker_step *work, worker_step *done, void *arg)
{
    struct admin *a = f->admin;
    if (!f->is_probe) {
        worker_run(a, LANE_WORK, work, done, arg);
        return;
    }
    pthread_mutex_lock(&a->api_lock);
    work(arg);
    pthread_mutex_unlock(&a->api_lock);
    done(arg);
}
