/* Truncation: the end of a log goes back. The books change at once, the journal follows with the
 * next group, the files when that is synced. No byte is ever overwritten: a cut segment is closed,
 * and what is appended next begins another one, whose name has a new generation. So a crash that
 * takes the truncation back finds the old bytes, and a range that is being sent keeps them. */
#include "log/internal.h"

#include "base/mem.h"

/* ---- the books ---- */

static void gone_add(struct plog *p, const struct log_segment *g, uint32_t cut)
{
    MEM_ROOM(p->gone, p->gone_n, p->gone_cap, 2);
    p->gone[p->gone_n++] =
        (struct log_gone){.base = g->base, .generation = g->generation, .cut = cut};
}

/* The last segments, down to n of them. */
static void drop_segments(struct store *s, struct plog *p, uint32_t n, uint32_t cut, bool keep_gone)
{
    for (uint32_t i = n; i < p->segments_n; i++) {
        struct log_segment *g = &p->segment[i];
        if (keep_gone) {
            gone_add(p, g, cut);
        }
        log_index_forget(s, p, g->base);
        log_segment_free(g);
    }
    p->segments_n = n;
}

static void cut_segment(struct plog *p, struct log_segment *g, const struct log_cut *cut)
{
    if (g->allocated < g->size) {
        g->allocated = g->size; /* the next checkpoint cuts the file */
    }
    g->size = cut->position;
    g->max_timestamp = cut->max_timestamp;
    g->max_offset = cut->max_offset;
    log_index_cut(g, cut->position);
    log_damage_cut(g, cut->position, cut->offset);
    while (g->verified_n && g->verified[g->verified_n - 1].lo >= cut->position) {
        g->verified_n--;
    }
    if (g->verified_n && g->verified[g->verified_n - 1].hi > cut->position) {
        g->verified[g->verified_n - 1].hi = cut->position;
    }
    g->dirty = p->dirty = true;
    if (g->belied) {
        log_segment_untimed(p->store, g); /* the cut went by headers */
    }
}

/* What both kinds of truncation do behind the segments. */
static void begin_again(struct plog *p, int64_t offset, uint32_t generation)
{
    p->generation = generation;
    p->rewinds += offset < p->watermark;
    p->cleaned = p->cleaned < offset ? p->cleaned : offset;
    p->purged = p->purged < offset ? p->purged : offset;
    p->clean_goal = p->clean_forced = 0;
    struct log_segment *g = log_segment_add(p, offset);
    p->end = (struct log_mark){offset, g->base, 0};
    if (p->note_offset > offset) {
        buf_unref(p->note);
        p->note = NULL;
        p->note_offset = -1;
    }
    log_cursors_drop(p);
}

void log_plog_cut(struct store *s, struct plog *p, const struct log_cut *cut, bool keep_gone)
{
    uint32_t n = p->segments_n;
    while (n && p->segment[n - 1].base >= cut->offset) {
        n--;
    }
    drop_segments(s, p, n, cut->next_generation, keep_gone);
    if (cut->position) {
        struct log_segment *g = log_active(p);
        ASSERT(g->base == cut->segment && cut->position <= g->size);
        cut_segment(p, g, cut);
    }
    log_epochs_cut(p, cut->offset);
    arrivals_cut(&p->arrivals, cut->offset);
    begin_again(p, cut->offset, cut->next_generation);
    p->watermark = p->watermark < cut->offset ? p->watermark : cut->offset;
    p->watermark_saved = p->watermark_saved < p->watermark ? p->watermark_saved : p->watermark;
}

void log_plog_empty(struct store *s, struct plog *p, int64_t offset, uint32_t generation,
                    bool keep_gone)
{
    drop_segments(s, p, 0, generation, keep_gone);
    p->epochs_n = 0;
    arrivals_free(&p->arrivals);
    p->cleaned = p->purged = 0;
    begin_again(p, offset, generation);
    if (p->note_offset >= 0) {
        p->note_offset = -1; /* it spoke of records that are gone, also where it is below */
        buf_unref(p->note);
        p->note = NULL;
    }
    p->held = p->held < offset ? p->held : offset;
    p->held_saved = p->held_saved < offset ? p->held_saved : offset;
    p->watermark = p->watermark >= 0 ? offset : -1;
    p->watermark_saved = p->watermark_saved >= 0 ? offset : -1;
}

