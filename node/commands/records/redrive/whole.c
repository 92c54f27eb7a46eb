/* A redrive of all records. The node validates the records, stores the valid ones and appends the
 * others to the quarantine again (node/broker/partitions/produce.c). This file submits the
 * quarantine's batches one by one, each with a producer ID and sequence derived from its position
 * there. A batch that is resubmitted, because the response was lost or this program exited, is
 * therefore stored only once. Submitted batches are deleted from the quarantine, so its log start
 * is the only progress state.
 *
 * A group's dead letters are handled in the same way, and go to its first retry topic or
 * back to its queue. */
#include "commands/records/redrive/state.h"

#include "base/map.h"
#include "base/mem.h"
#include "commands/records/redrive/parts.h"
#include "policy/delivery/quarantine.h"
#include "wire/error.h"

static int64_t producer_of(const struct redrive *r, int32_t partition)
{
    const struct wire_metadata_response_topic *t = kafka_topic(&r->k, slice_str(r->source));
    uint64_t id = t != NULL ? hash_bytes(slice_of(t->topic_id, 16), (uint64_t)partition) : 0;
    return (int64_t)(id >> 2) | QUARANTINE_PRODUCER_ID;
}

static int no_retry_topic(const struct redrive *r, struct err *err)
{
    return err_set(err, ERR_NOT_FOUND,
                   "there is no topic %.*s: it is created when the group subscribes to it",
                   SLICE_FMT(r->topic));
}

/* Reads what has been written to the topic after the dead letters. */
static int read_later_writes(struct redrive *r, int32_t partition, bool *waits, struct err *err)
{
    struct superseded *s = &r->letters;
    const char *topic = r->c->argument[0];
    int rc = 0;
    if (!s->of_queue && !cli_flag(r->c, "overwrite")) {
        if (superseded_init(s, r->c, topic) != 0)
            return err_set(err, ERR_CONFLICT, "the contract of %s cannot be read", topic);
        s->of_queue = true;
        if (superseded_applies(s))
            rc = superseded_scan(s, &r->k, slice_str(topic), slice_str(r->source), err);
        s->of_queue = rc == 0;
    }
    return rc != 0 || !superseded_applies(s) ? rc : superseded_catch_up(s, partition, waits, err);
}

/* Sets r->batch to the dead letters, uncompressed. Those whose key has been written since are left
 * out, or, if they are to be kept, listed in the request, which has room for all. */
static int select_letters(struct redrive *r, const struct wire_batch *b, int32_t *left_out,
                          struct err *err)
{
    struct wire_queue_redrive_request *req = &r->queue.request;
    struct bytes plain = {0};
    struct wire_record_iter it;
    struct wire_record letter;
    struct wire_batch_builder rest;
    int rc = wire_record_iter_open(&it, b, 64 << 20, NULL, &plain, err);
    wire_batch_builder_init(&rest, WIRE_CODEC_NONE);
    while (rc >= 0 && (rc = wire_record_next(&it, &letter, err)) == 1) {
        bool superseded =
            superseded_applies(&r->letters) && superseded_has(&r->letters, b, &letter);
        *left_out += superseded;
        if (superseded ? r->letters.keeps : superseded_is_forgotten(&r->letters, &letter))
            req->superseded[req->superseded_n++] = rest.records_count;
        if (!superseded || r->letters.keeps)
            wire_batch_builder_copy(&rest, b, &letter, NULL, 0);
    }
    bytes_clear(&r->batch);
    if (rc == 0 && rest.records_count > 0)
        rc = wire_batch_builder_finish(&rest, &r->batch, err);
    wire_batch_builder_free(&rest);
    bytes_free(&plain);
    return rc;
}

static int hand_to_queue(struct redrive *r, int32_t partition, const struct wire_batch *b,
                         bool *waits, struct err *err)
{
    struct queue_return *q = &r->queue;
    int32_t left_out = 0;
    int rc = read_later_writes(r, partition, waits, err);
    if (rc != 0 || *waits)
        return rc;
    *q = (struct queue_return){
        .k = &r->k,
        .dead_letters = slice_str(r->source),
        .end = wire_batch_last_offset(b) + 1,
        .request = {.group_id = slice_str(r->group),
                    .topic = slice_str(r->c->argument[0]),
                    .partition = partition,
                    .dry_run = r->is_dry_run,
                    .can_copy = true,
                    .copies_offset = -1,
                    .superseded = mem_zalloc((size_t)b->records_count, sizeof(int32_t)),
                    .last_batch = q->request.last_batch}};
    rc = select_letters(r, b, &left_out, err);
    if (rc == 0 && r->batch.n > 0) {
        wire_batch_set_producer(r->batch.p, r->batch.n, producer_of(r, partition), 0,
                                (int32_t)(b->base_offset & INT32_MAX));
        q->request.records = bytes_slice(&r->batch);
        rc = redrive_to_queue(q, err);
    }
    if (rc == 0 && q->response.needs_copies)
        rc = redrive_copies_to_queue(q, r->topic, &r->refused, err);
    mem_free(q->request.superseded);
    r->to_queue |= rc == 0;
    if (rc != 0 || q->was_taken)
        return rc;
    redrive_refusals_add_staying(&r->refused, &q->response);
    redrive_refusals_add_forgotten(&r->refused,
                                   q->request.superseded_n - (r->letters.keeps ? left_out : 0));
    r->seen += (uint64_t)b->records_count;
    r->left_out += (uint64_t)left_out;
    return 0;
}

