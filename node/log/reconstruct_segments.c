/* Derives a replica's segments from its files. A crash can leave files that a truncation or a
 * compaction had replaced, and the unfinished output of a compaction. */
#include "log/reconstruct_state.h"

#include "base/mem.h"

#include <stdlib.h>

enum { WINDOW_BYTES = 1 << 20 };

struct segment_file {
    int64_t base;
    uint32_t generation, size;
    int64_t limit; /* a truncation has removed the offsets from here on */
};

struct adoption {
    struct plog *p;
    const struct replica_hint *hint;
    const struct reconstruction *r;
    struct err *err;
    int rc;
    struct segment_file *file;
    size_t files_n, files_cap;
    /* A part of the file that is being read. */
    char path[DISK_PATH_MAX];
    struct bytes window;
    uint32_t window_at;
};

/* ---- the files ---- */

static void add_file(struct adoption *a, int64_t base, uint32_t generation, int64_t size)
{
    MEM_ROOM(a->file, a->files_n, a->files_cap, 16);
    a->file[a->files_n++] = (struct segment_file){
        base, generation, size > LOG_SEGMENT_MAX_BYTES ? LOG_SEGMENT_MAX_BYTES : (uint32_t)size,
        INT64_MAX};
}

static int compare_files(const void *a, const void *b)
{
    const struct segment_file *x = a, *y = b;
    if (x->base != y->base)
        return x->base > y->base ? 1 : -1;
    return (x->generation > y->generation) - (x->generation < y->generation);
}

static bool is_cleaned(const struct segment_file *f)
{
    return (f->generation & LOG_GENERATION_CLEANED) != 0;
}

/* Every truncation begins a generation, which ends the files of all earlier ones. */
static void set_limits(struct adoption *a)
{
    for (size_t i = 0; i < a->files_n; i++) {
        const struct segment_file *newer = &a->file[i];
        if (is_cleaned(newer) || newer->generation <= a->p->generation)
            continue;
        a->p->generation = newer->generation;
        for (struct segment_file *f = a->file; f < a->file + a->files_n; f++)
            if (f->generation < newer->generation && newer->base < f->limit)
                f->limit = newer->base;
    }
}

static void list_files(struct adoption *a)
{
    struct disk *d = a->p->store->disk;
    struct bytes names = {0};
    log_path_dir(&a->p->id, a->path);
    a->rc = log_list(d, a->path, &names, a->err);
    a->p->dir_made = names.n > 0;
    for (size_t at = 0; a->rc == 0 && at < names.n; at += strlen((char *)names.p + at) + 1) {
        const char *name = (const char *)names.p + at;
        int64_t base;
        uint32_t generation;
        if (!log_path_parse_segment(name, &base, &generation) || !strstr(name, ".log"))
            continue;
        log_path_segment(&a->p->id, base, generation, ".log", a->path);
        int64_t size = d->size(d, a->path);
        if (size > 0)
            add_file(a, base, generation, size);
    }
    bytes_free(&names);
    add_file(a, a->hint->generation_base, a->hint->generation, 0);
    qsort(a->file, a->files_n, sizeof *a->file, compare_files);
    set_limits(a);
}

/* ---- the batches of one file ---- */

/* Returns n bytes of the open file, or NULL if it does not have them. */
static const uint8_t *bytes_at(struct adoption *a, uint32_t at, size_t n)
{
    struct disk *d = a->p->store->disk;
    if (a->rc == 0 && (at < a->window_at || at + n > a->window_at + a->window.n)) {
        size_t wanted = n > WINDOW_BYTES ? n : WINDOW_BYTES;
        bytes_clear(&a->window);
        bytes_reserve(&a->window, wanted);
        int64_t got = d->read(d, a->path, at, a->window.p, wanted);
        a->rc = got < 0 ? log_disk_error(a->err, "read", a->path, got) : 0;
        a->window.n = got < 0 ? 0 : (size_t)got;
        a->window_at = at;
    }
    return a->rc == 0 && at + n <= a->window_at + a->window.n ? a->window.p + (at - a->window_at)
                                                              : NULL;
}

