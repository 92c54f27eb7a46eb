/* Reads: from an offset or a time to a range of a segment file, and the check of what is in it. */
#include "log/internal.h"
#include "log/recent.h"
#include "log/tail_internal.h"

#include "base/codec.h"
#include "base/mem.h"
#include "wire/batch.h"

struct seek {
    int64_t offset;
    uint32_t position;
    struct log_batch batch;
    bool found;
};

static bool seek_visit(void *arg, uint32_t position, const struct log_batch *b)
{
    struct seek *k = arg;
    if (b->base_offset + b->last_delta < k->offset) {
        return true;
    }
    k->position = position;
    k->batch = *b;
    k->found = true;
    return false;
}

/* The batch that holds k->offset, which is below the readable end of g. */
static int seek(struct store *s, struct plog *p, struct log_segment *g, const struct log_mark *to,
                struct seek *k, struct err *err)
{
    uint32_t from = 0;
    int64_t offset = g->base;
    bool known = false;
    for (int i = 0; p->places && i < LOG_CURSORS && !known; i++) {
        known = p->places->cursor[i].offset == k->offset && p->places->cursor[i].segment == g->base;
        from = known ? p->places->cursor[i].position : 0;
        offset = known ? k->offset : offset;
    }
    if (!known && k->offset > g->base) {
        struct log_index *x;
        int e = log_index_get(s, p, g, &x, err);
        if (e) {
            return e;
        }
        const struct log_index_entry *at = log_index_by_offset(x, (uint32_t)(k->offset - g->base));
        from = at ? at->position : 0;
        offset += at ? at->offset : 0;
    }
    int e = log_headers_scan(s, p, g, from, offset, log_readable(p, g, to), seek_visit, k, err);
    if (!e && !k->found) {
        log_suspect(p, g, offset, k->offset + 1);
        e = err_set(err, ERR_CORRUPT, "offset %lld is missing in segment %lld",
                    (long long)k->offset, (long long)g->base);
    }
    return e;
}

/* Like seek, but it may set only the batch's offsets and size. A batch that was written too long
 * ago to be served unchecked is looked up in the file. */
static int seek_extent(struct store *s, struct plog *p, struct log_segment *g,
                       const struct log_mark *to, struct seek *k, struct err *err)
{
    const struct log_recent_batch *r =
        p->places ? log_recent_find(p->places->recent, k->offset) : NULL;
    int64_t checked_ms;
    if (!r || !log_verified_has(s, g, r->position, r->position + r->size_bytes, &checked_ms)) {
        return seek(s, p, g, to, k, err);
    }
    k->position = r->position;
    k->batch = (struct log_batch){
        .base_offset = r->base_offset, .size_bytes = r->size_bytes, .last_delta = r->offsets_n - 1};
    return 0;
}

/* ERR_CORRUPT if the offset lies in a known damaged range; else *next is the first one above it. */
static int damage_ahead(const struct log_segment *g, int64_t offset,
                        const struct plog_damage **next, struct err *err)
{
    const struct plog_damage *d = *next = log_damage_above(g, offset);
    if (d && d->first <= offset) {
        return err_set(err, ERR_CORRUPT, "offsets %lld to %lld are damaged", (long long)d->first,
                       (long long)d->next - 1);
    }
    return 0;
}

static void cursor_put(struct plog *p, int64_t offset, int64_t segment, uint32_t position)
{
    if (!p->places) {
        p->places = MEM_NEW(struct log_places);
        for (int i = 0; i < LOG_CURSORS; i++) {
            p->places->cursor[i] = (struct log_cursor){.offset = -1};
        }
    }
    for (int i = 0; i < LOG_CURSORS; i++) {
        if (p->places->cursor[i].offset == offset) {
            return;
        }
    }
    p->places->cursor[p->cursor_next++ % LOG_CURSORS] =
        (struct log_cursor){.offset = offset, .segment = segment, .position = position};
}

/* Where a range that begins at k and may be max_bytes long ends: at the limit, at a place that the
 * index knows, or behind the first batch. *next: the offset that begins there. */
