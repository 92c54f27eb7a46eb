#include "trace/thread/tier_thread.h"

#include "broker/tier_blocks.h"
#include "trace/thread/broker_call.h"

enum {
    SEARCH_MS = 2300, /* from submission; the node that gathers the results waits for 3 s */
    STALLED_MS = 1500,
    POLL_NS = 2000000,
    ACTIVE_MAX = 3, /* so that searches leave some of the broker's downloads to consumers */
    QUEUED_MAX = 64,
};

struct task {
    struct tracer_job *job;
    struct tiered *search;
    const struct view *view;
    struct tier_thread *thread;
    enum tiered_state state;
    int64_t advanced_ms; /* 0: it has not begun */
};

static bool row_get(void *arg, const struct plog_id *id, struct partition_tier *out)
{
    return broker_tier_row(arg, id, out);
}

static enum tier_result block_get(void *arg, const struct plog_id *id,
                                  const struct tier_entry *entry, const struct tier_entry *object,
                                  struct buf **out)
{
    return broker_tier_block(arg, id, entry, object, out);
}

static void fetch(void *arg, struct broker *b)
{
    struct task *task = arg;
    task->state = tiered_fetch(task->search, &(struct tiered_host){row_get, block_get, b});
}

enum tiered_state tier_thread_fetch(struct runtime *rt, struct tiered *search)
{
    struct task task = {.search = search, .state = TIERED_WAITS};
    call_broker(rt, fetch, &task);
    return task.state;
}

static bool is_late(void *arg)
{
    const struct task *task = arg;
    return task->thread->worker.stopping ||
           thread_steady_ms() - task->job->submitted_ms > SEARCH_MS;
}

static void task_end(struct task *task)
{
    tiered_end(task->search, task->advanced_ms && task->state == TIERED_WAITS &&
                                 thread_steady_ms() - task->advanced_ms >= STALLED_MS);
    view_unref(task->view);
    task->job->done(task->job, NULL);
    task->job = NULL;
}

/* Returns whether it can continue at once. */
static bool task_step(struct task *task)
{
    if (task->state == TIERED_DONE || is_late(task)) {
        task_end(task);
        return true;
    }
    call_broker(task->thread->runtime, fetch, task);
    tiered_examine(task->search, is_late, task);
    if (task->state != TIERED_WAITS || !task->advanced_ms)
        task->advanced_ms = thread_steady_ms();
    return task->state != TIERED_WAITS;
}

static void *thread_main(void *arg)
{
    struct tier_thread *t = arg;
    struct task active[ACTIVE_MAX] = {0};
    for (;;) {
        bool is_busy = false, is_ready = false;
        for (struct task *task = active; task < active + ACTIVE_MAX; task++) {
            if (!task->job)
                (void)worker_take(&t->worker, 0, task, sizeof *task);
            is_busy |= task->job != NULL;
            is_ready |= task->job && task_step(task);
        }
        if (is_busy && !is_ready)
            worker_pause(&t->worker, thread_clock_ns() + POLL_NS);
        if (!is_busy && !worker_wait(&t->worker, WORKER_FOREVER))
            return NULL;
    }
}

void tier_thread_init(struct tier_thread *t, struct runtime *rt)
{
    *t = (struct tier_thread){.runtime = rt};
    worker_init(&t->worker, QUEUED_MAX * sizeof(struct task));
}

void tier_thread_submit(struct tier_thread *t, struct tracer_job *job, struct tiered *search,
                        const struct view *view)
{
    struct task task = {.job = job, .search = search, .view = view, .thread = t};
    if (!t->is_started)
        t->is_started = worker_start(&t->worker, "writ-trace-tier", thread_main, t, NULL) == 0;
    if (!t->is_started || !worker_push(&t->worker, &task, sizeof task))
        task_end(&task);
}

void tier_thread_free(struct tier_thread *t)
{
    worker_stop(&t->worker);
    worker_free(&t->worker);
}
