/* Quarantine mode. The leader of a topic's partition sends rejected records to the leader of the
 * matching quarantine partition, which may be this node, in a Produce that clients may not send.
 * That request bypasses the connection's request queue: nodes also fetch over the connection,
 * and the records may be waiting for one of those Fetch requests. */
#include "broker/quarantine.h"
#include "broker/sequence.h"

#include "base/codec.h"
#include "policy/quarantine.h"

#include <stdio.h>

enum { PRODUCE_VERSION = 10, REQUEST_HEAD_BYTES = 1024 /* includes the topic's name */ };

/* ---- on the topic's leader ---- */

static const struct topic_row *quarantine_of(const struct broker *b, const struct topic_row *t)
{
    char name[BROKER_TOPIC_NAME_MAX + 1];
    struct ladder_name l;
    if (view_is_rung(t->view) &&
        view_ladder_name(t->view, &l)) { /* redrive failures stay dead letters */
        const struct view_topic *dead = view_ladder_topic(b->view, &l, LADDER_DEAD);
        return dead ? topic_by_name(b, dead->name) : NULL;
    }
    int n = snprintf(name, sizeof name, "%.*s" QUARANTINE_SUFFIX, SLICE_FMT(t->name));
    const struct topic_row *q =
        n < (int)sizeof name ? topic_by_name(b, slice_of(name, (size_t)n)) : NULL;
    return q && view_is_quarantine(q->view) && q->view->partitions_n > 0 ? q : NULL;
}

bool quarantine_exists(const struct broker *b, const struct topic_row *t)
{
    return (t->view->contract || view_is_rung(t->view)) && quarantine_of(b, t) != NULL;
}

size_t quarantine_max_bytes(const struct broker *b)
{
    size_t room = (size_t)store_room_max(b->store), request = (size_t)b->config.max_request_bytes;
    size_t most = room < request ? room : request;
    return most > REQUEST_HEAD_BYTES ? most - REQUEST_HEAD_BYTES : 0;
}

/* Builds the request, including its length prefix. */
static struct buf *quarantine_request(struct broker *b, const struct produce_part *part,
                                      struct slice topic, int32_t partition, int32_t correlation_id)
{
    struct wire_produce_request_partition p = wire_produce_request_partition_default;
    struct wire_produce_request_topic t = wire_produce_request_topic_default;
    struct wire_produce_request req = wire_produce_request_default;
    struct wire_request_header h = {.api_key = WIRE_PRODUCE,
                                    .api_version = PRODUCE_VERSION,
                                    .correlation_id = correlation_id,
                                    .client_id = SLICE_LIT("writ-quarantine")};
    p.index = partition;
    p.records = buf_bytes(part->job->away);
    t.name = topic;
    t.partition_data = &p;
    t.partition_data_n = 1;
    req.topic_data = &t;
    req.topic_data_n = 1;
    req.acks = part->acks == 1 ? 1 : -1;
    req.timeout_ms = BROKER_QUARANTINE_WAIT_MS;
    req.from_partition = part->partition->index;
    req.from_epoch = part->partition->leader_epoch;
    req.transactional_id = part->gate.id;
    req.from_transaction = part->gate.id.p ? part->gate.number : -1;
    return broker_request(b, &h, &req);
}

const char *quarantine_send(struct broker *b, struct produce_part *part)
{
    const struct topic_row *q = quarantine_of(b, part->partition->topic);
    if (!q)
        return "the topic has no quarantine yet; try again";
    int32_t index = part->partition->index % q->view->partitions_n;
    int32_t leader = q->view->partition[index].leader;
    const struct view_node *to = view_node_by_id(b->view, leader);
    bool own = leader == b->config.node_id;
    if (!own && (!to || to->replica_port <= 0))
        return "the quarantine's partition has no leader; try again";
    b->next_away_id = b->next_away_id % INT32_MAX + 1; /* old IDs are answered before a wrap */
    part->away_id = b->next_away_id;
    part->away_node = leader;
    part->state = PART_QUARANTINING;
    idmap_put(&b->away, part->away_id, part);
    produce_set_time(b, part, BROKER_QUARANTINE_WAIT_MS);
    struct buf *request = quarantine_request(b, part, q->name, index, -(int32_t)part->away_id);
    if (own) {
        row_begin_own(b, buf_from(request->data + 4, request->n - 4));
        buf_unref(request);
    } else {
        broker_peer_send(b, to, request);
    }
    return NULL;
}

static int16_t quarantine_answer(struct slice frame, struct arena *a)
{
    struct slice body;
    int32_t correlation_id;
    void *resp;
    if (wire_decode_response_header(frame, WIRE_PRODUCE, PRODUCE_VERSION, &correlation_id, &body,
                                    NULL) ||
        wire_decode_response(WIRE_PRODUCE, PRODUCE_VERSION, body, a, &resp, NULL))
        return WIRE_E_UNKNOWN_SERVER_ERROR;
    const struct wire_produce_response *r = resp;
    if (r->responses_n != 1 || r->responses[0].partition_responses_n != 1)
        return WIRE_E_UNKNOWN_SERVER_ERROR;
    return r->responses[0].partition_responses[0].error_code;
}

