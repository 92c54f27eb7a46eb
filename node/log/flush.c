/* Packing: what waits becomes one journal group and, beside it, writes to the segments. */
#include "log/internal.h"
#include "log/tail_internal.h"

#include "base/codec.h"
#include "base/mem.h"

/* What the next group will hold. */
struct pack {
    size_t n;       /* entries looked at: those that wait for a run stay */
    size_t records; /* of them */
    size_t header_bytes, copied_bytes, body_bytes;
    size_t copy_max; /* batches up to this size are copied into the group's buffer */
    size_t bigs;     /* the others */
};

static size_t entry_header_bytes(const struct log_entry *e)
{
    switch (e->kind) {
    case LOG_NONE:
        return 0;
    case LOG_BATCH:
    case LOG_STORED:
    case LOG_TRUNCATE:
        return LOG_RECORD_BATCH_BYTES;
    default:
        return LOG_RECORD_SMALL_BYTES + e->bytes.n;
    }
}

static uint64_t pack_total(const struct pack *k)
{
    return (k->header_bytes + k->body_bytes + LOG_ALIGN - 1) / LOG_ALIGN * LOG_ALIGN;
}

/* The files of a deleted replica are removed when its group is synced; one of the same name that is
 * created right after must come in a later group, or its files would go with them. */
static bool follows_deletion(struct store *s, size_t at)
{
    const struct plog_id *id = &log_entry_at(s, at)->plog->id;
    for (size_t i = 0; i < at; i++) {
        const struct log_entry *e = log_entry_at(s, i);
        if (e->kind == LOG_DELETE && memcmp(&e->plog->id, id, sizeof *id) == 0) {
            return true;
        }
    }
    return false;
}

static void measure(struct store *s, struct pack *k, uint64_t limit, size_t copy_max)
{
    *k = (struct pack){.header_bytes = LOG_GROUP_HEADER_BYTES, .copy_max = copy_max};
    bool deletes = false;
    for (size_t i = 0; i < s->entries_n; i++) {
        const struct log_entry *e = log_entry_at(s, i);
        if (e->kind == LOG_CREATE && deletes && follows_deletion(s, i)) {
            break;
        }
        deletes |= e->kind == LOG_DELETE;
        if (log_entry_is_held(e)) {
            k->n++;
            continue;
        }
        size_t h = entry_header_bytes(e), b = e->kind == LOG_BATCH ? e->bytes.n : 0;
        bool big = b > copy_max;
        if (k->header_bytes + h + k->body_bytes + b > limit ||
            (big && k->bigs == LOG_GROUP_RECORDS_MAX / 2)) {
            break;
        }
        k->header_bytes += h;
        k->body_bytes += b;
        k->copied_bytes += big ? 0 : b;
        k->bigs += big;
        k->records += e->kind != LOG_NONE;
        k->n++;
    }
}

static const struct log_entry *first_free(struct store *s)
{
    for (size_t i = 0; s->held_n < s->entries_n && i < s->entries_n; i++) {
        const struct log_entry *e = log_entry_at(s, i);
        if (e->kind != LOG_NONE && !log_entry_is_held(e)) {
            return e;
        }
    }
    return NULL;
}

/* All that waits, for a snapshot; more copying keeps the number of parts in bounds. */
static bool measure_all(struct store *s, struct pack *k)
{
    for (size_t copy_max = LOG_COPY_MAX_BYTES; copy_max <= 1u << 20; copy_max *= 8) {
        measure(s, k, UINT32_MAX, copy_max);
        if (k->n == s->entries_n) {
            return true;
        }
    }
    return false;
}

/* Decides what the next group holds and where it goes. False: nothing, or it must wait. */
static bool plan(struct store *s, int64_t now_ms, struct pack *k, int *slot, bool *snapshot)
{
    const struct log_entry *first = first_free(s);
    uint64_t limit = first ? log_pace_group_bytes(s, now_ms) : 0;
    if (!limit) {
        return false;
    }
    if (*snapshot) {
        *snapshot = measure_all(s, k);
    }
    if (!*snapshot) {
        /* One entry larger than the limit still goes, alone. */
        measure(s, k, limit, LOG_COPY_MAX_BYTES);
        if (!k->records) {
            limit = LOG_GROUP_HEADER_BYTES + LOG_RECORD_BATCH_BYTES + first->bytes.n;
            measure(s, k, limit, LOG_COPY_MAX_BYTES);
        }
    }
    bool last;
    *slot = log_journal_place(s, pack_total(k), &last);
    if (*slot == s->journal.current && *slot >= 0) {
        return true;
    }
    if (*slot >= 0 && !log_commit_may_begin_file(s)) {
        return false;
    }
    bool may_snapshot = s->checkpoint.step == CHECKPOINT_NONE && !s->rows_failed;
    if (*slot >= 0 && last && !*snapshot) {
        s->runs_pause = may_snapshot;
        may_snapshot = may_snapshot && !s->runs_n;
        struct pack all;
        *snapshot = may_snapshot && measure_all(s, &all);
        if (*snapshot) {
            *k = all;
            *slot = log_journal_place(s, pack_total(k), &last);
        } else if (!may_snapshot) {
            *slot = -1; /* one is under way: it will free files */
        }
    }
    if (*slot < 0) {
        /* No file for it: what still fits into the current one need not wait. */
        *snapshot = false;
        measure(s, k, log_journal_left(s), LOG_COPY_MAX_BYTES);
        *slot = s->journal.current;
    }
    return k->records > 0 && *slot >= 0;
}

