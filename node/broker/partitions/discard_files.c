#include "broker/partitions/discard_state.h"
#include "broker/partitions/fetcher.h"

#include "base/log.h"
#include "base/minmax.h"

#include <errno.h>
#include <stdlib.h>

enum {
    DISCARD_FILES_MAX = 16384,
    DISCARD_LISTED_MAX = 2 * DISCARD_FILES_MAX, /* with those that make room or were removed */
    DISCARD_DISK_DIVISOR = 10,        /* all files together take at most this part of the disk */
    DISCARD_REQUIRED_MAX = 1 << 20,   /* the only limit for files that must be saved */
    DISCARD_RESERVE_DIVISOR = 4,      /* these may use this part of the space below the watermark */
    DISCARD_RESUME_MS = 50,           /* so that many copies share one pass over all replicas */
    DISCARD_FAILURE_MS = 3600 * 1000, /* for which failed attempts are remembered */
    DISCARD_REMOVED_MS = 60000,   /* for which removed files are remembered after the last copy */
    DISCARD_CHECK_MS = 60000,     /* between searches for files that an operator has removed */
    DISCARD_RECLAIM_DIVISOR = 16, /* the least part of the watermark or the files to free */
};

struct discard_work {
    struct work work;
    size_t n;
    struct discarded_file *file[DISCARDED_BATCH_MAX]; /* the store's; only for the data thread */
    struct discarded_task task[DISCARDED_BATCH_MAX];
};

/* ---- the queue: a file's state selects its task, and one batch runs at a time ---- */

static void enqueue(struct discarded_files *all, struct discarded_file *file,
                    enum discarded_state state)
{
    file->state = state;
    if (file->is_busy)
        return;
    file->is_busy = true;
    file->next_queued = NULL;
    if (all->first_queued)
        all->last_queued->next_queued = file;
    else
        all->first_queued = file;
    all->last_queued = file;
}

void discard_queue_copy(struct broker *b, struct discarded_file *file,
                        const struct discarded_copy *copy)
{
    file->copy = MEM_NEW(struct discarded_copy);
    *file->copy = *copy;
    file->name.first = copy->name.first;
    file->attempts++;
    store_discarded(b->store)->saving_bytes += file->size_bytes;
    enqueue(store_discarded(b->store), file, DISCARDED_SAVING);
}

static void report_saved(const struct view_topic *t, const struct discarded_name *name)
{
    char path[DISK_PATH_MAX];
    discarded_path(name, path);
    log_event(LOG_INFO, "broker", "discarded records are saved", LOG_S("topic", view_topic_name(t)),
              LOG_I("partition", name->id.partition), LOG_I("first", name->first),
              LOG_I("last", name->end - 1), LOG_T("file", path),
              LOG_T("read_with", "writ read TOPIC --data DIR --discarded FILE"));
}

void discard_wake_elected(struct broker *b, int64_t delay_ms)
{
    struct comparisons *all = &b->partitions.comparisons;
    int64_t resume_ms = b->now_ms + delay_ms;
    all->expire_ms = all->expire_ms ? min_i64(all->expire_ms, resume_ms) : resume_ms;
}

/* A replica that was moved away asks again by itself (orphans_step). */
static void resume_replica(struct broker *b, const struct plog_id *id)
{
    const struct plog *log = store_find(b->store, id);
    struct partition *p = log ? plog_user(log) : NULL;
    if (p && p->fetcher)
        fetcher_resume(b, p);
    else if (p)
        discard_wake_elected(b, DISCARD_RESUME_MS);
}

