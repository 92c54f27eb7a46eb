/* Decides when journal groups are written and synced. On a fast disk, one operation writes and
 * syncs a group. Otherwise groups are written in order, and several syncs overlap. A sync covers
 * the groups that were written before it began, and syncs take effect in that order. */
#include "log/internal.h"

#include "base/mem.h"
#include "base/minmax.h"

static uint32_t syncs_max(const struct log_commits *c)
{
    return c->sync_ns >= LOG_OVERLAP_FROM_US * UINT64_C(1000) ? DISK_JOURNAL_SYNCS_N : 1;
}

bool store_syncs_quickly(const struct store *s)
{
    return s->commits.sync_ns && s->commits.sync_ns < LOG_SYNC_CHEAP_US * UINT64_C(1000);
}

bool log_commit_may_pack(const struct store *s, int64_t now_ms)
{
    const struct log_commits *c = &s->commits;
    /* One group is written at a time, and none follows a barrier until that is synced. */
    if (c->written_lsn < s->journal.lsn || s->journal.synced_lsn < c->barrier_lsn) {
        return false;
    }
    /* A deferred batch waits only for its write. Writes stop while a sync hangs, which limits what
     * a loss of power can cost. */
    if (c->has_deferred_entry) {
        return !c->syncs_n || now_ms - c->sync[c->sync_first].began_ms < LOG_DEFERRED_STALL_MS;
    }
    /* A group that could not be synced at once would only make the next one smaller. */
    uint32_t waiting_n = c->covered_lsn < c->wanted_lsn ? 1 : 0;
    return c->syncs_n + waiting_n < syncs_max(c);
}

void log_commit_want_sync(struct store *s)
{
    s->commits.wanted_lsn = s->journal.lsn;
}

bool log_commit_may_begin_file(struct store *s)
{
    log_commit_want_sync(s);
    return s->journal.synced_lsn == s->journal.lsn;
}

struct log_touched *log_commit_touch(struct store *s, struct plog *p, uint64_t lsn)
{
    struct log_commits *c = &s->commits;
    if (p->touched_lsn == lsn) {
        return &c->touched[p->touched_at];
    }
    if (p->touched_lsn <= s->journal.synced_lsn) {
        p->durable_offset = p->synced.offset;
    }
    MEM_ROOM(c->touched, c->touched_n, c->touched_cap, 16);
    p->touched_lsn = lsn;
    p->touched_at = (uint32_t)c->touched_n;
    p->holds++;
    c->touched[c->touched_n] = (struct log_touched){.plog = p, .mark.offset = -1, .lsn = lsn};
    return &c->touched[c->touched_n++];
}

enum disk_op_kind log_commit_packed(struct store *s, uint64_t start_lsn)
{
    struct log_commits *c = &s->commits;
    const struct log_journal *j = &s->journal;

    /* A replica's batches become stable, and can be acknowledged, when their group is synced. Only
     * deferred ones do so when it is written. That needs a log that defers its syncs, and has no
     * entry that awaits one, such as a transactional batch or a new epoch (strict_lsn). */
    bool is_wanted = c->barrier_lsn == j->lsn || c->syncs_everything;
    for (size_t i = c->written_n; i < c->touched_n; i++) {
        struct log_touched *t = &c->touched[i];
        t->is_deferred = t->plog->settings.defers_sync && t->plog->strict_lsn <= j->synced_lsn &&
                         !c->syncs_everything;
        if (t->is_deferred) {
            c->deferred_lsn = j->lsn;
        } else {
            is_wanted = true;
        }
    }
    if (is_wanted) {
        log_commit_want_sync(s);
    }
    c->has_deferred_entry &= s->entries_n > 0;

    /* A direct write syncs only its own bytes, so no earlier group may be unsynced. Deferred
     * batches would have to wait for it. */
    bool follows_synced = j->synced_lsn == start_lsn;
    bool has_deferred = c->deferred_lsn >= j->lsn;
    c->write_syncs = is_wanted && syncs_max(c) == 1 && follows_synced && !has_deferred;
    return c->write_syncs ? DISK_WRITE_SYNC : DISK_WRITE;
}

static uint32_t next_sync(const struct log_commits *c)
{
    return (c->sync_first + c->syncs_n) % DISK_JOURNAL_SYNCS_N;
}

static void issue_sync(struct store *s, uint64_t lsn, int64_t now_ms, struct disk_ops *ops)
{
    struct log_commits *c = &s->commits;
    ASSERT(c->syncs_n < DISK_JOURNAL_SYNCS_N && c->covered_lsn < lsn);
    char path[DISK_PATH_MAX];
    log_path_journal(s->journal.current, path);
    uint32_t sync = next_sync(c);
    c->syncs_n++;
    c->sync[sync] = (struct log_journal_sync){.lsn = lsn, .began_ms = now_ms};
    struct log_row *r = log_row_new(s, ROW_JOURNAL_SYNC);
    r->position = sync;
    struct disk_op *op =
        disk_ops_add(ops, (enum disk_queue)(DISK_JOURNAL_SYNC + sync), DISK_SYNC, path);
    op->id = r->id;
    op->dirty_bytes = lsn - c->covered_lsn;
    c->covered_lsn = lsn;
    s->stats.journal_syncs++;
}

