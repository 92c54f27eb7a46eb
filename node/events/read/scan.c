#include "events/read/scan.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/history/skips.h"
#include "events/read/limits.h"

enum { WINDOW_FIRST = 128 }; /* offsets that a backward lane fetches at first */

/* The state of one partition. A lane is in scan.unseen, or in scan.ready, or waits for its feed,
 * or is held, or has ended. */
struct scan_lane {
    struct feed_waiter waiter; /* must be first */
    struct deadline ready;
    struct scan *scan;
    struct feed *feed;
    SLIST_ENTRY(scan_lane) link;
    TAILQ_ENTRY(scan_lane) in_unseen;
    uint32_t topic;
    enum gap_reason gap; /* not yet reported */
    struct position gap_to;
    int64_t gap_edge; /* of withheld or skipped records, on the side of the position */
    int64_t window;   /* backward: how far before the position a fetch begins */
    bool pending;     /* the merge waits for it */
    bool held;        /* its position is deferred */
    bool at_end, failed;
};

static struct position *position_of(const struct scan_lane *l)
{
    return &l->scan->cursor.topic[l->topic].position[l->feed->partition];
}

static void move(struct scan_lane *l, struct position to)
{
    *position_of(l) = to;
    l->scan->moved = true;
}

static void set_flag(bool *flag, size_t *count, bool value)
{
    *count = *count + value - *flag;
    *flag = value;
}

static void look_again(struct scan_lane *l)
{
    TAILQ_INSERT_TAIL(&l->scan->unseen, l, in_unseen);
}

/* ---- results of fetches ---- */

static void note_forward(struct scan_lane *l, const struct feed_result *r)
{
    struct position at = *position_of(l);
    l->at_end = r->news == FEED_END && r->serial > l->scan->serial;
    /* A position without an epoch could not notice a later change of history. */
    struct position to = {r->offset, r->offset > 0 ? r->leader_epoch : -1};
    if (r->news == FEED_END && at.offset > 0 && at.epoch < 0 && to.epoch >= 0)
        move(l, to);
    if (r->news != FEED_DELETED && r->news != FEED_TRUNCATED)
        return;
    if (at.offset == POSITION_START || at.offset == r->offset) {
        move(l, at.offset == POSITION_START ? (struct position){r->offset, -1} : to);
        return;
    }
    l->gap = r->news == FEED_DELETED ? GAP_DELETED : GAP_TRUNCATED;
    l->gap_to = to;
}

/* The newest records do not wait for the tier. */
static int64_t window_start(const struct scan_lane *l)
{
    int64_t offset = position_of(l)->offset, from = offset - l->window;
    if (from < l->feed->tiered_end && l->feed->tiered_end < offset)
        from = l->feed->tiered_end;
    return from > l->feed->start ? from : l->feed->start;
}

/* Going backward, the start of the log is the regular end, and a position beyond the end of the
 * log skips nothing. */
static void note_backward(struct scan_lane *l, const struct feed_result *r)
{
    if (r->news == FEED_TRUNCATED || r->news == FEED_END)
        move(l, (struct position){r->offset, -1});
}

static void on_result(struct feed_waiter *w, const struct feed_result *r)
{
    struct scan_lane *l = (struct scan_lane *)w;
    struct scan *s = l->scan;
    if (r->news == FEED_FAILED && l->failed)
        return;
    set_flag(&l->pending, &s->pending_n, false);
    set_flag(&l->failed, &s->failed_n, r->news == FEED_FAILED);
    if (!l->failed) {
        (s->cursor.backward ? note_backward : note_forward)(l, r);
        look_again(l);
    }
    s->wake(s);
}

/* ---- finding a lane's next record ---- */

static void fetch(struct scan_lane *l, struct position at)
{
    feed_wait(l->feed, at, false, &l->waiter);
    set_flag(&l->pending, &l->scan->pending_n, true);
}

/* The cache is used only after a fetch that began after the scan did, so that the scan sees every
 * deletion that preceded it. */
static bool may_use_cache(const struct scan_lane *l)
{
    return l->feed->serial > l->scan->serial;
}

static void pass_chunk(struct scan_lane *l, const struct chunk *c)
{
    move(l, c->next);
    l->at_end = c->is_last && c->serial > l->scan->serial;
}

static bool find_withheld(struct scan_lane *l, const struct chunk *c, int64_t from, int64_t to)
{
    bool backward = l->scan->cursor.backward;
    const struct chunk_withheld *w = chunk_find_withheld(c, from, to, backward);
    if (w == NULL)
        return false;
    from = max_i64(from, w->from);
    l->gap = GAP_WITHHELD;
    l->gap_to = backward ? (struct position){from, position_of(l)->epoch} : w->next;
    l->gap_edge = backward ? min_i64(to, w->next.offset) : from;
    return true;
}

