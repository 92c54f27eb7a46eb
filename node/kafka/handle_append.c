/* Append (10001): a redrive, a restore, a link, or a write of the HTTP gateway's own. The request
 * states its purpose, and each purpose is open to one kind of connection. */
#include "broker/damage.h"
#include "broker/partitions/links/early_producers.h"
#include "broker/partitions/redrive/produce_redrive.h"
#include "broker/partitions/standby/standby.h"
#include "broker/partitions/standby/standby_align.h"
#include "kafka/handlers.h"
#include "kafka/restoring.h"
#include "kafka/writes.h"
#include "log/clean.h"
#include "wire/append.h"

struct append_work {
    struct append append;
    struct request_row *row;
};

/* Returns why the connection may not write for the request's purpose, or NULL. */
static const char *choose_origin(const struct broker *b, const struct request_row *row,
                                 enum append_origin *origin)
{
    const struct wire_append_request *req = row->request;
    const char *not_gateway = row->conn->by_gateway ? NULL : "only the HTTP gateway may do this";
    switch (req->purpose) {
    case WIRE_PURPOSE_REDRIVE: /* writes_refused checks who may redrive */
        *origin = APPEND_REDRIVE;
        return NULL;
    case WIRE_PURPOSE_MOVE:
        *origin = APPEND_REDRIVE;
        return row->conn->by_api && view_resolve(b->view, req->topic).hands_back
                   ? NULL
                   : "only a command moves records, and only to a retry or dead-letter topic";
    case WIRE_PURPOSE_REDRIVE_DRY_RUN:
        *origin = APPEND_REDRIVE_DRY_RUN;
        return NULL;
    case WIRE_PURPOSE_RESTORE:
        *origin = APPEND_RESTORE;
        return restore_by(b, row) ? NULL
                                  : "only an administrator may restore, and only while a restore "
                                    "is in progress";
    case WIRE_PURPOSE_OBJECT:
        *origin = APPEND_OBJECT;
        return not_gateway;
    case WIRE_PURPOSE_UNCONVERTED:
        *origin = APPEND_CLIENT;
        return req->unconverted_n > 0 ? not_gateway : "the request has no verdicts";
    case WIRE_PURPOSE_LINK:
    case WIRE_PURPOSE_STANDBY:
        *origin = req->purpose == WIRE_PURPOSE_LINK ? APPEND_LINK : APPEND_STANDBY;
        return access_is_gateway(row) ? NULL : "only a link may do this";
    default:
        return "the purpose is unknown";
    }
}

/* A standby also copies the topics that are deleted but kept. */
static struct partition *find_copy(const struct broker *b, const struct wire_append_request *req,
                                   int16_t *error)
{
    return partition_find(b, topic_by_id(b, req->topic_id), req->partition, error);
}

static void add_copies(struct broker *b, struct produce_part *part,
                       const struct wire_append_request *req)
{
    const char *why = NULL;
    int16_t error;
    struct partition *p = find_copy(b, req, &error);
    if (p)
        error = standby_align(b, p, req, &why);
    if (!error && (p = find_copy(b, req, &error))) /* it may have ceased to lead */
        append_add(b, part, p, req->records);
    else
        append_fail(b, part, error, why);
}

static void append_finish(struct broker *b, struct append *a)
{
    struct request_row *row = OWNER_OF(a, struct append_work, append)->row;
    const struct wire_append_request *req = row->request;
    struct wire_append_response resp = wire_append_response_default;
    bool id_is_gone = a->part->error == WIRE_E_UNKNOWN_TOPIC_OR_PARTITION && !req->topic.n &&
                      !topic_by_id_live(b, req->topic_id);
    resp.error_code = id_is_gone ? WIRE_E_UNKNOWN_TOPIC_ID : a->part->error;
    resp.error_message = text_or_null(a->part->error_message);
    resp.base_offset = a->part->base_offset;
    resp.record_errors = writes_record_errors(&row->arena, a->part);
    resp.record_errors_n = a->part->record_errors_n;
    resp.repeats = a->part->repeats;
    resp.rejected = a->part->rejected;
    resp.rejected_n = a->part->rejected_n;
    const struct partition *copy = a->origin == APPEND_STANDBY && !resp.error_code
                                       ? find_copy(b, req, &resp.error_code)
                                       : NULL;
    if (copy) {
        resp.last_epoch = standby_last_epoch(copy);
        resp.purged_offset = plog_purged_offset(copy->log);
        resp.own_start = standby_own_start(b, copy);
    }
    row_answer(b, row, &resp);
}

