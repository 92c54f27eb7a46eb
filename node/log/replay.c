/* Replaying the journal over the segments. Bytes are gathered per partition, written again even
 * where the file seems to have them (they may exist in the page cache alone), and synced. Those
 * that the journal only refers to were synced before it did. */
#include "log/internal.h"

#include "base/mem.h"

#include <errno.h>

struct gathered {
    struct plog *plog;
    int64_t segment;
    uint32_t generation;
    uint32_t position;
    uint32_t n;
    uint8_t *bytes; /* LOG_REPLAY_BUFFER_BYTES, NULL while empty */
    bool dir_there;
    struct gathered *next;
};

struct log_replay {
    struct store *s;
    int64_t now_ms;
    int64_t group_ms; /* when the group that is applied was written */
    struct map by_no; /* plog number -> struct gathered */
    struct gathered *first;
    size_t total_bytes; /* of buffers */
};

struct log_replay *log_replay_new(struct store *s, int64_t now_ms)
{
    struct log_replay *r = MEM_NEW(struct log_replay);
    r->s = s;
    r->now_ms = now_ms;
    map_init(&r->by_no, 1);
    return r;
}

void log_replay_free(struct log_replay *r)
{
    for (struct gathered *g = r->first, *next; g; g = next) {
        next = g->next;
        mem_free(g->bytes);
        mem_free(g);
    }
    map_free(&r->by_no);
    mem_free(r);
}

bool log_replay_intact(const uint8_t *p, const struct log_group_header *h)
{
    if (!log_group_header_intact(p, h)) {
        return false;
    }
    struct slice head =
        slice_of(p + LOG_GROUP_HEADER_BYTES, h->header_bytes - LOG_GROUP_HEADER_BYTES);
    struct slice body = slice_of(p + h->header_bytes, h->group_bytes - h->header_bytes);
    for (uint32_t i = 0; i < h->records_n; i++) {
        struct log_record rec;
        size_t n = log_record_get(head, &rec);
        if (!n) {
            return false;
        }
        head = slice_of(head.p + n, head.n - n);
        if (rec.kind != LOG_BATCH) {
            continue;
        }
        struct log_batch b;
        if (rec.size_bytes > body.n || rec.size_bytes < LOG_BATCH_HEADER_BYTES ||
            !log_batch_intact(slice_of(body.p, rec.size_bytes)) || !log_batch_parse(body.p, &b) ||
            b.crc != rec.crc || b.base_offset != rec.base_offset || b.epoch != rec.epoch) {
            return false;
        }
        body = slice_of(body.p + rec.size_bytes, body.n - rec.size_bytes);
    }
    return head.n == 0 && body.n == 0;
}

static int gathered_write(struct log_replay *r, struct gathered *g, struct err *err)
{
    if (!g->n) {
        return 0;
    }
    struct disk *d = r->s->disk;
    struct plog *p = g->plog;
    char path[DISK_PATH_MAX];
    if (!g->dir_there) {
        /* Also where the checkpoint knows the folder: a deletion that the journal has further on
         * may have removed it. */
        log_path_dir(&p->id, path);
        int e = d->make_dir(d, path);
        if (e) {
            return log_disk_error(err, "make", path, e);
        }
        g->dir_there = true;
        r->s->topics_dirty |= !p->dir_made;
        p->dir_made = true;
    }
    log_path_segment(&p->id, g->segment, g->generation, ".log", path);
    int e = d->write(d, path, g->position, g->bytes, g->n);
    r->s->stats.replayed_bytes += g->n;
    g->position += g->n;
    g->n = 0;
    return e ? log_disk_error(err, "write", path, e) : 0;
}

