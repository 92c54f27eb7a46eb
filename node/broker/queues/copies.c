#include "broker/queues/copies.h"
#include "broker/queues/led_queue.h"

#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasures.h"
#include "log/clean.h"
#include "policy/delivery/quarantine.h"
#include "queue/retry.h"
#include "wire/record_identity.h"

enum { AT_LEADER_EPOCH = 12 }; /* in a batch's header */

/* The copy of one unfinished record. */
struct queue_copy {
    int64_t batch_offset; /* in the retry topic */
    struct buf *batch;    /* owned; NULL: it was not in the last response */
    bool is_corrected;    /* so it takes the place of a record that the log still has */
};

struct queue_copies {
    struct topic_id topic;
    struct idmap by_origin; /* offset + 1 -> struct queue_copy, owned */
    uint64_t *loaded;       /* owned; the IDs of those that have a batch */
    size_t loaded_n, loaded_cap;
    int64_t erased_sequence; /* of the retry topic's partition, when they were loaded */

    int64_t scanned_end; /* by_origin knows the retry topic below this offset */
    bool is_scanned;     /* that was its end, after the last redrive */
    bool has_others;     /* it has records that are no copies, so nothing is deleted there */
    int64_t needed_end;  /* of the last batch that had a copy of an unfinished record */
    int64_t last_origin; /* the highest offset in by_origin */
    int64_t trimmed;     /* the unfinished records below this offset were found to have copies */
    int64_t wanted;      /* the ID of a copy that must be loaded; 0: none */

    struct led_queue *queue;
    struct peer_call call;
    enum copies_action action; /* of that call */
    int64_t asked_for;         /* `wanted` for that call; 0: it scans */
    int64_t again_ms;
};

/* ---- letters and their copies ---- */

bool queue_letter_origin(const struct wire_record *letter, int64_t *offset)
{
    struct slice text;
    *offset = 0;
    if (!wire_record_header_find(letter, DEAD_LETTER_OFFSET, &text) || text.n > 18)
        return false;
    *offset = slice_to_int(text, INT64_MAX);
    return *offset >= 0;
}

bool queue_letter_is_corrected(const struct wire_record *letter)
{
    struct slice by;
    return wire_record_header_find(letter, REDRIVE_CORRECTED_BY_HEADER, &by);
}

bool queue_letter_next_header(struct wire_header_iter *it, struct wire_record_header *h)
{
    while (wire_header_next(it, h)) {
        bool is_own = !slice_starts(h->key, SLICE_LIT(DEAD_LETTER_PREFIX));
        for (int i = 0; i < LADDER_HEADERS; i++)
            is_own &= !slice_eq_str(h->key, ladder_header_name[i]);
        if (is_own)
            return true;
    }
    return false;
}

/* ---- the retry topic ---- */

const struct view_topic *queue_copies_topic(const struct broker *b, struct slice topic,
                                            struct slice group, int32_t partition)
{
    char room[LADDER_NAME_SIZE];
    struct ladder_name l = {.topic = topic, .group = ladder_group_spell(group, room)};
    const struct view_topic *t = l.group.p ? view_ladder_topic(b->view, &l, 1) : NULL;
    return t && partition < t->partitions_n ? t : NULL;
}

void queue_copies_call(struct broker *b, struct peer_call *call, const struct view_topic *copies,
                       int32_t partition, enum copies_action action, int64_t offset)
{
    uint8_t request[COPIES_REQUEST_BYTES] = {(uint8_t)action};
    memcpy(request + 1, copies->id.bytes, sizeof copies->id.bytes);
    be32_put(request + 17, (uint32_t)partition);
    be32_put(request + 21, (uint32_t)copies->partition[partition].leader_epoch);
    be64_put(request + 25, (uint64_t)offset);
    peer_call(b, call,
              &(struct peer_request){.kind = PEER_CALL_COPIES,
                                     .node = copies->partition[partition].leader,
                                     .timeout_ms = COPIES_CALL_MS,
                                     .payload = slice_of(request, sizeof request)});
}

