/* QueueTake (10002) and QueueAcknowledge (10003): a share group without members or sessions, for
 * the gateway. The caller invents a holder ID for each take, and any connection may acknowledge
 * under it. Records stay locked when a connection ends. */
#include "broker/sessions/quotas.h"
#include "catalogue/groups/view_groups.h"
#include "kafka/queues/share.h"
#include "wire/queue_take.h"

/* Checks the group, the holder and the topic. */
static int16_t queue_refused(const struct broker *b, struct request_row *row, struct slice group,
                             struct slice holder, const uint8_t topic_id[16], const char **why)
{
    int16_t error = share_work_begin(b, row, group, holder, why);
    if (error)
        return error;
    error = share_topic_refused(b, row, topic_by_id_live(b, topic_id));
    *why = share_error_message(error);
    return error == WIRE_E_NOT_LEADER_OR_FOLLOWER ? 0 : error; /* reported for each partition */
}

static struct share_part *parts_new(struct share_work *work, const uint8_t topic_id[16], int32_t n)
{
    work->parts_n = (uint32_t)n;
    work->part = arena_zalloc(&work->row->arena, work->parts_n + 1, sizeof *work->part);
    for (int32_t i = 0; i < n; i++)
        memcpy(work->part[i].place.topic.bytes, topic_id, sizeof work->part[i].place.topic.bytes);
    return work->part;
}

/* ---- QueueTake ---- */

static void take_respond(struct broker *b, struct share_work *work)
{
    struct request_row *row = work->row;
    struct wire_queue_take_response resp = wire_queue_take_response_default;
    resp.partitions = arena_zalloc(&row->arena, work->parts_n + 1, sizeof *resp.partitions);
    for (uint32_t i = 0; i < work->parts_n; i++)
        if (work->part[i].error || share_has_records(&work->part[i]))
            resp.partitions[resp.partitions_n++] = share_fetched(row, &work->part[i]);
    for (uint32_t i = 0; i < work->take.parts_n; i++)
        resp.opened |= work->take.part[i].opened;
    resp.is_alone = work->take.is_closed;
    resp.acquisition_lock_timeout_ms = work->settings.lock_ms;
    resp.throttle_time_ms = quotas_pause_ms(b, row->conn, WIRE_QUEUE_TAKE);
    share_send(b, work, &resp);
}

static void take_done(struct broker *b, struct queue_take *take)
{
    share_taken(b, take->owner, false);
    take_respond(b, take->owner);
}

static void take_settings(const struct wire_queue_take_request *req, struct queue_settings *s)
{
    if (req->lock_ms > 0)
        s->lock_ms = req->lock_ms;
    if (req->start == TAKE_FROM_LATEST)
        s->start = QUEUE_START_LATEST;
    if (req->start == TAKE_FROM_EARLIEST)
        s->start = QUEUE_START_EARLIEST;
    if (req->start >= 0) {
        s->start = QUEUE_START_TIME;
        s->start_ms = req->start;
    }
    s->ordered |= req->ordered_by_key;
    s->keeps_trying = req->keeps_trying;
    s->committed |= req->read_committed;
}

/* A leader whose view lacks the webhook's start offsets would open its queues by time. */
static bool webhook_is_ahead(const struct broker *b, const struct request_row *row,
                             struct slice topic)
{
    const struct wire_queue_take_request *req = row->request;
    if (req->start < 0 || !access_is_gateway(row))
        return false;
    const struct view_document *d = view_group_webhook(b->view, req->group_id, topic);
    return !d || d->updated_ms < req->start;
}

static void take_begin(struct broker *b, struct request_row *row)
{
    const struct wire_queue_take_request *req = row->request;
    const char *why = NULL;
    int16_t error = queue_refused(b, row, req->group_id, req->holder_id, req->topic_id, &why);
    if (!error && (req->max_records < 0 || req->lock_ms < 0 || req->start < TAKE_FROM_SETTING ||
                   req->partitions_n > BROKER_SHARE_SESSION_PARTITIONS_MAX)) {
        error = WIRE_E_INVALID_REQUEST;
        why = "max_records, lock_ms, start or the number of partitions is out of range";
    }
    const struct topic_row *t = topic_by_id_live(b, req->topic_id);
    if (!error && t && req->schemas_revision < view_schemas_revision(b->view, t->view)) {
        error = WIRE_E_OFFSET_NOT_AVAILABLE;
        why = "the topic's newest schema has not reached this node yet";
    }
    if (!error && t && webhook_is_ahead(b, row, t->view->name)) {
        error = WIRE_E_OFFSET_NOT_AVAILABLE;
        why = "the webhook's last change has not reached the partition's leader yet";
    }
    if (!error && req->catalogue_version > (int64_t)b->view->version) {
        error = WIRE_E_OFFSET_NOT_AVAILABLE;
        why = "the last change of the catalogue has not reached the partition's leader yet";
    }
    if (error) {
        struct wire_queue_take_response resp = wire_queue_take_response_default;
        resp.error_code = error;
        resp.error_message = text_or_null(why);
        row_answer(b, row, &resp);
        return;
    }
    struct share_work *work = row->work;
    struct share_part *part = parts_new(work, req->topic_id, req->partitions_n);
    for (int32_t i = 0; i < req->partitions_n; i++) {
        part[i].place.partition = req->partitions[i];
        part[i].is_read = true;
    }
    work->as_uncleared = req->as_uncleared;
    share_resolve(b, work);
    take_settings(req, &work->settings);
    work->take.max_records = req->max_records;
    work->take.max_bytes = req->max_bytes;
    work->take.wait_ms = req->max_wait_ms;
    work->take.strict = true;
    work->take.has_records = req->has_records;
    work->take.done = take_done;
    if (!share_take(b, work))
        take_respond(b, work);
}