static int gather(struct log_replay *r, struct plog *p, const struct log_record *rec,
                  const uint8_t *bytes, struct err *err)
{
    struct slice key = slice_of(&p->no, sizeof p->no);
    struct gathered *g = map_get(&r->by_no, key);
    if (!g) {
        g = MEM_NEW(struct gathered);
        g->plog = p;
        g->next = r->first;
        r->first = g;
        map_put(&r->by_no, key, g);
    }
    if (g->segment != rec->segment || g->generation != rec->generation ||
        g->position + g->n != rec->position) {
        int e = gathered_write(r, g, err);
        if (e) {
            return e;
        }
        g->segment = rec->segment;
        g->generation = rec->generation;
        g->position = rec->position;
    }
    if (!g->bytes) {
        for (struct gathered *o = r->first; o && r->total_bytes >= LOG_REPLAY_TOTAL_BYTES;
             o = o->next) {
            int e = o->bytes ? gathered_write(r, o, err) : 0;
            if (e) {
                return e;
            }
            r->total_bytes -= o->bytes ? LOG_REPLAY_BUFFER_BYTES : 0;
            mem_free(o->bytes);
            o->bytes = NULL;
        }
        g->bytes = mem_alloc(LOG_REPLAY_BUFFER_BYTES);
        r->total_bytes += LOG_REPLAY_BUFFER_BYTES;
    }
    for (uint32_t at = 0; at < rec->size_bytes;) {
        uint32_t n = rec->size_bytes - at;
        uint32_t left = LOG_REPLAY_BUFFER_BYTES - g->n;
        n = n < left ? n : left;
        memcpy(g->bytes + g->n, bytes + at, n);
        g->n += n;
        at += n;
        int e = g->n == LOG_REPLAY_BUFFER_BYTES ? gathered_write(r, g, err) : 0;
        if (e) {
            return e;
        }
    }
    return 0;
}

static int disagree(const struct log_replay *r, struct err *err, uint32_t plog_no, const char *what)
{
    return err_set(
        err, ERR_CORRUPT,
        "the journal and the checkpoint disagree about replica number %u (%s): files in journal/ "
        "were exchanged or lost%s",
        plog_no, what, log_advice(r->s));
}

/* The first batch of an empty log may begin below its start: store_append_replica. */
static bool rebase(struct log_replay *r, struct plog *p, const struct log_record *rec)
{
    if (log_active(p)->size || p->start != p->end.offset || rec->base_offset < 0 ||
        rec->base_offset >= p->end.offset || rec->segment != rec->base_offset ||
        rec->generation <= p->generation || rec->records_n <= p->end.offset - rec->base_offset) {
        return false;
    }
    log_plog_trim(r->s, p, NULL, NULL);
    log_segment_rebase(p, rec->base_offset, rec->generation);
    p->generation_packed = p->generation_durable = p->generation;
    return true;
}

static int apply_batch(struct log_replay *r, struct plog *p, const struct log_record *rec,
                       const uint8_t *bytes /* NULL: in the segment */, struct err *err)
{
    if (rec->base_offset != p->end.offset && !rebase(r, p, rec)) {
        return disagree(r, err, rec->plog_no, "offsets are not contiguous");
    }
    struct log_segment *g = log_active(p);
    if (rec->segment != g->base || rec->generation != g->generation) {
        if (rec->segment != rec->base_offset || rec->segment <= g->base || !g->size ||
            rec->generation != p->generation || p->segments_n == LOG_SEGMENTS_MAX) {
            return disagree(r, err, rec->plog_no, "a segment begins at a different position");
        }
        g = log_segment_add(p, rec->segment);
    }
    if (rec->position != g->size || rec->records_n <= 0 ||
        rec->size_bytes > LOG_SEGMENT_MAX_BYTES - g->size ||
        rec->base_offset > INT64_MAX - rec->records_n) {
        return disagree(r, err, rec->plog_no, "a batch is at a different position");
    }
    g->new_file |= g->size == 0;
    g->dirty = p->dirty = true;
    struct log_batch b;
    g->belied |= bytes && log_batch_parse(bytes, &b) && rec->max_timestamp > b.max_timestamp;
    log_plog_account(r->s, p, g, rec->base_offset, rec->records_n, rec->size_bytes,
                     rec->max_timestamp, rec->epoch, r->group_ms);
    if (bytes && log_batch_is_empty(bytes))
        log_empty_note(g, g->size - rec->size_bytes, g->size);
    if (bytes && log_batch_is_sparse(bytes))
        log_sparse_note(g, g->size);
    if (!bytes) {
        g->verified_n = 0; /* nobody has looked at them in this life */
        return 0;
    }
    return gather(r, p, rec, bytes, err);
}

