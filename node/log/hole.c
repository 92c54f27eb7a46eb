/* Frees the disk space of deleted records in a segment that also holds live ones. A segment is
 * sized for the retention that applied when it was written, so after a limit was lowered, or after
 * DeleteRecords, most of a large file may lie below the log start offset.
 *
 * The position of the first live batch is journalled first. When that record is synced, the bytes
 * before it are deallocated. Positions in the file do not change, and every walk over the segment
 * begins behind the hole. */
#include "log/internal.h"

struct first_live {
    int64_t start;
    uint32_t position;
    int64_t offset;
};

static bool find_first_live(void *arg, uint32_t position, const struct log_batch *b)
{
    struct first_live *f = arg;
    f->position = position;
    f->offset = b->base_offset;
    return b->base_offset + b->last_delta < f->start;
}

static int locate(struct store *s, struct plog *p, struct log_segment *g, struct first_live *f)
{
    struct log_index *x;
    int e = log_index_get(s, p, g, &x, NULL);
    if (e) {
        return e;
    }
    const struct log_index_entry *at = log_index_by_offset(x, (uint32_t)(f->start - g->base));
    return log_headers_scan(s, p, g, at ? at->position : 0, g->base + (at ? at->offset : 0),
                            log_readable(p, g, &p->stable), find_first_live, f, NULL);
}

int log_first_live(struct store *s, struct plog *p, struct log_segment *g, struct log_mark *out)
{
    struct first_live f = {.start = p->start};
    int e = locate(s, p, g, &f);
    *out = (struct log_mark){.offset = f.offset, .segment = g->base, .position = f.position};
    return e;
}

/* The checkpoint of a directory that release 0.1.0 wrote has no place for a hole. */
static bool checkpoint_can_hold(const struct store *s, int64_t now_ms)
{
    return !s->inherited &&
           (s->checkpoint.step == CHECKPOINT_NONE || log_time_ms(s, now_ms) >= s->spared.until_ms);
}

/* Damage below the log start is not repaired, but compaction would read it in every round. */
static bool has_dead_damage(const struct plog *p, const struct log_segment *g)
{
    return g->damage_n && g->damage[0].next <= p->start;
}

static void plan(struct store *s, struct plog *p, struct log_segment *g)
{
    struct first_live f = {.start = p->start};
    bool active = g == log_active(p);
    ASSERT(!p->hole_serial && p->start > g->base && s->hole_looks_left > 0);
    if (p->start != p->start_wanted || (!active && g[1].base <= p->start)) {
        return; /* recovery might drop the segment before replaying the record */
    }
    /* An active segment gets a hole only if it can be closed now. */
    if (active && (p->stable.offset != p->end.offset || !log_segment_may_add(p))) {
        return;
    }
    s->hole_looks_left--;
    p->hole_start = p->start;
    uint64_t least_bytes = has_dead_damage(p, g) ? 1 : s->config.hole_least_bytes;
    if (locate(s, p, g, &f) || f.position < g->hole + least_bytes) {
        return;
    }
    g->hole = f.position;
    g->hole_offset = f.offset;
    log_damage_punch(g);
    if (active) {
        log_roll(p); /* preallocation would fill the hole again */
    }
    struct log_entry *e = log_entry_push(s, LOG_START, p);
    e->value = p->start;
    e->generation = f.position;
    e->held = f.offset;
    p->hole_serial = e->serial;
}

void log_hole_tick(struct store *s, struct plog *p, int64_t now_ms, struct disk_ops *ops)
{
    struct log_segment *g = &p->segment[0];
    if (!g->hole) { /* the segment may have been removed while the record waited */
        p->hole_serial = 0;
        p->hole_packed = false;
    }
    if (p->hole_serial || p->reset_wanted || p->start <= g->base) {
        return;
    }
    /* The journal has the hole by now, so recovery will not read the bytes that go. */
    if (g->punched < g->hole) {
        char path[DISK_PATH_MAX];
        log_path_segment(&p->id, g->base, g->generation, ".log", path);
        disk_ops_add(ops, DISK_BACKGROUND, DISK_PUNCH, path)->offset = g->hole;
        g->punched = g->hole;
        return;
    }
    bool may_free_enough =
        p->start != p->hole_start && g->size - g->hole > s->config.hole_least_bytes;
    if (!may_free_enough && !has_dead_damage(p, g)) {
        return;
    }
    if (p->start < p->stable.offset && s->hole_looks_left && checkpoint_can_hold(s, now_ms)) {
        plan(s, p, g);
    }
}
