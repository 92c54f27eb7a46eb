/* Acquires the records of one partition for a take, batch by batch, and lists what is to be sent.
 */
#include "broker/lease.h"
#include "broker/partitions/retry_delay.h"
#include "broker/partitions/transactions/stable.h"
#include "broker/partitions/visible.h"
#include "broker/queues/attempts.h"
#include "broker/queues/led_queue.h"
#include "broker/site.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasures.h"

enum {
    CUT_FROM_BYTES = 8192, /* a smaller batch is sent whole, unless it is compressed */
    CUT_PLAIN_RATIO = 8,   /* a cut is worth more bytes if the holder decodes so much less */
    AT_LENGTH = 8,         /* fields of a batch's header */
    AT_RECORDS_COUNT = 57,
};

struct acquisition {
    struct queue_take_part *part;
    struct led_queue *queue;
    struct queue_reader reader;
    struct queue_request request;
    uint32_t acquired_cap, pieces_cap;
};

/* Returns a list in the arena that has room for one more. */
static void *list_room(struct arena *arena, void *list, uint32_t n, uint32_t *cap, size_t size)
{
    if (n < *cap)
        return list;
    *cap = n ? 2 * n : 2;
    void *grown = arena_alloc(arena, *cap * size);
    return n ? memcpy(grown, list, n * size) : grown;
}

static void range_add(void *arg, struct queue_acquired range)
{
    struct acquisition *a = arg;
    struct queue_take_part *part = a->part;
    struct queue_acquired *last = part->acquired_n ? &part->acquired[part->acquired_n - 1] : NULL;
    if (last && last->last + 1 == range.first && last->deliveries == range.deliveries) {
        last->last = range.last;
        return;
    }
    part->acquired = list_room(part->take->arena, part->acquired, (uint32_t)part->acquired_n,
                               &a->acquired_cap, sizeof range);
    part->acquired[part->acquired_n++] = range;
}

/* ---- what is sent ---- */

static struct send_part *piece_add(struct acquisition *a, uint64_t size_bytes)
{
    struct queue_take_part *part = a->part;
    part->piece = list_room(part->take->arena, part->piece, part->pieces_n, &a->pieces_cap,
                            sizeof *part->piece);
    part->size_bytes += size_bytes;
    part->piece[part->pieces_n] = (struct send_part){0};
    return &part->piece[part->pieces_n++];
}

static void send_tiered(struct acquisition *a)
{
    const struct queue_reader *r = &a->reader;
    struct queue_take_part *part = a->part;
    struct send_part *piece = part->pieces_n ? &part->piece[part->pieces_n - 1] : NULL;
    const uint8_t *batch = r->tiered->data + r->position;
    if (piece && piece->buf == r->tiered && slice_end(piece->bytes) == batch) {
        piece->bytes.n += r->size_bytes;
        part->size_bytes += r->size_bytes;
    } else {
        *piece_add(a, r->size_bytes) =
            (struct send_part){.buf = buf_ref(r->tiered), .bytes = slice_of(batch, r->size_bytes)};
    }
}

static void send_whole(struct acquisition *a)
{
    const struct queue_reader *r = &a->reader;
    struct queue_take_part *part = a->part;
    struct send_part *piece = part->pieces_n ? &part->piece[part->pieces_n - 1] : NULL;
    if (r->tiered) {
        send_tiered(a);
        return;
    }
    if (piece && !piece->buf && piece->range.segment == r->range.segment &&
        piece->range.position + piece->range.size_bytes == r->position) {
        piece->range.size_bytes += r->size_bytes;
        part->size_bytes += r->size_bytes;
    } else {
        piece = piece_add(a, r->size_bytes);
        piece->range = r->range;
        piece->range.position = r->position;
        piece->range.size_bytes = piece->range.first_batch_bytes = r->size_bytes;
        piece->range.first_offset = r->batch.base_offset;
    }
    piece->range.next_offset = wire_batch_last_offset(&r->batch) + 1;
}