static void copy_done(struct broker *b, struct discarded_file *file,
                      const struct discarded_task *task)
{
    struct discarded_files *all = store_discarded(b->store);
    const struct view_topic *t = discard_live_topic(b, &file->name.id);
    all->forget_at_ms = b->now_ms + DISCARD_REMOVED_MS;
    file->retry_at_ms = b->now_ms + DISCARD_RETRY_MS;
    uint64_t rest_bytes = task->copy.size_bytes - task->copy.copied_bytes;
    uint64_t reserve_bytes = file->name.kind == DISCARDED_TAIL ? 0 : all->reserve_bytes;
    /* The topic's rules and the free space may have changed since the copy began. */
    bool lacks_space = store_lacks_space(b->store) && rest_bytes > reserve_bytes;
    if (!t || discard_why_not_kept(b, &file->name) || lacks_space) {
        enqueue(all, file, DISCARDED_REMOVING);
    } else if (task->status) {
        file->state = DISCARDED_UNSAVED;
        log_event(LOG_WARN, "broker", "a segment's records cannot be copied",
                  LOG_T("path", task->copy.source), LOG_I("errno", -task->status));
    } else if (rest_bytes > 0) {
        *file->copy = task->copy;
        enqueue(all, file, DISCARDED_SAVING);
        return;
    } else {
        file->state = DISCARDED_SAVED;
        report_saved(t, &file->name);
    }
    all->saving_bytes -= file->size_bytes;
    mem_free(file->copy);
    file->copy = NULL;
    resume_replica(b, &file->name.id);
}

static void task_done(struct broker *b, struct discarded_file *file,
                      const struct discarded_task *task)
{
    struct discarded_files *all = store_discarded(b->store);
    ASSERT(file->is_busy);
    file->is_busy = false;
    if (task->state == DISCARDED_SAVING) {
        copy_done(b, file, task);
    } else if (task->state == DISCARDED_SAVED) {
        /* Its removal was requested during the check, or an operator has removed it. */
        if (file->state == DISCARDED_REMOVING || task->status == -ENOENT)
            enqueue(all, file, DISCARDED_REMOVING);
    } else if (task->status) { /* the removal has failed, and discard_expire repeats it */
        file->state = DISCARDED_UNSAVED;
        file->attempts = DISCARD_ATTEMPTS_MAX;
    } else {
        discarded_set_removed(all, file);
    }
}

static void batch_run(struct work *work)
{
    struct discard_work *w = (struct discard_work *)work;
    discarded_run(w->task, w->n, work->disk);
}

static void batch_free(struct work *work)
{
    mem_free(work);
}

static void batch_done(struct broker *b, struct work *work)
{
    struct discard_work *w = (struct discard_work *)work;
    for (size_t i = 0; i < w->n; i++)
        task_done(b, w->file[i], &w->task[i]);
    batch_free(work);
    store_discarded(b->store)->is_working = false;
    discard_run_queue(b);
}

/* Replicas wait for it, so it uses the thread of uploads, which does not pause. */
void discard_run_queue(struct broker *b)
{
    struct discarded_files *all = store_discarded(b->store);
    if (all->is_working || !all->first_queued)
        return;
    struct discard_work *w = MEM_NEW(struct discard_work);
    w->work = (struct work){
        .disk = b->disk, .uploads = true, .run = batch_run, .done = batch_done, .free = batch_free};
    uint64_t size_bytes = 0;
    while (all->first_queued && w->n < DISCARDED_BATCH_MAX && size_bytes < DISCARDED_STEP_BYTES) {
        struct discarded_file *file = w->file[w->n] = all->first_queued;
        struct discarded_task *task = &w->task[w->n++];
        all->first_queued = file->next_queued;
        if (file->copy)
            task->copy = *file->copy;
        task->copy.name = file->name;
        task->state = file->state;
        size_bytes += task->copy.size_bytes - task->copy.copied_bytes;
    }
    all->is_working = true;
    broker_effect(b, EFFECT_WORK)->work = &w->work;
}

/* ---- removing ---- */

static void removal_begin(struct broker *b, struct discarded_file *file, enum log_level level,
                          const char *why)
{
    char path[DISK_PATH_MAX];
    ASSERT(file->state == DISCARDED_SAVED || file->state == DISCARDED_UNSAVED);
    discarded_path(&file->name, path);
    if (file->state == DISCARDED_SAVED)
        log_event(level, "broker", "discarded records are removed", LOG_T("file", path),
                  LOG_T("why", why));
    enqueue(store_discarded(b->store), file, DISCARDED_REMOVING);
}

