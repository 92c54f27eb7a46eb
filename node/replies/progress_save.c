/* Makes a bookmark. It holds the oldest open requests, so that a few that are never answered do
 * not force the next reader to read everything since then. */
#include "base/compare.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "replies/bookmark.h"
#include "replies/progress.h"

#include <stdlib.h>

enum { HELD_MAX = 10000, LANE_MARKS_MAX = 64, ALL_MARKS_MAX = 4000 };

bool progress_can_save(const struct progress *p)
{
    for (const struct source *s = p->source; s < p->source + p->sources_n; s++)
        for (const struct lane *l = s->lane; s->role != LANE_COPIES && l < s->lane + s->lanes_n;
             l++)
            if (l->phase != LANE_READS || l->position < l->seen)
                return false;
    return true;
}

static int compare_places(const void *left, const void *right)
{
    const struct id_entry *a = left, *b = right;
    return a->offset != b->offset ? COMPARE_AS(int64_t, &a->offset, &b->offset) : a->tag - b->tag;
}

/* `oldest` has every open request that was held or was readable before `cut_ms`. Within a
 * partition, times do not fall as offsets rise, so it has all below the result too. */
static int64_t hold_requests(const struct lane *l, const struct id_entries *oldest, int64_t cut_ms,
                             struct id_entries *held)
{
    int64_t settled = lane_settled(l), resume = time_marks_offset_before(&l->marks, cut_ms);
    for (size_t i = 0; i < oldest->n; i++) {
        const struct id_entry *e = &oldest->item[i];
        if (e->partition == l->partition && (e->was_held || e->time_ms < cut_ms) &&
            e->offset < settled) {
            id_entries_add(held, *e);
            resume = max_i64(resume, e->offset + 1);
        }
    }
    if (held->n > 1)
        qsort(held->item, held->n, sizeof *held->item, compare_places);
    return min_i64(max_i64(resume, l->resume), settled);
}

static void save_lanes(const struct progress *p, const struct id_entries *oldest, int64_t cut_ms,
                       struct bookmark *c)
{
    int64_t requests_from_ms = INT64_MAX;
    for (const struct source *s = p->source; s < p->source + p->sources_n; s++) {
        for (int32_t i = 0; s->role != LANE_COPIES && i < s->lanes_n; i++) {
            const struct lane *l = &s->lane[i];
            struct saved_lane *to = bookmark_add_lane(c);
            *to = (struct saved_lane){.topic = s->id,
                                      .partition = i,
                                      .leader_epoch = l->leader_epoch,
                                      .seen = lane_settled(l),
                                      .marks = time_marks_copy(&l->marks)};
            if (s->role == LANE_REQUESTS) {
                to->resume = hold_requests(l, oldest, cut_ms, &to->held);
                requests_from_ms =
                    min_i64(requests_from_ms, time_marks_after_ms(&l->marks, to->resume));
            } else {
                to->resume = lane_replies_before(l, requests_from_ms - p->join.within_ms);
            }
            time_marks_drop_below(&to->marks, to->resume);
        }
    }
}

static void thin_marks(const struct progress *p, size_t all_n, struct bookmark *c)
{
    for (size_t i = 0; i < c->n; i++) {
        size_t marks_n = max_u64(min_u64(all_n / c->n, LANE_MARKS_MAX), 2);
        time_marks_thin(&c->lane[i].marks, marks_n, p->join.within_ms);
    }
}

/* The lanes of `to` come first. */
static bool is_read_again(const struct progress *p, const struct bookmark *c, int32_t partition,
                          int64_t offset)
{
    return partition < p->source->lanes_n && offset >= c->lane[partition].resume;
}

/* The next reader would let these answer any request that comes before its first poll. */
static bool has_only_early_replies(const struct progress *p, const struct bookmark *c)
{
    size_t i = 0;
    while (i < c->n && c->lane[i].resume == c->lane[i].seen)
        i++;
    return i >= (size_t)p->source->lanes_n && i < c->n;
}

static size_t account_for_dismissals(struct progress *p, const struct bookmark *c,
                                     struct relation_place *accounted)
{
    const struct view_relation *r = p->relation;
    size_t n = 0, kept_n = 0;
    for (size_t i = 0; i < r->dismissed_n; i++) {
        const struct relation_place *d = &r->dismissed[i];
        if (memcmp(&d->topic, &p->source->id, sizeof d->topic) != 0 ||
            !is_read_again(p, c, d->partition, d->offset))
            accounted[n++] = *d;
    }
    for (size_t i = 0; i < p->dropped.n; i++) {
        const struct id_entry *e = &p->dropped.item[i];
        if (is_read_again(p, c, e->partition, e->offset))
            p->dropped.item[kept_n++] = *e;
    }
    p->dropped.n = kept_n;
    return n;
}

static bool has_held_flag(void *arg, const struct id_entry *e)
{
    return e->was_held == *(const bool *)arg;
}

/* The oldest of the other open requests, followed by those that were held. These must stay held,
 * because the marks no longer reach back to them. */
static int select_oldest(struct progress *p, struct id_entries *out, size_t *held_n,
                         struct err *err)
{
    bool was_held = true;
    struct join_selection s = {
        .until_ms = INT64_MAX, .test = has_held_flag, .arg = &was_held, .limit = HELD_MAX};
    struct id_entries held = {0};
    int rc = join_select(&p->join, &s, &held, err);
    was_held = false;
    rc = rc ? rc : join_select(&p->join, &s, out, err);
    for (size_t i = 0; i < held.n; i++)
        id_entries_add(out, held.item[i]);
    *held_n = held.n;
    id_entries_free(&held);
    return rc;
}

/* The time from which requests are not held, but read again. At most `limit` are held, and none
 * whose tag does not identify its ID. */
static int64_t find_cut_ms(const struct id_entry *oldest, size_t n, size_t limit)
{
    for (size_t i = 0; i < n; i++)
        if (i + 1 == limit || oldest[i].tag == ID_ENTRY_TAG_MAX)
            return oldest[i].time_ms;
    return INT64_MAX;
}

int progress_save(struct progress *p, uint64_t author, struct bytes *out,
                  struct relation_place **accounted, size_t *accounted_n, struct err *err)
{
    struct id_entries oldest = {0};
    size_t held_n;
    int rc = select_oldest(p, &oldest, &held_n, err);
    *accounted = mem_alloc((p->relation->dismissed_n + 1) * sizeof **accounted);
    *accounted_n = 0;
    for (size_t most = HELD_MAX; !rc && out->n == 0 && most > 0; most /= 10) {
        size_t limit = most > held_n ? most - held_n : 1;
        struct bookmark c = {.author = author,
                             .origin = p->origin,
                             .since_ms = p->since_ms,
                             .saved_ms = p->matched_ms,
                             .without_id = p->without_id};
        save_lanes(p, &oldest, find_cut_ms(oldest.item, oldest.n - held_n, limit), &c);
        thin_marks(p, most > 1 ? ALL_MARKS_MAX : 0, &c); /* held requests leave no other room */
        bookmark_encode(&c, out);
        if (out->n > RELATION_BOOKMARK_MAX_BYTES)
            bytes_clear(out);
        else
            *accounted_n = account_for_dismissals(p, &c, *accounted);
        p->resave_ms = has_only_early_replies(p, &c) ? p->checked_ms + p->join.within_ms / 4 : 0;
        bookmark_free(&c);
    }
    id_entries_free(&oldest);
    p->is_unsaved = false;
    return rc;
}
