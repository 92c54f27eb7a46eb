/* Lends the records of one partition to a take, batch by batch, and lists what is to be sent. */
#include "broker/lease.h"
#include "broker/partitions/retry_delay.h"
#include "broker/partitions/stable.h"
#include "broker/partitions/visible.h"
#include "broker/queues/led_queue.h"

#include "base/codec.h"
#include "base/minmax.h"

enum {
    CUT_FROM_BYTES = 8192, /* a smaller batch is always sent whole */
    AT_LENGTH = 8,         /* fields of a batch's header */
    AT_RECORDS_COUNT = 57,
};

struct lending {
    struct queue_take_part *part;
    struct led_queue *queue;
    struct queue_reader reader;
    struct queue_request request;
    uint32_t loans_cap, pieces_cap;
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

static void loan_add(void *arg, struct queue_loan loan)
{
    struct lending *l = arg;
    struct queue_take_part *part = l->part;
    struct queue_loan *last = part->loans_n ? &part->loan[part->loans_n - 1] : NULL;
    if (last && last->last + 1 == loan.first && last->deliveries == loan.deliveries) {
        last->last = loan.last;
        return;
    }
    part->loan = list_room(part->take->arena, part->loan, (uint32_t)part->loans_n, &l->loans_cap,
                           sizeof loan);
    part->loan[part->loans_n++] = loan;
}

/* ---- what is sent ---- */

static struct send_part *piece_add(struct lending *l, uint64_t size_bytes)
{
    struct queue_take_part *part = l->part;
    part->piece = list_room(part->take->arena, part->piece, part->pieces_n, &l->pieces_cap,
                            sizeof *part->piece);
    part->size_bytes += size_bytes;
    part->piece[part->pieces_n] = (struct send_part){0};
    return &part->piece[part->pieces_n++];
}

static void send_whole(struct lending *l)
{
    const struct queue_reader *r = &l->reader;
    struct queue_take_part *part = l->part;
    struct send_part *piece = part->pieces_n ? &part->piece[part->pieces_n - 1] : NULL;
    if (piece && !piece->buf && piece->range.segment == r->range.segment &&
        piece->range.position + piece->range.size_bytes == r->position) {
        piece->range.size_bytes += r->size_bytes;
        part->size_bytes += r->size_bytes;
    } else {
        piece = piece_add(l, r->size_bytes);
        piece->range = r->range;
        piece->range.position = r->position;
        piece->range.size_bytes = piece->range.first_batch_bytes = r->size_bytes;
        piece->range.first_offset = r->batch.base_offset;
    }
    piece->range.next_offset = wire_batch_last_offset(&r->batch) + 1;
}

/* Sends only the records that are lent, in a batch such as compaction leaves. Otherwise a holder
 * that takes one record at a time would receive a large batch once for each of its records. */
static bool send_cut(struct broker *b, struct lending *l)
{
    const struct queue_decoded *d = queue_reader_decode(b, &l->reader);
    const struct queue_take_part *part = l->part;
    struct bytes cut = {0};
    uint32_t records_n = 0;
    int32_t from = part->loans_n;
    if (!d)
        return false;
    while (from > 0 && part->loan[from - 1].last >= d->batch.base_offset)
        from--;
    bytes_add(&cut, d->stored.p, WIRE_BATCH_HEADER_BYTES);
    for (const struct queue_loan *loan = &part->loan[from]; from < part->loans_n; from++, loan++) {
        size_t end = queue_decoded_place(d, loan->last + 1);
        for (size_t i = queue_decoded_place(d, loan->first); i < end; i++, records_n++)
            bytes_add_slice(&cut, d->record[i].bytes);
    }
    bool smaller = cut.n < d->stored.n;
    if (smaller) {
        be32_put(cut.p + AT_LENGTH, (uint32_t)(cut.n - WIRE_BATCH_PREFIX_BYTES));
        be32_put(cut.p + AT_RECORDS_COUNT, records_n);
        wire_batch_clear_attributes(cut.p, WIRE_BATCH_CODEC_MASK);
        wire_batch_set_crc(cut.p, cut.n);
        struct send_part *piece = piece_add(l, cut.n);
        piece->buf = buf_from(cut.p, cut.n);
        piece->bytes = buf_bytes(piece->buf);
    }
    bytes_free(&cut);
    return smaller;
}

/* ---- what a batch has ---- */

static bool has_nothing(const struct lending *l, const struct wire_batch *batch)
{
    return batch->records_count == 0 || batch->attributes & WIRE_BATCH_CONTROL ||
           (l->part->take->settings.committed && batch->attributes & WIRE_BATCH_TRANSACTIONAL &&
            partition_is_aborted(l->queue->partition, batch->producer_id, batch->base_offset));
}

/* Tells the queue of each record and of each gap, from `offset` on. */
static void admit_records(struct led_queue *q, const struct queue_decoded *d, int64_t offset)
{
    int64_t front = queue_front(q->core);
    for (size_t i = queue_decoded_place(d, offset); i < d->records_n; i++) {
        int64_t at = wire_record_offset(&d->batch, &d->record[i]);
        (void)queue_pass(q->core, offset, at - 1);
        if (at >= front)
            queue_admit(q->core, at, at, q->ordered ? queue_key(d->record[i].key) : 0);
        offset = at + 1;
    }
    (void)queue_pass(q->core, offset, wire_batch_last_offset(&d->batch));
}

static void admit_batch(struct broker *b, struct lending *l, int64_t offset)
{
    struct led_queue *q = l->queue;
    const struct wire_batch *batch = &l->reader.batch;
    int64_t last = wire_batch_last_offset(batch), front = queue_front(q->core);
    if (has_nothing(l, batch)) {
        (void)queue_pass(q->core, offset, last);
        return;
    }
    bool has_gaps = batch->records_count != wire_batch_offsets(batch);
    const struct queue_decoded *d =
        has_gaps || (q->ordered && front <= last) ? queue_reader_decode(b, &l->reader) : NULL;
    if (d)
        admit_records(q, d, offset);
    else if (front <= last) /* also one that cannot be decoded: its holder will reject it */
        queue_admit(q->core, front, last, 0);
}

/* ---- lending ---- */

/* Takes that wait together divide what there is. */
static int64_t fair_share(const struct lending *l, const struct queue_stats *stats, int64_t wanted)
{
    int64_t there = stats->ready + l->reader.limit - min_i64(stats->front, l->reader.limit);
    int64_t takes = 0;
    for (const struct queue_take_part *p = l->queue->takes_first; p && takes < there; p = p->next)
        takes += p->take->max_records > 0;
    return takes > 1 ? min_i64(wanted, (there + takes - 1) / takes) : wanted;
}

/* Returns false if no further batch may follow. */
static bool lend_batch(struct broker *b, struct lending *l, struct queue_room *room, int64_t most)
{
    const struct wire_batch *batch = &l->reader.batch;
    struct queue_take_part *part = l->part;
    uint64_t before_bytes = part->size_bytes;
    if (room->lent > 0 && (int64_t)l->reader.size_bytes > room->bytes)
        return false;
    l->request.room = most;
    l->request.lent = room->lent;
    queue_lend(l->queue->core, &l->queue->policy, &l->request, batch->base_offset,
               wire_batch_last_offset(batch));
    int64_t n = l->request.lent - room->lent;
    bool few = 2 * n <= batch->records_count && l->reader.size_bytes >= CUT_FROM_BYTES;
    if (n > 0 && !(few && send_cut(b, l)))
        send_whole(l);
    part->records_n += (int32_t)n;
    room->lent += n;
    room->records -= n;
    room->bytes -= (int64_t)(part->size_bytes - before_bytes);
    if (l->request.room == 0 && n < most)
        room->records = 0; /* a record goes alone */
    return l->request.room > 0 && part->pieces_n < QUEUE_PIECES_MAX;
}

void led_queue_lend(struct broker *b, struct queue_take_part *part, struct queue_room *room)
{
    const struct queue_take *take = part->take;
    struct led_queue *q = part->queue;
    struct lending l;
    queue_tick(q->core, led_queue_policy(b, q), b->now_ms);
    led_queue_trim(b, q);
    l.part = part;
    l.queue = q;
    l.loans_cap = l.pieces_cap = 0;
    l.request = (struct queue_request){
        .holder = led_queue_holder(b, take->holder),
        .until_ms =
            b->now_ms + (take->settings.lock_ms > 0 ? take->settings.lock_ms : QUEUE_LOCK_MS),
        .loan = loan_add,
        .arg = &l};
    queue_reader_init(&l.reader, q,
                      visible_offset(b, false, q->partition, take->settings.committed));
    int64_t due_in_ms = ladder_due_in_ms(b, q->partition);
    if (due_in_ms != INT64_MAX)
        led_queue_wake_in(b, q, due_in_ms > 0 ? due_in_ms : 1);
    if (queue_next(q->core) >= l.reader.limit)
        return;
    /* Another node may lead by now, and its holders may have accepted these records. */
    q->doubted = !lease_confirmed(b) && b->now_ms - q->checked_ms > QUEUE_TRUST_MS;
    if (q->doubted)
        return;
    struct queue_stats stats = queue_stats(q->core);
    int64_t wanted = fair_share(&l, &stats, room->records);
    int64_t locks = (q->settings.held_max > 0 ? q->settings.held_max : QUEUE_HELD) - stats.held;
    room->could_lend |= take->max_records == 0 && locks > 0;
    while (part->records_n < min_i64(wanted, locks)) {
        int64_t offset = queue_next(q->core);
        enum queue_read found = queue_reader_seek(b, &l.reader, offset);
        if (found == QUEUE_READ_FAILED && part->records_n == 0)
            part->error = WIRE_E_KAFKA_STORAGE_ERROR;
        if (found != QUEUE_READ_FOUND)
            break;
        admit_batch(b, &l, offset);
        /* As in Kafka, only a new batch is lent beyond the limit of a take. */
        bool whole = !take->strict && offset >= stats.front;
        if (!lend_batch(b, &l, room, (whole ? locks : min_i64(wanted, locks)) - part->records_n))
            break;
    }
}
