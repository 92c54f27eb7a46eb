#include "broker/partitions/discard.h"
#include "broker/partitions/fetcher.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/tier/space.h"

#include "base/log.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/restore/view_hold.h"
#include "log/discarded.h"

enum {
    DISCARD_FILES_MAX = 16384,
    DISCARD_DISK_DIVISOR = 10, /* all files together take at most this part of the disk */
    DISCARD_ATTEMPTS_MAX = 3,
    DISCARD_RESUME_MS = 50,           /* so that many copies share one pass over all replicas */
    DISCARD_FAILURE_MS = 3600 * 1000, /* for which failed attempts are remembered */
};
#define DISCARD_KEEP_MS (INT64_C(30) * 86400000)

struct discard_work {
    struct work work;
    struct discarded_file *file; /* the store's; only the data thread uses it */
    struct discarded_copy copy;  /* a removal has only the name */
    int status;
};

static const struct view_topic *topic_of(const struct broker *b, const struct plog_id *id)
{
    struct topic_id topic;
    memcpy(topic.bytes, id->topic, sizeof topic.bytes);
    const struct view_topic *t = view_topic_by_id(b->view, &topic);
    return t && !t->deleted && id->partition < t->partitions_n ? t : NULL;
}

static void work_free(struct work *work)
{
    mem_free(work);
}

static void work_submit(struct broker *b, struct discard_work *w)
{
    w->work.free = work_free;
    w->work.disk = b->disk;
    broker_effect(b, EFFECT_WORK)->work = &w->work;
}

/* ---- how long records are kept ---- */

/* Records of this epoch below the result have been deleted on purpose. */
static int64_t deleted_below(const struct broker *b, const struct view_topic *t,
                             const struct plog_id *id, int64_t epoch)
{
    const struct plog *log = store_find(b->store, id);
    const struct view_cut *cut = id->partition < t->cuts_n ? &t->cut[id->partition] : NULL;
    int64_t start = log ? plog_start_offset(log) : 0;
    if (t->tiering.on || view_tier(t, id->partition).version > 0)
        start = view_tier(t, id->partition).start;
    return cut && epoch <= cut->leader_epoch ? max_i64(start, cut->offset) : start;
}

static bool has_expired(const struct broker *b, const struct view_topic *t,
                        const struct discarded_name *name)
{
    int64_t age_ms = b->time_ms - name->saved_ms;
    if (b->group_time.doubted || view_suspends_retention(b->view, t))
        return false;
    return age_ms > DISCARD_KEEP_MS || (t->compaction.on && age_ms > t->compaction.max_lag_ms) ||
           (t->cleanup != CLEANUP_COMPACT && t->retention_ms >= 0 &&
            b->time_ms - name->newest_ms > t->retention_ms);
}

/* No search sees the files, so any erasure in the partition removes them. NULL: it may be kept. */
static const char *why_not_kept(const struct broker *b, const struct discarded_name *name)
{
    const struct view_topic *t = topic_of(b, &name->id);
    if (!t)
        return "the topic was deleted";
    const struct partition_erasures *e = view_erased(t, name->id.partition);
    if (e && e->sequence > name->erased)
        return "an erasure covers the partition";
    if (deleted_below(b, t, &name->id, name->epoch) > name->first)
        return "their offsets were deleted";
    return has_expired(b, t, name) ? "they have expired" : NULL;
}

static void removal_run(struct work *work)
{
    struct discard_work *w = (struct discard_work *)work;
    w->status = discarded_remove(&w->copy.name, work->disk);
}

static void removal_done(struct broker *b, struct work *work)
{
    struct discard_work *w = (struct discard_work *)work;
    if (w->status)
        w->file->state = DISCARDED_UNSAVED;
    else
        discarded_forget(store_discarded(b->store), w->file);
    work_free(work);
}

static void removal_begin(struct broker *b, struct discarded_file *file, const char *why)
{
    char path[DISK_PATH_MAX];
    discarded_path(&file->name, path);
    if (file->state == DISCARDED_SAVED)
        log_event(LOG_INFO, "broker", "discarded records are removed", LOG_T("file", path),
                  LOG_T("why", why));
    struct discard_work *w = MEM_NEW(struct discard_work);
    *w = (struct discard_work){.work = {.run = removal_run, .done = removal_done},
                               .file = file,
                               .copy = {.name = file->name}};
    file->state = DISCARDED_REMOVING;
    work_submit(b, w);
}

bool discard_expire(struct broker *b)
{
    bool is_any_due = false;
    if (!b->partitions.registered || !b->broker_epoch) /* the view may be older than the files */
        return store_discarded(b->store)->n > 0;
    for (struct discarded_file *f = store_discarded(b->store)->first; f; f = f->next) {
        const char *why = why_not_kept(b, &f->name);
        if (f->state == DISCARDED_UNSAVED && b->time_ms - f->name.saved_ms > DISCARD_FAILURE_MS)
            why = "they were not saved";
        if (why && (f->state == DISCARDED_SAVED || f->state == DISCARDED_UNSAVED))
            removal_begin(b, f, why);
        is_any_due |= why != NULL;
    }
    return is_any_due;
}

/* ---- saving ---- */

static void report_saved(const struct view_topic *t, const struct discarded_name *name)
{
    char path[DISK_PATH_MAX];
    discarded_path(name, path);
    log_event(LOG_INFO, "broker", "discarded records are saved", LOG_S("topic", view_topic_name(t)),
              LOG_I("partition", name->id.partition), LOG_I("first", name->first),
              LOG_I("last", name->end - 1), LOG_T("file", path),
              LOG_T("read_with", "writ read TOPIC --data DIR --discarded FILE"));
}