static int range_end(struct store *s, struct plog *p, struct log_segment *g, const struct seek *k,
                     uint64_t max_bytes, uint32_t limit, int64_t limit_offset, uint32_t *end,
                     int64_t *next, struct err *err)
{
    *end = limit;
    *next = limit_offset;
    if (limit - k->position <= max_bytes) {
        return 0;
    }
    *end = k->position + k->batch.size_bytes;
    *next = k->batch.base_offset + k->batch.last_delta + 1;
    if (k->batch.size_bytes >= max_bytes) {
        return 0;
    }
    struct log_index *x;
    int e = log_index_get(s, p, g, &x, err);
    if (e) {
        return e;
    }
    const struct log_index_entry *at = log_index_by_position(x, k->position + (uint32_t)max_bytes);
    if (at && at->position > *end && at->position <= limit) {
        *end = at->position;
        *next = g->base + at->offset;
    }
    return 0;
}

static int read_below(struct store *s, struct plog *p, int64_t offset, uint64_t max_bytes,
                      const struct log_mark *to, int64_t below_offset, struct plog_range *out,
                      struct err *err)
{
    if (offset < p->start || offset > to->offset) {
        return err_set(err, ERR_INVALID, "offset %lld is not within %lld and %lld",
                       (long long)offset, (long long)p->start, (long long)to->offset);
    }
    *out = (struct plog_range){.first_offset = offset, .verified = true};
    if (max_bytes > 1) { /* else it looks up one batch, and no more is expected to follow */
        log_tail_note_read(p, offset);
    }
    int64_t most = below_offset < to->offset ? below_offset : to->offset;
    if (offset >= most || offset < p->segment[0].base) { /* the latter: a reset is under way */
        return 0;
    }
    uint32_t i = log_segment_at(p, offset);
    struct log_segment *g = &p->segment[i];
    struct seek k = {.offset = offset};
    const struct plog_damage *damage;
    int e = damage_ahead(g, offset, &damage, err);
    e = e ? e : seek_extent(s, p, g, to, &k, err);
    if (e) {
        return e;
    }
    uint32_t limit = log_readable(p, g, to);
    int64_t limit_offset = g->base == to->segment ? to->offset : p->segment[i + 1].base;
    if (damage && damage->position < limit) {
        limit = damage->position;
        limit_offset = damage->first;
    }
    if (most < limit_offset) {
        struct seek m = {.offset = most};
        e = seek_extent(s, p, g, to, &m, err);
        if (e) {
            return e;
        }
        limit = m.position; /* a batch that reaches beyond is not given out */
        limit_offset = m.batch.base_offset;
        if (limit <= k.position) {
            return 0;
        }
    }
    uint32_t end;
    int64_t next;
    e = range_end(s, p, g, &k, max_bytes, limit, limit_offset, &end, &next, err);
    if (e) {
        return e;
    }
    log_path_segment(&p->id, g->base, g->generation, ".log", out->path);
    out->segment = log_segment_handle(p, g);
    out->position = k.position;
    out->size_bytes = end - k.position;
    out->max_bytes = max_bytes;
    out->first_batch_bytes = k.batch.size_bytes;
    out->first_offset = k.batch.base_offset;
    out->next_offset = next;
    out->may_begin_in_gap = offset > k.batch.base_offset && k.batch.records_n <= k.batch.last_delta;
    out->verified = log_verified_has(s, g, k.position, end, &out->checked_ms);
    out->epoch = log_epoch_find(p, k.batch.base_offset, &out->epoch_until);
    cursor_put(p, next, next == limit_offset && end == g->size && g != log_active(p) ? -1 : g->base,
               end);
    return 0;
}

int plog_read(struct store *s, struct plog *p, int64_t offset, uint64_t max_bytes,
              int64_t below_offset, struct plog_range *out, struct err *err)
{
    return read_below(s, p, offset, max_bytes, &p->stable, below_offset, out, err);
}

int plog_read_written(struct store *s, struct plog *p, int64_t offset, uint64_t max_bytes,
                      struct plog_range *out, struct err *err)
{
    return read_below(s, p, offset, max_bytes, &p->written, INT64_MAX, out, err);
}

/* A truncation may have removed some or all of the batches that the row writes. */
static bool row_begins_at(const struct log_row *r, int64_t offset)
{
    const struct log_segment *g = log_segment_find(r->plog, r->segment, r->generation);
    return g && r->position + r->bytes <= g->size &&
           (int64_t)be64_get(r->part[0].bytes.p) == offset;
}

