#include "broker/partitions/discard_state.h"
#include "broker/partitions/standby/standby.h"

#include "alarm/table.h"
#include "base/log.h"
#include "base/minmax.h"

enum {
    DISCARD_WARN_MS = 10000,                /* between warnings */
    DISCARD_WAIT_MS = 3 * DISCARD_RETRY_MS, /* for which an attempt shows that a replica waits */
    DISCARD_ELECTED_MS = 1000,              /* between the attempts of an elected replica */
};

static const char no_space[] = "there is no space for them";

/* ---- what an operator must attend to ---- */

/* Returns their number, and sets *example if there are any. */
static size_t find_for_review(const struct broker *b, const struct discarded_file **example)
{
    const struct discarded_files *all = store_discarded(b->store);
    size_t n = 0;
    if (all->of_kind[DISCARDED_KEEP].files + all->of_kind[DISCARDED_REVIEW].files == 0)
        return 0;
    for (const struct discarded_file *f = all->first; f; f = f->next)
        if (f->state == DISCARDED_SAVED && discard_awaits_review(b, &f->name) && n++ == 0)
            *example = f;
    return n;
}

size_t discard_count_for_review(const struct broker *b)
{
    const struct discarded_files *all = store_discarded(b->store);
    const struct discarded_file *example = NULL;
    return find_for_review(b, &example) + all->is_unreadable + (b->now_ms < all->wait.until_ms);
}

void discard_alarm(const struct broker *b, struct alarms *out)
{
    const struct discarded_files *all = store_discarded(b->store);
    if (all->is_unreadable)
        ALARM_RAISE(DISCARDED_UNREADABLE, out);
    if (!b->view)
        return;
    const struct discarded_wait *w = &all->wait;
    const struct view_topic *t = b->now_ms < w->until_ms ? discard_live_topic(b, &w->id) : NULL;
    if (t)
        ALARM_RAISE(DISCARDED_UNSAVED, out, SLICE_FMT(view_topic_name(t)), w->id.partition,
                    (long long)w->size_bytes, (long long)w->from, w->why);
    const struct discarded_file *f = NULL;
    size_t n = find_for_review(b, &f);
    t = f ? discard_live_topic(b, &f->name.id) : NULL;
    if (!t)
        return;
    char path[DISK_PATH_MAX];
    discarded_path(&f->name, path);
    ALARM_RAISE(RECORDS_DISCARDED, out, n, SLICE_FMT(view_topic_name(t)), f->name.id.partition,
                path);
}

/* ---- saving ---- */

/* One attempt to save the offsets [from, end) of a log. */
struct saving {
    struct plog *log;
    int64_t from, end;
    enum discarded_kind kind;
    bool is_required;
    uint64_t size_bytes;
    bool is_pending;
    const char *why;      /* some records are not saved */
    const char *obstacle; /* likewise, and they have to stay in the log */
};

static struct discarded_copy plan_copy(const struct broker *b, const struct saving *s, int64_t end)
{
    struct discarded_copy copy = plog_plan_discarded(s->log, s->from, end, b->time_ms);
    copy.name.kind = s->kind;
    return copy;
}

/* Logs with the same epoch at an offset have the same records up to it (invariant 4). A file that
 * has expired is found too, because another copy would expire in the same way. */
static struct discarded_file *find_file(const struct broker *b, const struct discarded_name *name)
{
    struct discarded_file *f = discarded_find(store_discarded(b->store), name);
    if (!f)
        return NULL;
    /* It must have all these records, and must not be removed sooner than a new copy would be. */
    if (f->name.first > name->first || f->name.kind < name->kind)
        return NULL;
    return discard_why_deleted(b, &f->name) ? NULL : f;
}

/* For records that are not required. The log waits for a copy under way, but not for space. */
static void save_if_possible(struct broker *b, struct saving *s, const struct discarded_copy *copy)
{
    ASSERT(!s->is_required);
    struct discarded_file *file = find_file(b, &copy->name);
    if (!file) {
        if (!discard_make_space(b, copy, s->size_bytes)) {
            s->why = no_space;
            return;
        }
        file = discarded_add(store_discarded(b->store), &copy->name, copy->size_bytes);
    }
    if (file->state == DISCARDED_UNSAVED && file->attempts < DISCARD_ATTEMPTS_MAX)
        discard_queue_copy(b, file, copy);
    if (file->state == DISCARDED_SAVING)
        s->is_pending = true;
    else if (file->state == DISCARDED_UNSAVED)
        s->why = "the disk fails";
    else if (file->state != DISCARDED_SAVED)
        s->why = "their copy has expired, or its space was needed";
}

/* For required records. Returns true if the copy has to begin, and otherwise notes why not. */
static bool is_due(const struct broker *b, struct saving *s, const struct discarded_copy *copy)
{
    ASSERT(s->is_required);
    const struct discarded_file *file = find_file(b, &copy->name);
    if (!file)
        return true;
    if (file->state == DISCARDED_SAVED)
        return false;
    const char *why = discard_why_not_kept(b, &file->name);
    bool has_failed = file->state == DISCARDED_REMOVED || file->attempts >= DISCARD_ATTEMPTS_MAX;
    if (file->is_busy)
        s->is_pending = true;
    else if (why)
        s->why = why;
    else if (has_failed && b->now_ms < file->retry_at_ms)
        s->obstacle = file->state == DISCARDED_REMOVED ? no_space : "the disk fails";
    else
        return true;
    return false;
}

