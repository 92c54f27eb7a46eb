#include "threads/log_output.h"

#include "base/bytes.h"
#include "threads/limits.h"
#include "threads/worker.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <unistd.h>

static struct {
    pthread_mutex_t lock;
    struct worker worker; /* never stopped; the queue is apart, because callers also empty it */
    int fd;
    unsigned writers;        /* threads that are writing without the lock */
    int64_t thread_since_ms; /* when the output thread began to write; 0: it is idle */
    struct bytes queue;
    bool has_thread;
    int64_t slow_until_ms; /* a write took long, so all lines are queued until then */
    _Atomic uint64_t dropped;
} output = {.lock = PTHREAD_MUTEX_INITIALIZER, .fd = STDERR_FILENO};

static _Thread_local bool avoids_disk;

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

/* Called with the lock, which it releases meanwhile. */
static void write_queue(void)
{
    struct bytes lines = output.queue;
    int fd = output.fd;
    output.queue = (struct bytes){0};
    pthread_mutex_unlock(&output.lock);
    for (size_t at = 0, n; at < lines.n; at += n) {
        n = (size_t)(slice_find(slice_of(lines.p + at, lines.n - at), '\n') - lines.p) + 1 - at;
        write_waiting(fd, slice_of(lines.p + at, n));
    }
    bytes_free(&lines);
    pthread_mutex_lock(&output.lock);
}

static void *run(void *arg)
{
    while (worker_wait(&output.worker, WORKER_FOREVER)) {
        pthread_mutex_lock(&output.lock);
        if (output.queue.n > 0) {
            output.writers++;
            output.thread_since_ms = thread_boot_ms();
            write_queue();
            output.thread_since_ms = 0;
            output.writers--;
        }
        pthread_mutex_unlock(&output.lock);
    }
    return arg;
}

static bool is_idle(void)
{
    return output.queue.n == 0 && output.writers == 0;
}

static bool is_file(void)
{
    struct stat st;
    return fstat(output.fd, &st) == 0 && S_ISREG(st.st_mode);
}

/* A pipe that is ready takes only PIPE_BUF bytes for certain. */
static bool is_ready(size_t n)
{
    return n <= PIPE_BUF && poll(&(struct pollfd){.fd = output.fd, .events = POLLOUT}, 1, 0) == 1;
}

static bool is_slow(int64_t now_ms)
{
    return now_ms < output.slow_until_ms ||
           (output.thread_since_ms && now_ms - output.thread_since_ms > LOG_SLOW_MS);
}

static bool start_thread(void)
{
    if (output.has_thread)
        return true;
    worker_init(&output.worker, 0);
    output.has_thread = worker_start(&output.worker, "log-output", run, NULL, NULL) == 0;
    if (!output.has_thread)
        worker_free(&output.worker);
    return output.has_thread;
}

void log_output_write(struct slice line)
{
    int64_t now_ms = thread_boot_ms();
    pthread_mutex_lock(&output.lock);
    bool file = is_file();
    if (file && !avoids_disk && !is_slow(now_ms)) {
        bytes_add_slice(&output.queue, line); /* behind the lines that are waiting */
        output.writers++;
        write_queue();
        output.writers--;
    } else if (!file && is_idle() && !is_slow(now_ms) && is_ready(line.n)) {
        write_waiting(output.fd, line);
    } else if (output.queue.n + line.n <= LOG_QUEUE_BYTES && start_thread()) {
        bytes_add_slice(&output.queue, line);
        worker_wake(&output.worker);
    } else {
        output.dropped++;
    }
    if (thread_boot_ms() - now_ms > LOG_SLOW_MS)
        output.slow_until_ms = thread_boot_ms() + LOG_SLOW_FOR_MS;
    pthread_mutex_unlock(&output.lock);
}

void log_output_avoid_disk(void)
{
    avoids_disk = true;
}

void log_output_queue_for(int duration_ms)
{
    int64_t until_ms = thread_boot_ms() + duration_ms;
    pthread_mutex_lock(&output.lock);
    if (output.slow_until_ms < until_ms)
        output.slow_until_ms = until_ms;
    pthread_mutex_unlock(&output.lock);
}

void log_output_set(int fd)
{
    pthread_mutex_lock(&output.lock);
    if (output.fd == STDERR_FILENO) {
        output.fd = fd;
    } else { /* the number stays valid for threads that are writing */
        (void)dup3(fd, output.fd, O_CLOEXEC);
        close(fd);
    }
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
