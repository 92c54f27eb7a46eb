/* The store owner's side of compaction: deciding when a round is due, starting it, and applying
 * its results after each step. */
#include "log/clean_round.h"

#include "base/mem.h"
#include "base/minmax.h"

/* ---- compaction state ---- */

int64_t plog_cleaned_offset(const struct plog *p)
{
    return p->cleaned;
}

int64_t plog_closed_end(const struct plog *p)
{
    return p->segments_n > 0 ? log_active(p)->base : 0;
}

int64_t plog_purged_offset(const struct plog *p)
{
    return p->purged;
}

void plog_set_purged_offset(struct store *s, struct plog *p, int64_t offset)
{
    if (offset != p->purged) {
        log_times_own(s);
        log_swap(p, &(struct log_swap){.cleaned = p->cleaned, .purged = offset});
    }
}

void plog_clean_request(struct plog *p, int64_t offset)
{
    if (offset <= p->cleaned || offset > p->stable.offset) {
        return;
    }
    if (log_active(p)->base < offset && log_active(p)->size && log_segment_may_add(p)) {
        log_roll(p);
    }
    p->clean_goal = max_i64(p->clean_goal, offset);
}

bool plog_range_is_replaced(const struct plog *p, const struct plog_range *r)
{
    const struct log_segment *g = &p->segment[log_segment_at(p, r->first_offset)];
    return r->size_bytes && (log_segment_handle(p, g) != r->segment || r->position < g->hole ||
                             r->position + r->size_bytes > g->size);
}

bool store_clean_prepare(struct store *s)
{
    struct log_journal *j = &s->journal;
    bool ready = j->current < 0 || j->slot[j->current].cleaned;
    j->cleaned = true;
    for (size_t i = 0; i < LOG_SLOTS_MAX; i++) {
        ready |= j->slot[i].state == SLOT_FREE;
    }
    return ready;
}

/* ---- scheduling ---- */

/* The time between the two lags is split evenly between the open segment and the round. */
int64_t clean_segment_ms(const struct clean_rules *rules)
{
    int64_t least_ms = max_i64(rules->min_lag_ms / LOG_CLEAN_LAG_PARTS, LOG_CLEAN_SEGMENT_LEAST_MS);
    return max_i64((rules->max_lag_ms - rules->min_lag_ms) / 2, least_ms);
}

/* Does min_lag_ms protect any of its records? It does if their timestamps are not known. */
static bool is_young(const struct plog *p, const struct log_segment *g,
                     const struct clean_rules *rules, int64_t time_ms)
{
    if (!rules->min_lag_ms) {
        return false;
    }
    int64_t newest = g->max_timestamp < 0 ? g->appended_ms : g->max_timestamp;
    return !g->timed || time_ms - newest < rules->min_lag_ms ||
           log_arrived_since(p, time_ms - rules->min_lag_ms + 1) < log_segment_end(p, g);
}

int plog_clean_reach(struct plog *p, const struct clean_rules *rules, int64_t now_ms, int64_t *end)
{
    int64_t time_ms = log_time_ms(p->store, now_ms), young = -1;
    const struct log_segment *g = &p->segment[log_segment_at(p, max_i64(p->cleaned, p->start))];
    while (g <= log_active(p) && !(g->size && is_young(p, g, rules, time_ms))) {
        g++;
    }
    if (g > log_active(p)) {
        return 0;
    }
    /* Without reliable timestamps, the whole segment is protected. */
    int e = 0;
    if (g->timed && !g->belied && g->max_timestamp >= 0) {
        e = plog_find_batch_time(p->store, p, time_ms - rules->min_lag_ms + 1, &young, NULL);
    }
    young = min_i64(young, log_arrived_since(p, time_ms - rules->min_lag_ms + 1));
    *end = min_i64(*end, min_i64(max_i64(young, g->base), log_segment_end(p, g)));
    return e;
}

void plog_clean_force(struct plog *p, int64_t offset)
{
    plog_clean_request(p, offset);
    p->clean_forced = min_i64(offset, p->clean_goal);
}

/* True if no truncation is waiting to be journalled, which could undo earlier changes. */
static bool is_settled(const struct plog *p)
{
    return !p->deleted && !p->reset_wanted && p->generation == p->generation_durable;
}