/* The bytes are copied, so that a slow follower does not keep producers' requests in memory. */
struct buf *plog_read_unwritten(struct plog *p, int64_t offset, uint64_t max_bytes,
                                struct plog_range *out)
{
    struct log_row *r = p->row_first;
    while (r && r->mark.offset <= offset) {
        r = r->plog_next;
    }
    if (!r || r->bytes > max_bytes || r->bytes > LOG_UNWRITTEN_MAX_BYTES ||
        !row_begins_at(r, offset)) {
        return NULL;
    }
    if (!r->copy) {
        r->copy = buf_new(r->bytes);
        for (uint32_t i = 0; i < r->parts_n; i++) {
            memcpy(r->copy->data + r->copy->n, r->part[i].bytes.p, r->part[i].bytes.n);
            r->copy->n += r->part[i].bytes.n;
        }
    }
    *out = (struct plog_range){.size_bytes = r->bytes,
                               .first_offset = offset,
                               .next_offset = r->mark.offset,
                               .verified = true};
    return r->copy;
}

/* ---- whole batches of a range ---- */

static struct log_reader reader_of(struct disk *disk, const struct plog_range *range)
{
    return (struct log_reader){.disk = disk,
                               .path = range->path,
                               .position = range->position,
                               .end = range->position + range->size_bytes,
                               .offset = range->first_offset,
                               .epoch = range->epoch,
                               .epoch_until = range->epoch_until};
}

/* The same with the exact leader epoch of each batch. */
static struct log_reader reader_in(const struct plog *p, const struct plog_range *range)
{
    struct log_reader r = reader_of(p->store->disk, range);
    r.epochs = p->epoch;
    r.epochs_n = p->epochs_n;
    return r;
}

/* g: the segment in which empty and sparse batches are noted, or NULL. */
static int check_all(struct log_reader *r, struct log_segment *g, struct err *err)
{
    struct slice batch;
    int e;
    while ((e = log_reader_next(r, &batch, err)) == 1) {
        if (g && log_batch_is_empty(batch.p)) {
            log_empty_note(g, (uint32_t)(r->position - batch.n), (uint32_t)r->position);
        }
        if (g && log_batch_is_sparse(batch.p))
            log_sparse_note(g, (uint32_t)r->position);
    }
    mem_free(r->bytes);
    return e;
}

int plog_range_check(struct disk *disk, const struct plog_range *range, struct err *err)
{
    struct log_reader r = reader_of(disk, range);
    return check_all(&r, NULL, err);
}

bool store_range_is_verified(const struct store *s, const struct plog_range *r)
{
    return r->verified && log_check_is_recent(s, r->checked_ms);
}

/* NULL: the range is no longer part of the log. */
static struct log_segment *segment_of(struct plog *p, const struct plog_range *r)
{
    struct log_segment *g = &p->segment[log_segment_at(p, r->first_offset)];
    return log_segment_handle(p, g) == r->segment && r->position < g->size ? g : NULL;
}

static uint32_t end_in(const struct log_segment *g, const struct plog_range *r)
{
    uint64_t end = r->position + r->size_bytes;
    return end < g->size ? (uint32_t)end : g->size;
}

void plog_range_verified(struct plog *p, const struct plog_range *r)
{
    struct log_segment *g = segment_of(p, r);
    if (g) {
        log_verified_add(p->store, g, (uint32_t)r->position, end_in(g, r));
    }
}

static void verify_cached(struct store *s, struct plog *p, struct plog_range *r)
{
    if (r->verified || !s->disk->read_cached || s->steady_ms < p->cold_until_ms) {
        return;
    }
    struct log_reader reader = reader_in(p, r);
    reader.cached = true;
    if (check_all(&reader, segment_of(p, r), NULL)) {
        p->cold_until_ms = s->steady_ms + LOG_COLD_MS;
        return;
    }
    plog_range_verified(p, r);
    r->verified = true;
    r->checked_ms = s->steady_ms;
}

