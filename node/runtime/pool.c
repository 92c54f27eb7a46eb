#include "runtime/pool.h"

#include "admit/bulk.h"
#include "admit/cheap.h"
#include "admit/within.h"
#include "base/check.h"
#include "base/mem.h"
#include "disk/files.h"
#include "runtime/batch_memory.h"
#include "runtime/limits.h"
#include "sign/cache.h"
#include "threads/worker.h"
#include "usage/turns.h"

#include <sched.h>

struct task {
    struct turn turn;      /* must be first */
    struct admit_job *job; /* one of the two */
    struct work *work;
    bool has_neighbour; /* when the job was pushed */
};

struct pool {
    struct pool_config config;
    struct pool_stats stats;
    struct batch_memory memory;
    struct sign_roots *roots; /* shared by the threads; allocated with the first job */
    struct worker worker;     /* of bytes, each of which makes a thread look for tasks */
    struct turns tasks;       /* under worker.lock */

    struct bulk_holders holders; /* of the thread that pushes jobs */

    /* Of pool_judge_here */
    struct cheap_batches cheap;
    struct admit_scratch *scratch;
};

struct pool_thread {
    struct admit_scratch *scratch; /* made with the first job: an idle node stays small */
    struct bulk_pace pace;
    uint64_t slice_end_ns;
};

static void yield_if_bulk(void *arg)
{
    struct pool_thread *t = arg;
    if (!t->pace.has_neighbour) /* saves reading the clocks */
        return;
    uint64_t now_ns = thread_clock_ns();
    if (now_ns < t->slice_end_ns)
        return;
    if (bulk_must_yield(&t->pace, thread_cpu_ns())) {
        uint64_t before_ns = now_ns;
        (void)sched_yield();
        now_ns = thread_clock_ns();
        bulk_note_yield(&t->pace, now_ns - before_ns);
    }
    t->slice_end_ns = now_ns + BULK_SLICE_NS;
}

/* Returns the processor time that it took. */
static uint64_t judge(struct pool *p, struct pool_thread *t, const struct task *task,
                      uint64_t backlog_ns)
{
    struct admit_job *job = task->job;
    if (!t->scratch) {
        pthread_mutex_lock(&p->worker.lock);
        if (!p->roots)
            p->roots = sign_roots_new();
        pthread_mutex_unlock(&p->worker.lock);
        t->scratch = admit_scratch_new();
        admit_scratch_share(t->scratch, p->roots);
        admit_scratch_on_progress(t->scratch, yield_if_bulk, t);
    }
    uint64_t start_ns = thread_clock_ns(), start_cpu_ns = thread_cpu_ns();
    bulk_begin(&t->pace, task->has_neighbour, backlog_ns, start_cpu_ns);
    if (backlog_ns < BULK_BACKLOG_NS) /* otherwise the slice continues from the previous batch */
        t->slice_end_ns = start_ns + BULK_BACKLOG_NS - backlog_ns;
    batch_memory_judge(&p->memory, job, t->scratch);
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
static bool run_next(struct pool *p, struct pool_thread *t)
{
    pthread_mutex_lock(&p->worker.lock);
    struct task *task = (struct task *)turns_take(&p->tasks);
    uint64_t backlog_ns = task ? turns_backlog_ns(&task->turn) : 0;
    pthread_mutex_unlock(&p->worker.lock);
    if (!task)
        return false;
    uint64_t took_ns = 0;
    if (task->job) {
        took_ns = judge(p, t, task, backlog_ns);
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
    struct pool_thread t = {0};
    thread_yield_to_others(); /* answers and reads of others go before signatures */
    for (char token = 0; worker_take(&p->worker, WORKER_FOREVER, &token, 1);)
        while (run_next(p, &t))
            continue;
    admit_scratch_free(t.scratch);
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
    bool has_neighbour = bulk_note_batch(&p->holders, job->turn_owner, thread_clock_ns());
    push(p, job->turn_owner, (struct task){.job = job, .has_neighbour = has_neighbour});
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
        (void)bulk_note_batch(&p->holders, job->turn_owner, start_ns);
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
