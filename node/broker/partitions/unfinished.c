#include "broker/partitions/unfinished.h"
#include "broker/partitions/queue_hooks.h"
#include "broker/partitions/tier/space.h"
#include "broker/site.h"

#include "base/minmax.h"
#include "catalogue/kept_records.h"
#include "policy/policy.h"
#include "policy/record_age.h"

/* ---- which queues there are ---- */

bool unfinished_serves_queues(const struct broker *b, const struct partition *p)
{
    const struct view_topic *t = p->topic->view;
    if (!broker_originates(b) || t->deleted)
        return false;

    /* A queue that opened during a restore would take the place of the one in the backup. */
    if (b->view->restore == RESTORE_BESIDE)
        return !view_topic_is_restoring(b->view, t) && !view_history(t, p->index).refilling;
    return b->view->restore == RESTORE_NONE;
}

void unfinished_lead(const struct broker *b, struct partition *p)
{
    p->unfinished = (struct partition_unfinished){.doubted_ms = b->now_ms};
}

void unfinished_tick(const struct broker *b, struct partition *p)
{
    ASSERT(p->lead);

    /* A restore, a failover or an undelete can bring queues that the last list did not have. */
    if (!unfinished_serves_queues(b, p))
        unfinished_lead(b, p);
}

void unfinished_doubt(const struct broker *b, struct partition *p)
{
    p->unfinished.doubted_ms = b->now_ms;
}

bool unfinished_knows_queues(struct broker *b, struct partition *p)
{
    ASSERT(p->lead);
    struct partition_unfinished *u = &p->unfinished;
    if (!unfinished_serves_queues(b, p))
        return false;

    /* Without the groups' topic, no queue has ever been stored. */
    if (u->doubted_ms < b->partitions.queues_listed_ms ||
        !topic_by_name(b, SLICE_LIT(VIEW_GROUPS_TOPIC))) {
        u->asked_ms = 0;
        return true;
    }
    b->partitions.needs_queue_list = true;
    if (!u->asked_ms)
        u->asked_ms = b->now_ms;
    return b->now_ms - u->asked_ms >= unfinished_wait_ms(b);
}

bool unfinished_take_list_request(struct broker *b)
{
    bool is_needed = b->partitions.needs_queue_list;
    b->partitions.needs_queue_list = false;
    return is_needed;
}

void unfinished_listed(struct broker *b, int64_t as_of_ms)
{
    b->partitions.queues_listed_ms = max_i64(b->partitions.queues_listed_ms, as_of_ms);
}

static int64_t first_from(struct broker *b, struct partition *p, enum unfinished_kind kind,
                          int64_t from)
{
    /* A standby has no queues. */
    if (!unfinished_may_have_letters(p->topic->view) || !site_originates(&b->view->site))
        return INT64_MAX;
    if (!unfinished_knows_queues(b, p))
        return 0;
    return p->queues ? b->partitions.queue_hooks->first_unfinished(b, p, kind, from) : INT64_MAX;
}

int64_t unfinished_first(struct broker *b, struct partition *p, enum unfinished_kind kind)
{
    return first_from(b, p, kind, partition_start(p));
}

/* ---- limits ---- */

bool unfinished_are_kept(const struct view_topic *t)
{
    return t->retention_ms >= 0 && t->cleanup != CLEANUP_COMPACT && unfinished_may_have_letters(t);
}

int64_t unfinished_retention_ms(const struct broker *b, const struct view_topic *t)
{
    if (!unfinished_are_kept(t))
        return t->retention_ms;
    const struct contract *k = t->contract;
    struct policy rules = policy_resolve(b->view->policy, b->view->policies_n, k->name);
    return contract_unfinished_ms(k, t->retention_ms, rules.retention_max_ms);
}

int64_t unfinished_limit_ms(const struct broker *b, const struct view_topic *t)
{
    if (!unfinished_are_kept(t))
        return -1;
    return kept_records_contract_limit_ms(t->contract, b->view->policy, b->view->policies_n);
}

