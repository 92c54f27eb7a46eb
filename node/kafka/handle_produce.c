/* Produce (0): a client's write. Checks its permissions, hands its batches to an append
 * (broker/partitions/append.h), and gathers the results into one response. */
#include "broker/partitions/rejected.h"
#include "broker/sessions/isolation.h"
#include "broker/sessions/nodes.h"
#include "broker/sessions/off_primary.h"
#include "broker/sessions/quotas.h"
#include "catalogue/access/view_permits.h"
#include "kafka/access/checks.h"
#include "kafka/handlers.h"
#include "kafka/software.h"
#include "kafka/transactions/transaction.h"
#include "kafka/writes.h"
#include "policy/delivery/once_headers.h"
#include "wire/outcome.h"

enum { PRODUCE_ZSTD = 7, PRODUCE_RECORD_ERRORS = 8, PRODUCE_BY_ID = 13 };
enum {
    KAFKA_PYTHON_LAST_PATCH = 13
}; /* of 3.0, the last version that adapt_rejection was tested with */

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
                !conn_is_off_primary(b, row->conn) && !b->is_isolated &&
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

/* With acks=0, closing the connection is the only way to signal an error, as in Kafka. That loses
 * the requests that the client has sent since, so it is not done for invalid records. */
static bool produce_must_close(const struct append *a)
{
    for (uint32_t i = 0; i < a->parts_n; i++)
        if (a->part[i].error && a->part[i].record_errors_n == 0)
            return true;
    return false;
}

/* An unknown or deleted topic ID has its own error, which makes clients look up the new ID. */
static int16_t produce_error(const struct broker *b, const struct request_row *row,
                             const struct wire_produce_request_topic *in, int16_t error)
{
    if (error == WIRE_E_NOT_ENOUGH_REPLICAS && conn_should_leave(b, row->conn))
        return WIRE_E_NOT_LEADER_OR_FOLLOWER;
    bool gone = error == WIRE_E_UNKNOWN_TOPIC_OR_PARTITION &&
                row->header.api_version >= PRODUCE_BY_ID && !topic_by_id_live(b, in->topic_id);
    return gone ? WIRE_E_UNKNOWN_TOPIC_ID : error;
}

static bool lacks_clearance(const struct broker *b, const struct request_row *row,
                            struct slice topic)
{
    const struct view_topic *t = view_topic_by_name(b->view, topic);
    return t && !t->deleted && clearance_is_lacking(b, row, t);
}

/* Whoever reads a record masked knows its ID and its other fields. If told whether another record
 * differs from it, they could test guesses of the rest. */
static bool must_hide_reuse(const struct broker *b, const struct request_row *row,
                            struct slice topic)
{
    const struct access_need reading = {ACCESS_READ, ACCESS_TOPIC};
    return row->conn && lacks_clearance(b, row, topic) &&
           view_permits_client(b->view, &row->conn->caller, reading, topic);
}

/* Can outcomes tell whether these records equal stored ones that the sender reads masked, or has
 * not sent? That takes `once` or an idempotency key. Keys in compressed batches are ignored, so the
 * header's name cannot be hidden. */
static bool outcomes_compare(const struct broker *b, const struct request_row *row,
                             const struct wire_produce_request_topic *in)
{
    const struct view_topic *t = view_topic_by_name(b->view, in->name);
    if (!t->contract || view_is_ladder(t) ||
        (t->contract->once.id != ONCE_NONE && must_hide_reuse(b, row, in->name)))
        return true;
    for (int32_t i = 0; i < in->partition_data_n; i++) {
        struct slice records = in->partition_data[i].records;
        if (records.n &&
            memmem(records.p, records.n, IDEMPOTENCY_HEADER, strlen(IDEMPOTENCY_HEADER)))
            return true;
    }
    return false;
}

static void list_twice(struct arena *arena, struct wire_produce_response_partition *o)
{
    ASSERT(o->record_errors_n == 1);
    struct wire_produce_response_record_error *twice = arena_alloc(arena, 2 * sizeof *twice);
    twice[0] = twice[1] = o->record_errors[0];
    o->record_errors = twice;
    o->record_errors_n = 2;
}

/* Gives a rejection the form from which the client's library draws the right conclusions. */
static void adapt_rejection(const struct produce_part *part,
                            struct wire_produce_response_partition *o)
{
    /* confluent-kafka shows no message, so the blocking package knows the verdict by its code. It
     * halves the batch until it has found the records. */
    if (part->has_reused && part->append->rejects_reused) {
        o->error_code = WIRE_E_DUPLICATE_RESOURCE;
        o->record_errors_n = 0;
        return;
    }
    /* kafka-python 3.0 never sends again after INVALID_RECORD, but takes a new producer ID after
     * OUT_OF_ORDER_SEQUENCE_NUMBER. If several records are listed, it raises InvalidRecordError for
     * them whatever the code, so the application sees the same errors as with INVALID_RECORD. */
    bool renews = rejected_needs_new_id(part);
    /* librdkafka tells the valid records from the invalid ones only if several are listed. */
    bool marks = part->append->library == APPEND_LIBRARY_RDKAFKA && part->batch.records_count > 1;
    if (renews)
        o->error_code = WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER;
    if ((renews || marks) && o->record_errors_n == 1)
        list_twice(part->append->arena, o);
}

