/* ShareFetch (78) and ShareAcknowledge (79). Both start at the head of their connection's queue, so
 * that a session sees its requests in order. A ShareFetch first waits until its acknowledgements
 * are durable and then takes records, so that file ranges are sent in the step that found them. */
#include "broker/sessions/quotas.h"
#include "kafka/queues/share.h"

enum { EPOCH_OPEN = 0, EPOCH_CLOSE = -1, ACQUIRE_STRICT = 1 };
enum { HIDDEN_LEADER_WAIT_MS = 200 }; /* the member's acknowledgements may wait for the response */

/* ---- partitions that have a new leader ---- */

static bool has_moved(const struct broker *b, const struct share_work *work,
                      const struct share_part *part)
{
    if (part->error != WIRE_E_NOT_LEADER_OR_FOLLOWER)
        return false;
    const struct topic_row *t = topic_by_id_live(b, part->place.topic.bytes);
    return queue_can_forward(b, t, part->place.partition) && !share_topic_refused(b, work->row, t);
}

/* A client that learns of the new leader discards the acknowledgements that it has yet to send. So
 * the partition seems empty to it until it has sent them all. */
static void part_forwarded(struct broker *b, struct queue_forward *f)
{
    struct share_work *work = f->owner;
    if (--work->forwards_n > 0)
        return;
    for (struct share_part *part = work->part; part < work->part + work->parts_n; part++) {
        if (part->forward && part->forward->still_holds) {
            part->is_read = false;
            work->hides_leader = true;
        }
    }
    work->acknowledged(b, &work->ack);
}

static void forward_parts(struct broker *b, struct queue_ack *ack)
{
    struct share_work *work = ack->owner;
    for (struct share_part *part = work->part; part < work->part + work->parts_n; part++) {
        if (!part->forward)
            continue;
        *part->forward = (struct queue_forward){.group = work->group,
                                                .member = work->holder,
                                                .principal = ack->principal,
                                                .topic = part->place.topic,
                                                .partition = part->place.partition,
                                                .item = &ack->item[part->first_item],
                                                .items_n = part->items_n,
                                                .done = part_forwarded,
                                                .owner = work};
        queue_forward(b, part->forward);
    }
    if (work->forwards_n == 0)
        work->acknowledged(b, ack);
}

/* ---- acknowledgements ---- */

static bool has_acks(const struct share_part *part)
{
    return part->named && part->named->acknowledgement_batches_n > 0;
}

/* Returns what is wrong with a partition's acknowledgements, or NULL. Counts their runs of one
 * type, and notes whether they renew a lock. */
static const char *acks_fault(const struct wire_share_request_partition *in, uint32_t *runs_n,
                              bool *renews)
{
    int64_t last = -1;
    for (int32_t i = 0; i < in->acknowledgement_batches_n; i++) {
        const struct wire_share_acknowledgement *a = &in->acknowledgement_batches[i];
        if (a->first_offset <= last || a->last_offset < a->first_offset)
            return "acknowledged ranges must ascend and must not overlap";
        last = a->last_offset;
        if (a->acknowledge_types_n != 1 && a->acknowledge_types_n - 1 != last - a->first_offset)
            return "a range must have one acknowledgement type, or one for each offset";
        for (int32_t k = 0; k < a->acknowledge_types_n; k++) {
            int8_t type = a->acknowledge_types[k];
            if (type < QUEUE_GAP || type > QUEUE_RENEW)
                return "unknown acknowledgement type";
            *renews |= type == QUEUE_RENEW;
            *runs_n += k == 0 || type != a->acknowledge_types[k - 1];
        }
    }
    return NULL;
}

