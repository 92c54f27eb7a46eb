#include "decide/decide_history.h"

#include "base/minmax.h"
#include "catalogue/history/history_chain.h"
#include "catalogue/standby/site_histories.h"
#include "decide/links/plan_link.h"
#include "decide/placing.h"

static void put(struct plan *p, struct slice topic_id, int32_t partition,
                const struct history_list *list)
{
    struct bytes text = {0};
    history_write(history_of(list), plan_level(p), &text);
    struct row r = partition_state_row(topic_id, TOPIC_STATE_HISTORY, partition, bytes_slice(&text),
                                       &p->arena);
    if (text.n > 0)
        facts_put_any(&p->facts, &r);
    else
        facts_delete_any(&p->facts, &r);
    bytes_free(&text);
}

/* Waits until the offset is final. A refill can also end under a change from before the promotion.
 */
static void update_link(struct plan *p, const struct view_topic *t, int32_t partition,
                        struct partition_history h)
{
    if (!t->link || h.n == 0 || h.refilling || history_is_pending(h))
        return;
    const struct history_change *last = &h.change[h.n - 1];
    if (!view_history(t, partition).refilling || last->time_ms >= t->link->changed_ms)
        link_history_changed(p, t, partition, last->offset);
}

/* The view takes up the row only if the topic's row is written too. */
static void put_for_view(struct plan *p, const struct view_topic *t, int32_t partition,
                         const struct history_list *list)
{
    enum site_role role = p->v->site.status.role;
    /* A standby's replicas hold prefixes of the primary's log, whichever of them leads. */
    if (t->is_retained || role == SITE_STANDBY ||
        (role == SITE_TAKING_OVER && p->r->kind != REQUEST_SITE))
        return;
    put(p, topic_id_slice(&t->id), partition, list);
    update_link(p, t, partition, history_of(list));
    placing_touch_history(p, t);
}

/* An elected log continues the tier, so no change replaces tiered records, whatever earlier changes
 * that log has missed. Only a site of a pair gives such records up. */
static void keep_tiered(const struct plan *p, const struct view_topic *t, int32_t partition,
                        int64_t end, struct history_list *list)
{
    struct partition_tier row = view_tier(t, partition);
    int64_t *offset = &list->change[list->n - 1].offset;
    if (p->v->site.version == 0 && row.version > 0 && row.last_epoch >= 0)
        *offset = max_i64(*offset, min_i64(end, row.end));
}

void history_begin(struct plan *p, const struct view_topic *t, int32_t partition,
                   int32_t leader_epoch, enum history_cause cause)
{
    struct history_list list;
    history_copy(&list, view_history(t, partition));
    if (history_is_pending(history_of(&list))) { /* nobody has led since then */
        const struct history_change *last = &list.change[list.n - 1];
        /* Any replica has a prefix of the other site's log, and a resync must find the failover. */
        if (last->cause == HISTORY_BY_FAILOVER && cause == HISTORY_BY_ELECTION)
            return;
        leader_epoch = last->leader_epoch;
    }
    history_append(&list, leader_epoch, cause, p->r->now_ms);
    put_for_view(p, t, partition, &list);
}

/* The offset below which a log belongs to the history that a resync has brought. */
static int64_t copied_end(const struct plan *p, const struct view_topic *t, int32_t partition,
                          int64_t end, int32_t last_epoch)
{
    if (!t->internal && view_is_saved_unrelated_log(p->v, t, partition, last_epoch))
        return 0;
    return view_abandoned_from(t, partition, end, last_epoch);
}

void history_refilled(struct plan *p, const struct view_topic *t, int32_t partition, int64_t end,
                      int32_t last_epoch)
{
    struct history_list list;
    history_copy(&list, view_history(t, partition));
    if (list.n == 0)
        return;
    struct history_change *last = &list.change[list.n - 1];
    last->leader_epoch = t->partition[partition].leader_epoch;
    /* While the partition waited for its replicas, groups may have committed old positions. */
    bool has_waited =
        last->cause == HISTORY_BY_POWER_LOSS ||
        (last->cause == HISTORY_BY_SNAPSHOT && last->offset == HISTORY_OFFSET_PENDING);
    if (has_waited && p->r->now_ms > last->time_ms)
        last->time_ms = p->r->now_ms;
    history_settle(&list, copied_end(p, t, partition, end, last_epoch), last_epoch);
    keep_tiered(p, t, partition, end, &list);
    put_for_view(p, t, partition, &list);
}

/* Saved records that are added beyond the restored end were not written under the restore's link.
 * Returns whether that changes the list. */
static bool loosen_restore(struct plan *p, struct history_list *list, int64_t end)
{
    struct history_chain chain;
    struct bytes text = {0};
    history_chain_read(list->inherited, &chain);
    if (chain.n == 0 || !chain.step[chain.n - 1].is_exact || end <= chain.step[chain.n - 1].offset)
        return false;
    chain.step[chain.n - 1].is_exact = false;
    history_chain_write(&chain, &text);
    list->inherited = arena_copy(&p->arena, bytes_slice(&text));
    bytes_free(&text);
    return true;
}

