/* Holds appended batches and their duplicates until they can be acknowledged: when the high
 * watermark has passed them (acks=all), or when they are on this node's disk (acks=1). */
#include "broker/lease.h"
#include "broker/produce_queue.h"

static int64_t part_reached(const struct produce_part *part)
{
    const struct partition *p = part->partition;
    return part->acks == -1 ? p->high_watermark : plog_stable_offset(p->log);
}

/* The final check before a record is acknowledged: this node's lease must still be valid. */
static void part_acknowledge(struct broker *b, struct produce_part *part)
{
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

void produce_set_time(struct broker *b, struct produce_part *part, int64_t wait_ms)
{
    const struct deadline *first = &part->row->deadline;
    part->until_ms = b->now_ms + wait_ms;
    if (first->place == 0 || first->at_ms > part->until_ms)
        row_set_deadline(b, part->row, wait_ms);
}

void produce_wait(struct broker *b, struct produce_part *part)
{
    struct partition *p = part->partition;
    const struct wire_produce_request *req = part->row->request;
    if (part_reached(part) >= part->needed_offset || part->acks == 0) {
        part_acknowledge(b, part);
        return;
    }
    /* Other nodes may never respond. The local disk always does, or the process exits. */
    part->until_ms = INT64_MAX;
    if (part->acks == -1 && p->replicated)
        produce_set_time(b, part, req->timeout_ms > 0 ? req->timeout_ms : 0);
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

/* The stored batch remains, and a retry finds it (KIP-98). */
void produce_expired(struct broker *b, struct produce_part *part)
{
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
