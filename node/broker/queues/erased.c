#include "broker/queues/led_queue.h"

#include "base/minmax.h"
#include "catalogue/erasures.h"
#include "queue/retry.h"

enum { HELD_AGAIN_MS = 1000 };

static const struct partition_erasures *erasures_of(const struct led_queue *q)
{
    return view_erased(q->partition->topic->view, q->partition->index);
}

bool led_queue_is_erased(const struct led_queue *q, const struct wire_batch *batch,
                         const struct wire_record *record)
{
    const struct partition_erasures *e = erasures_of(q);
    return e &&
           erasures_contain(e, wire_record_offset(batch, record), batch->partition_leader_epoch,
                            wire_record_visible_time(batch, record));
}

bool led_queue_has_new_erasures(const struct led_queue *q)
{
    const struct partition_erasures *e = erasures_of(q);
    return e && e->sequence != q->erased_sequence;
}

/* The offsets may have been used again in another epoch. If the log cannot tell, as in the tier,
 * the records are found to be gaps when they are read. */
static bool is_in_log(const struct led_queue *q, const struct erased_range *range)
{
    const struct plog *log = q->partition->log;
    return range->leader_epoch != ERASED_EPOCH_UNKNOWN && range->first >= plog_start_offset(log) &&
           range->last < plog_end_offset(log) &&
           plog_epoch_at(log, range->first) == range->leader_epoch &&
           plog_epoch_at(log, range->last) == range->leader_epoch;
}

/* A waiting record would otherwise hold up its key until its delay ends. Returns whether an erased
 * record remains because it is held. */
static bool skip_unfinished(struct led_queue *q, const struct partition_erasures *e)
{
    int64_t front = queue_front(q->core);
    struct queue_record unfinished;
    bool is_held = false;
    for (size_t i = erasures_find(e, queue_stats(q->core).start);
         i < e->range_n && e->range[i].first < front; i++) {
        const struct erased_range *range = &e->range[i];
        int64_t last = min_i64(range->last, front - 1);
        if (!is_in_log(q, range))
            continue;
        (void)queue_skip(q->core, range->first, last);
        is_held |=
            queue_record_from(q->core, range->first, &unfinished) && unfinished.offset <= last;
    }
    return is_held;
}

void led_queue_forget_erased(struct broker *b, struct led_queue *q)
{
    ASSERT(q->core);
    const struct partition_erasures *e = erasures_of(q);
    bool is_new = led_queue_has_new_erasures(q);
    if (!is_new && (!q->erased_again_ms || b->now_ms < q->erased_again_ms))
        return;
    q->erased_again_ms = e && skip_unfinished(q, e) ? b->now_ms + HELD_AGAIN_MS : 0;
    q->notified = true;
    if (!is_new)
        return;
    q->erased_sequence = e->sequence;
    queue_decoded_free(b, q);
    q->writer.is_outdated = true;
}
