/* Walks over the batches of a queue's partition. Only headers are read, unless the records are
 * needed. As for a Fetch, nothing is used that has not been verified recently. */
#include "broker/partitions/repair/repair.h"
#include "broker/partitions/tier/read.h"
#include "broker/partitions/transactions/stable.h"
#include "broker/queues/led_queue.h"

#include "base/codec.h"
#include "base/log.h"
#include "log/clean.h"
#include "log/repair.h"
#include "log/tail.h"

enum {
    LOOK_BYTES = 256 << 10,   /* of one range at the front */
    VERIFY_BYTES = 1 << 20,   /* more, so that the next ranges are verified too */
    RETRY_BYTES = 16 << 10,   /* below the front, where records are scattered */
    SMALL_BATCH_BYTES = 4096, /* after one of these, a chunk is likely to have several headers */
};

void queue_reader_init(struct queue_reader *r, struct led_queue *q, int64_t limit)
{
    ASSERT(q->core);
    memset(r, 0, offsetof(struct queue_reader, chunk));
    r->queue = q;
    r->limit = limit;
}

static enum queue_read read_failed(const struct led_queue *q, int64_t offset, const char *why)
{
    log_event(LOG_ERROR, "broker", "read failed", LOG_S("topic", q->name.topic),
              LOG_I("partition", q->name.partition), LOG_I("offset", offset), LOG_T("why", why));
    return QUEUE_READ_FAILED;
}

static void cold_read_done(struct broker *b, struct broker_read *read, int status)
{
    struct led_queue *q = OWNER_OF(read, struct led_queue, read);
    struct plog *log = q->partition->log;
    struct err err = {0};
    led_queue_notify(b, q);
    for (struct queue_take_part *part = TAILQ_FIRST(&q->takes); part; part = TAILQ_NEXT(part, link))
        if (part->take->until_ms <= b->now_ms)
            broker_timer_set(b, &part->take->timer, 0); /* it has waited only for this */
    if (plog_range_is_replaced(log, &q->cold) || q->cold.next_offset <= plog_start_offset(log))
        return;
    if (status < 0)
        plog_suspect(log, q->cold.first_offset, q->cold.next_offset);
    q->unreadable = status < 0 || plog_verify(b->store, log, &q->cold, &err) != 0;
    b->metrics.corrupt_ranges += q->unreadable;
}

/* While another replica may provide the records, the holder is not told of the damage. */
static enum queue_read damaged(struct broker *b, struct led_queue *q, int64_t offset)
{
    const struct partition *p = q->partition;
    const struct plog_damage *d = plog_damage_from(p->log, offset);
    q->unreadable = false;
    if (p->view->replicas_n == 1 || (d && d->first <= offset && d->marks.state == DAMAGE_LOST))
        return QUEUE_READ_FAILED;
    led_queue_wake_in(b, q, 1000);
    return QUEUE_READ_LATER;
}

/* The partition's hook wakes waiting takes, and the timer the writer of dead letters. */
static enum queue_read range_find_tiered(struct broker *b, struct queue_reader *r, int64_t offset,
                                         bool is_retry)
{
    struct led_queue *q = r->queue;
    struct tier_reading reading = {offset, r->limit, is_retry ? RETRY_BYTES : LOOK_BYTES,
                                   .continues = !is_retry};
    struct tier_range found;
    enum tier_result result = tier_read(b, q->partition, reading, &found);
    q->is_downloading = result == TIER_WAIT;
    if (result == TIER_WAIT)
        led_queue_wake_in(b, q, TIER_ASK_AGAIN_MS);
    if (result != TIER_FOUND)
        return result == TIER_WAIT ? QUEUE_READ_LATER : QUEUE_READ_FAILED;
    r->tiered = found.buf;
    r->aborted = found.aborted;
    r->range = (struct plog_range){.position = (uint64_t)(found.batches.bytes.p - found.buf->data),
                                   .size_bytes = found.batches.bytes.n,
                                   .first_offset = found.batches.first_offset,
                                   .next_offset = found.batches.next_offset,
                                   .verified = true};
    return r->range.size_bytes > 0 ? QUEUE_READ_FOUND : QUEUE_READ_END;
}

