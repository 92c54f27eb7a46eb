#include "broker/partitions/once/once_files.h"
#include "broker/partitions/once/once_log.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/minmax.h"

#include <errno.h>
#include <stdio.h>

struct once_work {
    struct work work; /* must be first */
    struct plog_id log;
    uint64_t serial;
    struct id_job *job; /* owned; NULL for a sweep */
    struct map in_use;  /* the directories that a sweep keeps */
};

static void work_free(struct work *work)
{
    struct once_work *w = (struct once_work *)work;
    id_job_free(w->job);
    map_free(&w->in_use);
    mem_free(w);
}

/* ---- an index and its log ---- */

static int32_t epoch_at(const void *arg, int64_t offset)
{
    const struct plog *log = arg;
    return offset < plog_start_wanted(log) ? -1 : plog_epoch_at(log, offset);
}

static struct id_log log_of(const struct broker *b, const struct once_memory *m)
{
    const struct partition *p = m->partition;
    return (struct id_log){.start = partition_start(p),
                           .end = plog_end_offset(p->log),
                           .since_ms = once_log_since_ms(b, m),
                           .epoch_at = epoch_at,
                           .arg = p->log};
}

static void set_due(struct once_memory *m)
{
    if (!m->is_due)
        TAILQ_INSERT_TAIL(&m->node->due, m, due_link);
    m->is_due = true;
}

/* Makes the table continue where the index ends. */
static void follow_index(struct broker *b, struct once_memory *m)
{
    const struct id_index *x = m->index;
    if (x->state != ID_INDEX_OPEN)
        return;
    if (m->is_opening || x->to < m->flushed_to) {
        m->is_opening = false;
        txn_once_truncate(m->ids, 0);
        m->settled_to = x->to;
        once_log_rewind(b, m, x->to);
    }
    m->flushed_to = x->to;
    txn_once_drop_oldest(m->ids, txn_once_count_below(m->ids, x->to));
}

static void ignore_name(void *arg, const char *name)
{
    (void)arg;
    (void)name;
}

static void start(struct broker *b)
{
    struct once_state *s = &b->partitions.once;
    if (s->has_started)
        return;
    s->has_started = true;
    TAILQ_INIT(&s->due);
    s->may_have_files = b->disk->list(b->disk, ID_INDEX_ROOT, ignore_name, NULL) != -ENOENT;
    s->removes_from_ms = b->now_ms + BROKER_ONCE_START_GRACE_MS;
    s->sweep_at_ms = s->may_have_files && !b->config.borrowed ? s->removes_from_ms : INT64_MAX;
}

void once_files_open(struct broker *b, struct once_memory *m)
{
    const struct plog_id *log = plog_id(m->partition->log);
    char dir[DISK_PATH_MAX];
    uint8_t topic[2 * sizeof log->topic];
    start(b);
    hex_put(topic, slice_of(log->topic, sizeof log->topic));
    snprintf(dir, sizeof dir, ID_INDEX_ROOT "/%.*s-%d-%016llx", (int)sizeof topic, (char *)topic,
             (int)log->partition, (unsigned long long)m->rule);
    m->serial = ++m->node->serial;
    m->index = id_index_new(dir, m->node->may_have_files, &m->node->totals, broker_random(b));
    m->log_bytes = (int64_t)plog_size_bytes(m->partition->log);
    m->is_opening = m->may_merge = m->index->state != ID_INDEX_OPEN;
    if (m->is_opening)
        set_due(m);
}

void once_files_close(struct broker *b, struct once_memory *m)
{
    struct once_state *s = m->node;
    if (m->is_due)
        TAILQ_REMOVE(&s->due, m, due_link);
    if (m->has_lookups)
        LIST_REMOVE(m, lookup_link);
    if (s->merge && s->merge->serial == m->serial) {
        work_free(&s->merge->work);
        s->merge = NULL;
    }
    id_index_free(m->index);
    if (s->may_have_files)
        s->sweep_at_ms = max_i64(b->now_ms, s->removes_from_ms);
}

void once_files_truncate(struct broker *b, struct once_memory *m, int64_t end)
{
    id_index_truncate(m->index, b->disk, end);
    m->skipped_to = 0;
    follow_index(b, m);
}

void once_files_check_range(struct broker *b, struct once_memory *m)
{
    struct id_log log = log_of(b, m);
    if (!id_index_covers(m->index, &log)) {
        once_files_truncate(b, m, 0);
    } else if (log.start < m->skipped_to) { /* an outdated view has hidden the tier */
        once_files_truncate(b, m, m->skipped_from);
        once_log_rewind(b, m, min_i64(m->known_to, m->skipped_from));
    }
}