/* By the name and version that the client has sent in ApiVersions (KIP-511). */
static enum append_library library_of(const struct request_row *row, const struct conn *c)
{
    static const char python[] = "kafka-python/3.0.";
    struct slice software = slice_str(c ? c->software : "");
    if (row->header.api_version < PRODUCE_RECORD_ERRORS)
        return APPEND_LIBRARY_OTHER;
    if (slice_starts(software, SLICE_LIT("apache-kafka-java/")))
        return APPEND_LIBRARY_JAVA;
    if (c && software_is_librdkafka(c))
        return APPEND_LIBRARY_RDKAFKA;
    bool stops =
        slice_starts(software, slice_str(python)) &&
        slice_to_int(slice_str(c->software + sizeof python - 1), KAFKA_PYTHON_LAST_PATCH) >= 0;
    return stops ? APPEND_LIBRARY_STOPS : APPEND_LIBRARY_OTHER;
}

static void produce_finish(struct broker *b, struct append *a)
{
    struct request_row *row = OWNER_OF(a, struct produce_work, append)->row;
    const struct wire_produce_request *req = row->request;
    struct conn *c = idmap_get(&b->sessions.conns, row->conn_id);
    if (b->is_isolated)
        isolation_note_result(b, c, !produce_any_error(a));
    if (req->acks == 0) {
        if (c && produce_must_close(a))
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
            o->record_errors = writes_record_errors(&row->arena, part);
            o->record_errors_n = part->record_errors_n;
            adapt_rejection(part, o);
            if (c)
                rejected_note_acknowledged(b, in->name, o->index, part);
            if (part->awaits_split)
                quotas_expect_again(row->conn, in->partition_data[j].records.n);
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

static struct append *produce_new_append(struct request_row *row, const struct conn *c)
{
    const struct wire_produce_request *req = row->request;
    struct produce_work *work = row->work = arena_alloc(&row->arena, sizeof *work);
    struct append *a = &work->append;
    work->row = row;
    *a = writes_new_append(row, c);
    a->transactional_id = req->transactional_id;
    a->acks = req->acks;
    a->forbids_zstd = row->header.api_version < PRODUCE_ZSTD;
    a->library = library_of(row, c);
    a->can_split = c && software_halves_batches(c);
    a->rejects_reused = c && software_is_own_package(c);
    a->timeout_ms = req->timeout_ms;
    a->lists_outcomes = req->lists_outcomes;
    a->catalogue_version = (uint64_t)req->catalogue_version;
    a->done = produce_finish;
    uint32_t parts_n = 0;
    for (int32_t i = 0; i < req->topic_data_n; i++)
        parts_n += (uint32_t)req->topic_data[i].partition_data_n;
    append_begin(a, parts_n);
    return a;
}

static void produce_begin(struct broker *b, struct request_row *row)
{
    const struct wire_produce_request *req = row->request;
    struct conn *c = idmap_get(&b->sessions.conns, row->conn_id);
    struct append *a = produce_new_append(row, c);
    writes_charge(b, row, c);
    int16_t whole = produce_request_error(b, row);
    bool by_id = row->header.api_version >= PRODUCE_BY_ID;
    struct produce_part *part = a->part;
    for (int32_t i = 0; i < req->topic_data_n; i++) {
        struct wire_produce_request_topic *in = &req->topic_data[i];
        if (by_id)
            in->name = writes_topic_name(b, row, in->topic_id);
        int16_t refused = whole;
        if (!refused && (in->name.n || !by_id))
            refused = writes_refused(b, row, a->origin, in->name);
        /* Only the gateway limits comparisons to the sender's own idempotency keys. */
        if (!refused && a->lists_outcomes && !(c && c->by_gateway) &&
            lacks_clearance(b, row, in->name) && outcomes_compare(b, row, in))
            refused = WIRE_E_TOPIC_AUTHORIZATION_FAILED;
        bool hides_reuse = !refused && must_hide_reuse(b, row, in->name);
        for (int32_t j = 0; j < in->partition_data_n; j++, part++) {
            const struct wire_produce_request_partition *p = &in->partition_data[j];
            part->hides_reuse = hides_reuse;
            if (refused)
                append_fail(b, part, refused, NULL);
            else
                writes_add(b, row, part, in->name, p->index, p->records);
        }
    }
    append_release(b, a);
}

const struct handler handler_produce = {
    .begin = produce_begin,
    .unanswered = produce_unanswered,
    .abandon = writes_abandon,
};
