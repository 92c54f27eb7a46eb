#include "log/place.h"

#include "log/internal.h"

static uint32_t segment_at(const struct plog *p, int64_t offset)
{
    return offset < p->segment[0].base ? 0 : log_segment_at(p, offset);
}

void plog_place_find(struct store *s, struct plog *p, int64_t offset, struct plog_place *place)
{
    const struct log_segment *g = &p->segment[segment_at(p, offset)];
    struct plog_range range;
    if (place->offset == offset && place->segment == log_segment_handle(p, g))
        return;
    *place = (struct plog_place){.offset = offset, .segment = log_segment_handle(p, g)};
    if (offset == p->stable.offset && g->base == p->stable.segment)
        place->position = p->stable.position;
    else if (plog_read(s, p, offset, 1, INT64_MAX, &range, NULL) == 0 && range.size_bytes > 0)
        place->position = (uint32_t)range.position;
    else
        place->is_unknown = offset > g->base;
}

uint64_t plog_bytes_from(const struct plog *p, const struct plog_place *place)
{
    uint64_t n = 0;
    for (uint32_t i = segment_at(p, place->offset); i < p->segments_n; i++) {
        const struct log_segment *g = &p->segment[i];
        uint32_t from = log_segment_handle(p, g) == place->segment ? place->position : 0;
        from = from > g->hole ? from : g->hole;
        n += g->size > from ? g->size - from : 0;
    }
    return n;
}

uint64_t plog_least_bytes_from(const struct plog *p, const struct plog_place *place)
{
    struct plog_place latest = *place;
    latest.position = place->is_unknown ? UINT32_MAX : place->position;
    return plog_bytes_from(p, &latest);
}

bool plog_span_at(const struct plog *p, uint32_t i, struct plog_span *out)
{
    if (i >= p->segments_n)
        return false;
    const struct log_segment *g = &p->segment[i];
    *out = (struct plog_span){.first = g->base,
                              .end = i + 1 < p->segments_n ? g[1].base : p->end.offset,
                              .size_bytes = g->size,
                              .appended_ms = g->appended_ms,
                              .newest_ms = g->max_timestamp};
    return true;
}
