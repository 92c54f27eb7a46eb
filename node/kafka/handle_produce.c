/* Produce (0): creates one part per partition and gathers the results into one response. */
#include "broker/nodes.h"
#include "broker/once_ask.h"
#include "broker/quarantine.h"
#include "broker/quotas.h"
#include "broker/repair_peer.h"
#include "broker/restore.h"
#include "broker/sequence.h"
#include "kafka/denied.h"
#include "kafka/handlers.h"
#include "kafka/transaction.h"

enum { PRODUCE_BY_ID = 13 };

struct produce_work {
    struct produce_part *part; /* in the order of the request */
    uint32_t parts_n;
};

static void tell_leader(const struct view_partition *p, const struct node_address *node, size_t n,
                        struct wire_produce_response_partition *o,
                        struct wire_produce_response *resp)
{
    const struct node_address *leader = nodes_find(node, n, p->leader);
    int32_t known = 0;
    if (!leader)
        return;
    o->current_leader.leader_id = p->leader;
    o->current_leader.leader_epoch = p->leader_epoch;
    while (known < resp->node_endpoints_n && resp->node_endpoints[known].node_id != p->leader)
        known++;
    if (known == resp->node_endpoints_n)
        resp->node_endpoints[resp->node_endpoints_n++] = (struct wire_produce_response_node){
            leader->id, leader->host, leader->port, leader->rack};
}

/* Adds the current leader and its address (KIP-951), so that clients can skip a metadata
 * refresh. A client that is given a leader without an address may treat it as a nonexistent
 * node. */
static void produce_tell_leaders(const struct broker *b, struct request_row *row,
                                 struct wire_produce_response *resp)
{
    struct node_address *node;
    size_t n = nodes_told(b, row, false, &node);
    resp->node_endpoints = arena_alloc(&row->arena, n * sizeof *resp->node_endpoints);
    for (int32_t i = 0; i < resp->responses_n; i++) {
        const struct wire_produce_response_topic *t = &resp->responses[i];
        const struct topic_row *topic = topic_by_name(b, t->name);
        for (int32_t j = 0; j < t->partition_responses_n; j++) {
            struct wire_produce_response_partition *o = &t->partition_responses[j];
            if (o->error_code == WIRE_E_NOT_LEADER_OR_FOLLOWER && topic &&
                o->index < topic->view->partitions_n)
                tell_leader(&topic->view->partition[o->index], node, n, o, resp);
        }
    }
}

static bool produce_any_error(const struct produce_work *work)
{
    for (uint32_t i = 0; i < work->parts_n; i++)
        if (work->part[i].error)
            return true;
    return false;
}

/* An unknown or deleted topic ID has its own error, which makes clients look up the new ID. */
static int16_t produce_error(const struct broker *b, const struct request_row *row,
                             const struct wire_produce_request_topic *in, int16_t error)
{
    bool gone = error == WIRE_E_UNKNOWN_TOPIC_OR_PARTITION &&
                row->header.api_version >= PRODUCE_BY_ID && !topic_by_id_live(b, in->topic_id);
    return gone ? WIRE_E_UNKNOWN_TOPIC_ID : error;
}