/* ---- rows ---- */

static struct log_row *file_row(struct store *s, struct plog *p, enum log_row_kind kind,
                                const struct log_segment *g /* NULL: the folder */,
                                uint32_t position)
{
    struct log_row *r = log_row_new(s, kind);
    r->plog = p;
    r->segment = g ? g->base : 0;
    r->generation = g ? g->generation : 0;
    r->position = position;
    log_file_row_link(s, r);
    return r;
}

/* Space for what comes is taken ahead, so that a full disk shows before a batch is admitted. */
static void reserve(struct store *s, struct plog *p, struct log_segment *g, uint32_t end)
{
    if (end < LOG_ALLOCATE_FROM_BYTES || end + LOG_ALLOCATE_CHUNK_BYTES / 2 <= g->allocated) {
        return;
    }
    uint64_t most = log_segment_most_bytes(p);
    uint64_t target = (uint64_t)end + LOG_ALLOCATE_CHUNK_BYTES;
    target = target < most ? target : most;
    if (target <= g->allocated || target <= end) {
        return;
    }
    g->allocated = (uint32_t)target;
    file_row(s, p, ROW_ALLOCATE, g, g->allocated);
}

static struct log_row *row_for(struct store *s, const struct log_entry *e)
{
    struct plog *p = e->plog;
    struct log_row *r = p->row_pack;
    if (r && r->segment == e->segment && r->generation == e->generation &&
        r->position + r->bytes == e->position) {
        return r;
    }
    if (!p->dir_made) {
        p->dir_made = true;
        s->topics_dirty = true;
        file_row(s, p, ROW_MAKE_DIR, NULL, 0);
    }
    struct log_segment *g = log_segment_find(p, e->segment, e->generation);
    ASSERT(g);
    g->dirty = p->dirty = true;
    g->new_file |= e->position == 0;
    g->began = e->position ? g->began : s->snapshot;
    reserve(s, p, g, e->position + (uint32_t)e->bytes.n);
    return p->row_pack = file_row(s, p, ROW_WRITE, g, e->position);
}

/* ---- the group ---- */

/* journal.lsn is already the end of the group. */
static struct log_touched *touch(struct store *s, struct plog *p)
{
    return log_commit_touch(s, p, s->journal.lsn);
}

/* A record that removes something takes effect with its group's sync, through the `packed` fields
 * of its replica. These describe one group, so the next group waits for that sync. */
static void note_urgency(struct store *s, const struct log_entry *e)
{
    switch (e->kind) {
    case LOG_WATERMARK:
    case LOG_NOTE:
        return;
    case LOG_BATCH:
    case LOG_STORED:
        if (e->generation > e->plog->generation_packed) {
            s->commits.barrier_lsn = s->journal.lsn;
        } else if (!e->in_transaction) {
            return;
        }
        break;
    case LOG_EPOCH:
        touch(s, e->plog)->epoch = e->epoch;
        break;
    case LOG_CREATE:
        break;
    default:
        s->commits.barrier_lsn = s->journal.lsn;
    }
    e->plog->strict_lsn = s->journal.lsn;
}

static struct log_record entry_record(const struct log_entry *e)
{
    struct log_record r = {.kind = e->kind,
                           .plog_no = e->plog->no,
                           .value = e->value,
                           .base_offset = e->base_offset,
                           .segment = e->segment,
                           .generation = e->generation,
                           .position = e->position,
                           .records_n = e->records_n,
                           .epoch = e->epoch,
                           .max_timestamp = e->max_timestamp,
                           .max_offset = e->max_offset,
                           .next_generation = e->next_generation,
                           .held = e->held};
    if (e->kind == LOG_BATCH) {
        r.size_bytes = (uint32_t)e->bytes.n;
        r.crc = be32_get(e->bytes.p + 17);
    } else if (e->kind == LOG_STORED) {
        r.size_bytes = e->size_bytes;
        r.crc = e->crc;
    } else {
        r.inline_bytes = e->bytes;
    }
    return r;
}

