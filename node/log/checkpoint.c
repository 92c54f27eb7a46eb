/* A checkpoint: the state of all plogs at one place in the journal, their segments synced up to it,
 * then written as a file; the journal below may be taken again. Two files take turns. */
#include "log/internal.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"

#include <errno.h>

/* ---- the image ---- */

enum { PLOG_FIXED_BYTES = 80, SEGMENT_BYTES = 40, EPOCH_BYTES = 12 };
enum { PLOG_FIXED_BYTES_1 = 64, SEGMENT_BYTES_1 = 36 }; /* of version 1: prefixes of these */

static size_t plog_bytes(const struct plog *p)
{
    return PLOG_FIXED_BYTES + p->segments_n * SEGMENT_BYTES + p->epochs_n * EPOCH_BYTES +
           (p->note ? p->note->n : 0);
}

static uint8_t *plog_put(uint8_t *at, const struct plog *p)
{
    memcpy(at, p->id.topic, 16);
    be32_put(at + 16, (uint32_t)p->id.partition);
    be32_put(at + 20, p->no);
    be64_put(at + 24, (uint64_t)p->start_wanted);
    be64_put(at + 32, (uint64_t)p->end.offset);
    be64_put(at + 40, (uint64_t)p->note_offset);
    be32_put(at + 48, p->segments_n);
    be32_put(at + 52, p->epochs_n);
    be32_put(at + 56, p->note ? (uint32_t)p->note->n : 0);
    be32_put(at + 60, p->dir_made);
    be64_put(at + 64, (uint64_t)p->watermark);
    be32_put(at + 72, p->generation);
    be32_put(at + 76, 0);
    at += PLOG_FIXED_BYTES;
    for (uint32_t i = 0; i < p->segments_n; i++, at += SEGMENT_BYTES) {
        const struct log_segment *g = &p->segment[i];
        be64_put(at, (uint64_t)g->base);
        be32_put(at + 8, g->size);
        be64_put(at + 12, (uint64_t)g->created_ms);
        be64_put(at + 20, (uint64_t)g->max_timestamp);
        be64_put(at + 28, (uint64_t)g->max_offset);
        be32_put(at + 36, g->generation);
    }
    for (uint32_t i = 0; i < p->epochs_n; i++, at += EPOCH_BYTES) {
        be32_put(at, (uint32_t)p->epoch[i].epoch);
        be64_put(at + 4, (uint64_t)p->epoch[i].start_offset);
    }
    if (p->note) {
        memcpy(at, p->note->data, p->note->n);
        at += p->note->n;
    }
    return at;
}

struct buf *log_checkpoint_encode(const struct store *s, uint64_t seq, uint64_t replay_lsn)
{
    struct log_checkpoint_header h = {.store_id = s->journal.store_id,
                                      .seq = seq,
                                      .replay_lsn = replay_lsn,
                                      .synced_lsn = replay_lsn,
                                      .next_no = s->next_no,
                                      .total_bytes = LOG_CHECKPOINT_HEADER_BYTES};
    for (const struct plog *p = s->first; p; p = p->next) {
        h.total_bytes += plog_bytes(p);
        h.plogs_n++;
    }
    h.total_bytes += log_supplement_bytes(s);
    struct buf *b = buf_new(h.total_bytes);
    uint8_t *at = b->data + LOG_CHECKPOINT_HEADER_BYTES;
    for (const struct plog *p = s->first; p; p = p->next) {
        at = plog_put(at, p);
    }
    at = log_supplement_put(at, s);
    b->n = (size_t)(at - b->data);
    ASSERT(b->n == h.total_bytes);
    log_checkpoint_header_put(b->data, &h);
    return b;
}

/* Do the decoded books hang together? Behind a valid checksum only another version gets this wrong,
 * but nothing that is read may reach an assertion. */