static void check_acks(const struct share_work *work, struct share_part *part, bool is_renewal)
{
    bool renews = false;
    const char *fault = acks_fault(part->named, &part->items_n, &renews);
    if (!fault && renews && !is_renewal)
        fault = "a request that renews locks must have version 2 and set IsRenewAck";
    if (!fault && part->items_n > BROKER_SHARE_ACKS_MAX - work->ack.items_n)
        fault = "the request has too many acknowledgements";
    if (part->error && !part->forward) {
        part->ack_error = part->error;
        part->ack_message = NULL;
    } else if (fault) {
        part->ack_error = WIRE_E_INVALID_REQUEST;
        part->ack_message = fault;
    } else if (renews && !work->may_renew) {
        part->ack_error = WIRE_E_INVALID_RECORD_STATE;
        part->ack_message = "the group has share.renew.acknowledge.enable=false";
    }
    if (part->ack_error)
        part->items_n = 0;
}

static void add_items(const struct share_work *work, const struct share_part *part)
{
    struct queue_ack_item *next = &work->ack.item[part->first_item];
    for (int32_t i = 0; i < part->named->acknowledgement_batches_n; i++) {
        const struct wire_share_acknowledgement *a = &part->named->acknowledgement_batches[i];
        for (int32_t k = 0; k < a->acknowledge_types_n; k++) {
            if (k > 0 && a->acknowledge_types[k] == a->acknowledge_types[k - 1])
                continue;
            if (k > 0)
                next[-1].outcome.last = a->first_offset + k - 1;
            *next++ = (struct queue_ack_item){
                .topic = part->place.topic,
                .partition = part->place.partition,
                .holder = work->holder,
                .error = part->error,
                .outcome = {.first = a->first_offset + k,
                            .last = a->last_offset,
                            .verdict = (enum queue_verdict)a->acknowledge_types[k],
                            .delay_ms =
                                a->acknowledge_types[k] == QUEUE_RENEW ? work->settings.lock_ms : 0,
                            .only_extends = true}};
        }
    }
}

/* Applies the acknowledgements, and closes the session if the request says so. `done` may be
 * called before this returns. */
static void acknowledge(struct broker *b, struct share_work *work, int32_t epoch, bool is_renewal,
                        void (*done)(struct broker *b, struct queue_ack *ack))
{
    struct queue_ack *ack = &work->ack;
    for (struct share_part *part = work->part; part < work->part + work->parts_n; part++) {
        if (epoch != EPOCH_OPEN && (part->is_read || has_acks(part)) &&
            work->forwards_n < QUEUE_FORWARDS_MAX && has_moved(b, work, part)) {
            part->forward = arena_zalloc(&work->row->arena, 1, sizeof *part->forward);
            work->forwards_n++;
        }
        if (!has_acks(part))
            continue;
        check_acks(work, part, is_renewal);
        part->first_item = ack->items_n;
        ack->items_n += part->items_n;
    }
    ack->item = arena_zalloc(&work->row->arena, ack->items_n + 1, sizeof *ack->item);
    ack->atomic = true;
    ack->settings = epoch == EPOCH_CLOSE ? NULL : &work->settings; /* a close cannot wait */
    ack->done = forward_parts;
    work->acknowledged = done;
    for (uint32_t i = 0; i < work->parts_n; i++)
        if (work->part[i].items_n > 0)
            add_items(work, &work->part[i]);
    if (ack->items_n > 0)
        queue_acknowledge(b, ack);
    if (epoch == EPOCH_CLOSE)
        queue_return_all(b, work->group, work->holder, false);
    if (ack->items_n == 0)
        forward_parts(b, ack);
}

static int16_t ack_error_of(const struct share_work *work, const struct share_part *part,
                            struct slice *message)
{
    int16_t error = part->ack_error;
    for (uint32_t i = 0; i < part->items_n && !error; i++)
        error = work->ack.item[part->first_item + i].error;
    *message = text_or_null(part->ack_message ? part->ack_message : share_error_message(error));
    return error;
}

/* ---- the session and the parts ---- */

/* The delivery counts, because the record may be what ended the member. */
static void session_lost(struct broker *b, const struct share_session *s)
{
    queue_return_all(b, s->group, s->member, true);
}

