/* Completions. */
#include "log/internal.h"

#include "base/log.h"

#include <errno.h>

static void remove_segment(struct disk_ops *ops, const struct plog *p, int64_t base,
                           uint32_t generation)
{
    char path[DISK_PATH_MAX];
    log_path_segment(&p->id, base, generation, ".log", path);
    disk_ops_add(ops, DISK_FILES, DISK_REMOVE, path);
    log_path_segment(&p->id, base, generation, ".index", path);
    disk_ops_add(ops, DISK_FILES, DISK_REMOVE, path);
}

struct gone {
    struct plog *p;
    struct disk_ops *ops;
};

static void segment_gone(void *arg, const struct log_segment *g)
{
    const struct gone *x = arg;
    remove_segment(x->ops, x->p, g->base, g->generation);
}

void log_trim_files(struct plog *p, struct disk_ops *ops)
{
    struct gone g = {p, ops};
    log_plog_trim(p->store, p, segment_gone, &g);
}

/* The journal has the truncations up to p->generation_packed: their segments' files go. */
static void remove_cut(struct plog *p, struct disk_ops *ops)
{
    uint32_t n = 0;
    p->generation_durable = p->generation_packed;
    while (n < p->gone_n && p->gone[n].cut <= p->generation_durable) {
        remove_segment(ops, p, p->gone[n].base, p->gone[n].generation);
        n++;
    }
    p->gone_n -= n;
    if (n && p->gone_n) {
        memmove(p->gone, p->gone + n, p->gone_n * sizeof *p->gone);
    }
}

static void remove_plog(struct store *s, struct plog *p, struct disk_ops *ops)
{
    log_plog_forget(s, p);
    for (uint32_t i = 0; i < p->segments_n; i++) {
        remove_segment(ops, p, p->segment[i].base, p->segment[i].generation);
    }
    for (uint32_t i = 0; i < p->gone_n; i++) {
        remove_segment(ops, p, p->gone[i].base, p->gone[i].generation);
    }
    p->gone_n = 0;
    char path[DISK_PATH_MAX];
    log_path_dir(&p->id, path);
    disk_ops_add(ops, DISK_FILES, DISK_REMOVE, path);
    p->files_removed = true;
}

/* Applies the records whose group no other could follow (note_urgency in flush.c). Returns true if
 * an offset has moved. */
static bool apply_removals(struct plog *p, struct disk_ops *ops)
{
    if (p->generation_packed != p->generation_durable) {
        remove_cut(p, ops);
    }
    if (p->hole_packed) {
        p->hole_packed = false;
        p->hole_serial = 0;
    }
    bool m = p->reset_packed;
    if (p->reset_packed) {
        p->reset_wanted = p->reset_packed = false;
        if (p->written.offset < p->start_packed) {
            p->written = (struct log_mark){p->start_packed, p->segment[0].base, 0};
        }
    }
    if (p->start_packed > p->start) {
        p->start = p->start_packed;
        m = true;
        log_trim_files(p, ops);
    }
    return m;
}

static void touched_synced(struct store *s, const struct log_touched *t, struct disk_ops *ops,
                           store_moved moved, void *arg)
{
    struct plog *p = t->plog;
    bool removes = t->lsn == s->commits.barrier_lsn;
    p->holds--;
    if (removes) {
        log_replaced_remove(p, p->replaced_packed, ops);
    }
    if (p->deleted) {
        /* Its last write is before the removal in the files' queue. */
        if (removes && p->delete_packed && !p->files_removed) {
            remove_plog(s, p, ops);
        }
        log_plog_release(s, p);
        return;
    }
    if (t->mark.offset > p->synced.offset) {
        p->synced = t->mark;
    }
    if (t->mark.offset > p->durable_offset) {
        p->durable_offset = t->mark.offset;
    }
    bool m = removes && apply_removals(p, ops);
    if (t->epoch > 0 && t->epoch == p->unsynced_epoch) {
        p->unsynced_epoch = 0;
        m = true;
    }
    if ((log_plog_settle(p) || m) && moved) {
        moved(arg, p);
    }
}

static void touched_written(const struct log_touched *t, store_moved moved, void *arg)
{
    struct plog *p = t->plog;
    if (!t->is_deferred || p->deleted || t->mark.offset <= p->synced.offset) {
        return;
    }
    p->synced = t->mark;
    if (log_plog_settle(p) && moved) {
        moved(arg, p);
    }
}

