/* The worker: the thread that runs the API, one step at a time and in order. A step can take
 * seconds, for example to compile schemas or to plan thousands of documents. Meanwhile the API
 * thread serves its connections, and runs the steps of probes itself. */
#include "admin/internal.h"

#include "base/mem.h"

#include <stdatomic.h>

struct worker {
    struct admin *admin;
    uv_loop_t loop;
    struct inbox inbox;
    pthread_t thread;
    atomic_bool stopping;
};

struct worker_job {
    worker_step *work, *done;
    void *arg;
};

/* A message without a job ends the thread. */
static void receive(void *arg, const struct inbox_message *m)
{
    struct worker *w = arg;
    struct worker_job *job = m->p;
    if (!job) {
        uv_stop(&w->loop);
        return;
    }
    job->work(job->arg);
    inbox_send(&w->admin->inbox, MESSAGE_WORKED, 0, job);
}

static void worker_free(struct admin *a)
{
    inbox_end(&a->worker->inbox);
    mem_free(a->worker);
    a->worker = NULL;
}

int worker_start(struct admin *a, struct err *err)
{
    struct worker *w = a->worker = MEM_NEW(struct worker);
    w->admin = a;
    uv_loop_init(&w->loop);
    inbox_init(&w->inbox, &w->loop, receive, w);
    int rc = inbox_run(&w->inbox, &w->thread, "writ-api-work", err);
    if (rc)
        worker_free(a);
    return rc;
}

void worker_stop(struct admin *a)
{
    if (!a->worker)
        return;
    atomic_store(&a->worker->stopping, true);
    inbox_send(&a->worker->inbox, 0, 0, NULL);
    pthread_join(a->worker->thread, NULL);
    worker_free(a);
}

bool worker_is_stopping(const struct admin *a)
{
    return !a->worker || atomic_load(&a->worker->stopping);
}

void worker_run(struct admin *a, worker_step *work, worker_step *done, void *arg)
{
    if (!a->worker) {
        work(arg);
        done(arg);
        return;
    }
    struct worker_job *job = MEM_NEW(struct worker_job);
    *job = (struct worker_job){work, done, arg};
    inbox_send(&a->worker->inbox, 0, 0, job);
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
        worker_run(a, work, done, arg);
        return;
    }
    pthread_mutex_lock(&a->api_lock);
    work(arg);
    pthread_mutex_unlock(&a->api_lock);
    done(arg);
}
