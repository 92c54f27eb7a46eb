#include "broker/partitions/lead_check.h"

#include "base/codec.h"

enum { LEAD_WAIT_MS = 2000, LEAD_POLL_MS = 50 };
enum { LEAD_AT_PARTITION = 16, LEAD_AT_EPOCH = 20, LEAD_QUERY_BYTES = 24 };

struct lead_query {
    struct lead_query *next;
    int32_t node;
    uint8_t request[LEAD_QUERY_BYTES];
    enum lead_status status;
    struct peer_call call;
};

/* After any other error, the next poll repeats the call. */
static void lead_query_done(struct broker *b, struct peer_call *call, int16_t error,
                            struct slice response)
{
    struct lead_check *check = call->arg;
    (void)response;
    if (error && error != WIRE_E_FENCED_LEADER_EPOCH)
        return;
    OWNER_OF(call, struct lead_query, call)->status = error ? LEAD_REPLACED : LEAD_CONFIRMED;
    broker_timer_set(b, &check->timer, 0);
}

static enum lead_status lead_query_poll(struct broker *b, struct lead_check *check,
                                        const struct partition *p, int32_t node)
{
    struct lead_query wanted = {.next = check->first,
                                .node = node,
                                .status = LEAD_PENDING,
                                .call = {.done = lead_query_done, .arg = check}};
    memcpy(wanted.request, p->topic->id.bytes, sizeof p->topic->id.bytes);
    be32_put(wanted.request + LEAD_AT_PARTITION, (uint32_t)p->index);
    be32_put(wanted.request + LEAD_AT_EPOCH, (uint32_t)p->leader_epoch);
    struct lead_query *q = check->first;
    while (q && (q->node != node || memcmp(q->request, wanted.request, sizeof q->request) != 0))
        q = q->next;
    if (!q) {
        q = check->first = arena_alloc(check->arena, sizeof *q);
        *q = wanted;
    }
    if (q->status != LEAD_PENDING)
        return q->status;
    if (b->now_ms >= check->until_ms) /* a silent follower may be the new leader */
        return LEAD_UNCONFIRMED;
    if (!peer_call_is_pending(&q->call))
        peer_call(b, &q->call,
                  &(struct peer_request){.kind = PEER_CALL_LEAD_CHECK,
                                         .node = node,
                                         .timeout_ms = LEAD_WAIT_MS,
                                         .payload = slice_of(q->request, sizeof q->request)});
    return q->status;
}

enum lead_status lead_check_poll(struct broker *b, struct lead_check *check,
                                 const struct partition *p)
{
    struct replica_follower_facts follower[REPLICA_SET_MAX];
    enum lead_status worst = LEAD_CONFIRMED;
    if (!check->first)
        check->until_ms = b->now_ms + LEAD_WAIT_MS;
    size_t n = replica_leader_facts(p->lead, follower, REPLICA_SET_MAX);
    for (size_t i = 0; i < n; i++) {
        /* While a change of the ISR is undecided, the catalogue may already count a follower that
         * has caught up, and could elect it. */
        bool may_have_joined =
            !replica_leader_is_settled(p->lead) && follower[i].synced >= p->high_watermark;
        if (!follower[i].in_sync && !may_have_joined)
            continue;
        enum lead_status status = lead_query_poll(b, check, p, follower[i].node);
        if (status > worst)
            worst = status;
    }
    if (worst == LEAD_PENDING) /* a follower may leave the in-sync replicas instead of responding */
        broker_timer_set(b, &check->timer, LEAD_POLL_MS);
    return worst;
}

void lead_check_end(struct broker *b, struct lead_check *check)
{
    broker_timer_stop(b, &check->timer);
    for (struct lead_query *q = check->first; q; q = q->next)
        peer_call_cancel(b, &q->call);
}

void lead_check_serve(struct broker *b, struct peer_incoming *in)
{
    if (in->payload.n != LEAD_QUERY_BYTES) {
        peer_reply(b, in, WIRE_E_INVALID_REQUEST, SLICE_NULL);
        return;
    }
    const struct topic_row *t = topic_by_id(b, in->payload.p);
    uint32_t index = be32_get(in->payload.p + LEAD_AT_PARTITION);
    int32_t epoch = (int32_t)be32_get(in->payload.p + LEAD_AT_EPOCH);
    bool is_replaced = t && index < (uint32_t)t->view->partitions_n &&
                       t->view->partition[index].leader_epoch > epoch;
    peer_reply(b, in, is_replaced ? WIRE_E_FENCED_LEADER_EPOCH : 0, SLICE_NULL);
}