void plog_verify_cached(struct store *s, struct plog *p, struct plog_range *r)
{
    bool catching_up = !r->verified || r->first_offset == p->ahead_offset;
    verify_cached(s, p, r);
    if (catching_up && r->verified && r->size_bytes >= LOG_AHEAD_LEAST_BYTES &&
        r->max_bytes <= LOG_AHEAD_MOST_BYTES) {
        s->ahead.log = p;
        s->ahead.offset = r->next_offset;
        s->ahead.max_bytes = r->max_bytes;
    }
}

void store_verify_ahead(struct store *s)
{
    struct plog *p = s->ahead.log;
    struct plog_range r;
    s->ahead.log = NULL;
    if (!p || p->deleted ||
        plog_read(s, p, s->ahead.offset, s->ahead.max_bytes, INT64_MAX, &r, NULL) || r.verified) {
        return;
    }
    verify_cached(s, p, &r);
    p->ahead_offset = r.first_offset;
}

int plog_verify(struct store *s, struct plog *p, const struct plog_range *r, struct err *err)
{
    struct log_reader reader = reader_in(p, r);
    struct log_segment *g = segment_of(p, r);
    int e = check_all(&reader, g, err);
    if (e) {
        plog_suspect(p, r->first_offset, reader.offset + 1);
    } else if (g) {
        log_verified_add(s, g, (uint32_t)r->position, end_in(g, r));
    }
    return e;
}

int plog_scan(struct store *s, struct plog *p, int64_t from,
              bool (*visit)(void *arg, int64_t base_offset, struct slice batch), void *arg,
              struct err *err)
{
    bool more = true;
    from = from < p->start ? p->start : from;
    while (more && from < p->stable.offset) {
        struct plog_range range;
        int e = plog_read(s, p, from, UINT32_MAX / 2, INT64_MAX, &range, err);
        if (e) {
            return e;
        }
        struct log_reader r = reader_in(p, &range);
        struct slice batch;
        while (more && (e = log_reader_next(&r, &batch, err)) == 1) {
            struct log_batch b;
            log_batch_parse(batch.p, &b);
            from = b.base_offset + b.last_delta + 1;
            more = visit(arg, b.base_offset, batch);
        }
        mem_free(r.bytes);
        if (e < 0) {
            plog_suspect(p, r.offset, r.offset + 1);
            return e;
        }
    }
    return 0;
}

/* ---- by time ---- */

struct by_time {
    struct store *s;
    struct plog *p;
    struct log_segment *g;
    int64_t from, ms;
    bool by_header;
    int64_t offset, timestamp_ms; /* -1: not found yet */
    int error;
    struct err *err;
};

static bool time_visit(void *arg, uint32_t position, const struct log_batch *b)
{
    struct by_time *t = arg;
    int64_t checked_ms;
    bool passed =
        (b->max_timestamp < t->ms && !t->g->belied) || b->base_offset + b->last_delta < t->from;
    const struct plog_damage *d = log_damage_above(t->g, b->base_offset);
    if (d && d->first <= b->base_offset && d->next <= t->p->start) {
        return true; /* damage below the log start is never repaired */
    }
    /* A damaged header would make the caller miss the records of its batch. */
    if (passed && (t->by_header ||
                   log_verified_has(t->s, t->g, position, position + b->size_bytes, &checked_ms))) {
        return true;
    }
    if (t->by_header) {
        t->offset = b->base_offset > t->from ? b->base_offset : t->from;
        return false;
    }
    char path[DISK_PATH_MAX];
    log_path_segment(&t->p->id, t->g->base, t->g->generation, ".log", path);
    struct log_reader r = {.disk = t->s->disk,
                           .path = path,
                           .position = position,
                           .end = (uint64_t)position + b->size_bytes,
                           .offset = b->base_offset,
                           .epoch = b->epoch,
                           .epoch_until = INT64_MAX};
    struct slice batch;
    int e = log_reader_next(&r, &batch, t->err);
    bool found = e == 1 && !passed &&
                 log_batch_find_time(batch, t->from, t->ms, &t->offset, &t->timestamp_ms);
    const struct plog_damage *known;
    t->error = e < 0 ? e : 0;
    if (t->error && !damage_ahead(t->g, b->base_offset, &known, NULL)) {
        log_suspect(t->p, t->g, b->base_offset, b->base_offset + 1);
    }
    mem_free(r.bytes);
    return !found && !t->error;
}