enum id_lookup once_files_find(const struct broker *b, struct once_memory *m, const uint8_t *id,
                               struct id_entry *out)
{
    enum id_lookup found = id_index_find(m->index, b->disk, id, out);
    if (m->index->lookup && !m->has_lookups) {
        m->has_lookups = true;
        LIST_INSERT_HEAD(&m->node->lookups, m, lookup_link);
    }
    return found;
}

bool once_files_list(struct broker *b, struct once_memory *m, struct id_cursor *cursor,
                     size_t prefix_bytes, struct bytes *out)
{
    int status = id_index_list(m->index, b->disk, cursor, prefix_bytes, out);
    follow_index(b, m);
    return status == 0;
}

/* ---- memory ---- */

/* The filters get three quarters of once-memory, and less if the tables need more than an eighth.
 * The last eighth is for the filters of other partitions. All are folded once before any is folded
 * twice. */
static void fit_filters(struct once_state *s)
{
    int64_t limit_bytes = share_limit(s->budget.share);
    limit_bytes -= limit_bytes / 8 + max_i64(limit_bytes / 8, share_used(s->budget.share));
    for (int folds = 0; folds < ID_BLOOM_FOLDS_MAX; folds++)
        for (struct once_memory *m = LIST_FIRST(&s->all); m && s->totals.memory_bytes > limit_bytes;
             m = LIST_NEXT(m, link))
            if (m->index)
                id_index_fold(m->index, folds, limit_bytes);
}

static int64_t unflushed_max_bytes(const struct broker *b)
{
    return 2 *
           min_i64(share_limit(b->partitions.once.budget.share), BROKER_ONCE_UNFLUSHED_BYTES / 2);
}

static int64_t flush_bytes(const struct broker *b)
{
    if (b->config.once_flush_ids > 0)
        return (int64_t)b->config.once_flush_ids * BROKER_ONCE_UNFLUSHED_ID_BYTES;
    return unflushed_max_bytes(b) / 8;
}

static int64_t unflushed_bytes(const struct once_memory *m, size_t ids_n)
{
    return m->unflushed_bytes + (int64_t)ids_n * BROKER_ONCE_UNFLUSHED_ID_BYTES;
}

/* If the node has too much that is not flushed, flushes the tables with at least the average. */
static void balance(struct broker *b)
{
    struct once_state *s = &b->partitions.once;
    struct once_memory *m;
    int64_t total_bytes = 0, n = 0;
    bool is_high = share_used(s->budget.share) > share_limit(s->budget.share) / 16;
    s->balance_at_ms = b->now_ms + (is_high || s->behind_first ? BROKER_ONCE_BALANCE_MS : 1000);
    for (m = LIST_FIRST(&s->all); m; m = LIST_NEXT(m, link)) {
        total_bytes += m->index ? unflushed_bytes(m, txn_once_count(m->ids)) : 0;
        n += m->index != NULL;
    }
    if (n == 0 || total_bytes <= unflushed_max_bytes(b))
        return;
    for (m = LIST_FIRST(&s->all); m; m = LIST_NEXT(m, link)) {
        if (m->index && unflushed_bytes(m, txn_once_count(m->ids)) >= total_bytes / n) {
            m->wants_flush = true;
            set_due(m);
        }
    }
}

void once_files_grown(struct broker *b, struct once_memory *m)
{
    int64_t log_bytes = (int64_t)plog_size_bytes(m->partition->log);
    m->unflushed_bytes += max_i64(log_bytes - m->log_bytes, 0);
    m->log_bytes = log_bytes;
    if (unflushed_bytes(m, txn_once_count(m->ids)) >= flush_bytes(b))
        set_due(m);
}

bool once_files_are_behind(const struct broker *b, const struct once_memory *m)
{
    int64_t table_bytes = (int64_t)txn_once_count(m->ids) * BROKER_ONCE_UNFLUSHED_ID_BYTES;
    return m->node->is_working && table_bytes > unflushed_max_bytes(b) / 2;
}

/* ---- choosing a job ---- */

/* A file has only the IDs of committed records, which a power cut cannot remove from the log. */
static struct id_job *flush_job(struct broker *b, struct once_memory *m)
{
    const struct plog *log = m->partition->log;
    once_log_settle(b, m);
    int64_t to = min_i64(m->settled_to, plog_durable_offset(log));
    size_t n = txn_once_count_below(m->ids, to), entries_n = 0;
    if (to <= m->flushed_to || (!m->wants_flush && unflushed_bytes(m, n) < flush_bytes(b)))
        return NULL;
    if (n > ID_RUN_ENTRIES_MAX) {
        n = ID_RUN_ENTRIES_MAX;
        to = txn_once_at(m->ids, n).offset;
    }
    struct id_entry *entry = mem_alloc((n + 1) * sizeof *entry);
    for (size_t i = 0; i < n; i++) {
        struct txn_once_entry e = txn_once_at(m->ids, i);
        if (!e.is_discarded)
            entry[entries_n++] = once_log_entry(&e);
    }
    m->wants_flush = false;
    m->unflushed_bytes = m->unflushed_since_ms = 0;
    m->node->may_have_files = true;
    uint64_t home_layout = txn_once_count_below(m->ids, m->home_from) == 0 ? m->home_layout : 0;
    return id_index_flush_job(m->index, entry, entries_n, to, epoch_at(log, to - 1), home_layout);
}