bool discard_expire(struct broker *b)
{
    struct discarded_files *all = store_discarded(b->store);
    if (!b->partitions.registered || !b->broker_epoch) /* the view may be older than the files */
        return all->n > 0 || all->is_unreadable;
    bool has_erased = false, is_check_due = b->now_ms >= all->check_at_ms;
    if (is_check_due)
        all->check_at_ms = b->now_ms + DISCARD_CHECK_MS;
    for (struct discarded_file *f = all->first, *next; f; f = next) {
        next = f->next;
        if (f->state == DISCARDED_REMOVED) {
            if (all->saving_bytes == 0 && b->now_ms >= all->forget_at_ms)
                discarded_forget(all, f);
            continue;
        }
        const char *why = discard_why_not_kept(b, &f->name);
        if (f->state == DISCARDED_UNSAVED && b->time_ms - f->name.saved_ms > DISCARD_FAILURE_MS)
            why = "they were not saved";
        if (why && (f->state == DISCARDED_SAVED || f->state == DISCARDED_UNSAVED))
            removal_begin(b, f, LOG_INFO, why);
        else if (is_check_due && f->state == DISCARDED_SAVED)
            enqueue(all, f, DISCARDED_SAVED);
        has_erased |= discard_why_erased(discard_live_topic(b, &f->name.id), &f->name) != NULL;
    }
    discard_run_queue(b);
    return has_erased || all->is_unreadable;
}

/* ---- space ---- */

struct aged_file {
    struct discarded_file *file;
};

static int by_age(const void *a, const void *b)
{
    const struct discarded_name *x = &((const struct aged_file *)a)->file->name;
    const struct discarded_name *y = &((const struct aged_file *)b)->file->name;
    if (x->saved_ms != y->saved_ms)
        return x->saved_ms < y->saved_ms ? -1 : 1;
    if (x->end != y->end)
        return x->end < y->end ? -1 : 1;
    return memcmp(&x->id, &y->id, sizeof x->id);
}

/* Files of the other kinds may be the last copy. */
static bool is_evictable(const struct discarded_file *f)
{
    return f->state == DISCARDED_SAVED && f->name.kind == DISCARDED_TAIL;
}

/* The files of this kind and the later ones, even if they are not saved yet. */
static struct discarded_amount sum_from(const struct discarded_files *all,
                                        enum discarded_kind first)
{
    struct discarded_amount sum = {0};
    for (enum discarded_kind k = first; k < DISCARDED_KINDS; k++) {
        sum.files += all->of_kind[k].files;
        sum.bytes += all->of_kind[k].bytes;
    }
    return sum;
}

static struct discarded_amount count_evictable(const struct discarded_files *all)
{
    struct discarded_amount sum = {0};
    for (const struct discarded_file *f = all->first; f; f = f->next)
        if (is_evictable(f))
            sum = (struct discarded_amount){sum.files + 1, sum.bytes + (int64_t)f->size_bytes};
    return sum;
}

/* Begins to remove at least this much, if it can. Returns the bytes. */
static uint64_t evict(struct broker *b, struct discarded_amount wanted, const char *why)
{
    struct discarded_files *all = store_discarded(b->store);
    struct aged_file *saved = mem_alloc(all->n * sizeof *saved);
    int64_t n = 0, freed_bytes = 0;
    for (struct discarded_file *f = all->first; f; f = f->next)
        if (is_evictable(f))
            saved[n++].file = f;
    qsort(saved, (size_t)n, sizeof *saved, by_age);
    for (int64_t i = 0; i < n && (i < wanted.files || freed_bytes < wanted.bytes); i++) {
        freed_bytes += (int64_t)saved[i].file->size_bytes;
        removal_begin(b, saved[i].file, i == 0 ? LOG_WARN : LOG_INFO, why);
    }
    mem_free(saved);
    return (uint64_t)freed_bytes;
}

