/* Copies the records that a queue has given up to the group's dead-letter topic, one batch at a
 * time. The batch's sequence number is saved with them first, so the topic
 * recognizes the batch if this leader or the next one sends it again. */
#include "broker/catalogue_wait.h"
#include "broker/partitions/team_storage.h"
#include "broker/partitions/visible.h"
#include "broker/queue_calls.h"
#include "broker/queues/led_queue.h"

#include "base/codec.h"
#include "base/log.h"
#include "base/minmax.h"
#include "catalogue/access/team_quotas.h"
#include "policy/delivery/quarantine.h"

#include <inttypes.h>
#include <stdio.h>

enum { SEQUENCE_MAX = 1 << 30, CREATE_AGAIN_MS = 5000, ROOM_AGAIN_MS = 500, NUMBER_SIZE = 24 };

/* ---- reasons ---- */

void queue_letters_note(struct led_queue *q, const struct queue_ack_item *item)
{
    struct queue_letter_writer *writer = &q->writer;
    struct slice text = item->reason, by = item->ack->principal;
    if (writer->reasons_n == QUEUE_REASONS_MAX)
        return;
    if (text.n > QUEUE_REASON_MAX_BYTES) {
        text.n = QUEUE_REASON_MAX_BYTES;
        while (text.n > 0 && (text.p[text.n] & 0xc0) == 0x80) /* not within a character */
            text.n--;
    }
    MEM_ROOM(writer->reason, writer->reasons_n, writer->reasons_cap, 8);
    writer->reason[writer->reasons_n++] =
        (struct queue_reason){item->outcome.first, item->outcome.last,
                              text.n ? mem_strndup((const char *)text.p, text.n) : NULL,
                              by.n ? mem_strndup((const char *)by.p, by.n) : NULL};
}

/* Keeps only those of records that the queue, if there is one, has still given up. */
static void reasons_drop(struct queue_letter_writer *writer, const struct queue *core)
{
    size_t n = 0;
    for (size_t i = 0; i < writer->reasons_n; i++) {
        struct queue_reason reason = writer->reason[i];
        if (core &&
            (queue_is_given_up(core, reason.first) || queue_is_given_up(core, reason.last))) {
            writer->reason[n++] = reason;
            continue;
        }
        mem_free(reason.text);
        mem_free(reason.principal);
    }
    writer->reasons_n = n;
}

static struct queue_reason reason_of(const struct queue_letter_writer *writer, int64_t offset)
{
    for (size_t i = writer->reasons_n; i-- > 0;)
        if (writer->reason[i].first <= offset && offset <= writer->reason[i].last)
            return writer->reason[i];
    return (struct queue_reason){0};
}

void queue_letters_free(struct led_queue *q)
{
    reasons_drop(&q->writer, NULL);
    mem_free(q->writer.reason);
    wire_batch_builder_free(&q->writer.builder);
    bytes_free(&q->writer.batch);
}

/* ---- building a batch ---- */

static const char *cause_text(enum queue_cause cause)
{
    if (cause == QUEUE_REJECTED)
        return "the consumer rejected the record";
    return cause == QUEUE_EXPIRED
               ? "the lock expired or the consumer disconnected on the last attempt"
               : "the consumer released the record on its last attempt";
}

/* Which of the two it was is not stored, so the topic's settings must tell. */
static const char *eviction_text(const struct led_queue *q, int64_t offset,
                                 char text[QUEUE_REASON_MAX_BYTES])
{
    const struct view_topic *t = q->partition->topic->view;
    const char *release = queue_releases_find(&q->releases, offset), *remover = "retention";
    if (t->compaction.on)
        remover = t->cleanup == CLEANUP_COMPACT ? "compaction" : "retention or compaction";
    (void)snprintf(text, QUEUE_REASON_MAX_BYTES,
                   "%s was about to remove the record before the group had finished it%s%s",
                   remover, *release ? "; it was last released with the reason: " : "", release);
    return text;
}

struct wire_record queue_letters_without_failure(const struct wire_record *record,
                                                 const struct wire_record_header *own, size_t own_n,
                                                 struct bytes *kept)
{
    struct wire_record out = *record;
    struct wire_header_iter it;
    struct wire_record_header h;
    wire_header_iter_init(&it, record);
    for (const uint8_t *from = it.p; wire_header_next(&it, &h); from = it.p) {
        bool is_replaced = slice_eq_str(h.key, ladder_header_name[LADDER_REFUSED]);
        for (size_t i = 0; i < own_n; i++)
            is_replaced |= slice_eq(h.key, own[i].key);
        if (is_replaced)
            out.headers_count--;
        else
            bytes_add(kept, from, (size_t)(it.p - from));
    }
    out.headers = bytes_slice(kept);
    return out;
}