/* Looks between the position and the next record in the lane's direction, and sets the gap. */
static bool find_gap(struct scan_lane *l, const struct chunk *c, int64_t from, int64_t to)
{
    bool backward = l->scan->cursor.backward;
    int64_t first = from, next = to;
    if (!skips_narrow(l->feed->skips, l->feed->partition, backward, &first, &next))
        return find_withheld(l, c, from, to);
    if (backward ? next < to && find_withheld(l, c, next, to)
                 : from < first && find_withheld(l, c, from, first))
        return true;
    l->gap = GAP_SKIPPED;
    l->gap_to =
        backward ? (struct position){first, position_of(l)->epoch} : (struct position){next, -1};
    l->gap_edge = backward ? next : first;
    return true;
}

static bool ends_with_gap(const struct scan_lane *l, const struct chunk *c)
{
    int64_t from = c->record[c->n - 1].offset + 1, to = c->next.offset;
    return chunk_find_withheld(c, from - 1, to, false) != NULL ||
           skips_narrow(l->feed->skips, l->feed->partition, false, &from, &to);
}

/* These two set out->record, or the lane's gap, or else wait for what is missing. */
static void find_forward(struct scan_lane *l, struct scan_result *out)
{
    for (;;) {
        struct position at = *position_of(l);
        if (at.offset == POSITION_START && may_use_cache(l)) {
            move(l, (struct position){l->feed->start, -1});
            continue;
        }
        at.offset = at.offset < 0 ? 0 : at.offset;
        struct chunk *c = may_use_cache(l) ? feed_chunk_after(l->feed, at) : NULL;
        if (c == NULL) {
            if (!l->at_end)
                fetch(l, at);
            else if (l->scan->follows)
                feed_wait(l->feed, at, true, &l->waiter);
            return;
        }
        size_t i = chunk_search(c, at.offset);
        l->at_end = false;
        if (c->unreadable) {
            l->gap = GAP_UNREADABLE;
            l->gap_to = (struct position){c->next.offset, -1};
            return;
        }
        if (find_gap(l, c, at.offset, i < c->n ? c->record[i].offset : c->next.offset))
            return;
        if (i < c->n) {
            if (at.offset > 0 && at.epoch < 0)
                move(l, (struct position){at.offset, c->record[i].epoch});
            out->chunk = c;
            out->record = &c->record[i];
            return;
        }
        pass_chunk(l, c);
    }
}

/* A log can only be fetched forward, so a fetch begins a window before the position. If it ends
 * before the position, the window shrinks to what fits into a chunk. */
static void fetch_window(struct scan_lane *l)
{
    const struct chunk *c;
    while (may_use_cache(l) &&
           (c = feed_chunk_after(l->feed, (struct position){window_start(l), -1})) != NULL) {
        int64_t left = position_of(l)->offset - c->next.offset;
        int64_t span = c->next.offset - c->from.offset;
        l->window = left < span ? left : span;
    }
    int64_t from = window_start(l), offset = position_of(l)->offset;
    fetch(l, (struct position){from < offset ? from : offset - 1, -1});
    if (l->waiter.demand->reader_epoch < position_of(l)->epoch)
        l->waiter.demand->reader_epoch = position_of(l)->epoch;
}

static void find_backward(struct scan_lane *l, struct scan_result *out)
{
    for (;;) {
        int64_t offset = position_of(l)->offset;
        l->at_end = offset <= l->feed->start;
        if (l->at_end)
            return;
        struct chunk *c = may_use_cache(l) ? feed_chunk_before(l->feed, offset) : NULL;
        if (c == NULL) {
            fetch_window(l);
            return;
        }
        size_t i = chunk_search(c, offset);
        if (c->unreadable) {
            l->gap = GAP_UNREADABLE;
            l->gap_to = (struct position){c->from.offset, position_of(l)->epoch};
            return;
        }
        int64_t after = i > 0 ? c->record[i - 1].offset + 1 : c->from.offset;
        if (find_gap(l, c, max_i64(after, l->feed->start), offset))
            return;
        if (i > 0 && c->record[i - 1].offset >= l->feed->start) {
            out->chunk = c;
            out->record = &c->record[i - 1];
            return;
        }
        move(l, (struct position){c->from.offset, position_of(l)->epoch});
        if (c->n == 0 && l->window < POSITION_MAX)
            l->window *= 2;
    }
}

static bool find(struct scan_lane *l, struct scan_result *out)
{
    *out = (struct scan_result){.topic = l->topic, .partition = l->feed->partition};
    if (l->gap == GAP_NONE)
        (l->scan->cursor.backward ? find_backward : find_forward)(l, out);
    return out->record != NULL || l->gap != GAP_NONE;
}

/* ---- merging ---- */

static enum scan_step take_gap(struct scan_lane *l, struct scan_result *out)
{
    ASSERT(l->gap != GAP_NONE);
    out->reason = l->gap;
    out->from = position_of(l)->offset;
    out->to = l->gap_to.offset;
    if (l->gap == GAP_WITHHELD || l->gap == GAP_SKIPPED) { /* ascending in both directions */
        out->from = min_i64(l->gap_edge, l->gap_to.offset);
        out->to = max_i64(l->gap_edge, l->gap_to.offset);
    }
    l->gap = GAP_NONE;
    move(l, l->gap_to);
    look_again(l);
    return SCAN_GAP;
}