/* ---- what waits and what is under way ---- */

/* Does it speak of what is at or above the offset? An earlier truncation to the very offset stays:
 * the segment that began with it is the one that is cut now. */
static bool is_above(const struct log_entry *e, int64_t offset)
{
    switch (e->kind) {
    case LOG_BATCH:
    case LOG_STORED:
        return e->base_offset >= offset;
    case LOG_TRUNCATE:
        return e->base_offset > offset;
    case LOG_EPOCH:
        return e->value >= offset;
    case LOG_NOTE:
        return e->value > offset;
    default:
        return false;
    }
}

/* What waits for the next group and speaks of what is at or above the offset is taken back: the
 * journal never has it. all: whatever the offset, as for a log that begins again. */
static void take_back(struct store *s, struct plog *p, int64_t offset, bool all)
{
    for (size_t i = 0; i < s->entries_n; i++) {
        struct log_entry *e = log_entry_at(s, i);
        if (e->plog != p || e->kind == LOG_CREATE || e->kind == LOG_CLEANED ||
            !(all || is_above(e, offset))) {
            continue;
        }
        if (e->kind == LOG_BATCH && !e->in_run) {
            s->pending_bytes -= e->bytes.n;
            p->waiting_weight -= log_batch_weight(s, e->bytes.n);
        } else if (e->kind == LOG_WATERMARK) {
            p->watermark_waits = false;
        }
        buf_unref(e->buf);
        e->buf = NULL;
        e->bytes = SLICE_NULL;
        e->kind = LOG_NONE;
    }
}

static void mark_cut(struct log_mark *m, const struct log_mark *cut)
{
    if (m->offset >= cut->offset) {
        *m = *cut;
    }
}

/* No mark, of the group and the writes under way neither, stays above the cut. */
static void marks_cut(struct store *s, struct plog *p, const struct log_mark *cut)
{
    mark_cut(&p->synced, cut);
    mark_cut(&p->written, cut);
    mark_cut(&p->stable, cut);
    for (struct log_row *r = p->row_first; r; r = r->plog_next) {
        mark_cut(&r->mark, cut);
    }
    log_commit_cut(s, p, cut->offset, cut);
}

void plog_reset(struct store *s, struct plog *p, int64_t start_offset)
{
    ASSERT(!p->deleted && start_offset >= 0);
    take_back(s, p, 0, true);
    log_plog_empty(s, p, start_offset, p->generation + 1, true);
    p->start = p->start < start_offset ? p->start : start_offset;
    p->start_packed = p->start;
    p->start_wanted = start_offset;
    p->reset_wanted = true;
    p->reset_packed = false;
    struct log_mark none = {p->start, -1, 0};
    p->synced = p->written = p->stable = none;
    for (struct log_row *r = p->row_first; r; r = r->plog_next) {
        r->mark = none;
    }
    log_commit_cut(s, p, 0, &(struct log_mark){.offset = -1});
    p->durable_offset = p->start;
    struct log_entry *e = log_entry_push(s, LOG_RESET, p);
    e->value = start_offset;
    e->generation = p->generation;
}

/* ---- where to cut ---- */

/* Walks over the batches of g from a known place on, wherever their bytes are: in the file, in
 * writes under way, or waiting. */
struct walk {
    log_header_visit visit;
    void *arg;
    uint32_t position;
    bool more;
};

