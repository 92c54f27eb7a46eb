#include "disk/compaction_thread.h"

#include "base/mem.h"
#include "disk/limits.h"
#include "threads/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

struct compaction_thread {
    struct files files; /* first member; its disk is passed to the work */
    struct compaction_thread_config config;
    uint64_t piece_ns; /* when the current piece began */
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    bool overwrites;   /* of the running work */
    struct work *work; /* the queue; lock protects it and `stopping` */
    bool stopping;
};

/* Pauses after a piece, which is everything since the last pause. That includes computation,
 * because producers also need CPU. Unlike a checkpoint, this work does not help producers when
 * the store is under pressure. Returns how many of `bytes` the next piece may cover. */
static size_t rest(struct compaction_thread *s, size_t bytes)
{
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
    struct timespec until;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec++;
    pthread_mutex_lock(&s->lock);
    if (!s->work && !s->stopping)
        pthread_cond_timedwait(&s->wake, &s->lock, &until);
    if (!s->work) {
        pthread_mutex_unlock(&s->lock);
        fdcache_clear(&s->files.cache);
        pthread_mutex_lock(&s->lock);
    }
    while (!s->work && !s->stopping)
        pthread_cond_wait(&s->wake, &s->lock);
    struct work *work = s->stopping ? NULL : s->work;
    s->work = work ? work->next : s->work;
    pthread_mutex_unlock(&s->lock);
    return work;
}

static void *compaction_thread_main(void *arg)
{
    struct compaction_thread *s = arg;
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

static void compaction_thread_free(struct compaction_thread *s)
{
    for (struct work *work; (work = s->work);) {
        s->work = work->next;
        work->free(work);
    }
    files_free(&s->files);
    pthread_cond_destroy(&s->wake);
    pthread_mutex_destroy(&s->lock);
    mem_free(s);
}

int compaction_thread_start(struct compaction_thread **out,
                            const struct compaction_thread_config *config, struct err *err)
{
    struct compaction_thread *s = MEM_NEW(struct compaction_thread);
    s->config = *config;
    files_init(&s->files, config->root, COMPACTION_FILES);
    s->files.disk.read = compaction_thread_read;
    s->files.disk.write = compaction_thread_write;
    pthread_mutex_init(&s->lock, NULL);
    pthread_cond_init(&s->wake, NULL);
    int rc = thread_start(&s->thread, "writ-cleaner", compaction_thread_main, s, err);
    if (rc) {
        compaction_thread_free(s);
        return rc;
    }
    *out = s;
    return 0;
}

void compaction_thread_push(struct compaction_thread *s, struct work *work)
{
    pthread_mutex_lock(&s->lock);
    struct work **last = &s->work;
    while (*last)
        last = &(*last)->next;
    work->next = NULL;
    *last = work;
    pthread_mutex_unlock(&s->lock);
    pthread_cond_signal(&s->wake);
}

void compaction_thread_stop(struct compaction_thread *s)
{
    pthread_mutex_lock(&s->lock);
    s->stopping = true;
    pthread_mutex_unlock(&s->lock);
    pthread_cond_signal(&s->wake);
    pthread_join(s->thread, NULL);
    compaction_thread_free(s);
}
