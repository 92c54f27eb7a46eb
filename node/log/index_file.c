/* Obtains a segment's complete index: from memory, from its index file, or by rebuilding it from
 * the batch headers. */
#include "log/internal.h"

#include "base/codec.h"
#include "base/mem.h"

/* Loads the entries for the first `limit` bytes from the index file, if that is intact. The file
 * may cover more if the segment was truncated later. The bytes that it describes never change. */
static struct log_index *index_load(struct store *s, const struct plog *p,
                                    const struct log_segment *g, uint32_t limit)
{
    char path[DISK_PATH_MAX];
    log_path_segment(&p->id, g->base, g->generation, ".index", path);
    int64_t size = s->disk->size(s->disk, path);
    size_t most = LOG_INDEX_HEADER_BYTES + (size_t)LOG_INDEX_MAX * LOG_INDEX_ENTRY_BYTES;
    if (size < LOG_INDEX_HEADER_BYTES) {
        return NULL;
    }
    size_t n = (size_t)size < most ? (size_t)size : most;
    uint8_t *file = mem_alloc(n);
    struct log_index *x = NULL;
    struct log_index_header h;
    if (s->disk->read(s->disk, path, 0, file, n) == (int64_t)n &&
        log_index_header_get(slice_of(file, n), &h) && h.plog_no == p->no && h.base == g->base &&
        h.interval > 0 && (h.timed || !g->belied)) {
        x = log_index_new(s, 0);
        x->interval = h.interval;
        x->covered = h.covered < limit ? h.covered : limit;
        x->n = x->cap = h.entries_n;
        x->entry = mem_alloc((h.entries_n + 1) * sizeof *x->entry);
        const uint8_t *at = file + LOG_INDEX_HEADER_BYTES;
        for (uint32_t i = 0; i < h.entries_n; i++, at += LOG_INDEX_ENTRY_BYTES) {
            x->entry[i] = (struct log_index_entry){.offset = be32_get(at),
                                                   .position = be32_get(at + 4),
                                                   .max_before = (int64_t)be64_get(at + 8)};
        }
        while (x->n && x->entry[x->n - 1].position >= limit) {
            x->n--;
        }
        x->saved_n = x->n;
    }
    mem_free(file);
    return x;
}

struct rebuild {
    struct store *s;
    const struct plog *p;
    const struct log_segment *g;
    struct log_index *x;
    int64_t max;
};

static void rebuild_time(void *arg, uint32_t position, struct slice batch)
{
    (void)position;
    *(int64_t *)arg = log_batch_newest(batch);
}

static int64_t rebuild_newest(const struct rebuild *r, uint32_t position, const struct log_batch *b)
{
    int64_t newest = b->max_timestamp;
    uint32_t end;
    if (log_batch_is_mistimed(b)) {
        log_batches_read(r->s, r->p, r->g, position, b->base_offset, position + 1, rebuild_time,
                         &newest, &end, NULL);
    }
    return newest;
}

static bool rebuild_visit(void *arg, uint32_t position, const struct log_batch *b)
{
    struct rebuild *r = arg;
    log_index_add(r->x, (struct log_index_entry){.offset = (uint32_t)(b->base_offset - r->g->base),
                                                 .position = position,
                                                 .max_before = r->max});
    int64_t newest = rebuild_newest(r, position, b);
    r->max = newest > r->max ? newest : r->max;
    r->x->covered = position + b->size_bytes;
    return true;
}

/* The scan starts at the last entry, because the batches between it and `covered` contribute to
 * the running maximum timestamp. */
static int index_extend(struct store *s, const struct plog *p, const struct log_segment *g,
                        struct log_index *x, uint32_t limit, struct err *err)
{
    if (x->covered == limit || g->hole >= limit) {
        x->covered = limit;
        return 0;
    }
    struct rebuild r = {.s = s, .p = p, .g = g, .x = x, .max = -1};
    uint32_t from = 0;
    int64_t offset = g->base;
    if (x->n) {
        from = x->entry[x->n - 1].position;
        offset += x->entry[x->n - 1].offset;
        r.max = x->entry[x->n - 1].max_before;
    }
    return log_headers_scan(s, p, g, from, offset, limit, rebuild_visit, &r, err);
}

/* Prepends the loaded index to the entries that appends have added since startup. */
static void index_merge(struct log_segment *g, struct log_index *head)
{
    struct log_index *tail = g->index;
    if (!tail) {
        g->index = head;
        return;
    }
    while (head->interval < tail->interval) {
        log_index_thin(head);
    }
    /* A damaged batch may have raised the head's times; the tail's come from the appends. */
    for (uint32_t i = head->n; tail->n && i--;) {
        if (head->entry[i].max_before > tail->entry[0].max_before) {
            head->entry[i].max_before = tail->entry[0].max_before;
        }
    }
    for (uint32_t i = 0; i < tail->n; i++) {
        log_index_add(head, tail->entry[i]);
    }
    head->covered = tail->covered;
    log_index_free(tail);
    g->index = head;
}

struct log_index *log_index_known(struct store *s, const struct plog *p,
                                  const struct log_segment *g)
{
    const struct log_index *tail = g->index;
    uint32_t limit = tail ? tail->from : g->size;
    struct log_index *x = limit ? index_load(s, p, g, limit) : NULL;
    x = x ? x : log_index_new(s, 0);
    for (uint32_t i = 0; tail && i < tail->n; i++) {
        MEM_ROOM(x->entry, x->n, x->cap, 64);
        x->entry[x->n++] = tail->entry[i];
    }
    return x;
}

int log_index_get(struct store *s, struct plog *p, struct log_segment *g, struct log_index **out,
                  struct err *err)
{
    if (!g->index || g->index->from > 0) {
        uint32_t limit = g->index ? g->index->from : g->size;
        struct log_index *x = index_load(s, p, g, limit);
        if (!x) {
            if (g->belied) {
                log_segment_untimed(s, g); /* headers alone cannot restore its times */
            }
            x = log_index_new(s, 0);
        }
        int e = index_extend(s, p, g, x, limit, err);
        if (e) {
            log_index_free(x);
            return e;
        }
        index_merge(g, x);
        if (g != log_active(p)) {
            log_index_loaded(s, p, g);
        }
    }
    *out = g->index;
    return 0;
}
