/* Computes segment timestamps from the records. Clients get the maximum timestamp in a batch
 * header wrong, and some send -1. Trusting it would break lookups by time and delete recent
 * records. This release checks batches on arrival. Data stored by earlier releases is scanned
 * here once, in the background: a slice at a time, starting with the oldest segments of all
 * replicas. Until a segment is scanned, only retention by size applies to it. */
#include "log/internal.h"

#include "base/log.h"

/* Closes all existing segments, so that they can be scanned while new batches go to segments
 * written by this release. */
static void inherit(struct store *s)
{
    int64_t time_ms = log_time_ms(s, s->last_tick_ms);
    s->spared.until_ms = time_ms + LOG_SPARE_MS;
    s->inherited = true;
    for (struct plog *p = s->first; p; p = p->next) {
        for (uint32_t i = 0; i < p->segments_n; i++) {
            struct log_segment *g = &p->segment[i];
            bool last = g == log_active(p);
            g->spared = last && g->size;
            g->appended_ms =
                last || !g[1].created_ms ? time_ms : g[1].created_ms; /* an upper bound */
            if (g->size) {
                log_segment_untimed(s, g);
            }
        }
        if (log_active(p)->size && log_segment_may_add(p)) {
            log_segment_add(p, p->end.offset);
        }
    }
}

void log_times_own(struct store *s)
{
    if (s->clean && !s->own) {
        inherit(s);
    }
    s->own = true;
}

/* ---- one segment ---- */

static void timing_begin(struct store *s, const struct plog *p, const struct log_segment *g)
{
    log_index_free(s->timing.index);
    s->timing = (struct log_timing){.active = true,
                                    .asked = s->timing.asked,
                                    .plog_no = p->no,
                                    .segment = g->base,
                                    .generation = g->generation,
                                    .size = g->size,
                                    .offset = g->base,
                                    .max_timestamp = -1,
                                    .max_offset = g->base,
                                    .index = log_index_new(s, 0)};
}

static void timing_visit(void *arg, uint32_t position, struct slice batch)
{
    struct log_timing *t = arg;
    struct log_batch b;
    int64_t newest = log_batch_newest(batch);
    log_batch_parse(batch.p, &b);
    log_index_add(t->index,
                  (struct log_index_entry){.offset = (uint32_t)(b.base_offset - t->segment),
                                           .position = position,
                                           .max_before = t->max_timestamp});
    if (newest > t->max_timestamp) {
        t->max_timestamp = newest;
        t->max_offset = b.base_offset;
    }
    t->belied |= newest > b.max_timestamp;
    t->index->covered = position + b.size_bytes;
    t->offset = b.base_offset + b.last_delta + 1;
}

/* Returns true when the scan of the segment is finished. */
static bool timing_step(struct store *s, struct plog *p, struct log_segment *g, uint32_t bytes)
{
    struct log_timing *t = &s->timing;
    struct err err = {0};
    uint32_t to = t->size - t->at > bytes ? t->at + bytes : t->size;
    int e = log_batches_read(s, p, g, t->at, t->offset, to, timing_visit, t, &t->at, &err);
    if (!e && t->at < t->size) {
        return false;
    }
    g->timed = true;
    t->active = false;
    if (e) { /* a client that reads it will get the same error */
        log_event(LOG_ERROR, "log", "the times of a segment remain those of its headers",
                  LOG_T("why", err.msg));
        return true;
    }
    g->max_timestamp = t->max_timestamp;
    g->max_offset = t->max_offset;
    g->belied = t->belied;
    log_index_put(s, p, g, t->index);
    t->index = NULL;
    return true;
}

void log_times_settle(struct store *s, struct plog *p, struct log_segment *g)
{
    if (!g->timed && g != log_active(p) && g->size <= LOG_TIMES_SETTLE_BYTES &&
        log_readable(p, g, &p->stable) == g->size) {
        timing_begin(s, p, g);
        timing_step(s, p, g, g->size);
    }
}

/* ---- all segments, in turn ---- */

static struct log_segment *oldest_untimed(const struct plog *p)
{
    for (uint32_t i = 0; i + 1 < p->segments_n; i++) {
        struct log_segment *g = &p->segment[i];
        if (!g->timed && log_readable(p, g, &p->stable) == g->size) {
            return g;
        }
    }
    return NULL;
}

/* Returns the next replica with an unscanned segment, in round-robin order. */
static struct plog *next_untimed(const struct store *s)
{
    const struct plog *last = log_plog_by_no(s, s->timed_no);
    struct plog *from = last && !last->deleted && last->next ? last->next : s->first, *p;
    for (p = from; p; p = p->next) {
        if (oldest_untimed(p)) {
            return p;
        }
    }
    for (p = s->first; p != from; p = p->next) {
        if (oldest_untimed(p)) {
            return p;
        }
    }
    return NULL;
}

/* Are unscanned segments left? They are not yet completely on disk. */
static bool are_left(const struct store *s)
{
    for (const struct plog *p = s->first; p; p = p->next) {
        for (uint32_t i = 0; i + 1 < p->segments_n; i++) {
            if (!p->segment[i].timed) {
                return true;
            }
        }
    }
    return false;
}

static struct log_segment *timing_segment(const struct store *s, struct plog **p)
{
    const struct log_timing *t = &s->timing;
    *p = t->active ? log_plog_by_no(s, t->plog_no) : NULL;
    struct log_segment *g =
        *p && !(*p)->deleted ? log_segment_find(*p, t->segment, t->generation) : NULL;
    return g && !g->timed && g->size == t->size ? g : NULL;
}

bool store_times_next(struct store *s, int64_t now_ms, struct plog_range *out)
{
    struct plog *p;
    if (now_ms < store_times_deadline_ms(s)) {
        return false;
    }
    const struct log_segment *g = timing_segment(s, &p);
    if (!g) {
        p = next_untimed(s);
        if (!p) {
            s->untimed = are_left(s);
            s->times_again_ms = now_ms + LOG_TICK_MS;
            return false;
        }
        g = oldest_untimed(p);
        s->timed_no = p->no;
        timing_begin(s, p, g);
    }
    struct log_timing *t = &s->timing;
    uint32_t left = t->size - t->at;
    t->asked = true;
    *out = (struct plog_range){.segment = log_segment_handle(p, g),
                               .position = t->at,
                               .size_bytes =
                                   left < LOG_TIMES_SLICE_BYTES ? left : LOG_TIMES_SLICE_BYTES,
                               .first_offset = t->offset};
    log_path_segment(&p->id, g->base, g->generation, ".log", out->path);
    return true;
}

int64_t store_times_deadline_ms(const struct store *s)
{
    return s->untimed && !s->timing.asked && !s->failed ? s->times_again_ms : INT64_MAX;
}

void store_times_look(struct store *s, int64_t now_ms, struct disk_ops *ops)
{
    struct plog *p;
    s->timing.asked = false;
    s->times_again_ms = now_ms + LOG_TIMES_AGAIN_MS;
    struct log_segment *g = timing_segment(s, &p);
    if (!g || !timing_step(s, p, g, LOG_TIMES_SLICE_BYTES) || !g->index || g->dirty) {
        return; /* the next checkpoint saves the index of a dirty one */
    }
    if (g->index->from > 0) {
        return; /* the scan has failed, and left the partial index */
    }
    char path[DISK_PATH_MAX];
    struct buf *b = log_index_encode(p, g, g->size);
    log_path_segment(&p->id, g->base, g->generation, ".index", path);
    disk_op_add_part(disk_ops_add(ops, DISK_BACKGROUND, DISK_WRITE, path), b, buf_bytes(b));
    buf_unref(b);
}