/* A sync may be issued before its group is written only behind that write, in the same queue. All
 * earlier groups are written by then, because one is written at a time. */
void log_commit_issue(struct store *s, struct disk_op write, int64_t now_ms, struct disk_ops *ops)
{
    const struct log_commits *c = &s->commits;
    bool sync_follows =
        !c->write_syncs && c->wanted_lsn == s->journal.lsn && c->syncs_n < syncs_max(c);
    write.queue = sync_follows ? (enum disk_queue)(DISK_JOURNAL_SYNC + next_sync(c)) : DISK_JOURNAL;
    *disk_ops_add(ops, write.queue, write.kind, write.path) = write;
    if (sync_follows) {
        issue_sync(s, s->journal.lsn, now_ms, ops);
    }
}

int64_t store_sync_deadline_ms(const struct store *s)
{
    const struct log_commits *c = &s->commits;
    bool may_begin = c->covered_lsn < c->written_lsn && c->syncs_n < syncs_max(c) && !s->failed;
    return may_begin ? c->due_ms : INT64_MAX;
}

void log_commit_start_sync(struct store *s, int64_t now_ms, struct disk_ops *ops)
{
    struct log_commits *c = &s->commits;
    int64_t due_ms = store_sync_deadline_ms(s);
    if (due_ms == INT64_MAX) {
        return;
    }
    /* A sync begins before its time only if it covers all that is being waited for. */
    bool is_wanted = c->covered_lsn < c->wanted_lsn && c->wanted_lsn <= c->written_lsn;
    if (!is_wanted && now_ms < due_ms) {
        return;
    }
    issue_sync(s, c->written_lsn, now_ms, ops);
}

void store_report_packed(struct store *s, store_moved packed, void *arg)
{
    struct log_commits *c = &s->commits;
    if (c->reported_lsn == s->journal.lsn) {
        return;
    }
    c->reported_lsn = s->journal.lsn;
    for (size_t i = c->written_n; i < c->touched_n; i++) {
        if (c->touched[i].mark.offset >= 0 && !c->touched[i].plog->deleted) {
            packed(arg, c->touched[i].plog);
        }
    }
}

void log_commit_written(struct store *s, int64_t now_ms)
{
    struct log_commits *c = &s->commits;
    if (c->covered_lsn == c->written_lsn) {
        c->due_ms = now_ms + LOG_DEFERRED_SYNC_MS;
    }
    /* A sync that was wanted for an earlier group must not wait for the groups that follow. */
    if (c->covered_lsn < c->wanted_lsn) {
        c->due_ms = now_ms;
    }
    c->written_lsn = s->journal.lsn;
    if (c->write_syncs) {
        s->journal.synced_lsn = c->covered_lsn = c->written_lsn;
        s->stats.journal_syncs++;
    }
}

void log_commit_synced(struct store *s, uint32_t sync, int64_t now_ms)
{
    struct log_commits *c = &s->commits;
    ASSERT(sync < DISK_JOURNAL_SYNCS_N && c->syncs_n > 0 && !c->sync[sync].is_done);
    c->sync[sync].is_done = true;
    if (now_ms == c->sync[sync].began_ms) {
        c->sync_ns = 0; /* overlapping syncs are not measured, but this one was fast */
    }
    /* A later sync counts only when the earlier ones have succeeded too. */
    while (c->syncs_n && c->sync[c->sync_first].is_done) {
        s->journal.synced_lsn = c->sync[c->sync_first].lsn;
        c->sync_first = (c->sync_first + 1) % DISK_JOURNAL_SYNCS_N;
        c->syncs_n--;
    }
    if (c->syncs_n == 0) {
        c->sync_first = 0; /* light load needs only one thread */
    }
}

void log_commit_cut(struct store *s, struct plog *p, int64_t from, const struct log_mark *to)
{
    struct log_commits *c = &s->commits;
    if (p->durable_offset >= from) {
        p->durable_offset = to->offset;
    }
    /* A sync that is still to come must not make the removed offsets stable. */
    for (size_t i = 0; p->touched_lsn > s->journal.synced_lsn && i < c->touched_n; i++) {
        if (c->touched[i].plog == p && c->touched[i].mark.offset >= from) {
            c->touched[i].mark = *to;
        }
    }
}

void store_sync_soon(struct store *s)
{
    s->commits.syncs_everything = true;
    log_commit_want_sync(s);
}

bool store_has_deferred(const struct store *s)
{
    return s->journal.synced_lsn < s->commits.deferred_lsn;
}

int64_t plog_durable_offset(const struct plog *p)
{
    /* durable_offset is maintained only while the replica has an unsynced group. */
    if (p->touched_lsn <= p->store->journal.synced_lsn) {
        return p->stable.offset;
    }
    return min_i64(p->stable.offset, p->durable_offset);
}
