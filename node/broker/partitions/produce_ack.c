/* Holds appended batches and their duplicates until they can be acknowledged: when the high
 * watermark has passed them (acks=all), or when they are on this node's disk (acks=1). */
#include "broker/lease.h"
#include "broker/partitions/produce_queue.h"
#include "broker/partitions/produce_steps.h"

static int64_t part_reached(const struct produce_part *part)
{
    const struct partition *p = part->partition;
    return part->acks == -1 ? p->high_watermark : plog_stable_offset(p->log);
}

/* The final check before a record is acknowledged: this node's lease must still be valid. */
static void part_acknowledge(struct broker *b, struct produce_part *part)
{
    ASSERT(part->acks == 0 || part_reached(part) >= part->needed_offset);
    const struct partition *p = part->partition;
    if (lease_holds(b, p)) {
        if (p->topic->view->log_append_time &&
            part->append_time_ms < 0) /* duplicate: use the original's time */
            plog_time_at(b->store, p->log, part->needed_offset - 1, &part->append_time_ms, NULL);
        produce_answer(b, part, 0);
        return;
    }
    b->metrics.lease_refusals++;
    produce_refuse(b, part, WIRE_E_NOT_ENOUGH_REPLICAS,
                   "catalogue.stale: this node lost contact with the cluster before the record "
                   "could be acknowledged; send it again");
}

/* The stored batch remains, and a retry finds it (KIP-98). */
static void part_expire(struct broker *b, struct produce_part *part)
{
    ASSERT(part->state == PART_APPENDED && part->until_ms <= b->now_ms);
    struct produce_queue *q = &part->partition->ack;
    struct produce_part *before = NULL, *at = q->first;
    while (at != part) {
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

static void queue_acknowledge(struct broker *b, struct produce_queue *q)
{
    while (q->first && q->first->needed_offset <= part_reached(q->first))
        part_acknowledge(b, queue_pop(q));
}

void produce_acknowledge(struct broker *b, struct partition *p)
{
    queue_acknowledge(b, &p->ack_local);
    queue_acknowledge(b, &p->ack);
}