/* A redrive has its own producer IDs, and neither compresses nor uses transactions. */
static bool is_redriven(const struct wire_batch *batch)
{
    return batch->producer_id >= QUARANTINE_PRODUCER_ID &&
           wire_batch_codec(batch) == WIRE_CODEC_NONE &&
           !(batch->attributes & WIRE_BATCH_TRANSACTIONAL);
}

bool queue_copy_next(struct queue_copy_iter *it)
{
    for (;;) {
        while (it->is_in_batch && wire_record_next(&it->records, &it->record, NULL) == 1) {
            const struct record_identity identity = wire_record_identity(&it->batch, &it->record);
            if (!queue_letter_origin(&it->record, &it->origin))
                it->has_others = true;
            else if (!erasures_contain(it->erased, &identity))
                return true;
        }
        if (wire_batch_parse(it->batches, &it->batch, NULL) != 0)
            return false;
        it->batches = slice_of(slice_end(it->batch.bytes), it->batches.n - it->batch.bytes.n);
        it->is_in_batch = is_redriven(&it->batch);
        it->has_others |= !it->is_in_batch;
        if (it->is_in_batch)
            wire_record_iter_init(&it->records, it->batch.records, &it->batch, false);
    }
}

/* ---- copies in memory ---- */

static const struct view_topic *topic_of(const struct broker *b, const struct led_queue *q)
{
    return queue_copies_topic(b, q->name.topic, q->name.group, q->name.partition);
}

static int64_t erased_sequence_of(const struct view_topic *t, const struct led_queue *q)
{
    const struct partition_erasures *e = view_erased(t, q->name.partition);
    return e ? e->sequence : 0;
}

static bool is_unfinished(const struct led_queue *q, int64_t offset)
{
    struct queue_record r;
    return queue_record_from(q->core, offset, &r) && r.offset == offset;
}

/* The record as it was in the topic, but for its time. */
static struct buf *batch_of_copy(const struct led_queue *q, const struct queue_copy_iter *it)
{
    struct wire_record_header *header =
        mem_zalloc((size_t)it->record.headers_count + 1, sizeof *header);
    struct wire_header_iter headers;
    struct wire_batch_builder builder;
    struct bytes out = {0};
    size_t n = 0;
    wire_header_iter_init(&headers, &it->record);
    while (queue_letter_next_header(&headers, &header[n]))
        n++;
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    wire_batch_builder_add(&builder, it->batch.max_timestamp, it->record.key, it->record.value,
                           header, n);
    int code = wire_batch_builder_finish(&builder, &out, NULL);
    ASSERT(code == 0);
    be64_put(out.p, (uint64_t)it->origin); /* the CRC covers neither field */
    be32_put(out.p + AT_LEADER_EPOCH, (uint32_t)q->partition->leader_epoch);
    struct buf *batch = buf_from(out.p, out.n);
    wire_batch_builder_free(&builder);
    bytes_free(&out);
    mem_free(header);
    return batch;
}

static void copies_unload(struct queue_copies *c)
{
    for (size_t i = 0; i < c->loaded_n; i++) {
        struct queue_copy *copy = idmap_get(&c->by_origin, c->loaded[i]);
        buf_unref(copy->batch);
        copy->batch = NULL;
    }
    c->loaded_n = 0;
}

/* Replaces the loaded copies, so that a queue has those of at most one response in memory. */
static void copies_load(struct queue_copies *c, const struct view_topic *t, struct slice batches)
{
    const struct led_queue *q = c->queue;
    struct queue_copy_iter it = {.erased = view_erased(t, q->name.partition), .batches = batches};
    copies_unload(c);
    c->erased_sequence = erased_sequence_of(t, q);
    while (queue_copy_next(&it)) {
        if (!is_unfinished(q, it.origin))
            continue;
        uint64_t id = (uint64_t)it.origin + 1;
        struct queue_copy *copy = idmap_get(&c->by_origin, id);
        if (copy && copy->batch_offset > it.batch.base_offset) /* it was corrected again */
            continue;
        if (!copy) {
            copy = MEM_NEW(struct queue_copy);
            idmap_put(&c->by_origin, id, copy);
        }
        buf_unref(copy->batch);
        *copy = (struct queue_copy){it.batch.base_offset, batch_of_copy(q, &it),
                                    queue_letter_is_corrected(&it.record)};
        MEM_ROOM(c->loaded, c->loaded_n, c->loaded_cap, 16);
        c->loaded[c->loaded_n++] = id;
        c->last_origin = max_i64(c->last_origin, it.origin);
        c->needed_end = max_i64(c->needed_end, wire_batch_last_offset(&it.batch) + 1);
    }
    c->has_others |= it.has_others;
}

