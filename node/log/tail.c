#include "log/tail.h"

#include "base/mem.h"
#include "log/internal.h"
#include "log/tail_internal.h"

struct piece {
    struct buf *buf; /* owned reference */
    struct slice bytes;
    uint32_t position;
    int64_t next_offset; /* after its last batch */
    int64_t added_ms;
};

/* Pieces are in file order. There is a gap between two if the page cache took the bytes. */
struct log_tail {
    char path[DISK_PATH_MAX];
    uint64_t segment;    /* handle */
    struct piece *piece; /* owned; never empty */
    uint32_t n, cap;
};

struct log_tail_reader {
    uint64_t id;
    int64_t offset;
    bool has_read;    /* since the last run began */
    int64_t until_ms; /* it is expected to return until then */
};

/* ---- memory ---- */

/* A request can hold batches of many partitions, and any of them keeps all of it in memory. The
 * store therefore counts whole buffers, each once. */
static struct slice buffer_key(struct buf *const *b)
{
    return slice_of(b, sizeof(struct buf *));
}

static struct buf *buffer_hold(struct store *s, struct buf *b)
{
    uint32_t *holds = map_get(&s->tail_buffers, buffer_key(&b));
    if (!holds) {
        holds = MEM_NEW(uint32_t);
        map_put(&s->tail_buffers, buffer_key(&b), holds);
        s->stats.tail_bytes += b->cap;
    }
    ++*holds;
    return buf_ref(b);
}

static void buffer_release(struct store *s, struct buf *b)
{
    uint32_t *holds = map_get(&s->tail_buffers, buffer_key(&b));
    if (--*holds == 0) {
        mem_free(map_remove(&s->tail_buffers, buffer_key(&b)));
        s->stats.tail_bytes -= b->cap;
    }
    buf_unref(b);
}

/* Drops the leading pieces that end at or below `offset` or were added before `before_ms`. */
static void trim(struct store *s, struct plog *p, int64_t offset, int64_t before_ms)
{
    struct log_tail *t = p->tail;
    uint32_t n = 0;
    while (t && n < t->n &&
           (t->piece[n].next_offset <= offset || t->piece[n].added_ms < before_ms)) {
        buffer_release(s, t->piece[n++].buf);
    }
    if (!n) {
        return;
    }
    t->n -= n;
    memmove(t->piece, t->piece + n, t->n * sizeof *t->piece);
    if (!t->n) {
        map_remove(&s->tails, slice_str(t->path));
        mem_free(t->piece);
        mem_free(t);
        p->tail = NULL;
    }
}

void log_tail_drop(struct store *s, struct plog *p)
{
    trim(s, p, INT64_MAX, INT64_MAX);
}

void log_tail_tick(struct store *s, struct plog *p, int64_t now_ms)
{
    /* A reader that takes this long would have to read the following runs from the disk as well. */
    p->was_read |= p->tail && p->tail->piece[0].added_ms < now_ms - LOG_TAIL_MS;
    trim(s, p, -1, now_ms - LOG_TAIL_MS);
}

static bool has_room(const struct store *s, const struct log_entry *e, uint64_t memory_bytes)
{
    const struct plog *p = e->plog;
    const struct log_segment *g = log_segment_find(e->plog, e->segment, e->generation);
    return g && s->stats.tail_bytes + memory_bytes <= s->config.tail_bytes &&
           (!p->tail || p->tail->segment == log_segment_handle(p, g));
}

static void append(struct store *s, const struct log_entry *e, struct buf *b, struct slice bytes,
                   int64_t now_ms)
{
    struct plog *p = e->plog;
    if (!p->tail) {
        p->tail = MEM_NEW(struct log_tail);
        p->tail->segment = log_segment_handle(p, log_segment_find(p, e->segment, e->generation));
        log_path_segment(&p->id, e->segment, e->generation, ".log", p->tail->path);
        map_put(&s->tails, slice_str(p->tail->path), p->tail);
    }
    struct log_tail *t = p->tail;
    MEM_ROOM(t->piece, t->n, t->cap, 16);
    t->piece[t->n++] = (struct piece){.buf = buffer_hold(s, b),
                                      .bytes = bytes,
                                      .position = e->position,
                                      .next_offset = e->base_offset + e->records_n,
                                      .added_ms = now_ms};
}

void log_tail_add(struct store *s, const struct log_entry *e, int64_t now_ms)
{
    append(s, e, e->buf, e->bytes, now_ms);
    e->plog->tail_until_ms = now_ms + LOG_FLOOD_MS;
}

/* Such a batch goes through the page cache, but the next run evicts the page that they share. It is
 * copied, because its buffer can be the journal's. */
void log_tail_note_batch(struct store *s, const struct log_entry *e, struct slice bytes)
{
    if (s->steady_ms < e->plog->tail_until_ms && has_room(s, e, bytes.n)) {
        struct buf *copy = buf_from(bytes.p, bytes.n);
        append(s, e, copy, buf_bytes(copy), s->steady_ms);
        buf_unref(copy);
    }
}

/* ---- readers ---- */

static int64_t slowest_offset(const struct plog *p)
{
    int64_t offset = INT64_MAX;
    for (uint8_t i = 0; i < p->readers_n; i++) {
        offset = p->reader[i].offset < offset ? p->reader[i].offset : offset;
    }
    return offset;
}

static void reader_remove(struct plog *p, uint8_t i)
{
    p->readers_n--;
    memmove(&p->reader[i], &p->reader[i + 1], (size_t)(p->readers_n - i) * sizeof *p->reader);
}

