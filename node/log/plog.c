/* The books of one partition, and where to find it. */
#include "log/internal.h"
#include "log/recent.h"
#include "log/tail_internal.h"

#include "base/mem.h"

static struct slice no_key(const uint32_t *no)
{
    return slice_of(no, sizeof *no);
}

struct plog *log_plog_new(struct store *s, const struct plog_id *id, uint32_t no)
{
    struct plog *p = MEM_NEW(struct plog);
    p->store = s;
    p->id = *id;
    p->no = no;
    p->settings = (struct plog_settings){.retention_ms = -1, .retention_bytes = -1};
    p->note_offset = -1;
    p->watermark = p->watermark_saved = -1;
    return p;
}

void log_plog_link(struct store *s, struct plog *p)
{
    p->prev = s->last;
    if (s->last) {
        s->last->next = p;
    } else {
        s->first = p;
    }
    s->last = p;
    s->plogs_n++;
    void *old = map_put(&s->by_id, slice_of(&p->id, sizeof p->id), p);
    ASSERT(!old);
    old = map_put(&s->by_no, no_key(&p->no), p);
    ASSERT(!old);
}

void log_plog_unlink(struct store *s, struct plog *p)
{
    *(p->prev ? &p->prev->next : &s->first) = p->next;
    *(p->next ? &p->next->prev : &s->last) = p->prev;
    p->prev = p->next = NULL;
    s->plogs_n--;
    map_remove(&s->by_id, slice_of(&p->id, sizeof p->id));
    log_index_forget(s, p, -1);
    log_tail_drop(s, p);
}

void log_plog_forget(struct store *s, const struct plog *p)
{
    map_remove(&s->by_no, no_key(&p->no));
}

struct plog *log_plog_by_no(const struct store *s, uint32_t no)
{
    return map_get(&s->by_no, no_key(&no));
}

struct plog *store_find(struct store *s, const struct plog_id *id)
{
    return map_get(&s->by_id, slice_of(id, sizeof *id));
}

void log_plog_free(struct plog *p)
{
    if (p->store->ahead.log == p) {
        p->store->ahead.log = NULL;
    }
    for (uint32_t i = 0; i < p->segments_n; i++) {
        log_segment_free(&p->segment[i]);
    }
    log_tail_drop(p->store, p);
    mem_free(p->reader);
    mem_free(p->segment);
    mem_free(p->epoch);
    arrivals_free(&p->arrivals);
    log_cursors_drop(p);
    mem_free(p->gone);
    mem_free(p->replaced);
    buf_unref(p->note);
    mem_free(p);
}

void log_plog_release(struct store *s, struct plog *p)
{
    (void)s;
    if (p->deleted && p->files_removed && !p->holds) {
        log_plog_free(p);
    }
}

void log_plog_account(struct store *s, struct plog *p, struct log_segment *g, int64_t base_offset,
                      int32_t records_n, uint32_t size_bytes, int64_t max_timestamp, int32_t epoch,
                      int64_t time_ms)
{
    max_timestamp = max_timestamp < -1 ? -1 : max_timestamp;
    log_index_note(s, g, base_offset, size_bytes);
    if (!g->size) {
        g->created_ms = time_ms;
    }
    g->appended_ms = time_ms;
    uint32_t lo = g->size;
    g->size += size_bytes;
    log_verified_add(s, g, lo, g->size);
    if (p->places) {
        log_recent_add(&p->places->recent,
                       (struct log_recent_batch){base_offset, lo, size_bytes, records_n});
    }
    if (max_timestamp > g->max_timestamp || g->max_offset < 0) {
        g->max_timestamp = max_timestamp;
        g->max_offset = base_offset;
    }
    log_epoch_add(p, epoch, base_offset);
    p->end = (struct log_mark){base_offset + records_n, g->base, g->size};
}

