#include "broker/queues/attempts.h"

#include "broker/queues/led_queue.h"
#include "broker/trace_note.h"
#include "catalogue/erasures.h"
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
                                                 .is_final = verdict == QUEUE_REJECT});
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
