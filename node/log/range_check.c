#include "log/range_check.h"

#include "base/mem.h"
#include "log/internal.h"

struct range_check {
    struct plog_id id;
    struct plog_range range;
    struct log_epoch *epochs;
    uint32_t epochs_n;
    uint64_t invalidations; /* of the store, at the beginning */
    bool is_loaded;

    bool is_intact;
    uint32_t empty_lo, empty_hi, sparse_hi; /* as in a segment */
};

/* NULL: a part of the range was truncated, punched, replaced or removed. */
static struct log_segment *segment_holding(struct plog *p, const struct plog_range *r)
{
    struct log_segment *g = &p->segment[log_segment_at(p, r->first_offset)];
    bool holds = log_segment_handle(p, g) == r->segment && r->position >= g->hole &&
                 r->position + r->size_bytes <= g->size;
    return holds ? g : NULL;
}

struct range_check *range_check_begin(struct plog *p, const struct plog_range *r, bool is_loaded)
{
    const struct store *s = p->store;
    if (!is_loaded && (!s->disk->read_cached || s->steady_ms < p->cold_until_ms))
        return NULL;
    struct range_check *c = MEM_NEW(struct range_check);
    *c = (struct range_check){.id = p->id,
                              .range = *r,
                              .epochs = log_epochs_copy(p),
                              .epochs_n = p->epochs_n,
                              .invalidations = s->invalidations,
                              .is_loaded = is_loaded};
    return c;
}

struct range_check *range_check_ahead(struct plog *p, const struct plog_range *r, bool was_checked)
{
    struct plog_range next;
    if ((!was_checked && r->first_offset != p->ahead_offset) ||
        r->max_bytes > LOG_AHEAD_MOST_BYTES || p->store->steady_ms < p->cold_until_ms ||
        plog_read(p->store, p, r->next_offset, r->max_bytes, INT64_MAX, &next, NULL) ||
        next.verified)
        return NULL;
    p->ahead_offset = next.first_offset;
    return range_check_begin(p, &next, false);
}

void range_check_run(struct range_check *c, struct disk *disk)
{
    struct log_reader r = {.disk = disk,
                           .path = c->range.path,
                           .position = c->range.position,
                           .end = c->range.position + c->range.size_bytes,
                           .offset = c->range.first_offset,
                           .epochs = c->epochs,
                           .epochs_n = c->epochs_n,
                           .cached = !c->is_loaded};
    struct slice batch;
    int rc;
    while ((rc = log_reader_next(&r, &batch, NULL)) == 1) {
        if (log_batch_is_sparse(batch.p))
            c->sparse_hi = (uint32_t)r.position;
        if (!log_batch_is_empty(batch.p))
            continue;
        c->empty_lo = c->empty_hi ? c->empty_lo : (uint32_t)(r.position - batch.n);
        c->empty_hi = (uint32_t)r.position;
    }
    mem_free(r.bytes);
    c->is_intact = rc == 0;
}

bool range_check_end(struct store *s, const struct range_check *c)
{
    struct plog *p = store_find(s, &c->id);
    struct log_segment *g = p && !p->deleted ? segment_holding(p, &c->range) : NULL;
    if (!g)
        return false;
    if (!c->is_intact && !c->is_loaded) {
        p->cold_until_ms = s->steady_ms + LOG_COLD_MS;
        return true;
    }
    if (c->is_intact && c->invalidations == s->invalidations) {
        if (c->empty_hi)
            log_empty_note(g, c->empty_lo, c->empty_hi);
        log_sparse_note(g, c->sparse_hi);
        plog_range_verified(p, &c->range);
    }
    return false;
}

void range_check_free(struct range_check *c)
{
    mem_free(c->epochs);
    mem_free(c);
}

bool plog_range_refresh(struct plog *p, struct plog_range *r)
{
    const struct log_segment *g = segment_holding(p, r);
    r->verified = g && log_verified_has(p->store, g, (uint32_t)r->position,
                                        (uint32_t)(r->position + r->size_bytes), &r->checked_ms);
    return r->verified;
}
