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

static int64_t producer_of(const struct redrive *r)
{
    const struct wire_metadata_response_topic *t = kafka_topic(&r->k, slice_str(r->source));
    uint64_t id =
        t != NULL ? hash_bytes(slice_of(t->topic_id, 16), (uint64_t)r->partition.index) : 0;
    return (int64_t)(id >> 2) | QUARANTINE_PRODUCER_ID;
}

static void set_producer(struct redrive *r, const struct wire_batch *b)
{
    wire_batch_set_producer(r->batch.p, r->batch.n, producer_of(r), 0,
                            (int32_t)(b->base_offset & INT32_MAX));
}

void redrive_whole_identify(struct redrive *r, const struct wire_batch *b)
{
    bytes_clear(&r->batch);
    bytes_add_slice(&r->batch, b->bytes);
    set_producer(r, b);
}

/* ---- to a queue ---- */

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
    int rc = wire_record_iter_open(&it, b, REDRIVE_RECORDS_MAX_BYTES, NULL, &plain, err);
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

static int send_letters(struct redrive *r, const struct wire_batch *b, struct err *err)
{
    const struct wire_append_response *copied;
    set_producer(r, b);
    r->queue.request.records = bytes_slice(&r->batch);
    int rc = redrive_send_to_queue(r, err);
    if (rc != 0 || !r->queue.response.needs_copies)
        return rc;
    rc = redrive_send_copies(r, &copied, err);
    if (rc != 0)
        return rc;
    redrive_refusals_add_rejected(&r->counts.refused, copied);
    return redrive_send_copied_to_queue(r, err);
}

static int hand_to_queue(struct redrive *r, const struct wire_batch *b, bool *waits,
                         bool *is_overtaken, struct err *err)
{
    struct queue_return *q = &r->queue;
    int32_t left_out = 0;
    int rc = redrive_read_later_writes(r, waits, err);
    if (rc != 0 || *waits)
        return rc;
    redrive_prepare_queue(r);
    q->end = wire_batch_last_offset(b) + 1;
    q->request.superseded = mem_zalloc((size_t)b->records_count, sizeof(int32_t));
    rc = select_letters(r, b, &left_out, err);
    if (rc == 0 && r->batch.n > 0)
        rc = send_letters(r, b, err);
    mem_free(q->request.superseded);
    *is_overtaken = rc != 0 && redrive_was_overtaken(q->response.error_code);
    r->to_queue |= rc == 0;
    if (rc != 0 || q->was_taken)
        return rc;
    redrive_refusals_add_staying(&r->counts.refused, &q->response);
    redrive_refusals_add_forgotten(&r->counts.refused,
                                   q->request.superseded_n - (r->letters.keeps ? left_out : 0));
    r->counts.seen += (uint64_t)b->records_count;
    r->counts.left_out += (uint64_t)left_out;
    return 0;
}

static int return_letters(struct redrive *r, const struct wire_batch *b, bool *waits,
                          struct err *err)
{
    bool is_overtaken = true;
    int rc = 0;
    for (int i = 0; is_overtaken && i < REDRIVE_OVERTAKEN_MAX; i++) {
        is_overtaken = false;
        rc = hand_to_queue(r, b, waits, &is_overtaken, err);
    }
    if (redrive_is_of_queue(b, slice_str(r->name), slice_str(r->group)))
        return rc;
    return redrive_explain_missing_queue(r, rc, err);
}

/* ---- to a topic ---- */