/* Without a record, the letter has only the headers that say where the record is. */
static void letter_add(struct led_queue *q, const struct queue_letter *letter,
                       const struct queue_decoded *d, const struct wire_record *record)
{
    struct queue_reason reason = reason_of(&q->writer, letter->offset);
    struct slice why = slice_str(reason.text ? reason.text : cause_text(letter->cause));
    char eviction[QUEUE_REASON_MAX_BYTES];
    if (letter->cause == QUEUE_UNTRIED) {
        why = slice_str(eviction_text(q, letter->offset, eviction));
        reason.principal = NULL;
    }
    if (!record)
        why = SLICE_LIT("the record's batch cannot be decoded, so the record was not copied");
    char partition[NUMBER_SIZE], offset[NUMBER_SIZE], attempts[NUMBER_SIZE];
    char origin[LADDER_ORIGIN_MAX_BYTES];
    (void)snprintf(partition, sizeof partition, "%d", q->name.partition);
    (void)snprintf(offset, sizeof offset, "%" PRId64, letter->offset);
    (void)snprintf(attempts, sizeof attempts, "%d", letter->deliveries);
    (void)snprintf(origin, sizeof origin, "%.*s/%s/%s", SLICE_FMT(q->name.topic), partition,
                   offset);
    const struct wire_record_header header[] = {
        {SLICE_LIT(DEAD_LETTER_PREFIX "topic"), q->name.topic},
        {SLICE_LIT(DEAD_LETTER_PREFIX "partition"), slice_str(partition)},
        {SLICE_LIT(DEAD_LETTER_OFFSET), slice_str(offset)},
        {SLICE_LIT(DEAD_LETTER_PREFIX "group"), q->name.group},
        {SLICE_LIT(DEAD_LETTER_PREFIX "delivery.count"), slice_str(attempts)},
        {SLICE_LIT(DEAD_LETTER_PREFIX "message"), why},
        {slice_str(ladder_header_name[LADDER_REASON]), why},
        {slice_str(ladder_header_name[LADDER_ORIGIN]), slice_str(origin)},
        {slice_str(ladder_header_name[LADDER_ATTEMPTS]), slice_str(attempts)},
        {slice_str(ladder_header_name[LADDER_BY]),
         slice_str(reason.principal ? reason.principal : "node")},
    };
    size_t n = sizeof header / sizeof *header;
    if (!record) {
        wire_batch_builder_add(&q->writer.builder, 0, SLICE_NULL, SLICE_NULL, header, n);
        return;
    }
    struct bytes kept = {0};
    struct wire_record copy = queue_letters_without_failure(record, header, n, &kept);
    /* With too many headers nobody could read the letter. Its own are worth more. */
    n = (size_t)copy.headers_count + n <= WIRE_RECORD_HEADERS_MAX ? n : 0;
    wire_batch_builder_copy(&q->writer.builder, &d->batch, &copy, header, n);
    bytes_free(&kept);
}

/* A record that the log no longer has is forgotten. */
static enum queue_read letter_read(struct broker *b, struct queue_reader *r,
                                   const struct queue_letter *letter, bool may_stop)
{
    struct led_queue *q = r->queue;
    enum queue_read found = queue_reader_seek(b, r, letter->offset);
    if (found != QUEUE_READ_FOUND)
        return found;
    if (r->batch.records_count == 0) {
        led_queue_skip_empty_batch(
            b, q, letter->offset,
            min_i64(queue_reader_last(r, letter->offset), queue_front(q->core) - 1));
        return QUEUE_READ_FOUND;
    }
    const struct queue_decoded *d = queue_reader_decode(b, r);
    size_t most = (size_t)min_i64(QUEUE_LETTER_BYTES, (int64_t)store_room_max(b->store) / 4);
    if (!d && !queue_decoded_is_malformed(&q->decoded))
        return QUEUE_READ_FAILED;
    if (!d && may_stop && q->writer.builder.records.n >= most)
        return QUEUE_READ_END;
    if (!d) {
        letter_add(q, letter, NULL, NULL);
        return QUEUE_READ_FOUND;
    }
    size_t at = queue_decoded_place(d, letter->offset);
    if (at == d->records_n || wire_record_offset(&d->batch, &d->record[at]) != letter->offset ||
        led_queue_is_erased(q, &d->batch, &d->record[at]))
        (void)queue_skip(q->core, letter->offset, letter->offset);
    else if (may_stop && q->writer.builder.records.n + d->record[at].bytes.n > most)
        return QUEUE_READ_END;
    else
        letter_add(q, letter, d, &d->record[at]);
    return QUEUE_READ_FOUND;
}