static struct log_mark entry_end(const struct log_entry *e)
{
    uint32_t n = e->kind == LOG_STORED ? e->size_bytes : (uint32_t)e->bytes.n;
    return (struct log_mark){e->base_offset + e->records_n, e->segment, e->position + n};
}

void log_pack_segment(struct store *s, const struct log_entry *e, struct buf *b, struct slice bytes)
{
    struct log_row *r = row_for(s, e);
    log_row_part(r, b, bytes);
    r->bytes += (uint32_t)bytes.n;
    r->mark = entry_end(e);
    e->plog->waiting_weight -= log_batch_weight(s, bytes.n);
}

void log_pack_issue(struct store *s, const struct log_row *before, struct disk_ops *ops)
{
    for (struct log_row *r = before ? before->next : s->file_first; r; r = r->next) {
        r->plog->row_pack = NULL;
        log_row_issue(r, ops);
    }
}

/* The segment's side of one batch, whose bytes now are `bytes` in b. */
static void pack_batch(struct store *s, const struct log_entry *e, struct buf *b,
                       struct slice bytes)
{
    struct plog *p = e->plog;
    if (p->deleted && !e->in_run) {
        s->pending_bytes -= bytes.n; /* nobody will read it */
        p->waiting_weight -= log_batch_weight(s, bytes.n);
        return;
    }
    if (!e->in_run) {
        log_pack_segment(s, e, b, bytes);
        log_tail_note_batch(s, e, bytes);
    }
    touch(s, p)->mark = entry_end(e);
}

/* What a record without a body does besides when its group is packed. */
static void pack_small(struct store *s, struct log_entry *e)
{
    struct plog *p = e->plog;
    /* A first batch that begins below the log start begins a generation, too. */
    if ((e->kind == LOG_BATCH || e->kind == LOG_STORED) && e->generation > p->generation_packed) {
        p->generation_packed = e->generation;
    }
    switch (e->kind) {
    case LOG_STORED:
        s->stats.stored_bytes += e->size_bytes;
        touch(s, p)->mark = entry_end(e);
        break;
    case LOG_START:
        p->hole_packed |= e->serial == p->hole_serial;
        if (e->value > p->start_packed) {
            p->start_packed = e->value;
        }
        break;
    case LOG_DELETE:
        p->delete_packed = true;
        break;
    case LOG_TRUNCATE:
        if (e->segment >= 0) {
            p->generation_packed = e->next_generation;
        }
        break;
    case LOG_RESET:
        p->generation_packed = e->generation;
        p->start_packed = e->value;
        p->reset_packed = true;
        touch(s, p)->mark = (struct log_mark){e->value, p->segment[0].base, 0};
        break;
    case LOG_WATERMARK:
        e->value = p->watermark_saved = p->watermark;
        e->held = p->held_saved = p->held;
        p->watermark_waits = false;
        break;
    case LOG_CLEANED:
        p->replaced_packed += (uint32_t)e->value;
        break;
    default:
        break;
    }
}

static void pack_entries(struct store *s, const struct pack *k, struct buf *g, struct disk_op *op)
{
    uint8_t *head = g->data + LOG_GROUP_HEADER_BYTES;
    uint8_t *body = g->data + k->header_bytes;
    uint8_t *run = g->data; /* of bytes in g that are not yet a part */
    for (size_t i = 0; i < k->n; i++) {
        struct log_entry *e = log_entry_at(s, i);
        if (log_entry_is_held(e)) {
            continue;
        }
        if (e->kind == LOG_NONE) {
            log_entry_release(s, e);
            continue;
        }
        touch(s, e->plog);
        note_urgency(s, e);
        pack_small(s, e);
        struct log_record r = entry_record(e);
        head += log_record_put(head, &r);
        if (e->kind == LOG_BATCH && e->bytes.n <= k->copy_max) {
            memcpy(body, e->bytes.p, e->bytes.n);
            pack_batch(s, e, g, slice_of(body, e->bytes.n));
            body += e->bytes.n;
        } else if (e->kind == LOG_BATCH) {
            if (body > run) {
                disk_op_add_part(op, g, slice_of(run, (size_t)(body - run)));
            }
            run = body;
            disk_op_add_part(op, e->buf, e->bytes);
            pack_batch(s, e, e->buf, e->bytes);
        }
        log_entry_release(s, e);
    }
    log_entries_close(s, k->n);
    if (body > run) {
        disk_op_add_part(op, g, slice_of(run, (size_t)(body - run)));
    }
    ASSERT(head == g->data + k->header_bytes && body == g->data + g->n);
}