void log_plog_trim(struct store *s, struct plog *p,
                   void (*gone)(void *arg, const struct log_segment *g), void *arg)
{
    uint32_t n = 0;
    while (n + 1 < p->segments_n && p->segment[n + 1].base <= p->start) {
        if (gone) {
            gone(arg, &p->segment[n]);
        }
        log_index_forget(s, p, p->segment[n].base);
        log_segment_free(&p->segment[n]);
        n++;
    }
    if (n) {
        p->segments_n -= n;
        memmove(p->segment, p->segment + n, p->segments_n * sizeof *p->segment);
    }
    /* An epoch that ends at or below the start is of no use to anybody. */
    uint32_t e = 0;
    while (e + 1 < p->epochs_n && p->epoch[e + 1].start_offset <= p->start) {
        e++;
    }
    if (e) {
        p->epochs_n -= e;
        memmove(p->epoch, p->epoch + e, p->epochs_n * sizeof *p->epoch);
    }
}

int64_t log_removable(const struct plog *p)
{
    return p->watermark >= 0 && p->watermark < p->stable.offset ? p->watermark : p->stable.offset;
}

bool log_plog_settle(struct plog *p)
{
    const struct log_mark *m = p->synced.offset < p->written.offset ? &p->synced : &p->written;
    if (m->offset <= p->stable.offset) {
        return false;
    }
    p->stable = *m;
    return true;
}

/* ---- the small public ones ---- */

void plog_set_settings(struct plog *p, const struct plog_settings *settings)
{
    if (settings->retention_ms != p->settings.retention_ms ||
        settings->retention_bytes != p->settings.retention_bytes) {
        p->overdue = (struct log_overdue){0};
    }
    p->settings = *settings;
}

const struct plog_id *plog_id(const struct plog *p)
{
    return &p->id;
}

void plog_set_user(struct plog *p, void *user)
{
    p->user = user;
}

void *plog_user(const struct plog *p)
{
    return p->user;
}

int64_t plog_start_offset(const struct plog *p)
{
    return p->start;
}

int64_t plog_start_wanted(const struct plog *p)
{
    return p->start_wanted;
}

int64_t plog_end_offset(const struct plog *p)
{
    return p->end.offset;
}

int64_t plog_stable_offset(const struct plog *p)
{
    return p->stable.offset;
}

int64_t plog_written_offset(const struct plog *p)
{
    return p->written.offset;
}

uint64_t plog_size_bytes(const struct plog *p)
{
    uint64_t n = 0;
    for (uint32_t i = 0; i < p->segments_n; i++) {
        n += p->segment[i].size - p->segment[i].hole;
    }
    return n;
}

void plog_set_epoch(struct store *s, struct plog *p, int32_t epoch)
{
    ASSERT(!p->deleted);
    if (epoch > plog_last_epoch(p)) {
        log_epoch_add(p, epoch, p->end.offset);
        struct log_entry *e = log_entry_push(s, LOG_EPOCH, p);
        e->epoch = epoch;
        e->value = p->end.offset;
        p->unsynced_epoch = p->settings.defers_sync ? epoch : 0;
    }
}

bool plog_epoch_is_unsynced(const struct plog *p)
{
    return p->unsynced_epoch > 0 && p->unsynced_epoch == plog_last_epoch(p);
}

void log_watermark_push(struct store *s, struct plog *p)
{
    if (!p->watermark_waits) {
        p->watermark_waits = true;
        log_entry_push(s, LOG_WATERMARK, p); /* its value is that of the moment of packing */
    }
}

void plog_set_high_watermark(struct store *s, struct plog *p, int64_t offset)
{
    (void)s; /* nothing is queued for it alone */
    ASSERT(!p->deleted && offset >= 0);
    offset = offset < p->end.offset ? offset : p->end.offset;
    offset = offset > p->start_wanted ? offset : p->start_wanted;
    p->watermark = offset > p->watermark ? offset : p->watermark;
}

void plog_set_held_start(struct plog *p, int64_t offset)
{
    p->held = offset > p->held ? offset : p->held;
}

int64_t plog_held_start(const struct plog *p)
{
    return p->held;
}

int64_t plog_high_watermark(const struct plog *p)
{
    return p->watermark;
}

struct slice plog_note(const struct plog *p, int64_t *offset)
{
    *offset = p->note_offset;
    return p->note ? buf_bytes(p->note) : SLICE_NULL;
}
