#include "runtime/pool.h"

#include "admit/cheap.h"
#include "base/check.h"
#include "base/mem.h"
#include "disk/files.h"
#include "runtime/batch_memory.h"
#include "runtime/limits.h"
#include "sign/cache.h"
#include "threads/worker.h"
#include "usage/turns.h"

struct task {
    struct turn turn;      /* must be first */
    struct admit_job *job; /* one of the two */
    struct work *work;
};

struct pool {
    struct pool_config config;
    struct pool_stats stats;
    struct batch_memory memory;
    struct sign_roots *roots; /* shared by the threads; allocated with the first job */
    struct worker worker;     /* of bytes, each of which makes a thread look for tasks */
    struct turns tasks;       /* under worker.lock */

    /* Of pool_judge_here */
    struct cheap_batches cheap;
    struct admit_scratch *scratch;
};

/* Returns the processor time that it took. */
static uint64_t judge(struct pool *p, struct admit_job *job, struct admit_scratch **scratch)
{
    if (!*scratch) {
        pthread_mutex_lock(&p->worker.lock);
        if (!p->roots)
            p->roots = sign_roots_new();
        pthread_mutex_unlock(&p->worker.lock);
        *scratch = admit_scratch_new();
        admit_scratch_share(*scratch, p->roots);
    }
    uint64_t start_ns = thread_clock_ns(), start_cpu_ns = thread_cpu_ns();
    batch_memory_judge(&p->memory, job, *scratch);
    uint64_t took_ns = job->took_ns = thread_cpu_ns() - start_cpu_ns;
    histogram_add(&p->stats.judge, thread_clock_ns() - start_ns);
    atomic_fetch_add_explicit(&p->stats.jobs, 1, memory_order_relaxed);
    atomic_fetch_sub_explicit(&p->stats.queued, 1, memory_order_relaxed);
    inbox_send(p->config.inbox, p->config.done_kind, job->id, job);
    return took_ns;
}

/* No file stays open, because an idle thread would keep the space of a removed one. */
static void run_work(const struct pool *p, struct work *work)
{
    if (!work->pool_disk) {
        work->run(work);
        return;
    }
    struct files files;
    files_init(&files, p->config.root, 1);
    files.cache.random = true;
    work->pool_disk = &files.disk;
    work->run(work);
    work->pool_disk = NULL;
    files_free(&files);
}

/* Returns false if no task may run. */
static bool run_next(struct pool *p, struct admit_scratch **scratch)
{
    pthread_mutex_lock(&p->worker.lock);
    struct task *task = (struct task *)turns_take(&p->tasks);
    pthread_mutex_unlock(&p->worker.lock);
    if (!task)
        return false;
    uint64_t took_ns = 0;
    if (task->job) {
        took_ns = judge(p, task->job, scratch);
    } else {
        uint64_t start_ns = thread_clock_ns();
        run_work(p, task->work);
        took_ns = thread_clock_ns() - start_ns;
        inbox_send(p->config.inbox, p->config.worked_kind, task->work->id, task->work);
    }
    pthread_mutex_lock(&p->worker.lock);
    turns_finish(&p->tasks, &task->turn, took_ns);
    pthread_mutex_unlock(&p->worker.lock);
    mem_free(task);
    return true;
}

static void *pool_main(void *arg)
{
    struct pool *p = arg;
    struct admit_scratch *scratch = NULL; /* made with the first job: an idle node stays small */
    thread_yield_to_others();             /* answers and reads of others go before signatures */
    for (char token = 0; worker_take(&p->worker, WORKER_FOREVER, &token, 1);)
        while (run_next(p, &scratch))
            continue;
    if (scratch)
        admit_scratch_free(scratch);
    return NULL;
}

int pool_start(struct pool **out, const struct pool_config *config, struct err *err)
{
    ASSERT(config->threads >= 1 && config->threads <= POOL_THREADS_MAX);
    struct pool *p = MEM_NEW(struct pool);
    p->config = *config;
    p->memory = BATCH_MEMORY_INIT;
    worker_init(&p->worker, WORKER_UNLIMITED);
    p->tasks.running_max = config->threads;
    for (unsigned i = 0; i < config->threads + 1; i++) {
        int rc = worker_start(&p->worker, "writ-judge", pool_main, p, err);
        if (rc) {
            pool_stop(p);
            return rc;
        }
    }
    *out = p;
    return 0;
}

static void push(struct pool *p, uint64_t owner, struct task task)
{
    struct task *own = memcpy(mem_alloc(sizeof task), &task, sizeof task);
    pthread_mutex_lock(&p->worker.lock);
    bool may_run = turns_push(&p->tasks, owner, &own->turn);
    pthread_mutex_unlock(&p->worker.lock);
    /* Otherwise the thread that finishes one of the owner's tasks takes the next. */
    bool queued = !may_run || worker_push(&p->worker, "", 1);
    ASSERT(queued);
}

void pool_push(struct pool *p, struct admit_job *job)
{
    atomic_fetch_add_explicit(&p->stats.queued, 1, memory_order_relaxed);
    push(p, job->turn_owner, (struct task){.job = job});
}

/* While other jobs are in the pool, this one takes its turn among them. */
bool pool_judge_here(struct pool *p, struct admit_job *job)
{
    uint64_t start_ns = thread_clock_ns();
    if (p->stats.queued || !cheap_is_candidate(&p->cheap, job, start_ns))
        return false;
    if (!p->scratch)
        p->scratch = admit_scratch_new();
    uint64_t start_cpu_ns = thread_cpu_ns();
    bool qualifies = cheap_records_qualify(job, p->scratch);
    if (qualifies) {
        admit_judge(job, p->scratch);
        histogram_add(&p->stats.judge, thread_clock_ns() - start_ns);
        atomic_fetch_add_explicit(&p->stats.jobs, 1, memory_order_relaxed);
    }
    job->took_ns = thread_cpu_ns() - start_cpu_ns;
    cheap_charge(&p->cheap, job->took_ns, start_ns);
    return qualifies;
}

void pool_note_judged(struct pool *p, const struct admit_job *job)
{
    cheap_note(&p->cheap, job);
}

void pool_push_work(struct pool *p, struct work *work)
{
    push(p, (uintptr_t)work->run, (struct task){.work = work});
}

void pool_set_memory(struct pool *p, const struct memory_plan *plan)
{
    batch_memory_set(&p->memory, plan, p->config.threads + 1);
}

const struct pool_stats *pool_stats(const struct pool *p)
{
    return &p->stats;
}

void pool_stop(struct pool *p)
{
    worker_stop(&p->worker);
    worker_free(&p->worker);
    admit_scratch_free(p->scratch);
    sign_roots_free(p->roots);
    mem_free(p);
}