/* The readers are in the order of their last requests. */
void plog_note_reader(struct store *s, struct plog *p, uint64_t reader, int64_t offset)
{
    uint8_t i = 0;
    while (i < p->readers_n && p->reader[i].id != reader) {
        i++;
    }
    if (i < p->readers_n) {
        reader_remove(p, i);
    } else if (i == LOG_TAIL_READERS) {
        p->was_read |= p->reader[0].has_read || s->steady_ms < p->reader[0].until_ms;
        reader_remove(p, 0);
    } else {
        p->reader = mem_realloc(p->reader, (i + 1u) * sizeof *p->reader);
    }
    p->reader[p->readers_n++] =
        (struct log_tail_reader){.id = reader, .offset = offset, .has_read = true};
    if (p->tail) {
        trim(s, p, slowest_offset(p), INT64_MIN);
    }
}

void log_tail_note_read(struct plog *p, int64_t offset)
{
    p->was_read |= offset < slowest_offset(p);
}

/* A reader's timer starts at the first run after its read, because a consumer that waits at the end
 * of an idle partition has no reason to read again before then. */
static void expire_readers(struct plog *p, int64_t now_ms)
{
    if (p->was_read) {
        p->was_read = false;
        p->reader_until_ms = now_ms + LOG_READER_MS;
    }
    for (uint8_t i = p->readers_n; i--;) {
        struct log_tail_reader *r = &p->reader[i];
        r->until_ms = r->has_read ? now_ms + LOG_READER_MS : r->until_ms;
        r->has_read = false;
        if (now_ms >= r->until_ms) {
            reader_remove(p, i);
        }
    }
}

/* Will the slowest reader reach this run while it is in memory? */
static bool readers_keep_up(const struct store *s, const struct log_entry *first,
                            const struct log_segment *g)
{
    int64_t offset = slowest_offset(first->plog);
    if (offset < g->base || offset > first->base_offset || !g->index) {
        return false;
    }
    const struct log_index_entry *at = log_index_by_offset(g->index, (uint32_t)(offset - g->base));
    return first->position - (at ? at->position : 0) <= s->config.tail_bytes / 2;
}

enum log_run_cache log_tail_choose(struct store *s, const struct log_entry *first,
                                   uint64_t memory_bytes, int64_t now_ms)
{
    struct plog *p = first->plog;
    const struct log_segment *g = log_segment_find(p, first->segment, first->generation);
    expire_readers(p, now_ms);
    if (now_ms < p->reader_until_ms) {
        return RUN_PAGE_CACHE;
    }
    if (!p->readers_n) {
        return RUN_UNCACHED;
    }
    bool fits = has_room(s, first, memory_bytes);
    return fits && readers_keep_up(s, first, g) ? RUN_TAIL : RUN_PAGE_CACHE;
}

/* ---- reading ---- */

/* Returns the index of the first piece that ends after `position`. */
static uint32_t piece_from(const struct log_tail *t, uint64_t position)
{
    uint32_t lo = 0, hi = t->n;
    while (lo < hi) {
        uint32_t middle = lo + (hi - lo) / 2;
        if (t->piece[middle].position + t->piece[middle].bytes.n <= position) {
            lo = middle + 1;
        } else {
            hi = middle;
        }
    }
    return lo;
}

size_t store_tail_find(const struct store *s, const char *path, uint64_t segment, uint64_t position,
                       size_t *size, struct slice *out, size_t out_max)
{
    const struct log_tail *t = s->tails.n ? map_get(&s->tails, slice_str(path)) : NULL;
    if (!t || t->segment != segment) {
        return 0;
    }
    uint32_t i = piece_from(t, position);
    size_t n = 0, left = *size;
    for (; i < t->n && t->piece[i].position <= position && left && n < out_max; i++) {
        struct slice bytes = t->piece[i].bytes;
        size_t skip = (size_t)(position - t->piece[i].position);
        size_t take = bytes.n - skip < left ? bytes.n - skip : left;
        out[n++] = slice_of(bytes.p + skip, take);
        position += take;
        left -= take;
    }
    if (!n && left && i < t->n && t->piece[i].position - position < left) {
        *size = (size_t)(t->piece[i].position - position);
    }
    return n;
}

struct buf_slice store_tail_ref(const struct store *s, const char *path, uint64_t segment,
                                uint64_t position, size_t size)
{
    struct slice found;
    if (!store_tail_find(s, path, segment, position, &size, &found, 1)) {
        return (struct buf_slice){.bytes.n = size};
    }
    const struct log_tail *t = map_get(&s->tails, slice_str(path));
    return (struct buf_slice){buf_ref(t->piece[piece_from(t, position)].buf), found};
}

int64_t store_segment_read(const struct store *s, const char *path, uint64_t segment,
                           uint64_t position, void *to, size_t size)
{
    size_t done = 0;
    while (done < size) {
        struct slice found;
        size_t n = size - done;
        if (store_tail_find(s, path, segment, position + done, &n, &found, 1)) {
            memcpy((uint8_t *)to + done, found.p, found.n);
            done += found.n;
            continue;
        }
        int64_t got = s->disk->read(s->disk, path, position + done, (uint8_t *)to + done, n);
        if (got < 0) {
            return got;
        }
        done += (size_t)got;
        if ((size_t)got < n) {
            break;
        }
    }
    return (int64_t)done;
}

bool store_range_read(const struct store *s, const struct plog_range *range, uint64_t position,
                      void *to, size_t size)
{
    return store_segment_read(s, range->path, range->segment, position, to, size) == (int64_t)size;
}

void store_limit_tails(struct store *s, uint64_t bytes)
{
    s->config.tail_bytes = bytes < LOG_TAIL_MAX_BYTES ? bytes : LOG_TAIL_MAX_BYTES;
}
