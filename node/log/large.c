/* Large groups are written only once: a partition's pending batches are written and synced in
 * its segment, and the journal then refers to them. The write and its sync are called a *run*. A
 * partition has one run at a time, and its later entries wait for it so that the journal stays
 * in order. The batches go through the journal like small ones unless two conditions hold:
 *
 * - A checkpoint covers the segment's name. The name is then durable, and replay cannot
 * overwrite unjournalled bytes with data from an earlier replica of the same name.
 * - The journal file is marked as holding such records, so that older releases do not open it. */
#include "log/internal.h"
#include "log/tail_internal.h"

#include "base/codec.h"
#include "base/mem.h"

/* A fast sync lowers the estimate at once. A slow one may be an outlier, so it is averaged in. */
void store_set_sync_ns(struct store *s, uint64_t sync_ns)
{
    enum { MEMORY = 8 };
    if (!sync_ns) {
        return;
    }
    sync_ns = sync_ns < LOG_SYNC_DEAR_US * 1000ull ? sync_ns : LOG_SYNC_DEAR_US * 1000ull;
    s->commits.sync_ns = sync_ns;
    s->sync_ns = sync_ns < s->sync_ns ? sync_ns : s->sync_ns + (sync_ns - s->sync_ns) / MEMORY;
}

/* A run saves writing its bytes twice, but costs an extra sync. */
uint64_t log_run_least_bytes(const struct store *s)
{
    uint64_t sync_us = s->sync_ns / 1000;
    return s->config.stored_from_bytes *
           (sync_us > LOG_SYNC_CHEAP_US ? sync_us : LOG_SYNC_CHEAP_US) / LOG_SYNC_CHEAP_US;
}

void log_run_waits(struct store *s, struct plog *p, uint64_t bytes)
{
    uint64_t least = log_run_least_bytes(s);
    p->waiting_weight += log_batch_weight(s, bytes);
    if (p->large || !least || p->waiting_weight < least) {
        return;
    }
    MEM_ROOM(s->large, s->large_n, s->large_cap, 16); /* NOLINT(bugprone-sizeof-expression) */
    s->large[s->large_n++] = p;
    p->large = true;
    p->holds++;
}

/* The header's max timestamp must match the entry's, because a reference stores no other time. */
static bool may_join(const struct log_entry *e, const struct log_entry *first)
{
    struct log_batch b;
    return e->segment == first->segment && e->generation == first->generation &&
           log_batch_parse(e->bytes.p, &b) && b.max_timestamp == e->max_timestamp;
}

/* A partition's first pending batches, as many as fit in one run. */
struct run {
    size_t from; /* index in the queue */
    const struct log_entry *first, *last;
    size_t n;
    uint64_t bytes, weight;
    uint64_t memory_bytes; /* of the buffers that hold them */
};

static struct run find_run(struct store *s, const struct plog *p)
{
    struct run r = {0};
    for (size_t i = 0; i < s->entries_n && r.n < LOG_RUN_BATCHES_MAX; i++) {
        const struct log_entry *e = log_entry_at(s, i);
        if (e->plog != p || e->kind != LOG_BATCH || e->in_run) {
            continue;
        }
        if (!r.first) {
            r.first = e;
            r.from = i;
        }
        if (!may_join(e, r.first)) {
            break;
        }
        r.memory_bytes += r.last && r.last->buf == e->buf ? 0 : e->buf->cap;
        r.last = e;
        r.n++;
        r.bytes += e->bytes.n;
        r.weight += log_batch_weight(s, e->bytes.n);
    }
    return r;
}

/* Counts a run in a leaky bucket. Returns true if runs arrive too fast for the page cache. */
static bool floods(struct store *s, uint64_t bytes, int64_t now_ms)
{
    uint64_t burst = s->config.bypass_from_bytes * LOG_FLOOD_MS / 1000;
    uint64_t past_ms = (uint64_t)(now_ms - s->flood_ms);
    uint64_t gone = s->config.bypass_from_bytes * (past_ms < 1000 ? past_ms : 1000) / 1000;
    uint64_t level = (s->flood_bytes > gone ? s->flood_bytes - gone : 0) + bytes;
    s->flood_bytes = level < 2 * burst ? level : 2 * burst;
    s->flood_ms = now_ms;
    return s->flood_bytes > burst;
}

