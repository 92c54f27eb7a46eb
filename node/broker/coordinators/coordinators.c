#include "broker/coordinators/coordinators.h"
#include "broker/coordinators/txn_shard.h"

void coordinators_init(struct broker *b, group_reply_function *deliver)
{
    b->coordinators = (struct coordinators){.deliver = deliver, .require_ms = INT64_MAX};
}

void coordinators_follow_site(struct broker *b)
{
    const struct topic_row *t = topic_by_name(b, SLICE_LIT(VIEW_GROUPS_TOPIC));
    for (int32_t i = 0; t && i < t->partitions_n; i++) {
        struct partition *p = t->partition[i];
        if (p && !site_originates(&b->view->site))
            groups_resign(b, p);
        else if (p && p->lead && !p->coordinator)
            groups_lead(b, p);
    }
}

int64_t coordinators_deadline_ms(const struct broker *b)
{
    return earlier_ms(groups_deadline_ms(b), txn_shards_deadline_ms(b));
}

static bool hook_serves(const struct coordinator *c)
{
    return c->state == COORDINATOR_SERVES;
}

static bool hook_has_offsets(const struct coordinator *c, const struct txn_marker *m)
{
    return group_transaction_has(c->shard, m->producer_id, m->number);
}

static void hook_appended(struct coordinator *c, size_t size_bytes)
{
    c->since_rewrite_bytes += size_bytes;
}

static void hook_end_transaction(struct broker *b, struct coordinator *c,
                                 const struct txn_marker *m)
{
    coordinator_mark(b, c);
    group_transaction_end(c->shard, m->producer_id, m->number, m->commit, b->now_ms);
}

static uint64_t hook_written(const struct coordinator *c)
{
    return group_shard_written(c->shard);
}

static uint64_t hook_stored(const struct coordinator *c)
{
    return group_shard_stored(c->shard);
}

const struct coordinator_hooks coordinator_hooks = {
    .lead = groups_lead,
    .resign = groups_resign,
    .moved = groups_moved,
    .topic_gone = groups_topic_gone,
    .topic_back = groups_topic_back,
    .serves = hook_serves,
    .has_offsets = hook_has_offsets,
    .appended = hook_appended,
    .end_transaction = hook_end_transaction,
    .written = hook_written,
    .stored = hook_stored,
};
