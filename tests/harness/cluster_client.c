/* The clients of the simulated cluster: consumers, and an operator who makes topics, takes grants
 * away and gives them back. Producers: cluster_writer.c. */
#include "harness/tiered.h"
#include "harness/workload.h"

#include "catalogue/view_defaults.h"

#include <stdio.h>

enum { LIST_VERSION = 5, EARLIEST = -2 };
enum { ANSWER_US = 3000000, RETRY_US = 50000 };

#define DATA   "t.data"
#define NOTES  "g.notes"
#define SPLITS "q.data"

static const char *const topics[] = {DATA, NOTES, SPLITS, SPLITS ".quarantine"};

const char *client_topic(int partition)
{
    int32_t index;
    return topics[client_place(partition, &index)];
}

int32_t client_index(int partition)
{
    int32_t index;
    client_place(partition, &index);
    return index;
}

uint64_t value_of(struct slice text)
{
    unsigned writer, number;
    char copy[64];
    snprintf(copy, sizeof copy, "%.*s", SLICE_FMT(text));
    if (sscanf(copy, "%u:%u", &writer, &number) != 2)
        return 0;
    return (uint64_t)writer * VALUES_MAX + number + 1;
}

/* ---- frames ---- */

struct buf *client_frame(int16_t api, int16_t version, int32_t correlation, const void *request)
{
    struct bytes out = {0};
    struct wire_request_header h = {
        .api_key = api,
        .api_version = version,
        .correlation_id = correlation,
        .client_id = SLICE_LIT("cluster"),
    };
    size_t start = wire_begin_request(&out, &h);
    int rc = wire_encode_request(api, version, request, &out);
    ASSERT(rc == 0);
    wire_end_frame(&out, start, 0);
    struct buf *frame = buf_from(out.p + 4, out.n - 4);
    bytes_free(&out);
    return frame;
}

void *client_answer(struct cluster *c, const struct buf *frame, int16_t api, int16_t version)
{
    struct slice body;
    struct err err = {0};
    int32_t correlation;
    void *out = NULL;
    arena_reset(&c->arena);
    if (wire_decode_response_header(slice_of(frame->data, frame->n), api, version, &correlation,
                                    &body, &err) ||
        wire_decode_response(api, version, body, &c->arena, &out, &err)) {
        cluster_violation(c, "an answer to API %d cannot be read: %s", api, err.msg);
        return NULL;
    }
    return out;
}

int client_leader(struct cluster *c, int partition, int32_t *epoch)
{
    int first = (int)cluster_random(c, (uint64_t)c->nodes);
    for (int i = 0; i < c->nodes; i++) {
        struct sim_node *n = &c->node[(first + i) % c->nodes];
        if (!node_runs(c, n) || !n->serving)
            continue;
        const struct view *v = view_ref(member_view(n->core));
        const struct view_topic *t = view_topic_by_name(v, slice_str(client_topic(partition)));
        bool there = t && !t->deleted && client_index(partition) < t->partitions_n;
        int leader = there ? t->partition[client_index(partition)].leader : -1;
        if (epoch)
            *epoch = there ? t->partition[client_index(partition)].leader_epoch : -1;
        view_unref(v);
        return leader - 1 < 0 ? -1 : leader - 1;
    }
    return -1;
}

/* ---- consumers ---- */

static void reader_again(struct cluster *c, struct reader *r)
{
    struct sim_conn *k = net_find(c, r->conn);
    if (k)
        net_close_by_client(c, k);
    r->conn = 0;
    r->waiting = false;
    r->wait_until_us = c->now_us + RETRY_US;
}

static struct buf *reader_asks_start(const struct reader *r)
{
    struct wire_list_offsets_request req = wire_list_offsets_request_default;
    struct wire_list_offsets_request_topic t = wire_list_offsets_request_topic_default;
    struct wire_list_offsets_request_partition p = wire_list_offsets_request_partition_default;
    p.partition_index = client_index(r->partition);
    p.current_leader_epoch = r->epoch;
    p.timestamp = EARLIEST;
    t.name = slice_str(client_topic(r->partition));
    t.partitions = &p;
    t.partitions_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    return client_frame(WIRE_LIST_OFFSETS, LIST_VERSION, 1, &req);
}

