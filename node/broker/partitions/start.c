/* The log start of a partition. Once told to a client it never goes back, also when another replica
 * leads next (docs/internals/invariants.md, 13). So it has one owner, the leader, who raises his
 * own last: what retention or DeleteRecords ask for is a wish that followers hear with each Fetch;
 * they raise theirs, durably, and tell it with their next one; when all in-sync ones are there the
 * leader follows, and tells clients. A new leader may have raised his start while others had not:
 * until he has heard of all that may lead after him (or the former leader has told that all have
 * it) he tells clients nothing. replica/leader.h has the rules. */
#include "broker/partitions/start.h"
#include "broker/partitions/fetcher.h"
#include "broker/partitions/kept_records.h"
#include "broker/partitions/once/reused.h"
#include "broker/partitions/rebuild.h"
#include "broker/partitions/tier/state.h"
#include "broker/partitions/transactions/stable.h"
#include "broker/partitions/unfinished.h"

#include "base/log.h"
#include "base/minmax.h"
#include "catalogue/restore/view_hold.h"
#include "catalogue/retention.h"
#include "log/arrival.h"

int64_t start_told(const struct partition *p)
{
    return p->lead && replica_leader_start_is_held(p->lead) ? plog_start_offset(p->log) : -1;
}

int64_t start_for_clients(const struct partition *p)
{
    if (p->topic->view->tier && partition_tier_row(p).version > 0)
        return partition_start(p);
    if (p->tier && p->tier->is_detached)
        return -1;
    return p->lead ? start_told(p) : p->start_held;
}

static void start_raise(struct broker *b, struct partition *p)
{
    struct err err = {0};
    int64_t offset;
    if (!replica_leader_raise_start(p->lead, p->start_wish, &offset))
        return;
    rebuild_before_start(b, p, offset);
    if (plog_delete_before(b->store, p->log, offset, &err))
        log_event(LOG_ERROR, "broker", "the log start cannot be raised",
                  LOG_S("topic", p->topic->name), LOG_I("partition", p->index),
                  LOG_I("offset", offset), LOG_T("why", err.msg));
}

void start_lead(struct partition *p)
{
    if (plog_held_start(p->log) > p->start_held) /* as known before a restart */
        p->start_held = plog_held_start(p->log);
    p->start_wish = plog_start_wanted(p->log);
    replica_leader_set_start(p->lead, p->start_wish, p->start_held);
}

void start_resign(struct partition *p)
{
    int64_t told = start_told(p);
    p->start_held = told > p->start_held ? told : p->start_held;
}

void start_become_follower(struct partition *p)
{
    p->start_wish = plog_start_offset(p->log);
}

void start_forget_held(struct partition *p)
{
    p->start_held = -1;
}

void start_lower_held(struct partition *p)
{
    if (p->start_held > plog_start_offset(p->log))
        p->start_held = plog_start_offset(p->log);
}

void start_wish(struct broker *b, struct partition *p, int64_t offset)
{
    if (offset <= p->start_wish)
        return;
    p->start_wish = offset;
    start_moved(b, p);
    if (p->replicated)
        partition_note(b, p, CHANGED_WISH);
}

/* Leading: what clients may be told of it. Following: where the log begins. */
void start_moved(struct broker *b, struct partition *p)
{
    if (p->lead)
        start_raise(b, p);
    else if (!p->fetcher)
        return;
    int64_t now = p->lead ? start_told(p) : plog_start_offset(p->log);
    int64_t *noted = p->lead ? &p->start_noted : &p->start_wish;
    if (now != *noted)
        partition_note(b, p, CHANGED_START);
    *noted = now;
}

void start_follow(struct broker *b, struct partition *p, int64_t wish, int64_t held)
{
    if (wish > plog_start_offset(p->log)) {
        rebuild_before_start(b, p, wish);
        plog_advance_start(b->store, p->log, wish);
    }
    p->start_held = held > p->start_held ? held : p->start_held;
}

/* Like DeleteRecords, it does not wait for open transactions. */
int64_t start_cut(const struct partition *p)
{
    const struct view_topic *t = p->topic->view;
    int32_t epoch;
    int64_t end;
    if (p->index >= t->cuts_n ||
        t->cut[p->index].offset <= (p->tier ? partition_start(p) : p->start_wish))
        return 0;
    plog_epoch_end(p->log, t->cut[p->index].leader_epoch, &epoch, &end);
    if (epoch < 0 && p->tier) /* that epoch is in the tier */
        (void)history_locate(view_history(t, p->index), end, t->cut[p->index].leader_epoch, &end);
    end = end < p->high_watermark ? end : p->high_watermark;
    return end < t->cut[p->index].offset ? end : t->cut[p->index].offset;
}

void start_retain(struct broker *b)
{
    struct map_iter it = {0};
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        bool defers_expiry =
            view_defers_expiry(b->view, t->view, t->longest_retention_ms, b->time_ms);
        for (int32_t i = 0; i < t->partitions_n; i++) {
            struct partition *p = t->partition[i];
            if (!p || !p->lead)
                continue;
            plog_defer_expiry(p->log, defers_expiry);
            unfinished_tick(b, p);
            if (!site_originates(&b->view->site)) {
                start_wish(b, p, plog_start_wanted(p->log)); /* a coordinator may have raised it */
            } else if (!p->tier) {                           /* else tier/retain.c decides */
                int64_t offset = plog_retention_look(b->store, p->log, b->now_ms);
                offset = max_i64(kept_records_limit_start(b, p, offset), reused_expired_end(b, p));
                offset = min_i64(offset, partition_stable_offset(p)); /* transactions stay whole */
                if (view_suspends_retention(b->view, t->view))
                    offset = 0;
                start_wish(b, p, unfinished_limit_start(b, p, offset));
                start_wish(b, p, start_cut(p));
            }
            start_raise(b, p); /* the ISR may be another one */
        }
    }
}
