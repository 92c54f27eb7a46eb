#include "broker/queues/redrive.h"
#include "broker/catalogue_wait.h"
#include "broker/partitions/redrive/conditions.h"
#include "broker/partitions/tier/read.h"
#include "broker/queue_calls.h"
#include "broker/queues/led_queue.h"

#include "admit/selection.h"
#include "base/log.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasures.h"
#include "catalogue/groups/view_groups.h"
#include "catalogue/redrive/resolved.h"
#include "policy/delivery/dead_letter_reasons.h"
#include "policy/webhooks/webhook_group.h"

enum { RECORD_MIN_BYTES = 7 };
enum fate {
    FATE_MISSING,
    FATE_SUPERSEDED,
    FATE_FOREIGN,
    FATE_ALTERED,
    FATE_FILTERED,
    FATE_RETURNS, /* those above are appended to the dead letters again */
    FATE_EXPIRED, /* it returns if it has a copy */
    FATE_REFUSED, /* the retry topic has appended it to the dead letters */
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
        if (!queue_letter_origin(&one->letter, &one->offset) || one->offset <= last ||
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

static bool is_copy(const struct wire_record *letter, const struct wire_record *record)
{
    struct wire_header_iter a, b;
    struct wire_record_header x, y;
    wire_header_iter_init(&a, letter);
    wire_header_iter_init(&b, record);
    while (queue_letter_next_header(&a, &x))
        if (!queue_letter_next_header(&b, &y) || !slice_eq(x.key, y.key) ||
            !slice_eq(x.value, y.value))
            return false;
    return !queue_letter_next_header(&b, &y) && slice_eq(record->key, letter->key) &&
           slice_eq(record->value, letter->value);
}

/* The queue would deliver the record, not the letter. A client may have written a corrected letter,
 * or the offset may have been assigned again. */
static enum fate fate_of(const struct search *s, const struct wire_record *record)
{
    const struct wire_record *letter = &s->next->letter;
    if (is_copy(letter, record))
        return FATE_RETURNS;
    if (s->next->offset >= s->reused_from || queue_letter_is_corrected(letter))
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
    return result;
}

/* ---- records that have left the topic ---- */

/* The letter of a batch that could not be decoded has nothing to deliver. */
static bool has_expired(const struct returning *one, const struct partition *p)
{
    if (one->fate != FATE_MISSING || (!one->letter.key.p && !one->letter.value.p))
        return false;
    if (one->offset < partition_start(p))
        return true;

    /* It has been corrected or compacted, unless its offset has been lost or assigned again. */
    return (queue_letter_is_corrected(&one->letter) || queue_copies_fill_gaps(p)) &&
           one->offset < plog_end_offset(p->log) &&
           one->offset < history_reused_from(view_history(p->topic->view, p->index));
}

/* Gives the letters that can return as copies their fates. Returns whether there are any. */
static bool expired_find(const struct broker *b, struct queue_redrive *r, const struct partition *p)
{
    struct admit_selection *selection =
        admit_selection_new(b->view, r->request->group_id, p->topic->view, p->index);
    bool has_any = false;
    for (struct returning *one = r->record; one < r->record + r->header.records_count; one++) {
        if (!has_expired(one, p))
            continue;
        bool is_selected = admit_selection_has(selection, &r->header, &one->letter, one->offset);
        one->fate = is_selected ? FATE_EXPIRED : FATE_FILTERED;
        has_any |= is_selected;
    }
    admit_selection_free(selection);
    return has_any;
}

static void expired_settle(struct queue_redrive *r, enum fate fate)
{
    for (struct returning *one = r->record; one < r->record + r->header.records_count; one++)
        if (one->fate == FATE_EXPIRED)
            one->fate = fate;
}

/* The batch has been redriven to the retry topic, which has passed the letters that it does not
 * accept on to the dead letters. If the batch is no longer there, the expired ones stay. */
static void copies_match(struct queue_redrive *r, const struct view_topic *t, struct slice batches)
{
    struct wire_batch stored;
    if (wire_batch_parse(batches, &stored, NULL) != 0 ||
        stored.producer_id != r->header.producer_id ||
        stored.base_sequence != r->header.base_sequence) {
        expired_settle(r, FATE_MISSING);
        return;
    }
    struct queue_copy_iter it = {.erased = view_erased(t, r->request->partition),
                                 .batches = stored.bytes};
    struct idmap copied = {0};
    while (queue_copy_next(&it))
        if (!idmap_get(&copied, (uint64_t)it.origin + 1))
            idmap_put(&copied, (uint64_t)it.origin + 1, r);
    expired_settle(r, FATE_RETURNS);
    for (struct returning *one = r->record; one < r->record + r->header.records_count; one++)
        if (one->fate == FATE_RETURNS && !idmap_get(&copied, (uint64_t)one->offset + 1))
            one->fate = FATE_REFUSED;
    idmap_free(&copied);
}

static void topic_asked(struct broker *b, struct request_row *row, uint32_t part,
                        const struct result *r)
{
    (void)b;
    (void)row;
    (void)part;
    if (r->code)
        log_event(LOG_WARN, "queues", "a retry topic cannot be created", LOG_T("why", r->message));
}

/* The name of the group's first retry topic; SLICE_NULL if it cannot have one. */
static struct slice copies_name(const struct broker *b, const struct queue_redrive *r,
                                char room[LADDER_NAME_SIZE])
{
    char group[LADDER_NAME_SIZE];
    const struct ladder_name l = {.topic = r->request->topic,
                                  .group = ladder_group_spell(r->request->group_id, group)};
    struct slice name = l.group.p ? ladder_name_of(&l, 1, room) : SLICE_NULL;
    if (!name.p || !view_ladder_topic(b->view, &l, LADDER_DEAD))
        return SLICE_NULL;
    return view_resolve(b->view, name).hands_back ? name : SLICE_NULL;
}

static void copies_topic_create(struct broker *b, struct slice name)
{
    struct request *request = request_new(REQUEST_TOPIC_CREATE);
    request->name = arena_copy(&request->arena, name);
    request->topic.partitions = REQUEST_GROUP_TOPIC;
    (void)catalogue_ask(b, request, NULL, 0, topic_asked);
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
        if (one->fate < FATE_RETURNS)
            missing_add(&builder, &r->header, one);
    int code = wire_batch_builder_finish(&builder, out, NULL);
    ASSERT(code == 0);
    wire_batch_builder_free(&builder);
}

static void revived(struct broker *b, struct queue_ack *ack)
{
    struct queue_redrive *r = ack->owner;
    struct bytes batch = {0};
    if (r->item.error || r->response.missing == 0 || r->request->is_selection) {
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

/* Identifies the batch. Only a selection has an epoch above 0. */
static uint64_t batch_id(const struct wire_batch *header)
{
    uint64_t position =
        (uint64_t)(uint16_t)header->producer_epoch << 32 | (uint32_t)header->base_sequence;
    return random_mix((uint64_t)header->producer_id + position);
}

/* A record that is not stable yet has not been delivered, and will follow the letters. A log that
 * has been compared ends after their records, so not at 0. */
static bool letters_are_overtaken(const struct broker *b, const struct queue_redrive *r,
                                  struct partition *p)
{
    const struct wire_queue_redrive_request *req = r->request;
    return req->compared_end > 0 && req->compared_end < plog_stable_offset(p->log) &&
           redrive_is_overtaken(b, p, req->compared_end, req->records, req->superseded,
                                req->superseded_n);
}

/* Returns Kafka's error. */
static int16_t revive(struct broker *b, struct queue_redrive *r, struct led_queue *q)
{
    const struct returning *end = r->record + r->header.records_count;
    uint64_t id = batch_id(&r->header);
    uint64_t last = queue_last_redrive(q->core);
    r->response.last_batch = (int64_t)last;
    r->response.is_repeat = last == id;
    /* Only the last batch is remembered, so this one may have come back before it. */
    r->response.is_overtaken =
        last != id && r->request->is_conditional && r->request->last_batch != (int64_t)last;
    if (r->response.is_repeat)
        r->response.rejected_n = 0;
    if (r->response.is_repeat || r->response.is_overtaken || r->response.rejected_n > 0)
        return 0;
    if (letters_are_overtaken(b, r, q->partition))
        return WIRE_E_INVALID_UPDATE_VERSION;
    /* If the queue has not yet learned that a letter is stored, it would finish the record later.
     */
    for (const struct returning *one = r->record; one < end; one++)
        if (one->fate == FATE_RETURNS && queue_is_given_up(q->core, one->offset))
            return WIRE_E_REQUEST_TIMED_OUT;
    /* A record that has expired since it was found needs a copy, which the next attempt makes. */
    bool has_copies = r->request->can_copy && r->request->copies_offset >= 0;
    int64_t kept_from =
        max_i64(partition_start(q->partition), q->partition->unfinished.expiring_end);
    for (const struct returning *one = r->record; one < end && !has_copies; one++)
        if (one->fate == FATE_RETURNS && one->offset < kept_from)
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
    if (has_copies)
        queue_copies_rescan(b, q);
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

/* Returns Kafka's error. With `finds_only`, it reads the claimed batch's producer into the header.
 */
static int16_t check_claim(const struct broker *b, struct queue_redrive *r)
{
    const struct wire_queue_redrive_request *req = r->request;
    const struct view_topic *dead = view_dead_letters(b->view, req->topic, req->group_id);
    int16_t error = redrive_check_claim(dead, req->partition, req->claim_serial);
    if (error || !req->finds_only)
        return error;
    if (req->claim_serial <= 0)
        return WIRE_E_INVALID_REQUEST;
    const struct redrive_claim *claim = &dead->resolved[req->partition].claim;
    return redrive_identify_claimed(claim, req->records, &r->header) ? 0 : WIRE_E_INVALID_REQUEST;
}

static const char *explain_error(int16_t error)
{
    if (error == WIRE_E_POLICY_VIOLATION)
        return "the group has too many unfinished records: run the command again when it has "
               "processed some";
    if (error == WIRE_E_INVALID_UPDATE_VERSION)
        return "the keys of the records keep being written: run the command again";
    return error == WIRE_E_PRODUCER_FENCED ? "another redrive is running" : NULL;
}

static void queue_is_open(struct broker *b, struct queue_take *take)
{
    struct queue_redrive *r = take->owner;
    int16_t error = r->part.error;
    const struct partition *p =
        error ? NULL : led_queue_partition(b, &r->topic, r->request->partition, &error);
    struct led_queue *q = p ? led_queue_find(p, r->request->group_id) : NULL;
    const char *why = p || error == QUEUE_E_NO_STATE ? why_nobody_delivers(b, r, q) : NULL;
    if (why && !r->request->finds_only) {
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
    error = check_claim(b, r);
    if (!error && r->request->finds_only)
        r->response.is_repeat = queue_last_redrive(q->core) == batch_id(&r->header);
    else if (!error && !r->request->dry_run)
        error = revive(b, r, q);
    /* The response that a batch has come back waits until that is stored. */
    bool is_unchanged =
        r->request->dry_run || r->response.is_overtaken || r->response.rejected_n > 0;
    if (error || (is_unchanged && !r->response.is_repeat)) {
        finish(b, r, error, explain_error(error));
        return;
    }
    r->ack = (struct queue_ack){.item = &r->item, .items_n = 1, .done = revived, .owner = r};
    r->item.ack = &r->ack;
    queue_ack_await(&r->item, q);
    queue_ack_start(b, &r->ack);
    led_queue_notify(b, q);
}

/* A selection returns as a whole or not at all. Returns whether any letter cannot. */
static bool list_rejected(struct queue_redrive *r)
{
    if (!r->request->is_selection)
        return false;
    r->response.rejected =
        arena_zalloc(r->arena, (size_t)r->header.records_count + 1, sizeof(int32_t));
    r->response.rejected_n = 0;
    for (int32_t i = 0; i < r->header.records_count; i++)
        if (r->record[i].fate != FATE_RETURNS && r->record[i].fate != FATE_EXPIRED)
            r->response.rejected[r->response.rejected_n++] = i;
    return r->response.rejected_n > 0;
}

static void fates_known(struct broker *b, struct queue_redrive *r)
{
    (void)list_rejected(r);
    for (const struct returning *one = r->record; one < r->record + r->header.records_count;
         one++) {
        ASSERT(one->fate != FATE_EXPIRED);
        r->response.missing += one->fate < FATE_RETURNS;
        r->response.superseded += one->fate == FATE_SUPERSEDED;
        r->response.foreign += one->fate == FATE_FOREIGN;
        r->response.altered += one->fate == FATE_ALTERED;
        r->response.filtered += one->fate == FATE_FILTERED;
    }
    r->part = (struct queue_take_part){.topic = r->topic, .partition = r->request->partition};
    r->take = (struct queue_take){.group = r->request->group_id,
                                  .part = &r->part,
                                  .arena = r->arena,
                                  .done = queue_is_open,
                                  .owner = r};
    queue_take_existing(b, &r->take);
}

static void copies_responded(struct broker *b, struct peer_call *call, int16_t error,
                             struct slice response)
{
    struct queue_redrive *r = call->arg;
    const struct wire_queue_redrive_request *req = r->request;
    const struct view_topic *t = queue_copies_topic(b, req->topic, req->group_id, req->partition);
    if (error || !t || response.n < COPIES_RESPONSE_HEAD_BYTES) {
        finish(b, r, WIRE_E_REQUEST_TIMED_OUT, NULL);
        return;
    }
    copies_match(
        r, t,
        slice_of(response.p + COPIES_RESPONSE_HEAD_BYTES, response.n - COPIES_RESPONSE_HEAD_BYTES));
    fates_known(b, r);
}

/* An offset without its record becomes unfinished only when its copy has been seen. */
static void records_found(struct broker *b, struct queue_redrive *r, const struct partition *p)
{
    const struct wire_queue_redrive_request *req = r->request;
    char room[LADDER_NAME_SIZE];
    struct slice name = copies_name(b, r, room);
    bool may_copy = req->can_copy && name.p && view_allows(b->view, FEATURE_QUEUE_COPIES);
    if (!may_copy || !expired_find(b, r, p) || req->dry_run || list_rejected(r)) {
        expired_settle(r, FATE_RETURNS);
        fates_known(b, r);
        return;
    }
    const struct view_topic *t = queue_copies_topic(b, req->topic, req->group_id, req->partition);
    if (req->copies_offset < 0) {
        if (!t)
            copies_topic_create(b, name);
        r->response.needs_copies = true;
        finish(b, r, 0, NULL);
    } else if (!t) { /* this node's view is behind */
        finish(b, r, WIRE_E_REQUEST_TIMED_OUT, NULL);
    } else {
        r->call = (struct peer_call){.done = copies_responded, .arg = r};
        queue_copies_call(b, &r->call, t, req->partition, COPIES_READ, req->copies_offset);
    }
}

static void search_step(struct broker *b, struct broker_timer *timer)
{
    struct queue_redrive *r = OWNER_OF(timer, struct queue_redrive, timer);
    int16_t error;
    struct partition *p = led_queue_partition(b, &r->topic, r->request->partition, &error);
    enum tier_result result = p ? records_find(b, r, p) : TIER_FAILED;
    if (result == TIER_WAIT)
        broker_timer_set(b, timer, TIER_ASK_AGAIN_MS);
    else if (result != TIER_FOUND)
        finish(b, r, p ? WIRE_E_KAFKA_STORAGE_ERROR : error, NULL);
    else
        records_found(b, r, p);
}

void queue_redrive(struct broker *b, struct queue_redrive *r)
{
    ASSERT(r->done && r->arena && !r->record);
    int16_t error;
    r->timer.fire = search_step;
    if (!led_queue_partition(b, &r->topic, r->request->partition, &error))
        finish(b, r, error, NULL);
    else if (r->request->finds_only)
        fates_known(b, r); /* of no letters */
    else if (!letters_read(r))
        finish(b, r, WIRE_E_INVALID_RECORD, "the batch of dead letters is malformed");
    else
        search_step(b, &r->timer);
}
