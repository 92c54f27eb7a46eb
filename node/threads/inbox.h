/* Messages from other threads into a libuv loop: a mutex-guarded array and one wake-up. Every
 * sender is bounded by something of its own (the memory budget, the pool's queue, one view, one
 * request per connection), so the array is bounded by them. */
#ifndef THREADS_INBOX_H
#define THREADS_INBOX_H

#include "base/err.h"

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

struct inbox_message {
    int kind; /* the receiver's enum */
    int status;
    uint64_t id;
    void *p;
};

struct inbox {
    pthread_mutex_t lock;
    struct inbox_message *v, *taken;
    size_t n, cap, taken_cap;
    /* An eventfd. With uv_async_t, a receiver that has preempted its sender spins and then yields
     * the processor until uv_async_send returns (libuv before 1.45). */
    int wake_fd;
    uv_poll_t wake;
    void (*receive)(void *arg, const struct inbox_message *m);
    void *arg;
};

/* The loop has been made by the caller. Returns 0 or an error of libuv. */
int inbox_init(struct inbox *b, uv_loop_t *loop,
               void (*receive)(void *arg, const struct inbox_message *m), void *arg);
/* Creates the loop too. After a failure, neither needs to be ended. */
int inbox_open(struct inbox *b, uv_loop_t *loop,
               void (*receive)(void *arg, const struct inbox_message *m), void *arg,
               struct err *err);
/* Creates a loop without an inbox. */
int loop_open(uv_loop_t *loop, struct err *err);
void inbox_post(struct inbox *b, const struct inbox_message *m, size_t n); /* any thread */
void inbox_send(struct inbox *b, int kind, uint64_t id, void *p);          /* one, any thread */
void inbox_drain(struct inbox *b); /* the loop's thread: delivers what is there now */
/* Starts the loop's own thread, which ends after uv_stop. */
int inbox_run(struct inbox *b, pthread_t *out, const char *name, struct err *err);
/* Without a thread: the loop runs until its handles, all closed by now, have gone, and ends too. */
void inbox_end(struct inbox *b);

#endif