static struct buf *reader_fetches(const struct reader *r)
{
    struct wire_fetch_request req = wire_fetch_request_default;
    struct wire_fetch_request_topic t = wire_fetch_request_topic_default;
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    p.partition = client_index(r->partition);
    p.current_leader_epoch = r->epoch;
    p.fetch_offset = r->offset;
    p.partition_max_bytes = 4096;
    t.topic = slice_str(client_topic(r->partition));
    t.partitions = &p;
    t.partitions_n = 1;
    req.max_wait_ms = 100;
    req.min_bytes = 1;
    req.max_bytes = 1 << 20;
    req.topics = &t;
    req.topics_n = 1;
    return client_frame(WIRE_FETCH, 12, 1, &req);
}

static void reader_tick(struct cluster *c, struct reader *r, int at)
{
    if (r->waiting && c->now_us - r->sent_us > ANSWER_US)
        reader_again(c, r);
    if (r->waiting || c->now_us < r->wait_until_us)
        return;
    if (!r->conn) {
        int leader = client_leader(c, r->partition, &r->epoch);
        if (leader < 0 || !c->node[leader].up) {
            r->wait_until_us = c->now_us + RETRY_US;
            return;
        }
        struct sim_conn *k = net_open(c, leader, -1);
        k->reader = at;
        r->conn = k->id;
    }
    net_to_server(c, net_find(c, r->conn),
                  r->asks_start ? reader_asks_start(r) : reader_fetches(r));
    r->waiting = true;
    r->start = told_start(c, r->partition, r->epoch);
    r->sent_us = c->now_us;
}

static void reader_records(struct cluster *c, struct reader *r, struct slice records)
{
    while (records.n > 0 && !c->result->violated) {
        struct wire_batch batch;
        struct err err = {0};
        struct bytes scratch = {0};
        struct slice plain;
        struct wire_record_iter it;
        struct wire_record rec;
        if (wire_batch_parse(records, &batch, &err) || !wire_batch_crc_ok(&batch) ||
            wire_batch_records(&batch, 1 << 20, NULL, &scratch, &plain, &err)) {
            cluster_violation(c, "a consumer is served nonsense: %s", err.msg);
            return;
        }
        wire_record_iter_init(&it, plain, &batch, r->partition != SPLIT);
        while (wire_record_next(&it, &rec, &err) == 1) {
            int64_t offset = batch.base_offset + rec.offset_delta;
            if (offset < r->offset)
                continue;
            if (offset != r->offset && r->partition != SPLIT)
                cluster_violation(c, "a consumer misses offset %lld", (long long)r->offset);
            check_read(c, r->partition, offset, rec.value);
            r->offset = offset + 1;
            c->result->read++;
        }
        if (r->offset <= wire_batch_last_offset(&batch))
            r->offset = wire_batch_last_offset(&batch) + 1; /* the last ones may be empty */
        bytes_free(&scratch);
        records.p += batch.bytes.n;
        records.n -= batch.bytes.n;
    }
}

/* True: an error, and the reader begins again. */
static bool reader_refused(struct cluster *c, struct reader *r, int16_t error)
{
    /* A leader whose high watermark is not as far yet says 1 or 78: the position is right. */
    if (error && !wire_error_is_retriable(error) && error != WIRE_E_OFFSET_OUT_OF_RANGE)
        cluster_violation(c, "a consumer got error %d", error);
    if (error)
        reader_again(c, r);
    return error != 0;
}

static void reader_hears_start(struct cluster *c, struct reader *r, const struct buf *frame)
{
    const struct wire_list_offsets_response *resp =
        client_answer(c, frame, WIRE_LIST_OFFSETS, LIST_VERSION);
    if (!resp)
        return;
    const struct wire_list_offsets_response_partition *p = &resp->topics[0].partitions[0];
    if (reader_refused(c, r, p->error_code))
        return;
    check_start(c, r->partition, r->epoch, p->offset, r->start);
    r->asks_start = false;
    r->offset = p->offset;
}

static void reader_hear(struct cluster *c, struct reader *r, const struct buf *frame)
{
    r->waiting = false;
    if (r->asks_start) {
        reader_hears_start(c, r, frame);
        return;
    }
    const struct wire_fetch_response *resp = client_answer(c, frame, WIRE_FETCH, 12);
    if (!resp)
        return;
    const struct wire_fetch_response_partition *p = &resp->responses[0].partitions[0];
    if (p->error_code != WIRE_E_NOT_LEADER_OR_FOLLOWER && p->log_start_offset >= 0)
        check_start(c, r->partition, r->epoch, p->log_start_offset, r->start);
    if (p->error_code == WIRE_E_OFFSET_OUT_OF_RANGE && r->offset < p->log_start_offset)
        r->asks_start = true;
    if (reader_refused(c, r, p->error_code))
        return;
    reader_records(c, r, p->records);
    /* From the beginning again now and then: what was read must stay as it was. */
    if (!c->ending && cluster_random(c, 200) == 0) {
        r->offset = 0;
        r->asks_start = cluster_random(c, 2);
    }
}

