#include "replies/progress.h"

#include "base/check.h"
#include "base/compare.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasures.h"

#include <stdio.h>

enum {
    LANE_MARKS_MAX = 256,
    /* A match can read all files, so the more entries these have, the rarer it is. */
    MATCH_ENTRIES_PER_MS = 2000,
    MATCH_MAX_MS = 4000,
    NEW_ENTRIES_MAX = JOIN_NEW_ENTRIES_MAX / 2,
    SWEEP_ENTRIES_PER_MS = 100, /* likewise for removing what retention has deleted */
};

/* ---- Reading ---- */

void progress_request(const struct progress *p, struct poll *poll)
{
    for (const struct source *s = p->source; s < p->source + p->sources_n; s++)
        for (int32_t i = 0; s->topic && i < s->lanes_n; i++)
            poll_add(poll, lane_request(&s->lane[i], s->topic, p->since_ms - p->join.within_ms));
}

bool progress_seeks_replies(const struct progress *p)
{
    for (const struct source *s = p->source; s < p->source + p->sources_n; s++)
        for (int32_t i = 0; s->role == LANE_REPLIES && i < s->lanes_n; i++)
            if (s->lane[i].phase == LANE_FINDS_END)
                return true;
    return false;
}

void progress_take(struct progress *p, const struct poll *poll, int64_t asked_ms, int64_t got_ms)
{
    const struct poll_item *item = poll->item, too_early = {.found = -1};
    const bool seeks_replies = progress_seeks_replies(p);
    for (size_t k = 0; k < p->sources_n; k++) {
        struct source *s = &p->source[k];
        struct lane_context c = {.topic = s->topic,
                                 .tag = (uint16_t)k,
                                 .join = &p->join,
                                 .condition = p->condition,
                                 .seed = p->seed,
                                 .since_ms = p->since_ms,
                                 .asked_ms = asked_ms,
                                 .got_ms = got_ms,
                                 .without_id = &p->without_id};
        for (int32_t i = 0; s->topic && i < s->lanes_n; i++, item++) {
            struct lane *l = &s->lane[i];
            ASSERT(item->topic == s->topic && item->partition == i);
            if (!c.reader && item->got.records.n > 0) {
                c.reader = &p->reader;
                id_reader_select(c.reader, p->view, s->topic, s->place);
            }
            bool waits = seeks_replies && s->role == LANE_REQUESTS && l->phase == LANE_FINDS_END;
            lane_take(l, &c, waits && !item->fault ? &too_early : item);
            time_marks_thin(&l->marks, LANE_MARKS_MAX, p->join.within_ms);
            time_marks_thin(&l->written, LANE_MARKS_MAX, p->join.within_ms);
            time_marks_thin(&l->settled, LANE_MARKS_MAX, p->join.within_ms);
            p->is_unsaved |= l->has_moved && s->role != LANE_COPIES;
        }
    }
}

/* ---- Removing ---- */

static size_t find_dropped(const struct progress *p, int32_t partition, int64_t offset, bool *found)
{
    size_t low = 0, high = p->dropped.n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const struct id_entry *e = &p->dropped.item[middle];
        if (e->partition != partition ? e->partition < partition : e->offset < offset)
            low = middle + 1;
        else
            high = middle;
    }
    *found = low < p->dropped.n && p->dropped.item[low].partition == partition &&
             p->dropped.item[low].offset == offset;
    return low;
}

void progress_drop(struct progress *p, int32_t partition, int64_t offset)
{
    bool is_known;
    size_t at = find_dropped(p, partition, offset, &is_known);
    struct id_entry e = {.partition = (uint16_t)partition, .offset = offset};
    if (is_known)
        return;
    id_entries_add(&p->dropped, e);
    memmove(&p->dropped.item[at + 1], &p->dropped.item[at], (p->dropped.n - 1 - at) * sizeof e);
    p->dropped.item[at] = e;
    p->needs_sweep = true;
}

