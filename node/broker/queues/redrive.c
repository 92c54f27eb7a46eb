#include "broker/queues/redrive.h"
#include "broker/partitions/tier/read.h"
#include "broker/queue_calls.h"
#include "broker/queues/led_queue.h"

#include "admit/selection.h"
#include "catalogue/groups/view_groups.h"
#include "policy/delivery/dead_letter_reasons.h"
#include "policy/webhooks/webhook_group.h"

enum { RECORD_MIN_BYTES = 7 };
enum fate {
    FATE_MISSING,
    FATE_SUPERSEDED,
    FATE_FOREIGN,
    FATE_ALTERED,
    FATE_FILTERED,
    FATE_RETURNS
};

struct returning {
    struct wire_record letter;
    int64_t offset;
    enum fate fate; /* FATE_MISSING until its record is found */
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
    r->response.error_code = error;
    r->response.error_message = why ? slice_str(why) : SLICE_NULL;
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

/* A queue writes ascending offsets of one page. A client may have written anything else. */
static bool letters_read(struct queue_redrive *r)
{
    const struct wire_queue_redrive_request *req = r->request;
    struct wire_batch *batch = &r->header;
    struct wire_record_iter it;
    int64_t first = -1, last = -1;
    if (wire_batch_parse(req->records, batch, NULL) || wire_batch_check(batch, NULL) ||
        wire_batch_codec(batch) != WIRE_CODEC_NONE || batch->producer_id < 0 ||
        batch->records_count < 1 ||
        (size_t)batch->records_count > batch->records.n / RECORD_MIN_BYTES)
        return false;
    r->record = arena_zalloc(r->arena, (size_t)batch->records_count, sizeof *r->record);
    wire_record_iter_init(&it, batch->records, batch, false);
    for (struct returning *one = r->record; one < r->record + batch->records_count; one++) {
        if (wire_record_next(&it, &one->letter, NULL) != 1)
            return false;
        if (!origin_of(&one->letter, &one->offset) || one->offset <= last ||
            (first >= 0 && one->offset - first >= QUEUE_PAGE_OFFSETS)) {
            one->fate = FATE_FOREIGN;
            continue;
        }
        first = first < 0 ? one->offset : first;
        last = one->offset;
    }
    for (int32_t i = 0; i < req->superseded_n; i++) {
        if (req->superseded[i] < 0 || req->superseded[i] >= batch->records_count)
            return false;
        r->record[req->superseded[i]].fate = FATE_SUPERSEDED;
    }
    return true;
}

struct search {
    struct admit_scratch *scratch;
    struct returning *next, *end;
    int64_t start; /* of the log, which may lie within a batch */
    int64_t reused_from;
    struct admit_selection *selection;
};

/* Passes over the headers that describe a failure. */
static bool own_header_next(struct wire_header_iter *it, struct wire_record_header *h)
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

static bool is_copy(const struct wire_record *letter, const struct wire_record *record)
{
    struct wire_header_iter a, b;
    struct wire_record_header x, y;
    wire_header_iter_init(&a, letter);
    wire_header_iter_init(&b, record);
    while (own_header_next(&a, &x))
        if (!own_header_next(&b, &y) || !slice_eq(x.key, y.key) || !slice_eq(x.value, y.value))
            return false;
    return !own_header_next(&b, &y) && slice_eq(record->key, letter->key) &&
           slice_eq(record->value, letter->value);
}

/* The queue would deliver the record, not the letter. A client may have written a corrected letter,
 * or the offset may have been assigned again. */
static enum fate fate_of(const struct search *s, const struct wire_record *record)
{
    const struct wire_record *letter = &s->next->letter;
    if (is_copy(letter, record))
        return FATE_RETURNS;
    if (s->next->offset >= s->reused_from)
        return FATE_MISSING;
    /* The letter of a batch that could not be decoded only says where the record is. */
    return letter->key.p || letter->value.p ? FATE_ALTERED : FATE_RETURNS;
}

/* Moves on to a letter whose record must be looked for. Returns whether there is one. */
static bool search_continues(struct search *s)
{
    while (s->next < s->end && s->next->fate != FATE_MISSING)
        s->next++;
    return s->next < s->end;
}

static bool search_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    struct search *s = arg;
    struct admit_cursor c;
    bool open = admit_cursor_open(&c, s->scratch, 0, bytes);
    for (; search_continues(s) && s->next->offset <= base_offset + c.batch.last_offset_delta;
         s->next++) {
        if (open && s->next->offset >= base_offset && s->next->offset >= s->start &&
            admit_cursor_at(&c, (int32_t)(s->next->offset - base_offset)))
            s->next->fate = fate_of(s, &c.record);
        if (s->next->fate == FATE_RETURNS &&
            !admit_selection_has(s->selection, &c.batch, &c.record, s->next->offset))
            s->next->fate = FATE_FILTERED;
    }
    return s->next < s->end;
}

