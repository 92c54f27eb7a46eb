/* Appends, the queue of what waits for the next group, and the table of operations under way. */
#include "log/internal.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"

struct store_config store_config_default(void)
{
    return (struct store_config){
        .journal_file_bytes = 32u << 20,
        .journal_total_bytes = 256u << 20,
        .segment_bytes = 1u << 30,
        .segment_ms = 7 * INT64_C(86400000),
        .index_interval_bytes = 4096,
        .group_max_bytes = 4u << 20,
        .stored_from_bytes = 60 << 10,
        .bypass_from_bytes = 128u << 20,
        .tail_bytes = LOG_TAIL_MAX_BYTES,
        .recheck_ms = 5000,
        .hole_least_bytes = 2u << 20,
        .seed = 1,
    };
}

const struct store_config *store_config_in_force(const struct store *s)
{
    return &s->config;
}

/* ---- plogs ---- */

struct plog *store_next(struct store *s, struct plog *it)
{
    return it ? it->next : s->first;
}

struct plog *store_create(struct store *s, const struct plog_id *id, int64_t now_ms)
{
    ASSERT(s->plogs_n < LOG_PLOGS_MAX && !store_find(s, id));
    struct plog *p = log_plog_new(s, id, s->next_no++);
    log_segment_add(p, 0);
    log_plog_link(s, p);
    struct log_entry *e = log_entry_push(s, LOG_CREATE, p);
    e->value = log_time_ms(s, now_ms);
    e->bytes = slice_of(&p->id, sizeof p->id);
    s->last_append_ms = now_ms;
    return p;
}

void store_delete(struct store *s, struct plog *p, struct disk_ops *ops)
{
    (void)ops; /* the files go when the journal has it */
    ASSERT(!p->deleted);
    log_plog_unlink(s, p);
    p->deleted = true;
    p->user = NULL;
    log_entry_push(s, LOG_DELETE, p);
}

void plog_set_note(struct store *s, struct plog *p, int64_t offset, struct slice note)
{
    ASSERT(note.n <= LOG_NOTE_MAX_BYTES && offset <= p->end.offset && !p->deleted);
    buf_unref(p->note);
    p->note = buf_from(note.p, note.n);
    p->note_offset = offset;
    struct log_entry *e = log_entry_push(s, LOG_NOTE, p);
    e->value = offset;
    e->buf = buf_ref(p->note);
    e->bytes = buf_bytes(p->note);
}

void store_set_time(struct store *s, int64_t time_ms, bool doubted)
{
    s->time_ms = time_ms;
    s->time_doubted = doubted;
}

void store_set_steady(struct store *s, int64_t now_ms)
{
    s->steady_ms = now_ms;
}

/* ---- appends ---- */

uint64_t store_room(const struct store *s)
{
    if (store_is_full(s) || s->pending_bytes >= s->pending_max_bytes) {
        return 0;
    }
    return s->pending_max_bytes - s->pending_bytes;
}

uint64_t store_room_max(const struct store *s)
{
    return s->pending_max_bytes;
}

static bool must_roll(const struct store *s, const struct plog *p, const struct log_segment *g,
                      size_t n, int64_t now_ms)
{
    if (!g->size) {
        return false;
    }
    uint64_t most = log_segment_most_bytes(p);
    int64_t age = log_segment_most_ms(p);
    if (most > LOG_SEGMENT_MAX_BYTES || !log_segment_may_add(p)) {
        most = LOG_SEGMENT_MAX_BYTES;
    }
    age = log_segment_may_add(p) ? age : INT64_MAX;
    return g->size + n > most || log_time_ms(s, now_ms) - g->created_ms >= age ||
           p->end.offset - g->base > INT32_MAX;
}

/* Its largest time, by its records where the header cannot be right: a follower has batches of
 * leaders that did not look. */
