#include "trace/thread/broker_call.h"

#include <errno.h>
#include <semaphore.h>

struct broker_call {
    void (*run)(void *arg, struct broker *b);
    void *arg;
    sem_t done;
};

static void on_broker(void *arg, struct broker *b)
{
    struct broker_call *call = arg;
    if (b)
        call->run(call->arg, b);
    (void)sem_post(&call->done);
}

void call_broker(struct runtime *rt, void (*run)(void *arg, struct broker *b), void *arg)
{
    struct broker_call call = {.run = run, .arg = arg};
    (void)sem_init(&call.done, 0, 0);
    runtime_ask_broker(rt, on_broker, &call);
    while (sem_wait(&call.done) < 0 && errno == EINTR)
        ;
    (void)sem_destroy(&call.done);
}