/* ---- all clients ---- */

void client_open_all(struct cluster *c)
{
    writer_open_all(c);
    for (int i = 0; i < READERS; i++)
        c->reader[i].partition = i % PARTITIONS;
    ladder_open(c);
    committers_open(c);
    members_open(c);
}

void client_tick(struct cluster *c)
{
    client_operator(c);
    schemas_step(c);
    if (c->topics_made)
        workloads_tick(c);
}

static void basic_tick(struct cluster *c)
{
    for (int i = 0; i < WRITERS; i++)
        writer_tick(c, i);
    for (int i = 0; i < READERS; i++)
        reader_tick(c, &c->reader[i], i);
    ladder_tick(c);
    committers_tick(c);
    members_tick_all(c);
}

void client_receive(struct cluster *c, struct sim_conn *k, struct buf *frame)
{
    if (k->writer >= 0)
        writer_receive(c, k, frame);
    else if (k->reader >= 0 && c->reader[k->reader].conn == k->id)
        reader_hear(c, &c->reader[k->reader], frame);
    else if (k->caller && k->caller->conn == k->id)
        caller_hear(c, k->caller, frame);
    buf_unref(frame);
}

void client_closed(struct cluster *c, struct sim_conn *k)
{
    if (k->writer >= 0)
        writer_closed(c, k);
    else if (k->reader >= 0 && c->reader[k->reader].conn == k->id)
        reader_again(c, &c->reader[k->reader]);
    else if (k->caller && k->caller->conn == k->id)
        k->caller->lost(c, k->caller);
}

static bool basic_is_done(struct cluster *c, char *why, size_t size)
{
    for (int i = 0; i < WRITERS; i++)
        if (!c->writer[i].last || c->writer[i].acked < c->writer[i].last)
            return false;
    return committers_are_done(c) && members_are_settled(c, why, size) &&
           ladder_is_climbed(c, why, size) && check_whole(c, why, size);
}

const struct workload workload_basic = {
    .option = "--basic",
    .tick = basic_tick,
    .is_done = basic_is_done,
    .check_end = check_end,
};

/* ---- the operator ---- */

static struct document *parse_document(struct cluster *c, const struct json_doc *doc, uint32_t node,
                                       struct document_errors *errors)
{
    const struct view *v = catalogue_view(c->truth);
    struct defaults_source defaults = view_defaults(v);
    struct document *d = document_parse_with_defaults(doc, node, &defaults, errors);
    view_unref(v);
    return d;
}

struct request *client_documents(struct cluster *c, const char *documents)
{
    struct json_doc doc = {0};
    struct err err = {0};
    struct document_errors errors = {0};
    if (c->setup == 0) /* before its last bracket */
        documents = arena_printf(&c->arena, "%.*s%s]", (int)strlen(documents) - 1, documents,
                                 ladder_documents(c));
    int rc = json_parse(&doc, slice_str(documents), NULL, &err);
    ASSERT(rc == 0);
    struct request *r = request_new(REQUEST_APPLY);
    r->apply.documents_n = doc.node[0].count;
    r->apply.documents = mem_zalloc(r->apply.documents_n, sizeof *r->apply.documents);
    size_t n = 0;
    for (uint32_t i = json_first(&doc, 0); i != JSON_NONE; i = json_sibling(&doc, 0, i)) {
        struct request_document *d = &r->apply.documents[n++];
        d->document = parse_document(c, &doc, i, &errors);
        if (!d->document || document_compile(d->document, &d->schema, &errors))
            cluster_violation(c, "document refused: %s", errors.n ? errors.item[0].detail : "?");
        else if (d->document->kind == DOCUMENT_TOPIC)
            tiered_note_document(c, json_raw(&doc, i));
    }
    document_errors_free(&errors);
    json_free(&doc);
    return r;
}

void client_apply(struct cluster *c, const char *documents)
{
    control_ask(c, &c->node[c->leader], client_documents(c, documents), ASK_OPERATOR);
}

#define GRANT(topics)                                                                              \
    "[{\"kind\":\"Producer\",\"name\":\"notes\",\"team\":\"ops\",\"topics\":[" topics              \
    "],\"principals\":[\"anonymous\"]}]"

