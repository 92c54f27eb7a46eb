/* A queue stores the keys of its records only while it is ordered. When ordering is turned on, the
 * keys of the unfinished records are therefore read from the log. */
#include "broker/partitions/visible.h"
#include "broker/queues/led_queue.h"

#include "base/minmax.h"

/* A record that the log no longer has, or that cannot be decoded, remains without a key. */
static enum queue_read read_key(struct broker *b, struct queue_reader *r, int64_t offset)
{
    struct led_queue *q = r->queue;
    enum queue_read found = queue_reader_seek(b, r, offset);
    if (found != QUEUE_READ_FOUND)
        return found;
    const struct queue_decoded *d = queue_reader_decode(b, r);
    if (!d)
        return queue_decoded_is_malformed(&q->decoded) ? QUEUE_READ_FOUND : QUEUE_READ_FAILED;
    size_t at = queue_decoded_place(d, offset);
    if (at < d->records_n && wire_record_offset(&d->batch, &d->record[at]) == offset &&
        !led_queue_is_erased(q, &d->batch, &d->record[at]))
        queue_set_key(q->core, offset, queue_key(d->record[at].key));
    return QUEUE_READ_FOUND;
}

enum queue_read led_queue_read_keys(struct broker *b, struct queue_reader *r)
{
    struct led_queue *q = r->queue;
    ASSERT(q->ordered);
    while (q->keys_read_until != INT64_MAX) {
        int64_t offset = queue_next_without_key(
            q->core, max_i64(q->keys_read_until, partition_start(q->partition)));
        enum queue_read found = offset == INT64_MAX ? QUEUE_READ_FOUND : read_key(b, r, offset);
        if (found != QUEUE_READ_FOUND)
            return found;
        q->keys_read_until = offset == INT64_MAX ? offset : offset + 1;
        if (offset == INT64_MAX)
            queue_defer_redriven(q->core, b->now_ms);
    }
    return QUEUE_READ_END;
}

void led_queue_update_keys(struct broker *b, struct led_queue *q)
{
    struct queue_reader reader;
    (void)led_queue_policy(b, q);
    if (q->ordered) {
        queue_reader_init(&reader, q, visible_offset(b, AUDIENCE_APPLICATION, q->partition, false));
        (void)led_queue_read_keys(b, &reader);
    } else if (q->has_worker) { /* otherwise the group's takes may still ask for ordering */
        queue_clear_keys(q->core, b->now_ms);
    }
    led_queue_notify(b, q);
}
