/* A member fetches from several queues and nodes, and one record that crashes it ends all its
 * locks. So before the last attempt of a suspect record, its queue *claims* the member: each node
 * *reserves* the member, gives it nothing else, and says whether it still holds records there.
 * Nodes are asked in the order of their IDs, so two claims cannot block each other. */
#include "broker/queue_calls.h"
#include "broker/queues/led_queue.h"
#include "broker/queues/queues.h"

#include "base/codec.h"
#include "base/minmax.h"

enum {
    RESERVATIONS_MAX = 4096, /* on one node */
    RESERVATION_MS = 4000,
    CLAIM_RENEW_MS = 1000, /* also the timeout of a call */
    CLAIM_UNUSED_MS = 2000,
    CLAIM_PAUSE_MIN_MS = 5,
    CLAIM_HEADER_BYTES = 16,
};

struct queue_reservation {
    uint64_t member; /* a hash of the group and the holder */
    uint64_t claim;
    int64_t until_ms;
};

struct queue_claim {
    LIST_ENTRY(queue_claim) link;
    struct led_queue *queue;
    uint64_t id, holder;
    int64_t offset;   /* of the record that was delivered last; -1: none */
    int64_t since_ms; /* of that delivery, or of the wait for the member's other records */
    int64_t used_ms, round_ms, granted_until_ms;
    int64_t again_ms; /* of the next round of calls; 0: the first is under way */
    struct peer_call call;
};

/* ---- reservations ---- */

/* Also removes those that have expired. */
static struct queue_reservation *reservation_of(struct broker *b, struct slice group,
                                                uint64_t holder)
{
    struct queues *all = &b->queues;
    uint64_t member = hash_bytes(group, holder);
    for (size_t i = all->reservations_n; i-- > 0;) {
        if (all->reservation[i].until_ms <= b->now_ms)
            all->reservation[i] = all->reservation[--all->reservations_n];
        else if (all->reservation[i].member == member)
            return &all->reservation[i];
    }
    return NULL;
}

static enum queue_alone reserve_member(struct broker *b, struct slice group, uint64_t holder,
                                       uint64_t claim, int64_t for_ms)
{
    struct queues *all = &b->queues;
    struct queue_reservation *r = reservation_of(b, group, holder);
    if (r ? r->claim != claim : all->reservations_n == RESERVATIONS_MAX)
        return QUEUE_ALONE_REFUSED;
    if (!r) {
        MEM_ROOM(all->reservation, all->reservations_n, all->reservations_cap, 4);
        r = &all->reservation[all->reservations_n++];
    }
    *r = (struct queue_reservation){hash_bytes(group, holder), claim, b->now_ms + for_ms};
    return led_queues_have_holder(b, group, holder) ? QUEUE_ALONE_HOLDS : QUEUE_ALONE_GRANTED;
}

void queues_serve_alone(struct broker *b, struct peer_incoming *in)
{
    if (in->payload.n <= CLAIM_HEADER_BYTES) {
        peer_reply(b, in, WIRE_E_INVALID_REQUEST, SLICE_NULL);
        return;
    }
    uint8_t result = (uint8_t)reserve_member(
        b, slice_from(in->payload, CLAIM_HEADER_BYTES), be64_get(in->payload.p + sizeof(uint64_t)),
        be64_get(in->payload.p), in->correlation_id ? RESERVATION_MS : 0);
    peer_reply(b, in, 0, slice_of(&result, 1));
}

/* ---- claims ---- */

static void claim_send(struct broker *b, struct queue_claim *c, int32_t node, bool ends)
{
    struct bytes payload = {0};
    bytes_add_be64(&payload, c->id);
    bytes_add_be64(&payload, c->holder);
    bytes_add_slice(&payload, c->queue->name.group);
    struct peer_request request = {.kind = PEER_CALL_QUEUE_ALONE,
                                   .node = node,
                                   .timeout_ms = CLAIM_RENEW_MS,
                                   .payload = bytes_slice(&payload)};
    if (ends)
        peer_send(b, &request);
    else
        peer_call(b, &c->call, &request);
    bytes_free(&payload);
}

/* Returns -1 after the last. */
static int32_t serving_node_after(const struct broker *b, int32_t id)
{
    for (size_t i = 0; i < b->view->nodes_n; i++)
        if (b->view->node[i].id > id && !b->view->node[i].fenced)
            return b->view->node[i].id;
    return -1;
}

static void claim_ask_after(struct broker *b, struct queue_claim *c, int32_t asked)
{
    int32_t node = serving_node_after(b, asked);
    if (asked < 0)
        c->round_ms = b->now_ms;
    if (node >= 0) {
        claim_send(b, c, node, false);
        return;
    }
    c->granted_until_ms = c->round_ms + RESERVATION_MS;
    c->again_ms = b->now_ms + CLAIM_RENEW_MS;
}

