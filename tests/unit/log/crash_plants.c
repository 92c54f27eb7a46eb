/* Bugs in what is written once and in the journal's syncs, for test_crash.c to find. The linker
 * wraps the functions; LOG_PLANT names the bug. */
#include "log/internal.h"

#include <stdlib.h>

static bool planted(const char *name)
{
    const char *asked = getenv("LOG_PLANT");
    return asked && !strcmp(asked, name);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
#define WRAPPED(name) __typeof__(name) __real_##name, __wrap_##name
WRAPPED(log_runs_begin);
WRAPPED(log_run_written);
WRAPPED(log_run_synced);
WRAPPED(log_run_failed);
WRAPPED(log_checkpoint_due);
WRAPPED(log_checkpoint_begin);
WRAPPED(log_commit_packed);
WRAPPED(log_commit_written);
WRAPPED(log_commit_issue);
WRAPPED(plog_read_unwritten);

/* A run goes to a file whose name no checkpoint covers; or past the page cache while another
 * write to it is under way. */
void __wrap_log_runs_begin(struct store *s, int64_t now_ms, struct disk_ops *ops)
{
    uint64_t kept = s->snapshot_kept;
    if (planted("name")) {
        s->snapshot_kept = UINT64_MAX;
    }
    size_t first = ops->n;
    __real_log_runs_begin(s, now_ms, ops);
    for (size_t i = first; planted("company") && i < ops->n; i++) {
        ops->op[i].unread = ops->op[i].queue >= DISK_DATA;
    }
    s->snapshot_kept = kept;
}

/* Its bytes are not synced; or the journal refers to them while their sync is under way. */
void __wrap_log_run_written(struct store *s, const struct log_row *r, struct disk_ops *ops)
{
    __real_log_run_written(s, r, ops);
    if (planted("unsynced")) {
        ops->op[ops->n - 1].kind = DISK_WRITE; /* of nothing */
    }
    if (planted("early")) {
        __real_log_run_synced(s, &(struct log_row){.position = r->plog->no}, 0);
    }
}

/* A sync that has failed counts. */
void __wrap_log_run_synced(struct store *s, const struct log_row *r, int status)
{
    if (!planted("early")) {
        __real_log_run_synced(s, r, planted("failed_sync") ? 0 : status);
    }
}

/* A write that has failed counts. */
void __wrap_log_run_failed(struct store *s, struct plog *p)
{
    if (planted("failed_write")) {
        __real_log_run_synced(s, &(struct log_row){.position = p->no}, 0);
    } else {
        __real_log_run_failed(s, p);
    }
}

/* A snapshot is taken while a run is under way. */
bool __wrap_log_checkpoint_due(const struct store *s, int64_t now_ms)
{
    return planted("snapshot") ? log_checkpoint_wanted(s, now_ms)
                               : __real_log_checkpoint_due(s, now_ms);
}

void __wrap_log_checkpoint_begin(struct store *s, uint64_t lsn)
{
    size_t runs_n = s->runs_n;
    if (planted("snapshot")) {
        s->runs_n = 0;
    }
    __real_log_checkpoint_begin(s, lsn);
    s->runs_n = runs_n;
}

/* A log defers its syncs because another does; or a deferred batch counts before it is written. */
enum disk_op_kind __wrap_log_commit_packed(struct store *s, uint64_t start_lsn)
{
    enum disk_op_kind kind = __real_log_commit_packed(s, start_lsn);
    for (size_t i = s->commits.written_n; i < s->commits.touched_n; i++) {
        struct log_touched *t = &s->commits.touched[i];
        t->is_deferred |= planted("deferred") && store_has_deferred(s) &&
                          t->plog->strict_lsn <= s->journal.synced_lsn;
        if (planted("unwritten") && t->is_deferred && t->mark.offset > t->plog->synced.offset) {
            t->plog->synced = t->mark;
        }
    }
    return kind;
}

/* A sync that began before a group was written counts for it. */
void __wrap_log_commit_written(struct store *s, int64_t now_ms)
{
    struct log_commits *c = &s->commits;
    __real_log_commit_written(s, now_ms);
    if (planted("overlap") && c->syncs_n) {
        uint32_t last = (c->sync_first + c->syncs_n - 1) % DISK_JOURNAL_SYNCS_N;
        c->sync[last].lsn = c->covered_lsn = c->written_lsn;
    }
}

/* A sync is executed before the write that it was issued with. */
void __wrap_log_commit_issue(struct store *s, struct disk_op write, int64_t now_ms,
                             struct disk_ops *ops)
{
    size_t first = ops->n;
    __real_log_commit_issue(s, write, now_ms, ops);
    if (planted("sync_first") && ops->n == first + 2) {
        struct disk_op *op = &ops->op[first], sync = op[1];
        op[1] = op[0];
        op[0] = sync;
        op[0].id = op[1].id;
        op[1].id = sync.id;
    }
}

/* A follower gets a write in progress although a truncation has removed some of its batches. */
struct buf *__wrap_plog_read_unwritten(struct plog *p, int64_t offset, uint64_t max_bytes,
                                       struct plog_range *out)
{
    struct log_segment *g = &p->segment[log_segment_at(p, offset)];
    uint32_t size = g->size;
    g->size = planted("cut_write") ? UINT32_MAX : size;
    struct buf *b = __real_plog_read_unwritten(p, offset, max_bytes, out);
    g->size = size;
    return b;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