static int64_t newest(struct log_segment *g, struct slice bytes, int64_t max_timestamp)
{
    struct log_batch b;
    if (!log_batch_parse(bytes.p, &b) || !log_batch_is_mistimed(&b)) {
        return max_timestamp;
    }
    max_timestamp = log_batch_newest(bytes);
    g->belied |= max_timestamp > b.max_timestamp;
    return max_timestamp;
}

/* Takes a batch that stands at p->end as it is into the books and the queue. */
static void append(struct store *s, struct plog *p, struct buf *buf, struct slice bytes,
                   int32_t records_n, int64_t max_timestamp, int32_t epoch, int64_t now_ms)
{
    struct log_segment *g = log_active(p);
    int64_t base = (int64_t)be64_get(bytes.p);
    if (p->watermark != p->watermark_saved || p->held != p->held_saved) {
        log_watermark_push(s, p);
    }
    max_timestamp = newest(g, bytes, max_timestamp);
    struct log_entry *e = log_entry_push(s, LOG_BATCH, p);
    e->buf = buf_ref(buf);
    e->bytes = bytes;
    e->base_offset = base;
    e->segment = g->base;
    e->generation = g->generation;
    e->position = g->size;
    e->records_n = records_n;
    e->epoch = epoch;
    e->max_timestamp = max_timestamp;
    e->in_transaction = log_batch_is_transactional(bytes.p);
    s->commits.has_deferred_entry |= p->settings.defers_sync && !e->in_transaction;
    log_plog_account(s, p, g, base, records_n, (uint32_t)bytes.n, max_timestamp, epoch,
                     log_time_ms(s, now_ms));
    if (log_batch_is_empty(bytes.p))
        log_empty_note(g, g->size - (uint32_t)bytes.n, g->size);
    if (log_batch_is_sparse(bytes.p))
        log_sparse_note(g, g->size);
    s->pending_bytes += bytes.n;
    log_run_waits(s, p, bytes.n);
    s->last_append_ms = now_ms;
}

int64_t store_append(struct store *s, struct plog *p, const struct store_batch *b,
                     int32_t leader_epoch, int64_t now_ms)
{
    ASSERT(!p->deleted && b->records_n > 0 && b->bytes.n >= LOG_BATCH_HEADER_BYTES);
    ASSERT(b->bytes.n <= store_room(s) && leader_epoch >= plog_last_epoch(p));
    log_times_own(s);
    if (must_roll(s, p, log_active(p), b->bytes.n, now_ms)) {
        log_roll(p);
    }
    int64_t base = p->end.offset;
    log_batch_patch(b->buf->data + (b->bytes.p - b->buf->data), base, leader_epoch);
    struct log_batch head; /* whole only now: producers leave anything in these two fields */
    ASSERT(log_batch_parse(b->bytes.p, &head) && head.size_bytes == b->bytes.n &&
           head.last_delta == b->records_n - 1);
    if (!b->is_copy) {
        log_arrival_note(s, p, &head, log_time_ms(s, now_ms));
    }
    append(s, p, b->buf, b->bytes, b->records_n, b->max_timestamp_ms, leader_epoch, now_ms);
    return base;
}

/* Is the log empty, and does this batch hold its end offset? */
static bool begins_below(const struct plog *p, const struct log_batch *b)
{
    return p->segments_n == 1 && !log_active(p)->size && b->base_offset < p->end.offset &&
           b->base_offset + b->last_delta >= p->end.offset;
}

