/* DescribeQuorum (55): the voters of the control plane (KIP-595, KIP-836, KIP-853). Kafka's tools
 * ask for the one partition of its metadata topic; here it stands for Raft's log. */
#include "broker/catalogue_wait.h"
#include "kafka/handlers.h"

#include "base/json.h"

#define METADATA_TOPIC "__cluster_metadata"

static int64_t number(const struct json_doc *doc, uint32_t object, const char *name)
{
    int64_t value;
    uint32_t at = json_get(doc, object, name);
    return at != JSON_NONE && json_int64(doc, at, &value) ? value : -1;
}

static void quorum_members(struct request_row *row, const struct json_doc *doc,
                           struct wire_describe_quorum_response_partition *o)
{
    uint32_t list = json_get(doc, 0, "members");
    size_t n = list == JSON_NONE ? 0 : doc->node[list].count;
    o->current_voters = arena_alloc(&row->arena, (n + 1) * sizeof *o->current_voters);
    o->observers = arena_alloc(&row->arena, (n + 1) * sizeof *o->observers);
    for (uint32_t i = n ? json_first(doc, list) : JSON_NONE; i != JSON_NONE;
         i = json_sibling(doc, list, i)) {
        uint32_t voter = json_get(doc, i, "voter");
        struct wire_describe_quorum_response_replica *r =
            voter != JSON_NONE && json_type(doc, voter) == JSON_TRUE
                ? &o->current_voters[o->current_voters_n++]
                : &o->observers[o->observers_n++];
        *r = wire_describe_quorum_response_replica_default;
        r->replica_id = (int32_t)number(doc, i, "node");
        r->log_end_offset = number(doc, i, "index");
        r->last_fetch_timestamp = number(doc, i, "heard_ms");
        r->last_caught_up_timestamp = number(doc, i, "caught_up_ms");
    }
}

static void quorum_answer(struct broker *b, struct request_row *row, int16_t error,
                          const struct json_doc *doc)
{
    const struct wire_describe_quorum_request *req = row->request;
    struct wire_describe_quorum_response resp = wire_describe_quorum_response_default;
    resp.error_code = error;
    resp.topics = arena_alloc(&row->arena, ((size_t)req->topics_n + 1) * sizeof *resp.topics);
    for (int32_t i = 0; i < req->topics_n && !error; i++) {
        const struct wire_describe_quorum_request_topic *in = &req->topics[i];
        struct wire_describe_quorum_response_topic *t = &resp.topics[resp.topics_n++];
        bool known = slice_eq_str(in->topic_name, METADATA_TOPIC);
        *t = wire_describe_quorum_response_topic_default;
        t->topic_name = in->topic_name;
        t->partitions_n = in->partitions_n;
        t->partitions =
            arena_alloc(&row->arena, ((size_t)in->partitions_n + 1) * sizeof *t->partitions);
        for (int32_t k = 0; k < in->partitions_n; k++) {
            struct wire_describe_quorum_response_partition *o = &t->partitions[k];
            *o = wire_describe_quorum_response_partition_default;
            o->partition_index = in->partitions[k].partition_index;
            if (!known || o->partition_index != 0) {
                o->error_code = WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
                continue;
            }
            if (row->arena.used_bytes > BROKER_LISTED_BYTES) {
                o->error_code = WIRE_E_INVALID_REQUEST;
                continue;
            }
            o->leader_id = (int32_t)number(doc, 0, "leader");
            o->leader_epoch = (int32_t)number(doc, 0, "term");
            o->high_watermark = number(doc, 0, "committed");
            quorum_members(row, doc, o);
        }
    }
    row_answer(b, row, &resp);
}

static void quorum_told(struct broker *b, struct request_row *row, uint32_t part,
                        const struct result *r)
{
    struct json_doc doc = {0};
    int16_t error = catalogue_error(r);
    (void)part;
    if (!error && json_parse(&doc, bytes_slice(&r->body), NULL, NULL))
        error = WIRE_E_UNKNOWN_SERVER_ERROR;
    quorum_answer(b, row, error, &doc);
    json_free(&doc);
}

static void describe_quorum_begin(struct broker *b, struct request_row *row)
{
    int16_t refused = access_cluster_refused(b, row, ACCESS_DESCRIBE);
    if (refused)
        quorum_answer(b, row, refused, NULL);
    else if (!catalogue_ask(b, request_new(REQUEST_QUORUM), row, 0, quorum_told))
        quorum_answer(b, row, WIRE_E_REQUEST_TIMED_OUT, NULL);
    else
        row_set_deadline(b, row, BROKER_QUORUM_WAIT_MS);
}

static void describe_quorum_expire(struct broker *b, struct request_row *row)
{
    catalogue_row_gone(b, row);
    quorum_answer(b, row, WIRE_E_REQUEST_TIMED_OUT, NULL);
}

const struct handler handler_describe_quorum = {
    .begin = describe_quorum_begin,
    .expire = describe_quorum_expire,
};