/* Tells the replicas how far the journal has been written and synced. */
static void journal_moved(struct store *s, struct disk_ops *ops, store_moved moved, void *arg)
{
    struct log_journal *j = &s->journal;
    struct log_commits *c = &s->commits;
    if (j->synced_seq != j->slot[j->current].seq && j->synced_lsn > j->slot[j->current].start_lsn) {
        j->synced_seq = j->slot[j->current].seq;
        log_journal_recycle(s);
    }
    for (; c->written_n < c->touched_n && c->touched[c->written_n].lsn <= c->written_lsn;
         c->written_n++) {
        touched_written(&c->touched[c->written_n], moved, arg);
    }
    size_t n = 0;
    for (; n < c->touched_n && c->touched[n].lsn <= j->synced_lsn; n++) {
        touched_synced(s, &c->touched[n], ops, moved, arg);
    }
    c->touched_n -= n;
    c->written_n -= n;
    if (n && c->touched_n) {
        memmove(c->touched, c->touched + n, c->touched_n * sizeof *c->touched);
    }
}

/* Rows complete in order but for those that failed and are tried again, so a plog's written mark
 * follows the first row that is not done. */
static bool written_advance(struct store *s, struct plog *p)
{
    bool any = false;
    while (p->row_first && p->row_first->done) {
        struct log_row *r = p->row_first;
        if (r->mark.offset > p->written.offset) {
            p->written = r->mark;
            any = true;
        }
        s->pending_bytes -= r->bytes;
        p->row_first = r->plog_next;
        if (!p->row_first) {
            p->row_last = NULL;
        }
        log_row_free(s, r);
    }
    return any;
}

static void file_done(struct store *s, struct log_row *r, int status, int64_t now_ms,
                      struct disk_ops *ops, store_moved moved, void *arg)
{
    struct plog *p = r->plog;
    bool optional = r->kind == ROW_ALLOCATE && status != -ENOSPC && status != -EDQUOT;
    /* A deleted replica's bytes may be dropped only when the deletion is durable: until then a
     * crash brings it back, and a checkpoint may count on them. */
    if (status && !optional && !p->files_removed && !log_row_is_void(r)) {
        if (!s->rows_failed) {
            log_event(LOG_WARN, "log", "a segment cannot be written: appends stop",
                      LOG_I("errno", -status));
        }
        r->failed = true;
        s->rows_failed++;
        s->retry_ms = now_ms + LOG_RETRY_MS;
        if (r->run) {
            r->run = false;
            log_run_failed(s, p);
        }
        return;
    }
    if (r->kind != ROW_WRITE) {
        log_row_free(s, r);
        log_plog_release(s, p);
        return;
    }
    if (r->run) {
        log_run_written(s, r, ops);
    }
    r->done = true;
    p->holds++; /* the rows that end now may be the last that hold it */
    bool m = written_advance(s, p);
    log_plog_settle(p);
    p->holds--;
    if (p->deleted) {
        log_plog_release(s, p);
    } else if (m && moved) {
        moved(arg, p);
    }
}

void log_row_drop(struct store *s, struct log_row *r, struct disk_ops *ops, store_moved moved,
                  void *arg)
{
    ASSERT(r->plog->files_removed || log_row_is_void(r));
    file_done(s, r, 0, 0, ops, moved, arg);
}

void store_done(struct store *s, uint64_t op_id, int status, int64_t now_ms, struct disk_ops *ops,
                store_moved moved, void *arg)
{
    size_t slot = op_id & 0xffffff;
    if (!op_id || s->failed) {
        return;
    }
    ASSERT(slot < s->rows_n && s->row[slot]->id == op_id);
    struct log_row *r = s->row[slot];
    enum log_row_kind kind = r->kind;
    if (kind == ROW_WRITE || kind == ROW_MAKE_DIR || kind == ROW_ALLOCATE) {
        file_done(s, r, status, now_ms, ops, moved, arg);
        return;
    }
    bool is_journal = kind == ROW_JOURNAL || kind == ROW_JOURNAL_SYNC;
    if (is_journal && status) {
        log_store_fail(s, "write or sync of the journal", status);
    } else if (kind == ROW_JOURNAL) {
        log_commit_written(s, now_ms);
    } else if (kind == ROW_JOURNAL_SYNC) {
        log_commit_synced(s, r->position, now_ms);
    } else if (kind == ROW_CHECKPOINT_SYNC) {
        log_checkpoint_synced(s, r, status, ops);
    } else if (kind == ROW_RUN_SYNC) {
        log_run_synced(s, r, status);
    }
    log_row_free(s, r);
    if (is_journal && !status) {
        journal_moved(s, ops, moved, arg);
    } else if (kind == ROW_PREPARE) {
        log_journal_prepared(s, status, now_ms, ops);
    } else if (kind == ROW_CHECKPOINT_WRITE) {
        log_checkpoint_written(s, status, now_ms, ops);
    }
}