int store_append_replica(struct store *s, struct plog *p, struct buf *buf, struct slice bytes,
                         int64_t now_ms, struct err *err)
{
    ASSERT(!p->deleted);
    struct log_batch b;
    log_times_own(s);
    if (bytes.n < LOG_BATCH_HEADER_BYTES || !log_batch_parse(bytes.p, &b) ||
        b.size_bytes != bytes.n || b.last_delta == INT32_MAX ||
        b.base_offset > INT64_MAX - INT32_MAX) {
        return err_set(err, ERR_INVALID, "not a whole record batch of magic 2");
    }
    if (b.epoch < 0 || b.epoch < plog_last_epoch(p)) {
        return err_set(err, ERR_INVALID, "a batch of leader epoch %d after one of epoch %d",
                       b.epoch, plog_last_epoch(p));
    }
    if (b.base_offset != p->end.offset && !begins_below(p, &b)) {
        return err_set(err, ERR_INVALID, "a batch at offset %lld where %lld is expected",
                       (long long)b.base_offset, (long long)p->end.offset);
    }
    if (bytes.n > store_room(s)) {
        return err_set(err, ERR_UNAVAILABLE, "no space for %zu bytes", bytes.n);
    }
    if (b.base_offset != p->end.offset) {
        log_segment_rebase(p, b.base_offset, p->generation + 1);
    } else if (must_roll(s, p, log_active(p), bytes.n, now_ms)) {
        log_roll(p);
    }
    append(s, p, buf, bytes, b.last_delta + 1, b.max_timestamp, b.epoch, now_ms);
    return 0;
}

void store_set_free_bytes(struct store *s, uint64_t free_bytes, uint64_t watermark_bytes)
{
    bool low = free_bytes < watermark_bytes;
    if (low != s->space_low) {
        log_event(low ? LOG_WARN : LOG_INFO, "log",
                  low ? "disk nearly full: appends stop" : "space has returned: appends go on",
                  LOG_I("free_bytes", free_bytes), LOG_I("watermark_bytes", watermark_bytes));
    }
    s->space_low = low;
    if (!low) {
        s->retry_ms = 0;
    }
}

bool store_was_clean(const struct store *s)
{
    return s->clean;
}

uint64_t store_id(const struct store *s)
{
    return s->journal.store_id;
}

bool store_failed(const struct store *s)
{
    return s->failed;
}

void store_stats(const struct store *s, struct store_stats *out)
{
    *out = s->stats;
    out->journal_used_bytes = log_journal_used(s);
    out->stored_from_bytes = log_run_least_bytes(s);
    out->pending_bytes = s->pending_bytes;
}

/* Memory only: a stop is a crash with manners. */
static void close_release(struct store *s, struct plog *p)
{
    p->files_removed = true;
    log_plog_release(s, p);
}

void store_close(struct store *s)
{
    if (!s) {
        return;
    }
    while (s->entries_n) {
        struct plog *p = log_entry_at(s, 0)->plog;
        log_entry_drop(s, log_entry_at(s, 0));
        close_release(s, p);
    }
    for (size_t i = 0; i < s->large_n; i++) {
        struct plog *p = s->large[i];
        p->holds--;
        close_release(s, p);
    }
    for (size_t i = 0; i < s->commits.touched_n; i++) {
        struct plog *p = s->commits.touched[i].plog;
        p->holds--;
        close_release(s, p);
    }
    for (size_t i = 0; i < s->rows_n; i++) {
        struct plog *p = s->row[i]->plog;
        if (s->row[i]->kind != ROW_FREE) {
            log_row_free(s, s->row[i]);
        }
        if (p) {
            close_release(s, p);
        }
        mem_free(s->row[i]);
    }
    for (struct plog *p = s->first, *next; p; p = next) {
        next = p->next;
        log_plog_free(p);
    }
    while (s->discarded.first) {
        discarded_forget(&s->discarded, s->discarded.first);
    }
    map_free(&s->tails);
    map_free(&s->tail_buffers);
    map_free(&s->by_id);
    map_free(&s->by_no);
    log_index_free(s->timing.index);
    buf_unref(s->checkpoint.image);
    mem_free(s->checkpoint.item);
    mem_free(s->commits.touched);
    mem_free(s->large); /* NOLINT(bugprone-multi-level-implicit-pointer-conversion) */
    mem_free(s->row);
    mem_free(s->entry);
    mem_free(s);
}
