#include "broker/queues/forward.h"
#include "broker/queue_calls.h"
#include "broker/queues/led_queue.h"
#include "broker/queues/queues.h"

#include "base/codec.h"

enum {
    FORWARD_AGAIN_MS = 20,
    FORWARD_PATIENCE_MS = 2000, /* for the new leader to learn that it is */
    FORWARD_AT_EPOCH = 16,      /* positions after the name, and in an item */
    FORWARD_AT_COUNT = 20,
    FORWARD_AT_ITEMS = 24,
    FORWARD_AT_VERDICT = 16,
    FORWARD_ITEM_BYTES = 17,
};

/* ---- at the former leader ---- */

bool queue_can_forward(const struct broker *b, const struct topic_row *t, int32_t partition)
{
    if (!t || partition < 0 || partition >= t->view->partitions_n)
        return false;
    int32_t leader = t->view->partition[partition].leader;
    return leader >= 0 && leader != b->config.node_id;
}

static void forward_send(struct broker *b, struct broker_timer *timer)
{
    struct queue_forward *f = OWNER_OF(timer, struct queue_forward, timer);
    const struct topic_row *t = topic_by_id_live(b, f->topic.bytes);
    if (!queue_can_forward(b, t, f->partition)) {
        f->done(b, f);
        return;
    }
    const struct view_partition *v = &t->view->partition[f->partition];
    struct bytes payload = {0};
    queue_name_put(&payload, &(struct queue_name){f->group, t->name, f->partition});
    bytes_add(&payload, f->topic.bytes, sizeof f->topic.bytes);
    bytes_add_be32(&payload, (uint32_t)v->leader_epoch);
    bytes_add_be32(&payload, f->items_n);
    for (uint32_t i = 0; i < f->items_n; i++) {
        bytes_add_be64(&payload, (uint64_t)f->item[i].outcome.first);
        bytes_add_be64(&payload, (uint64_t)f->item[i].outcome.last);
        bytes_add_u8(&payload, (uint8_t)f->item[i].outcome.verdict);
    }
    bytes_add_slice(&payload, f->member);
    peer_call(b, &f->call,
              &(struct peer_request){.kind = PEER_CALL_QUEUE_ACKS,
                                     .node = v->leader,
                                     .principal = f->principal,
                                     .timeout_ms = QUEUE_CALL_MS,
                                     .payload = bytes_slice(&payload)});
    bytes_free(&payload);
}

static void forward_answered(struct broker *b, struct peer_call *call, int16_t error,
                             struct slice response)
{
    struct queue_forward *f = OWNER_OF(call, struct queue_forward, call);
    if (error == WIRE_E_NOT_LEADER_OR_FOLLOWER && b->now_ms < f->until_ms) {
        broker_timer_set(b, &f->timer, FORWARD_AGAIN_MS);
        return;
    }
    for (uint32_t i = 0; !error && i < f->items_n; i++)
        f->item[i].error = 0;
    f->still_holds = !error && response.n == 1 && response.p[0];
    f->done(b, f);
}

void queue_forward(struct broker *b, struct queue_forward *f)
{
    f->until_ms = b->now_ms + FORWARD_PATIENCE_MS;
    f->call.done = forward_answered;
    f->timer.fire = forward_send;
    broker_timer_set(b, &f->timer, 0);
}

void queue_forward_cancel(struct broker *b, struct queue_forward *f)
{
    broker_timer_stop(b, &f->timer);
    peer_call_cancel(b, &f->call);
}

/* ---- at the new leader ---- */

struct forwarded {
    struct peer_incoming *in;
    int32_t leader_epoch;
    uint64_t holder;
    uint8_t still_holds;
    struct queue_take take;
    struct queue_take_part part;
    struct queue_ack ack;
};

