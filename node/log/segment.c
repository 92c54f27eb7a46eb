/* The segments of a partition: which there are, which a truncation took, what of them may be read,
 * and which closed ones have their index in memory. Knows no disk. */
#include "log/internal.h"

#include "base/mem.h"

struct log_segment *log_segment_add(struct plog *p, int64_t base)
{
    ASSERT(p->segments_n < LOG_SEGMENTS_MAX);
    MEM_ROOM(p->segment, p->segments_n, p->segments_cap, 1);
    struct log_segment *g = &p->segment[p->segments_n++];
    *g = (struct log_segment){.base = base,
                              .generation = p->generation,
                              .max_timestamp = -1,
                              .max_offset = -1,
                              .began = UINT64_MAX,
                              .timed = true};
    return g;
}

void log_cursors_drop(struct plog *p)
{
    p->store->invalidations++;
    mem_free(p->places ? p->places->recent : NULL);
    mem_free(p->places);
    p->places = NULL;
    mem_free(p->gaps);
    p->gaps = NULL;
}

void log_segment_rebase(struct plog *p, int64_t base, uint32_t generation)
{
    struct log_segment *g = log_active(p);
    ASSERT(p->segments_n == 1 && !g->size && base <= p->end.offset);
    g->base = base;
    g->generation = p->generation = generation;
    log_cursors_drop(p);
    struct log_mark *const marks[] = {&p->synced, &p->written, &p->stable};
    for (int i = 0; i < 3; i++) { /* they may speak of a segment that was here before */
        marks[i]->segment = base;
        marks[i]->position = 0;
    }
}

bool log_segment_may_add(const struct plog *p)
{
    return p->segments_n < LOG_SEGMENTS_MAX / 2;
}

void log_segment_free(struct log_segment *g)
{
    log_index_free(g->index);
    g->index = NULL;
    mem_free(g->verified);
    g->verified = NULL;
    mem_free(g->damage);
    g->damage = NULL;
}

uint32_t log_segment_at(const struct plog *p, int64_t offset)
{
    uint32_t lo = 0, hi = p->segments_n;
    while (hi - lo > 1) {
        uint32_t mid = lo + (hi - lo) / 2;
        if (p->segment[mid].base <= offset) {
            lo = mid;
        } else {
            hi = mid;
        }
    }
    return lo;
}

struct log_segment *log_segment_find(const struct plog *p, int64_t base, uint32_t generation)
{
    if (!p->segments_n) {
        return NULL;
    }
    struct log_segment *g = &p->segment[log_segment_at(p, base)];
    return g->base == base && g->generation == generation ? g : NULL;
}

uint64_t log_segment_handle(const struct plog *p, const struct log_segment *g)
{
    return ((uint64_t)p->no << 40 ^ (uint64_t)g->base) + g->generation * 0x9e3779b97f4a7c15u;
}

void log_segment_untimed(struct store *s, struct log_segment *g)
{
    g->timed = false;
    s->untimed = true;
}

const struct log_gone *log_gone_find(const struct plog *p, int64_t base, uint32_t generation)
{
    for (uint32_t i = 0; i < p->gone_n; i++) {
        if (p->gone[i].base == base && p->gone[i].generation == generation) {
            return &p->gone[i];
        }
    }
    for (uint32_t i = 0; i < p->replaced_n; i++) {
        if (p->replaced[i].base == base && p->replaced[i].generation == generation) {
            return &p->replaced[i];
        }
    }
    return NULL;
}

uint32_t log_readable(const struct plog *p, const struct log_segment *g, const struct log_mark *m)
{
    if (g->base == m->segment) {
        return m->position;
    }
    /* By its end: its base may be below all marks (store_append_replica), its bytes not. */
    return g != log_active(p) && g[1].base <= m->offset ? g->size : 0;
}

/* ---- which have their index in memory ---- */

void log_index_forget(struct store *s, struct plog *p, int64_t segment)
{
    for (uint32_t i = 0; i < LOG_INDEXES_LOADED_MAX; i++) {
        if (s->loaded[i].plog == p && (segment < 0 || s->loaded[i].segment == segment)) {
            s->loaded[i].plog = NULL;
        }
    }
}

/* Remembers that a rolled segment's index is in memory, and drops the one remembered longest. */
void log_index_loaded(struct store *s, struct plog *p, const struct log_segment *g)
{
    log_index_forget(s, p, g->base); /* an old mark must not drop what was just loaded */
    struct log_loaded *l = &s->loaded[s->loaded_next++ % LOG_INDEXES_LOADED_MAX];
    if (l->plog) {
        struct log_segment *old = log_segment_find(l->plog, l->segment, l->generation);
        if (old && old != log_active(l->plog) && !old->dirty) {
            log_index_free(old->index);
            old->index = NULL;
        }
    }
    *l = (struct log_loaded){.plog = p, .segment = g->base, .generation = g->generation};
}

void log_index_put(struct store *s, struct plog *p, struct log_segment *g, struct log_index *x)
{
    log_index_free(g->index);
    g->index = x;
    log_index_loaded(s, p, g);
}