/* A merge leaves at least as much free space as it needs. */
static struct id_job *merge_job(struct broker *b, struct once_memory *m)
{
    if (!m->may_merge || m->node->merge || b->now_ms < m->retry_at_ms)
        return NULL;
    struct id_job *job = id_index_merge_job(m->index, m->window_ms / 4);
    m->may_merge = job != NULL;
    int64_t needed_bytes = job ? 2 * (int64_t)job->writer.entries_max * ID_ENTRY_BYTES : 0;
    if (job &&
        (store_lacks_space(b->store) || (b->free_bytes >= 0 && b->free_bytes < needed_bytes))) {
        m->retry_at_ms = b->now_ms + BROKER_ONCE_MERGE_RETRY_MS;
        id_job_free(job);
        return NULL;
    }
    return job;
}

static struct id_job *next_job(struct broker *b, struct once_memory *m)
{
    if (m->has_file_error) /* until the next tick */
        return NULL;
    struct id_job *job = id_index_next_job(m->index);
    if (job || m->is_opening)
        return job;
    job = flush_job(b, m);
    return job ? job : merge_job(b, m);
}

void once_files_tick(struct broker *b, struct once_memory *m)
{
    struct id_log log = log_of(b, m);
    if (m->has_file_error)
        set_due(m);
    m->has_file_error = false;
    if (m->is_opening)
        return;
    id_index_tick(m->index);
    txn_once_drop_oldest(m->ids, 0); /* releases what a rejected batch has reserved */
    once_files_check_range(b, m);
    if (b->now_ms >= m->node->removes_from_ms && !b->group_time.doubted)
        id_index_expire(m->index, &log);
    once_log_settle(b, m);
    if (m->settled_to > m->flushed_to) {
        m->unflushed_since_ms = m->unflushed_since_ms ? m->unflushed_since_ms : b->now_ms;
        int64_t age_ms = b->now_ms - m->unflushed_since_ms;
        /* Otherwise a restart would need the tier. */
        bool has_left_disk =
            max_i64(m->flushed_to, log.start) < plog_start_offset(m->partition->log);
        m->wants_flush |= has_left_disk || age_ms >= min_i64(m->window_ms, BROKER_ONCE_FLUSH_MS);
    }
    if (m->wants_flush || m->may_merge || m->index->removal)
        set_due(m);
}

/* ---- running jobs ---- */

static void job_run(struct work *work)
{
    id_job_run(((struct once_work *)work)->job, work->disk);
}

/* Returns NULL if the memory for which the work was done is gone. */
static struct once_memory *memory_of(const struct broker *b, const struct once_work *w)
{
    const struct topic_row *t = topic_by_id(b, w->log.topic);
    const struct partition *p =
        t && w->log.partition < t->partitions_n ? t->partition[w->log.partition] : NULL;
    return p && p->once && p->once->serial == w->serial ? p->once : NULL;
}

static void report_failure(struct broker *b, struct once_memory *m, const struct id_job *job)
{
    if (job->kind == ID_JOB_MERGE)
        m->retry_at_ms = b->now_ms + BROKER_ONCE_MERGE_RETRY_MS;
    m->wants_flush |= job->kind == ID_JOB_FLUSH;
    m->has_file_error = m->node->any_stuck = true;
    if (b->now_ms < m->node->complain_at_ms)
        return;
    m->node->complain_at_ms = b->now_ms + BROKER_ONCE_COMPLAIN_MS;
    log_event(LOG_ERROR, "broker", "files of ids cannot be read or written",
              LOG_S("topic", m->partition->topic->name), LOG_I("partition", m->partition->index),
              LOG_T("path", job->dir), LOG_I("errno", -job->status));
}