/* Continues where the last call has stopped. */
static enum tier_result records_find(struct broker *b, struct queue_redrive *r, struct partition *p)
{
    struct search s = {
        admit_scratch_new(),
        r->record + r->searched_n,
        r->record + r->header.records_count,
        partition_start(p),
        history_reused_from(view_history(p->topic->view, p->index)),
        admit_selection_new(b->view, r->request->group_id, p->topic->view, p->index)};
    enum tier_result result = TIER_FOUND;
    if (search_continues(&s)) {
        int64_t from = s.next->offset;
        result = partition_scan(b, p, &from, search_batch, &s);
    }
    admit_scratch_free(s.scratch);
    admit_selection_free(s.selection);
    r->searched_n = (int32_t)(s.next - r->record);
    for (const struct returning *one = r->record; one < s.end && result == TIER_FOUND; one++) {
        r->response.missing += one->fate != FATE_RETURNS;
        r->response.superseded += one->fate == FATE_SUPERSEDED;
        r->response.foreign += one->fate == FATE_FOREIGN;
        r->response.altered += one->fate == FATE_ALTERED;
        r->response.filtered += one->fate == FATE_FILTERED;
    }
    return result;
}

/* ---- the steps, from the last to the first ---- */

static void missing_stored(struct broker *b, struct peer_call *call, int16_t error,
                           struct slice response)
{
    (void)response;
    finish(b, call->arg, error ? WIRE_E_NOT_ENOUGH_REPLICAS : 0, NULL);
}

static void missing_add(struct wire_batch_builder *builder, const struct wire_batch *from,
                        const struct returning *one)
{
    static const char *const reasons[FATE_RETURNS] = {[FATE_MISSING] = DEAD_LETTER_MISSING,
                                                      [FATE_SUPERSEDED] = DEAD_LETTER_SUPERSEDED,
                                                      [FATE_FOREIGN] = DEAD_LETTER_FOREIGN,
                                                      [FATE_ALTERED] = DEAD_LETTER_ALTERED,
                                                      [FATE_FILTERED] = DEAD_LETTER_FILTERED};
    const struct wire_record_header why = {slice_str(ladder_header_name[LADDER_REFUSED]),
                                           slice_str(reasons[one->fate])};
    struct bytes kept = {0};
    struct wire_record copy = queue_letters_without_failure(&one->letter, NULL, 0, &kept);
    wire_batch_builder_copy(builder, from, &copy, &why,
                            copy.headers_count < WIRE_RECORD_HEADERS_MAX);
    bytes_free(&kept);
}

static void missing_build(const struct queue_redrive *r, struct bytes *out)
{
    ASSERT(r->response.missing > 0);
    struct wire_batch_builder builder;
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    builder.producer_id = r->header.producer_id;
    builder.producer_epoch = r->header.producer_epoch;
    builder.base_sequence = r->header.base_sequence;
    for (const struct returning *one = r->record; one < r->record + r->header.records_count; one++)
        if (one->fate != FATE_RETURNS)
            missing_add(&builder, &r->header, one);
    int code = wire_batch_builder_finish(&builder, out, NULL);
    ASSERT(code == 0);
    wire_batch_builder_free(&builder);
}

static void revived(struct broker *b, struct queue_ack *ack)
{
    struct queue_redrive *r = ack->owner;
    struct bytes batch = {0};
    if (r->item.error || r->response.missing == 0) {
        finish(b, r, r->item.error, NULL);
        return;
    }
    const struct topic_row *of = topic_by_id_live(b, r->topic.bytes);
    const struct view_topic *dead =
        of ? queue_letters_topic(b, of->name, r->request->group_id) : NULL;
    if (!dead) {
        finish(b, r, WIRE_E_UNKNOWN_TOPIC_OR_PARTITION, NULL);
        return;
    }
    missing_build(r, &batch);
    r->call = (struct peer_call){.done = missing_stored, .arg = r};
    queue_letters_send(b, &r->call, dead, r->request->partition, -1, &batch);
    bytes_free(&batch);
}