static void copy_run(struct work *work)
{
    struct discard_work *w = (struct discard_work *)work;
    w->status = discarded_copy_step(&w->copy, work->disk);
}

static void copy_done(struct broker *b, struct work *work)
{
    struct discard_work *w = (struct discard_work *)work;
    if (!w->status && w->copy.copied_bytes < w->copy.size_bytes) {
        work_submit(b, w);
        return;
    }
    const struct view_topic *t = topic_of(b, &w->copy.name.id);
    const struct plog *log = store_find(b->store, &w->copy.name.id);
    struct partition *p = log ? plog_user(log) : NULL;
    struct comparisons *all = &b->partitions.comparisons;
    w->file->state = w->status ? DISCARDED_UNSAVED : DISCARDED_SAVED;
    if (w->status)
        log_event(LOG_WARN, "broker", "a segment's records cannot be copied",
                  LOG_T("path", w->copy.source), LOG_I("errno", -w->status));
    else if (t)
        report_saved(t, &w->copy.name);
    work_free(work);
    int64_t resume_ms = b->now_ms + DISCARD_RESUME_MS;
    if (p && p->fetcher)
        fetcher_resume(b, p);
    else if (p)
        all->expire_ms = all->expire_ms ? min_i64(all->expire_ms, resume_ms) : resume_ms;
    else
        all->orphans_again_ms = min_i64(all->orphans_again_ms, resume_ms);
}

/* Logs with the same epoch at an offset have the same records up to it (invariant 4). */
static struct discarded_file *find_file(const struct broker *b, const struct discarded_name *name)
{
    for (struct discarded_file *f = store_discarded(b->store)->first; f; f = f->next)
        if (f->name.end == name->end && f->name.epoch == name->epoch &&
            f->name.first <= name->first && memcmp(&f->name.id, &name->id, sizeof name->id) == 0 &&
            f->state != DISCARDED_REMOVING && !why_not_kept(b, &f->name))
            return f;
    return NULL;
}

/* Half of the space above the reserve is left to producers and the journal. */
static bool has_space(const struct broker *b, uint64_t size_bytes)
{
    const struct discarded_files *all = store_discarded(b->store);
    const struct tier_space *space = &b->partitions.tiering->space;
    if (all->n >= DISCARD_FILES_MAX || tier_space_is_short(b))
        return false;
    if (b->total_bytes <= 0)
        return true;
    uint64_t pending_bytes = size_bytes;
    for (const struct discarded_file *f = all->first; f; f = f->next)
        pending_bytes += f->state == DISCARDED_SAVING ? f->size_bytes : 0;
    return all->size_bytes + size_bytes <= (uint64_t)b->total_bytes / DISCARD_DISK_DIVISOR &&
           pending_bytes <= (space->free_bytes - space->reserve_bytes) / 2;
}

/* Returns why the records cannot be saved, or NULL. */
static const char *save(struct broker *b, const struct discarded_copy *copy, bool *is_pending)
{
    const char *why = why_not_kept(b, &copy->name);
    if (why)
        return why;
    struct discarded_file *file = find_file(b, &copy->name);
    if (!file && !has_space(b, copy->size_bytes))
        return "there is no space for them";
    if (!file)
        file = discarded_add(store_discarded(b->store), &copy->name, copy->size_bytes);
    if (file->state == DISCARDED_UNSAVED) {
        if (file->attempts == DISCARD_ATTEMPTS_MAX)
            return "the disk fails";
        struct discard_work *w = MEM_NEW(struct discard_work);
        *w = (struct discard_work){
            .work = {.run = copy_run, .done = copy_done}, .file = file, .copy = *copy};
        file->name.first = copy->name.first;
        w->copy.name = file->name;
        file->attempts++;
        file->state = DISCARDED_SAVING;
        work_submit(b, w);
    }
    *is_pending |= file->state == DISCARDED_SAVING;
    return NULL;
}

int64_t discard_unproven_from(const struct view_topic *t, const struct plog *log)
{
    int32_t epoch = plog_epoch_at(log, plog_end_offset(log) - 1);
    return history_changed_since(view_history(t, plog_id(log)->partition), epoch)
               ? 0
               : plog_high_watermark(log);
}

bool discard_prepare(struct broker *b, const struct view_topic *t, struct plog *log, int64_t from)
{
    if (b->view->level < VIEW_LEVEL_SIXTH || b->config.borrowed || t->internal ||
        standby_holds_copies(b))
        return true;
    int64_t end = plog_stable_offset(log);
    const char *why = NULL;
    bool is_pending = false;
    from = max_i64(from, plog_start_wanted(log));
    from = max_i64(from, deleted_below(b, t, plog_id(log), plog_epoch_at(log, end - 1)));
    for (int64_t next = end; next > from;) {
        struct discarded_copy copy = plog_plan_discarded(log, from, next, b->time_ms);
        const char *obstacle = save(b, &copy, &is_pending);
        why = why ? why : obstacle;
        next = copy.name.first;
    }
    if (why && !is_pending)
        log_event(LOG_WARN, "broker", "discarded records are not all saved",
                  LOG_S("topic", view_topic_name(t)), LOG_I("partition", plog_id(log)->partition),
                  LOG_I("first", from), LOG_I("last", end - 1), LOG_T("why", why));
    return !is_pending;
}