static bool is_deleted(const struct source *s, const struct id_entry *e)
{
    return !s->topic || e->offset < s->lane[e->partition].log_start ||
           erasures_count(view_erased(s->topic, e->partition), e->offset, e->offset + 1) > 0;
}

bool progress_is_gone(void *arg, const struct id_entry *e)
{
    const struct progress *p = arg;
    bool is_dropped;
    find_dropped(p, e->partition, e->offset, &is_dropped);
    return is_dropped || is_deleted(p->source, e);
}

static bool is_copy_gone(void *arg, const struct id_entry *e)
{
    const struct progress *p = arg;
    return is_deleted(&p->source[e->tag], e);
}

static int sweep(struct progress *p, int64_t now_ms, struct err *err)
{
    uint64_t erasures = 0, deleted = 0;
    for (const struct source *s = p->source; s < p->source + p->sources_n; s++) {
        for (int32_t i = 0; s->topic && s->role != LANE_REPLIES && i < s->lanes_n; i++) {
            const struct partition_erasures *erased = view_erased(s->topic, i);
            erasures += erased ? (uint64_t)erased->sequence : 0;
            deleted += (uint64_t)s->lane[i].log_start + 1;
        }
    }
    uint64_t open_n = entry_table_count(&p->join.open),
             entries_n = open_n + entry_table_count(&p->join.copies);
    bool may_expire = now_ms - p->swept_ms >= (int64_t)(entries_n / SWEEP_ENTRIES_PER_MS);
    if (!p->needs_sweep && erasures == p->erasures && (deleted == p->deleted || !may_expire))
        return 0;
    p->is_unsaved |= p->needs_sweep;
    p->needs_sweep = false;
    p->erasures = erasures;
    p->deleted = deleted;
    p->swept_ms = now_ms;
    int rc = join_remove_requests(&p->join, progress_is_gone, p, err);
    p->is_unsaved |= entry_table_count(&p->join.open) != open_n;
    return rc ? rc : join_remove_copies(&p->join, is_copy_gone, p, err);
}

/* ---- Matching ---- */

bool progress_needs_match(const struct progress *p, int64_t now_ms)
{
    const struct join *j = &p->join;
    uint64_t stored_n = entry_table_count(&j->open) + entry_table_count(&j->replies);
    return join_count_new(j) >= NEW_ENTRIES_MAX || j->rc != 0 || p->needs_sweep ||
           now_ms - p->matched_ms >=
               (int64_t)min_u64(stored_n / MATCH_ENTRIES_PER_MS, MATCH_MAX_MS);
}

/* A bookmark resumes `to` no earlier than at the oldest open request, and `with` no earlier than
 * `within` before that. */
static void drop_marks(struct progress *p)
{
    int64_t oldest_ms = join_oldest_ms(&p->join), requests_from_ms = INT64_MAX;
    for (struct source *s = p->source; s < p->source + p->sources_n; s++) {
        for (struct lane *l = s->lane; l < s->lane + s->lanes_n; l++) {
            int64_t offset = lane_settled(l);
            if (s->role == LANE_REPLIES)
                offset = lane_replies_before(l, requests_from_ms - p->join.within_ms);
            else if (s->role == LANE_REQUESTS && l->marks.n > 0)
                offset = min_i64(offset, time_marks_offset_before(&l->marks, oldest_ms));
            time_marks_drop_below(&l->marks, offset);
            time_marks_drop_below(&l->settled, offset);
            if (s->role == LANE_REQUESTS)
                requests_from_ms =
                    min_i64(requests_from_ms, l->marks.n > 0 ? l->marks.item[0].stayed_ms : 0);
        }
    }
}