/* Without a retry topic, a client's dead letters have nowhere to go. The group's queue, if there is
 * one, puts them behind its own. */
static int hand_on_foreign(struct redrive *r, int32_t partition, const struct wire_batch *b,
                           bool *waits, struct err *err)
{
    int rc = hand_to_queue(r, partition, b, waits, err);
    return rc == ERR_CONFLICT && r->queue.response.error_code != WIRE_E_POLICY_VIOLATION
               ? no_retry_topic(r, err)
               : rc;
}

/* Submits records of the quarantine's partition `from` to one partition of the destination. */
static int submit(struct redrive *r, int32_t from, const struct wire_batch *b, int32_t partition,
                  struct err *err)
{
    const struct wire_append_response *answer = NULL;
    int64_t since_ms = 0;
    int32_t left_out = 0;
    bool keeps = r->superseded.keeps && !r->is_dry_run;
    int rc = 0;
    bytes_clear(&r->batch);
    if (superseded_applies(&r->superseded))
        rc = superseded_filter(&r->superseded, b, keeps, &r->batch, &left_out, err);
    else
        bytes_add_slice(&r->batch, b->bytes);
    if (rc != 0)
        return rc;
    if (r->batch.n > 0) {
        wire_batch_clear_attributes(r->batch.p,
                                    WIRE_BATCH_LOG_APPEND_TIME | WIRE_BATCH_TRANSACTIONAL);
        wire_batch_set_producer(r->batch.p, r->batch.n, producer_of(r, from), 0,
                                (int32_t)(b->base_offset & INT32_MAX));
        do
            rc = records_append(&r->k,
                                r->is_dry_run ? WIRE_PURPOSE_REDRIVE_DRY_RUN : WIRE_PURPOSE_REDRIVE,
                                r->topic, partition, bytes_slice(&r->batch), &answer, err);
        while (redrive_write_again(r, &rc, &since_ms, err));
    }
    /* An interrupted redrive already stored this batch, at a time when fewer of its records were
     * superseded or deleted. */
    if (rc == ERR_CONFLICT && (left_out > 0 || r->is_cut) && answer != NULL &&
        answer->error_code == WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER)
        return 0;
    if (rc != 0)
        return rc;
    if (answer != NULL)
        redrive_refusals_add_rejected(&r->refused, answer);
    r->repeats += answer != NULL ? (uint64_t)answer->repeats : 0;
    r->left_out += (uint64_t)left_out;
    r->seen += (uint64_t)b->records_count;
    return 0;
}

/* Reads what has been written since to the partitions that have rejected the records, and to those
 * to which they go. */
static int catch_up(struct redrive *r, const struct redrive_parts *parts, bool *waits,
                    struct err *err)
{
    int rc = 0;
    for (size_t i = 0; i < parts->n && rc == 0 && !*waits; i++)
        rc = superseded_catch_up(&r->superseded, parts->part[i].partition, waits, err);
    if (rc == 0 && !*waits && parts->left >= 0)
        rc = superseded_catch_up(&r->superseded, parts->left, waits, err);
    return rc;
}

/* Submits one batch. Sets *waits and does nothing if an open transaction in the topic may have
 * written its keys. */
static int hand_over(struct redrive *r, int32_t from, const struct wire_batch *b, bool *waits,
                     struct err *err)
{
    struct redrive_parts parts = {0};
    if (r->route == REDRIVE_TO_QUEUE ||
        (r->route == REDRIVE_BY_WRITER && r->group != NULL &&
         redrive_is_of_queue(b, slice_str(r->c->argument[0]), slice_str(r->group))))
        return hand_to_queue(r, from, b, waits, err);
    if (r->group != NULL && kafka_topic(&r->k, r->topic) == NULL)
        return hand_on_foreign(r, from, b, waits, err);
    /* A group's retry and dead-letter topics all have the same number of partitions. */
    if (r->group != NULL)
        return submit(r, from, b, from, err);
    int rc = redrive_parts_of(b, r->layout, &parts, err);
    if (rc == 0 && superseded_applies(&r->superseded))
        rc = catch_up(r, &parts, waits, err);
    for (size_t i = 0; i < parts.n && rc == 0 && !*waits; i++)
        rc = submit(r, from, &parts.part[i].batch, parts.part[i].partition, err);
    redrive_parts_free(&parts);
    return rc;
}

static int redrive_batch(struct redrive *r, int32_t partition, const struct wire_batch *batch,
                         int64_t first, int64_t end, bool *waits, struct err *err)
{
    int rc = 0;
    if (batch != NULL) {
        struct wire_batch rest = *batch;
        struct bytes room = {0};
        r->is_cut = batch->base_offset < first;
        rc = redrive_drop_deleted(&rest, first, &room, err);
        if (rc == 0 && rest.records_count > 0)
            rc = hand_over(r, partition, &rest, waits, err);
        bytes_free(&room);
    }
    if (rc != 0 || *waits || r->is_dry_run)
        return rc;
    return redrive_delete_before(r, partition, end, err);
}

int redrive_whole_range(struct redrive *r, int32_t partition, int64_t *next, int64_t end,
                        struct err *err)
{
    return redrive_read(r, partition, next, end, redrive_batch, err);
}
