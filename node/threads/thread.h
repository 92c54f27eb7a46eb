/* Threads and clocks, in the way that all of this room uses them. */
#ifndef THREADS_THREAD_H
#define THREADS_THREAD_H

#include "base/err.h"

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

/* A joinable thread with a small stack. Signals other than faults go to the main thread. Its
 * name has at most 15 characters. */
int thread_start(pthread_t *out, const char *name, void *(*run)(void *arg), void *arg,
                 struct err *err);
/* The calling thread yields to others of the process: for work that may use all processors. */
void thread_yield_to_others(void);

uint64_t thread_clock_ns(void); /* CLOCK_MONOTONIC */
uint64_t thread_cpu_ns(void);   /* of the calling thread, on a processor */
int64_t thread_wall_ms(void);   /* CLOCK_REALTIME: whatever the machine's clock says */
int64_t thread_boot_ms(void);   /* CLOCK_BOOTTIME */
/* CLOCK_MONOTONIC from the time of the day on at which it was first asked: for all that waits. */
int64_t thread_steady_ms(void);

#define THREAD_BOOT_ID_FILE "/proc/sys/kernel/random/boot_id"
enum { THREAD_BOOT_ID_CHARS = 36 };
/* Stores the ID that the machine has had since it started, without a terminator. Returns false and
 * leaves `out` unchanged if the ID cannot be read. */
bool thread_boot_id(char out[THREAD_BOOT_ID_CHARS]);

/* What time of the day it is, as this node believes (placement/clock.h): for whatever is written
 * down with a time or judged by one. Until thread_set_time it is the machine's clock. */
int64_t thread_time_ms(void);
/* The same, with or_ms as in broker.h's event. boot_ms: thread_boot_ms of now. */
void thread_time_at(int64_t boot_ms, int64_t *ms, int64_t *or_ms);
/* offset_ms, or_ms: to add to thread_boot_ms. doubted: it may be either. */
void thread_set_time(int64_t offset_ms, int64_t or_ms, bool doubted);

#endif
