#include "disk/compaction_thread.h"

#include "base/check.h"
#include "base/mem.h"
#include "disk/limits.h"
#include "threads/worker.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

struct compaction_thread {
    struct files files; /* first member; its disk is passed to the work */
    struct compaction_thread_config config;
    uint64_t piece_ns;    /* when the current piece began */
    bool overwrites;      /* of the running work */
    struct worker worker; /* of pointers to struct work */
};

/* Pauses after a piece, which is everything since the last pause. That includes computation,
 * because producers also need CPU. Unlike a checkpoint, this work does not help producers when
 * the store is under pressure. Returns how many of `bytes` the next piece may cover. */
static size_t rest(struct compaction_thread *s, size_t bytes)
{
    if (s->config.kind != DISK_WORK_COMPACTION)
        return bytes < COMPACTION_ALONE_PIECE_BYTES ? bytes : COMPACTION_ALONE_PIECE_BYTES;
    struct watch *w = s->config.watch;
    uint64_t now_ns = thread_clock_ns();
    uint64_t synced_ns = atomic_load_explicit(&w->synced_ns, memory_order_relaxed);
    uint64_t rest_ns = read_throttle_background_rest_ns(now_ns - s->piece_ns, synced_ns, now_ns);
    bool alone = synced_ns + THROTTLE_IDLE_MS * UINT64_C(1000000) < now_ns;
    size_t most = alone ? COMPACTION_ALONE_PIECE_BYTES : THROTTLE_PIECE_BYTES;
    if (rest_ns) {
        rest_ns *= COMPACTION_REST_TIMES;
        usleep((useconds_t)(rest_ns / 1000));
        atomic_fetch_add_explicit(&w->background_rested_ns, rest_ns, memory_order_relaxed);
    }
    s->piece_ns = thread_clock_ns();
    return bytes < most ? bytes : most;
}

/* Keeps uncached data out of the page cache, where it would evict what consumers need and cause
 * unthrottled readahead. */
static int64_t compaction_thread_read(struct disk *d, const char *path, uint64_t offset, void *p,
                                      size_t n)
{
    struct compaction_thread *s = (struct compaction_thread *)d;
    for (size_t done = 0; done < n;) {
        size_t piece = rest(s, n - done);
        int64_t got =
            files_read_past_cache(&s->files, path, offset + done, (char *)p + done, piece);
        if (got < (int64_t)piece)
            return got < 0 ? got : (int64_t)done + got;
        done += piece;
    }
    return (int64_t)n;
}

/* Writes to the disk immediately, so that the final sync has little to do. An error counts as a
 * failed sync, because the kernel reports it only once. */
static int write_piece(struct compaction_thread *s, const char *path, uint64_t offset,
                       struct slice bytes)
{
    struct buf_slice part = {.bytes = bytes};
    struct disk_op op = {.kind = DISK_WRITE,
                         .offset = offset,
                         .part = &part,
                         .parts_n = 1,
                         .unread = !s->overwrites && offset >= COMPACTION_CACHED_BYTES};
    snprintf(op.path, sizeof op.path, "%s", path);
    int rc = files_execute(&s->files, &op);
    struct fdcache_file *file = rc ? NULL : fdcache_get(&s->files.cache, path, 0);
    if (!file)
        return rc;
    unsigned flags = SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    if (sync_file_range(file->fd, (off_t)offset, (off_t)bytes.n, flags) < 0 && errno != ENOSYS &&
        errno != EOPNOTSUPP && errno != EPERM)
        rc = -errno;
    fdcache_put(file);
    return rc;
}

static int compaction_thread_write(struct disk *d, const char *path, uint64_t offset, const void *p,
                                   size_t n)
{
    struct compaction_thread *s = (struct compaction_thread *)d;
    int rc = 0;
    for (size_t done = 0; done < n && !rc;) {
        size_t piece = rest(s, n - done);
        rc = write_piece(s, path, offset + done, slice_of((const char *)p + done, piece));
        done += piece;
    }
    return rc;
}

/* Returns NULL when the thread must stop. Closes its files before a long wait, because open
 * files would keep their space. */
static struct work *next_work(struct compaction_thread *s)
{
    struct work *work = NULL;
    (void)worker_wait(&s->worker, thread_clock_ns() + UINT64_C(1000000000));
    if (!worker_is_wanted(&s->worker)) {
        fdcache_clear(&s->files.cache);
        (void)worker_wait(&s->worker, WORKER_FOREVER);
    }
    if (!s->worker.stopping)
        (void)worker_take(&s->worker, 0, &work, sizeof(struct work *));
    return work;
}

static void *compaction_thread_main(void *arg)
{
    struct compaction_thread *s = arg;
    if (s->config.kind != DISK_WORK_LOOKUPS)
        thread_yield_to_others();
    for (struct work *work; (work = next_work(s));) {
        s->piece_ns = thread_clock_ns();
        work->disk = &s->files.disk;
        s->overwrites = work->overwrites;
        work->run(work);
        rest(s, 0);
        inbox_send(s->config.inbox, s->config.worked_kind, 0, work);
    }
    return NULL;
}

int compaction_thread_start(struct compaction_thread **out,
                            const struct compaction_thread_config *config, struct err *err)
{
    static const char *const name[] = {"writ-cleaner", "writ-uploads", "writ-once"};
    struct compaction_thread *s = MEM_NEW(struct compaction_thread);
    s->config = *config;
    files_init(&s->files, config->root, COMPACTION_FILES);
    if (config->kind != DISK_WORK_LOOKUPS)
        s->files.disk.read = compaction_thread_read;
    s->files.disk.write = compaction_thread_write;
    worker_init(&s->worker, WORKER_UNLIMITED);
    int rc = worker_start(&s->worker, name[config->kind], compaction_thread_main, s, err);
    if (rc) {
        compaction_thread_stop(s);
        return rc;
    }
    *out = s;
    return 0;
}

void compaction_thread_push(struct compaction_thread *s, struct work *work)
{
    bool queued = worker_push(&s->worker, &work, sizeof(struct work *));
    ASSERT(queued);
}

void compaction_thread_stop(struct compaction_thread *s)
{
    worker_stop(&s->worker);
    for (struct work *work; worker_take(&s->worker, 0, &work, sizeof(struct work *));)
        work->free(work);
    worker_free(&s->worker);
    files_free(&s->files);
    mem_free(s);
}
