#include "broker/queues/led_queue.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasures.h"
#include "queue/retry.h"
#include "wire/record_identity.h"

#include <string.h>

enum { HELD_AGAIN_MS = 1000 };

static const struct partition_erasures *erasures_of(const struct led_queue *q)
{
    return view_erased(q->partition->topic->view, q->partition->index);
}

bool led_queue_is_erased(const struct led_queue *q, const struct wire_batch *batch,
                         const struct wire_record *record)
{
    const struct record_identity identity = wire_record_identity(batch, record);
    return erasures_contain(erasures_of(q), &identity);
}

bool led_queue_has_new_erasures(const struct led_queue *q)
{
    const struct partition_erasures *e = erasures_of(q);
    return e && e->sequence != q->erased_sequence;
}

/* A restore leaves erased records out, but the restored queues still list them, and only the former
 * topic has their ranges. These apply below *end, and may include those of an unrelated topic with
 * the same name. Collecting them reads all erasures, so the result is NULL if none can apply at
 * `from` or later. It is freed with mem_free. */
static struct partition_erasures *
erased_before_restore(const struct broker *b, const struct led_queue *q, int64_t from, int64_t *end)
{
    const struct view_topic *t = q->partition->topic->view;
    *end = history_reused_from(view_history(t, q->partition->index));
    if (from >= *end || !erasures_of(q) || memcmp(&t->id, &t->origin, sizeof t->id) == 0)
        return NULL;
    return view_erased_by_name(b->view, view_topic_name(t), q->partition->index);
}

int64_t led_queue_count_erased(const struct broker *b, const struct led_queue *q, int64_t first,
                               int64_t last)
{
    int64_t end;
    struct partition_erasures *former = erased_before_restore(b, q, first, &end);
    int64_t count = erasures_count(former, first, min_i64(last + 1, end));
    mem_free(former);
    return max_i64(count, erasures_count(erasures_of(q), first, last + 1));
}

static void end_restored_delays(const struct broker *b, struct led_queue *q)
{
    int64_t end;
    struct partition_erasures *former =
        erased_before_restore(b, q, queue_stats(q->core).start, &end);
    for (size_t i = erasures_find(former, queue_stats(q->core).start);
         former && i < former->range_n && former->range[i].first < end; i++)
        (void)queue_retry_now(q->core, former->range[i].first,
                              min_i64(former->range[i].last, end - 1));
    mem_free(former);
}

/* The offsets may have been used again in another epoch. */
static bool is_in_log(const struct plog *log, const struct erased_range *range)
{
    return range->last < plog_end_offset(log) &&
           plog_epoch_at(log, range->first) == range->leader_epoch &&
           plog_epoch_at(log, range->last) == range->leader_epoch;
}

static bool has_held(const struct queue *core, int64_t first, int64_t last)
{
    struct queue_record r;
    for (; queue_record_from(core, first, &r) && r.offset <= last; first = r.offset + 1)
        if (strcmp(r.state, "held") == 0)
            return true;
    return false;
}

/* A waiting record would otherwise hold up its key until its delay ends. If the log cannot tell
 * which records a range means, as in the tier, they only become due, and the next take finds the
 * gaps. Returns whether an erased record remains because it is held. */
static bool skip_unfinished(struct led_queue *q, const struct partition_erasures *e)
{
    int64_t front = queue_front(q->core);
    const struct plog *log = q->partition->log;
    bool is_held = false;
    for (size_t i = erasures_find(e, queue_stats(q->core).start);
         i < e->range_n && e->range[i].first < front; i++) {
        const struct erased_range *range = &e->range[i];
        int64_t last = min_i64(range->last, front - 1);
        if (range->leader_epoch == ERASED_EPOCH_UNKNOWN || range->first < plog_start_offset(log))
            (void)queue_retry_now(q->core, range->first, last);
        else if (is_in_log(log, range))
            (void)queue_skip(q->core, range->first, last);
        else
            continue;
        is_held |= has_held(q->core, range->first, last);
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
    end_restored_delays(b, q);
    queue_decoded_free(b, q);
    q->writer.is_outdated = true;
}
