#include "threads/thread.h"

#include "threads/limits.h"

#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

int thread_start(pthread_t *out, const char *name, void *(*run)(void *arg), void *arg,
                 struct err *err)
{
    pthread_attr_t attr;
    sigset_t all, old;
    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, THREAD_STACK_BYTES);
    sigfillset(&all);
    /* A fault whose signal is blocked ends the process without a sanitizer's report. */
    sigdelset(&all, SIGSEGV);
    sigdelset(&all, SIGBUS);
    sigdelset(&all, SIGFPE);
    sigdelset(&all, SIGILL);
    pthread_sigmask(SIG_SETMASK, &all, &old);
    int rc = pthread_create(out, &attr, run, arg);
    pthread_sigmask(SIG_SETMASK, &old, NULL);
    pthread_attr_destroy(&attr);
    if (rc)
        return err_set(err, ERR_IO, "cannot start a thread: %s", strerror(rc));
    pthread_setname_np(*out, name);
    return 0;
}

void thread_yield_to_others(void)
{
    /* In Linux nice belongs to the thread. Failing is no harm. */
    setpriority(PRIO_PROCESS, (id_t)gettid(), THREAD_NICE);
}

static uint64_t clock_ns(clockid_t clock)
{
    struct timespec t;
    clock_gettime(clock, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

uint64_t thread_clock_ns(void)
{
    return clock_ns(CLOCK_MONOTONIC);
}

uint64_t thread_cpu_ns(void)
{
    return clock_ns(CLOCK_THREAD_CPUTIME_ID);
}

static int64_t clock_ms(clockid_t clock)
{
    struct timespec t;
    clock_gettime(clock, &t);
    return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

int64_t thread_wall_ms(void)
{
    return clock_ms(CLOCK_REALTIME);
}

int64_t thread_boot_ms(void)
{
    return clock_ms(CLOCK_BOOTTIME);
}

bool thread_boot_id(char out[THREAD_BOOT_ID_CHARS])
{
    char id[THREAD_BOOT_ID_CHARS];
    FILE *f = fopen(THREAD_BOOT_ID_FILE, "re");
    if (!f)
        return false;
    bool is_known = fread(id, 1, sizeof id, f) == sizeof id;
    (void)fclose(f);
    if (is_known)
        memcpy(out, id, sizeof id);
    return is_known;
}

int64_t thread_steady_ms(void)
{
    static _Atomic int64_t base_ms;
    int64_t now_ms = clock_ms(CLOCK_MONOTONIC), none = 0;
    if (!atomic_load_explicit(&base_ms, memory_order_relaxed))
        atomic_compare_exchange_strong(&base_ms, &none, thread_time_ms() - now_ms);
    return atomic_load_explicit(&base_ms, memory_order_relaxed) + now_ms;
}

/* ---- the time of the day ---- */

enum { TIME_UNSET, TIME_SURE, TIME_DOUBTED };

/* Each is whole by itself; a reader between two of them sees an old or a new one, as it would a
 * moment earlier or later. */
static struct {
    _Atomic int64_t offset_ms, or_ms;
    atomic_int state;
} time_of_day;

void thread_set_time(int64_t offset_ms, int64_t or_ms, bool doubted)
{
    atomic_store(&time_of_day.offset_ms, offset_ms);
    atomic_store(&time_of_day.or_ms, or_ms);
    atomic_store(&time_of_day.state, doubted ? TIME_DOUBTED : TIME_SURE);
}

void thread_time_at(int64_t boot_ms, int64_t *ms, int64_t *or_ms)
{
    int state = atomic_load_explicit(&time_of_day.state, memory_order_acquire);
    *or_ms = 0;
    if (state == TIME_UNSET) {
        *ms = thread_wall_ms();
        return;
    }
    *ms = boot_ms + atomic_load_explicit(&time_of_day.offset_ms, memory_order_relaxed);
    if (state == TIME_DOUBTED)
        *or_ms = boot_ms + atomic_load_explicit(&time_of_day.or_ms, memory_order_relaxed);
}

int64_t thread_time_ms(void)
{
    int64_t ms, or_ms;
    thread_time_at(thread_boot_ms(), &ms, &or_ms);
    return ms;
}