/* All segments begin together or not at all, because the log frees nothing for a part of them. */
static void save_required(struct broker *b, struct saving *s, uint64_t due_bytes)
{
    struct discarded_files *all = store_discarded(b->store);
    if (!discard_claim_space(b, due_bytes)) {
        s->is_pending = true;
        if (all->saving_bytes == 0) /* otherwise it only awaits its turn */
            s->obstacle = no_space;
        return;
    }
    for (int64_t next = s->end; next > s->from;) {
        struct discarded_copy copy = plan_copy(b, s, next);
        next = copy.name.first;
        if (discard_why_not_kept(b, &copy.name) || !is_due(b, s, &copy))
            continue;
        struct discarded_file *file = find_file(b, &copy.name);
        if (!file || file->state == DISCARDED_REMOVED)
            file = discarded_add(all, &copy.name, copy.size_bytes);
        discard_queue_copy(b, file, &copy);
        s->is_pending = true;
    }
}

static void save(struct broker *b, struct saving *s)
{
    uint64_t due_bytes = 0;
    for (int64_t next = s->end; next > s->from;) {
        struct discarded_copy copy = plan_copy(b, s, next);
        const char *why = discard_why_not_kept(b, &copy.name);
        next = copy.name.first;
        s->size_bytes += copy.size_bytes;
        if (why)
            s->why = why;
        else if (!s->is_required)
            save_if_possible(b, s, &copy);
        else if (is_due(b, s, &copy))
            due_bytes += copy.size_bytes;
    }
    if (due_bytes > 0)
        save_required(b, s, due_bytes);
    discard_run_queue(b);
}

static enum log_level warning_level(struct broker *b)
{
    struct discarded_files *all = store_discarded(b->store);
    if (b->now_ms < all->warn_at_ms)
        return LOG_INFO;
    all->warn_at_ms = b->now_ms + DISCARD_WARN_MS;
    return LOG_WARN;
}

static void report_unsaved(struct broker *b, const struct view_topic *t, const struct saving *s)
{
    bool is_grave = !s->obstacle && s->kind == DISCARDED_REVIEW;
    enum log_level level = is_grave ? LOG_WARN : warning_level(b);
    if (s->obstacle && level != LOG_WARN)
        return; /* it would repeat with each attempt */
    log_event(level, "broker",
              s->obstacle ? "a replica waits until its discarded records can be saved"
                          : "discarded records are not all saved",
              LOG_S("topic", view_topic_name(t)), LOG_I("partition", plog_id(s->log)->partition),
              LOG_I("first", s->from), LOG_I("last", s->end - 1),
              LOG_T("why", s->obstacle ? s->obstacle : s->why));
}

static bool saves_records_of(const struct broker *b, const struct view_topic *t)
{
    if (b->config.borrowed || t->internal)
        return false;
    /* A standby's records are copies, except in a topic that it has retained. */
    return !standby_holds_copies(b) || t->is_retained;
}

/* The log keeps its records while a copy is under way. If the copy fails or finds no space, only
 * required records stay (discard_must_save). Others go, and that is logged. */
bool discard_prepare(struct broker *b, const struct view_topic *t, struct plog *log, int64_t from)
{
    if (!saves_records_of(b, t))
        return true;
    struct discarded_files *all = store_discarded(b->store);
    const struct plog_id *id = plog_id(log);
    bool is_elected = t->partition[id->partition].leader == b->config.node_id;
    uint64_t before_bytes = all->saving_bytes;
    from = max_i64(from, discard_deleted_below(b, t, log));
    struct saving s = {.log = log,
                       .from = from,
                       .end = plog_stable_offset(log),
                       .kind = discard_classify(t, log, from),
                       .is_required = discard_must_save(b, t, log, from)};
    save(b, &s);
    ASSERT(s.is_required || !s.obstacle);
    bool waits = s.is_pending || s.obstacle;
    if (is_elected && all->saving_bytes > before_bytes)
        log_event(LOG_WARN, "broker",
                  "a partition has no leader until its discarded records are saved",
                  LOG_S("topic", view_topic_name(t)), LOG_I("partition", id->partition),
                  LOG_I("bytes", (int64_t)(all->saving_bytes - before_bytes)));
    if (is_elected && waits && s.is_required)
        discard_wake_elected(b, DISCARD_ELECTED_MS);
    if (s.obstacle)
        all->wait = (struct discarded_wait){*id, from, s.size_bytes, s.obstacle,
                                            b->now_ms + DISCARD_WAIT_MS};
    else if (!waits && memcmp(&all->wait.id, id, sizeof *id) == 0)
        all->wait.until_ms = 0;
    if (s.obstacle || (s.why && !waits))
        report_unsaved(b, t, &s);
    return !waits;
}
