/* Produce (0): a client's write. Checks its permissions, hands its batches to an append
 * (broker/partitions/append.h), and gathers the results into one response. */
#include "broker/old_forms.h"
#include "broker/partitions/produce.h"
#include "broker/partitions/sequence.h"
#include "broker/sessions/nodes.h"
#include "broker/sessions/quotas.h"
#include "kafka/denied.h"
#include "kafka/handlers.h"
#include "kafka/restoring.h"
#include "kafka/transaction.h"

enum { PRODUCE_ZSTD = 7, PRODUCE_BY_ID = 13 };

struct produce_work {
    struct append append; /* its parts are in the order of the request */
    struct request_row *row;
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

static bool produce_any_error(const struct append *a)
{
    for (uint32_t i = 0; i < a->parts_n; i++)
        if (a->part[i].error)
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

static void produce_tell_records(struct arena *arena, const struct produce_part *part,
                                 struct wire_produce_response_partition *o)
{
    o->record_errors_n = part->record_errors_n;
    o->record_errors = arena_alloc(arena, (size_t)o->record_errors_n * sizeof *o->record_errors);
    for (int32_t i = 0; i < o->record_errors_n; i++)
        o->record_errors[i] = (struct wire_produce_response_record_error){
            part->record_error[i].batch_index, part->record_error[i].message};
}

static void produce_finish(struct broker *b, struct append *a)
{
    struct request_row *row = OWNER_OF(a, struct produce_work, append)->row;
    const struct wire_produce_request *req = row->request;
    if (req->acks == 0) {
        /* There is no response, so signal an error by closing the connection, as Kafka does. */
        struct conn *c = idmap_get(&b->sessions.conns, row->conn_id);
        if (c && produce_any_error(a))
            conn_close(b, c, "a batch that was sent with acks=0 was refused");
        row_drop(b, row);
        return;
    }
    struct wire_produce_response *resp = arena_alloc(&row->arena, sizeof *resp);
    *resp = wire_produce_response_default;
    resp->responses = arena_alloc(&row->arena, (size_t)req->topic_data_n * sizeof *resp->responses);
    resp->responses_n = req->topic_data_n;
    const struct produce_part *part = a->part;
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
            if (part->record_errors_n)
                produce_tell_records(&row->arena, part, o);
            o->repeats = part->repeats;
            o->outcomes = part->outcome;
            o->outcomes_n = part->outcomes_n;
            o->error_message = text_or_null(part->error_message);
            moved |= part->error == WIRE_E_NOT_LEADER_OR_FOLLOWER;
        }
    }
    if (moved)
        produce_tell_leaders(b, row, resp);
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
    (void)c;
    return req->acks == 0;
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

static struct append *produce_new_append(struct broker *b, struct request_row *row,
                                         const struct conn *c)
{
    const struct wire_produce_request *req = row->request;
    struct produce_work *work = row->work = arena_alloc(&row->arena, sizeof *work);
    bool by_api = row->conn && row->conn->by_api;
    bool by_gateway = c && c->by_gateway;
    work->row = row;
    work->append = (struct append){
        .origin = by_api ? old_form_origin(req, restore_by(b, row)) : APPEND_CLIENT,
        .buf = row->frame,
        .arena = &row->arena,
        .principal = arena_copy(&row->arena, conn_principal(c)), /* outlives the connection */
        .client_id = row->header.client_id,
        .transactional_id = req->transactional_id,
        .payer = row->conn_id,
        .acks = req->acks,
        .forbids_zstd = row->header.api_version < PRODUCE_ZSTD,
        .timeout_ms = req->timeout_ms,
        .lists_outcomes = req->lists_outcomes,
        .unconverted = req->unconverted,
        .unconverted_n = by_gateway ? req->unconverted_n : 0,
        .source.leader_epoch = -1,
        .done = produce_finish,
    };
    if (req->writes_object && by_gateway)
        work->append.origin = APPEND_OBJECT;
    uint32_t parts_n = 0;
    for (int32_t i = 0; i < req->topic_data_n; i++)
        parts_n += (uint32_t)req->topic_data[i].partition_data_n;
    append_begin(&work->append, parts_n);
    return &work->append;
}

/* Returns an error that applies to all partitions of the topic, or 0. */
static int16_t produce_topic_error(struct broker *b, const struct request_row *row,
                                   enum append_origin origin, struct slice name, int16_t refused)
{
    if (!refused && (name.n || row->header.api_version < PRODUCE_BY_ID))
        refused = access_refused(b, row, ACCESS_WRITE, ACCESS_TOPIC, name);
    bool redrives = append_is_redrive(origin) && !refused;
    if (redrives && !access_may_redrive(b, row, name))
        refused = WIRE_E_TOPIC_AUTHORIZATION_FAILED;
    if (refused == WIRE_E_TOPIC_AUTHORIZATION_FAILED)
        denied_tell(b, row, redrives ? ACCESS_ALTER : ACCESS_WRITE, ACCESS_TOPIC, name);
    return refused;
}

static void produce_begin(struct broker *b, struct request_row *row)
{
    const struct wire_produce_request *req = row->request;
    struct conn *c = idmap_get(&b->sessions.conns, row->conn_id);
    struct append *a = produce_new_append(b, row, c);
    quotas_charge(b, c, QUOTA_PRODUCE, row->frame->n);
    if (c) /* throttle now: more may be in the socket, and acks=0 has no response */
        quotas_rest(b, c, WIRE_PRODUCE);
    int16_t whole = produce_request_error(b, row);
    if (row->header.api_version >= PRODUCE_BY_ID)
        produce_name_topics(b, row);
    struct produce_part *part = a->part;
    for (int32_t i = 0; i < req->topic_data_n; i++) {
        const struct wire_produce_request_topic *in = &req->topic_data[i];
        int16_t refused = produce_topic_error(b, row, a->origin, in->name, whole);
        struct topic_row *t = refused ? NULL : topic_by_name(b, in->name);
        for (int32_t j = 0; j < in->partition_data_n; j++, part++) {
            int32_t index = in->partition_data[j].index;
            int16_t error = refused;
            struct partition *p = refused ? NULL : restore_find_partition(b, row, t, index, &error);
            if (p) {
                append_add(b, part, p, in->partition_data[j].records);
                continue;
            }
            if (!refused)
                sequence_unled(b);
            if (!refused && !t)
                produce_explain_unknown(b, part, in->name, index);
            else
                append_fail(b, part, error, NULL);
        }
    }
    append_release(b, a);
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
    .abandon = produce_abandon,
};