static int apply_create(struct log_replay *r, const struct log_record *rec, struct err *err)
{
    struct plog_id id;
    if (rec->inline_bytes.n != sizeof id) {
        return disagree(r, err, rec->plog_no, "its name is malformed");
    }
    memcpy(&id, rec->inline_bytes.p, sizeof id);
    if (log_plog_by_no(r->s, rec->plog_no) || store_find(r->s, &id)) {
        return disagree(r, err, rec->plog_no, "created twice");
    }
    struct plog *p = log_plog_new(r->s, &id, rec->plog_no);
    log_segment_add(p, 0);
    log_plog_link(r->s, p);
    if (rec->plog_no >= r->s->next_no) {
        r->s->next_no = rec->plog_no + 1;
    }
    return 0;
}

static void apply_delete(struct log_replay *r, struct plog *p)
{
    struct gathered *g = map_remove(&r->by_no, slice_of(&p->no, sizeof p->no));
    if (g) {
        struct gathered **at = &r->first;
        while (*at != g) {
            at = &(*at)->next;
        }
        *at = g->next;
        r->total_bytes -= g->bytes ? LOG_REPLAY_BUFFER_BYTES : 0;
        mem_free(g->bytes);
        mem_free(g);
    }
    log_plog_unlink(r->s, p);
    log_plog_forget(r->s, p);
    log_plog_free(p);
}

static int apply_hole(struct log_replay *r, struct plog *p, const struct log_record *rec,
                      struct err *err)
{
    struct log_segment *g = &p->segment[log_segment_at(p, rec->held)];
    if (rec->held <= g->base || rec->held > p->start || rec->generation >= g->size) {
        return disagree(r, err, rec->plog_no, "a hole that is not below the log start");
    }
    g->hole = rec->generation;
    g->hole_offset = rec->held;
    if (g == log_active(p)) {
        log_roll(p);
    }
    return 0;
}

static int apply_truncate(struct log_replay *r, struct plog *p, const struct log_record *rec,
                          struct err *err)
{
    struct log_cut cut = {.offset = rec->base_offset,
                          .segment = rec->segment,
                          .generation = rec->generation,
                          .position = rec->position,
                          .max_timestamp = rec->max_timestamp,
                          .max_offset = rec->max_offset,
                          .next_generation = rec->next_generation};
    if (cut.offset < p->start || cut.offset > p->end.offset) {
        return disagree(r, err, rec->plog_no, "truncated outside its range");
    }
    if (cut.segment == -1) {
        log_epochs_cut(p, cut.offset);
        return 0;
    }
    const struct log_segment *g = &p->segment[log_segment_at(p, cut.offset)];
    bool within = cut.position
                      ? cut.offset > cut.segment && cut.max_offset >= cut.segment &&
                            cut.max_offset < cut.offset && cut.max_timestamp >= -1 &&
                            (g = log_segment_find(p, cut.segment, cut.generation)) != NULL &&
                            cut.position <= g->size &&
                            (g == log_active(p) || cut.offset <= g[1].base)
                      : cut.offset == p->end.offset || g->base == cut.offset;
    if (!within || cut.next_generation <= p->generation || p->segments_n == LOG_SEGMENTS_MAX) {
        return disagree(r, err, rec->plog_no, "cut elsewhere");
    }
    struct gathered *x = map_get(&r->by_no, slice_of(&p->no, sizeof p->no));
    if (x) {
        int e = gathered_write(r, x, err); /* beyond the cut it is garbage, which the sweep takes */
        if (e) {
            return e;
        }
    }
    log_plog_cut(r->s, p, &cut, false);
    p->generation_packed = p->generation_durable = p->generation;
    return 0;
}

