/* Replaces closed segments with a file that compaction has produced: in memory immediately, and
 * in the journal with the next group. The old files are removed once that group is synced.
 * Replay needs only the journal record, because the new file was synced before it. */
#include "log/internal.h"

#include "base/codec.h"
#include "base/mem.h"

/* The record of a repair is one byte longer, and one with the progress of erasures 16 more. Earlier
 * releases ignore both. */
enum { SWAP_BYTES = 84, SWAP_REPAIR_BYTES = 85, SWAP_ERASED_BYTES = 101 };

static void swap_put(uint8_t *at, const struct log_swap *w)
{
    const struct log_segment *g = &w->segment;
    be64_put(at, (uint64_t)w->cleaned);
    be64_put(at + 8, (uint64_t)w->purged);
    be64_put(at + 16, (uint64_t)g->base);
    be64_put(at + 24, (uint64_t)w->end);
    be32_put(at + 32, g->generation);
    be32_put(at + 36, g->size);
    be64_put(at + 40, (uint64_t)g->created_ms);
    be64_put(at + 48, (uint64_t)g->appended_ms);
    be64_put(at + 56, (uint64_t)g->max_timestamp);
    be64_put(at + 64, (uint64_t)g->max_offset);
    be64_put(at + 72, (uint64_t)g->horizon_ms);
    be32_put(at + 80, g->spared);
}

static struct log_swap swap_get(const uint8_t *at)
{
    return (struct log_swap){.cleaned = (int64_t)be64_get(at),
                             .purged = (int64_t)be64_get(at + 8),
                             .end = (int64_t)be64_get(at + 24),
                             .segment = {.base = (int64_t)be64_get(at + 16),
                                         .generation = be32_get(at + 32),
                                         .size = be32_get(at + 36),
                                         .created_ms = (int64_t)be64_get(at + 40),
                                         .appended_ms = (int64_t)be64_get(at + 48),
                                         .max_timestamp = (int64_t)be64_get(at + 56),
                                         .max_offset = (int64_t)be64_get(at + 64),
                                         .horizon_ms = (int64_t)be64_get(at + 72),
                                         .spared = be32_get(at + 80) != 0}};
}

/* All the old segments are stable, so a mark in them can only be at the end of the last one. */
static void marks_move(struct plog *p, const struct log_swap *w)
{
    struct log_mark *const marks[4] = {&p->end, &p->synced, &p->written, &p->stable};
    for (size_t i = 0; i < 4; i++) {
        if (marks[i]->offset == w->end && marks[i]->segment < w->end) {
            *marks[i] = (struct log_mark){w->end, w->segment.base, w->segment.size};
        }
    }
}

/* Applies the swap to the in-memory state. Returns the number of segments replaced. */
static uint32_t swap_books(struct plog *p, const struct log_swap *w, bool keep_replaced)
{
    p->cleaned = w->cleaned;
    p->purged = w->purged;
    if (w->has_erased) {
        if (w->erased.applied < p->erased.applied || w->erased.finished < p->erased.finished) {
            p->store->wipe.sequence = 0;
        }
        p->erased = w->erased;
    }
    if (!w->segment.size) {
        return 0;
    }
    uint32_t from = log_segment_at(p, w->segment.base), to = log_segment_at(p, w->end);
    for (uint32_t i = from; i < to; i++) {
        struct log_segment *g = &p->segment[i];
        if (keep_replaced) {
            MEM_ROOM(p->replaced, p->replaced_n, p->replaced_cap, 4);
            p->replaced[p->replaced_n++] =
                (struct log_gone){.base = g->base, .generation = g->generation};
        }
        log_index_forget(p->store, p, g->base);
        log_segment_free(g);
    }
    p->segment[from] = w->segment;
    p->segment[from].timed = true;
    memmove(&p->segment[from + 1], &p->segment[to], (p->segments_n - to) * sizeof *p->segment);
    p->segments_n -= to - from - 1;
    marks_move(p, w);
    log_cursors_drop(p);
    return to - from;
}