static void builder_clear(struct queue_letter_writer *writer)
{
    wire_batch_builder_free(&writer->builder);
    wire_batch_builder_init(&writer->builder, WIRE_CODEC_NONE);
}

static void batch_finish(struct broker *b, struct led_queue *q, int32_t sequence)
{
    ASSERT(q->writer.builder.records_count > 0 && q->writer.batch.n == 0);
    struct queue_letter_writer *writer = &q->writer;
    uint64_t id = hash_bytes(q->name.group, be64_get(q->partition->topic->id.bytes));
    if (!sequence) {
        /* The start is random, because the topic outlives a deleted or restored queue. */
        sequence =
            writer->sequence ? writer->sequence : (int32_t)(broker_random(b) % SEQUENCE_MAX) + 1;
        writer->sequence = (sequence - 1 + writer->builder.records_count) % SEQUENCE_MAX + 1;
        queue_letters_set_sequence(q->core, writer->first, writer->last, sequence);
    }
    writer->change = queue_changes(q->core);
    writer->builder.producer_id =
        (int64_t)(random_mix(id + (uint64_t)q->name.partition) >> 2) | QUARANTINE_PRODUCER_ID;
    writer->builder.producer_epoch = 0;
    writer->builder.base_sequence = sequence;
    int code = wire_batch_builder_finish(&writer->builder, &writer->batch, NULL);
    ASSERT(code == 0);
    builder_clear(writer);
}

static void write_failed(const struct broker *b, struct led_queue *q, int64_t again_in_ms)
{
    q->writer.again_ms = b->now_ms + again_in_ms;
    q->writer.failing_ms = q->writer.failing_ms ? q->writer.failing_ms : b->now_ms;
}

/* A new batch ends where reading stops. One that has a sequence number must be built whole again,
 * which may take several steps. */
static void batch_build(struct broker *b, struct led_queue *q)
{
    struct queue_letter_writer *writer = &q->writer;
    struct queue_letters letters;
    struct queue_reader reader;
    enum queue_read found = QUEUE_READ_FOUND;
    bool has_letters = queue_letters(q->core, &letters);
    if (!letters.sequence && writer->builder.records_count > 0)
        builder_clear(writer); /* the records of the batch that was begun have left the log */
    if (!has_letters) {
        reasons_drop(writer, NULL);
        writer->failing_ms = 0;
        writer->is_urgent = false;
        return;
    }
    queue_reader_init(&reader, q, visible_offset(b, AUDIENCE_TOOL, q->partition, false));
    for (size_t i = 0; i < letters.n && found == QUEUE_READ_FOUND; i++) {
        int64_t offset = letters.letter[i].offset;
        bool is_first = writer->builder.records_count == 0;
        if (!is_first && offset <= writer->last)
            continue;
        found = letter_read(b, &reader, &letters.letter[i], !is_first && !letters.sequence);
        writer->first = is_first ? offset : writer->first;
        writer->last = found == QUEUE_READ_FOUND ? offset : writer->last;
    }
    if (writer->builder.records_count > 0 && (found == QUEUE_READ_FOUND || !letters.sequence))
        batch_finish(b, q, letters.sequence);
    else if (found == QUEUE_READ_FAILED)
        write_failed(b, q, CREATE_AGAIN_MS);
    else if (found == QUEUE_READ_FOUND)
        led_queue_wake_in(b, q, 1); /* all were forgotten, and others may follow */
}

/* ---- sending it ---- */

static void topic_asked(struct broker *b, struct request_row *row, uint32_t part,
                        const struct result *r)
{
    (void)row;
    (void)part;
    if (r->code) {
        log_event(LOG_WARN, "queues", "a dead-letter topic cannot be created",
                  LOG_T("why", r->message));
        return;
    }
    for (struct led_queue *q = LIST_FIRST(&b->queues.led); q; q = LIST_NEXT(q, link)) {
        q->writer.again_ms = 0;
        led_queue_mark(b, q);
    }
}

const struct view_topic *queue_letters_topic(const struct broker *b, struct slice topic,
                                             struct slice group)
{
    const struct view_topic *t = view_dead_letters(b->view, topic, group);
    return t && t->partitions_n > 0 ? t : NULL;
}

