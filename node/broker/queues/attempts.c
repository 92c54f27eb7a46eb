#include "broker/queues/attempts.h"

#include "broker/queues/led_queue.h"
#include "broker/trace_note.h"
#include "catalogue/erasure/erasures.h"
#include "queue/retry.h"

void queue_attempts_note(struct broker *b, const struct led_queue *q,
                         const struct queue_ack_item *item)
{
    enum queue_verdict verdict = item->outcome.verdict;
    const struct partition *p = q->partition;
    bool is_erased =
        erasures_overlap(view_erased(p->topic->view, p->index), item->outcome.first,
                         item->outcome.last, plog_epoch_at(p->log, item->outcome.first));
    /* A webhook returns a record with a reason if the failure does not use an attempt. */
    if (verdict == QUEUE_RELEASE || verdict == QUEUE_REJECT ||
        (verdict == QUEUE_RETURN && item->reason.n))
        broker_trace_note(b, (struct trace_note){.kind = NOTE_ATTEMPT,
                                                 .topic = q->partition->topic->view,
                                                 .partition = q->partition->index,
                                                 .principal = item->ack->principal,
                                                 .detail = is_erased ? SLICE_NULL : item->reason,
                                                 .group = q->name.group,
                                                 .first = item->outcome.first,
                                                 .last = item->outcome.last,
                                                 .outcome = verdict == QUEUE_REJECT
                                                                ? TRACE_OUTCOME_REJECTED
                                                                : TRACE_OUTCOME_RELEASED});
}

/* Adjacent records share a note, because a queue that orders by key reports them singly. */
struct expired_range {
    struct broker *broker;
    const struct led_queue *queue;
    int64_t first, end;
    bool is_dropped;
};

static void note_expired_range(const struct expired_range *r)
{
    if (r->first == r->end)
        return;
    broker_trace_note(
        r->broker, (struct trace_note){.kind = NOTE_ATTEMPT,
                                       .topic = r->queue->partition->topic->view,
                                       .partition = r->queue->partition->index,
                                       .detail = r->is_dropped ? SLICE_LIT("the record was dropped")
                                                               : SLICE_NULL,
                                       .group = r->queue->name.group,
                                       .first = r->first,
                                       .last = r->end - 1,
                                       .outcome = TRACE_OUTCOME_LOCK_EXPIRED});
}

static void extend_expired_range(void *arg, int64_t first, int64_t last, bool is_dropped)
{
    struct expired_range *r = arg;
    if (first != r->end || is_dropped != r->is_dropped) {
        note_expired_range(r);
        r->first = first;
        r->is_dropped = is_dropped;
    }
    r->end = last + 1;
}

void queue_attempts_tick(struct broker *b, struct led_queue *q)
{
    struct expired_range r = {.broker = b, .queue = q};
    queue_tick(q->core, led_queue_policy(b, q), b->now_ms, extend_expired_range, &r);
    note_expired_range(&r);
}

bool queue_attempts_put(const struct broker *b, const struct topic_id *topic, int32_t partition,
                        int64_t offset, size_t *room, struct json_writer *w)
{
    int16_t error;
    const struct partition *p = led_queue_partition(b, topic, partition, &error);
    for (const struct led_queue *q = p ? p->queues : NULL; q; q = q->sibling) {
        struct queue_record r;
        if (!q->core || q->error || !queue_record_from(q->core, offset, &r) || r.offset != offset)
            continue;
        if (*room == 0)
            return false;
        --*room;
        json_begin_object(w);
        json_member_text(w, "group", q->name.group);
        json_member_cstr(w, "state", r.state);
        json_member_int(w, "attempts", r.deliveries);
        json_member_bool(w, "lock_expired", r.cause == QUEUE_EXPIRED);
        json_member_time_if(w, "until", r.due_ms != 0, r.due_ms - b->now_ms + b->time_ms);
        json_end_object(w);
    }
    return true;
}

void queue_attempts_visit(const struct broker *b, const struct name_list *groups,
                          const struct topic_id *topic, int32_t partition, int64_t offset,
                          const struct progress_query *query)
{
    int16_t error;
    const struct partition *p = led_queue_partition(b, topic, partition, &error);
    for (const struct led_queue *q = p ? p->queues : NULL; q; q = q->sibling) {
        struct queue_record r;
        if (!q->core || q->error || offset >= queue_front(q->core) ||
            !progress_lists_group(groups, q->name.group))
            continue;
        enum record_progress progress = PROGRESS_PASSED;
        if (queue_record_from(q->core, offset, &r) && r.offset == offset)
            progress = r.cause == QUEUE_UNTRIED ? PROGRESS_QUEUED : PROGRESS_FAILED;
        query->visit(query->arg, q->name.group, progress);
    }
}