int progress_match(struct progress *p, int64_t now_ms, struct err *err)
{
    int64_t complete_ms = INT64_MAX, requests_from_ms = INT64_MAX;
    for (const struct source *s = p->source; s < p->source + p->sources_n; s++) {
        for (int32_t i = 0; s->role != LANE_COPIES && i < s->lanes_n; i++) {
            complete_ms = min_i64(complete_ms, lane_complete_ms(&s->lane[i]));
            if (s->role == LANE_REQUESTS)
                requests_from_ms = min_i64(requests_from_ms, lane_remaining_from_ms(&s->lane[i]));
        }
    }
    int rc = join_match(&p->join, requests_from_ms, err);
    rc = rc ? rc : sweep(p, now_ms, err);
    drop_marks(p);
    p->matched_ms = now_ms;
    /* An earlier time would list requests whose late replies the previous reader has seen. */
    if (complete_ms >= p->started_ms)
        p->checked_ms = max_i64(p->checked_ms, complete_ms);
    p->is_unsaved |= p->resave_ms > 0 && p->checked_ms >= p->resave_ms;
    return rc;
}

/* ---- State ---- */

bool progress_is_advancing(const struct progress *p)
{
    bool has_moved = false, is_behind = false;
    for (const struct source *s = p->source; s < p->source + p->sources_n; s++) {
        for (int32_t i = 0; s->topic && i < s->lanes_n; i++) {
            const struct lane *l = &s->lane[i];
            has_moved |= l->has_moved;
            is_behind |= lane_is_behind(l);
        }
    }
    return has_moved && is_behind;
}

bool progress_has_reached(const struct progress *p, int64_t time_ms)
{
    for (const struct source *s = p->source; s < p->source + p->sources_n; s++)
        for (int32_t i = 0; s->topic && i < s->lanes_n; i++)
            if (lane_is_behind(&s->lane[i]) && lane_complete_ms(&s->lane[i]) < time_ms)
                return false;
    return true;
}

bool progress_lacks_copies(const struct progress *p, int64_t time_ms)
{
    for (const struct source *s = p->source; s < p->source + p->sources_n; s++)
        for (int32_t i = 0; s->topic && s->role == LANE_COPIES && i < s->lanes_n; i++)
            if (lane_complete_ms(&s->lane[i]) < time_ms)
                return true;
    return false;
}

static const struct lane *find_fault(const struct progress *p, const struct source **of)
{
    for (*of = p->source; *of < p->source + p->sources_n && (*of)->role != LANE_COPIES; ++*of)
        for (const struct lane *l = (*of)->lane; l < (*of)->lane + (*of)->lanes_n; l++)
            if (l->fault)
                return l;
    return NULL;
}

int64_t progress_due_ms(const struct progress *p, bool at_once)
{
    if (p->checked_ms == 0)
        return 0;
    for (const struct source *s = p->source; s < p->source + p->sources_n; s++)
        for (int32_t i = 0; s->role == LANE_REPLIES && i < s->lanes_n; i++)
            at_once &= !s->lane[i].fault && !lane_is_behind(&s->lane[i]);
    return at_once ? INT64_MAX : p->checked_ms - p->join.within_ms;
}

void progress_status(const struct progress *p, bool at_once, struct relation_status *out)
{
    const struct source *s;
    const struct lane *faulty = find_fault(p, &s);
    *out = (struct relation_status){.state = faulty               ? RELATION_WAITING
                                             : p->checked_ms == 0 ? RELATION_STARTING
                                                                  : RELATION_CHECKING,
                                    .origin = p->origin,
                                    .since_ms = p->since_ms,
                                    .checked_ms = p->checked_ms,
                                    .without_id = p->without_id};
    if (faulty)
        (void)snprintf(out->why, sizeof out->why, "partition %d of %.*s cannot be read: %s",
                       faulty->partition, SLICE_FMT(s->topic->name), faulty->fault);
    else if (p->checked_ms == 0)
        (void)snprintf(out->why, sizeof out->why, "it is reading the recent records");
    if (p->checked_ms > 0) {
        struct join_counts c = join_count(&p->join, progress_due_ms(p, at_once));
        out->overdue = c.overdue;
        out->unknown = c.unknown;
        out->pending = c.pending;
    }
}
