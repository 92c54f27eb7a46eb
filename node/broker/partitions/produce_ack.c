/* Holds appended batches and their duplicates until they can be acknowledged. That takes two
 * things:
 *
 * 1. The batch's last record is safe enough for the producer's `acks`. With acks=all, the high
 *    watermark has passed it, so every in-sync replica has it (replica/leader.c). With acks=1, it
 *    is below the stable offset of this node's log (log/store.h). With acks=0, nothing is awaited.
 *    In a topic with a contract, acks=1 counts as acks=all (produce_checks.c).
 * 2. At that moment, this node has any lease that the topic needs (broker/lease.h).
 *
 * A duplicate waits for its original, which may not be safe yet either. If this node stops leading
 * first, produce_fail_all responds with an error, because the next leader may lack the batch. */
#include "broker/lease.h"
#include "broker/partitions/produce_queue.h"
#include "broker/partitions/produce_steps.h"

static int64_t part_reached(const struct produce_part *part)
{
    const struct partition *p = part->partition;
    if (part->acks == -1)
        return p->high_watermark;
    return plog_stable_offset(p->log);
}

/* The lease is checked again, because it may have expired since the append. The controller may then
 * have reported a new contract as being in force, and this batch was validated under the old one.
 */
static void part_acknowledge(struct broker *b, struct produce_part *part)
{
    ASSERT(part->acks == 0 || part_reached(part) >= part->needed_offset);
    const struct partition *p = part->partition;
    if (!lease_holds(b, p)) {
        b->metrics.lease_refusals++;
        produce_refuse(b, part, WIRE_E_NOT_ENOUGH_REPLICAS,
                       "catalogue.stale: this node lost contact with the cluster before the record "
                       "could be acknowledged; send it again");
        return;
    }
    /* Only a duplicate has no time of its own, and reports its original's. */
    if (p->topic->view->log_append_time && part->append_time_ms < 0)
        plog_time_at(b->store, p->log, part->needed_offset - 1, &part->append_time_ms, NULL);
    produce_answer(b, part, part->has_dropped ? WIRE_E_INVALID_RECORD : 0);
}

/* The stored batch remains, and a retry finds it (KIP-98). */
static void part_expire(struct broker *b, struct produce_part *part)
{
    ASSERT(part->state == PART_APPENDED && part->until_ms <= b->now_ms);
    struct produce_queue *q = &part->partition->ack;
    struct produce_part *before = NULL, *at = q->first;
    while (at != part) {
        ASSERT(at); /* only parts with acks=all have a deadline */
        before = at;
        at = at->next;
    }
    if (before)
        before->next = part->next;
    else
        q->first = part->next;
    if (q->last == part)
        q->last = before;
    part->next = NULL;
    produce_refuse(b, part, WIRE_E_REQUEST_TIMED_OUT,
                   "not replicated to enough in-sync replicas within the request's timeout");
}

/* Each part has its own timeout, which starts when it is appended. Before that it waits only for
 * this node, or for a peer call, which has a deadline of its own. */
static void append_expire(struct broker *b, struct broker_timer *timer)
{
    struct append *a = OWNER_OF(timer, struct append, timer);
    int64_t next_ms = INT64_MAX;
    a->holds++; /* the append must outlive the loop */
    for (struct produce_part *part = a->part; part != a->part + a->parts_n; part++) {
        if (part->state != PART_APPENDED)
            continue;
        if (part->until_ms <= b->now_ms)
            part_expire(b, part);
        else if (part->until_ms < next_ms)
            next_ms = part->until_ms;
    }
    if (next_ms < INT64_MAX)
        broker_timer_set(b, timer, next_ms - b->now_ms);
    append_release(b, a);
}

static void part_set_timeout(struct broker *b, struct produce_part *part)
{
    ASSERT(part->acks == -1 && part->partition->replicated);
    struct append *a = part->append;
    int64_t wait_ms = a->timeout_ms > 0 ? a->timeout_ms : 0;
    part->until_ms = b->now_ms + wait_ms;
    if (broker_timer_is_set(&a->timer))
        return; /* for an earlier part */
    a->timer.fire = append_expire;
    broker_timer_set(b, &a->timer, wait_ms);
}

void produce_wait(struct broker *b, struct produce_part *part)
{
    struct partition *p = part->partition;
    ASSERT(part->state != PART_APPENDED && part->state != PART_ANSWERED);
    span_stored(b, part);
    if (part_reached(part) >= part->needed_offset || part->acks == 0) {
        part_acknowledge(b, part);
        return;
    }
    /* Other nodes may never respond. The local disk always does, or the process exits. */
    part->until_ms = INT64_MAX;
    if (part->acks == -1 && p->replicated)
        part_set_timeout(b, part);
    admit_job_free(part->job); /* its view and buffer reference are no longer needed */
    part->job = NULL;
    part->state = PART_APPENDED;
    queue_insert(part->acks == -1 ? &p->ack : &p->ack_local, part);
}

/* The queue is in the order of needed_offset, so no later part can be due before the first. */
static void queue_acknowledge(struct broker *b, struct produce_queue *q)
{
    while (q->first && q->first->needed_offset <= part_reached(q->first)) {
        struct produce_part *part = queue_pop(q);
        ASSERT(part->state == PART_APPENDED);
        ASSERT(!q->first || q->first->needed_offset >= part->needed_offset);
        part_acknowledge(b, part);
    }
}

void produce_acknowledge(struct broker *b, struct partition *p)
{
    queue_acknowledge(b, &p->ack_local);
    queue_acknowledge(b, &p->ack);
}

void produce_fail_appended(struct broker *b, struct partition *p, int16_t error)
{
    while (p->ack_local.first)
        produce_answer(b, queue_pop(&p->ack_local), error);
    while (p->ack.first)
        produce_answer(b, queue_pop(&p->ack), error);
}