/* Such a range has one batch, which is in memory like those of the tier. */
static enum queue_read range_find_copy(struct broker *b, struct queue_reader *r, int64_t offset)
{
    r->tiered = queue_copies_read(b, r->queue, offset);
    r->queue->is_downloading = !r->tiered;
    if (!r->tiered)
        return QUEUE_READ_LATER;
    r->aborted = SLICE_NULL;
    r->range = (struct plog_range){.size_bytes = buf_bytes(r->tiered).n,
                                   .first_offset = offset,
                                   .next_offset = offset + 1,
                                   .verified = true};
    return QUEUE_READ_FOUND;
}

static bool range_read(struct broker *b, const struct queue_reader *r, uint64_t position, void *out,
                       size_t n)
{
    if (r->tiered)
        memcpy(out, r->tiered->data + position, n);
    return r->tiered || store_range_read(b->store, &r->range, position, out, n);
}

static enum queue_read range_find(struct broker *b, struct queue_reader *r, int64_t offset)
{
    struct led_queue *q = r->queue;
    struct plog *log = q->partition->log;
    struct err err = {0};
    bool is_retry = offset < queue_head(q->core)->front;
    r->tiered = NULL;
    r->is_copy = queue_copies_cover(q, offset);
    if (r->is_copy)
        return range_find_copy(b, r, offset);
    if (tier_serves(q->partition, offset))
        return range_find_tiered(b, r, offset, is_retry);
    if (q->unreadable || repair_blocks(q->partition, offset))
        return damaged(b, q, offset);
    int code = plog_read(b->store, log, offset, is_retry ? RETRY_BYTES : LOOK_BYTES, r->limit,
                         &r->range, &err);
    if (!code && !r->range.verified && !is_retry)
        code = plog_read(b->store, log, offset, VERIFY_BYTES, r->limit, &r->range, &err);
    if (code)
        return read_failed(q, offset, err.msg);
    if (r->range.size_bytes == 0)
        return QUEUE_READ_END;
    plog_verify_cached(b->store, log, &r->range);
    if (r->range.verified)
        return QUEUE_READ_FOUND;
    if (!q->read.id) {
        q->cold = r->range;
        q->read.done = cold_read_done;
        broker_read_begin(b, &q->read, &q->cold);
    }
    return QUEUE_READ_LATER;
}

static bool header_read(struct broker *b, struct queue_reader *r, uint64_t position)
{
    uint8_t header[WIRE_BATCH_HEADER_BYTES];
    uint64_t left = r->range.position + r->range.size_bytes - position;
    if (position < r->chunk_at || position + sizeof header > r->chunk_at + r->chunk_n) {
        bool small = r->size_bytes > 0 && r->size_bytes < SMALL_BATCH_BYTES;
        r->chunk_at = position;
        r->chunk_n = !small ? sizeof header : left < sizeof r->chunk ? left : sizeof r->chunk;
        if (left < sizeof header || !range_read(b, r, position, r->chunk, r->chunk_n))
            return false;
    }
    memcpy(header, r->chunk + (position - r->chunk_at), sizeof header);
    r->position = position;
    r->size_bytes = WIRE_BATCH_PREFIX_BYTES + (uint64_t)be32_get(header + 8);
    be32_put(header + 8, WIRE_BATCH_HEADER_BYTES - WIRE_BATCH_PREFIX_BYTES); /* the header only */
    bool good = wire_batch_parse(slice_of(header, sizeof header), &r->batch, NULL) == 0;
    r->batch.bytes = r->batch.records = SLICE_NULL;
    return good && r->size_bytes >= sizeof header && r->size_bytes <= left;
}

enum queue_read queue_reader_seek(struct broker *b, struct queue_reader *r, int64_t offset)
{
    bool has_batch = r->size_bytes > 0 && offset >= r->batch.base_offset;
    if (offset >= r->limit)
        return QUEUE_READ_END;
    if (r->batches >= QUEUE_STEP_BATCHES || r->decoded_bytes >= QUEUE_STEP_BYTES) {
        led_queue_wake_in(b, r->queue, 1); /* other requests get their turn */
        return QUEUE_READ_LATER;
    }
    if (!has_batch || offset >= r->range.next_offset || queue_copies_cover(r->queue, offset)) {
        r->size_bytes = r->chunk_n = 0;
        enum queue_read found = range_find(b, r, offset);
        if (found != QUEUE_READ_FOUND)
            return found;
        if (!header_read(b, r, r->range.position))
            return read_failed(r->queue, offset, "the header of a batch cannot be read");
    }
    r->batches++;
    while (wire_batch_last_offset(&r->batch) < offset)
        if (!header_read(b, r, r->position + r->size_bytes))
            return read_failed(r->queue, offset, "the header of a batch cannot be read");
    return QUEUE_READ_FOUND;
}

