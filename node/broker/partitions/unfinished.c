#include "broker/partitions/unfinished.h"
#include "broker/partitions/queue_hooks.h"

#include "base/minmax.h"
#include "policy/policy.h"
#include "policy/record_age.h"

bool unfinished_are_kept(const struct view_topic *t)
{
    return t->retention_ms >= 0 && t->cleanup != CLEANUP_COMPACT && t->contract != NULL;
}

int64_t unfinished_retention_ms(const struct broker *b, const struct view_topic *t)
{
    if (!unfinished_are_kept(t))
        return t->retention_ms;
    const struct contract *k = t->contract;
    struct policy rules = policy_resolve(b->view->policy, b->view->policies_n, k->name);
    return contract_unfinished_ms(k, t->retention_ms, rules.retention_max_ms);
}

int64_t unfinished_first(const struct broker *b, const struct partition *p)
{
    const struct view_topic *t = p->topic->view;
    if (!unfinished_are_kept(t))
        return INT64_MAX;
    /* No queue opens during a restore. */
    if (b->view->restore != RESTORE_NONE ||
        b->now_ms - p->led_since_ms < min_i64(UNFINISHED_REOPEN_MS, t->retention_ms))
        return 0;
    return p->queues ? b->partitions.queue_hooks->first_unfinished(b, p) : INT64_MAX;
}

int64_t unfinished_limit_start(const struct broker *b, const struct partition *p, int64_t offset)
{
    const struct view_topic *t = p->topic->view;
    int64_t first = offset > p->start_wish ? unfinished_first(b, p) : INT64_MAX;
    if (first >= offset)
        return offset;
    /* The longer retention goes by whole segments, which are too large after a limit was lowered.
     */
    int64_t keep_ms = unfinished_retention_ms(b, t);
    if (keep_ms == t->retention_ms ||
        (t->retention_bytes >= 0 && plog_size_bytes(p->log) / 2 > (uint64_t)t->retention_bytes))
        return offset;
    int64_t overdue = plog_retention_within(p->log, keep_ms, t->retention_bytes, b->now_ms);
    return min_i64(offset, max_i64(first, overdue));
}
