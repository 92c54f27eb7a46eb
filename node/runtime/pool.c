#include "runtime/pool.h"

#include "base/check.h"
#include "base/mem.h"
#include "runtime/limits.h"
#include "sign/cache.h"
#include "threads/thread.h"

/* One of the two. */
struct task {
    struct admit_job *job;
    struct work *work;
};

struct pool {
    struct pool_config config;
    struct pool_stats stats;
    struct sign_roots *roots; /* shared by the threads; allocated with the first job */
    pthread_t thread[POOL_THREADS_MAX];
    unsigned threads_n;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    struct task *ring;
    size_t first, n, cap; /* cap: a power of two */
    unsigned sleeping;
    bool stopping;
};

/* False: the pool stops. */
static bool take(struct pool *p, struct task *out)
{
    while (!p->n && !p->stopping) {
        p->sleeping++;
        pthread_cond_wait(&p->wake, &p->lock);
        p->sleeping--;
    }
    if (!p->n)
        return false;
    *out = p->ring[p->first];
    p->first = (p->first + 1) & (p->cap - 1);
    p->n--;
    return true;
}

static void judge(struct pool *p, struct admit_job *job, struct admit_scratch **scratch)
{
    if (!*scratch) {
        *scratch = admit_scratch_new();
        admit_scratch_share(*scratch, p->roots);
    }
    uint64_t start_ns = thread_clock_ns(), start_cpu_ns = thread_cpu_ns();
    admit_judge(job, *scratch);
    job->took_ns = thread_cpu_ns() - start_cpu_ns;
    histogram_add(&p->stats.judge, thread_clock_ns() - start_ns);
    atomic_fetch_add_explicit(&p->stats.jobs, 1, memory_order_relaxed);
    atomic_fetch_sub_explicit(&p->stats.queued, 1, memory_order_relaxed);
    inbox_send(p->config.inbox, p->config.done_kind, job->id, job);
}

static void *pool_main(void *arg)
{
    struct pool *p = arg;
    struct admit_scratch *scratch = NULL; /* made with the first job: an idle node stays small */
    thread_yield_to_others();             /* answers and reads of others go before signatures */
    pthread_mutex_lock(&p->lock);
    for (struct task task; take(p, &task);) {
        if (task.job && !p->roots)
            p->roots = sign_roots_new();
        pthread_mutex_unlock(&p->lock);
        if (task.job) {
            judge(p, task.job, &scratch);
        } else {
            task.work->run(task.work);
            inbox_send(p->config.inbox, p->config.worked_kind, task.work->id, task.work);
        }
        pthread_mutex_lock(&p->lock);
    }
    pthread_mutex_unlock(&p->lock);
    if (scratch)
        admit_scratch_free(scratch);
    return NULL;
}

int pool_start(struct pool **out, const struct pool_config *config, struct err *err)
{
    ASSERT(config->threads >= 1 && config->threads <= POOL_THREADS_MAX);
    struct pool *p = MEM_NEW(struct pool);
    p->config = *config;
    pthread_mutex_init(&p->lock, NULL);
    pthread_cond_init(&p->wake, NULL);
    for (; p->threads_n < config->threads; p->threads_n++) {
        int rc = thread_start(&p->thread[p->threads_n], "writ-judge", pool_main, p, err);
        if (rc) {
            pool_stop(p);
            return rc;
        }
    }
    *out = p;
    return 0;
}

static void grow(struct pool *p)
{
    size_t cap = p->cap ? 2 * p->cap : 64;
    struct task *ring = mem_alloc(cap * sizeof *ring);
    for (size_t i = 0; i < p->n; i++)
        ring[i] = p->ring[(p->first + i) & (p->cap - 1)];
    mem_free(p->ring);
    p->ring = ring;
    p->first = 0;
    p->cap = cap;
}

static void push(struct pool *p, struct task task)
{
    pthread_mutex_lock(&p->lock);
    ASSERT(!p->stopping);
    if (p->n == p->cap)
        grow(p);
    p->ring[(p->first + p->n++) & (p->cap - 1)] = task;
    bool wake = p->sleeping > 0;
    pthread_mutex_unlock(&p->lock);
    if (wake)
        pthread_cond_signal(&p->wake);
}

void pool_push(struct pool *p, struct admit_job *job)
{
    atomic_fetch_add_explicit(&p->stats.queued, 1, memory_order_relaxed);
    push(p, (struct task){.job = job});
}

void pool_push_work(struct pool *p, struct work *work)
{
    push(p, (struct task){.work = work});
}

const struct pool_stats *pool_stats(const struct pool *p)
{
    return &p->stats;
}

void pool_stop(struct pool *p)
{
    pthread_mutex_lock(&p->lock);
    p->stopping = true;
    pthread_mutex_unlock(&p->lock);
    pthread_cond_broadcast(&p->wake);
    for (unsigned i = 0; i < p->threads_n; i++)
        pthread_join(p->thread[i], NULL);
    pthread_cond_destroy(&p->wake);
    pthread_mutex_destroy(&p->lock);
    sign_roots_free(p->roots);
    mem_free(p->ring);
    mem_free(p);
}
