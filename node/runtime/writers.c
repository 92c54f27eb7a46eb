/* The threads that serve the log's disk queues. */
#include "runtime/internal.h"

#include "base/mem.h"
#include "disk/limits.h"
#include "log/limits.h"
#include "runtime/limits.h"
#include "threads/thread.h"

#include <stdio.h>

/* On a journal writer's thread: nothing that this operation was to make durable may be
 * acknowledged, and a second sync could report success without writing. */
static void on_journal_failed(void *arg, const struct disk_op *op, int status)
{
    struct runtime *rt = arg;
    char text[256];
    snprintf(text, sizeof text, "journal %s failed: %s", op->path, strerror(-status));
    rt->config.hooks.fatal(rt->config.hooks.arg, text);
}

static const char *writer_name(int queue)
{
    static const char *const first[] = {"writ-journal", "writ-segments", "writ-background"};
    static const char *const data[DISK_DATA_N] = {"writ-data-0", "writ-data-1", "writ-data-2",
                                                  "writ-data-3"};
    if (queue < DISK_JOURNAL_SYNC)
        return first[queue];
    if (queue >= DISK_DATA)
        return data[queue - DISK_DATA];
    return first[disk_queue_is_journal(queue) ? DISK_JOURNAL : DISK_BACKGROUND];
}

static struct writer_config writer_config_of(struct runtime *rt, int queue)
{
    bool only_syncs = queue >= DISK_JOURNAL_SYNC && queue < DISK_DATA;
    struct writer_config config = {.name = writer_name(queue),
                                   .root = rt->config.root,
                                   .on_demand = only_syncs,
                                   .inbox = &rt->inbox,
                                   .done_kind = MESSAGE_DISK_DONE,
                                   .watch = &rt->watch,
                                   .remover = rt->remover};
    if (!only_syncs)
        config.cache_max = queue < DISK_DATA ? FDCACHE_WRITE_MAX : FDCACHE_DISK_MAX;
    else if (disk_queue_is_journal(queue))
        config.cache_max = FDCACHE_OVERLAP_MAX;
    if (disk_queue_is_journal(queue)) {
        config.direct = rt->config.journal_direct;
        config.failed = on_journal_failed;
        config.failed_arg = rt;
        config.order = &rt->journal_order;
        config.syncs = &rt->journal_syncs;
    } else if (only_syncs || queue == DISK_BACKGROUND) {
        config.yields = true;
        config.syncs = &rt->checkpoint_syncs;
    }
    return config;
}

int runtime_start_writers(struct runtime *rt, struct err *err)
{
    int rc = 0;
    rt->journal_order = SYNC_ORDER_INIT;
    for (int q = 0; q < DISK_QUEUES_N && !rc; q++) {
        struct writer_config config = writer_config_of(rt, q);
        rc = writer_start(&rt->writer[q], &config, err);
    }
    return rc;
}

_Static_assert((int)LENT_MAX_BYTES <= LOG_UNWRITTEN_MAX_BYTES,
               "followers would wait for the sync behind a lent write");

static bool are_small_writes(const struct disk_batch *b)
{
    size_t bytes = 0;
    if (b->n == 0 || b->n > LENT_WRITES_MAX)
        return false;
    for (const struct disk_op *op = b->op; op < b->op + b->n; op++) {
        if (op->kind != DISK_WRITE || !op->id)
            return false;
        for (size_t i = 0; i < op->parts_n; i++)
            bytes += op->part[i].bytes.n;
    }
    return bytes <= LENT_MAX_BYTES;
}

/* The batch that begins with the write of a journal group, or NULL. */
static struct disk_batch *batch_of_group(struct runtime *rt)
{
    for (int q = 0; q < DISK_CHECKPOINT_SYNC; q++)
        if (disk_queue_is_journal(q) && rt->batch[q].n && rt->batch[q].op->kind != DISK_SYNC)
            return &rt->batch[q];
    return NULL;
}

/* Waking the segments' thread, and being woken by it, costs more than a few small writes. The order
 * of DISK_FILES is kept: its thread must be idle, and gets nothing until these writes are done. */
void runtime_lend_writes(struct runtime *rt)
{
    struct disk_batch *files = &rt->batch[DISK_FILES], *journal = batch_of_group(rt);
    if (!journal || rt->last_lent_id || !are_small_writes(files) ||
        atomic_load(&writer_stats(rt->writer[DISK_FILES])->queued))
        return;
    rt->last_lent_id = files->op[files->n - 1].id;
    for (size_t i = 0; i < journal->n; i++) {
        MEM_ROOM(files->op, files->n, files->cap, 32);
        files->op[files->n++] = journal->op[i];
    }
    struct disk_batch both = *files;
    *files = (struct disk_batch){.op = journal->op, .cap = journal->cap};
    *journal = both;
}

/* Operations for one writer go over together: one lock, one wake-up. If a thread for syncs cannot
 * be started, they run one after another on a thread that exists. */
void runtime_submit(struct runtime *rt, enum disk_queue queue)
{
    struct disk_batch *b = &rt->batch[queue];
    if (!b->n || (queue == DISK_FILES && rt->last_lent_id))
        return;
    if (!writer_ensure(rt->writer[queue]))
        queue = disk_queue_is_journal((int)queue) ? DISK_JOURNAL : DISK_BACKGROUND;
    writer_push(rt->writer[queue], b->op, b->n);
    b->n = 0;
    b->has_punch = false;
}

uint64_t runtime_journal_busy_since_ns(const struct runtime *rt)
{
    uint64_t oldest_ns = 0;
    for (int q = 0; q < DISK_QUEUES_N; q++) {
        uint64_t since_ns =
            atomic_load_explicit(&writer_stats(rt->writer[q])->since_ns, memory_order_relaxed);
        if (disk_queue_is_journal(q) && since_ns && (!oldest_ns || since_ns < oldest_ns))
            oldest_ns = since_ns;
    }
    return oldest_ns;
}