static int find_time(struct store *s, struct plog *p, int64_t from, int64_t ms, bool by_header,
                     int64_t *offset, int64_t *timestamp_ms, struct err *err)
{
    *offset = *timestamp_ms = -1;
    log_times_own(s);
    for (uint32_t i = log_segment_at(p, from); i < p->segments_n; i++) {
        struct log_segment *g = &p->segment[i];
        log_times_settle(s, p, g);
        if (g->max_timestamp < ms || !log_readable(p, g, &p->stable)) {
            continue;
        }
        struct log_index *x;
        int e = log_index_get(s, p, g, &x, err);
        if (e) {
            return e;
        }
        const struct log_index_entry *at = log_index_by_time(x, ms);
        struct by_time t = {.s = s,
                            .p = p,
                            .g = g,
                            .from = from,
                            .ms = ms,
                            .by_header = by_header,
                            .err = err,
                            .offset = -1,
                            .timestamp_ms = -1};
        e = log_headers_scan(s, p, g, at ? at->position : 0, g->base + (at ? at->offset : 0),
                             log_readable(p, g, &p->stable), time_visit, &t, err);
        if (e || t.error) {
            return e ? e : t.error;
        }
        if (t.offset >= 0) {
            *offset = t.offset;
            *timestamp_ms = t.timestamp_ms;
            return 0;
        }
    }
    return 0;
}

int plog_find_time(struct store *s, struct plog *p, int64_t ms, int64_t *offset,
                   int64_t *timestamp_ms, struct err *err)
{
    return find_time(s, p, p->start, ms, false, offset, timestamp_ms, err);
}

int plog_find_time_from(struct store *s, struct plog *p, int64_t from, int64_t ms, int64_t *offset,
                        int64_t *timestamp_ms, struct err *err)
{
    return find_time(s, p, from > p->start ? from : p->start, ms, false, offset, timestamp_ms, err);
}

bool plog_range_is_timed(const struct plog *p, const struct plog_range *r)
{
    const struct log_segment *g = &p->segment[log_segment_at(p, r->first_offset)];
    return g->timed && !g->belied;
}

int plog_find_batch_time(struct store *s, struct plog *p, int64_t ms, int64_t *offset,
                         struct err *err)
{
    int64_t timestamp_ms;
    return find_time(s, p, p->start, ms, true, offset, &timestamp_ms, err);
}

int plog_time_at(struct store *s, struct plog *p, int64_t offset, int64_t *timestamp_ms,
                 struct err *err)
{
    const struct log_mark *to = &p->stable;
    if (offset < p->start || offset >= to->offset || offset < p->segment[0].base) {
        return err_set(err, ERR_INVALID, "offset %lld is not within %lld and %lld",
                       (long long)offset, (long long)p->start, (long long)to->offset);
    }
    struct seek k = {.offset = offset};
    struct log_segment *g = &p->segment[log_segment_at(p, offset)];
    const struct plog_damage *damage;
    int e = damage_ahead(g, offset, &damage, err);
    e = e ? e : seek(s, p, g, to, &k, err);
    if (e) {
        return e;
    }
    bool no_first = k.batch.attributes & (WIRE_BATCH_LOG_APPEND_TIME | WIRE_BATCH_DELETE_HORIZON);
    *timestamp_ms = no_first ? k.batch.max_timestamp : k.batch.base_timestamp;
    return 0;
}

int64_t plog_max_timestamp_ms(const struct plog *p, int64_t *offset)
{
    int64_t max = -1, of_batch = -1, exact = -1, time;
    log_times_own(p->store);
    for (uint32_t i = 0; i < p->segments_n; i++) {
        struct log_segment *g = &p->segment[i];
        if (offset) {
            log_times_settle(p->store, (struct plog *)p, g);
        }
        if (g->max_timestamp > max && g->size) {
            max = g->max_timestamp;
            of_batch = g->max_offset;
        }
    }
    if (offset) {
        /* The batch is known; the record is the first one that carries the time. */
        if (max >= 0) {
            plog_find_time(p->store, (struct plog *)p, max, &exact, &time, NULL);
        }
        *offset = exact >= 0 ? exact : of_batch;
    }
    return max;
}