/* Opens, advances or closes the session. *out is NULL if it was closed. */
static int16_t use_session(struct broker *b, const struct share_work *work, int32_t epoch,
                           struct share_session **out)
{
    struct conn *c = work->row->conn;
    struct share_session *s = epoch == EPOCH_OPEN
                                  ? share_session_open(b, c, work->group, work->holder)
                                  : share_session_find(b, work->group, work->holder);
    *out = NULL;
    if (!s)
        return epoch == EPOCH_OPEN ? WIRE_E_SHARE_SESSION_LIMIT_REACHED
                                   : WIRE_E_SHARE_SESSION_NOT_FOUND;
    if (epoch == EPOCH_CLOSE) {
        share_session_close(b, s);
        return 0;
    }
    if (epoch != s->next_epoch)
        return WIRE_E_INVALID_SHARE_SESSION_EPOCH;
    s->lost = session_lost;
    share_session_advance(s, c);
    *out = s;
    return 0;
}

static struct share_part *add_part(struct share_work *work, const uint8_t topic_id[16],
                                   int32_t partition)
{
    struct share_part *part = &work->part[work->parts_n++];
    memcpy(part->place.topic.bytes, topic_id, sizeof part->place.topic.bytes);
    part->place.partition = partition;
    return part;
}

/* Allocates the parts, with room for `more_n` others. Returns false if there are too many. */
static bool add_named(struct share_work *work, const struct wire_share_request_topic *topic,
                      int32_t topics_n, size_t more_n, bool is_read)
{
    size_t n = more_n;
    for (int32_t i = 0; i < topics_n; i++)
        n += (size_t)topic[i].partitions_n;
    if (n > 3 * (size_t)BROKER_SHARE_SESSION_PARTITIONS_MAX) /* known, named and forgotten */
        return false;
    work->part = arena_zalloc(&work->row->arena, n + 1, sizeof *work->part);
    for (int32_t i = 0; i < topics_n; i++) {
        for (int32_t k = 0; k < topic[i].partitions_n; k++) {
            const struct wire_share_request_partition *in = &topic[i].partitions[k];
            struct share_part *part = add_part(work, topic[i].topic_id, in->partition_index);
            part->named = in;
            part->is_read = is_read;
        }
    }
    return true;
}

/* Finds the parts of a ShareFetch, and stores those that are read in its session. */
static bool fetch_parts(struct broker *b, struct share_work *work, struct share_session *s)
{
    const struct wire_share_fetch_request *req = work->row->request;
    size_t more_n = s ? s->places_n : 0;
    for (int32_t i = 0; i < req->forgotten_topics_data_n; i++)
        more_n += (size_t)req->forgotten_topics_data[i].partitions_n;
    if (!add_named(work, req->topics, req->topics_n, more_n, s != NULL))
        return false;
    for (uint32_t i = 0; s && i < s->places_n; i++)
        add_part(work, s->place[i].topic.bytes, s->place[i].partition)->is_read = true;
    for (int32_t i = 0; i < req->forgotten_topics_data_n; i++) {
        const struct wire_share_fetch_request_forgotten_topic *t = &req->forgotten_topics_data[i];
        for (int32_t k = 0; k < t->partitions_n; k++)
            add_part(work, t->topic_id, t->partitions[k])->is_forgotten = true;
    }
    share_resolve(b, work);
    struct share_place *place = arena_zalloc(&work->row->arena, work->parts_n + 1, sizeof *place);
    uint32_t n = 0;
    for (uint32_t i = 0; i < work->parts_n; i++)
        if (work->part[i].is_read)
            place[n++] = work->part[i].place;
    return !s || share_session_set(b, s, place, n);
}

/* ---- ShareFetch ---- */