static void produce_finish(struct broker *b, struct request_row *row)
{
    const struct wire_produce_request *req = row->request;
    const struct produce_work *work = row->work;
    if (req->acks == 0) {
        /* There is no response, so signal an error by closing the connection, as Kafka does. */
        struct conn *c = idmap_get(&b->conns, row->conn_id);
        if (c && produce_any_error(work))
            conn_close(b, c, "a batch that was sent with acks=0 was refused");
        row_drop(b, row);
        return;
    }
    struct wire_produce_response *resp = arena_alloc(&row->arena, sizeof *resp);
    *resp = wire_produce_response_default;
    resp->responses = arena_alloc(&row->arena, (size_t)req->topic_data_n * sizeof *resp->responses);
    resp->responses_n = req->topic_data_n;
    const struct produce_part *part = work->part;
    bool moved = false;
    for (int32_t i = 0; i < req->topic_data_n; i++) {
        const struct wire_produce_request_topic *in = &req->topic_data[i];
        struct wire_produce_response_topic *out = &resp->responses[i];
        *out = wire_produce_response_topic_default;
        out->name = in->name;
        memcpy(out->topic_id, in->topic_id, sizeof out->topic_id);
        out->partition_responses_n = in->partition_data_n;
        out->partition_responses = arena_alloc(&row->arena, (size_t)in->partition_data_n *
                                                                sizeof *out->partition_responses);
        for (int32_t j = 0; j < in->partition_data_n; j++, part++) {
            struct wire_produce_response_partition *o = &out->partition_responses[j];
            *o = wire_produce_response_partition_default;
            o->index = in->partition_data[j].index;
            o->error_code = produce_error(b, row, in, part->error);
            o->base_offset = part->base_offset;
            o->log_start_offset = part->start_offset;
            o->log_append_time_ms = part->append_time_ms;
            o->record_errors = part->record_error;
            o->record_errors_n = part->record_errors_n;
            o->repeats = part->repeats;
            o->outcomes = part->outcome;
            o->outcomes_n = part->outcomes_n;
            o->error_message = text_or_null(part->error_message);
            moved |= part->error == WIRE_E_NOT_LEADER_OR_FOLLOWER;
        }
    }
    if (moved)
        produce_tell_leaders(b, row, resp);
    if (row->no_answer)
        row_answer_aside(b, row, resp);
    else
        row_answer(b, row, resp);
}

/* Returns an error that applies to the whole request, or 0. */
static int16_t produce_request_error(struct broker *b, const struct request_row *row)
{
    const struct wire_produce_request *req = row->request;
    if (!wire_api_serves(WIRE_PRODUCE, row->header.api_version))
        return WIRE_E_UNSUPPORTED_VERSION;
    if (req->acks != 0 && req->acks != 1 && req->acks != -1)
        return WIRE_E_INVALID_REQUIRED_ACKS;
    return req->transactional_id.p ? transaction_refused(b, row, req->transactional_id) : 0;
}

static bool produce_unanswered(const struct conn *c, const struct request_row *row)
{
    const struct wire_produce_request *req = row->request;
    return req->acks == 0 || peer_is_node(c->node);
}

/* Clients may not write to topics that the cluster writes itself, and nodes write to no others. */
static void produce_check_writer(struct produce_part *part, const struct view_topic *t,
                                 bool restores, bool quarantines)
{
    if (view_is_ladder(t) && !view_is_rung(t)) /* dead letters: a redrive writes here too */
        return;
    if (!t->internal && (view_is_quarantine(t) ? restores || quarantines : !quarantines))
        return;
    part->error = WIRE_E_INVALID_TOPIC_EXCEPTION;
    part->error_message = view_is_quarantine(t)
                              ? "a quarantine accepts only records that its topic rejected"
                              : "the topic is internal";
    part->partition = NULL;
}

/* Resolves topic IDs to names, including those of deleted topics, so that their producers can be
 * informed. The name stays empty if the ID is unknown or another topic has taken the name. */
static void produce_name_topics(const struct broker *b, struct request_row *row)
{
    const struct wire_produce_request *req = row->request;
    for (int32_t i = 0; i < req->topic_data_n; i++) {
        struct wire_produce_request_topic *in = &req->topic_data[i];
        struct topic_id id;
        memcpy(id.bytes, in->topic_id, sizeof id.bytes);
        const struct view_topic *t = view_topic_by_id(b->view, &id);
        const struct topic_row *live = t ? topic_by_name(b, view_topic_name(t)) : NULL;
        if (t && (!live || memcmp(live->id.bytes, id.bytes, sizeof id.bytes) == 0))
            in->name = arena_copy(&row->arena, view_topic_name(t));
    }
}