static void begin(struct store *s, struct plog *p, int64_t now_ms, struct disk_ops *ops)
{
    if (log_active(p)->began > s->snapshot_kept) { /* if it is covered, so are earlier segments */
        s->names_wanted = true;
        return;
    }
    struct run run = find_run(s, p);
    if (run.weight < log_run_least_bytes(s)) {
        return;
    }
    const struct log_segment *g = log_segment_find(p, run.first->segment, run.first->generation);
    ASSERT(g && g->began <= s->snapshot_kept);
    const struct log_row *before = s->file_last;
    enum log_run_cache cache = log_tail_choose(s, run.first, run.memory_bytes, now_ms);
    /* Only a sole write bypasses the page cache: the kernel may combine the pages of two writes,
     * and cannot drop them while they are written to. Later writes wait for the run anyway. */
    if (!floods(s, run.bytes, now_ms) || p->row_first) {
        cache = RUN_PAGE_CACHE;
    }
    p->run_from = run.first->serial;
    p->run_to = run.last->serial;
    s->runs_n++;
    for (size_t i = run.from; i < s->entries_n; i++) {
        struct log_entry *e = log_entry_at(s, i);
        if (e->plog != p) {
            continue;
        }
        s->held_n++;
        if (e->serial <= p->run_to && e->kind == LOG_BATCH) {
            log_pack_segment(s, e, e->buf, e->bytes);
            e->in_run = true;
            if (cache == RUN_TAIL) {
                log_tail_add(s, e, now_ms);
            }
        }
    }
    ASSERT(p->row_pack == p->row_last && p->row_last->bytes == run.bytes);
    p->row_last->run = true;
    p->row_last->unread = cache != RUN_PAGE_CACHE;
    log_pack_issue(s, before, ops);
}

void log_runs_begin(struct store *s, int64_t now_ms, struct disk_ops *ops)
{
    const struct log_journal *j = &s->journal;
    size_t n = 0;
    if (!s->large_n) {
        return;
    }
    uint64_t least = log_run_least_bytes(s);
    s->journal.stored = true;
    bool may = j->current >= 0 && j->slot[j->current].stored && !s->rows_failed && !s->runs_pause &&
               !log_checkpoint_wanted(s, now_ms);
    for (size_t i = 0; i < s->large_n; i++) {
        struct plog *p = s->large[i];
        if (may && s->runs_n < LOG_RUNS_MAX && !p->deleted && !p->run_from &&
            p->waiting_weight >= least) {
            begin(s, p, now_ms, ops);
        }
        if (!p->deleted && p->waiting_weight >= least) {
            s->large[n++] = p;
            continue;
        }
        p->large = false;
        p->holds--;
        log_plog_release(s, p);
    }
    s->large_n = n;
}

void log_run_written(struct store *s, const struct log_row *r, struct disk_ops *ops)
{
    char path[DISK_PATH_MAX];
    const struct plog *p = r->plog;
    log_path_segment(&p->id, r->segment, r->generation, ".log", path);
    struct log_row *sync = log_row_new(s, ROW_RUN_SYNC);
    sync->position = p->no;
    disk_ops_add(ops, log_run_queue(p), DISK_SYNC, path)->id = sync->id;
}

/* Releases the entries that waited for the run. If `stored`, its batches are journalled without
 * their bodies. */
static void end(struct store *s, struct plog *p, bool stored)
{
    uint64_t from = p->run_from, to = p->run_to;
    ASSERT(from && s->runs_n);
    p->run_from = p->run_to = 0;
    s->runs_n--;
    for (size_t i = 0; i < s->entries_n; i++) {
        struct log_entry *e = log_entry_at(s, i);
        if (e->plog != p || e->serial < from) {
            continue;
        }
        s->held_n--;
        if (stored && e->serial <= to && e->kind == LOG_BATCH) {
            e->kind = LOG_STORED;
            e->size_bytes = (uint32_t)e->bytes.n;
            e->crc = be32_get(e->bytes.p + 17);
            e->bytes = SLICE_NULL;
            buf_unref(e->buf);
            e->buf = NULL;
        }
    }
}

void log_run_synced(struct store *s, const struct log_row *r, int status)
{
    if (status) {
        log_store_fail(s, "sync of a segment", status);
        return;
    }
    struct plog *p = log_plog_by_no(s, r->position);
    ASSERT(p); /* its deletion waits for this sync */
    end(s, p, true);
}

void log_run_failed(struct store *s, struct plog *p)
{
    end(s, p, false);
}
