#include "objectstore/tier/executor.h"

#include "base/mem.h"
#include "os/clock.h"

#include <pthread.h>

struct store_executor {
    struct tier_executor executor;
    struct tierstore *store;
    pthread_mutex_t lock; /* of the rest */
    pthread_cond_t has_result;
    struct tier_op **result; /* owned; at most as many as the caller has in flight */
    size_t results_n, results_cap;
};

static void keep_result(void *arg, struct tier_op *op)
{
    struct store_executor *s = arg;
    pthread_mutex_lock(&s->lock);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    MEM_ROOM(s->result, s->results_n, s->results_cap, 16);
    s->result[s->results_n++] = op;
    pthread_cond_signal(&s->has_result);
    pthread_mutex_unlock(&s->lock);
}

static void executor_start(struct tier_executor *e, struct tier_op *op)
{
    struct store_executor *s = (struct store_executor *)e;
    tierstore_submit(s->store, op, keep_result, s);
}

static struct tier_op *executor_next(struct tier_executor *e)
{
    struct store_executor *s = (struct store_executor *)e;
    pthread_mutex_lock(&s->lock);
    while (s->results_n == 0)
        pthread_cond_wait(&s->has_result, &s->lock);
    struct tier_op *op = s->result[0];
    memmove((void *)s->result, (void *)(s->result + 1), --s->results_n * sizeof(struct tier_op *));
    pthread_mutex_unlock(&s->lock);
    return op;
}

static int64_t executor_now_ms(struct tier_executor *e)
{
    (void)e;
    return clock_monotonic_ms();
}

static void executor_pause(struct tier_executor *e, int64_t ms)
{
    (void)e;
    clock_pause_ms(ms);
}

static void executor_close(struct tier_executor *e)
{
    struct store_executor *s = (struct store_executor *)e;
    tierstore_free(s->store);
    for (size_t i = 0; i < s->results_n; i++)
        tier_op_free(s->result[i]);
    mem_free((void *)s->result);
    pthread_cond_destroy(&s->has_result);
    pthread_mutex_destroy(&s->lock);
    mem_free(s);
}

int tierstore_executor_new(struct tier_executor **out, const struct tierstore_config *config,
                           struct err *err)
{
    struct tierstore *store;
    int rc = tierstore_new(&store, config, err);
    if (rc != 0)
        return rc;
    struct store_executor *s = MEM_NEW(struct store_executor);
    s->executor = (struct tier_executor){.start = executor_start,
                                         .next = executor_next,
                                         .now_ms = executor_now_ms,
                                         .pause = executor_pause,
                                         .close = executor_close};
    s->store = store;
    pthread_mutex_init(&s->lock, NULL);
    pthread_cond_init(&s->has_result, NULL);
    *out = &s->executor;
    return 0;
}