/* Returns Kafka's error. */
static int16_t revive(struct broker *b, struct queue_redrive *r, struct led_queue *q)
{
    const struct returning *end = r->record + r->header.records_count;
    uint64_t id = random_mix((uint64_t)r->header.producer_id + (uint32_t)r->header.base_sequence);
    uint64_t last = queue_last_redrive(q->core);
    r->response.last_batch = (int64_t)last;
    r->response.is_repeat = last == id;
    /* Only the last batch is remembered, so this one may have come back before it. */
    r->response.is_overtaken =
        last != id && r->request->is_conditional && r->request->last_batch != (int64_t)last;
    if (r->response.is_repeat || r->response.is_overtaken)
        return 0;
    /* If the queue has not yet learned that a letter is stored, it would finish the record later.
     */
    for (const struct returning *one = r->record; one < end; one++)
        if (one->fate == FATE_RETURNS && queue_is_given_up(q->core, one->offset))
            return WIRE_E_REQUEST_TIMED_OUT;
    if (queue_stats(q->core).unfinished >= QUEUE_UNFINISHED_MAX)
        return WIRE_E_POLICY_VIOLATION;
    (void)led_queue_policy(b, q);
    /* With its key, a record would precede those whose keys are not read yet. */
    bool sets_keys = q->ordered && (q->keys_read_until == INT64_MAX ||
                                    queue_next_without_key(q->core, 0) == INT64_MAX);
    if (!sets_keys)
        q->keys_read_until = 0;
    for (const struct returning *one = r->record; one < end; one++)
        if (one->fate == FATE_RETURNS)
            queue_revive(q->core, one->offset, sets_keys ? queue_key(one->letter.key) : 0);
    queue_set_redrive(q->core, id);
    r->response.last_batch = (int64_t)id;
    return 0;
}

/* The group of a webhook outlasts it. Other workers may use such a name while no webhook has it. */
static const char *why_nobody_delivers(const struct broker *b, const struct queue_redrive *r,
                                       const struct led_queue *q)
{
    struct slice group = r->request->group_id, name = webhook_name_of_group(group);
    if (name.n == 0 || view_group_webhook(b->view, group, r->request->topic))
        return NULL;
    if (view_document_by_name(b->view, DOCUMENT_WEBHOOK, name))
        return "the webhook now has another topic, so nothing would deliver these records: give it "
               "this topic again, and repeat the command";
    if (q && q->has_worker)
        return NULL;
    return "the webhook no longer exists, so nothing would deliver these records: create it again "
           "or start a worker of its group, and repeat the command";
}

static void queue_is_open(struct broker *b, struct queue_take *take)
{
    struct queue_redrive *r = take->owner;
    int16_t error = r->part.error;
    const struct partition *p =
        error ? NULL : led_queue_partition(b, &r->topic, r->request->partition, &error);
    struct led_queue *q = p ? led_queue_find(p, r->request->group_id) : NULL;
    const char *why = p || error == QUEUE_E_NO_STATE ? why_nobody_delivers(b, r, q) : NULL;
    if (why) {
        finish(b, r, WIRE_E_POLICY_VIOLATION, why);
        return;
    }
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
    if (!r->request->dry_run)
        error = revive(b, r, q);
    if (error || r->request->dry_run || r->response.is_overtaken) {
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
    struct partition *p = led_queue_partition(b, &r->topic, r->request->partition, &error);
    enum tier_result result = p ? records_find(b, r, p) : TIER_FAILED;
    if (result == TIER_WAIT) {
        broker_timer_set(b, timer, TIER_ASK_AGAIN_MS);
    } else if (result != TIER_FOUND) {
        finish(b, r, p ? WIRE_E_KAFKA_STORAGE_ERROR : error, NULL);
    } else {
        r->part = (struct queue_take_part){.topic = r->topic, .partition = r->request->partition};
        r->take = (struct queue_take){.group = r->request->group_id,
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
    if (!led_queue_partition(b, &r->topic, r->request->partition, &error))
        finish(b, r, error, NULL);
    else if (!letters_read(r))
        finish(b, r, WIRE_E_INVALID_RECORD, "the batch of dead letters is malformed");
    else
        search_step(b, &r->timer);
}