static uint64_t limit_bytes(const struct broker *b)
{
    return (uint64_t)(b->total_bytes > 0 ? b->total_bytes : INT64_MAX) / DISCARD_DISK_DIVISOR;
}

void discard_observe_space(struct broker *b, uint64_t free_bytes, uint64_t watermark_bytes)
{
    struct discarded_files *all = store_discarded(b->store);
    all->spare_bytes = free_bytes - min_u64(free_bytes, watermark_bytes);
    all->reserve_bytes = min_u64(free_bytes, watermark_bytes) / DISCARD_RESERVE_DIVISOR;

    if (b->config.borrowed || all->of_kind[DISCARDED_TAIL].files == 0)
        return;
    if (store_lacks_space(b->store) && !all->is_working) {
        int64_t wanted_bytes = max_i64((int64_t)watermark_bytes - (int64_t)free_bytes,
                                       (int64_t)watermark_bytes / DISCARD_RECLAIM_DIVISOR);
        (void)evict(b, (struct discarded_amount){1, wanted_bytes}, "the disk is full");
    } else if (all->n > DISCARD_FILES_MAX || all->size_bytes > limit_bytes(b)) {
        struct discarded_amount excess = count_evictable(all);
        struct discarded_amount others = sum_from(all, DISCARDED_KEEP);
        excess.files += others.files - DISCARD_FILES_MAX;
        excess.bytes += others.bytes - (int64_t)limit_bytes(b);
        (void)evict(b, excess, "the files exceed their limits");
    }
    discard_run_queue(b);
}

/* Half of the space above the watermark is left to producers and the journal. */
static bool find_spare(struct broker *b, uint64_t saving_bytes, uint64_t new_bytes)
{
    struct discarded_files *all = store_discarded(b->store);
    if (store_is_full(b->store))
        return false;
    int64_t missing_bytes = 2 * (int64_t)saving_bytes - (int64_t)all->spare_bytes;
    if (b->total_bytes <= 0 || missing_bytes <= 0)
        return true;
    uint64_t needed_bytes = 2 * max_u64(saving_bytes, new_bytes);
    if (needed_bytes > all->spare_bytes + (uint64_t)all->of_kind[DISCARDED_TAIL].bytes)
        return false; /* each replica that waits asks repeatedly */
    struct discarded_amount old = count_evictable(all);
    if (needed_bytes > all->spare_bytes + (uint64_t)old.bytes)
        return false;
    struct discarded_amount wanted = {old.files / DISCARD_RECLAIM_DIVISOR, missing_bytes};
    all->spare_bytes += evict(b, wanted, "newer records need the space"); /* ahead in the queue */
    return true;
}

/* Evictable files do not count against the limits, because discard_observe_space removes the
 * excess. */
bool discard_make_space(struct broker *b, const struct discarded_copy *copy, uint64_t log_bytes)
{
    const struct discarded_files *all = store_discarded(b->store);
    enum discarded_kind kind = copy->name.kind;
    bool has_priority = kind != DISCARDED_TAIL;
    uint64_t saving_bytes = all->saving_bytes + copy->size_bytes;
    uint64_t new_bytes = has_priority ? copy->size_bytes : max_u64(saving_bytes, log_bytes);
    struct discarded_amount sum = sum_from(all, has_priority ? kind : DISCARDED_KEEP);
    if (sum.files >= DISCARD_FILES_MAX || (uint64_t)sum.bytes + new_bytes > limit_bytes(b))
        return false;
    if (!has_priority && all->n >= DISCARD_LISTED_MAX)
        return false;
    return find_spare(b, saving_bytes, new_bytes);
}

/* The log returns the space after the copy, so a full disk can lend enough for a crash's tail. */
bool discard_claim_space(struct broker *b, uint64_t size_bytes)
{
    const struct discarded_files *all = store_discarded(b->store);
    uint64_t saving_bytes = all->saving_bytes + size_bytes;
    if (all->n >= DISCARD_REQUIRED_MAX)
        return false;
    if (saving_bytes <= all->reserve_bytes)
        return true;
    return find_spare(b, saving_bytes, size_bytes);
}