struct cursor {
    uint32_t position;
    int64_t offset;
};

/* Finds the first intact batch at or behind the cursor, and moves the cursor to it. The bytes that
 * are passed over must account for at least one offset. Returns its bytes, or NULL. */
static const uint8_t *next_batch(struct adoption *a, const struct segment_file *f, struct cursor *c,
                                 struct log_batch *b)
{
    for (uint32_t at = c->position; c->offset < f->limit && at + LOG_BATCH_HEADER_BYTES <= f->size;
         at += at == c->position ? LOG_BATCH_HEADER_BYTES : 1) {
        const uint8_t *p = bytes_at(a, at, LOG_BATCH_HEADER_BYTES);
        if (!p)
            return NULL;
        if (!log_batch_parse(p, b) || b->size_bytes > f->size - at || b->last_delta < 0 ||
            (at == c->position ? b->base_offset != c->offset : b->base_offset <= c->offset) ||
            b->base_offset - f->base >= INT32_MAX || b->base_offset >= f->limit)
            continue;
        p = bytes_at(a, at, b->size_bytes);
        if (p && log_batch_intact(slice_of(p, b->size_bytes))) {
            *c = (struct cursor){at, b->base_offset};
            return p;
        }
    }
    return NULL;
}

static struct cursor open_file(struct adoption *a, const struct segment_file *f)
{
    log_path_segment(&a->p->id, f->base, f->generation, ".log", a->path);
    bytes_clear(&a->window);
    a->window_at = 0;
    return (struct cursor){0, f->base};
}

static void pass_batch(struct cursor *c, const struct log_batch *b)
{
    c->position += b->size_bytes;
    c->offset += (int64_t)b->last_delta + 1;
}

/* ---- choosing and adding ---- */

static bool begins_at(const struct adoption *a, int64_t offset)
{
    for (size_t i = 0; i < a->files_n; i++)
        if (a->file[i].base == offset && a->file[i].limit > offset)
            return true;
    return false;
}

/* Of n files with one base: the one that another file continues, then the one that reaches
 * furthest, then the newest. */
static const struct segment_file *choose(struct adoption *a, const struct segment_file *f, size_t n)
{
    const struct segment_file *best = f;
    int64_t best_end = -1;
    bool best_continued = false;
    for (size_t i = 0; i < n && n > 1; i++) {
        struct cursor c = open_file(a, &f[i]);
        struct log_batch b;
        while (next_batch(a, &f[i], &c, &b))
            pass_batch(&c, &b);
        bool continued = c.offset > f->base && begins_at(a, c.offset);
        if (continued != best_continued ? continued : c.offset >= best_end) {
            best = &f[i];
            best_end = c.offset;
            best_continued = continued;
        }
    }
    return best;
}

static void report(const struct adoption *a, int64_t from, int64_t to)
{
    from = from > a->hint->start ? from : a->hint->start;
    if (from < to || to < 0)
        a->r->lost(a->r->arg, &a->p->id, from, to);
}

/* The offsets up to `to` and the bytes up to `size` become a damaged range of the segment. */
static void add_damage(struct adoption *a, struct log_segment *g, uint32_t size, int64_t to)
{
    report(a, a->p->end.offset, to);
    log_suspect(a->p, g, a->p->end.offset, to);
    g->max_offset = g->max_offset < 0 ? g->base : g->max_offset;
    g->size = size;
    a->p->end = (struct log_mark){to, g->base, size};
}

static struct log_segment *begin_segment(struct adoption *a, const struct segment_file *f,
                                         const struct cursor *first)
{
    struct plog *p = a->p;
    if (p->segments_n > 0 && p->end.offset < f->base)
        add_damage(a, log_active(p), log_active(p)->size + LOG_BATCH_HEADER_BYTES, f->base);
    struct log_segment *g = log_segment_add(p, f->base);
    g->generation = f->generation;
    p->end.offset = f->base;
    if (p->segments_n == 1) { /* retention deallocates the beginning of the oldest segment */
        report(a, f->base, first->offset);
        p->start = p->end.offset = first->offset;
        g->size = g->hole = first->position;
        g->hole_offset = first->position ? first->offset : 0;
        g->created_ms = a->r->now_ms;
    }
    return g;
}

