#include "broker/queues/redrive.h"
#include "broker/partitions/tier/read.h"
#include "broker/queue_calls.h"
#include "broker/queues/led_queue.h"

struct returning {
    struct wire_record letter;
    int64_t offset;
    bool exists;
};

void queue_redrive_cancel(struct broker *b, struct queue_redrive *r)
{
    queue_take_cancel(b, &r->take);
    queue_ack_cancel(b, &r->ack);
    peer_call_cancel(b, &r->call);
    broker_timer_stop(b, &r->timer);
}

static void finish(struct broker *b, struct queue_redrive *r, int16_t error, const char *why)
{
    r->error = error;
    r->why = why;
    r->done(b, r);
}

/* ---- which records there are ---- */

static bool origin_of(const struct wire_record *letter, int64_t *offset)
{
    struct slice text;
    *offset = 0;
    if (!wire_record_header_find(letter, DEAD_LETTER_OFFSET, &text) || text.n > 18)
        return false;
    *offset = slice_to_int(text, INT64_MAX);
    return *offset >= 0;
}

/* A queue writes ascending offsets of one page, uncompressed. */
static bool letters_read(struct queue_redrive *r)
{
    struct wire_batch *batch = &r->header;
    struct wire_record_iter it;
    if (wire_batch_parse(r->batch, batch, NULL) || wire_batch_check(batch, NULL) ||
        wire_batch_codec(batch) != WIRE_CODEC_NONE || batch->producer_id < 0 ||
        batch->records_count < 1 || batch->records_count > QUEUE_PAGE_OFFSETS)
        return false;
    r->record = arena_zalloc(r->arena, (size_t)batch->records_count, sizeof *r->record);
    wire_record_iter_init(&it, batch->records, batch, false);
    for (struct returning *one = r->record; one < r->record + batch->records_count; one++)
        if (wire_record_next(&it, &one->letter, NULL) != 1 ||
            !origin_of(&one->letter, &one->offset) ||
            one->offset - r->record->offset >= QUEUE_PAGE_OFFSETS ||
            (one > r->record && one->offset <= one[-1].offset))
            return false;
    return true;
}

struct search {
    struct admit_scratch *scratch;
    struct returning *next, *end;
    int64_t start; /* of the log, which may lie within a batch */
    int64_t reused_from;
};

/* Where offsets have been assigned again, the record may be another one than the letter's. */
static bool is_original(const struct search *s, const struct wire_record *record)
{
    const struct wire_record *letter = &s->next->letter;
    return s->next->offset < s->reused_from ||
           (slice_eq(record->key, letter->key) && slice_eq(record->value, letter->value));
}

static bool search_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct search *s = arg;
    struct admit_cursor c;
    bool open = admit_cursor_open(&c, s->scratch, 0, bytes);
    for (; s->next < s->end && s->next->offset <= base_offset + c.batch.last_offset_delta;
         s->next++)
        s->next->exists = open && s->next->offset >= base_offset && s->next->offset >= s->start &&
                          admit_cursor_at(&c, (int32_t)(s->next->offset - base_offset)) &&
                          is_original(s, &c.record);
    return s->next < s->end;
}

/* Continues where the last call has stopped. */
static enum tier_result records_find(struct broker *b, struct queue_redrive *r, struct partition *p)
{
    struct search s = {admit_scratch_new(), r->record + r->searched_n,
                       r->record + r->header.records_count, partition_start(p),
                       history_reused_from(view_history(p->topic->view, p->index))};
    int64_t from = s.next->offset;
    enum tier_result result = partition_scan(b, p, &from, search_batch, &s);
    admit_scratch_free(s.scratch);
    r->searched_n = (int32_t)(s.next - r->record);
    for (const struct returning *one = r->record; one < s.end && result == TIER_FOUND; one++)
        r->missing += !one->exists;
    return result;
}

/* ---- the steps, from the last to the first ---- */

static void missing_stored(struct broker *b, struct peer_call *call, int16_t error,
                           struct slice response)
{
    (void)response;
    finish(b, call->arg, error ? WIRE_E_NOT_ENOUGH_REPLICAS : 0, NULL);
}

static void missing_build(const struct queue_redrive *r, struct bytes *out)
{
    ASSERT(r->missing > 0);
    const struct wire_record_header why = {slice_str(ladder_header_name[LADDER_REFUSED]),
                                           SLICE_LIT(DEAD_LETTER_MISSING)};
    struct wire_batch_builder builder;
    struct slice earlier;
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    builder.producer_id = r->header.producer_id;
    builder.producer_epoch = r->header.producer_epoch;
    builder.base_sequence = r->header.base_sequence;
    for (const struct returning *one = r->record; one < r->record + r->header.records_count;
         one++) {
        bool adds =
            one->letter.headers_count < WIRE_RECORD_HEADERS_MAX &&
            !wire_record_header_find(&one->letter, ladder_header_name[LADDER_REFUSED], &earlier);
        if (!one->exists)
            wire_batch_builder_copy(&builder, &r->header, &one->letter, &why, adds);
    }
    int code = wire_batch_builder_finish(&builder, out, NULL);
    ASSERT(code == 0);
    wire_batch_builder_free(&builder);
}