static void apply_job(struct broker *b, struct once_memory *m, struct once_work *w)
{
    struct once_state *s = m->node;
    struct id_log log = log_of(b, m);
    int64_t damaged_runs = s->totals.damaged_runs;
    bool was_opening = m->is_opening, is_lookup = w->job->kind == ID_JOB_LOOKUP;
    if (is_lookup)
        id_index_apply_lookup(m->index, w->job);
    else if (id_index_apply(m->index, w->job, &log))
        s->merge = w;
    if (s->totals.damaged_runs != damaged_runs)
        log_event(LOG_WARN, "broker", "a file of ids is damaged, and is rebuilt from the log",
                  LOG_S("topic", m->partition->topic->name),
                  LOG_I("partition", m->partition->index), LOG_I("offset", m->index->to));
    else if (w->job->status)
        report_failure(b, m, w->job);
    m->may_merge |= w->job->kind == ID_JOB_FLUSH;
    follow_index(b, m);
    if (!is_lookup)
        fit_filters(s);
    set_due(m);
    if (is_lookup || was_opening)
        partition_note(b, m->partition, CHANGED_HEAD);
}

static void job_done(struct broker *b, struct work *work)
{
    struct once_work *w = (struct once_work *)work;
    struct once_memory *m = memory_of(b, w);
    if (w->job->kind != ID_JOB_LOOKUP)
        b->partitions.once.is_working = false;
    if (m)
        apply_job(b, m, w);
    if (b->partitions.once.merge != w)
        work_free(work);
}

/* Producers may wait for any of this work, so it avoids the thread of compaction. */
static void submit(struct broker *b, struct once_work *w)
{
    w->work.disk = b->disk;
    w->work.free = work_free;
    w->work.uploads = true;
    w->work.is_lookup = w->job && w->job->kind == ID_JOB_LOOKUP;
    b->partitions.once.is_working |= !w->work.is_lookup;
    broker_effect(b, EFFECT_WORK)->work = &w->work;
}

static void submit_job(struct broker *b, const struct once_memory *m, struct id_job *job)
{
    struct once_work *w = MEM_NEW(struct once_work);
    w->work = (struct work){.run = job_run, .done = job_done, .overwrites = true};
    w->log = *plog_id(m->partition->log);
    w->serial = m->serial;
    w->job = job;
    submit(b, w);
}

/* ---- the directories of former replicas and ID definitions ---- */

/* What cannot be removed now is found again after the next start. */
static void sweep_run(struct work *work)
{
    const struct once_work *w = (struct once_work *)work;
    struct bytes names = {0};
    char dir[DISK_PATH_MAX];
    (void)id_directory_list(work->disk, ID_INDEX_ROOT, &names);
    for (size_t at = 0; at < names.n; at += strlen((char *)names.p + at) + 1) {
        int n = snprintf(dir, sizeof dir, ID_INDEX_ROOT "/%s", (char *)names.p + at);
        if (n < (int)sizeof dir && !map_get(&w->in_use, slice_str(dir)))
            (void)id_directory_remove(work->disk, dir);
    }
    bytes_free(&names);
}

static void sweep_done(struct broker *b, struct work *work)
{
    b->partitions.once.is_working = false;
    work_free(work);
}

static void submit_sweep(struct broker *b)
{
    struct once_work *w = MEM_NEW(struct once_work);
    w->work = (struct work){.run = sweep_run, .done = sweep_done};
    map_init(&w->in_use, 0);
    for (struct once_memory *m = LIST_FIRST(&b->partitions.once.all); m; m = LIST_NEXT(m, link))
        if (m->index)
            map_put(&w->in_use, slice_str(m->index->dir), w);
    b->partitions.once.sweep_at_ms = INT64_MAX;
    submit(b, w);
}

/* ---- the step ---- */

void once_files_step(struct broker *b)
{
    struct once_state *s = &b->partitions.once;
    start(b);
    for (struct once_memory *m; (m = LIST_FIRST(&s->lookups));) {
        struct id_job *job = id_index_take_lookup(m->index);
        LIST_REMOVE(m, lookup_link);
        m->has_lookups = false;
        s->disk_lookups += job ? job->probes_n : 0;
        if (job)
            submit_job(b, m, job);
    }
    if (!LIST_EMPTY(&s->all) && b->now_ms >= s->balance_at_ms)
        balance(b);
    if (!s->is_working && b->now_ms >= s->sweep_at_ms)
        submit_sweep(b);
    for (struct once_memory *m; !s->is_working && (m = TAILQ_FIRST(&s->due));) {
        TAILQ_REMOVE(&s->due, m, due_link);
        m->is_due = false;
        struct id_job *job = next_job(b, m);
        if (job)
            submit_job(b, m, job);
    }
    if (!s->is_working && s->merge) {
        submit(b, s->merge);
        s->merge = NULL;
    }
}

int64_t once_files_deadline_ms(const struct broker *b)
{
    const struct once_state *s = &b->partitions.once;
    return s->has_started && !s->is_working ? s->sweep_at_ms : INT64_MAX;
}