/* Asks for the topic if it does not exist. */
static const struct view_topic *dead_topic(struct broker *b, struct led_queue *q)
{
    char room[LADDER_NAME_SIZE];
    struct slice name = ladder_dead_name(q->name.topic, q->name.group, room);
    const struct view_topic *t = queue_letters_topic(b, q->name.topic, q->name.group);
    if (t)
        return t;
    bool asks = name.p != NULL;
    if (asks)
        (void)catalogue_ask(b, dead_letters_request(name, q->client->name), NULL, 0, topic_asked);
    write_failed(b, q, asks && !q->writer.failing_ms ? QUEUE_AGAIN_MS * 5 : CREATE_AGAIN_MS);
    return NULL;
}

static void write_done(struct broker *b, struct peer_call *call, int16_t error,
                       struct slice response)
{
    struct led_queue *q = OWNER_OF(call, struct led_queue, writer.call);
    struct queue_letter_writer *writer = &q->writer;
    (void)response;
    led_queue_notify(b, q);
    if (error) {
        write_failed(b, q, QUEUE_AGAIN_MS);
        return;
    }
    queue_letters_stored(q->core, writer->first, writer->last);
    reasons_drop(writer, q->core);
    writer->failing_ms = 0;
    bytes_free(&writer->batch);
}

void queue_letters_send(struct broker *b, struct peer_call *call, const struct view_topic *dead,
                        int32_t partition, int32_t epoch, struct bytes *batch)
{
    ASSERT(partition >= 0 && dead->partitions_n > 0 && batch->n > 0);
    int32_t index = partition % dead->partitions_n;
    struct bytes payload = {0};
    wire_batch_set_log_append_time(batch->p, batch->n, b->time_ms);
    struct wire_peer_quarantine message = {.topic = dead->name,
                                           .partition = index,
                                           .leader_epoch = dead->partition[index].leader_epoch,
                                           .acks = -1,
                                           .from_partition = partition,
                                           .from_epoch = -1,
                                           .queue_epoch = epoch,
                                           .transaction = -1,
                                           .records = bytes_slice(batch)};
    int code = wire_encode_data(WIRE_DATA_peer_quarantine, 0, &message, &payload);
    ASSERT(code == 0);
    peer_call(b, call,
              &(struct peer_request){.kind = PEER_CALL_QUARANTINE,
                                     .node = dead->partition[index].leader,
                                     .timeout_ms = BROKER_QUARANTINE_WAIT_MS,
                                     .payload = bytes_slice(&payload)});
    bytes_free(&payload);
}

/* A queue that has found no room waits for it, even if its letters were urgent and are written. */
static void await_room(struct broker *b, struct led_queue *q)
{
    if (!q->writer.lacks_room)
        return;
    const struct view_topic *t = queue_letters_topic(b, q->name.topic, q->name.group);
    q->writer.lacks_room = t && !team_storage_can_keep(topic_by_id(b, t->id.bytes));
    if (q->writer.lacks_room)
        led_queue_wake_in(b, q, ROOM_AGAIN_MS);
    else
        q->notified = true;
}

void queue_letters_step(struct broker *b, struct led_queue *q)
{
    ASSERT(q->core);
    struct queue_letter_writer *writer = &q->writer;
    if (peer_call_is_pending(&writer->call) || b->now_ms < writer->again_ms)
        return;
    writer->again_ms = 0;
    await_room(b, q);
    if (writer->is_outdated) { /* it is built again with the same sequence number */
        writer->is_outdated = false;
        builder_clear(writer);
        bytes_free(&writer->batch);
    }
    if (writer->batch.n == 0)
        batch_build(b, q);
    if (writer->batch.n == 0 || queue_saved(q->core) < writer->change)
        return;
    const struct view_topic *t = dead_topic(b, q);
    if (!t)
        return;

    /* Without room the records stay unfinished, and the queue waits so that no more fail. The
     * topic must not grow meanwhile, so urgent letters exceed the room by what was begun. */
    const struct topic_row *dead = topic_by_id(b, t->id.bytes);
    writer->lacks_room = !team_storage_can_keep(dead);
    if (writer->lacks_room && !writer->is_urgent) {
        write_failed(b, q, ROOM_AGAIN_MS);
        return;
    }
    team_storage_add_kept(b, dead, writer->batch.n);
    writer->call.done = write_done;
    queue_letters_send(b, &writer->call, t, q->name.partition, q->partition->leader_epoch,
                       &writer->batch);
}