void queue_copies_free(struct led_queue *q)
{
    struct queue_copies *c = q->copies;
    struct queue_copy *copy;
    if (!c)
        return;
    copies_unload(c);
    for (size_t at = 0; (copy = idmap_next(&c->by_origin, &at));)
        mem_free(copy);
    idmap_free(&c->by_origin);
    mem_free(c->loaded);
    mem_free(c);
    q->copies = NULL;
}

void queue_copies_close(struct broker *b, struct led_queue *q)
{
    if (q->copies)
        peer_call_cancel(b, &q->copies->call);
    queue_copies_free(q);
}

/* ---- calls ---- */

static void copies_take_response(struct queue_copies *c, const struct view_topic *t,
                                 struct slice response)
{
    copies_load(
        c, t,
        slice_of(response.p + COPIES_RESPONSE_HEAD_BYTES, response.n - COPIES_RESPONSE_HEAD_BYTES));
    if (!c->asked_for) {
        c->scanned_end = (int64_t)be64_get(response.p);
        c->is_scanned = response.p[8];
        return;
    }
    /* The copy has been erased or cut since the scan. */
    struct queue_copy *copy = idmap_get(&c->by_origin, (uint64_t)c->asked_for);
    if (copy && !copy->batch)
        mem_free(idmap_remove(&c->by_origin, (uint64_t)c->asked_for));
}

static void copies_responded(struct broker *b, struct peer_call *call, int16_t error,
                             struct slice response)
{
    struct queue_copies *c = OWNER_OF(call, struct queue_copies, call);
    const struct view_topic *t = view_topic_by_id(b->view, &c->topic);
    led_queue_notify(b, c->queue);
    if (!error && c->action == COPIES_DELETE)
        c->needed_end = 0;
    else if (!error && t && view_is_rung(t) && response.n >= COPIES_RESPONSE_HEAD_BYTES)
        copies_take_response(c, t, response);
    else
        c->again_ms = b->now_ms + QUEUE_AGAIN_MS;
}

/* Returns NULL if the group has no retry topic. What was known of another one is forgotten. */
static struct queue_copies *copies_open(struct broker *b, struct led_queue *q)
{
    const struct view_topic *t = topic_of(b, q);
    if (q->copies && (!t || memcmp(&t->id, &q->copies->topic, sizeof t->id) != 0))
        queue_copies_close(b, q);
    if (t && !q->copies) {
        q->copies = MEM_NEW(struct queue_copies);
        *q->copies =
            (struct queue_copies){.topic = t->id, .queue = q, .call.done = copies_responded};
        led_queue_mark(b, q);
    }
    if (t && q->copies->erased_sequence != erased_sequence_of(t, q))
        copies_unload(q->copies);
    return q->copies;
}

static void copies_request(struct broker *b, struct queue_copies *c, enum copies_action action,
                           int64_t offset)
{
    c->action = action;
    c->asked_for = c->is_scanned ? c->wanted : 0;
    c->wanted = 0;
    queue_copies_call(b, &c->call, topic_of(b, c->queue), c->queue->name.partition, action, offset);
}