int64_t queue_reader_last(const struct queue_reader *r, int64_t offset)
{
    return queue_copies_next(r->queue, offset + 1, wire_batch_last_offset(&r->batch)) - 1;
}

bool queue_reader_is_aborted(const struct queue_reader *r)
{
    const struct wire_batch *batch = &r->batch;
    return batch->attributes & WIRE_BATCH_TRANSACTIONAL &&
           (r->tiered ? tier_aborted_has(r->aborted, batch->producer_id, batch->base_offset)
                      : partition_is_aborted(r->queue->partition, batch->producer_id,
                                             batch->base_offset));
}

/* ---- records ---- */

static bool decode(struct broker *b, struct queue_decoded *d)
{
    struct wire_record_iter it;
    struct wire_record record;
    int code;
    if (!b->queues.codec)
        b->queues.codec = wire_codec_scratch_new();
    if (wire_batch_parse(bytes_slice(&d->stored), &d->batch, NULL))
        return false;
    wire_record_iter_open(&it, &d->batch, ADMIT_RECORDS_MAX_BYTES, b->queues.codec, &d->plain,
                          NULL);
    while ((code = wire_record_next(&it, &record, NULL)) == 1) {
        MEM_ROOM(d->record, d->records_n, d->records_cap, 16);
        d->record[d->records_n++] = record;
    }
    return code == 0;
}

static void decoded_unlist(struct queues *all, struct led_queue *q)
{
    if (q->decoded.kept_bytes)
        TAILQ_REMOVE(&all->decoded, q, decoded.link);
    all->decoded_bytes -= q->decoded.kept_bytes;
    q->decoded.kept_bytes = 0;
}

/* Makes the queue's batch the most recently used one, and frees others to make room for it. */
static const struct queue_decoded *decoded_use(struct broker *b, struct led_queue *q)
{
    struct queues *all = &b->queues;
    struct queue_decoded *d = &q->decoded;
    decoded_unlist(all, q);
    d->used_ms = b->now_ms;
    d->kept_bytes = d->stored.cap + d->plain.cap + d->records_cap * sizeof *d->record;
    all->decoded_bytes += d->kept_bytes;
    while (all->decoded_bytes > b->budgets.decoded_bytes && !TAILQ_EMPTY(&all->decoded))
        queue_decoded_free(b, TAILQ_FIRST(&all->decoded));
    TAILQ_INSERT_TAIL(&all->decoded, q, decoded.link);
    return d->is_valid ? d : NULL;
}

const struct queue_decoded *queue_reader_decode(struct broker *b, struct queue_reader *r)
{
    ASSERT(r->size_bytes > 0 && r->range.verified);
    struct queue_decoded *d = &r->queue->decoded;
    size_t n = (size_t)r->size_bytes;
    if (d->stored.n > 0 && d->segment == r->range.segment && d->position == r->position &&
        d->batch.crc == r->batch.crc && d->batch.base_offset == r->batch.base_offset)
        return decoded_use(b, r->queue);
    bytes_clear(&d->stored);
    bytes_clear(&d->plain);
    bytes_reserve(&d->stored, n);
    d->records_n = 0;
    if (r->position >= r->chunk_at && r->position + n <= r->chunk_at + r->chunk_n)
        memcpy(d->stored.p, r->chunk + (r->position - r->chunk_at), n);
    else if (!range_read(b, r, r->position, d->stored.p, n))
        return NULL;
    d->stored.n = n;
    d->segment = r->range.segment;
    d->position = r->position;
    d->is_valid = decode(b, d);
    r->decoded_bytes += n + d->plain.n;
    return decoded_use(b, r->queue);
}

bool queue_decoded_is_malformed(const struct queue_decoded *d)
{
    struct wire_batch batch;
    return d->stored.n > 0 && wire_batch_parse(bytes_slice(&d->stored), &batch, NULL) == 0 &&
           wire_batch_check(&batch, NULL) == 0;
}

size_t queue_decoded_place(const struct queue_decoded *d, int64_t offset)
{
    ASSERT(d->is_valid);
    size_t low = 0, high = d->records_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (wire_record_offset(&d->batch, &d->record[middle]) < offset)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

void queue_decoded_free(struct broker *b, struct led_queue *q)
{
    struct queue_decoded *d = &q->decoded;
    decoded_unlist(&b->queues, q);
    bytes_free(&d->stored);
    bytes_free(&d->plain);
    mem_free(d->record);
    *d = (struct queue_decoded){0};
}