static bool segment_sane(const struct plog *p, const struct log_segment *g)
{
    bool last = g == log_active(p);
    if (g->base < 0 || g->size > LOG_SEGMENT_MAX_BYTES || g->max_timestamp < -1 ||
        (g->generation > p->generation && (last || g->generation <= LOG_GENERATION_CLEANED))) {
        return false;
    }
    if (!g->size) {
        return last && g->base == p->end.offset && g->max_offset == -1;
    }
    return g->base < (last ? p->end.offset : g[1].base) && g->max_offset >= g->base &&
           g->max_offset < p->end.offset;
}

static bool plog_sane(const struct plog *p)
{
    for (uint32_t i = 0; i < p->segments_n; i++) {
        if (!segment_sane(p, &p->segment[i])) {
            return false;
        }
    }
    const struct log_epoch *e = p->epoch;
    return p->start >= p->segment[0].base && p->start <= p->end.offset && p->note_offset >= -1 &&
           p->note_offset <= p->end.offset && p->watermark <= p->end.offset &&
           (p->watermark == -1 || p->watermark >= p->start) &&
           (!p->epochs_n ||
            (e[0].start_offset >= 0 && e[p->epochs_n - 1].start_offset <= p->end.offset));
}

static const uint8_t *plog_get_lists(struct plog *p, const uint8_t *at, uint32_t version,
                                     size_t segments_n, size_t epochs_n, size_t note_n)
{
    size_t size = version == 1 ? SEGMENT_BYTES_1 : SEGMENT_BYTES;
    for (size_t i = 0; i < segments_n; i++, at += size) {
        struct log_segment *g = log_segment_add(p, (int64_t)be64_get(at));
        g->size = be32_get(at + 8);
        g->created_ms = (int64_t)be64_get(at + 12);
        g->max_timestamp = (int64_t)be64_get(at + 20);
        g->max_offset = (int64_t)be64_get(at + 28);
        g->generation = version == 1 ? 0 : be32_get(at + 36);
    }
    for (size_t i = 0; i < epochs_n; i++, at += EPOCH_BYTES) {
        log_epoch_add(p, (int32_t)be32_get(at), (int64_t)be64_get(at + 4));
    }
    if (p->note_offset >= 0) {
        p->note = buf_from(at, note_n);
    }
    return at + note_n;
}

static const uint8_t *plog_get(struct store *s, uint32_t version, const uint8_t *at,
                               const uint8_t *end)
{
    size_t fixed = version == 1 ? PLOG_FIXED_BYTES_1 : PLOG_FIXED_BYTES;
    size_t segment = version == 1 ? SEGMENT_BYTES_1 : SEGMENT_BYTES;
    if ((size_t)(end - at) < fixed) {
        return NULL;
    }
    struct plog_id id;
    memcpy(id.topic, at, 16);
    id.partition = (int32_t)be32_get(at + 16);
    uint32_t no = be32_get(at + 20);
    size_t segments_n = be32_get(at + 48), epochs_n = be32_get(at + 52), note_n = be32_get(at + 56);
    size_t n = fixed + segments_n * segment + epochs_n * EPOCH_BYTES + note_n;
    if (segments_n == 0 || segments_n > LOG_SEGMENTS_MAX || epochs_n > LOG_EPOCHS_MAX ||
        note_n > LOG_NOTE_MAX_BYTES || n > (size_t)(end - at) || store_find(s, &id) ||
        log_plog_by_no(s, no)) {
        return NULL;
    }
    struct plog *p = log_plog_new(s, &id, no);
    p->start = p->start_wanted = p->start_packed = (int64_t)be64_get(at + 24);
    p->end.offset = (int64_t)be64_get(at + 32);
    p->note_offset = (int64_t)be64_get(at + 40);
    p->dir_made = be32_get(at + 60) != 0;
    if (version > 1) {
        p->watermark = p->watermark_saved = (int64_t)be64_get(at + 64);
        p->generation = p->generation_packed = p->generation_durable = be32_get(at + 72);
    }
    at = plog_get_lists(p, at + fixed, version, segments_n, epochs_n, note_n);
    if (!plog_sane(p)) {
        log_plog_free(p);
        return NULL;
    }
    p->end.segment = log_active(p)->base;
    p->end.position = log_active(p)->size;
    log_plog_link(s, p);
    return at;
}