static void fetch_respond(struct broker *b, struct share_work *work)
{
    struct request_row *row = work->row;
    struct wire_share_fetch_response resp = wire_share_fetch_response_default;
    struct wire_share_fetch_response_partition *out =
        arena_zalloc(&row->arena, work->parts_n + 1, sizeof *out);
    struct share_leaders leaders = {0};
    const struct share_part *told = NULL;
    resp.responses = arena_zalloc(&row->arena, work->parts_n + 1, sizeof *resp.responses);
    for (struct share_part *part = work->part; part < work->part + work->parts_n; part++) {
        if (part->error == WIRE_E_COORDINATOR_NOT_AVAILABLE)
            part->error = 0; /* Java's client would fail on it, rather than fetch again */
        if (!part->named && !(part->is_read && part->error) && !share_has_records(part))
            continue;
        if (!told || !share_same_topic(part, told)) {
            struct wire_share_fetch_response_topic *t = &resp.responses[resp.responses_n++];
            memcpy(t->topic_id, part->place.topic.bytes, sizeof t->topic_id);
            t->partitions = out;
        }
        told = part;
        resp.responses[resp.responses_n - 1].partitions_n++;
        *out = share_fetched(row, part);
        out->acknowledge_error_code = ack_error_of(work, part, &out->acknowledge_error_message);
        out->current_leader = share_leader_of(
            b, row, part, out->error_code ? out->error_code : out->acknowledge_error_code,
            &leaders);
        out++;
    }
    resp.node_endpoints = leaders.node;
    resp.node_endpoints_n = leaders.nodes_n;
    resp.acquisition_lock_timeout_ms = work->settings.lock_ms;
    resp.throttle_time_ms = quotas_pause_ms(b, row->conn, WIRE_SHARE_FETCH);
    share_send(b, work, &resp);
}

static void fetch_taken(struct broker *b, struct queue_take *take)
{
    struct share_work *work = take->owner;
    /* The member may have closed its session on another connection. */
    share_taken(b, work, share_session_find(b, work->group, work->holder) == NULL);
    for (struct share_part *part = work->part; part < work->part + work->parts_n; part++)
        if (part->taken && has_moved(b, work, part))
            part->error = 0; /* the next request finds out whether the member may know */
    fetch_respond(b, work);
}

static void fetch_acknowledged(struct broker *b, struct queue_ack *ack)
{
    struct share_work *work = ack->owner;
    const struct wire_share_fetch_request *req = work->row->request;
    work->take.max_records = req->max_records;
    work->take.max_bytes = req->max_bytes;
    work->take.only_waits = req->max_bytes <= 0;
    work->take.wait_ms = work->row->next ? 0 : req->max_wait_ms;
    if (work->hides_leader && work->take.wait_ms > HIDDEN_LEADER_WAIT_MS)
        work->take.wait_ms = HIDDEN_LEADER_WAIT_MS;
    work->take.strict = req->share_acquire_mode == ACQUIRE_STRICT;
    work->take.is_member = true;
    /* Kafka's clients discard their acknowledgements when they turn to a new leader. One that does
     * not can send them with any request but the first. */
    work->take.ends_inherited = req->share_session_epoch != EPOCH_OPEN;
    work->take.done = fetch_taken;
    if (req->max_records <= 0 || !share_take(b, work))
        fetch_respond(b, work);
}

static const char *fetch_fault(const struct wire_share_fetch_request *req)
{
    if (req->is_renew_ack &&
        (req->max_bytes || req->min_bytes || req->max_records || req->max_wait_ms))
        return "a ShareFetch that renews locks must have 0 for bytes, records and wait";
    if (req->share_acquire_mode < 0 || req->share_acquire_mode > ACQUIRE_STRICT)
        return "unknown acquire mode";
    for (int32_t i = 0; i < req->topics_n && req->share_session_epoch == EPOCH_OPEN; i++)
        for (int32_t k = 0; k < req->topics[i].partitions_n; k++)
            if (req->topics[i].partitions[k].acknowledgement_batches_n > 0)
                return "the request that opens a share session cannot acknowledge records";
    return NULL;
}