uint32_t log_generations_take(struct store *s, uint32_t n)
{
    uint32_t last = s->cleaned_generation;
    for (const struct plog *p = last ? NULL : s->first; p; p = p->next) {
        for (uint32_t i = 0; i < p->segments_n; i++) {
            last = p->segment[i].generation > last ? p->segment[i].generation : last;
        }
    }
    if (last < LOG_GENERATION_CLEANED || last > UINT32_MAX - n) {
        last = LOG_GENERATION_CLEANED;
    }
    s->cleaned_generation = last + n;
    return last + 1;
}

void log_swap(struct plog *p, const struct log_swap *w)
{
    struct store *s = p->store;
    s->journal.cleaned = s->journal.cleaned_waits = true;
    uint32_t n = swap_books(p, w, true);
    struct log_entry *e = log_entry_push(s, LOG_CLEANED, p);
    e->value = n;
    e->buf = buf_new(SWAP_ERASED_BYTES);
    e->buf->n = w->has_erased ? SWAP_ERASED_BYTES : w->repaired ? SWAP_REPAIR_BYTES : SWAP_BYTES;
    e->buf->data[SWAP_BYTES] = w->repaired;
    be64_put(e->buf->data + SWAP_REPAIR_BYTES, (uint64_t)w->erased.applied);
    be64_put(e->buf->data + SWAP_REPAIR_BYTES + 8, (uint64_t)w->erased.finished);
    swap_put(e->buf->data, w);
    e->bytes = buf_bytes(e->buf);
}

static bool begins_segment(const struct plog *p, int64_t offset)
{
    return p->segment[log_segment_at(p, offset)].base == offset;
}

bool log_swap_replay(struct plog *p, struct slice record)
{
    if (record.n < SWAP_BYTES) {
        return false;
    }
    struct log_swap w = swap_get(record.p);
    const struct log_segment *g = &w.segment;
    w.has_erased = record.n >= SWAP_ERASED_BYTES;
    if (w.has_erased) {
        w.erased = (struct plog_erased){(int64_t)be64_get(record.p + SWAP_REPAIR_BYTES),
                                        (int64_t)be64_get(record.p + SWAP_REPAIR_BYTES + 8)};
    }
    if (g->size && w.end == p->end.offset && log_active(p)->size &&
        p->segments_n < LOG_SEGMENTS_MAX) {
        log_roll(p); /* the journal records a segment only with its first batch */
    }
    if (g->size && (g->base >= w.end || !begins_segment(p, g->base) || !begins_segment(p, w.end) ||
                    !(g->generation & LOG_GENERATION_CLEANED) || g->size > LOG_SEGMENT_MAX_BYTES ||
                    g->max_timestamp < -1 || g->max_offset < g->base || g->max_offset >= w.end)) {
        return false;
    }
    swap_books(p, &w, false);
    /* An extended batch would not be served while the high watermark lies inside it. */
    bool repaired = record.n >= SWAP_REPAIR_BYTES && record.p[SWAP_BYTES];
    if (!repaired && p->watermark >= 0 && p->watermark < w.end) {
        p->watermark = w.end;
    }
    return true;
}

void log_replaced_remove(struct plog *p, uint32_t n, struct disk_ops *ops)
{
    char path[DISK_PATH_MAX];
    for (uint32_t i = 0; i < 2 * n; i++) {
        const struct log_gone *g = &p->replaced[i / 2];
        log_path_segment(&p->id, g->base, g->generation, i % 2 ? ".index" : ".log", path);
        disk_ops_add(ops, DISK_FILES, DISK_REMOVE, path);
    }
    p->replaced_n -= n;
    p->replaced_packed = 0;
    if (n) {
        memmove(p->replaced, p->replaced + n, p->replaced_n * sizeof *p->replaced);
    }
}
