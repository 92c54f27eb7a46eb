#include "broker/partitions/standby/positions_ask.h"
#include "broker/partitions/standing.h"
#include "broker/positions_call.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/minmax.h"

enum {
    POSITIONS_WAIT_MS = 10000, /* for all responses, once the node is in service */
    POSITIONS_CALL_MS = 1000,
    POSITIONS_AGAIN_MS = 50,
};

struct positions_call {
    struct peer_call call;
    bool answered;
};

static const struct topic_row *groups_topic(const struct broker *b)
{
    return topic_by_name(b, SLICE_LIT(VIEW_GROUPS_TOPIC));
}

/* The snapshot of a cluster's only node includes the positions. */
bool positions_are_awaited(const struct broker *b, const struct partition *p)
{
    return !b->partitions.positions.ended && p->view->replicas_n == 1 &&
           !p->topic->view->internal && b->view->nodes_n > 1 && !b->config.borrowed &&
           site_originates(&b->view->site);
}

static bool any_awaits(const struct broker *b)
{
    struct map_iter it = {0};
    while (map_next(&b->partitions.topics_by_id, &it)) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++)
            if (t->partition[i] && positions_are_awaited(b, t->partition[i]))
                return true;
    }
    return false;
}

static void take_entry(struct broker *b, const uint8_t *entry)
{
    const struct topic_row *t = topic_by_id(b, entry);
    int32_t index = (int32_t)be32_get(entry + 16);
    int64_t position = (int64_t)be64_get(entry + 24);
    struct partition *p = t && index >= 0 && index < t->partitions_n ? t->partition[index] : NULL;
    /* Outside the ISR, the loss is known already, and the replica needs an unclean election. */
    if (!p || !positions_are_awaited(b, p) || p->view->isr_n == 0 || p->standing.outdated)
        return;
    /* A shorter log begins again at the tiered end. */
    int64_t end = max_i64(plog_end_offset(p->log), partition_tier_row(p).end);
    if (position <= end)
        return;
    standing_mark_outdated(p, (int32_t)be32_get(entry + 20));
    b->metrics.outdated_leaders++;
    log_event(LOG_ERROR, "broker", "the only replica lacks records that a group has read",
              LOG_S("topic", view_topic_name(t->view)), LOG_I("partition", index),
              LOG_I("end", end), LOG_I("position", position));
}

static void answered(struct broker *b, struct peer_call *call, int16_t error, struct slice response)
{
    struct positions_inquiry *q = &b->partitions.positions;
    if (error || response.n % POSITIONS_ENTRY_BYTES != 0)
        return;
    for (size_t at = 0; at < response.n; at += POSITIONS_ENTRY_BYTES)
        take_entry(b, response.p + at);
    OWNER_OF(call, struct positions_call, call)->answered = true;
    if (--q->missing == 0)
        q->again_ms = b->now_ms;
}

static void ask(struct broker *b, int32_t shard)
{
    struct positions_call *c = &b->partitions.positions.call[shard];
    const struct topic_row *t = groups_topic(b);
    int32_t node = t && shard < t->view->partitions_n ? t->view->partition[shard].leader : -1;
    uint8_t request[POSITIONS_REQUEST_BYTES];
    if (c->answered || peer_call_is_pending(&c->call) || node < 0)
        return;
    be32_put(request, (uint32_t)b->config.node_id);
    be64_put(request + 4, b->broker_epoch);
    be32_put(request + 12, (uint32_t)shard);
    c->call.done = answered;
    peer_call(b, &c->call,
              &(struct peer_request){.kind = PEER_CALL_POSITIONS,
                                     .node = node,
                                     .timeout_ms = POSITIONS_CALL_MS,
                                     .payload = slice_of(request, sizeof request)});
}

static void end_inquiry(struct broker *b, struct positions_inquiry *q)
{
    if (q->missing > 0)
        log_event(LOG_WARN, "broker",
                  "partitions with one replica were not compared with the positions of all groups",
                  LOG_I("unavailable_coordinators", q->missing));
    for (int32_t i = 0; i < q->calls_n; i++)
        peer_call_cancel(b, &q->call[i].call);
    mem_free(q->call);
    *q = (struct positions_inquiry){.ended = true};
}

int64_t positions_deadline_ms(const struct broker *b)
{
    const struct positions_inquiry *q = &b->partitions.positions;
    return q->call && b->partitions.registered ? q->again_ms : INT64_MAX;
}

bool positions_step(struct broker *b)
{
    struct positions_inquiry *q = &b->partitions.positions;
    if (q->ended || !b->partitions.has_view || !b->partitions.registered || b->now_ms < q->again_ms)
        return false;
    if (!q->call) {
        bool awaited = any_awaits(b);
        q->ended = !awaited || !groups_topic(b);
        if (q->ended)
            return awaited;
        q->missing = q->calls_n = groups_topic(b)->view->partitions_n;
        q->call = mem_zalloc((size_t)q->calls_n, sizeof *q->call);
    }
    const struct view_node *self = view_node_by_id(b->view, b->config.node_id);
    if (!q->until_ms || (self && self->fenced))
        q->until_ms = b->now_ms + POSITIONS_WAIT_MS;
    q->again_ms = b->now_ms + POSITIONS_AGAIN_MS;
    if (q->missing == 0 || b->now_ms >= q->until_ms)
        end_inquiry(b, q);
    for (int32_t i = 0; i < q->calls_n; i++)
        ask(b, i);
    return q->ended;
}