static void make_topic(struct cluster *c)
{
    char bytes[16];
    struct view_config config[] = {{SLICE_LIT("min.insync.replicas"), SLICE_LIT("2")},
                                   {SLICE_LIT("retention.bytes"), SLICE_NULL}};
    snprintf(bytes, sizeof bytes, "%u", c->options.retention_bytes);
    struct request *r = request_new(REQUEST_TOPIC_CREATE);
    r->name = SLICE_LIT(DATA);
    r->topic.partitions = 3;
    r->topic.replicas = REPLICATION;
    config[1].value = arena_copy(&r->arena, slice_of(bytes, strlen(bytes)));
    r->topic.config = (const void *)arena_copy(&r->arena, slice_of(config, sizeof config)).p;
    r->topic.config_n = c->options.retention_bytes ? 2 : 1;
    control_ask(c, &c->node[c->leader], r, ASK_OPERATOR);
}

static bool all_serve(const struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    int n = 0;
    for (size_t i = 0; i < v->nodes_n; i++)
        n += !v->node[i].fenced;
    view_unref(v);
    return n == c->nodes;
}

void client_operator(struct cluster *c)
{
    const struct sim_node *leader = c->leader < 0 ? NULL : &c->node[c->leader];
    if (c->setup_asked || !leader || !leader->core || !member_clockwork(leader->core))
        return;
    if (c->setup < 2) {
        if (!all_serve(c))
            return;
        c->setup_asked = true;
        if (c->setup == 0)
            client_apply(c,
                         "[{\"kind\":\"Policy\",\"name\":\"free\",\"prefix\":\"t.\","
                         "\"governance\":\"off\"},"
                         "{\"kind\":\"Team\",\"name\":\"ops\"},"
                         "{\"kind\":\"Producer\",\"name\":\"notes\",\"team\":\"ops\",\"topics\":"
                         "[\"g.*\"],\"principals\":[\"anonymous\"]},"
                         "{\"kind\":\"Topic\",\"name\":\"" NOTES "\",\"team\":\"ops\",\"value\":{"
                         "\"format\":\"bytes\"},\"partitions\":1,\"replicas\":1},"
                         "{\"kind\":\"Producer\",\"name\":\"splits\",\"team\":\"ops\",\"topics\":"
                         "[\"q.*\"],\"principals\":[\"anonymous\"]},"
                         "{\"kind\":\"Topic\",\"name\":\"" SPLITS "\",\"team\":\"ops\",\"value\":{"
                         "\"format\":\"bytes\"},\"partitions\":1,\"replicas\":3,"
                         "\"min_insync_replicas\":2,\"limits\":{\"record\":16},"
                         "\"mode\":\"quarantine\"}]");
        else
            make_topic(c);
        return;
    }
    if (!c->topics_made || !c->options.revoke_ms)
        return;
    if (c->ending ? c->revoked : cluster_random(c, c->options.revoke_ms) < 7) {
        c->setup_asked = true;
        if (c->revoked) {
            c->revoked = false; /* from now on it may be accepted again */
            client_apply(c, GRANT("\"g.*\""));
        } else {
            c->revoke_asked = true;
            client_apply(c, GRANT("\"other\""));
        }
    }
}

void client_operator_done(struct cluster *c, const struct result *result)
{
    c->setup_asked = false;
    bool done = result->code == ERR_OK;
    cluster_trace(c, "the operator hears: %s %s", done ? "done" : result->reason,
                  done ? "" : result->message);
    if (c->setup < 2) {
        if (!done && result->code != ERR_UNAVAILABLE) {
            cluster_violation(c, "setup %d: %s %s", c->setup, result->reason, result->message);
            return;
        }
        c->setup += done || !strcmp(result->reason, "topic.exists");
        if (c->setup == 2) {
            const struct view *v = catalogue_view(c->truth);
            for (size_t i = 0; i < sizeof topics / sizeof *topics; i++)
                c->topic[i] = view_topic_by_name(v, slice_str(topics[i]))->id;
            view_unref(v);
            c->topics_made = true;
        }
        return;
    }
    bool revoking = c->revoke_asked;
    c->revoke_asked = false;
    if (done && revoking) {
        c->revoked = true;
        c->revoked_us = c->now_us;
        c->result->revokes++;
    } else if (!done) {
        /* Made or not: the grant is given (again) next, and until then nothing is concluded. */
        c->revoked = true;
        c->revoked_us = INT64_MAX;
    }
}
