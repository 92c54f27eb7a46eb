/* Sends a batch to the topic, to the group's first retry topic, or to its queue. */
#include "commands/records/redrive/state.h"

#include "wire/error.h"

enum { OVERTAKEN_PAUSE_MS = 20 }; /* for the write to be replicated, so that it can be read */

bool redrive_goes_to_queue(const struct redrive *r, const struct wire_batch *b)
{
    if (r->group == NULL)
        return false;
    /* Without a retry topic, a client's dead letters have nowhere to go. The group's queue, if
     * there is one, says why it does not take them. */
    if (r->route == REDRIVE_TO_QUEUE || kafka_topic(&r->k, r->topic) == NULL)
        return true;
    return r->route == REDRIVE_BY_WRITER &&
           redrive_is_of_queue(b, slice_str(r->name), slice_str(r->group));
}

int redrive_explain_missing_queue(const struct redrive *r, int rc, struct err *err)
{
    if (rc != ERR_CONFLICT || r->partition.is_fenced || r->route == REDRIVE_TO_QUEUE ||
        r->queue.response.error_code == WIRE_E_POLICY_VIOLATION ||
        r->queue.response.error_code == WIRE_E_INVALID_UPDATE_VERSION ||
        kafka_topic(&r->k, r->topic) != NULL)
        return rc;
    return err_set(err, ERR_NOT_FOUND,
                   "there is no topic %.*s: it is created when the group subscribes to it",
                   SLICE_FMT(r->topic));
}

/* ---- newer values ---- */

int redrive_scan_keys(struct redrive *r, struct err *err)
{
    if (r->has_scanned || !superseded_applies(&r->superseded))
        return 0;
    int rc = superseded_scan(&r->superseded, &r->k, slice_str(r->name), slice_str(r->source), err);
    r->has_scanned = rc == 0;
    return rc;
}

void redrive_forget_keys(struct redrive *r)
{
    r->has_scanned = false;
    r->letters.of_queue = false;
}

int redrive_read_later_writes(struct redrive *r, bool *waits, struct err *err)
{
    struct superseded *s = &r->letters;
    const char *topic = r->name;
    int rc = 0;
    if (!s->of_queue && !r->overwrites) {
        if (superseded_init(s, r->c, topic) != 0)
            return err_set(err, ERR_CONFLICT, "the contract of %s cannot be read", topic);
        s->of_queue = true;
        if (superseded_applies(s))
            rc = superseded_scan(s, &r->k, slice_str(topic), slice_str(r->source), err);
        s->of_queue = rc == 0;
    }
    if (rc != 0 || !superseded_applies(s))
        return rc;
    return superseded_catch_up(s, r->partition.index, waits, err);
}

bool redrive_was_overtaken(int16_t error_code)
{
    if (error_code != WIRE_E_INVALID_UPDATE_VERSION)
        return false;
    clock_pause_ms(OVERTAKEN_PAUSE_MS);
    return true;
}

/* ---- requests ---- */

static int64_t claim_serial(const struct redrive *r)
{
    return r->partition.is_claimed ? r->partition.state.serial : 0;
}

struct wire_append_request redrive_append_request(const struct redrive *r, int32_t partition)
{
    struct wire_append_request req = wire_append_request_default;
    req.purpose = r->is_dry_run ? WIRE_PURPOSE_REDRIVE_DRY_RUN : WIRE_PURPOSE_REDRIVE;
    req.topic = r->topic;
    req.partition = partition;
    req.records = bytes_slice(&r->batch);
    req.claim_serial = claim_serial(r);
    req.source_partition = r->partition.index;
    req.compared_end = superseded_compared_end(&r->superseded, partition);
    return req;
}

void redrive_prepare_queue(struct redrive *r)
{
    struct wire_queue_redrive_request req = wire_queue_redrive_request_default;
    req.group_id = slice_str(r->group);
    req.topic = slice_str(r->name);
    req.partition = r->partition.index;
    req.dry_run = r->is_dry_run;
    req.can_copy = true;
    req.last_batch = r->queue.request.last_batch;
    req.claim_serial = claim_serial(r);
    req.compared_end = superseded_compared_end(&r->letters, r->partition.index);
    r->queue = (struct queue_return){
        .k = &r->k, .dead_letters = slice_str(r->source), .end = INT64_MAX, .request = req};
}

int redrive_append(struct redrive *r, struct wire_append_request req,
                   const struct wire_append_response **response, struct err *err)
{
    struct redrive_partition *p = &r->partition;
    int64_t since_ms = 0;
    int rc;
    do {
        rc = records_append_request(&r->k, req, response, err);
        if (req.purpose == WIRE_PURPOSE_REDRIVE && (rc == 0 || rc == ERR_UNAVAILABLE))
            p->may_have_stored = true;
    } while (redrive_write_again(r, &rc, &since_ms, err));
    p->is_fenced = rc != 0 && *response && (*response)->error_code == WIRE_E_PRODUCER_FENCED;
    return rc;
}

int redrive_send_to_queue(struct redrive *r, struct err *err)
{
    struct queue_return *q = &r->queue;
    int rc = redrive_to_queue(q, err);
    r->partition.may_have_stored |= q->may_have_returned;
    r->partition.is_fenced = rc != 0 && q->response.error_code == WIRE_E_PRODUCER_FENCED;
    return rc;
}

int redrive_send_copies(struct redrive *r, const struct wire_append_response **response,
                        struct err *err)
{
    struct queue_return *q = &r->queue;
    int64_t since_ms = 0;
    *response = NULL;
    while (kafka_topic(&r->k, r->topic) == NULL) /* the queue's leader has asked for it */
        if (!kafka_again(&r->k, ERR_UNAVAILABLE, &since_ms))
            return err_set(err, ERR_UNAVAILABLE,
                           "the topic %.*s, through which old or corrected dead letters return, "
                           "was not created: see the node's log",
                           SLICE_FMT(r->topic));
    struct wire_append_request req = redrive_append_request(r, r->partition.index);
    req.is_selection = q->request.is_selection;
    req.corrects = q->request.is_selection && r->corrects;
    int rc = redrive_append(r, req, response, err);
    if (rc == 0)
        q->request.copies_offset = (*response)->base_offset;
    return rc;
}

int redrive_send_copied_to_queue(struct redrive *r, struct err *err)
{
    int rc = redrive_send_to_queue(r, err);
    if (rc == 0 && !r->queue.was_taken && r->queue.response.needs_copies)
        return err_set(err, ERR_CORRUPT, "the node did not say where it has stored the records");
    return rc;
}