/* Sends only the records that are acquired, in a batch such as compaction leaves. Otherwise a
 * holder that takes one record at a time would receive a large batch once for each of its records.
 */
static bool send_cut(struct broker *b, struct acquisition *a, int64_t max_bytes)
{
    const struct queue_decoded *d = queue_reader_decode(b, &a->reader);
    const struct queue_take_part *part = a->part;
    struct bytes cut = {0};
    uint32_t records_n = 0;
    int32_t from = part->acquired_n;
    if (!d || (d->stored.n < CUT_FROM_BYTES && d->plain.n < CUT_FROM_BYTES))
        return false;
    while (from > 0 && part->acquired[from - 1].last >= d->batch.base_offset)
        from--;
    bytes_add(&cut, d->stored.p, WIRE_BATCH_HEADER_BYTES);
    for (const struct queue_acquired *range = &part->acquired[from]; from < part->acquired_n;
         from++, range++) {
        size_t end = queue_decoded_place(d, range->last + 1);
        for (size_t i = queue_decoded_place(d, range->first); i < end; i++, records_n++)
            bytes_add_slice(&cut, d->record[i].bytes);
    }
    bool smaller = cut.n < d->stored.n ||
                   (cut.n <= d->plain.n / CUT_PLAIN_RATIO && (int64_t)cut.n <= max_bytes);
    if (smaller) {
        be32_put(cut.p + AT_LENGTH, (uint32_t)(cut.n - WIRE_BATCH_PREFIX_BYTES));
        be32_put(cut.p + AT_RECORDS_COUNT, records_n);
        wire_batch_clear_attributes(cut.p, WIRE_BATCH_CODEC_MASK);
        wire_batch_set_crc(cut.p, cut.n);
        struct send_part *piece = piece_add(a, cut.n);
        piece->buf = buf_from(cut.p, cut.n);
        piece->bytes = buf_bytes(piece->buf);
    }
    bytes_free(&cut);
    return smaller;
}

/* ---- what a batch has ---- */

static bool has_nothing(const struct acquisition *a, const struct wire_batch *batch)
{
    return batch->attributes & WIRE_BATCH_CONTROL ||
           (a->part->take->settings.committed && queue_reader_is_aborted(&a->reader));
}

/* Tells the queue of each gap from `offset` to `last`, and of at most `most` new records. */
static void admit_records(struct led_queue *q, const struct queue_decoded *d, int64_t offset,
                          int64_t last, int64_t most)
{
    int64_t front = queue_front(q->core);
    for (size_t i = queue_decoded_place(d, offset); i < d->records_n; i++) {
        int64_t at = wire_record_offset(&d->batch, &d->record[i]);
        if (at > last)
            break;
        if (led_queue_is_erased(q, &d->batch, &d->record[i]))
            continue;
        (void)queue_skip(q->core, offset, at - 1);
        if (at >= front && most-- == 0)
            return;
        if (at >= front)
            queue_admit(q->core, at, at, q->ordered ? queue_key(d->record[i].key) : 0);
        offset = at + 1;
    }
    (void)queue_skip(q->core, offset, last);
}

/* Admits no more new records than are about to be acquired. With ordering it is not known how many
 * that takes. */
static void admit_batch(struct broker *b, struct acquisition *a, int64_t offset, int64_t last,
                        int64_t most)
{
    struct led_queue *q = a->queue;
    const struct wire_batch *batch = &a->reader.batch;
    int64_t front = queue_front(q->core);
    if (batch->records_count == 0) {
        led_queue_skip_empty_batch(b, q, offset, last);
        return;
    }
    if (has_nothing(a, batch)) {
        (void)queue_skip(q->core, offset, last);
        return;
    }
    bool has_gaps = batch->records_count != wire_batch_offsets(batch) ||
                    erasures_overlap(view_erased(q->partition->topic->view, q->partition->index),
                                     batch->base_offset, last, batch->partition_leader_epoch);
    bool has_new = most > 0 && front <= last;
    const struct queue_decoded *d =
        has_gaps || (q->ordered && has_new) ? queue_reader_decode(b, &a->reader) : NULL;
    if (d)
        admit_records(q, d, offset, last, q->ordered && has_new ? INT64_MAX : most);
    else if (has_new) /* also one that cannot be decoded: its holder will reject it */
        queue_admit(q->core, front, min_i64(last, front + most - 1), 0);
}