int log_checkpoint_decode(struct store *s, struct slice file, const struct log_checkpoint_header *h,
                          struct err *err)
{
    const uint8_t *at = file.p + LOG_CHECKPOINT_HEADER_BYTES;
    for (uint32_t i = 0; i < h->plogs_n; i++) {
        at = plog_get(s, h->version, at, file.p + h->total_bytes);
        if (!at) {
            return err_set(err, ERR_CORRUPT,
                           "the checkpoint in journal/ has a valid checksum but impossible "
                           "contents: it was written by another version of Writ, start that one");
        }
    }
    s->next_no = h->next_no;
    log_supplement_get(s, slice_of(at, (size_t)(file.p + h->total_bytes - at)));
    for (struct plog *p = s->first; p; p = p->next) {
        log_plog_trim(s, p, NULL, NULL);
    }
    return 0;
}

/* ---- its course ---- */

bool log_checkpoint_due(const struct store *s, int64_t now_ms)
{
    return !s->runs_n && log_checkpoint_wanted(s, now_ms);
}

bool log_checkpoint_wanted(const struct store *s, int64_t now_ms)
{
    const struct log_checkpoint *c = &s->checkpoint;
    uint64_t used = log_journal_used(s);
    if (c->step != CHECKPOINT_NONE || s->rows_failed || s->failed) {
        return false;
    }
    return used > s->config.journal_total_bytes / 4 || (used && s->inherited) ||
           s->wipe.wants_checkpoint || s->wipe.is_unsaved ||
           (s->names_wanted && used > s->config.journal_total_bytes / LOG_NAMES_PART) ||
           (used && !s->entries_n && now_ms - s->last_append_ms >= LOG_IDLE_CHECKPOINT_MS);
}

static void item_add(struct log_checkpoint *c, struct log_sync_item item)
{
    MEM_ROOM(c->item, c->items_n, c->items_cap, 16);
    c->item[c->items_n++] = item;
}

static void items_of(struct log_checkpoint *c, struct plog *p)
{
    bool dir = false;
    for (uint32_t i = 0; i < p->segments_n; i++) {
        struct log_segment *g = &p->segment[i];
        if (g->dirty) {
            item_add(c,
                     (struct log_sync_item){.kind = g == log_active(p) ? ITEM_SEGMENT : ITEM_ROLLED,
                                            .plog_no = p->no,
                                            .segment = g->base,
                                            .generation = g->generation,
                                            .from = g->snapshot_size,
                                            .size = g->size});
            g->snapshot_size = g->size;
        }
        dir |= g->new_file;
        g->dirty = g->new_file = false;
    }
    if (dir) {
        item_add(c, (struct log_sync_item){.kind = ITEM_DIR, .plog_no = p->no});
    }
    p->dirty = false;
}

void log_checkpoint_begin(struct store *s, uint64_t lsn)
{
    struct log_checkpoint *c = &s->checkpoint;
    ASSERT(!s->runs_n); /* the books speak of them, the journal does not yet */
    c->step = CHECKPOINT_WAIT;
    c->snapshot = s->snapshot++;
    s->inherited = s->names_wanted = s->runs_pause = false;
    s->wipe.wants_checkpoint = s->wipe.is_unsaved = false;
    c->lsn = lsn;
    c->budget_bytes = log_pace_budget_bytes(s);
    log_commit_want_sync(s);
    c->rows_below = s->row_serial + 1;
    c->items_n = c->items_issued = c->items_done = 0;
    c->image = log_checkpoint_encode(s, c->seq + 1, lsn);
    for (struct plog *p = s->first; p; p = p->next) {
        p->watermark_saved = p->watermark;
        p->held_saved = p->held;
        if (p->dirty) {
            items_of(c, p);
        }
    }
    if (s->topics_dirty) {
        item_add(c, (struct log_sync_item){.kind = ITEM_TOPICS});
        s->topics_dirty = false;
    }
}

