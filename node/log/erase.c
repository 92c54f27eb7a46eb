#include "log/erase.h"

#include "base/minmax.h"
#include "log/repair_state.h"

struct plog_erased plog_erased(const struct plog *p)
{
    return p->erased;
}

void plog_set_erased(struct store *s, struct plog *p, struct plog_erased erased)
{
    ASSERT(!p->deleted && erased.applied >= 0 && erased.finished >= 0);
    if (erased.applied == p->erased.applied && erased.finished == p->erased.finished) {
        return;
    }
    if (erased.applied < p->erased.applied) {
        plog_erase_forget(p);
    }
    log_times_own(s);
    log_swap(p,
             &(struct log_swap){
                 .cleaned = p->cleaned, .purged = p->purged, .has_erased = true, .erased = erased});
}

void plog_erase_forget(struct plog *p)
{
    for (uint32_t i = 0; i < p->segments_n; i++) {
        p->segment[i].erased = 0;
    }
}

/* May the segment have a record of a step that it does not reflect yet? If not, that is noted. */
static bool holds_erased(const struct plog *p, struct log_segment *g, const struct erase_need *need)
{
    int64_t after = max_i64(g->erased, p->erased.applied);
    if (after >= need->sequence) {
        return false;
    }
    if (need->is_new(need->rule.ctx, g->base, log_segment_end(p, g) - 1, after)) {
        return true;
    }
    g->erased = need->sequence;
    return false;
}

struct erase_search plog_erase_search(struct plog *p, const struct erase_need *need)
{
    ASSERT(need->rule.below <= p->start);
    struct erase_search found = {.offset = -1};
    for (uint32_t i = 0; i < p->segments_n && found.offset < 0; i++) {
        struct log_segment *g = &p->segment[i];
        /* No search has seen the bytes below the log start, so they go too. */
        bool has_deleted = g->base < need->rule.below && g->erased_below < need->rule.below;
        if (!g->size || (!has_deleted && !holds_erased(p, g, need))) {
            continue;
        }
        /* Damaged batches cannot be filtered, so their segment waits for its repair. */
        if (g->suspect_to || log_damage_above(g, p->start)) {
            found.is_damaged = true;
        } else {
            found.offset = g->base;
        }
    }
    return found;
}

struct repair *plog_erase_begin(struct plog *p, const struct erase_need *need, int64_t offset,
                                int64_t *end, struct disk_ops *ops)
{
    ASSERT(need->sequence > 0);
    struct repair *r = plog_repair_begin(p, offset, end);
    if (!r) {
        return NULL;
    }
    struct log_segment *g = &p->segment[log_segment_at(p, offset)];
    if (*end <= p->start_wanted ||
        (g->base < p->start && log_first_live(p->store, p, g, &r->first_copied))) {
        log_trim_files(p, ops); /* a truncation to the log start leaves such a segment */
        repair_free(r);
        return NULL;
    }
    r->rule = need->rule;
    r->rule.below = p->start;
    r->erases = need->sequence;
    return r;
}

uint64_t repair_erased_records(const struct repair *r)
{
    return r->erased_records;
}