const struct handler handler_queue_take = {
    .when_head = true,
    .begin = take_begin,
    .abandon = share_abandon,
};

/* ---- QueueAcknowledge ---- */

static void acknowledge_done(struct broker *b, struct queue_ack *ack)
{
    const struct share_work *work = ack->owner;
    struct wire_queue_acknowledge_response resp = wire_queue_acknowledge_response_default;
    resp.item_errors_n = (int32_t)ack->items_n;
    resp.item_errors = arena_zalloc(&work->row->arena, ack->items_n + 1, sizeof *resp.item_errors);
    for (uint32_t i = 0; i < ack->items_n; i++)
        resp.item_errors[i] = ack->item[i].error;
    resp.acquisition_lock_timeout_ms = ack->lock_ms > 0 && ack->lock_ms <= INT32_MAX
                                           ? (int32_t)ack->lock_ms
                                           : work->settings.lock_ms;
    row_answer(b, work->row, &resp);
}

static struct queue_ack_item item_of(const struct share_work *work,
                                     const struct wire_queue_acknowledge_request_item *in)
{
    struct queue_ack_item item = {.partition = in->partition_index,
                                  .holder = in->holder_id,
                                  .outcome = {.first = in->first_offset,
                                              .last = in->last_offset,
                                              .delay_ms = in->delay_ms > 0 ? in->delay_ms : 0},
                                  .reason = in->reason};
    if (in->type < QUEUE_ACCEPT || in->type >= QUEUE_VERDICTS || in->first_offset < 0 ||
        in->last_offset < in->first_offset || in->holder_id.n == 0 ||
        in->holder_id.n > GROUP_MEMBER_ID_MAX_BYTES ||
        (in->type == QUEUE_RENEW && !work->may_renew))
        item.error = WIRE_E_INVALID_REQUEST;
    else
        item.outcome.verdict = (enum queue_verdict)in->type;
    if (in->type == QUEUE_RENEW && item.outcome.delay_ms == 0) {
        item.outcome.delay_ms = work->settings.lock_ms;
        item.outcome.only_extends = true;
    }
    return item;
}

static void acknowledge_begin(struct broker *b, struct request_row *row)
{
    const struct wire_queue_acknowledge_request *req = row->request;
    const char *why = NULL;
    /* Each item has its own holder. */
    int16_t error = queue_refused(b, row, req->group_id, SLICE_LIT("-"), req->topic_id, &why);
    if (!error && req->items_n > BROKER_SHARE_ACKS_MAX) {
        error = WIRE_E_INVALID_REQUEST;
        why = "the request has too many acknowledgements";
    }
    if (error) {
        struct wire_queue_acknowledge_response resp = wire_queue_acknowledge_response_default;
        resp.error_code = error;
        resp.error_message = text_or_null(why);
        row_answer(b, row, &resp);
        return;
    }
    struct share_work *work = row->work;
    struct queue_ack *ack = &work->ack;
    int16_t refused = share_topic_refused(b, row, topic_by_id_live(b, req->topic_id));
    ack->items_n = (uint32_t)req->items_n;
    ack->item = arena_zalloc(&row->arena, ack->items_n + 1, sizeof *ack->item);
    ack->settings = &work->settings;
    ack->done = acknowledge_done;
    for (uint32_t i = 0; i < ack->items_n; i++) {
        ack->item[i] = item_of(work, &req->items[i]);
        memcpy(ack->item[i].topic.bytes, req->topic_id, sizeof req->topic_id);
        if (refused)
            ack->item[i].error = refused;
    }
    queue_acknowledge(b, ack);
}

const struct handler handler_queue_acknowledge = {
    .begin = acknowledge_begin,
    .abandon = share_abandon,
};
