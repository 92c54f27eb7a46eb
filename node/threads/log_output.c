#include "threads/log_output.h"

#include "base/bytes.h"
#include "threads/limits.h"
#include "threads/thread.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <unistd.h>

static struct {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    int fd, writing_fd; /* the second is the thread's; -1: it is idle */
    struct bytes queue;
    bool has_thread;
    int64_t slow_until_ms; /* a write took long, so all lines are queued until then */
    _Atomic uint64_t dropped;
} output = {.lock = PTHREAD_MUTEX_INITIALIZER,
            .changed = PTHREAD_COND_INITIALIZER,
            .fd = STDERR_FILENO,
            .writing_fd = -1};

/* One write for each line, so that lines of several processes on one file do not mix. */
static void write_waiting(int fd, struct slice line)
{
    while (line.n > 0) {
        ssize_t n = write(fd, line.p, line.n);
        if (n > 0) {
            line = slice_of(line.p + n, line.n - (size_t)n);
        } else if (errno == EAGAIN || errno == EINTR) {
            (void)poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, -1);
        } else {
            output.dropped++;
            return;
        }
    }
}

static void *run(void *arg)
{
    pthread_mutex_lock(&output.lock);
    for (;;) {
        while (output.queue.n == 0)
            pthread_cond_wait(&output.changed, &output.lock);
        struct bytes lines = output.queue;
        int fd = output.writing_fd = output.fd;
        output.queue = (struct bytes){0};
        pthread_mutex_unlock(&output.lock);
        for (size_t at = 0, n; at < lines.n; at += n) {
            n = (size_t)(slice_find(slice_of(lines.p + at, lines.n - at), '\n') - lines.p) + 1 - at;
            write_waiting(fd, slice_of(lines.p + at, n));
        }
        bytes_free(&lines);
        pthread_mutex_lock(&output.lock);
        output.writing_fd = -1;
        if (fd != output.fd && fd != STDERR_FILENO)
            close(fd);
    }
    return arg;
}

static bool is_idle(void)
{
    return output.queue.n == 0 && output.writing_fd < 0;
}

/* A pipe that is ready takes only PIPE_BUF bytes for certain. */
static bool is_ready(size_t n)
{
    struct stat st;
    return poll(&(struct pollfd){.fd = output.fd, .events = POLLOUT}, 1, 0) == 1 &&
           (n <= PIPE_BUF || (fstat(output.fd, &st) == 0 && S_ISREG(st.st_mode)));
}

static bool start_thread(void)
{
    pthread_t thread;
    struct err err;
    if (!output.has_thread && thread_start(&thread, "log-output", run, NULL, &err) == 0) {
        output.has_thread = true;
        pthread_detach(thread);
    }
    return output.has_thread;
}

void log_output_write(struct slice line)
{
    int64_t now_ms = thread_boot_ms();
    pthread_mutex_lock(&output.lock);
    if (is_idle() && now_ms >= output.slow_until_ms && is_ready(line.n)) {
        write_waiting(output.fd, line);
        if (thread_boot_ms() - now_ms > LOG_SLOW_MS)
            output.slow_until_ms = thread_boot_ms() + LOG_SLOW_FOR_MS;
    } else if (output.queue.n + line.n <= LOG_QUEUE_BYTES && start_thread()) {
        bytes_add_slice(&output.queue, line);
        pthread_cond_signal(&output.changed);
    } else {
        output.dropped++;
    }
    pthread_mutex_unlock(&output.lock);
}

void log_output_set(int fd)
{
    pthread_mutex_lock(&output.lock);
    if (output.fd != STDERR_FILENO && output.fd != output.writing_fd)
        close(output.fd);
    output.fd = fd;
    pthread_mutex_unlock(&output.lock);
}

void log_output_flush(int wait_ms)
{
    for (int64_t end_ms = thread_boot_ms() + wait_ms; thread_boot_ms() < end_ms;) {
        pthread_mutex_lock(&output.lock);
        bool idle = is_idle();
        pthread_mutex_unlock(&output.lock);
        if (idle)
            return;
        (void)poll(NULL, 0, 2);
    }
}

uint64_t log_output_dropped(void)
{
    return output.dropped;
}