static enum scan_step take_record(struct scan_lane *l, const struct scan_result *found)
{
    const struct chunk *c = found->chunk;
    const struct chunk_record *r = found->record;
    if (!l->scan->cursor.backward && r == &c->record[c->n - 1] && !ends_with_gap(l, c)) {
        pass_chunk(l, c); /* including the markers that follow, so that a group's lag is zero */
    } else if (!l->scan->cursor.backward) {
        move(l, (struct position){r->offset + 1, r->epoch});
    } else {
        move(l, (struct position){r->offset, position_of(l)->epoch});
        l->at_end = r->offset <= l->feed->start;
        if (r == c->record && l->window < CHUNK_RECORDS_MAX)
            l->window *= 2;
    }
    look_again(l);
    return SCAN_RECORD;
}

/* The complement orders times in reverse and, unlike negation, cannot overflow. */
static int64_t merge_key(const struct scan *s, const struct chunk_record *r)
{
    return s->cursor.backward ? ~r->time_ms : r->time_ms;
}

enum scan_step scan_next(struct scan *s, struct scan_result *out)
{
    for (;;) {
        struct scan_lane *l;
        while ((l = TAILQ_FIRST(&s->unseen)) != NULL) {
            TAILQ_REMOVE(&s->unseen, l, in_unseen);
            if (!find(l, out))
                continue;
            if (l->gap != GAP_NONE)
                return take_gap(l, out);
            deadlines_add(&s->ready, &l->ready, merge_key(s, out->record));
        }
        if (s->pending_n > 0)
            return SCAN_PENDING;
        struct deadline *first = deadlines_pop(&s->ready, INT64_MAX);
        if (first == NULL)
            return SCAN_END;
        l = (struct scan_lane *)((char *)first - offsetof(struct scan_lane, ready));
        if (find(l, out)) /* else its chunk has been evicted */
            return l->gap != GAP_NONE ? take_gap(l, out) : take_record(l, out);
    }
}

void scan_init(struct scan *s, const struct feeds *all)
{
    s->serial = all->serial;
    TAILQ_INIT(&s->unseen);
}

void scan_add(struct scan *s, size_t topic, struct feed *feed)
{
    ASSERT(topic < s->cursor.n && feed->partition < s->cursor.topic[topic].n);
    struct scan_lane *l = MEM_NEW(struct scan_lane);
    *l = (struct scan_lane){.waiter.notify = on_result,
                            .scan = s,
                            .feed = feed,
                            .topic = (uint32_t)topic,
                            .window = WINDOW_FIRST};
    SLIST_INSERT_HEAD(&s->lanes, l, link);
    s->lanes_n++;
    l->held = position_of(l)->offset == POSITION_DEFERRED;
    set_flag(&l->failed, &s->failed_n, l->held);
    if (!l->held)
        look_again(l);
}

void scan_replace_feeds(struct scan *s, size_t topic, struct feed *const *feed)
{
    for (struct scan_lane *l = SLIST_FIRST(&s->lanes); l != NULL; l = SLIST_NEXT(l, link)) {
        if (l->topic != topic)
            continue;
        l->feed = feed[l->feed->partition];
        if (l->waiter.demand == NULL)
            continue;
        feed_leave(&l->waiter);
        set_flag(&l->pending, &s->pending_n, false);
        set_flag(&l->failed, &s->failed_n, false);
        look_again(l);
    }
}

void scan_release(struct scan *s)
{
    for (struct scan_lane *l = SLIST_FIRST(&s->lanes); l != NULL; l = SLIST_NEXT(l, link)) {
        if (!l->held || position_of(l)->offset == POSITION_DEFERRED)
            continue;
        l->held = false;
        s->moved = true;
        set_flag(&l->failed, &s->failed_n, false);
        look_again(l);
        s->wake(s);
    }
}

void scan_free(struct scan *s)
{
    struct scan_lane *l;
    while ((l = SLIST_FIRST(&s->lanes)) != NULL) {
        SLIST_REMOVE_HEAD(&s->lanes, link);
        feed_leave(&l->waiter);
        mem_free(l);
    }
    deadlines_free(&s->ready);
    cursor_free(&s->cursor);
}

bool scan_has_more(const struct scan *s)
{
    const struct scan_lane *l = SLIST_FIRST(&s->lanes);
    while (l != NULL && l->at_end && !l->failed)
        l = SLIST_NEXT(l, link);
    return l != NULL;
}

void scan_each_failed(const struct scan *s,
                      void (*visit)(void *arg, size_t topic, int32_t partition), void *arg)
{
    for (const struct scan_lane *l = SLIST_FIRST(&s->lanes); l != NULL; l = SLIST_NEXT(l, link))
        if (l->failed)
            visit(arg, l->topic, l->feed->partition);
}
