/* Damage tracking: which offsets of a segment are suspected, and which are known to be
 * unreadable. This state is kept in memory. A checkpoint records only which segments have any. */
#include "log/internal.h"

#include "base/mem.h"

#include <errno.h>

int64_t log_segment_end(const struct plog *p, const struct log_segment *g)
{
    return g == log_active(p) ? p->end.offset : g[1].base;
}

/* ---- suspicions ---- */

void log_suspect(struct plog *p, struct log_segment *g, int64_t from, int64_t to)
{
    bool had = g->suspect_to > 0;
    from = from > g->base ? from : g->base;
    to = to > from ? to : from + 1;
    g->suspect_from = had && g->suspect_from < from ? g->suspect_from : from;
    g->suspect_to = g->suspect_to > to ? g->suspect_to : to;
    g->verified_n = 0;
    p->store->invalidations++;
    p->damaged = p->store->suspicion = true;
}

void plog_suspect(struct plog *p, int64_t from, int64_t to)
{
    for (uint32_t i = log_segment_at(p, from); i < p->segments_n && p->segment[i].base < to; i++) {
        struct log_segment *g = &p->segment[i];
        int64_t end = log_segment_end(p, g);
        if (g->size && from < end) {
            log_suspect(p, g, from, to < end ? to : end);
        }
    }
}

bool store_take_suspicion(struct store *s)
{
    bool any = s->suspicion;
    s->suspicion = false;
    return any;
}

bool plog_has_suspicion(const struct plog *p)
{
    for (uint32_t i = 0; p->damaged && i < p->segments_n; i++) {
        if (p->segment[i].suspect_to) {
            return true;
        }
    }
    return false;
}

bool plog_is_suspect(const struct plog *p, int64_t offset)
{
    const struct log_segment *g = p->damaged ? &p->segment[log_segment_at(p, offset)] : NULL;
    return g && g->suspect_from <= offset && offset < g->suspect_to;
}

int log_missing_make(struct plog *p, struct log_segment *g, struct err *err)
{
    struct disk *d = p->store->disk;
    char dir[DISK_PATH_MAX], path[DISK_PATH_MAX];
    log_path_dir(&p->id, dir);
    log_path_segment(&p->id, g->base, g->generation, ".log", path);
    if (!p->store->config.repairs_missing || !g->size || d->size(d, path) != -ENOENT) {
        return 0;
    }
    int e = d->make_dir(d, dir);
    e = e ? e : d->write(d, path, 0, log_zeros, 1);
    e = e ? e : d->sync_dir(d, dir);
    e = e ? e : d->sync_dir(d, "topics");
    log_suspect(p, g, g->base, log_segment_end(p, g));
    return e ? log_disk_error(err, "make", path, e) : 0;
}

/* ---- damaged ranges ---- */

bool plog_has_damage(struct plog *p)
{
    p->damaged = plog_has_suspicion(p) || plog_damage_from(p, 0);
    return p->damaged;
}

struct plog_damage *log_damage_above(const struct log_segment *g, int64_t offset)
{
    uint32_t lo = 0, hi = g->damage_n;
    while (lo < hi) {
        uint32_t mid = lo + (hi - lo) / 2;
        if (g->damage[mid].next <= offset) {
            lo = mid + 1;
        } else {
            hi = mid;
        }
    }
    return lo < g->damage_n ? &g->damage[lo] : NULL;
}

const struct plog_damage *plog_damage_from(const struct plog *p, int64_t offset)
{
    offset = offset > p->start ? offset : p->start;
    for (uint32_t i = log_segment_at(p, offset); p->damaged && i < p->segments_n; i++) {
        const struct plog_damage *d = log_damage_above(&p->segment[i], offset);
        if (d) {
            return d;
        }
    }
    return NULL;
}

void plog_damage_mark(struct plog *p, int64_t offset, struct damage_marks marks)
{
    struct plog_damage *d = log_damage_above(&p->segment[log_segment_at(p, offset)], offset);
    if (!d || d->first > offset) {
        return;
    }
    /* Lasting damage must be known after a restart. The checkpoint needs a journal group before
     * it. */
    if (d->marks.state == DAMAGE_FOUND && marks.state != DAMAGE_FOUND && p->watermark >= 0) {
        log_watermark_push(p->store, p);
        p->store->inherited = true;
    }
    d->marks = marks;
}

int64_t plog_first_offset(const struct plog *p)
{
    return p->segment[0].hole ? p->segment[0].hole_offset : p->segment[0].base;
}

void plog_path_at(const struct plog *p, int64_t offset, char path[DISK_PATH_MAX])
{
    const struct log_segment *g = &p->segment[log_segment_at(p, offset)];
    log_path_segment(&p->id, g->base, g->generation, ".log", path);
}

/* A part of a known range keeps its marks. A range that has grown counts as new damage. */
static struct plog_damage inherit_marks(const struct log_segment *g, struct plog_damage d)
{
    const struct plog_damage *old = log_damage_above(g, d.first);
    if (old && old->first <= d.first && d.next <= old->next) {
        d.marks = old->marks;
    }
    return d;
}

void log_damage_replace(struct plog *p, struct log_segment *g, uint32_t from, uint32_t to,
                        const struct plog_damage *found, size_t found_n)
{
    struct plog_damage *all = mem_alloc((g->damage_n + found_n + 1) * sizeof *all);
    uint32_t n = 0;
    for (uint32_t i = 0; i < g->damage_n && g->damage[i].end <= from; i++) {
        all[n++] = g->damage[i];
    }
    for (size_t i = 0; i < found_n; i++) {
        all[n++] = inherit_marks(g, found[i]);
    }
    for (uint32_t i = 0; i < g->damage_n; i++) {
        if (g->damage[i].position >= to) {
            all[n++] = g->damage[i];
        }
    }
    mem_free(g->damage);
    g->damage = all;
    g->damage_n = n;
    g->verified_n = 0;
    p->damaged |= n > 0;
    log_cursors_drop(p); /* one may have come from a damaged header */
}

void log_damage_punch(struct log_segment *g)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < g->damage_n; i++) {
        if (g->damage[i].end > g->hole) {
            g->damage[n++] = g->damage[i];
        }
    }
    g->damage_n = n;
    if (n && g->damage[0].position < g->hole) {
        g->damage[0].position = g->hole;
        g->damage[0].first = g->hole_offset;
    }
}

void log_damage_cut(struct log_segment *g, uint32_t position, int64_t offset)
{
    while (g->damage_n && g->damage[g->damage_n - 1].position >= position) {
        g->damage_n--;
    }
    if (g->damage_n && g->damage[g->damage_n - 1].end > position) {
        g->damage[g->damage_n - 1].end = position;
        g->damage[g->damage_n - 1].next = offset;
    }
}