static void produce_begin(struct broker *b, struct request_row *row)
{
    const struct wire_produce_request *req = row->request;
    if (req->once_question.p && quarantine_by(b, row)) {
        once_ask_answer(b, row);
        return;
    }
    if (req->copy_request.p && quarantine_by(b, row)) {
        repair_peer_serve(b, row);
        return;
    }
    struct produce_work *work = arena_alloc(&row->arena, sizeof *work);
    work->parts_n = 0;
    for (int32_t i = 0; i < req->topic_data_n; i++)
        work->parts_n += (uint32_t)req->topic_data[i].partition_data_n;
    work->part = arena_zalloc(&row->arena, work->parts_n, sizeof *work->part);
    row->work = work;
    row->left = work->parts_n + 1; /* one for this function */
    struct conn *c = idmap_get(&b->conns, row->conn_id);
    quotas_charge(b, c, QUOTA_PRODUCE, row->frame->n);
    if (c) /* throttle now: more may be in the socket, and acks=0 has no response */
        quotas_rest(b, c, WIRE_PRODUCE);
    int16_t whole = produce_request_error(b, row);
    bool restores = restore_by(b, row), quarantines = quarantine_by(b, row);
    bool by_id = row->header.api_version >= PRODUCE_BY_ID;
    if (by_id)
        produce_name_topics(b, row);
    struct produce_part *part = work->part;
    for (int32_t i = 0; i < req->topic_data_n; i++) {
        const struct wire_produce_request_topic *in = &req->topic_data[i];
        int16_t refused = whole;
        if (!whole && (in->name.n || !by_id))
            refused = access_refused(b, row, ACCESS_WRITE, ACCESS_TOPIC, in->name);
        bool redrives = req->redrives && !refused && row->conn && row->conn->by_api;
        if (redrives && !access_may_redrive(b, row, in->name))
            refused = WIRE_E_TOPIC_AUTHORIZATION_FAILED;
        if (refused == WIRE_E_TOPIC_AUTHORIZATION_FAILED)
            denied_tell(b, row, redrives ? ACCESS_ALTER : ACCESS_WRITE, ACCESS_TOPIC, in->name);
        struct topic_row *t = refused ? NULL : topic_by_name(b, in->name);
        for (int32_t j = 0; j < in->partition_data_n; j++, part++) {
            part->row = row;
            part->acks = req->acks;
            part->redrives = redrives ? req->redrives : 0;
            part->base_offset = part->start_offset = part->append_time_ms = -1;
            part->error = refused;
            if (!refused)
                part->partition =
                    restore_find_partition(b, row, t, in->partition_data[j].index, &part->error);
            if (part->partition)
                produce_check_writer(part, t->view, restores, quarantines);
            if (part->partition) {
                (quarantines ? produce_quarantine
                 : restores  ? produce_restore
                             : produce_admit)(b, part, in->partition_data[j].records);
                continue;
            }
            if (!refused)
                sequence_unled(b);
            if (!refused && !t)
                produce_explain_unknown(b, part, in->name, in->partition_data[j].index);
            if (part->error < METRIC_ERRORS)
                b->metrics.produce_error[part->error]++;
            part->state = PART_ANSWERED;
            row->left--;
        }
    }
    if (--row->left == 0)
        produce_finish(b, row);
}

/* With acks=all, times out appended batches that have waited for replicas for the client's
 * timeout. A batch that is not yet appended waits only for this node, and its timeout starts
 * when it is appended. */
static void produce_expire(struct broker *b, struct request_row *row)
{
    struct produce_work *work = row->work;
    struct produce_part *next = NULL;
    row->left++; /* the row must outlive the loop */
    for (uint32_t i = 0; i < work->parts_n; i++) {
        struct produce_part *part = &work->part[i];
        bool stored = part->state == PART_APPENDED && part->acks == -1;
        if (!stored && part->state != PART_QUARANTINING)
            continue;
        if (part->until_ms > b->now_ms)
            next = next && next->until_ms <= part->until_ms ? next : part;
        else if (stored)
            produce_expired(b, part);
        else
            produce_quarantined(b, part, WIRE_E_REQUEST_TIMED_OUT);
    }
    if (--row->left == 0)
        produce_finish(b, row);
    else if (next && next->until_ms < INT64_MAX)
        produce_set_time(b, next, next->until_ms - b->now_ms);
}

/* The connection is gone, but batches in progress continue, and appended ones are kept. */
static bool produce_abandon(struct broker *b, struct request_row *row)
{
    (void)b;
    (void)row;
    return false;
}

const struct handler handler_produce = {
    .begin = produce_begin,
    .unanswered = produce_unanswered,
    .resume = produce_finish,
    .expire = produce_expire,
    .abandon = produce_abandon,
};