void queue_copies_step(struct broker *b, struct led_queue *q)
{
    struct queue_copies *c = q->copies ? copies_open(b, q) : NULL;
    if (!c || peer_call_is_pending(&c->call))
        return;
    if (b->now_ms < c->again_ms) {
        led_queue_wake_in(b, q, c->again_ms - b->now_ms);
        return;
    }
    const struct queue_copy *wanted =
        c->wanted ? idmap_get(&c->by_origin, (uint64_t)c->wanted) : NULL;
    if (!c->is_scanned) {
        copies_request(b, c, COPIES_READ, c->scanned_end);
        return;
    }
    if (wanted && !wanted->batch) {
        copies_request(b, c, COPIES_READ, wanted->batch_offset);
        return;
    }
    /* A copy goes only when no leader can find its record unfinished. Later copies stay, because
     * their redrive may not have reached the queue yet. */
    int64_t start = partition_start(q->partition);
    if (queue_stats(q->core).start < start ||
        queue_copies_next(q, start, c->last_origin) <= c->last_origin ||
        queue_saved(q->core) < queue_changes(q->core))
        return;
    if (c->needed_end > 0 && !c->has_others)
        copies_request(b, c, COPIES_DELETE, c->needed_end);
    else
        queue_copies_close(b, q);
}

void queue_copies_rescan(struct broker *b, struct led_queue *q)
{
    struct queue_copies *c = copies_open(b, q);
    if (!c)
        return;
    /* Copies that were scanned while their records were finished have not been noted. */
    peer_call_cancel(b, &c->call);
    c->scanned_end = c->needed_end;
    c->is_scanned = false;
    c->trimmed = 0;
}

/* ---- the queue's questions ---- */

bool queue_copies_fill_gaps(const struct partition *p)
{
    return p->topic->view->compaction.on || plog_cleaned_offset(p->log) > partition_start(p);
}

void queue_copies_opened(struct broker *b, struct led_queue *q)
{
    if (queue_stats(q->core).unfinished > 0)
        (void)copies_open(b, q);
}

int64_t queue_copies_next(const struct led_queue *q, int64_t first, int64_t last)
{
    const struct queue_copies *c = q->copies;
    struct queue_record r;
    if (!c)
        return last + 1;
    bool fills_gaps = queue_copies_fill_gaps(q->partition);

    /* Until the scan has ended, any unfinished record may have a copy. */
    for (; queue_record_from(q->core, first, &r) && r.offset <= last; first = r.offset + 1) {
        const struct queue_copy *copy = idmap_get(&c->by_origin, (uint64_t)r.offset + 1);
        if (!c->is_scanned || (copy && (fills_gaps || copy->is_corrected)))
            return r.offset;
    }
    return last + 1;
}

bool queue_copies_cover(const struct led_queue *q, int64_t offset)
{
    return q->copies && (offset < partition_start(q->partition) ||
                         queue_copies_next(q, offset, offset) == offset);
}

int64_t queue_copies_trim(struct broker *b, struct led_queue *q, int64_t start)
{
    struct queue_record r;
    if (!queue_record_from(q->core, 0, &r) || r.offset >= start)
        return 0;
    struct queue_copies *c = copies_open(b, q);
    if (!c)
        return queue_skip(q->core, 0, start - 1);

    /* Until the scan has ended, any of them may have a copy. */
    int64_t forgotten = 0;
    while (c->is_scanned && queue_record_from(q->core, c->trimmed, &r) && r.offset < start) {
        if (!idmap_get(&c->by_origin, (uint64_t)r.offset + 1))
            forgotten += queue_skip(q->core, r.offset, r.offset);
        c->trimmed = r.offset + 1;
    }
    return forgotten;
}

struct buf *queue_copies_read(struct broker *b, struct led_queue *q, int64_t offset)
{
    struct queue_copies *c = copies_open(b, q);
    const struct queue_copy *copy = c ? idmap_get(&c->by_origin, (uint64_t)offset + 1) : NULL;
    if (copy && copy->batch && c->is_scanned) /* or a later copy may follow */
        return copy->batch;
    if (copy) {
        c->wanted = offset + 1;
    } else if (c) {
        /* It was held when the others without a copy were forgotten, or has lost its copy. */
        c->trimmed = min_i64(c->trimmed, offset);
    }
    bool is_waiting = c && (peer_call_is_pending(&c->call) || b->now_ms < c->again_ms);
    if (!is_waiting)
        led_queue_wake_in(b, q, 1);
    return NULL;
}