/* Nothing is appended, and any replica takes part. OFFSET_OUT_OF_RANGE: there is no such damage. */
static void offer_copies(struct broker *b, struct request_row *row)
{
    const struct wire_append_request *req = row->request;
    struct wire_append_response resp = wire_append_response_default;
    struct err err;
    int code = row->conn->administers
                   ? broker_offer_copies(b, req->topic, req->partition, req->records, &err)
                   : err_set(&err, ERR_DENIED, "only an administrator may repair records");
    resp.error_code = code == 0               ? 0
                      : code == ERR_NOT_FOUND ? WIRE_E_OFFSET_OUT_OF_RANGE
                      : code == ERR_DENIED    ? WIRE_E_CLUSTER_AUTHORIZATION_FAILED
                                              : WIRE_E_INVALID_RECORD;
    resp.error_message = code ? arena_copy(&row->arena, slice_str(err.msg)) : SLICE_NULL;
    row_answer(b, row, &resp);
}

static void list_early_producers(struct broker *b, struct request_row *row)
{
    struct wire_append_response resp = wire_append_response_default;
    if (access_is_gateway(row))
        early_producers_list(b, &row->arena, &resp);
    else
        resp.error_code = WIRE_E_INVALID_REQUEST;
    row_answer(b, row, &resp);
}

static struct append_redrive redrive_of(const struct wire_append_request *req)
{
    if (req->purpose != WIRE_PURPOSE_REDRIVE && req->purpose != WIRE_PURPOSE_REDRIVE_DRY_RUN)
        return (struct append_redrive){0};
    bool has_claim = req->claim_serial > 0; /* other senders leave all these fields zero */
    return (struct append_redrive){.serial = req->claim_serial,
                                   .source_partition = req->source_partition,
                                   .is_selection = req->is_selection,
                                   .corrects = req->is_selection && req->corrects,
                                   .is_compared = req->compared_end > 0 ||
                                                  (req->compared_end == 0 && has_claim),
                                   .compared_end = req->compared_end};
}

static void find_claimed(struct broker *b, struct request_row *row)
{
    const struct wire_append_request *req = row->request;
    const struct append_redrive redrive = redrive_of(req);
    struct wire_append_response resp = wire_append_response_default;
    resp.error_code = writes_refused(b, row, APPEND_REDRIVE_DRY_RUN, req->topic);
    const struct partition *p = resp.error_code ? NULL
                                                : partition_find(b, topic_by_name(b, req->topic),
                                                                 req->partition, &resp.error_code);
    if (p)
        resp.error_code = redrive_find_claimed(b, p, &redrive, req->records, &resp.base_offset);
    row_answer(b, row, &resp);
}

static void append_request_begin(struct broker *b, struct request_row *row)
{
    const struct wire_append_request *req = row->request;
    if (req->purpose == WIRE_PURPOSE_REPAIR) {
        offer_copies(b, row);
        return;
    }
    if (req->purpose == WIRE_PURPOSE_WAITING) {
        list_early_producers(b, row);
        return;
    }
    if (req->purpose == WIRE_PURPOSE_REDRIVE_DRY_RUN && req->finds_only) {
        find_claimed(b, row);
        return;
    }
    struct append_work *work = row->work = arena_alloc(&row->arena, sizeof *work);
    struct append *a = &work->append;
    work->row = row;
    *a = writes_new_append(row, row->conn);
    a->timeout_ms = req->timeout_ms;
    a->catalogue_version = (uint64_t)req->catalogue_version;
    a->link = (struct append_link){req->session, req->start_offset, req->opens_session, req->term,
                                   req->arrivals};
    a->redrive = redrive_of(req);
    a->done = append_finish;
    const char *why_not = choose_origin(b, row, &a->origin);
    a->moves = req->purpose == WIRE_PURPOSE_MOVE;
    if (req->purpose == WIRE_PURPOSE_UNCONVERTED) {
        a->acks = 1;
        a->lists_outcomes = true;
        a->unconverted = req->unconverted;
        a->unconverted_n = req->unconverted_n;
    }
    append_begin(a, 1);
    writes_charge(b, row, row->conn);
    struct slice topic = req->topic.n ? req->topic : writes_topic_name(b, row, req->topic_id);
    bool is_copy = a->origin == APPEND_STANDBY;
    /* A move needs no more than a consumer does, which can send the same records back. */
    enum append_origin checked = a->moves ? APPEND_CLIENT : a->origin;
    int16_t refused = why_not               ? WIRE_E_INVALID_REQUEST
                      : topic.n && !is_copy ? writes_refused(b, row, checked, topic)
                                            : 0;
    if (refused)
        append_fail(b, a->part, refused, why_not);
    else if (is_copy)
        add_copies(b, a->part, req);
    else
        writes_add(b, row, a->part, topic, req->partition, req->records);
    append_release(b, a);
}

const struct handler handler_append = {.begin = append_request_begin, .abandon = writes_abandon};