/* The index beside a segment that was just synced: of a rolled one whole and for good, of an active
 * one now and then so that a restart need not scan much. Without a sync: its checksum tells. */
static void save_index(struct store *s, struct plog *p, struct log_segment *g,
                       const struct log_sync_item *item, struct disk_ops *ops)
{
    struct log_index *x;
    bool rolled = item->kind == ITEM_ROLLED;
    if (!rolled && (!g->index || g->index->n < g->index->saved_n + LOG_INDEX_SAVE_ENTRIES)) {
        return;
    }
    if (log_index_get(s, p, g, &x, NULL) == 0) {
        /* A truncation may have come between. */
        struct buf *b = log_index_encode(p, g, item->size < g->size ? item->size : g->size);
        char path[DISK_PATH_MAX];
        log_path_segment(&p->id, g->base, g->generation, ".index", path);
        struct disk_op *op = disk_ops_add(ops, DISK_BACKGROUND, DISK_WRITE, path);
        disk_op_add_part(op, b, buf_bytes(b));
        buf_unref(b);
        x->saved_n = x->n;
    }
    if (rolled && !g->dirty) {
        log_index_free(g->index);
        g->index = NULL;
    }
}

/* What was reserved or cut off beyond the snapshot's size goes. Not what was cut off since: a crash
 * may take that truncation back. */
static void shrink(struct log_segment *g, const struct log_sync_item *item, const char *path,
                   enum disk_queue queue, struct disk_ops *ops)
{
    if (g->allocated > item->size) {
        disk_ops_add(ops, queue, DISK_TRUNCATE, path)->offset = item->size;
        g->allocated = item->size > g->size ? item->size : 0;
    }
}

static struct log_segment *item_segment(const struct plog *p, const struct log_sync_item *item)
{
    return log_segment_find(p, item->segment, item->generation);
}

/* Out of the books and for good: a segment that a truncation took is still needed, as the snapshot
 * has it, until the journal has the truncation. */
static bool item_is_gone(const struct plog *p, const struct log_sync_item *item)
{
    if (item->kind == ITEM_TOPICS || (p && item->kind == ITEM_DIR)) {
        return false;
    }
    return !p || (!item_segment(p, item) && !log_gone_find(p, item->segment, item->generation));
}

static bool issue_item(struct store *s, const struct log_sync_item *item, struct disk_ops *ops)
{
    char path[DISK_PATH_MAX] = "topics";
    enum disk_op_kind kind = DISK_SYNC_DIR;
    int lane = __builtin_ctzll(~s->checkpoint.busy_queues);
    enum disk_queue queue = (enum disk_queue)(DISK_CHECKPOINT_SYNC + lane);
    if (item->kind != ITEM_TOPICS) {
        struct plog *p = log_plog_by_no(s, item->plog_no);
        struct log_segment *g = p ? item_segment(p, item) : NULL;
        if (item_is_gone(p, item)) {
            return false;
        }
        log_path_dir(&p->id, path);
        if (item->kind != ITEM_DIR) {
            log_path_segment(&p->id, item->segment, item->generation, ".log", path);
            kind = DISK_SYNC;
            if (item->kind == ITEM_ROLLED && g) {
                shrink(g, item, path, queue, ops);
            }
        }
    }
    struct log_row *r = log_row_new(s, ROW_CHECKPOINT_SYNC);
    r->position = (uint32_t)(item - s->checkpoint.item);
    r->segment = lane;
    s->checkpoint.busy_queues |= UINT64_C(1) << lane;
    struct disk_op *op = disk_ops_add(ops, queue, kind, path);
    op->id = r->id;
    op->offset = item->from;
    op->dirty_bytes = item->size > item->from ? item->size - item->from : 0;
    return true;
}