void history_extended(struct plan *p, const struct view_topic *t, int32_t partition, int64_t end)
{
    struct history_list list;
    history_copy(&list, view_history(t, partition));
    if (loosen_restore(p, &list, end))
        put_for_view(p, t, partition, &list);
}

void history_hold(struct plan *p, const struct view_topic *t, int32_t partition)
{
    struct history_list list;
    history_copy(&list, view_history(t, partition));
    if (list.refilling)
        return;
    list.refilling = true;
    (void)loosen_restore(p, &list, INT64_MAX);
    put_for_view(p, t, partition, &list);
}

bool history_rewind(struct plan *p, const struct view_topic *t, int32_t partition, int64_t offset,
                    int32_t saved_epoch)
{
    struct history_list list;
    history_copy(&list, view_history(t, partition));
    if (!list.refilling || history_is_pending(history_of(&list)) ||
        !history_changed_since(history_of(&list), saved_epoch) ||
        (list.n > 1 && list.change[list.n - 2].leader_epoch > saved_epoch) ||
        offset < view_tier(t, partition).end)
        return false;
    list.change[list.n - 1].offset = min_i64(list.change[list.n - 1].offset, offset);
    put_for_view(p, t, partition, &list);
    return true;
}

void history_release(struct plan *p, const struct view_topic *t, int32_t partition, int64_t end,
                     int32_t last_epoch)
{
    struct history_list list;
    history_copy(&list, view_history(t, partition));
    if (!list.refilling)
        return;
    list.refilling = false;
    /* Records that were written after the last change say nothing about that change. */
    if (history_changed_since(history_of(&list), last_epoch) &&
        !history_is_pending(history_of(&list)) && list.change[list.n - 1].offset < end)
        history_settle(&list, end, last_epoch);
    put_for_view(p, t, partition, &list);
}

void history_recovered(struct plan *p, const struct view_topic *t, int32_t partition,
                       int32_t leader_epoch, int64_t end, int32_t last_epoch, bool holds)
{
    struct history_list list;
    history_copy(&list, view_history(t, partition));
    list.refilling |= holds;
    (void)loosen_restore(p, &list, holds ? INT64_MAX : 0);
    history_append(&list, leader_epoch, HISTORY_BY_RECOVERY, p->r->now_ms);
    history_settle(&list, end, last_epoch);
    keep_tiered(p, t, partition, end, &list);
    put_for_view(p, t, partition, &list);
}

void history_failed_over(struct plan *p, const struct view_topic *t, int32_t partition,
                         int32_t leader_epoch, const struct request_site_end *end)
{
    struct history_list list;
    history_copy(&list, view_history(t, partition));
    history_append(&list, leader_epoch, HISTORY_BY_FAILOVER, p->r->now_ms);
    if (end)
        history_settle(&list, copied_end(p, t, partition, end->offset, end->last_epoch),
                       end->last_epoch);
    put_for_view(p, t, partition, &list);
}

void history_restored(struct plan *p, struct slice topic_id, int32_t partition, int64_t reused_from,
                      int64_t saved_end, struct slice inherited)
{
    struct history_list list = {.inherited = inherited};
    history_append(&list, 0, HISTORY_BY_RESTORE, p->r->now_ms);
    history_settle(&list, reused_from < saved_end ? reused_from : saved_end, 0);
    put(p, topic_id, partition, &list);
}

int32_t history_unused_epoch(struct plan *p)
{
    struct row r;
    bool found = meta_get(p->c, meta_name(META_KEY_UNUSED_EPOCH), &r);
    return found ? (int32_t)r.cell[META_NUMBER].i : 0;
}

/* All topics count, so that one row serves all deletions of a decision. */
void history_retire_epochs(struct plan *p)
{
    int32_t highest = 0;
    for (size_t i = 0; i < p->v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(p->v, i);
        for (int32_t k = 0; k < t->partitions_n; k++)
            if (t->partition[k].leader_epoch > highest)
                highest = t->partition[k].leader_epoch;
    }
    struct row r = meta_row(META_KEY_UNUSED_EPOCH, (int64_t)highest + 1, SLICE_LIT(""));
    if (highest >= history_unused_epoch(p) && highest < INT32_MAX / 2)
        facts_put_any(&p->facts, &r);
}

void history_note_lost(struct plan *p, enum lost_cause cause, int32_t node)
{
    struct row r = lost_history_row((struct lost_history){p->r->now_ms, node, cause}, plan_level(p),
                                    &p->arena);
    if (p->r->now_ms >= view_lost_history(p->v).time_ms)
        facts_put_any(&p->facts, &r);
}
