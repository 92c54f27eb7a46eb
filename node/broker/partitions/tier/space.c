#include "broker/partitions/tier/space.h"
#include "broker/partitions/fetcher.h"
#include "broker/partitions/tier/steps.h"

#include "base/log.h"
#include "base/minmax.h"

#include <stdlib.h>

/* The tiered records of one segment. */
struct local_copy {
    struct partition *partition;
    int64_t end, appended_ms;
    uint64_t size_bytes;
};

struct local_copies {
    struct local_copy *copy; /* owned */
    size_t n, cap;
};

static uint64_t written_bytes(const struct broker *b)
{
    struct store_stats stats;
    store_stats(b->store, &stats);
    return stats.group_bytes + stats.stored_bytes + stats.pending_bytes;
}

static uint64_t written_since_event(const struct broker *b)
{
    uint64_t now = written_bytes(b);
    return now - min_u64(now, b->partitions.tiering->space.written_bytes);
}

/* ---- requests ---- */

static bool need_stands(const struct broker *b, const struct partition *p,
                        const struct tier_space_need *need)
{
    const struct view_node *n = view_node_by_id(b->view, need->node);
    return need->end > 0 && n && !n->fenced &&
           view_ids_have(p->view->replicas, p->view->replicas_n, need->node);
}

static void needs_review(struct broker *b, struct tier_leader *l)
{
    int64_t end = 0;
    for (size_t i = l->needs_n; i-- > 0;) {
        if (need_stands(b, l->partition, &l->need[i]))
            end = max_i64(end, l->need[i].end);
        else
            l->need[i] = l->need[--l->needs_n];
    }
    if (end == l->space_end)
        return;
    l->space_end = end;
    tier_retain_locally(b, l);
    tier_wake(b, l);
}

void tier_space_request(struct broker *b, struct partition *p, int32_t node, int64_t offset)
{
    struct tier_leader *l = p->tier;
    size_t i = 0;
    if (!l || (offset <= 0 && l->needs_n == 0))
        return;
    while (i < l->needs_n && l->need[i].node != node)
        i++;
    if (i == l->needs_n) {
        MEM_ROOM(l->need, l->needs_n, l->needs_cap, 2);
        l->need[l->needs_n++] = (struct tier_space_need){.node = node};
    }
    if (offset > 0)
        l->need[i].end = max_i64(l->need[i].end, min_i64(offset, p->high_watermark));
    else
        l->need[i].end = 0;
    needs_review(b, l);
}

/* Otherwise imports would wait for a store that is down although every disk has room. */
static void requests_review(struct broker *b, bool has_room)
{
    struct tier_leader *l = TAILQ_FIRST(&b->partitions.tiering->leaders);
    for (; l; l = TAILQ_NEXT(l, link)) {
        if (has_room)
            tier_space_request(b, l->partition, b->config.node_id, 0);
        else
            needs_review(b, l);
    }
}

/* Only the leader raises the local start, so a follower asks it with its next Fetch. */
static void drop_request(struct broker *b, struct partition *p, int64_t offset)
{
    if (p->drop.end <= plog_start_offset(p->log))
        p->drop.moved_ms = b->now_ms;
    if (p->tier)
        tier_space_request(b, p, b->config.node_id, offset);
    if (offset <= p->drop.end)
        return;
    p->drop.end = offset;
    if (p->fetcher)
        fetcher_moved(b, p);
}

/* May this replica request that its copies go early? That only adds a reason, and the other rules
 * of retain.c still apply. */
static bool may_drop(const struct partition *p)
{
    if (!p || !p->topic->view->tier || partition_tier_row(p).version == 0)
        return false;
    return p->tier || p->fetcher;
}

/* Records stay within a window of deduplication, and while they have not been read back. */
static bool drop_is_stuck(const struct broker *b, struct partition *p)
{
    int64_t start = plog_start_offset(p->log);
    if (start != p->drop.start)
        p->drop.moved_ms = b->now_ms;
    p->drop.start = start;
    return start < min_i64(p->drop.end, partition_tier_row(p).end) &&
           b->now_ms - p->drop.moved_ms >= TIER_DROP_STUCK_MS;
}

/* ---- choosing the copies ---- */

/* The size of a part of a segment is estimated from its offsets. */
static void copies_add(struct local_copies *all, struct partition *p)
{
    int64_t start = plog_start_offset(p->log), tiered = partition_tier_row(p).end, time_ms = 0;
    struct plog_span span;
    for (uint32_t i = 0; plog_span_at(p->log, i, &span) && span.first < tiered; i++) {
        int64_t first = max_i64(span.first, start), end = min_i64(span.end, tiered);
        if (first >= end)
            continue;
        double share = (double)(end - first) / (double)(span.end - span.first);
        time_ms = max_i64(time_ms, span.appended_ms);
        MEM_ROOM(all->copy, all->n, all->cap, 64);
        all->copy[all->n++] =
            (struct local_copy){p, end, time_ms, (uint64_t)(share * (double)span.size_bytes)};
    }
}

static int copy_compare(const void *x, const void *y)
{
    const struct local_copy *a = x, *b = y;
    if (a->appended_ms != b->appended_ms)
        return a->appended_ms < b->appended_ms ? -1 : 1;
    int order =
        memcmp(plog_id(a->partition->log), plog_id(b->partition->log), sizeof(struct plog_id));
    return order != 0 ? order : (a->end > b->end) - (a->end < b->end);
}

typedef void replica_visit(struct broker *b, struct partition *p, void *arg);