static void pack_file_header(struct store *s, struct disk_op *op)
{
    struct log_journal *j = &s->journal;
    const struct log_slot *t = &j->slot[j->current];
    struct log_file_header h = {.store_id = j->store_id,
                                .seq = t->seq,
                                .start_lsn = t->start_lsn,
                                .salt = j->salt,
                                .capacity = t->capacity,
                                .version = t->stored ? LOG_FORMAT_STORED : 0};
    h.version = t->cleaned ? LOG_FORMAT_CLEANED : h.version;
    struct buf *b = buf_new(LOG_FILE_HEADER_BYTES);
    log_file_header_put(b->data, &h);
    b->n = LOG_FILE_HEADER_BYTES;
    disk_op_add_part(op, b, buf_bytes(b));
    disk_op_add_part(op, NULL, slice_of(log_zeros, LOG_ALIGN - LOG_FILE_HEADER_BYTES));
    op->offset = 0;
    buf_unref(b);
}

static void pack_group(struct store *s, const struct pack *k, int slot, int64_t now_ms,
                       struct disk_ops *ops)
{
    struct log_journal *j = &s->journal;
    char path[DISK_PATH_MAX];
    log_path_journal(slot, path);
    /* Built apart: adding the segments' operations would move it. */
    struct disk_ops one = {0};
    struct disk_op *op = disk_ops_add(&one, DISK_JOURNAL, DISK_WRITE_SYNC, path);
    bool begins = slot != j->current;
    if (begins) {
        log_journal_begin_file(s, slot);
        pack_file_header(s, op);
    } else {
        op->offset = j->position;
    }
    struct buf *g = buf_new(k->header_bytes + k->copied_bytes);
    g->n = k->header_bytes + k->copied_bytes;
    uint64_t total = pack_total(k), start_lsn = j->lsn;
    j->lsn += total;
    if (begins) { /* recovery finds the later groups of a file through its header */
        s->commits.barrier_lsn = j->lsn;
    }
    struct log_row *before = s->file_last;
    pack_entries(s, k, g, op);
    struct log_group_header h = {.salt = j->salt,
                                 .lsn = start_lsn,
                                 .synced_lsn = j->synced_lsn,
                                 .header_bytes = (uint32_t)k->header_bytes,
                                 .group_bytes = (uint32_t)(k->header_bytes + k->body_bytes),
                                 .records_n = (uint32_t)k->records,
                                 .time_ms = log_time_ms(s, now_ms)};
    log_group_header_put(g->data, &h);
    if (total > h.group_bytes) {
        disk_op_add_part(op, NULL, slice_of(log_zeros, (size_t)(total - h.group_bytes)));
    }
    buf_unref(g);
    op->id = log_row_new(s, ROW_JOURNAL)->id;
    op->kind = log_commit_packed(s, start_lsn);
    log_commit_issue(s, *op, now_ms, ops);
    mem_free(one.op);

    j->position += total;
    j->slot[slot].end_lsn = j->lsn;
    if (j->position > j->slot[slot].used_bytes) {
        j->slot[slot].used_bytes = j->position;
    }
    s->stats.groups++;
    s->stats.group_bytes += total;
    log_pack_issue(s, before, ops);
}

/* An earlier file is free only when a later one is on disk. Returns true if a group was packed. */
static bool pack_empty_group(struct store *s, int64_t now_ms, struct disk_ops *ops)
{
    struct pack k = {.header_bytes = LOG_GROUP_HEADER_BYTES};
    bool last;
    int slot = s->runs_n ? -1 : log_journal_place(s, pack_total(&k), &last);
    if (slot < 0 || !log_commit_may_begin_file(s)) {
        return false;
    }
    pack_group(s, &k, slot, now_ms, ops);
    return true;
}

void store_flush(struct store *s, int64_t now_ms, struct disk_ops *ops)
{
    if (s->failed) {
        return;
    }
    while (s->entries_n && log_entry_at(s, 0)->kind == LOG_NONE) {
        log_entry_drop(s, log_entry_at(s, 0)); /* what took it back stands behind it */
    }
    log_wipe_step(s);
    log_runs_begin(s, now_ms, ops);
    log_commit_start_sync(s, now_ms, ops);
    if (log_commit_may_pack(s, now_ms)) {
        bool snapshot = log_checkpoint_due(s, now_ms);
        if (!s->entries_n) {
            if ((s->wipe.leaves_file && pack_empty_group(s, now_ms, ops)) || snapshot) {
                log_checkpoint_begin(s, s->journal.lsn);
            }
        } else {
            struct pack k;
            int slot;
            if (plan(s, now_ms, &k, &slot, &snapshot)) {
                pack_group(s, &k, slot, now_ms, ops);
                if (snapshot) {
                    log_checkpoint_begin(s, s->journal.lsn);
                }
            }
        }
    }
    log_commit_start_sync(s, now_ms, ops); /* a snapshot or a new file may have asked for one */
    log_checkpoint_step(s, now_ms, ops);
    log_journal_prepare(s, now_ms, ops);
}
