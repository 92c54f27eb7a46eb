#include "disk/writer.h"

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/direct.h"
#include "disk/limits.h"
#include "threads/worker.h"

#include <errno.h>
#include <unistd.h>

struct writer {
    struct writer_config config;
    struct files files;   /* used by the thread alone */
    struct direct direct; /* the same */
    struct writer_stats stats;
    struct worker worker; /* of struct disk_op */
    bool is_started;
};

static bool syncs(const struct disk_op *op)
{
    return op->kind == DISK_WRITE_SYNC || op->kind == DISK_SYNC;
}

static int try_once(struct writer *w, const struct disk_op *op)
{
    int rc = -ENOTSUP;
    if (w->config.order && op->kind == DISK_SYNC)
        return sync_order_sync(w->config.order, w->config.root->dir_fd, op->path);
    if (w->config.yields && op->kind == DISK_SYNC)
        return files_sync_yielding(&w->files, op, w->config.watch);
    if (w->config.remover && op->kind == DISK_REMOVE && remover_take(w->config.remover, op->path))
        return 0;
    if (w->config.direct && op->kind == DISK_WRITE_SYNC)
        rc = direct_write_sync(&w->direct, op);
    return rc == -ENOTSUP ? files_execute(&w->files, op) : rc;
}

/* Without a descriptor nothing was begun. Files have theirs reserved (descriptors.h), but other
 * processes may use up the system's: that passes, and is no reason to end the node. */
static int try_patiently(struct writer *w, const struct disk_op *op)
{
    int rc = try_once(w, op);
    for (int i = 0; (rc == -EMFILE || rc == -ENFILE) && i < DESCRIPTORS_WAIT_MS / 10; i++) {
        if (i == 0)
            log_event(LOG_WARN, "runtime", "no descriptor is free for a file: waiting",
                      LOG_T("path", op->path), LOG_T("why", strerror(-rc)));
        usleep(10000);
        rc = try_once(w, op);
    }
    return rc;
}

static int execute(struct writer *w, const struct disk_op *op)
{
    struct watch *watch = syncs(op) && !w->config.yields ? w->config.watch : NULL;
    uint64_t start_ns = thread_clock_ns(), bytes = 0;
    for (size_t i = 0; i < op->parts_n; i++)
        bytes += op->part[i].bytes.n;
    atomic_store_explicit(&w->stats.since_ns, start_ns, memory_order_relaxed);
    uint64_t number = watch ? watch_syncs_now(watch, start_ns) : 0;
    int rc = try_patiently(w, op);
    if (syncs(op)) {
        uint64_t end_ns = thread_clock_ns();
        uint64_t synced_bytes = bytes + op->dirty_bytes;
        bool small = synced_bytes && synced_bytes <= WRITER_SMALL_SYNC_BYTES;
        if (w->config.syncs)
            histogram_add(w->config.syncs, end_ns - start_ns);
        if (watch)
            watch_synced(watch, small ? number : 0, start_ns, end_ns);
    }
    bool is_journal = disk_queue_is_journal((int)op->queue);
    atomic_fetch_add_explicit(is_journal ? &w->stats.journal_bytes : &w->stats.written_bytes, bytes,
                              memory_order_relaxed);
    atomic_store_explicit(&w->stats.bypassed_bytes, w->files.bypass.bytes, memory_order_relaxed);
    atomic_fetch_add_explicit(&w->stats.ops, 1, memory_order_relaxed);
    if (rc) {
        atomic_fetch_add_explicit(&w->stats.failures, 1, memory_order_relaxed);
        if (w->config.failed && is_journal)
            w->config.failed(w->config.failed_arg, op, rc);
    }
    atomic_store_explicit(&w->stats.since_ns, 0, memory_order_relaxed);
    return rc;
}

static void post(struct writer *w, const struct inbox_message *m, size_t n)
{
    if (!n)
        return;
    atomic_fetch_sub_explicit(&w->stats.queued, n, memory_order_relaxed);
    inbox_post(w->config.inbox, m, n);
}

/* Completions go out together, but none waits for a slow operation behind it. The exception is a
 * journal group, without which the writes of its batches are of no use. */
static void run(struct writer *w, struct disk_op *op, size_t n)
{
    enum { BATCH = 128 };
    struct inbox_message done[BATCH];
    size_t done_n = 0;
    for (size_t i = 0; i < n; i++) {
        if (done_n == BATCH || (op[i].kind != DISK_WRITE && op[i].queue != DISK_JOURNAL)) {
            post(w, done, done_n);
            done_n = 0;
        }
        int rc = execute(w, &op[i]);
        disk_op_release(&op[i]);
        done[done_n++] =
            (struct inbox_message){.kind = w->config.done_kind, .id = op[i].id, .status = rc};
    }
    post(w, done, done_n);
}

static void *writer_main(void *arg)
{
    struct writer *w = arg;
    struct bytes batch = {0};
    while (worker_take_all(&w->worker, WORKER_FOREVER, &batch)) {
        files_note_removals(&w->files);
        run(w, (void *)batch.p, batch.n / sizeof(struct disk_op));
        if (!w->config.cache_max)
            fdcache_clear(&w->files.cache);
    }
    bytes_free(&batch);
    return NULL;
}

int writer_start(struct writer **out, const struct writer_config *config, struct err *err)
{
    struct writer *w = MEM_NEW(struct writer);
    w->config = *config;
    files_init(&w->files, config->root, config->cache_max);
    direct_init(&w->direct, config->root);
    worker_init(&w->worker, WORKER_UNLIMITED);
    w->is_started = !config->on_demand;
    int rc = w->is_started ? worker_start(&w->worker, config->name, writer_main, w, err) : 0;
    if (rc) {
        writer_stop(w);
        mem_free(w);
        return rc;
    }
    *out = w;
    return 0;
}

bool writer_ensure(struct writer *w)
{
    if (!w->is_started)
        w->is_started = worker_start(&w->worker, w->config.name, writer_main, w, NULL) == 0;
    return w->is_started;
}

void writer_push(struct writer *w, const struct disk_op *op, size_t n)
{
    if (!n)
        return;
    atomic_fetch_add_explicit(&w->stats.queued, n, memory_order_relaxed);
    bool queued = worker_push(&w->worker, op, n * sizeof *op);
    ASSERT(queued);
}

void writer_note_removals(struct writer *w)
{
    if (w->config.cache_max)
        worker_wake(&w->worker);
}

const struct writer_stats *writer_stats(const struct writer *w)
{
    return &w->stats;
}

void writer_stop(struct writer *w)
{
    worker_stop(&w->worker);
    worker_free(&w->worker);
    files_free(&w->files);
    direct_free(&w->direct);
}

void writer_free(struct writer *w)
{
    mem_free(w);
}