struct clean_need plog_clean_need(const struct plog *p, const struct clean_rules *rules,
                                  int64_t now_ms)
{
    int64_t time_ms = log_time_ms(p->store, now_ms),
            below = min_i64(rules->below, p->stable.offset);
    int64_t from = max_i64(p->cleaned, p->start);
    struct clean_need need = {.from = from, .end = from, .keys_end = from};
    const struct log_segment *dirty = &p->segment[log_segment_at(p, from)];
    uint64_t clean_bytes = 0;
    if (p->store->time_doubted || !is_settled(p)) {
        return need;
    }
    /* A round takes only closed segments that lie wholly below the limit. */
    for (const struct log_segment *g = &p->segment[log_segment_at(p, p->start)];
         g != log_active(p) && g[1].base <= below; g++) {
        if (g < dirty) {
            clean_bytes += g->size;
            need.purges |=
                g->horizon_ms && g->horizon_ms <= time_ms && g[1].base <= rules->purge_below;
        } else if (is_young(p, g, rules, time_ms)) {
            /* The first young segment ends the round. A forced one takes its older keys too. */
            if (p->clean_forced > need.end) {
                need.dirty_bytes += g->size;
                need.end = g[1].base;
                need.keys_end = min_i64(need.end, p->clean_forced);
            }
            break;
        } else {
            need.dirty_bytes += g->size;
            need.end = need.keys_end = g[1].base;
        }
    }
    int64_t age_ms = from < p->end.offset ? max_i64(time_ms - dirty->created_ms, 0) : 0;
    need.late_ms = max_i64(age_ms - max_i64(rules->max_lag_ms, rules->min_lag_ms), 0);
    if (need.dirty_bytes) {
        /* A round is due if one was requested or left unfinished, if enough bytes are dirty, or if
         * the oldest of them are halfway between the two lags (clean_segment_ms). */
        bool goes_on = p->cleaned < p->clean_goal || p->cleaned > dirty->base;
        need.dirty_ratio = (double)need.dirty_bytes / (double)(need.dirty_bytes + clean_bytes);
        need.supersedes = goes_on || need.dirty_ratio > rules->dirty_ratio ||
                          age_ms >= rules->min_lag_ms / 2 + rules->max_lag_ms / 2;
    }
    return need;
}

/* ---- a round ---- */

static void take_inputs(struct clean_round *r, const struct plog *p, int64_t end)
{
    uint32_t first = log_segment_at(p, p->start);
    r->inputs_n = log_segment_at(p, end) - first;
    ASSERT(r->inputs_n > 0);
    r->input = mem_alloc(r->inputs_n * sizeof *r->input);
    for (size_t i = 0; i < r->inputs_n; i++) {
        const struct log_segment *g = &p->segment[first + i];
        r->input[i] = (struct clean_input){.base = g->base,
                                           .end = g[1].base,
                                           .generation = g->generation,
                                           .size = g->size,
                                           .hole = g->hole,
                                           .hole_offset = g->hole_offset,
                                           .created_ms = g->created_ms,
                                           .appended_ms = g->appended_ms,
                                           .horizon_ms = g->horizon_ms,
                                           .spared = g->spared};
    }
}

struct clean_round *plog_clean_begin(struct plog *p, const struct clean_rules *rules,
                                     const struct clean_need *need, const struct clean_means *means,
                                     int64_t now_ms)
{
    struct store *s = p->store;
    struct clean_round *r = MEM_NEW(struct clean_round);
    ASSERT(need->supersedes || need->purges);
    log_times_own(s);
    r->outcome = CLEAN_DONE;
    r->id = p->id;
    r->plog_no = p->no;
    r->plog_generation = p->generation;
    r->plog_repairs = p->repairs;
    r->means = *means;
    r->lists_removed = rules->lists_removed;
    r->ids = rules->ids;
    r->time_ms = log_time_ms(s, now_ms);
    r->horizon_ms =
        max_i64(r->time_ms + min_i64(rules->delete_retention_ms, LOG_CLEAN_HORIZON_MOST_MS), 1);
    r->start = p->start;
    r->from = need->from;
    r->keys_end = need->supersedes ? need->keys_end : need->from;
    r->young_from = need->keys_end < need->end ? need->keys_end : INT64_MAX;
    /* A tombstone's horizon may come from another replica. Purge it only after it was applied
     * here. */
    r->purge_below = min_i64(rules->purge_below, p->cleaned);
    r->segment_bytes = (uint64_t)min_i64((int64_t)log_segment_most_bytes(p), LOG_CLEAN_FILE_BYTES);
    r->batch_bytes = store_room_max(s);
    r->span_ms = p->settings.retention_ms >= 0 ? log_segment_retention_ms(p) : INT64_MAX;
    r->index_interval = (uint32_t)s->config.index_interval_bytes;
    r->epoch = log_epochs_copy(p);
    r->epochs_n = p->epochs_n;
    take_inputs(r, p, need->supersedes ? need->end : need->from);
    r->next_generation = log_generations_take(s, (uint32_t)r->inputs_n);
    if (need->supersedes && p->cleaned >= p->clean_goal) {
        p->clean_goal = need->keys_end;
    }
    return r;
}