/* ---- acquiring ---- */

/* Takes that wait together divide what there is. */
static int64_t fair_share(const struct acquisition *a, const struct queue_stats *stats,
                          int64_t wanted)
{
    int64_t there = stats->ready + a->reader.limit - min_i64(stats->front, a->reader.limit);
    int64_t takes = 0;
    for (const struct queue_take_part *p = TAILQ_FIRST(&a->queue->takes); p && takes < there;
         p = TAILQ_NEXT(p, link))
        takes += p->take->max_records > 0;
    return takes > 1 ? min_i64(wanted, (there + takes - 1) / takes) : wanted;
}

/* Returns false if no further batch may follow. */
static bool acquire_batch(struct broker *b, struct acquisition *a, struct queue_budget *budget,
                          int64_t offset, int64_t most)
{
    ASSERT(most > 0);
    const struct wire_batch *batch = &a->reader.batch;
    struct led_queue *q = a->queue;
    int64_t last = queue_reader_last(&a->reader, offset);
    struct queue_take_part *part = a->part;
    uint64_t before_bytes = part->size_bytes;
    if (budget->records_n > 0 && (int64_t)a->reader.size_bytes > budget->bytes)
        return false;
    led_queue_locking(b, q, a->request.until_ms - b->now_ms);
    a->request.remaining = most;
    int64_t had_n = budget->records_n + part->take->has_records;
    a->request.records_n = had_n;
    if (offset < queue_front(q->core)) {
        admit_batch(b, a, offset, last, 0);
        queue_acquire(q->core, &q->policy, &a->request, offset, last);
    }
    int64_t front = queue_front(q->core);
    if (front <= last && a->request.remaining > 0) {
        admit_batch(b, a, front, last, a->request.remaining);
        queue_acquire(q->core, &q->policy, &a->request, front, last);
    }
    int64_t n = a->request.records_n - had_n;
    bool few = 2 * n <= batch->records_count && (a->reader.size_bytes >= CUT_FROM_BYTES ||
                                                 batch->attributes & WIRE_BATCH_CODEC_MASK);
    if (n > 0 && !(few && send_cut(b, a, budget->bytes)))
        send_whole(a);
    part->records_n += (int32_t)n;
    budget->records_n += n;
    budget->records -= n;
    budget->bytes -= (int64_t)(part->size_bytes - before_bytes);
    if (a->request.is_closed)
        budget->records = 0; /* a record goes alone */
    part->take->is_closed |= a->request.is_closed && n > 0 && a->request.records_n == 1;
    return a->request.remaining > 0 && part->pieces_n < QUEUE_PIECES_MAX;
}

