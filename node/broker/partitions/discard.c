#include "broker/partitions/discard.h"
#include "broker/partitions/fetcher.h"
#include "broker/partitions/standby/standby.h"

#include "alarm/table.h"
#include "base/log.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/restore/view_hold.h"
#include "catalogue/view.h"
#include "log/discarded.h"
#include "policy/editions/edition.h"

#include <errno.h>
#include <stdlib.h>

enum {
    DISCARD_FILES_MAX = 16384,
    DISCARD_LISTED_MAX = 2 * DISCARD_FILES_MAX, /* with those that make room or were removed */
    DISCARD_DISK_DIVISOR = 10, /* all files together take at most this part of the disk */
    DISCARD_ATTEMPTS_MAX = 3,
    DISCARD_RESUME_MS = 50,           /* so that many copies share one pass over all replicas */
    DISCARD_FAILURE_MS = 3600 * 1000, /* for which failed attempts are remembered */
    DISCARD_REMOVED_MS = 60000,   /* for which removed files are remembered after the last copy */
    DISCARD_CHECK_MS = 60000,     /* between searches for files that an operator has removed */
    DISCARD_WARN_MS = 10000,      /* between warnings; the lines in between have the level info */
    DISCARD_RECLAIM_DIVISOR = 16, /* the least part of the watermark or the files to free */
};

struct discard_work {
    struct work work;
    size_t n;
    struct discarded_file *file[DISCARDED_BATCH_MAX]; /* the store's; only for the data thread */
    struct discarded_task task[DISCARDED_BATCH_MAX];
};

const struct view_topic *discard_find_topic(const struct broker *b, const struct plog_id *id)
{
    struct topic_id topic;
    memcpy(topic.bytes, id->topic, sizeof topic.bytes);
    return view_topic_by_id(b->view, &topic);
}

static const struct view_topic *live_topic(const struct broker *b, const struct plog_id *id)
{
    const struct view_topic *t = discard_find_topic(b, id);
    return t && !t->deleted && id->partition < t->partitions_n ? t : NULL;
}

static enum log_level warning_level(struct broker *b)
{
    struct discarded_files *all = store_discarded(b->store);
    if (b->now_ms < all->warn_at_ms)
        return LOG_INFO;
    all->warn_at_ms = b->now_ms + DISCARD_WARN_MS;
    return LOG_WARN;
}

/* ---- how long records are kept ---- */

/* An operator has cut the records of this epoch below the result. */
static int64_t cut_below(const struct view_topic *t, const struct plog_id *id, int64_t epoch)
{
    const struct view_cut *cut = id->partition < t->cuts_n ? &t->cut[id->partition] : NULL;
    return cut && epoch <= cut->leader_epoch ? cut->offset : 0;
}

static int64_t start_offset(const struct broker *b, const struct view_topic *t,
                            const struct plog_id *id)
{
    if (t->tiering.on || view_tier(t, id->partition).version > 0)
        return view_tier(t, id->partition).start;
    const struct plog *log = store_find(b->store, id);
    return log ? plog_start_offset(log) : 0;
}

static bool has_expired(const struct broker *b, const struct view_topic *t,
                        const struct discarded_name *name)
{
    int64_t age_ms = b->time_ms - name->saved_ms;
    if (b->group_time.doubted || view_suspends_retention(b->view, t))
        return false;
    return (t->compaction.on && age_ms > t->compaction.max_lag_ms) ||
           (t->cleanup != CLEANUP_COMPACT && t->retention_ms >= 0 &&
            b->time_ms - name->newest_ms > t->retention_ms);
}

/* No search sees the files, so any erasure in the partition removes them. A deleted topic no longer
 * shows its erasures. */
static const char *why_erased(const struct view_topic *t, const struct discarded_name *name)
{
    if (!t)
        return "the topic was deleted";
    const struct partition_erasures *e = view_erased(t, name->id.partition);
    return e && e->sequence > name->erased ? "an erasure covers the partition" : NULL;
}

static const char *why_deleted(const struct broker *b, const struct discarded_name *name)
{
    const struct view_topic *t = live_topic(b, &name->id);
    if (t && (start_offset(b, t, &name->id) >= name->end ||
              cut_below(t, &name->id, name->epoch) > name->first))
        return "their offsets were deleted";
    return why_erased(t, name);
}