static void walk_memory(struct walk *w, uint32_t position, struct slice bytes)
{
    struct log_batch b;
    while (w->more && bytes.n >= LOG_BATCH_HEADER_BYTES && log_batch_parse(bytes.p, &b) &&
           b.size_bytes <= bytes.n) {
        if (position == w->position) {
            w->position += b.size_bytes;
            w->more = w->visit(w->arg, position, &b);
        }
        position += b.size_bytes;
        bytes = slice_of(bytes.p + b.size_bytes, bytes.n - b.size_bytes);
    }
}

static bool walk_disk(void *arg, uint32_t position, const struct log_batch *b)
{
    struct walk *w = arg;
    w->position = position + b->size_bytes;
    return w->more = w->visit(w->arg, position, b);
}

static int walk_batches(struct store *s, struct plog *p, const struct log_segment *g, uint32_t from,
                        int64_t offset, log_header_visit visit, void *arg, struct err *err)
{
    struct walk w = {.visit = visit, .arg = arg, .position = from, .more = true};
    uint32_t to = log_readable(p, g, &p->written);
    if (from < to) {
        int e = log_headers_scan(s, p, g, from, offset, to, walk_disk, &w, err);
        if (e) {
            return e;
        }
    }
    for (const struct log_row *r = p->row_first; r && w.more; r = r->plog_next) {
        uint32_t at = r->position;
        for (uint32_t i = 0; i < r->parts_n; i++) {
            if (r->segment == g->base && r->generation == g->generation) {
                walk_memory(&w, at, r->part[i].bytes);
            }
            at += (uint32_t)r->part[i].bytes.n;
        }
    }
    for (size_t i = 0; i < s->entries_n && w.more; i++) {
        const struct log_entry *e = log_entry_at(s, i);
        if (e->kind == LOG_BATCH && e->plog == p && e->segment == g->base &&
            e->generation == g->generation) {
            walk_memory(&w, e->position, e->bytes);
        }
    }
    return 0;
}

struct find_cut {
    int64_t to;
    struct log_cut *cut;
    bool found;
};

static bool find_visit(void *arg, uint32_t position, const struct log_batch *b)
{
    struct find_cut *f = arg;
    if (b->base_offset + b->last_delta >= f->to) {
        f->cut->offset = b->base_offset;
        f->cut->position = position;
        f->found = true;
        return false;
    }
    if (b->max_timestamp > f->cut->max_timestamp) {
        f->cut->max_timestamp = b->max_timestamp;
        f->cut->max_offset = b->base_offset;
    }
    return true;
}

struct find_max {
    int64_t max;
    int64_t offset;
};

static bool max_visit(void *arg, uint32_t position, const struct log_batch *b)
{
    struct find_max *f = arg;
    (void)position;
    if (b->max_timestamp < f->max) {
        return true;
    }
    f->offset = b->base_offset;
    return false;
}

/* The running maximum at the index entry is known, the batch that has it must be looked for. */
static int find_max_offset(struct store *s, struct plog *p, const struct log_segment *g,
                           const struct log_index *x, struct log_cut *cut, struct err *err)
{
    struct find_max f = {.max = cut->max_timestamp, .offset = -1};
    const struct log_index_entry *at = log_index_by_time(x, f.max);
    int e = walk_batches(s, p, g, at ? at->position : 0, g->base + (at ? at->offset : 0), max_visit,
                         &f, err);
    /* Times that nobody sets (-1) leave the first batch. */
    cut->max_offset = f.offset >= 0 ? f.offset : g->base;
    return e;
}

static void pass_over(void *arg, uint32_t position, struct slice batch)
{
    (void)arg;
    (void)position;
    (void)batch;
}

/* A cut below `to` takes records that the caller wanted to keep, so the header that asks for it
 * must be intact. */
static int check_cut(struct store *s, struct plog *p, const struct log_segment *g, int64_t to,
                     const struct log_cut *cut, struct err *err)
{
    uint32_t end;
    if (cut->offset >= to || cut->position >= log_readable(p, g, &p->written)) {
        return 0;
    }
    const struct plog_damage *d = log_damage_above(g, cut->offset);
    if (d && d->first <= cut->offset) {
        return err_set(err, ERR_CORRUPT, "offset %lld lies within a damaged range", (long long)to);
    }
    return log_batches_read(s, p, g, cut->position, cut->offset, cut->position + 1, pass_over, NULL,
                            &end, err);
}