static int submit_once(struct redrive *r, const struct wire_batch *b, int32_t partition,
                       bool *is_overtaken, struct err *err)
{
    const struct wire_append_response *response = NULL;
    int32_t left_out = 0;
    bool keeps = r->superseded.keeps && !r->is_dry_run;
    int rc = 0;
    bytes_clear(&r->batch);
    if (r->group == NULL && superseded_applies(&r->superseded))
        rc = superseded_filter(&r->superseded, b, keeps, &r->batch, &left_out, err);
    else
        bytes_add_slice(&r->batch, b->bytes);
    if (rc == 0 && r->batch.n > 0) {
        wire_batch_clear_attributes(r->batch.p,
                                    WIRE_BATCH_LOG_APPEND_TIME | WIRE_BATCH_TRANSACTIONAL);
        set_producer(r, b);
        rc = redrive_append(r, redrive_append_request(r, partition), &response, err);
    }
    *is_overtaken = response != NULL && redrive_was_overtaken(response->error_code);
    /* An interrupted redrive already stored this batch, at a time when fewer of its records were
     * superseded or deleted. */
    if (rc == ERR_CONFLICT && (left_out > 0 || r->is_cut) && response != NULL &&
        response->error_code == WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER)
        return 0;
    if (rc != 0)
        return rc;
    if (response != NULL) {
        redrive_refusals_add_rejected(&r->counts.refused, response);
        r->counts.repeats += (uint64_t)response->repeats;
    }
    r->counts.left_out += (uint64_t)left_out;
    r->counts.seen += (uint64_t)b->records_count;
    return 0;
}

/* Submits records to one partition of the destination. */
static int submit(struct redrive *r, const struct wire_batch *b, int32_t partition, bool *waits,
                  struct err *err)
{
    bool is_overtaken;
    int rc = submit_once(r, b, partition, &is_overtaken, err);
    for (int i = 0; is_overtaken && i < REDRIVE_OVERTAKEN_MAX; i++) {
        rc = superseded_catch_up(&r->superseded, partition, waits, err);
        if (rc != 0 || *waits)
            break;
        rc = submit_once(r, b, partition, &is_overtaken, err);
    }
    return rc;
}

/* Reads what has been written since to the partitions that have rejected the records, and to those
 * to which they go. */
static int catch_up(struct redrive *r, const struct redrive_parts *parts, bool *waits,
                    struct err *err)
{
    int rc = redrive_scan_keys(r, err);
    for (size_t i = 0; i < parts->n && rc == 0 && !*waits; i++)
        rc = superseded_catch_up(&r->superseded, parts->part[i].partition, waits, err);
    if (rc == 0 && !*waits && parts->left >= 0)
        rc = superseded_catch_up(&r->superseded, parts->left, waits, err);
    return rc;
}

/* Submits one batch. Sets *waits if an open transaction in the topic may have written its keys. */
static int hand_over(struct redrive *r, const struct wire_batch *b, bool *waits, struct err *err)
{
    struct redrive_parts parts = {0};
    if (redrive_goes_to_queue(r, b))
        return return_letters(r, b, waits, err);
    /* A group's retry and dead-letter topics all have the same number of partitions. */
    if (r->group != NULL)
        return submit(r, b, r->partition.index, waits, err);
    int rc = redrive_parts_of(b, r->layout, &parts, err);
    if (rc == 0 && superseded_applies(&r->superseded))
        rc = catch_up(r, &parts, waits, err);
    for (size_t i = 0; i < parts.n && rc == 0 && !*waits; i++)
        rc = submit(r, &parts.part[i].batch, parts.part[i].partition, waits, err);
    redrive_parts_free(&parts);
    return rc;
}

static int redrive_batch(void *arg, const struct wire_batch *batch, int64_t first, int64_t end,
                         bool *waits, struct err *err)
{
    struct redrive *r = arg;
    int rc = 0;
    if (batch != NULL) {
        struct wire_batch rest = *batch;
        struct bytes room = {0};
        r->is_cut = batch->base_offset < first;
        rc = redrive_drop_deleted(&rest, first, &r->partition.state.offsets, &room, err);
        if (rc == 0 && rest.records_count > 0)
            rc = hand_over(r, &rest, waits, err);
        bytes_free(&room);
    }
    if (rc != 0 || *waits || r->is_dry_run)
        return rc;
    rc = redrive_delete_before(r, end, err);
    if (rc == 0)
        r->partition.may_have_stored = false;
    return rc;
}

int redrive_whole_range(struct redrive *r, int64_t *next, int64_t end, struct err *err)
{
    ASSERT(r->is_dry_run || r->lacks_claims || redrive_claim_is_whole(&r->partition.state.claim));
    uint64_t written = redrive_written(&r->counts);
    int rc = redrive_read(r, next, end, redrive_batch, r, err);
    r->partition.records += (int64_t)(redrive_written(&r->counts) - written);
    return rc;
}