/* NULL: it may be kept. */
static const char *why_not_kept(const struct broker *b, const struct discarded_name *name)
{
    const struct view_topic *t = live_topic(b, &name->id);
    return t && has_expired(b, t, name) ? "they have expired" : why_deleted(b, name);
}

/* ---- the queue: a file's state selects its task, and one batch runs at a time ---- */

static void enqueue(struct discarded_files *all, struct discarded_file *file,
                    enum discarded_state state)
{
    file->state = state;
    if (file->is_busy)
        return;
    file->is_busy = true;
    file->next_queued = NULL;
    *(all->first_queued ? &all->last_queued->next_queued : &all->first_queued) = file;
    all->last_queued = file;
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

/* A replica that was moved away asks again by itself (orphans_step). */
static void resume_replica(struct broker *b, const struct plog_id *id)
{
    const struct plog *log = store_find(b->store, id);
    struct partition *p = log ? plog_user(log) : NULL;
    struct comparisons *all = &b->partitions.comparisons;
    int64_t resume_ms = b->now_ms + DISCARD_RESUME_MS;
    if (p && p->fetcher)
        fetcher_resume(b, p);
    else if (p)
        all->expire_ms = all->expire_ms ? min_i64(all->expire_ms, resume_ms) : resume_ms;
}

static void copy_done(struct broker *b, struct discarded_file *file,
                      const struct discarded_task *task)
{
    struct discarded_files *all = store_discarded(b->store);
    const struct view_topic *t = live_topic(b, &file->name.id);
    all->forget_at_ms = b->now_ms + DISCARD_REMOVED_MS;
    bool is_partial = task->copy.copied_bytes < task->copy.size_bytes;
    if (!t || why_not_kept(b, &file->name) || (is_partial && store_lacks_space(b->store))) {
        enqueue(all, file, DISCARDED_REMOVING);
    } else if (task->status) {
        file->state = DISCARDED_UNSAVED;
        log_event(LOG_WARN, "broker", "a segment's records cannot be copied",
                  LOG_T("path", task->copy.source), LOG_I("errno", -task->status));
    } else if (is_partial) {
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
    file->is_busy = false;
    if (task->state == DISCARDED_SAVING) {
        copy_done(b, file, task);
    } else if (task->state == DISCARDED_SAVED) {
        if (file->state == DISCARDED_REMOVING || task->status == -ENOENT)
            enqueue(all, file, DISCARDED_REMOVING);
    } else if (task->status) {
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

static void batch_begin(struct broker *b);

static void batch_done(struct broker *b, struct work *work)
{
    struct discard_work *w = (struct discard_work *)work;
    for (size_t i = 0; i < w->n; i++)
        task_done(b, w->file[i], &w->task[i]);
    batch_free(work);
    store_discarded(b->store)->is_working = false;
    batch_begin(b);
}

/* Replicas wait for it, so it uses the thread of uploads, which does not pause. */
static void batch_begin(struct broker *b)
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
        const char *why = why_not_kept(b, &f->name);
        if (f->state == DISCARDED_UNSAVED && b->time_ms - f->name.saved_ms > DISCARD_FAILURE_MS)
            why = "they were not saved";
        if (why && (f->state == DISCARDED_SAVED || f->state == DISCARDED_UNSAVED))
            removal_begin(b, f, LOG_INFO, why);
        else if (is_check_due && f->state == DISCARDED_SAVED)
            enqueue(all, f, DISCARDED_SAVED);
        has_erased |= why && why_erased(live_topic(b, &f->name.id), &f->name);
    }
    batch_begin(b);
    return has_erased || all->is_unreadable;
}

struct aged_file {
    struct discarded_file *file;
};

static int by_age(const void *a, const void *b)
{
    const struct discarded_name *x = &((const struct aged_file *)a)->file->name;
    const struct discarded_name *y = &((const struct aged_file *)b)->file->name;
    if (x->saved_ms != y->saved_ms)
        return x->saved_ms < y->saved_ms ? -1 : 1;
    return x->end != y->end ? (x->end < y->end ? -1 : 1) : memcmp(&x->id, &y->id, sizeof x->id);
}

static bool is_evictable(const struct discarded_file *f)
{
    return f->state == DISCARDED_SAVED && !f->name.needs_review;
}

struct amount {
    int64_t files, bytes;
};

static struct amount count_evictable(const struct discarded_files *all)
{
    struct amount sum = {0};
    for (const struct discarded_file *f = all->first; f; f = f->next)
        if (is_evictable(f))
            sum = (struct amount){sum.files + 1, sum.bytes + (int64_t)f->size_bytes};
    return sum;
}

/* Begins to remove at least this much, if it can, oldest first. Returns the bytes. */
static uint64_t evict(struct broker *b, struct amount wanted, const char *why)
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
    if (b->config.borrowed || all->n == 0)
        return;
    if (store_lacks_space(b->store) && !all->is_working) {
        int64_t wanted_bytes = max_i64((int64_t)watermark_bytes - (int64_t)free_bytes,
                                       (int64_t)watermark_bytes / DISCARD_RECLAIM_DIVISOR);
        (void)evict(b, (struct amount){1, wanted_bytes}, "the disk is full");
    } else if (all->n > DISCARD_FILES_MAX || all->size_bytes > limit_bytes(b)) {
        struct amount excess = count_evictable(all);
        excess.files += (int64_t)all->review_n - DISCARD_FILES_MAX;
        excess.bytes += (int64_t)all->review_bytes - (int64_t)limit_bytes(b);
        (void)evict(b, excess, "the files exceed their limits");
    }
    batch_begin(b);
}

/* ---- files that an operator must review ---- */

/* After an ordinary crash, a replica discards only records above its high watermark. */
static bool needs_review(const struct view_topic *t, const struct plog *log, int64_t from)
{
    struct partition_history h = view_history(t, plog_id(log)->partition);
    for (; history_changed_since(h, plog_last_epoch(log)); h.n--) {
        enum history_cause cause = h.change[h.n - 1].cause;
        if (cause == HISTORY_BY_RECOVERY || cause == HISTORY_BY_SNAPSHOT)
            return true;
    }
    return from < plog_high_watermark(log);
}

static const struct discarded_file *next_for_review(const struct discarded_file *f)
{
    while (f && !(f->state == DISCARDED_SAVED && f->name.needs_review))
        f = f->next;
    return f;
}

size_t discard_count_for_review(const struct broker *b)
{
    size_t n = 0;
    const struct discarded_file *f = next_for_review(store_discarded(b->store)->first);
    for (; f; f = next_for_review(f->next))
        n++;
    return n;
}

void discard_alarm(const struct broker *b, struct alarms *out)
{
    const struct discarded_files *all = store_discarded(b->store);
    if (all->is_unreadable)
        ALARM_RAISE(DISCARDED_UNREADABLE, out);
    const struct discarded_file *f = next_for_review(all->first);
    const struct view_topic *t = f && b->view ? live_topic(b, &f->name.id) : NULL;
    if (!t || !edition_has(b->view->edition, EDITION_REPORTS_DISCARDED))
        return;
    char path[DISK_PATH_MAX];
    discarded_path(&f->name, path);
    ALARM_RAISE(RECORDS_DISCARDED, out, discard_count_for_review(b), SLICE_FMT(view_topic_name(t)),
                f->name.id.partition, path);
}

/* ---- saving ---- */

/* Logs with the same epoch at an offset have the same records up to it (invariant 4). A file that
 * has expired is found too, because another copy would expire in the same way. */
static struct discarded_file *find_file(const struct broker *b, const struct discarded_name *name)
{
    struct discarded_file *f = discarded_find(store_discarded(b->store), name);
    if (!f || (name->needs_review && !f->name.needs_review))
        return NULL;
    return f->name.first <= name->first && !why_deleted(b, &f->name) ? f : NULL;
}

/* Evictable files do not count against the limits, because discard_observe_space removes the
 * excess. `log_bytes` includes the later segments of the same log, which the copy must not evict.
 */
static bool make_space(struct broker *b, const struct discarded_copy *copy, uint64_t log_bytes)
{
    struct discarded_files *all = store_discarded(b->store);
    bool has_priority = copy->name.needs_review;
    uint64_t saving_bytes = all->saving_bytes + copy->size_bytes;
    uint64_t new_bytes = has_priority ? copy->size_bytes : max_u64(saving_bytes, log_bytes);
    if (store_is_full(b->store) || all->review_n >= DISCARD_FILES_MAX ||
        all->review_bytes + new_bytes > limit_bytes(b) ||
        (!has_priority && all->n >= DISCARD_LISTED_MAX))
        return false;
    /* Half of the space above the watermark is left to producers and the journal. */
    int64_t missing_bytes = 2 * (int64_t)saving_bytes - (int64_t)all->spare_bytes;
    if (b->total_bytes <= 0 || missing_bytes <= 0)
        return true;
    struct amount old = count_evictable(all);
    if (2 * max_u64(saving_bytes, new_bytes) > all->spare_bytes + (uint64_t)old.bytes)
        return false;
    struct amount wanted = {old.files / DISCARD_RECLAIM_DIVISOR, missing_bytes};
    all->spare_bytes += evict(b, wanted, "newer records need the space"); /* ahead in the queue */
    return true;
}

/* Returns why the records cannot be saved, or NULL. */
static const char *save(struct broker *b, const struct discarded_copy *copy, uint64_t log_bytes,
                        bool *is_pending)
{
    const char *why = why_not_kept(b, &copy->name);
    if (why)
        return why;
    struct discarded_file *file = find_file(b, &copy->name);
    if (!file && !make_space(b, copy, log_bytes))
        return "there is no space for them";
    if (!file)
        file = discarded_add(store_discarded(b->store), &copy->name, copy->size_bytes);
    if (file->state == DISCARDED_UNSAVED) {
        if (file->attempts == DISCARD_ATTEMPTS_MAX)
            return "the disk fails";
        file->copy = MEM_NEW(struct discarded_copy);
        *file->copy = *copy;
        file->name.first = copy->name.first;
        file->attempts++;
        store_discarded(b->store)->saving_bytes += file->size_bytes;
        enqueue(store_discarded(b->store), file, DISCARDED_SAVING);
    }
    *is_pending |= file->state == DISCARDED_SAVING;
    bool is_removed = file->state == DISCARDED_REMOVING || file->state == DISCARDED_REMOVED;
    return is_removed ? "their copy has expired, or its space was needed" : NULL;
}

int64_t discard_unproven_from(const struct view_topic *t, const struct plog *log,
                              int64_t common_end)
{
    int64_t proven = max_i64(plog_high_watermark(log), common_end), resume;
    int32_t epoch = plog_epoch_at(log, plog_end_offset(log) - 1);
    struct partition_history h = view_history(t, plog_id(log)->partition);
    return history_locate(h, proven, epoch, &resume) == HISTORY_PENDING ? 0 : resume;
}

bool discard_prepare(struct broker *b, const struct view_topic *t, struct plog *log, int64_t from)
{
    if (!view_allows(b->view, FEATURE_DISCARDED) || b->config.borrowed || t->internal ||
        standby_holds_copies(b))
        return true;
    int64_t end = plog_stable_offset(log);
    const char *why = NULL;
    bool is_pending = false;
    uint64_t before_bytes = store_discarded(b->store)->saving_bytes;
    from = max_i64(from, plog_start_wanted(log));
    from = max_i64(from, start_offset(b, t, plog_id(log)));
    from = max_i64(from, cut_below(t, plog_id(log), plog_epoch_at(log, end - 1)));
    uint64_t log_bytes = 0;
    for (int64_t next = end; next > from;) {
        struct discarded_copy copy = plog_plan_discarded(log, from, next, b->time_ms);
        copy.name.needs_review = needs_review(t, log, from);
        log_bytes += copy.size_bytes;
        const char *obstacle = save(b, &copy, log_bytes, &is_pending);
        why = why ? why : obstacle;
        next = copy.name.first;
    }
    batch_begin(b);
    uint64_t begun_bytes = store_discarded(b->store)->saving_bytes - before_bytes;
    if (begun_bytes > 0 && t->partition[plog_id(log)->partition].leader == b->config.node_id)
        log_event(LOG_WARN, "broker",
                  "a partition has no leader until its discarded records are saved",
                  LOG_S("topic", view_topic_name(t)), LOG_I("partition", plog_id(log)->partition),
                  LOG_I("bytes", (int64_t)begun_bytes));
    if (!why || is_pending)
        return !is_pending;
    enum log_level level = needs_review(t, log, from) ? LOG_WARN : warning_level(b);
    log_event(level, "broker", "discarded records are not all saved",
              LOG_S("topic", view_topic_name(t)), LOG_I("partition", plog_id(log)->partition),
              LOG_I("first", from), LOG_I("last", end - 1), LOG_T("why", why));
    return true;
}