static void revived(struct broker *b, struct queue_ack *ack)
{
    struct queue_redrive *r = ack->owner;
    struct bytes batch = {0};
    if (r->item.error || r->missing == 0) {
        finish(b, r, r->item.error, NULL);
        return;
    }
    const struct topic_row *of = topic_by_id_live(b, r->topic.bytes);
    const struct view_topic *dead = of ? queue_letters_topic(b, of->name, r->group) : NULL;
    if (!dead) {
        finish(b, r, WIRE_E_UNKNOWN_TOPIC_OR_PARTITION, NULL);
        return;
    }
    missing_build(r, &batch);
    r->call = (struct peer_call){.done = missing_stored, .arg = r};
    queue_letters_send(b, &r->call, dead, r->partition, -1, &batch);
    bytes_free(&batch);
}

/* Returns Kafka's error. */
static int16_t revive(struct broker *b, struct queue_redrive *r, struct led_queue *q)
{
    const struct returning *end = r->record + r->header.records_count;
    uint64_t id = random_mix((uint64_t)r->header.producer_id + (uint32_t)r->header.base_sequence);
    if (queue_last_redrive(q->core) == id)
        return 0;
    /* If the queue has not yet learned that a letter is stored, it would finish the record later.
     */
    for (const struct returning *one = r->record; one < end; one++)
        if (queue_is_given_up(q->core, one->offset))
            return WIRE_E_REQUEST_TIMED_OUT;
    if (queue_stats(q->core).unfinished >= QUEUE_UNFINISHED_MAX)
        return WIRE_E_POLICY_VIOLATION;
    (void)led_queue_policy(b, q);
    for (const struct returning *one = r->record; one < end; one++)
        if (one->exists)
            queue_revive(q->core, one->offset, q->ordered ? queue_key(one->letter.key) : 0);
    queue_set_redrive(q->core, id);
    return 0;
}

static void queue_is_open(struct broker *b, struct queue_take *take)
{
    struct queue_redrive *r = take->owner;
    int16_t error = r->part.error;
    const struct partition *p =
        error ? NULL : led_queue_partition(b, &r->topic, r->partition, &error);
    struct led_queue *q = p ? led_queue_find(p, r->group) : NULL;
    if (!q || !q->core) {
        if (!error)
            error = WIRE_E_NOT_LEADER_OR_FOLLOWER;
        finish(
            b, r, error,
            error == QUEUE_E_NO_STATE
                ? "the group no longer has a queue on this partition, because it was deleted or "
                  "is now a consumer group: start a worker of the queue, and run the command again"
                : NULL);
        return;
    }
    error = revive(b, r, q);
    if (error) {
        finish(b, r, error,
               error == WIRE_E_POLICY_VIOLATION ? "the group has too many unfinished records: run "
                                                  "the command again when it has processed some"
                                                : NULL);
        return;
    }
    r->ack = (struct queue_ack){.item = &r->item, .items_n = 1, .done = revived, .owner = r};
    r->item.ack = &r->ack;
    queue_ack_await(&r->item, q);
    queue_ack_start(b, &r->ack);
    led_queue_notify(b, q);
}

static void search_step(struct broker *b, struct broker_timer *timer)
{
    struct queue_redrive *r = OWNER_OF(timer, struct queue_redrive, timer);
    int16_t error;
    struct partition *p = led_queue_partition(b, &r->topic, r->partition, &error);
    enum tier_result result = p ? records_find(b, r, p) : TIER_FAILED;
    if (result == TIER_WAIT) {
        broker_timer_set(b, timer, TIER_ASK_AGAIN_MS);
    } else if (result != TIER_FOUND) {
        finish(b, r, p ? WIRE_E_KAFKA_STORAGE_ERROR : error, NULL);
    } else if (r->dry_run) {
        finish(b, r, 0, NULL);
    } else {
        r->part = (struct queue_take_part){.topic = r->topic, .partition = r->partition};
        r->take = (struct queue_take){.group = r->group,
                                      .part = &r->part,
                                      .arena = r->arena,
                                      .done = queue_is_open,
                                      .owner = r};
        queue_take_existing(b, &r->take);
    }
}

void queue_redrive(struct broker *b, struct queue_redrive *r)
{
    ASSERT(r->done && r->arena && !r->record);
    int16_t error;
    r->timer.fire = search_step;
    if (!led_queue_partition(b, &r->topic, r->partition, &error))
        finish(b, r, error, NULL);
    else if (!letters_read(r))
        finish(b, r, WIRE_E_INVALID_RECORD, "the batch is not one of a queue's dead letters");
    else
        search_step(b, &r->timer);
}