int64_t unfinished_wait_ms(const struct broker *b)
{
    return tier_space_is_short(b) ? UNFINISHED_WAIT_SHORT_MS : UNFINISHED_WAIT_MS;
}

/* The wait leaves time for the dead letters, and is no longer than the topic's own periods. */
int64_t unfinished_lock_wait_ms(const struct broker *b, const struct view_topic *t)
{
    int64_t wait_ms = min_i64(UNFINISHED_LOCK_WAIT_MS, unfinished_wait_ms(b) / 2);
    if (unfinished_are_kept(t))
        wait_ms = min_i64(wait_ms, t->retention_ms);
    if (t->compaction.on)
        wait_ms = min_i64(wait_ms, t->compaction.max_lag_ms);
    return wait_ms;
}

/* ---- retention ---- */

static void announce(struct broker *b, struct partition *p, struct unfinished_expiry expiry,
                     bool ends_locks)
{
    struct partition_unfinished *u = &p->unfinished;
    bool is_new = u->expiring_end != expiry.end || u->ends_locks != ends_locks;
    u->expiring_from = expiry.overdue;
    u->expiring_end = expiry.end;
    u->ends_locks = ends_locks;
    if (is_new && p->queues)
        b->partitions.queue_hooks->expiring(b, p);
}

int64_t unfinished_expire(struct broker *b, struct partition *p, struct unfinished_expiry expiry)
{
    const struct view_topic *t = p->topic->view;
    struct partition_unfinished *u = &p->unfinished;
    int64_t from = max_i64(expiry.start, expiry.overdue);
    if (expiry.end <= from || !unfinished_may_have_letters(t)) {
        /* Until a requested start is in force, queues still must not begin the records below it. */
        u->expiring_end = min_i64(u->expiring_end, expiry.start);
        u->awaited_end = 0;
        return expiry.end;
    }
    int64_t permitted = max_i64(first_from(b, p, UNFINISHED_BEGUN, from), from);

    /* A wait ends when its own deletion is permitted, although retention asks for more by then. */
    if (permitted >= u->awaited_end) {
        u->awaited_end = expiry.end;
        u->awaited_since_ms = b->now_ms;
    }
    int64_t waited_ms = b->now_ms - u->awaited_since_ms;
    announce(b, p, expiry, waited_ms >= unfinished_lock_wait_ms(b, t));
    if (waited_ms >= unfinished_wait_ms(b))
        return expiry.end;
    return min_i64(permitted, expiry.end);
}

/* Rule 1. */
static int64_t second_period_start(struct broker *b, struct partition *p, int64_t offset)
{
    const struct view_topic *t = p->topic->view;
    int64_t keep_ms = unfinished_retention_ms(b, t);
    if (keep_ms == t->retention_ms)
        return offset;

    /* It goes by whole segments, which are too large after the limit of size was lowered. */
    if (t->retention_bytes >= 0 && plog_size_bytes(p->log) / 2 > (uint64_t)t->retention_bytes)
        return offset;
    int64_t ended = plog_retention_within(p->log, keep_ms, t->retention_bytes, b->now_ms);
    return min_i64(offset, max_i64(unfinished_first(b, p, UNFINISHED_ANY), ended));
}

/* The end of the records below `end` that rule 3 deletes. */
static int64_t overdue_end(const struct broker *b, const struct partition *p, int64_t end)
{
    const struct view_topic *t = p->topic->view;
    int64_t limit_ms = unfinished_limit_ms(b, t);
    if (limit_ms < 0)
        return 0;

    /* Such a limit is the reason for all that expires, also within a segment. */
    if (limit_ms <= t->retention_ms && t->retention_bytes < 0)
        return end;
    return plog_retention_within(p->log, limit_ms, -1, b->now_ms);
}

int64_t unfinished_limit_start(struct broker *b, struct partition *p, int64_t offset)
{
    ASSERT(!p->tier);
    struct unfinished_expiry expiry = {.start = p->start_wish, .end = offset};
    if (offset > expiry.start) {
        expiry.end = second_period_start(b, p, offset);
        expiry.overdue = overdue_end(b, p, expiry.end);
    }
    return unfinished_expire(b, p, expiry);
}