static void tiered_replicas_visit(struct broker *b, replica_visit *visit, void *arg)
{
    for (struct map_iter it = {0}; map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; t->view->tier && i < t->partitions_n; i++)
            if (t->partition[i])
                visit(b, t->partition[i], arg);
    }
}

static void copies_collect(struct broker *b, struct partition *p, void *all)
{
    if (!may_drop(p))
        return;
    if (drop_is_stuck(b, p))
        drop_request(b, p, p->drop.end); /* this node may have become the leader since */
    else
        copies_add(all, p);
}

/* Small remainders are left, or a disk that stays full would cause a stream of tiny objects. */
static void upload_request(struct broker *b, struct partition *p, void *arg)
{
    struct plog_place place = {0};
    (void)arg;
    if (!may_drop(p) || !p->topic->view->tiering.on)
        return;
    plog_place_find(b->store, p->log, partition_tier_row(p).end, &place);
    if (plog_bytes_from(p->log, &place) >= b->partitions.tiering->config.piece_bytes)
        drop_request(b, p, p->high_watermark);
}

static void drop_forget(struct broker *b, struct partition *p, void *arg)
{
    bool was_asked = p->drop.end > 0;
    (void)arg;
    p->drop.end = 0;
    if (was_asked && p->fetcher)
        fetcher_moved(b, p);
}

/* Requests the oldest copies until they make up the needed bytes, and returns their size. */
static uint64_t copies_drop(struct broker *b, uint64_t needed_bytes)
{
    struct local_copies all = {0};
    uint64_t size_bytes = 0;
    tiered_replicas_visit(b, copies_collect, &all);
    if (all.n > 0)
        qsort(all.copy, all.n, sizeof *all.copy, copy_compare);
    for (size_t i = 0; i < all.n && size_bytes < needed_bytes; i++) {
        drop_request(b, all.copy[i].partition, all.copy[i].end);
        size_bytes += all.copy[i].size_bytes;
    }
    mem_free(all.copy);
    if (size_bytes < needed_bytes)
        tiered_replicas_visit(b, upload_request, NULL);
    return size_bytes;
}

/* ---- restores and links ---- */

static bool is_being_freed(const struct tier_leader *l)
{
    return min_i64(l->space_end, l->wanted_end) > l->partition->start_wish;
}

/* Has everything that they have appended uploaded. Returns true while some of it is on the disk. */
static bool imports_drain(struct broker *b)
{
    bool is_draining = false;
    struct tier_leader *l = TAILQ_FIRST(&b->partitions.tiering->leaders);
    for (; l; l = TAILQ_NEXT(l, link)) {
        if (!l->has_imported || !l->partition->topic->view->tiering.on)
            continue;
        tier_space_request(b, l->partition, b->config.node_id, l->partition->high_watermark);
        l->has_imported = is_being_freed(l) || l->space_end < plog_end_offset(l->partition->log);
        is_draining |= is_being_freed(l);
    }
    return is_draining;
}

/* When waiting would free nothing, one append is admitted until the next EVENT_SPACE. */
bool tier_space_holds_import(struct broker *b, struct partition *p)
{
    struct tier_space *s = &b->partitions.tiering->space;
    if (!p->tier || !p->topic->view->tiering.on || !b->partitions.tiering->config.has_store)
        return false;
    bool is_short = s->free_bytes < s->reserve_bytes + written_since_event(b);
    if (is_being_freed(p->tier) || (is_short && s->holds_imports))
        return true;
    s->holds_imports |= is_short;
    p->tier->has_imported = true;
    return false;
}

/* ---- the event ---- */

/* Dropped copies take some seconds to leave the disk. The choice allows for the writes of that
 * time, and is not repeated meanwhile unless the space is running out. */
uint64_t tier_space_observe(struct broker *b, uint64_t free_bytes, uint64_t watermark_bytes)
{
    struct tier_space *s = &b->partitions.tiering->space;
    watermark_bytes = min_u64(watermark_bytes, UINT64_MAX / 4);
    uint64_t margin_bytes = min_u64(watermark_bytes, TIER_RESERVE_MOST_BYTES);
    s->reserve_bytes = watermark_bytes + max_u64(margin_bytes, TIER_RESERVE_LEAST_BYTES);
    uint64_t wanted_bytes =
        s->reserve_bytes + (s->free_bytes ? written_since_event(b) : 0) * TIER_DROP_MS / 1000;
    bool is_short = b->view && tier_is_usable(b) && free_bytes < wanted_bytes;
    s->free_bytes = free_bytes;
    s->written_bytes = written_bytes(b);
    requests_review(b, free_bytes >= wanted_bytes);
    if (!is_short && s->is_short)
        tiered_replicas_visit(b, drop_forget, NULL);
    if (!is_short) {
        s->dropping_bytes = 0;
        s->choose_ms = 0;
    } else if (b->now_ms >= s->choose_ms || free_bytes < watermark_bytes + margin_bytes / 2) {
        s->dropping_bytes = copies_drop(b, wanted_bytes - free_bytes);
        s->choose_ms = s->dropping_bytes > 0 ? b->now_ms + TIER_DROP_MS : 0;
    }
    if (s->dropping_bytes > 0 && b->now_ms >= s->warn_ms) {
        s->warn_ms = b->now_ms + TIER_IDLE_MS;
        log_event(LOG_WARN, "tier", "the disk is nearly full, so tiered records leave it early",
                  LOG_I("free_bytes", free_bytes), LOG_I("bytes", s->dropping_bytes));
    }
    s->is_short = is_short;
    s->holds_imports =
        s->dropping_bytes > 0 || (b->view && free_bytes < wanted_bytes && imports_drain(b));
    return min_u64(s->dropping_bytes, watermark_bytes / 2);
}
