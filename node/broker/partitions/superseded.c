#include "broker/partitions/superseded.h"
#include "broker/partitions/queue_hooks.h"
#include "broker/partitions/tier/space.h"
#include "broker/partitions/unfinished.h"

#include "base/codec.h"
#include "base/minmax.h"

enum {
    PAUSE_FOR_LOCKS_MS = 1000, /* most workers finish within it */
    PAUSE_MAX_MS = 5000,
    LIMITS_EVERY_MS = 5000, /* they are also sent when they change */
    LIMITS_ENTRY_BYTES = 40,
};

static bool may_have_queues(const struct broker *b, const struct partition *p)
{
    return unfinished_may_have_letters(p->topic->view) && site_originates(&b->view->site);
}

/* Erasures and a full disk take precedence. */
static bool is_urgent(const struct broker *b, const struct partition *p)
{
    return p->erase_pass || tier_space_is_short(b);
}

void superseded_adjust_rules(const struct broker *b, const struct partition *p,
                             struct clean_rules *rules)
{
    if (!may_have_queues(b, p))
        return;
    rules->lists_removed = p->queues != NULL;
    if (p->lead || is_urgent(b, p) || !view_allows(b->view, FEATURE_COMPACTION_LIMITS))
        return;
    rules->below = min_i64(rules->below, p->superseded.below);
    rules->purge_below = min_i64(rules->purge_below, p->superseded.purge_below);
}

/* ---- the leader's rounds ---- */

bool superseded_may_begin(struct broker *b, struct partition *p)
{
    if (!p->lead || !may_have_queues(b, p) || is_urgent(b, p))
        return true;
    return b->now_ms >= p->superseded.again_ms && unfinished_knows_queues(b, p);
}

static enum superseded_decision give_up(const struct broker *b, struct partition *p)
{
    if (!p->superseded.blocked_since_ms)
        p->superseded.blocked_since_ms = b->now_ms;
    p->superseded.again_ms = b->now_ms + unfinished_lock_wait_ms(b, p->topic->view);
    return SUPERSEDED_GIVE_UP;
}

enum superseded_decision superseded_check(struct broker *b, struct partition *p,
                                          const struct clean_round *round, int64_t paused_ms)
{
    struct clean_removals removals;
    if (!p->lead || !may_have_queues(b, p) || !clean_round_removals(round, &removals))
        return SUPERSEDED_CONTINUE;

    /* Locks end only if their workers have had the time between two rounds. */
    int64_t since_ms = p->superseded.blocked_since_ms;
    bool ends_locks = paused_ms >= PAUSE_FOR_LOCKS_MS && (since_ms || is_urgent(b, p));
    enum eviction eviction = EVICTION_DONE;
    if (p->queues && !clean_round_lists_removed(round))
        return SUPERSEDED_GIVE_UP; /* it began before the first queue, and begins again */
    if (p->queues)
        eviction = b->partitions.queue_hooks->evict(b, p, &removals, ends_locks);
    if (eviction == EVICTION_DONE && unfinished_knows_queues(b, p))
        return SUPERSEDED_CONTINUE;
    if (eviction == EVICTION_AWAITS_LOCKS && paused_ms >= PAUSE_FOR_LOCKS_MS)
        return give_up(b, p);

    /* The topic must not grow without bound if the dead letters cannot be written. */
    if (since_ms && b->now_ms - since_ms >= unfinished_wait_ms(b))
        return SUPERSEDED_CONTINUE;
    if (paused_ms < PAUSE_MAX_MS)
        return SUPERSEDED_PAUSE;
    return is_urgent(b, p) ? SUPERSEDED_CONTINUE : give_up(b, p);
}

void superseded_round_done(struct partition *p)
{
    p->superseded.blocked_since_ms = 0;
}

/* ---- the followers' limits ---- */

/* `payload` has one for each node of the view, in its order. */
static void limits_add(struct broker *b, struct partition *p, bool repeats, struct bytes *payload)
{
    struct partition_superseded *s = &p->superseded;
    int64_t first = unfinished_first(b, p, UNFINISHED_NEEDED);

    /* No queue has a record that this log's own compaction has removed. */
    int64_t below = max_i64(first, plog_cleaned_offset(p->log));
    int64_t purge_below = max_i64(first, plog_purged_offset(p->log));
    if (!repeats && below == s->below && purge_below == s->purge_below)
        return;
    s->below = below;
    s->purge_below = purge_below;
    for (int32_t i = 0; i < p->view->replicas_n; i++) {
        const struct view_node *node = view_node_by_id(b->view, p->view->replicas[i]);
        if (!node || node->id == b->config.node_id)
            continue;
        struct bytes *out = &payload[node - b->view->node];
        bytes_add(out, p->topic->id.bytes, sizeof p->topic->id.bytes);
        bytes_add_be32(out, (uint32_t)p->index);
        bytes_add_be32(out, (uint32_t)p->leader_epoch);
        bytes_add_be64(out, (uint64_t)below);
        bytes_add_be64(out, (uint64_t)purge_below);
    }
}

void superseded_send_limits(struct broker *b)
{
    if (b->partitions.led_replicated == 0 || !site_originates(&b->view->site) ||
        !view_allows(b->view, FEATURE_COMPACTION_LIMITS))
        return;
    bool repeats = b->now_ms >= b->partitions.limits_send_ms;
    if (repeats)
        b->partitions.limits_send_ms = b->now_ms + LIMITS_EVERY_MS;
    struct bytes *payload = mem_zalloc(b->view->nodes_n + 1, sizeof *payload);
    struct map_iter it = {0};
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        if (!t->view->compaction.on || !unfinished_may_have_letters(t->view))
            continue;
        for (int32_t i = 0; i < t->partitions_n; i++)
            if (t->partition[i] && t->partition[i]->lead && t->partition[i]->replicated)
                limits_add(b, t->partition[i], repeats, payload);
    }
    for (size_t i = 0; i < b->view->nodes_n; i++) {
        if (payload[i].n > 0)
            peer_send(b, &(struct peer_request){.kind = PEER_CALL_COMPACTION,
                                                .node = b->view->node[i].id,
                                                .payload = bytes_slice(&payload[i])});
        bytes_free(&payload[i]);
    }
    mem_free(payload);
}

static void limits_take(struct broker *b, const uint8_t *entry)
{
    const struct topic_row *t = topic_by_id(b, entry);
    uint32_t index = be32_get(entry + 16);
    struct partition *p = t && index < (uint32_t)t->partitions_n ? t->partition[index] : NULL;
    if (!p || p->lead || (int32_t)be32_get(entry + 20) < p->leader_epoch)
        return;
    p->superseded.below = (int64_t)be64_get(entry + 24);
    p->superseded.purge_below = (int64_t)be64_get(entry + 32);
}

void superseded_serve_limits(struct broker *b, struct peer_incoming *in)
{
    for (size_t at = 0; b->view && at + LIMITS_ENTRY_BYTES <= in->payload.n;
         at += LIMITS_ENTRY_BYTES)
        limits_take(b, in->payload.p + at);
    peer_reply(b, in, 0, SLICE_NULL);
}
