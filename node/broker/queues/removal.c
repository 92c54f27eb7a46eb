/* What a queue does about records that are about to leave the log, or have left it. The rules are
 * in partitions/unfinished.h and partitions/superseded.h. */
#include "broker/queues/led_queue.h"

#include "base/log.h"
#include "base/minmax.h"
#include "log/clean.h"
#include "queue/retry.h"

enum { PAUSE_MS = 2000 }; /* longer than the time between two calls of led_queue_evict */

static void report_loss(struct broker *b, struct led_queue *q, int64_t lost)
{
    if (lost == 0 || led_queue_is_abandoned(b, q))
        return;
    b->queues.lost += (uint64_t)lost;
    q->lost_ms = b->now_ms;
    log_event(LOG_WARN, "queues", "unfinished records were removed from the log",
              LOG_S("group", q->name.group), LOG_S("topic", q->name.topic),
              LOG_I("partition", q->name.partition), LOG_I("records", lost));
}

/* Do its begun records become dead letters before they leave the log? */
static bool evicts(const struct broker *b, struct led_queue *q)
{
    return !led_queue_is_abandoned(b, q) && led_queue_keeps_dead_letters(b, q);
}

int64_t led_queue_first_unfinished(const struct broker *b, struct led_queue *q,
                                   enum unfinished_kind kind, int64_t from)
{
    struct queue_record r;
    if (led_queue_is_abandoned(b, q))
        return INT64_MAX;
    if (!q->core || q->error)
        return 0;
    if (kind != UNFINISHED_ANY && !evicts(b, q))
        return INT64_MAX;
    if (queue_record_from(q->core, from, &r))
        return r.offset;
    return kind == UNFINISHED_BEGUN ? INT64_MAX : queue_front(q->core);
}

/* ---- retention ---- */

/* Returns the number of offsets that the front has passed. */
static int64_t skip_unreached(struct led_queue *q, int64_t end)
{
    int64_t front = queue_front(q->core);
    (void)queue_skip(q->core, front, end - 1);
    return max_i64(0, end - front);
}

void led_queue_trim(struct broker *b, struct led_queue *q)
{
    ASSERT(q->core);
    const struct partition_unfinished *u = &q->partition->unfinished;
    int64_t start = partition_start(q->partition), lost = 0;
    q->trimmed = start;
    if (queue_stats(q->core).start >= max_i64(start, u->expiring_end))
        return;

    /* A held record stays until its attempt ends. */
    lost += skip_unreached(q, start);
    lost += queue_copies_trim(b, q, start);
    if (start <= q->partition->emptied_offset) /* a reset is no loss */
        lost = 0;

    /* Offsets below the log start have copies, which do not expire with the topic. */
    if (u->expiring_end > start && evicts(b, q)) {
        struct queue_remainder remainder = {0};
        lost += skip_unreached(q, u->expiring_end);
        queue_evict(q->core, max_i64(start, u->expiring_from), u->expiring_end - 1, u->ends_locks,
                    &remainder);
        q->writer.is_urgent |= remainder.has_given_up;
    }
    report_loss(b, q, lost);
}

/* ---- compaction ---- */

enum eviction led_queue_evict(struct broker *b, struct led_queue *q,
                              const struct clean_removals *removals, bool ends_locks)
{
    struct clean_removals it = *removals;
    struct queue_remainder remainder = {0};
    int64_t start = partition_start(q->partition);
    int64_t first = led_queue_first_unfinished(b, q, UNFINISHED_BEGUN, start);
    q->paused_end = 0;
    if (first == INT64_MAX)
        return EVICTION_DONE;
    if (!q->core || q->error)
        return EVICTION_AWAITS_LETTERS;
    while (clean_removals_next(&it))
        if (it.last >= first && it.first < queue_front(q->core))
            queue_evict(q->core, max_i64(it.first, start), it.last, ends_locks, &remainder);
    if (!remainder.has_held && !remainder.has_given_up)
        return EVICTION_DONE;

    /* A busy queue would otherwise always have begun some more of these records. */
    q->paused_end = it.last + 1;
    q->paused_until_ms = b->now_ms + PAUSE_MS;
    q->writer.is_urgent |= remainder.has_given_up;
    return remainder.has_held ? EVICTION_AWAITS_LOCKS : EVICTION_AWAITS_LETTERS;
}

/* Unless compaction or an erasure has emptied the batch, its records were skipped as damaged. */
void led_queue_skip_empty_batch(struct broker *b, struct led_queue *q, int64_t first, int64_t last)
{
    const struct view_topic *topic = q->partition->topic->view;
    int64_t forgotten = queue_skip(q->core, first, last);
    if (forgotten == 0 || topic->compaction.on)
        return;
    report_loss(b, q, max_i64(0, forgotten - led_queue_count_erased(b, q, first, last)));
}
