/* Scans a segment file, either over batch headers only or over whole, verified batches. */
#include "log/internal.h"

#include "base/mem.h"
#include "log/tail.h"

/* A scan never starts inside the segment's hole. */
static void skip_hole(const struct log_segment *g, uint32_t *from, int64_t *offset)
{
    if (g->hole && *from <= g->hole) {
        *from = g->hole;
        *offset = g->hole_offset;
    }
}

static void suspect(const struct plog *p, const struct log_segment *g, int64_t from, int64_t to)
{
    log_suspect((struct plog *)p, (struct log_segment *)g, from, to);
}

/* Builds a placeholder batch for the rest of a damaged range. Its records may have any timestamp
 * up to the segment's maximum. */
static bool damage_as_batch(const struct log_segment *g, uint32_t position, int64_t offset,
                            struct log_batch *b)
{
    const struct plog_damage *d = log_damage_above(g, offset);
    if (!d || d->first > offset || d->position > position || d->end <= position) {
        return false;
    }
    *b = (struct log_batch){.base_offset = offset,
                            .size_bytes = d->end - position,
                            .last_delta = (int32_t)(d->next - 1 - offset),
                            .base_timestamp = g->max_timestamp,
                            .max_timestamp = g->max_timestamp};
    return true;
}

int log_headers_scan(struct store *s, const struct plog *p, const struct log_segment *g,
                     uint32_t from, int64_t offset, uint32_t to, log_header_visit visit, void *arg,
                     struct err *err)
{
    char path[DISK_PATH_MAX];
    log_path_segment(&p->id, g->base, g->generation, ".log", path);
    skip_hole(g, &from, &offset);
    to = to > from ? to : from;
    uint32_t cap = to - from < LOG_SCAN_BYTES ? to - from : LOG_SCAN_BYTES;
    uint8_t *chunk = mem_alloc(cap + 1);
    uint32_t chunk_at = 0, chunk_n = 0, want = LOG_ALIGN; /* most scans end within a page or two */
    int64_t before = offset; /* previous batch, whose header may be the faulty one */
    int e = 0;
    while (from < to) {
        struct log_batch b;
        bool damaged = damage_as_batch(g, from, offset, &b);
        if (!damaged && (from < chunk_at || from + LOG_BATCH_HEADER_BYTES > chunk_at + chunk_n)) {
            uint32_t n = want < cap ? want : cap;
            n = to - from < n ? to - from : n;
            want = want < cap ? want * 2 : want; /* capped, or it would wrap to 0 */
            int64_t got = store_segment_read(s, path, log_segment_handle(p, g), from, chunk, n);
            if (got < 0) {
                e = log_disk_error(err, "read", path, got);
                break;
            }
            chunk_at = from;
            chunk_n = (uint32_t)got;
        }
        if (!damaged && (from + LOG_BATCH_HEADER_BYTES > chunk_at + chunk_n ||
                         !log_batch_parse(chunk + (from - chunk_at), &b) ||
                         b.size_bytes > to - from || b.base_offset != offset)) {
            e = err_set(err, ERR_CORRUPT, "%s is damaged at byte %u: no batch begins there", path,
                        from);
            break;
        }
        if (!visit(arg, from, &b)) {
            break;
        }
        before = offset;
        offset = b.base_offset + b.last_delta + 1;
        from += b.size_bytes;
    }
    if (e) {
        suspect(p, g, before, offset + 1);
    }
    mem_free(chunk);
    return e;
}

/* Keeps the already buffered start of a batch, so that no byte is read twice. */
static int reader_fill(struct log_reader *r, size_t want, struct err *err)
{
    uint64_t left = r->end - r->position, chunk_end = r->chunk_at + r->n;
    size_t kept = r->position < chunk_end ? (size_t)(chunk_end - r->position) : 0;
    size_t n = want > kept + LOG_SCAN_BYTES * 4 ? want : kept + LOG_SCAN_BYTES * 4;
    n = left < n ? (size_t)left : n;
    if (kept) {
        memmove(r->bytes, r->bytes + r->n - kept, kept);
    }
    r->chunk_at = r->position;
    r->n = kept;
    if (n > r->cap) {
        r->bytes = mem_realloc(r->bytes, n);
        r->cap = n;
    }
    int64_t got = (r->cached ? r->disk->read_cached : r->disk->read)(
        r->disk, r->path, r->position + kept, r->bytes + kept, n - kept);
    if (got < 0) {
        return log_disk_error(err, "read", r->path, got);
    }
    r->n += (size_t)got;
    return 0;
}

static bool has_right_epoch(const struct log_reader *r, const struct log_batch *b)
{
    if (!r->epochs) {
        return b->base_offset < r->epoch_until ? b->epoch == r->epoch : b->epoch > r->epoch;
    }
    int32_t epoch = log_epoch_in(r->epochs, r->epochs_n, b->base_offset);
    return epoch < 0 || b->epoch == epoch;
}

int log_reader_next(struct log_reader *r, struct slice *batch, struct err *err)
{
    size_t want = LOG_BATCH_HEADER_BYTES;
    if (r->position >= r->end) {
        return 0;
    }
    for (int round = 0; round < 3; round++) {
        if (!r->bytes || r->position + want > r->chunk_at + r->n) {
            int e = reader_fill(r, want, err);
            if (e) {
                return e;
            }
        }
        const uint8_t *p = r->bytes + (r->position - r->chunk_at);
        struct log_batch b;
        if (r->position + want > r->chunk_at + r->n || !log_batch_parse(p, &b) ||
            b.size_bytes > r->end - r->position) {
            break;
        }
        if (want < b.size_bytes) {
            want = b.size_bytes;
            continue;
        }
        *batch = slice_of(p, b.size_bytes);
        if (!log_batch_intact(*batch) || b.base_offset != r->offset || !has_right_epoch(r, &b)) {
            break;
        }
        r->offset += b.last_delta + 1;
        r->position += b.size_bytes;
        return 1;
    }
    return err_set(err, ERR_CORRUPT,
                   "%s is damaged at byte %llu: the batch differs from what was written", r->path,
                   (unsigned long long)r->position);
}

int log_batches_read(struct store *s, const struct plog *p, const struct log_segment *g,
                     uint32_t from, int64_t offset, uint32_t to, log_batch_visit visit, void *arg,
                     uint32_t *end, struct err *err)
{
    char path[DISK_PATH_MAX];
    log_path_segment(&p->id, g->base, g->generation, ".log", path);
    skip_hole(g, &from, &offset);
    struct log_reader r = {.disk = s->disk,
                           .path = path,
                           .position = from,
                           .end = g->size,
                           .offset = offset,
                           .epochs = p->epoch,
                           .epochs_n = p->epochs_n};
    struct slice batch;
    int e = 1;
    while (r.position < to) {
        uint32_t at = (uint32_t)r.position;
        e = log_reader_next(&r, &batch, err);
        if (e != 1) {
            break;
        }
        visit(arg, at, batch);
    }
    if (e < 0) {
        suspect(p, g, r.offset, r.offset + 1);
    }
    *end = (uint32_t)r.position;
    mem_free(r.bytes);
    return e < 0 ? e : 0;
}