bool quarantine_response(struct broker *b, struct buf *frame)
{
    int32_t correlation_id = frame->n >= 4 ? (int32_t)be32_get(frame->data) : 0;
    if (correlation_id >= 0)
        return false;
    struct produce_part *part = idmap_remove(&b->away, (uint64_t) - (int64_t)correlation_id);
    if (part) { /* otherwise the part no longer waits */
        arena_reset(&b->replica_arena);
        produce_quarantined(b, part, quarantine_answer(buf_bytes(frame), &b->replica_arena));
    }
    buf_unref(frame);
    return true;
}

void quarantine_closed(struct broker *b, int32_t node)
{
    size_t at = 0;
    struct produce_part *part;
    while ((part = idmap_next(&b->away, &at))) {
        if (part->away_node != node)
            continue;
        idmap_remove(&b->away, part->away_id);
        produce_quarantined(b, part, WIRE_E_NETWORK_EXCEPTION);
        at = 0; /* the map changed */
    }
}

bool quarantine_take_own(struct broker *b)
{
    bool any = b->own_answers_n > 0;
    while (b->own_answers_n > 0) {
        struct buf *frame = b->own_answer[--b->own_answers_n];
        bool known = quarantine_response(b, frame);
        ASSERT(known);
    }
    return any;
}

/* ---- on the quarantine's leader ---- */

bool quarantine_by(const struct broker *b, const struct request_row *row)
{
    const struct conn *c = row->conn_id ? idmap_get(&b->conns, row->conn_id) : NULL;
    return !row->conn_id || (c && peer_is_node(c->node));
}

/* Is the sender still the leader of the topic's partition? A failed leader's request may arrive
 * long after its successor sent the same records, when sequence numbers no longer reveal the
 * duplicate. */
static bool quarantine_is_from_leader(const struct broker *b, const struct produce_part *part)
{
    const struct wire_produce_request *req = part->row->request;
    char room[LADDER_NAME_SIZE];
    struct ladder_name l;
    struct slice name;
    if (req->from_epoch < 0)
        return true;
    if (view_ladder_name(part->partition->topic->view, &l))
        name = ladder_name_of(&l, 1, room);
    else if (!quarantine_name(part->partition->topic->name, &name))
        return false;
    const struct topic_row *t = topic_by_name(b, name);
    int32_t i = req->from_partition;
    return t && i >= 0 && i < t->view->partitions_n &&
           t->view->partition[i].leader_epoch == req->from_epoch;
}

/* Rejected records belong to the transaction that sent them. */
static int16_t quarantine_gate(struct broker *b, struct produce_part *part)
{
    const struct wire_produce_request *req = part->row->request;
    if (!(part->batch.attributes & WIRE_BATCH_TRANSACTIONAL))
        return 0;
    if (!req->transactional_id.p || req->from_transaction < 0)
        return WIRE_E_INVALID_TXN_STATE;
    if (!part->gate.id.p)
        part->gate = (struct txn_gate){.id = req->transactional_id,
                                       .producer_id = part->batch.producer_id,
                                       .epoch = part->batch.producer_epoch,
                                       .joins = true,
                                       .number = req->from_transaction};
    return gate_check(b, part->partition, part->row, &part->gate);
}

/* A producer's retry after a lost response arrives here with the same sequence number. Gaps in
 * the sequence are normal: those batches had no rejected records. */
bool quarantine_decide(struct broker *b, struct produce_part *part)
{
    struct partition *p = part->partition;
    struct txn_stored stored;
    struct err why = {0};
    int16_t gate;
    if (wire_batch_parse(part->batch.bytes, &part->batch, &why) ||
        wire_batch_check(&part->batch, &why)) {
        produce_refuse(b, part, WIRE_E_INVALID_RECORD, why.msg);
    } else if (!quarantine_is_from_leader(b, part)) {
        produce_refuse(b, part, WIRE_E_NOT_LEADER_OR_FOLLOWER, NULL);
    } else if (sequence_is_stored(b, p, &part->batch, &stored)) {
        p->topic->counters.duplicates++;
        part->base_offset = stored.base_offset;
        part->needed_offset = stored.last_offset + 1;
        produce_wait(b, part);
    } else if ((part->acks == -1 && !replica_leader_accepts(p->lead)) || store_is_full(b->store) ||
               part->batch.bytes.n > store_room_max(b->store)) {
        produce_refuse(b, part, WIRE_E_NOT_ENOUGH_REPLICAS, NULL);
    } else if (store_room(b->store) < part->batch.bytes.n ||
               (gate = quarantine_gate(b, part)) == TXN_WAIT) {
        return false;
    } else if (gate) {
        produce_refuse(b, part, gate, NULL);
    } else {
        produce_store(b, part, part->row->frame, &part->batch);
        produce_wait(b, part);
    }
    return true;
}