/* Where the batch that holds `to` begins, and what would be left of its segment. */
static int find_cut(struct store *s, struct plog *p, int64_t to, struct log_cut *cut,
                    struct err *err)
{
    struct log_segment *g = &p->segment[log_segment_at(p, to)];
    *cut = (struct log_cut){.offset = g->base,
                            .segment = g->base,
                            .generation = g->generation,
                            .max_timestamp = -1,
                            .max_offset = -1,
                            .next_generation = p->generation + 1};
    if (to <= g->base) {
        return 0;
    }
    struct log_index *x;
    int e = log_index_get(s, p, g, &x, err);
    if (e) {
        return e;
    }
    const struct log_index_entry *at = log_index_by_offset(x, (uint32_t)(to - g->base));
    struct find_cut f = {.to = to, .cut = cut};
    cut->max_timestamp = at ? at->max_before : -1;
    e = walk_batches(s, p, g, at ? at->position : 0, g->base + (at ? at->offset : 0), find_visit,
                     &f, err);
    if (e) {
        return e;
    }
    if (!f.found) {
        log_suspect(p, g, g->base + (at ? at->offset : 0), to + 1);
        return err_set(err, ERR_CORRUPT, "offset %lld is missing in segment %lld", (long long)to,
                       (long long)g->base);
    }
    e = check_cut(s, p, g, to, cut, err);
    if (e) {
        return e;
    }
    if (cut->position && g->max_offset < cut->offset) {
        cut->max_timestamp = g->max_timestamp;
        cut->max_offset = g->max_offset;
    } else if (cut->position && cut->max_offset < 0) {
        e = find_max_offset(s, p, g, x, cut, err);
        if (cut->max_offset < 0 || cut->max_offset >= cut->offset) {
            cut->max_offset = g->base; /* the batch is in the hole */
        }
    } else if (!cut->position) {
        cut->max_timestamp = cut->max_offset = -1;
    }
    return e;
}

static void push_truncate(struct store *s, struct plog *p, const struct log_cut *cut)
{
    struct log_entry *e = log_entry_push(s, LOG_TRUNCATE, p);
    e->base_offset = cut->offset;
    e->segment = cut->segment;
    e->generation = cut->generation;
    e->position = cut->position;
    e->max_timestamp = cut->max_timestamp;
    e->max_offset = cut->max_offset;
    e->next_generation = cut->next_generation;
}

uint32_t plog_generation(const struct plog *p)
{
    return p->generation;
}

int plog_truncate(struct store *s, struct plog *p, int64_t to_offset, struct err *err)
{
    ASSERT(!p->deleted && to_offset >= 0);
    if (to_offset >= p->end.offset) {
        uint32_t n = p->epochs_n;
        log_epochs_cut(p, to_offset);
        if (p->epochs_n < n) {
            take_back(s, p, to_offset, false);
            struct log_cut none = {.offset = to_offset, .segment = -1};
            push_truncate(s, p, &none);
        }
        return 0;
    }
    if (p->segments_n == LOG_SEGMENTS_MAX) {
        return err_set(err, ERR_LIMIT, "too many segments");
    }
    struct log_cut cut;
    if (to_offset < p->start_wanted) {
        plog_reset(s, p, to_offset);
        return 0;
    }
    int e = find_cut(s, p, to_offset, &cut, err);
    if (e) {
        return e;
    }
    if (cut.offset < p->start_wanted) {
        plog_reset(s, p, p->start_wanted);
        return 0;
    }
    take_back(s, p, cut.offset, false);
    log_plog_cut(s, p, &cut, true);
    marks_cut(s, p, &p->end);
    push_truncate(s, p, &cut);
    return 0;
}
