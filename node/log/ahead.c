/* Chooses the bytes after a range to verify before they are requested. Does no disk I/O. */
#include "log/internal.h"

/* The end of the recently checked bytes that follow a position. */
static uint32_t verified_until(const struct store *s, const struct log_segment *g, uint32_t at)
{
    for (uint8_t i = 0; i < g->verified_n; i++) {
        const struct log_interval *x = &g->verified[i];
        if (x->lo <= at && at < x->hi && log_check_is_recent(s, x->at_ms)) {
            at = x->hi;
        }
    }
    return at;
}

bool plog_range_ahead(struct plog *p, const struct plog_range *sent, uint64_t bytes,
                      struct plog_range *out)
{
    const struct log_segment *g = &p->segment[log_segment_at(p, sent->first_offset)];
    if (log_segment_handle(p, g) != sent->segment || !g->index || plog_has_damage(p)) {
        return false;
    }
    uint32_t end = (uint32_t)(sent->position + sent->size_bytes);
    uint32_t from = verified_until(p->store, g, end), limit = log_readable(p, g, &p->stable);
    if (from >= limit || from - end >= bytes) {
        return false;
    }
    const struct log_index_entry *first = log_index_by_position(g->index, from);
    const struct log_index_entry *last =
        log_index_by_position(g->index, limit - from > bytes ? from + (uint32_t)bytes : limit);
    if (!first || last->position <= from || first->position < g->hole) {
        return false;
    }
    *out = (struct plog_range){.segment = sent->segment,
                               .position = first->position,
                               .size_bytes = last->position - first->position,
                               .first_offset = g->base + first->offset,
                               .next_offset = g->base + last->offset};
    memcpy(out->path, sent->path, sizeof out->path);
    out->epoch = log_epoch_find(p, out->first_offset, &out->epoch_until);
    return out->next_offset <= out->epoch_until; /* verification handles only one epoch exactly */
}

void plog_range_refresh(const struct plog *p, struct plog_range *r)
{
    const struct log_segment *g = &p->segment[log_segment_at(p, r->first_offset)];
    if (log_segment_handle(p, g) == r->segment) {
        r->verified = log_verified_has(p->store, g, (uint32_t)r->position,
                                       (uint32_t)(r->position + r->size_bytes), &r->checked_ms);
    }
}
