#include "control/disk_probe.h"

#include "base/log.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "threads/worker.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

enum { PROBE_BYTES = 4096 };

struct disk_probe {
    struct worker worker; /* its lock also protects the last three fields */
    int dir_fd, fd;
    bool has_thread, has_warned;
    uint64_t since_ns; /* of the probe in progress; 0: none */
    uint64_t syncs, sync_ns;
};

static int open_unnamed(int dir_fd)
{
    static const char name[] = "probe.tmp";
    int fd = openat(dir_fd, ".", O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (fd >= 0)
        return fd;
    fd = openat(dir_fd, name, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
    if (fd >= 0)
        (void)unlinkat(dir_fd, name, 0);
    return fd;
}

static void probe_once(struct disk_probe *p)
{
    uint8_t block[PROBE_BYTES] = {0};
    if (p->fd < 0)
        p->fd = open_unnamed(p->dir_fd);
    uint64_t start_ns = thread_clock_ns();
    memcpy(block, &start_ns, sizeof start_ns); /* some file systems skip an unchanged block */
    bool is_synced =
        p->fd >= 0 && pwrite(p->fd, block, sizeof block, 0) == PROBE_BYTES && fdatasync(p->fd) == 0;
    uint64_t took_ns = thread_clock_ns() - start_ns;
    pthread_mutex_lock(&p->worker.lock);
    p->since_ns = 0;
    p->syncs += is_synced;
    p->sync_ns += is_synced ? took_ns : 0;
    pthread_mutex_unlock(&p->worker.lock);
}

static void *run_probes(void *arg)
{
    struct disk_probe *p = arg;
    bool is_wanted = false;
    while (worker_take(&p->worker, WORKER_FOREVER, &is_wanted, sizeof is_wanted)) {
        if (is_wanted)
            probe_once(p);
        is_wanted = false;
    }
    return NULL;
}

struct disk_probe *disk_probe_new(int dir_fd)
{
    struct disk_probe *p = MEM_NEW(struct disk_probe);
    worker_init(&p->worker, WORKER_UNLIMITED); /* since_ns admits one item at a time */
    p->dir_fd = dir_fd;
    p->fd = -1;
    return p;
}

static bool ensure_thread(struct disk_probe *p)
{
    struct err err;
    if (p->has_thread)
        return true;
    p->has_thread = worker_start(&p->worker, "writ-probe", run_probes, p, &err) == 0;
    if (!p->has_thread && !p->has_warned)
        log_event(LOG_WARN, "main", "the disk cannot be probed", LOG_T("why", err.msg));
    p->has_warned = true;
    return p->has_thread;
}

void disk_probe_start(struct disk_probe *p)
{
    if (!ensure_thread(p))
        return;
    pthread_mutex_lock(&p->worker.lock);
    bool is_idle = p->since_ns == 0;
    if (is_idle)
        p->since_ns = thread_clock_ns();
    pthread_mutex_unlock(&p->worker.lock);
    if (is_idle)
        worker_push(&p->worker, &is_idle, sizeof is_idle);
}

void disk_probe_timings(struct disk_probe *p, struct disk_timings *out)
{
    pthread_mutex_lock(&p->worker.lock);
    int64_t age_ms = p->since_ns ? (int64_t)((thread_clock_ns() - p->since_ns) / 1000000) + 1 : 0;
    *out = (struct disk_timings){
        .age_ms = (uint32_t)min_i64(age_ms, UINT32_MAX), .syncs = p->syncs, .sync_ns = p->sync_ns};
    pthread_mutex_unlock(&p->worker.lock);
}

void disk_probe_free(struct disk_probe *p)
{
    worker_stop(&p->worker);
    worker_free(&p->worker);
    if (p->fd >= 0)
        close(p->fd);
    mem_free(p);
}