static int apply_reset(struct log_replay *r, struct plog *p, const struct log_record *rec,
                       struct err *err)
{
    if (rec->value < 0 || rec->generation <= p->generation) {
        return disagree(r, err, rec->plog_no, "it restarts at an invalid position");
    }
    struct gathered *x = map_get(&r->by_no, slice_of(&p->no, sizeof p->no));
    if (x) {
        x->n = 0;
    }
    log_plog_empty(r->s, p, rec->value, rec->generation, false);
    p->generation_packed = p->generation_durable = p->generation;
    p->start = p->start_wanted = p->start_packed = rec->value;
    return 0;
}

static int apply(struct log_replay *r, const struct log_record *rec, const uint8_t *body,
                 struct err *err)
{
    if (rec->kind == LOG_CREATE) {
        return apply_create(r, rec, err);
    }
    struct plog *p = log_plog_by_no(r->s, rec->plog_no);
    if (!p) {
        return disagree(r, err, rec->plog_no, "it does not exist");
    }
    switch (rec->kind) {
    case LOG_BATCH:
        return apply_batch(r, p, rec, body, err);
    case LOG_STORED:
        return apply_batch(r, p, rec, NULL, err);
    case LOG_DELETE:
        apply_delete(r, p);
        return 0;
    case LOG_START:
        if (rec->value > p->start && rec->value <= p->end.offset) {
            p->start = p->start_wanted = p->start_packed = rec->value;
            /* A start at the very end went with a roll (plog_delete_before, expired): the file of
             * what was the active segment is gone. */
            if (rec->value == p->end.offset && log_active(p)->size) {
                log_roll(p);
            }
        }
        return rec->generation ? apply_hole(r, p, rec, err) : 0;
    case LOG_NOTE:
        if (rec->value < 0 || rec->value > p->end.offset) {
            return disagree(r, err, rec->plog_no, "a note for an offset beyond the end");
        }
        buf_unref(p->note);
        p->note = buf_from(rec->inline_bytes.p, rec->inline_bytes.n);
        p->note_offset = rec->value;
        return 0;
    case LOG_TRUNCATE:
        return apply_truncate(r, p, rec, err);
    case LOG_RESET:
        return apply_reset(r, p, rec, err);
    case LOG_EPOCH:
        if (rec->value < 0 || rec->value > p->end.offset) {
            return disagree(r, err, rec->plog_no, "an epoch begins beyond its end");
        }
        log_epoch_add(p, rec->epoch, rec->value);
        return 0;
    case LOG_CLEANED:
        return log_swap_replay(p, rec->inline_bytes)
                   ? 0
                   : disagree(r, err, rec->plog_no, "other segments were compacted");
    case LOG_WATERMARK:
        p->watermark = rec->value > p->watermark ? rec->value : p->watermark;
        p->held = p->held_saved = rec->held > p->held ? rec->held : p->held;
        log_arrivals_replay(&p->arrivals, rec->inline_bytes);
        return 0;
    default:
        return disagree(r, err, rec->plog_no, "a record of an unknown kind");
    }
}

int log_replay_group(struct log_replay *r, const uint8_t *p, const struct log_group_header *h,
                     struct err *err)
{
    struct slice head =
        slice_of(p + LOG_GROUP_HEADER_BYTES, h->header_bytes - LOG_GROUP_HEADER_BYTES);
    const uint8_t *body = p + h->header_bytes;
    r->group_ms = h->time_ms ? h->time_ms : r->now_ms;
    r->s->own &= h->time_ms != 0;
    for (uint32_t i = 0; i < h->records_n; i++) {
        struct log_record rec;
        size_t n = log_record_get(head, &rec);
        head = slice_of(head.p + n, head.n - n);
        int e = apply(r, &rec, body, err);
        if (e) {
            return e;
        }
        body += rec.kind == LOG_BATCH ? rec.size_bytes : 0;
    }
    return 0;
}

/* ---- the end ---- */

/* Files and folders that were written to. */
struct syncs {
    struct disk *disk;
    const char *advice;
    struct disk_sync *v; /* owned; LOG_REPLAY_SYNCS of them */
    size_t n;
};