static void acquire_batches(struct broker *b, struct acquisition *a, struct queue_budget *budget)
{
    struct queue_take_part *part = a->part;
    struct led_queue *q = a->queue;
    struct queue_stats stats = queue_stats(q->core);
    int64_t wanted = fair_share(a, &stats, budget->records);
    int64_t locks = (q->settings.held_max > 0 ? q->settings.held_max : QUEUE_HELD) - stats.held;
    budget->could_acquire |= part->take->max_records == 0 && locks > 0;
    while (part->records_n < min_i64(wanted, locks)) {
        int64_t offset = queue_next(q->core);
        bool was_copy = a->reader.is_copy;
        int64_t previous = a->reader.batch.base_offset;
        enum queue_read found = queue_reader_seek(b, &a->reader, offset);
        if (found == QUEUE_READ_FAILED && part->records_n == 0)
            part->error = WIRE_E_KAFKA_STORAGE_ERROR;
        if (found != QUEUE_READ_FOUND)
            break;
        /* A copy may lie within a batch of the log, but the batches of a response must ascend. */
        bool follows_expired = was_copy && previous < partition_start(q->partition);
        if (part->records_n > 0 && a->reader.is_copy != was_copy &&
            (!follows_expired || queue_copies_fill_gaps(q->partition)))
            break;
        /* As in Kafka, only a new batch is acquired beyond the limit of a take. */
        bool whole =
            !part->take->strict && offset >= stats.front && offset <= a->reader.batch.base_offset;
        if (!acquire_batch(b, a, budget, offset,
                           (whole ? locks : min_i64(wanted, locks)) - part->records_n))
            break;
    }
}

/* Returns true if the queue may deliver: it needs no keys, or has read them all. */
static bool read_missing_keys(struct broker *b, struct acquisition *a)
{
    if (!a->queue->ordered || a->part->take->settings.must_exist)
        return true;
    enum queue_read found = led_queue_read_keys(b, &a->reader);
    if (found == QUEUE_READ_FAILED)
        a->part->error = WIRE_E_KAFKA_STORAGE_ERROR;
    return found == QUEUE_READ_END;
}

void led_queue_acquire(struct broker *b, struct queue_take_part *part, struct queue_budget *budget)
{
    ASSERT(part->queue && part->queue->core && !part->queue->error);
    ASSERT(part->records_n == 0 && part->pieces_n == 0);
    const struct queue_take *take = part->take;
    struct led_queue *q = part->queue;
    struct acquisition a;
    queue_attempts_tick(b, q);
    led_queue_trim(b, q);
    part->version = partition_version(q->partition);
    part->has_dead_letters = q->policy.dead_letters;
    a.part = part;
    a.queue = q;
    a.acquired_cap = a.pieces_cap = 0;
    a.request = (struct queue_request){
        .holder = queue_holder(take->holder),
        .is_member = take->is_member,
        .until_ms =
            b->now_ms + (take->settings.lock_ms > 0 ? take->settings.lock_ms : QUEUE_LOCK_MS),
        .acquired = range_add,
        .arg = &a};
    q->is_downloading = false;
    if (take->ends_inherited)
        led_queue_end_inherited(q, a.request.holder);
    if (!broker_accepts_writes(b)) {
        led_queue_wake_in(b, q, QUEUE_AGAIN_MS);
        return;
    }
    if (q->writer.lacks_room)
        return;
    if (b->now_ms < q->paused_until_ms && queue_next(q->core) < q->paused_end) {
        led_queue_wake_in(b, q, q->paused_until_ms - b->now_ms);
        return;
    }
    /* Only a worker's take knows whether the group asks for ordering. */
    if (!q->ordered && !take->settings.ordered && !take->settings.must_exist)
        queue_clear_keys(q->core, b->now_ms);
    if (!queue_claim_admits(b, q, take, budget))
        return;
    queue_reader_init(
        &a.reader, q,
        visible_offset(b, AUDIENCE_APPLICATION, q->partition, take->settings.committed));
    int64_t due_in_ms = ladder_due_in_ms(b, q->partition);
    if (due_in_ms != INT64_MAX)
        led_queue_wake_in(b, q, due_in_ms > 0 ? due_in_ms : 1);
    if (queue_next(q->core) >= a.reader.limit)
        return;
    /* Another node may lead by now, and its holders may have accepted these records. */
    q->token_unchecked = !lease_confirmed(b) && b->now_ms - q->checked_ms > QUEUE_TRUST_MS;
    if (q->token_unchecked)
        return;
    if (!read_missing_keys(b, &a))
        return;
    acquire_batches(b, &a, budget);
}