static void issue_image(struct store *s, struct disk_ops *ops)
{
    struct log_checkpoint *c = &s->checkpoint;
    log_checkpoint_set_synced(c->image->data, c->image->n, s->journal.synced_lsn);
    char path[DISK_PATH_MAX];
    log_path_checkpoint(c->seq + 1, path);
    struct disk_op *op = disk_ops_add(ops, DISK_BACKGROUND, DISK_WRITE_SYNC, path);
    op->id = log_row_new(s, ROW_CHECKPOINT_WRITE)->id;
    disk_op_add_part(op, c->image, buf_bytes(c->image));
    c->step = CHECKPOINT_WRITE;
}

void log_checkpoint_step(struct store *s, int64_t now_ms, struct disk_ops *ops)
{
    struct log_checkpoint *c = &s->checkpoint;
    if (c->step == CHECKPOINT_WAIT && s->journal.synced_lsn >= c->lsn &&
        (!s->file_first || s->file_first->serial >= c->rows_below)) {
        c->step = CHECKPOINT_SYNC;
    }
    if (c->step != CHECKPOINT_SYNC) {
        return;
    }
    uint32_t syncs_max = log_pace_syncs(s, now_ms);
    while (c->items_issued < c->items_n && c->items_issued - c->items_done < syncs_max) {
        if (!issue_item(s, &c->item[c->items_issued++], ops)) {
            c->items_done++;
        }
    }
    if (c->items_done == c->items_n && now_ms >= c->again_ms) {
        issue_image(s, ops);
    }
}

void log_checkpoint_synced(struct store *s, const struct log_row *r, int status,
                           struct disk_ops *ops)
{
    struct log_checkpoint *c = &s->checkpoint;
    const struct log_sync_item *item = &c->item[r->position];
    c->items_done++;
    c->busy_queues &= ~(UINT64_C(1) << r->segment);
    struct plog *p = item->kind == ITEM_TOPICS ? NULL : log_plog_by_no(s, item->plog_no);
    struct log_segment *g = p && item->kind != ITEM_DIR ? item_segment(p, item) : NULL;
    if (!status && g && !p->deleted) {
        save_index(s, p, g, item, ops);
    } else if (status && (status != -ENOENT || !item_is_gone(p, item))) {
        log_store_fail(s, "sync of a segment", status);
    }
}

void log_checkpoint_written(struct store *s, int status, int64_t now_ms, struct disk_ops *ops)
{
    struct log_checkpoint *c = &s->checkpoint;
    if (status == -ENOSPC || status == -EDQUOT) {
        /* What was synced for it stays synced, and the whole file is written again, so a failed
         * sync of it hides nothing. The image must not be given up: when the ring is full, only
         * this checkpoint can make room. */
        log_event(LOG_WARN, "log", "no space for a checkpoint", LOG_I("errno", -status));
        c->step = CHECKPOINT_SYNC;
        c->again_ms = now_ms + LOG_RETRY_MS;
        return;
    }
    if (status) {
        log_store_fail(s, "write or sync of a checkpoint", status);
        return;
    }
    if (c->step == CHECKPOINT_WRITE) {
        /* The first two checkpoints create their file: nothing may be recycled on the word of a
         * file that a power cut would take away. Later this costs next to nothing. */
        disk_ops_add(ops, DISK_BACKGROUND, DISK_SYNC_DIR, "journal")->id =
            log_row_new(s, ROW_CHECKPOINT_WRITE)->id;
        c->step = CHECKPOINT_DIR;
        return;
    }
    c->seq++;
    c->step = CHECKPOINT_NONE;
    s->snapshot_kept = c->snapshot;
    s->names_wanted = false; /* who still does says so again */
    s->journal.replay_lsn = c->lsn;
    log_journal_recycle(s);
    s->stats.checkpoints++;
    buf_unref(c->image);
    c->image = NULL;
}