static int syncs_do(struct syncs *x, struct err *err)
{
    size_t which = 0;
    int e = x->n ? x->disk->sync_all(x->disk, x->v, x->n, &which) : 0;
    x->n = 0;
    if (e == -ENOENT) { /* nothing was replayed into it: the journal only refers to its bytes */
        return err_set(err, ERR_CORRUPT, "%s is missing%s", x->v[which].path, x->advice);
    }
    return e ? log_disk_error(err, "sync", x->v[which].path, e) : 0;
}

static int syncs_add(struct syncs *x, const char *path, bool is_dir, struct err *err)
{
    struct disk_sync *s = &x->v[x->n++];
    s->is_dir = is_dir;
    memcpy(s->path, path, strlen(path) + 1);
    return x->n == LOG_REPLAY_SYNCS ? syncs_do(x, err) : 0;
}

static int finish_plog(struct plog *p, struct syncs *x, struct err *err)
{
    bool new_file = false;
    char path[DISK_PATH_MAX];
    for (uint32_t i = 0; i < p->segments_n; i++) {
        struct log_segment *g = &p->segment[i];
        if (g->dirty) {
            log_path_segment(&p->id, g->base, g->generation, ".log", path);
            int e = log_missing_make(p, g, err);
            e = e ? e : syncs_add(x, path, false, err);
            if (e) {
                return e;
            }
        }
        new_file |= g->new_file;
        g->new_file = false;
    }
    log_path_dir(&p->id, path);
    return new_file ? syncs_add(x, path, true, err) : 0;
}

static int finish_plogs(struct store *s, struct err *err)
{
    struct syncs x = {
        .disk = s->disk, .advice = log_advice(s), .v = mem_alloc(LOG_REPLAY_SYNCS * sizeof *x.v)};
    int e = 0;
    for (struct plog *p = s->first; p && !e; p = p->next) {
        log_plog_trim(s, p, NULL, NULL);
        e = p->dirty ? finish_plog(p, &x, err) : 0;
        p->watermark = p->watermark < p->end.offset ? p->watermark : p->end.offset;
        if (p->watermark >= 0 && p->watermark < p->start) {
            p->watermark = p->start;
        }
        p->watermark_saved = p->watermark;
        p->synced = p->written = p->stable = p->end;
    }
    e = e ? e : syncs_do(&x, err);
    mem_free(x.v);
    return e;
}

static int save_index(struct store *s, struct plog *p, struct log_segment *g, struct err *err)
{
    struct log_index *x;
    char path[DISK_PATH_MAX];
    if (log_index_get(s, p, g, &x, NULL)) {
        return 0; /* it has left a suspicion, and a later read builds the index */
    }
    struct buf *b = log_index_encode(p, g, g->size);
    log_path_segment(&p->id, g->base, g->generation, ".index", path);
    int e = s->disk->write(s->disk, path, 0, b->data, b->n);
    buf_unref(b);
    log_index_free(g->index);
    g->index = NULL;
    return e ? log_disk_error(err, "write", path, e) : 0;
}

int log_replay_indexes(struct store *s, struct err *err)
{
    for (struct plog *p = s->first; p; p = p->next) {
        for (uint32_t i = 0; p->dirty && i < p->segments_n; i++) {
            struct log_segment *g = &p->segment[i];
            int e = g->dirty && g != log_active(p) ? save_index(s, p, g, err) : 0;
            if (e) {
                return e;
            }
            g->dirty = false;
        }
        p->dirty = false;
    }
    return 0;
}

int log_replay_finish(struct log_replay *r, struct err *err)
{
    struct store *s = r->s;
    for (struct gathered *g = r->first; g; g = g->next) {
        int e = gathered_write(r, g, err);
        if (e) {
            return e;
        }
    }
    int e = finish_plogs(s, err);
    if (e) {
        return e;
    }
    e = s->topics_dirty ? s->disk->sync_dir(s->disk, "topics") : 0;
    s->topics_dirty = false;
    return e ? log_disk_error(err, "sync", "topics", e) : 0;
}