static void fetch_begin(struct broker *b, struct request_row *row)
{
    const struct wire_share_fetch_request *req = row->request;
    struct share_session *s = NULL;
    const char *why = NULL;
    int16_t error = share_work_begin(b, row, req->group_id, req->member_id, &why);
    if (!error && (why = fetch_fault(req)) != NULL)
        error = WIRE_E_INVALID_REQUEST;
    if (!error)
        error = use_session(b, row->work, req->share_session_epoch, &s);
    if (!error && !fetch_parts(b, row->work, s)) {
        error = WIRE_E_SHARE_SESSION_LIMIT_REACHED;
        why = "the share session, or the node's sessions together, have too many partitions";
        if (s)
            share_session_close(b, s);
    }
    if (!error) {
        acknowledge(b, row->work, req->share_session_epoch, req->is_renew_ack, fetch_acknowledged);
        return;
    }
    struct wire_share_fetch_response resp = wire_share_fetch_response_default;
    resp.error_code = error;
    resp.error_message = text_or_null(why);
    row_answer(b, row, &resp);
}

/* The next request may carry acknowledgements, which must not wait for new records. */
static void fetch_hurry(struct broker *b, struct request_row *row)
{
    struct share_work *work = row->work;
    if (!work->is_taking)
        return;
    queue_take_cancel(b, &work->take);
    for (uint32_t i = 0; i < work->parts_n; i++)
        work->part[i].taken = NULL;
    fetch_respond(b, work);
}

const struct handler handler_share_fetch = {
    .when_head = true,
    .begin = fetch_begin,
    .hurry = fetch_hurry,
    .abandon = share_abandon,
};

/* ---- ShareAcknowledge ---- */

static void acknowledge_respond(struct broker *b, struct queue_ack *ack)
{
    struct share_work *work = ack->owner;
    struct request_row *row = work->row;
    struct wire_share_acknowledge_response resp = wire_share_acknowledge_response_default;
    struct wire_share_acknowledge_response_partition *out =
        arena_zalloc(&row->arena, work->parts_n + 1, sizeof *out);
    struct share_leaders leaders = {0};
    resp.responses = arena_zalloc(&row->arena, work->parts_n + 1, sizeof *resp.responses);
    for (uint32_t i = 0; i < work->parts_n; i++) {
        const struct share_part *part = &work->part[i];
        if (i == 0 || !share_same_topic(part, part - 1)) {
            struct wire_share_acknowledge_response_topic *t = &resp.responses[resp.responses_n++];
            memcpy(t->topic_id, part->place.topic.bytes, sizeof t->topic_id);
            t->partitions = &out[i];
        }
        resp.responses[resp.responses_n - 1].partitions_n++;
        out[i].partition_index = part->place.partition;
        out[i].error_code = ack_error_of(work, part, &out[i].error_message);
        out[i].current_leader = share_leader_of(b, row, part, out[i].error_code, &leaders);
    }
    resp.node_endpoints = leaders.node;
    resp.node_endpoints_n = leaders.nodes_n;
    resp.acquisition_lock_timeout_ms = work->settings.lock_ms;
    row_answer(b, row, &resp);
}

static void acknowledge_begin(struct broker *b, struct request_row *row)
{
    const struct wire_share_acknowledge_request *req = row->request;
    struct share_session *s;
    const char *why = NULL;
    int16_t error = share_work_begin(b, row, req->group_id, req->member_id, &why);
    if (!error && req->share_session_epoch == EPOCH_OPEN)
        error = WIRE_E_INVALID_SHARE_SESSION_EPOCH;
    if (!error && !add_named(row->work, req->topics, req->topics_n, 0, false)) {
        error = WIRE_E_INVALID_REQUEST;
        why = "the request has too many partitions";
    }
    if (!error)
        error = use_session(b, row->work, req->share_session_epoch, &s);
    if (!error) {
        share_resolve(b, row->work);
        acknowledge(b, row->work, req->share_session_epoch, req->is_renew_ack, acknowledge_respond);
        return;
    }
    struct wire_share_acknowledge_response resp = wire_share_acknowledge_response_default;
    resp.error_code = error;
    resp.error_message = text_or_null(why);
    row_answer(b, row, &resp);
}

const struct handler handler_share_acknowledge = {
    .when_head = true,
    .begin = acknowledge_begin,
    .abandon = share_abandon,
};
