#include "log/segment_list.h"

#include "log/internal.h"

struct plog_segments plog_list_segments(const struct plog *p, struct arena *a)
{
    struct plog_segments list = {
        .id = p->id, .number = p->no, .rewinds = p->rewinds, .start = p->start};
    if (p->stable.offset <= p->start)
        return list;
    list.segment = arena_alloc(a, p->segments_n * sizeof *list.segment);
    for (uint32_t i = 0; i < p->segments_n; i++) {
        const struct log_segment *g = &p->segment[i];
        uint32_t to = log_readable(p, g, &p->stable);
        int64_t end = log_segment_end(p, g);
        if (to <= g->hole)
            continue;
        struct slice damage = slice_of(g->damage, g->damage_n * sizeof *g->damage);
        list.segment[list.n++] = (struct plog_segment){
            .base = g->base,
            .end = end < p->stable.offset ? end : p->stable.offset,
            .generation = g->generation,
            .from = g->hole,
            .to = to,
            .closed = i + 1 < p->segments_n && to == g->size,
            .damage = damage.n ? memcpy(arena_alloc(a, damage.n), damage.p, damage.n) : NULL,
            .damage_n = g->damage_n};
    }
    return list;
}

void plog_segment_path(const struct plog_id *id, const struct plog_segment *g,
                       char out[DISK_PATH_MAX])
{
    log_path_segment(id, g->base, g->generation, ".log", out);
}
