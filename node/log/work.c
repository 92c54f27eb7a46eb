/* The queue of entries for the next journal group, and the table of disk operations in progress. */
#include "log/internal.h"

#include "base/log.h"
#include "base/mem.h"
#include "base/poison.h"

const uint8_t log_zeros[16384] = {0};

/* ---- pending entries ---- */

struct log_entry *log_entry_at(struct store *s, size_t i)
{
    return &s->entry[(s->entries_head + i) & (s->entries_cap - 1)];
}

struct log_entry *log_entry_push(struct store *s, enum log_record_kind kind, struct plog *p)
{
    if (s->entries_n == s->entries_cap) {
        size_t cap = s->entries_cap ? s->entries_cap * 2 : 64;
        struct log_entry *entry = mem_alloc(cap * sizeof *entry);
        for (size_t i = 0; i < s->entries_n; i++) {
            entry[i] = *log_entry_at(s, i);
        }
        mem_free(s->entry);
        s->entry = entry;
        s->entries_head = 0;
        s->entries_cap = cap;
    }
    POISON_MOVE(s->entry, s->entries_cap);
    struct log_entry *e = log_entry_at(s, s->entries_n++);
    *e = (struct log_entry){.kind = kind, .plog = p, .serial = ++s->entry_serial};
    p->holds++;
    s->held_n += p->run_from != 0;
    return e;
}

void log_entry_drop(struct store *s, struct log_entry *e)
{
    ASSERT(e == log_entry_at(s, 0));
    log_entry_release(s, e);
    log_entries_close(s, 1);
}

void log_entry_release(struct store *s, struct log_entry *e)
{
    s->held_n -= log_entry_is_held(e);
    buf_unref(e->buf);
    e->plog->holds--;
    e->plog = NULL;
}

void log_entries_close(struct store *s, size_t n)
{
    size_t to = n;
    for (size_t i = n; i--;) {
        if (log_entry_at(s, i)->plog) {
            *log_entry_at(s, --to) = *log_entry_at(s, i);
        }
    }
    s->entries_head = (s->entries_head + to) & (s->entries_cap - 1);
    s->entries_n -= to;
}

/* ---- operations in progress ---- */

enum { SLOT_BITS = 24 };

struct log_row *log_row_new(struct store *s, enum log_row_kind kind)
{
    struct log_row *r = s->row_free;
    if (r) {
        s->row_free = r->next;
    } else {
        MEM_ROOM(s->row, s->rows_n, s->rows_cap, 32); /* NOLINT(bugprone-sizeof-expression) */
        r = MEM_NEW(struct log_row);
        r->slot = (uint32_t)s->rows_n;
        ASSERT(r->slot < (1u << SLOT_BITS));
        s->row[s->rows_n++] = r;
    }
    uint32_t slot = r->slot;
    *r = (struct log_row){.kind = kind, .slot = slot, .serial = ++s->row_serial};
    r->id = r->serial << SLOT_BITS | slot;
    return r;
}

void log_row_part(struct log_row *r, struct buf *b, struct slice bytes)
{
    if (r->parts_n) {
        struct buf_slice *last = &r->part[r->parts_n - 1];
        if (last->buf == b && last->bytes.p + last->bytes.n == bytes.p) {
            last->bytes.n += bytes.n;
            return;
        }
    }
    MEM_ROOM(r->part, r->parts_n, r->parts_cap, 2);
    r->part[r->parts_n++] = (struct buf_slice){.buf = buf_ref(b), .bytes = bytes};
}

void log_file_row_link(struct store *s, struct log_row *r)
{
    r->prev = s->file_last;
    *(s->file_last ? &s->file_last->next : &s->file_first) = r;
    s->file_last = r;
    r->plog->holds++;
    if (r->kind == ROW_WRITE) {
        *(r->plog->row_last ? &r->plog->row_last->plog_next : &r->plog->row_first) = r;
        r->plog->row_last = r;
    }
}

/* A file row must already have been removed from its plog's list. */
void log_row_free(struct store *s, struct log_row *r)
{
    if (r->plog) {
        *(r->prev ? &r->prev->next : &s->file_first) = r->next;
        *(r->next ? &r->next->prev : &s->file_last) = r->prev;
        r->plog->holds--;
    }
    for (uint32_t i = 0; i < r->parts_n; i++) {
        buf_unref(r->part[i].buf);
    }
    mem_free(r->part);
    buf_unref(r->copy);
    uint32_t slot = r->slot;
    *r = (struct log_row){.kind = ROW_FREE, .slot = slot, .next = s->row_free};
    s->row_free = r;
}

bool log_row_is_void(const struct log_row *r)
{
    return r->kind != ROW_MAKE_DIR && !log_segment_find(r->plog, r->segment, r->generation) &&
           !log_gone_find(r->plog, r->segment, r->generation);
}

void log_row_issue(const struct log_row *r, struct disk_ops *ops)
{
    char path[DISK_PATH_MAX];
    static const enum disk_op_kind kinds[] = {
        [ROW_WRITE] = DISK_WRITE, [ROW_MAKE_DIR] = DISK_MAKE_DIR, [ROW_ALLOCATE] = DISK_ALLOCATE};
    if (r->kind == ROW_MAKE_DIR) {
        log_path_dir(&r->plog->id, path);
    } else {
        log_path_segment(&r->plog->id, r->segment, r->generation, ".log", path);
    }
    struct disk_op *op =
        disk_ops_add(ops, r->run ? log_run_queue(r->plog) : DISK_FILES, kinds[r->kind], path);
    op->id = r->id;
    op->offset = r->position;
    op->unread = r->run && r->unread;
    for (uint32_t i = 0; i < r->parts_n; i++) {
        disk_op_add_part(op, r->part[i].buf, r->part[i].bytes);
    }
}

void log_store_fail(struct store *s, const char *what, int status)
{
    if (!s->failed) {
        log_event(LOG_ERROR, "log", "the store has failed and must be recovered by a new start",
                  LOG_T("what", what), LOG_I("errno", -status));
    }
    s->failed = true;
    s->stats.syncs_failed++;
}