/* Returns true if the file has bytes behind its last intact batch that are not zero. */
static bool add_segment(struct adoption *a, const struct segment_file *f)
{
    struct store *s = a->p->store;
    struct log_segment *g = NULL;
    struct cursor c = open_file(a, f);
    struct log_batch b;
    for (const uint8_t *bytes; (bytes = next_batch(a, f, &c, &b)); pass_batch(&c, &b)) {
        g = g ? g : begin_segment(a, f, &c);
        if (c.position > g->size)
            add_damage(a, g, c.position, c.offset);
        log_plog_account(s, a->p, g, b.base_offset, b.last_delta + 1, b.size_bytes,
                         log_batch_newest(slice_of(bytes, b.size_bytes)), b.epoch, a->r->now_ms);
    }
    int status = g ? s->disk->sync(s->disk, a->path) : 0;
    if (status && a->rc == 0)
        a->rc = log_disk_error(a->err, "sync", a->path, status);
    const uint8_t *rest =
        c.offset < f->limit ? bytes_at(a, c.position, LOG_BATCH_HEADER_BYTES) : NULL;
    return rest && memcmp(rest, log_zeros, LOG_BATCH_HEADER_BYTES) != 0;
}

static void finish(struct adoption *a, bool unreadable_tail)
{
    struct plog *p = a->p;
    const struct replica_hint *hint = a->hint;
    if (p->end.offset < hint->end || unreadable_tail)
        report(a, p->end.offset, p->end.offset < hint->end ? hint->end : -1);
    if (p->end.offset < hint->start) {
        while (p->segments_n > 0)
            log_segment_free(&p->segment[--p->segments_n]);
        p->end.offset = hint->start;
    }
    p->start = p->start > hint->start ? p->start : hint->start;
    p->start_wanted = p->start_packed = p->start;
    p->generation++; /* no file that was passed over has the name of the new active segment */
    log_segment_add(p, p->end.offset);
    p->cleaned = hint->cleaned;
    p->purged = hint->purged;
    for (uint32_t i = 0; i < hint->arrivals.n; i++)
        (void)arrivals_raise(&p->arrivals, hint->arrivals.mark[i]);
    p->watermark = hint->watermark < p->end.offset ? hint->watermark : p->end.offset;
    p->watermark = p->watermark < p->start ? -1 : p->watermark;
    log_plog_trim(p->store, p, NULL, NULL);
    for (uint32_t i = 0; i < p->segments_n; i++) { /* only the checkpoint is written */
        log_index_free(p->segment[i].index);
        p->segment[i].index = NULL;
    }
}

int log_segments_adopt(struct plog *p, const struct replica_hint *hint,
                       const struct reconstruction *r, struct err *err)
{
    ASSERT(p->segments_n == 0);
    struct adoption a = {.p = p, .hint = hint, .r = r, .err = err};
    bool unreadable_tail = false;
    list_files(&a);
    for (size_t i = 0, n; i < a.files_n && a.rc == 0 && p->segments_n < LOG_SEGMENTS_MAX - 1;
         i += n) {
        for (n = 1; i + n < a.files_n && a.file[i + n].base == a.file[i].base;)
            n++;
        const struct segment_file *f =
            a.file[i].base < p->end.offset ? NULL : choose(&a, &a.file[i], n);
        if (f && f->size > 0 && f->limit > f->base)
            unreadable_tail = add_segment(&a, f);
    }
    finish(&a, unreadable_tail);
    log_path_dir(&p->id, a.path);
    int status = a.rc == 0 && p->dir_made ? p->store->disk->sync_dir(p->store->disk, a.path) : 0;
    mem_free(a.file);
    bytes_free(&a.window);
    return status ? log_disk_error(err, "sync", a.path, status) : a.rc;
}
