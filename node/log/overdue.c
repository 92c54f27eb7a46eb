/* Retention within a segment. Deleting whole segments keeps a topic within its tolerance only if
 * they were sized for its limits. After a limit is lowered, the oldest segment may hold far more
 * than the topic retains, so the cut point is searched for inside it. */
#include "log/arrival.h"
#include "log/internal.h"

#include "base/minmax.h"

static bool may_look(struct store *s)
{
    if (!s->overdue_looks_left) {
        return false;
    }
    s->overdue_looks_left--;
    return true;
}

static void cut_at(struct plog *p, int64_t offset)
{
    p->overdue.offset = max_i64(p->overdue.offset, offset);
}

static int64_t segment_end(const struct plog *p, const struct log_segment *g)
{
    return g == log_active(p) ? p->stable.offset : g[1].base;
}

/* ---- by size ---- */

struct by_position {
    uint64_t position;
    int64_t offset; /* of the last batch that begins at or before it */
};

static bool position_visit(void *arg, uint32_t position, const struct log_batch *b)
{
    struct by_position *f = arg;
    if (position <= f->position) {
        f->offset = b->base_offset;
    }
    return (uint64_t)position + b->size_bytes <= f->position;
}

/* Cuts at the last batch from which retention_bytes still remain. */
static void look_by_size(struct store *s, struct plog *p, struct log_segment *g)
{
    struct log_overdue *o = &p->overdue;
    uint64_t keep = (uint64_t)p->settings.retention_bytes, total = 0;
    /* A segment that was sized for the current limit goes as a whole. */
    if (p->settings.retention_bytes < 0 || g->size <= log_segment_most_bytes(p)) {
        return;
    }
    for (const struct log_segment *x = g; x <= log_active(p); x++) {
        total += x->size;
    }
    uint32_t readable = log_readable(p, g, &p->stable);
    uint64_t excess = total - min_u64(total, keep);
    struct by_position f = {.position = min_u64(excess, readable), .offset = g->base};

    /* The search reads from the disk, so it waits until the cut would move noticeably. */
    uint64_t last = o->segment == log_segment_handle(p, g) ? o->position : 0;
    if (f.position <= last + keep / LOG_OVERDUE_STEPS) {
        return;
    }
    struct log_index *x;
    if (!may_look(s) || log_index_get(s, p, g, &x, NULL)) {
        return;
    }
    o->segment = log_segment_handle(p, g);
    o->position = (uint32_t)f.position;
    const struct log_index_entry *at = log_index_by_position(x, (uint32_t)f.position);
    if (f.position == readable) {
        cut_at(p, g->size == readable ? segment_end(p, g) : g->base);
    } else if (!log_headers_scan(s, p, g, at ? at->position : 0, g->base + (at ? at->offset : 0),
                                 readable, position_visit, &f, NULL)) {
        cut_at(p, f.offset);
    }
}

/* ---- by time ---- */

void log_ages_note(struct plog *p, bool step)
{
    if (step) {
        memmove(p->aged + 1, p->aged, (LOG_AGES_N - 1) * sizeof *p->aged);
        p->aged[0] = p->end.offset;
    }
    for (int i = 0; i < LOG_AGES_N && p->aged[i] > p->end.offset; i++) {
        p->aged[i] = p->end.offset; /* after a truncation */
    }
}

/* Records below this offset have arrived long enough ago to delete, whatever their timestamps. */
static int64_t aged_offset(const struct plog *p, const struct log_segment *g, int64_t now_ms)
{
    ASSERT(p->settings.retention_ms >= 0);
    int64_t time_ms = log_time_ms(p->store, now_ms);
    int64_t end =
        min_i64(segment_end(p, g), plog_unexpired_offset(p, p->settings.retention_ms, now_ms));
    int64_t least_ms = min_i64(p->settings.retention_ms, LOG_RETENTION_LEAST_MS);
    if (time_ms - g->appended_ms > least_ms) {
        return end;
    }
    int64_t aged = p->aged[(least_ms + LOG_AGE_STEP_MS - 1) / LOG_AGE_STEP_MS];
    return min_i64(aged, end);
}

/* Cuts at the first batch that has a record within retention_ms, but not beyond aged_offset. */
static void look_by_time(struct store *s, struct plog *p, struct log_segment *g, int64_t from,
                         int64_t now_ms)
{
    struct log_overdue *o = &p->overdue;
    int64_t keep_ms = p->settings.retention_ms, time_ms = log_time_ms(s, now_ms), offset;
    /* Nothing goes by age unless both the clock and the segment's timestamps are known. */
    if (keep_ms < 0 || s->time_doubted || !g->timed || g->max_timestamp < 0) {
        return;
    }
    if (now_ms < o->again_ms || aged_offset(p, g, now_ms) <= from) {
        return;
    }
    if (o->first_end != from + 1) {
        if (!may_look(s)) {
            return;
        }
        if (plog_time_at(s, p, from, &o->first_ms, NULL)) {
            o->first_end = 0;
            o->again_ms = now_ms + LOG_OVERDUE_AGAIN_MS;
            return;
        }
        o->first_end = from + 1;
    }
    if (o->first_ms < 0 || o->first_ms > time_ms) {
        return;
    }
    /* No record gets this old in a segment that was sized for the current limit. */
    bool is_overdue = time_ms - o->first_ms - log_segment_retention_ms(p) > keep_ms;
    if (!is_overdue || !may_look(s)) {
        return;
    }
    int64_t aged = aged_offset(p, g, now_ms);
    o->again_ms = now_ms + LOG_OVERDUE_AGAIN_MS;
    /* The exact search verifies the batches that the header search skips. A damaged timestamp
     * must not cause a deletion, because all replicas would follow it. */
    int64_t found_ms;
    if (plog_find_time(s, p, time_ms - keep_ms, &offset, &found_ms, NULL) ||
        plog_find_batch_time(s, p, time_ms - keep_ms, &offset, NULL)) {
        return;
    }
    bool have_all_expired = offset < 0;
    cut_at(p, have_all_expired ? aged : min_i64(offset, aged));
}

/* ---- entry point ---- */

int64_t plog_retention_look(struct store *s, struct plog *p, int64_t now_ms)
{
    int64_t from = plog_retention_offset(p, now_ms), most = log_removable(p);
    /* After a truncation, the cut that was found may refer to other records. */
    if (p->overdue.generation != p->generation) {
        p->overdue = (struct log_overdue){.generation = p->generation};
    }
    from = max_i64(from, p->overdue.offset);
    struct log_segment *g = &p->segment[log_segment_at(p, from)];
    bool spared = g->spared && log_time_ms(s, now_ms) < s->spared.until_ms;
    if (from < most && !spared && !p->reset_wanted) {
        look_by_size(s, p, g);
        look_by_time(s, p, g, from, now_ms);
    }
    /* Only replicated records go (invariant 14), and the start never moves back. */
    from = min_i64(max_i64(from, p->overdue.offset), most);
    return max_i64(from, p->start_wanted);
}