static bool forwarded_read(const struct broker *b, struct forwarded *f)
{
    struct slice rest = f->in->payload;
    struct queue_name name;
    if (!queue_name_get(&rest, &name) || rest.n < FORWARD_AT_ITEMS)
        return false;
    uint32_t n = be32_get(rest.p + FORWARD_AT_COUNT);
    size_t end = FORWARD_AT_ITEMS + (size_t)n * FORWARD_ITEM_BYTES;
    if (n > BROKER_SHARE_ACKS_MAX || rest.n <= end)
        return false;
    struct view_share share = view_group_of(b->view, name.group).share;
    int32_t lock_ms = queue_settings_of(b, &share).lock_ms;
    memcpy(f->part.topic.bytes, rest.p, sizeof f->part.topic.bytes);
    f->part.partition = name.partition;
    f->leader_epoch = (int32_t)be32_get(rest.p + FORWARD_AT_EPOCH);
    f->holder = queue_holder(slice_from(rest, end));
    f->take.group = f->ack.group = name.group;
    f->ack.item = arena_zalloc(&f->in->arena, n + 1, sizeof *f->ack.item);
    for (const uint8_t *at = rest.p + FORWARD_AT_ITEMS; at < rest.p + end;
         at += FORWARD_ITEM_BYTES) {
        uint64_t first = be64_get(at), last = be64_get(at + sizeof first);
        uint8_t verdict = at[FORWARD_AT_VERDICT];
        if (first > last || last >= QUEUE_OFFSET_MAX || verdict > QUEUE_RENEW)
            return false;
        f->ack.item[f->ack.items_n++] =
            (struct queue_ack_item){.topic = f->part.topic,
                                    .partition = name.partition,
                                    .holder = slice_from(rest, end),
                                    .outcome = {.first = (int64_t)first,
                                                .last = (int64_t)last,
                                                .verdict = (enum queue_verdict)verdict,
                                                .delay_ms = verdict == QUEUE_RENEW ? lock_ms : 0,
                                                .only_extends = true,
                                                .is_forwarded = true}};
    }
    return true;
}

/* Returns NULL after it has replied with an error. */
static const struct partition *forwarded_partition(struct broker *b, const struct forwarded *f)
{
    int16_t error = f->part.error;
    const struct partition *p =
        error ? NULL : led_queue_partition(b, &f->part.topic, f->part.partition, &error);
    if (p && p->leader_epoch != f->leader_epoch)
        error = WIRE_E_NOT_LEADER_OR_FOLLOWER;
    else if (p && !led_queue_inherits_locks(p, f->ack.group))
        error = WIRE_E_INVALID_RECORD_STATE;
    if (error)
        peer_reply(b, f->in, error, SLICE_NULL);
    return error ? NULL : p;
}

static void forwarded_saved(struct broker *b, struct queue_ack *ack)
{
    const struct forwarded *f = ack->owner;
    int16_t error = 0;
    for (uint32_t i = 0; i < ack->items_n && !error; i++)
        error = ack->item[i].error;
    peer_reply(b, f->in, error, slice_of(&f->still_holds, 1));
}

/* Only inherited locks qualify, so a late call cannot end an attempt that this leader began. */
static void forwarded_opened(struct broker *b, struct queue_take *take)
{
    struct forwarded *f = take->owner;
    const struct partition *p = forwarded_partition(b, f);
    if (!p)
        return;
    const struct led_queue *q = led_queue_find(p, take->group);
    if (!q || !q->core) {
        peer_reply(b, f->in, WIRE_E_NOT_LEADER_OR_FOLLOWER, SLICE_NULL);
        return;
    }
    for (uint32_t i = 0; i < f->ack.items_n; i++) {
        const struct queue_outcome *o = &f->ack.item[i].outcome;
        if (queue_inherited_by(q->core, f->holder, o->first, o->last) <= o->last - o->first)
            f->ack.item[i].error = WIRE_E_INVALID_RECORD_STATE;
    }
    queue_acknowledge(b, &f->ack);
    f->still_holds = queue_inherited_by(q->core, f->holder, 0, QUEUE_OFFSET_MAX) > 0;
}

void queues_serve_acks(struct broker *b, struct peer_incoming *in)
{
    struct forwarded *f = arena_alloc(&in->arena, sizeof *f);
    *f = (struct forwarded){
        .in = in,
        .take = {.part = &f->part, .arena = &in->arena, .done = forwarded_opened, .owner = f},
        .ack = {.principal = in->principal, .atomic = true, .done = forwarded_saved, .owner = f}};
    if (!forwarded_read(b, f))
        peer_reply(b, in, WIRE_E_INVALID_REQUEST, SLICE_NULL);
    else if (forwarded_partition(b, f))
        queue_take_existing(b, &f->take);
}