static bool claim_is_in_use(const struct queue_claim *c)
{
    return c->offset >= 0 && queue_holds(c->queue->core, c->holder, c->offset, c->offset);
}

/* A node that does not respond is passed over, so that it cannot stop the queue. */
static void claim_answered(struct broker *b, struct peer_call *call, int16_t error,
                           struct slice response)
{
    struct queue_claim *c = OWNER_OF(call, struct queue_claim, call);
    int result = error || response.n != 1 ? QUEUE_ALONE_GRANTED : response.p[0];
    if (result == QUEUE_ALONE_GRANTED || (result == QUEUE_ALONE_HOLDS && claim_is_in_use(c))) {
        claim_ask_after(b, c, call->node);
    } else {
        c->granted_until_ms = 0;
        c->again_ms = b->now_ms + QUEUE_AGAIN_MS;
    }
    if (result == QUEUE_ALONE_REFUSED)
        c->since_ms = b->now_ms;
    led_queue_notify(b, c->queue);
}

static void claim_end(struct broker *b, struct queue_claim *c)
{
    peer_call_cancel(b, &c->call);
    for (int32_t node = serving_node_after(b, -1); node >= 0; node = serving_node_after(b, node))
        claim_send(b, c, node, true);
    LIST_REMOVE(c, link);
    mem_free(c);
}

static struct queue_claim *claim_of(const struct led_queue *q, uint64_t holder)
{
    struct queue_claim *c = LIST_FIRST(&q->claims);
    while (c && c->holder != holder)
        c = LIST_NEXT(c, link);
    return c;
}

bool queue_claim_admits(struct broker *b, struct led_queue *q, const struct queue_take *take,
                        struct queue_budget *budget)
{
    if (!take->is_member)
        return true;
    uint64_t holder = queue_holder(take->holder);
    const struct queue_reservation *r = reservation_of(b, q->name.group, holder);
    struct queue_claim *c = claim_of(q, holder);
    if (r && (!c || c->id != r->claim)) {
        budget->pause_ms = budget->pause_ms ? budget->pause_ms : QUEUE_AGAIN_MS;
        return false;
    }
    if (!(c && claim_is_in_use(c)) && !queue_next_is_suspect(q->core, &q->policy)) {
        if (c)
            claim_end(b, c);
        return true;
    }
    if (!c) {
        c = MEM_NEW(struct queue_claim);
        *c = (struct queue_claim){.queue = q,
                                  .id = broker_random(b),
                                  .holder = holder,
                                  .offset = -1,
                                  .since_ms = b->now_ms,
                                  .call.done = claim_answered};
        LIST_INSERT_HEAD(&q->claims, c, link);
        claim_ask_after(b, c, -1);
    }
    c->used_ms = b->now_ms;
    /* A member that keeps renewing other locks gets the record in the end, but not alone. */
    int64_t waited_ms = b->now_ms - c->since_ms;
    if (!claim_is_in_use(c) && (b->now_ms < c->granted_until_ms ||
                                waited_ms > (int64_t)take->settings.lock_ms + CLAIM_RENEW_MS))
        return true;
    budget->is_claiming |= c->again_ms == 0;
    budget->pause_ms = min_i64(max_i64(waited_ms, CLAIM_PAUSE_MIN_MS), QUEUE_AGAIN_MS);
    return false;
}

bool queue_claim_covers(struct broker *b, struct led_queue *q, const struct queue_take *take,
                        int64_t offset)
{
    struct queue_claim *c = claim_of(q, queue_holder(take->holder));
    if (!c || c->granted_until_ms <= b->now_ms)
        return !take->is_member || b->view->nodes_n == 1;
    c->offset = offset;
    c->since_ms = b->now_ms;
    return true;
}

void queue_claims_step(struct broker *b, struct led_queue *q)
{
    for (struct queue_claim *c = LIST_FIRST(&q->claims), *next; c; c = next) {
        next = LIST_NEXT(c, link);
        if (claim_is_in_use(c)) {
            c->used_ms = b->now_ms;
        } else if (b->now_ms - c->used_ms >= CLAIM_UNUSED_MS ||
                   !queue_next_is_suspect(q->core, &q->policy)) {
            claim_end(b, c);
            continue;
        }
        if (!peer_call_is_pending(&c->call) && c->again_ms <= b->now_ms)
            claim_ask_after(b, c, -1);
        if (!peer_call_is_pending(&c->call))
            led_queue_wake_in(b, q, c->again_ms - b->now_ms);
    }
}

void queue_claims_end(struct broker *b, struct led_queue *q)
{
    for (struct queue_claim *c = LIST_FIRST(&q->claims), *next; c; c = next) {
        next = LIST_NEXT(c, link);
        claim_end(b, c);
    }
}

void queue_claims_free(struct led_queue *q)
{
    for (struct queue_claim *c = LIST_FIRST(&q->claims), *next; c; c = next) {
        next = LIST_NEXT(c, link);
        mem_free(c);
    }
}