static void put_in_place(struct plog *p, struct clean_round *r, struct disk_ops *ops)
{
    struct clean_output *o = &r->out;
    const struct clean_input *first = &r->input[o->first], *last = &r->input[r->at];
    char path[DISK_PATH_MAX];
    ASSERT(r->phase == PHASE_MADE && !r->code && is_settled(p));
    uint64_t before = 0;
    bool spared = false;
    for (const struct clean_input *in = first; in <= last; in++) {
        ASSERT(log_segment_find(p, in->base, in->generation));
        before += in->size - in->hole;
        spared |= in->spared;
    }
    struct log_swap w = {.cleaned = p->cleaned,
                         .purged = max_i64(p->purged, o->purged),
                         .end = last->end,
                         .segment = {.base = first->base,
                                     .generation = o->generation,
                                     .size = (uint32_t)o->written,
                                     .created_ms = first->created_ms,
                                     .appended_ms = last->appended_ms,
                                     .max_timestamp = o->max_timestamp,
                                     .max_offset = o->max_offset,
                                     .horizon_ms = o->horizon_ms,
                                     .spared = spared}};
    /* Inputs are processed in order, so the progress is kept even if the round ends early. */
    if (r->keys_end > r->from) {
        w.cleaned = max_i64(w.cleaned, min_i64(w.end, r->keys_end));
    }
    log_swap(p, &w);
    struct log_segment *g = log_segment_find(p, first->base, o->generation);
    log_index_put(p->store, p, g, o->index);
    struct buf *index = log_index_encode(p, g, g->size);
    log_path_segment(&p->id, g->base, g->generation, ".index", path);
    disk_op_add_part(disk_ops_add(ops, DISK_FILES, DISK_WRITE, path), index, buf_bytes(index));
    buf_unref(index);
    r->counts.freed_bytes += before > o->written ? before - o->written : 0;
    r->counts.removed_records += o->removed_records;
    r->counts.purged_records += o->purged_records;
    o->index = NULL;
    o->exists = false;
    clean_output_end(r, r->at + 1);
}

static void counts_move(struct clean_counts *to, struct clean_counts *from)
{
    to->read_bytes += from->read_bytes;
    to->written_bytes += from->written_bytes;
    to->freed_bytes += from->freed_bytes;
    to->removed_records += from->removed_records;
    to->purged_records += from->purged_records;
    *from = (struct clean_counts){0};
}

static void end_early(struct clean_round *r, enum clean_state outcome)
{
    ASSERT(outcome == CLEAN_GIVEN_UP || outcome == CLEAN_FAILED);
    if (r->outcome == CLEAN_DONE) { /* the first reason counts */
        r->outcome = outcome;
    }
    if (r->phase != PHASE_OVER) {
        r->phase = PHASE_END;
    }
}

/* Uses only the synced log start. Until a new start is synced, records below it can still be
 * read, so a round must not skip them and mark them as cleaned. */
static void look(struct plog *p, struct clean_round *r, struct disk_ops *ops)
{
    r->start = p->start;
    if (r->phase >= PHASE_END) {
        return;
    }
    if (r->input[r->phase == PHASE_KEYS ? r->at : r->out.first].end <= r->start) {
        return; /* removed by retention, which explains any error; continue */
    }
    if (r->code) { /* a hole may have been punched in its input */
        const struct clean_input *in = &r->input[r->at];
        const struct log_segment *g = log_segment_find(p, in->base, in->generation);
        bool punched = g && g->hole != in->hole;
        if (!punched && (r->code == ERR_CORRUPT || r->code == ERR_IO)) {
            plog_suspect(p, r->reader.offset, r->reader.offset + 1);
        }
        end_early(r, punched ? CLEAN_GIVEN_UP : CLEAN_FAILED);
    } else if (r->phase == PHASE_MADE && r->input[r->out.first].end <= p->start_wanted) {
        end_early(r, CLEAN_GIVEN_UP); /* replay would not find the replaced segments */
    } else if (r->phase == PHASE_MADE) {
        put_in_place(p, r, ops);
    }
}

enum clean_state store_clean_stepped(struct store *s, struct clean_round *r, bool wanted,
                                     struct disk_ops *ops, struct clean_counts *counts,
                                     struct err *err)
{
    struct plog *p = log_plog_by_no(s, r->plog_no);
    char dir[DISK_PATH_MAX];
    /* The output is valid only for the log that the round has read. A truncation may have removed
     * the records that superseded others, and a repair or an erasure has changed the input. */
    bool is_unchanged =
        p && is_settled(p) && p->generation == r->plog_generation && p->repairs == r->plog_repairs;
    if (!wanted || s->failed || !is_unchanged) {
        end_early(r, CLEAN_GIVEN_UP);
    } else {
        look(p, r, ops);
    }
    counts_move(counts, &r->counts);
    if (r->phase != PHASE_OVER) {
        return CLEAN_GOES_ON;
    }
    if (r->outcome == CLEAN_FAILED) {
        err_set(err, r->err.code, "%s", r->err.msg);
    } else if (r->outcome == CLEAN_DONE && r->keys_end > r->from && r->keys_end > p->cleaned) {
        log_swap(p, &(struct log_swap){.cleaned = r->keys_end, .purged = p->purged});
    } else if (!p &&
               !store_find(s, &r->id)) { /* its file may have blocked the directory's removal */
        log_path_dir(&r->id, dir);
        disk_ops_add(ops, DISK_FILES, DISK_REMOVE, dir);
    }
    return r->outcome;
}
