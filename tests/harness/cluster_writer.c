/* The producers of the simulated cluster. Each keeps five batches under way, numbers its values,
 * and does what idempotent clients do: after an error it waits for the other answers and sends
 * again in order, on the same connection if the leader is the same; it may find a new leader while
 * batches are under way at the old one; it gets ids by InitProducerId, raises its epoch by itself,
 * and asks for another id. No gap is its own doing, so it must never be told 45.
 *
 * Beside that it tries what must be refused: batches of a fenced epoch and batches far ahead. They
 * hold a value that is nobody's, so to find one in a log is a violation. */
#include "harness/cluster_impl.h"

#include <stdio.h>

enum {
    ANSWER_US = 3000000,
    RETRY_US = 50000,
    PER_TICK = 2,
    END_VALUES = 40,
    IDS_MAX = 4096,
    FAR_AHEAD = 1000000,
};

static int writer_at(const struct cluster *c, const struct writer *w)
{
    return (int)(w - c->writer);
}

static void close_conn(struct cluster *c, uint64_t conn)
{
    struct sim_conn *k = net_find(c, conn);
    if (k)
        net_close_by_client(c, k);
}

static struct sim_conn *open_conn(struct cluster *c, const struct writer *w, int server)
{
    struct sim_conn *k = net_open(c, server, -1);
    k->writer = writer_at(c, w);
    return k;
}

/* ---- batches ---- */

static void send_batch(struct cluster *c, const struct writer *w, uint64_t conn, int16_t epoch,
                       int32_t sequence, const char *text)
{
    struct wire_produce_request req = wire_produce_request_default;
    struct wire_produce_request_topic t = wire_produce_request_topic_default;
    struct wire_produce_request_partition p = wire_produce_request_partition_default;
    struct wire_batch_builder bb;
    struct bytes batch = {0};
    struct err err = {0};
    wire_batch_builder_init(&bb, 0);
    bb.producer_id = w->producer_id;
    bb.producer_epoch = epoch;
    bb.base_sequence = sequence;
    wire_batch_builder_add(&bb, c->now_us / 1000, SLICE_NULL, slice_str(text), NULL, 0);
    int rc = wire_batch_builder_finish(&bb, &batch, &err);
    ASSERT(rc == 0);
    wire_batch_builder_free(&bb);
    p.index = client_index(w->partition);
    p.records = bytes_slice(&batch);
    t.name = slice_str(client_topic(w->partition));
    t.partition_data = &p;
    t.partition_data_n = 1;
    req.acks = -1;
    req.timeout_ms = 2000;
    req.topic_data = &t;
    req.topic_data_n = 1;
    net_to_server(c, net_find(c, conn), client_frame(WIRE_PRODUCE, 9, sequence, &req));
    bytes_free(&batch);
}

static void writer_send(struct cluster *c, struct writer *w)
{
    char text[64];
    int number = w->sent++;
    if (w->got[number % WINDOW] && number < w->next)
        return;
    snprintf(text, sizeof text, "%d:%d%s", writer_at(c, w), number,
             value_breaks(w->partition, number) ? " is longer than the contract allows" : "");
    if (number == w->next) {
        w->first_sent_us[number % WINDOW] = c->now_us;
        w->next++;
    }
    w->flight[w->flights_n++] = (struct flight){number, w->conn, c->now_us};
    send_batch(c, w, w->conn, w->epoch, number - w->base, text);
}

/* ---- connections ---- */

static bool conn_has_flights(const struct writer *w, uint64_t conn)
{
    for (int i = 0; i < w->flights_n; i++)
        if (w->flight[i].conn == conn)
            return true;
    return false;
}

static void flight_remove(struct cluster *c, struct writer *w, int i)
{
    uint64_t conn = w->flight[i].conn;
    w->flights_n--;
    memmove(&w->flight[i], &w->flight[i + 1], (size_t)(w->flights_n - i) * sizeof *w->flight);
    if (conn != w->conn && !conn_has_flights(w, conn))
        close_conn(c, conn); /* of a former leader */
}

static void writer_drain(struct cluster *c, struct writer *w, int64_t wait_us)
{
    w->draining = true;
    w->wait_until_us = c->now_us + wait_us;
}

/* Whether the batches under way on it are stored is not known. */
static void conn_lost(struct cluster *c, struct writer *w, uint64_t conn)
{
    if (w->conn == conn)
        w->conn = 0;
    for (int i = w->flights_n; i > 0; i--)
        if (w->flight[i - 1].conn == conn)
            flight_remove(c, w, i - 1);
    close_conn(c, conn);
    writer_drain(c, w, RETRY_US);
}

/* False: nobody is there now. */
static bool writer_connect(struct cluster *c, struct writer *w)
{
    const struct sim_conn *k = w->conn ? net_find(c, w->conn) : NULL;
    if (k && !w->stale && cluster_random(c, 30) > 0)
        return true;
    int leader = client_leader(c, w->partition, NULL);
    if (leader < 0 || !c->node[leader].up) {
        w->wait_until_us = c->now_us + RETRY_US;
        return false;
    }
    w->stale = false;
    if (k && k->server == leader)
        return true;
    uint64_t old = w->conn;
    w->conn = open_conn(c, w, leader)->id;
    if (old && !conn_has_flights(w, old))
        close_conn(c, old);
    return true;
}

/* ---- beside the batches ---- */

static void probe_end(struct cluster *c, struct writer *w)
{
    close_conn(c, w->probe.conn);
    w->probe = (struct probe){0};
}

static void probe_begin(struct cluster *c, struct writer *w, enum probe_kind kind, int server)
{
    w->probe = (struct probe){kind, open_conn(c, w, server)->id, c->now_us};
}

static void ask_id(struct cluster *c, struct writer *w)
{
    struct wire_init_producer_id_request req = wire_init_producer_id_request_default;
    int server = (int)cluster_random(c, (uint64_t)c->nodes);
    w->wait_until_us = c->now_us + RETRY_US;
    if (w->probe.kind || !c->node[server].up)
        return;
    probe_begin(c, w, PROBE_IDS, server);
    req.transactional_id = SLICE_NULL;
    net_to_server(c, net_find(c, w->probe.conn), client_frame(WIRE_INIT_PRODUCER_ID, 4, 1, &req));
}

static void ask_delete(struct cluster *c, struct writer *w, int leader)
{
    struct wire_delete_records_request req = wire_delete_records_request_default;
    struct wire_delete_records_request_topic t = wire_delete_records_request_topic_default;
    struct wire_delete_records_request_partition p = wire_delete_records_request_partition_default;
    int keep = (int)cluster_random(c, 12) - 6;
    if (keep < 0)
        keep = 0; /* all of them, often */
    if (w->acked <= keep)
        return;
    probe_begin(c, w, PROBE_DELETE, leader);
    p.partition_index = client_index(w->partition);
    p.offset = w->offset[w->acked - 1 - keep] + 1;
    t.name = slice_str(client_topic(w->partition));
    t.partitions = &p;
    t.partitions_n = 1;
    req.topics = &t;
    req.topics_n = 1;
    req.timeout_ms = 2000;
    net_to_server(c, net_find(c, w->probe.conn), client_frame(WIRE_DELETE_RECORDS, 2, 1, &req));
}

/* What must be refused. */
static void probe_refusal(struct cluster *c, struct writer *w, enum probe_kind kind)
{
    int leader = client_leader(c, w->partition, NULL);
    if (leader < 0 || w->probe.kind)
        return;
    probe_begin(c, w, kind, leader);
    if (kind == PROBE_GAP) {
        int32_t ahead = FAR_AHEAD + (int32_t)cluster_random(c, 3);
        if (w->partition >= GOVERNED) /* there, a batch that is repeated may skip a gap */
            ahead += (int32_t)(c->now_us / 1000 % FAR_AHEAD) * 3;
        send_batch(c, w, w->probe.conn, w->epoch, w->next - w->base + ahead, "ahead");
        return;
    }
    int32_t sequence = cluster_random(c, 3) ? w->fenced_sequence : 0;
    send_batch(c, w, w->probe.conn, w->fenced_epoch, sequence, "fenced");
    w->fenced_epoch = -1;
}

static void raise_epoch(struct cluster *c, struct writer *w)
{
    w->fenced_epoch = w->epoch;
    w->fenced_sequence = w->acked - w->base;
    w->epoch++;
    w->base = w->acked;
    c->result->epochs++;
    cluster_trace(c, "writer %d raises its epoch to %d at %d", writer_at(c, w), w->epoch, w->base);
}

/* All that was made is acknowledged. */
static void writer_idle(struct cluster *c, struct writer *w)
{
    int leader = client_leader(c, w->partition, NULL);
    w->pausing = false;
    switch (cluster_random(c, 4)) {
    case 0:
        w->producer_id = -1;
        w->fenced_epoch = -1;
        break;
    case 1:
        raise_epoch(c, w);
        break;
    default:
        if (w->partition == DELETED && leader >= 0 && !w->probe.kind && !c->ending)
            ask_delete(c, w, leader);
    }
}

static void probe_hear_id(struct cluster *c, struct writer *w, const struct buf *frame)
{
    const struct wire_init_producer_id_response *r =
        client_answer(c, frame, WIRE_INIT_PRODUCER_ID, 4);
    if (!r || r->error_code)
        return;
    for (size_t i = 0; i < c->ids_n; i++) /* 22 */
        if (c->ids[i] == r->producer_id)
            cluster_violation(c, "producer id %lld is given out twice", (long long)r->producer_id);
    ASSERT(c->ids_n < IDS_MAX);
    c->ids[c->ids_n++] = r->producer_id;
    w->producer_id = r->producer_id;
    w->epoch = r->producer_epoch;
    w->base = w->acked;
    c->result->ids++;
}

static void probe_hear_delete(struct cluster *c, const struct buf *frame)
{
    const struct wire_delete_records_response *r = client_answer(c, frame, WIRE_DELETE_RECORDS, 2);
    if (!r || r->topics[0].partitions[0].error_code)
        return;
    int64_t low = r->topics[0].partitions[0].low_watermark;
    const struct view_partition *v = truth(c, DELETED);
    if (low > c->delete_told)
        c->delete_told = low;
    if (v) /* the answer does not say of which epoch; of this one, or one before */
        check_start(c, DELETED, v->leader_epoch, low, 0);
    c->result->deletes++;
}

static void probe_hear(struct cluster *c, struct writer *w, const struct buf *frame)
{
    if (w->probe.kind == PROBE_IDS) {
        probe_hear_id(c, w, frame);
    } else if (w->probe.kind == PROBE_DELETE) {
        probe_hear_delete(c, frame);
    } else {
        const struct wire_produce_response *r = client_answer(c, frame, WIRE_PRODUCE, 9);
        int16_t error = r ? r->responses[0].partition_responses[0].error_code : 0;
        if (r && !error) /* 20, 21 */
            cluster_violation(c, "writer %d: a batch %s is acknowledged", writer_at(c, w),
                              w->probe.kind == PROBE_GAP ? "beyond a gap" : "of a fenced epoch");
        c->result->refused_probes++;
    }
    probe_end(c, w);
}

/* ---- the round ---- */

/* False: not now. */
static bool writer_ready(struct cluster *c, struct writer *w)
{
    if (w->probe.kind && c->now_us - w->probe.sent_us > ANSWER_US)
        probe_end(c, w);
    if (w->flights_n && c->now_us - w->flight[0].sent_us > ANSWER_US)
        conn_lost(c, w, w->flight[0].conn);
    if (c->now_us < w->wait_until_us || (w->draining && w->flights_n))
        return false;
    if (w->draining) {
        w->draining = w->refused = false;
        w->sent = w->acked;
    }
    if (w->acked == w->next && w->pausing)
        writer_idle(c, w);
    if (w->producer_id < 0)
        ask_id(c, w);
    return w->producer_id >= 0;
}

/* Something of this id is stored, and what the partition knows of it did not go with a disk after
 * the records were deleted. Of an unknown producer any sequence is taken. */
static bool writer_is_known(const struct cluster *c, const struct writer *w)
{
    return w->acked > w->base && (w->partition != DELETED || !c->result->wipes);
}

void writer_tick(struct cluster *c, int at)
{
    struct writer *w = &c->writer[at];
    if (!writer_ready(c, w) || !writer_connect(c, w))
        return;
    if (c->ending && !w->last)
        w->last = w->next + END_VALUES;
    w->pausing |= cluster_random(c, 120) == 0;
    if (w->fenced_epoch >= 0 && writer_is_known(c, w) && cluster_random(c, 4) == 0)
        probe_refusal(c, w, PROBE_ZOMBIE);
    else if (cluster_random(c, 400) == 0 && writer_is_known(c, w))
        probe_refusal(c, w, PROBE_GAP);
    int end = w->pausing ? w->next : w->last ? w->last : VALUES_MAX;
    for (int i = 0; i < PER_TICK && w->sent - w->acked < WINDOW && w->sent < end; i++)
        writer_send(c, w);
}

/* ---- answers ---- */

static bool refused_for_good(int16_t error)
{
    return error == WIRE_E_POLICY_VIOLATION || error == WIRE_E_INVALID_RECORD ||
           error == WIRE_E_TOPIC_AUTHORIZATION_FAILED;
}

static void writer_failed(struct cluster *c, struct writer *w, int number, int server,
                          const struct wire_produce_response_partition *p)
{
    int16_t error = p->error_code;
    /* What follows a batch that was refused for good is out of sequence. */
    bool follows = error == WIRE_E_OUT_OF_ORDER_SEQUENCE_NUMBER && w->refused;
    cluster_trace(c, "writer %d: %d is answered %d by node %d", writer_at(c, w), number, error,
                  server + 1);
    if ((refused_for_good(error) && w->partition == GOVERNED) ||
        (error == WIRE_E_INVALID_TIMESTAMP && c->misled))
        w->refused = true;
    else if (!follows && !wire_error_is_retriable(error))
        cluster_violation(c, "writer %d: number %d got error %d (%.*s)", writer_at(c, w), number,
                          error, SLICE_FMT(p->error_message));
    w->stale |=
        error == WIRE_E_NOT_LEADER_OR_FOLLOWER || error == WIRE_E_UNKNOWN_TOPIC_OR_PARTITION;
    writer_drain(c, w, cluster_between(c, RETRY_US / 10, RETRY_US * 2));
}

static void writer_acked(struct cluster *c, struct writer *w, int number, int64_t offset)
{
    w->offset[number] = offset;
    c->result->acked++;
    /* What was sent before may have been accepted before, and its retry is told so. */
    if (w->partition == GOVERNED && c->revoked && w->first_sent_us[number % WINDOW] > c->revoked_us)
        cluster_violation(c,
                          "number %d was accepted although the grant was taken away before it "
                          "was sent",
                          number);
    check_acked(c, w, number, offset);
    w->got[number % WINDOW] = true;
    while (w->acked < w->next && w->got[w->acked % WINDOW])
        w->got[w->acked++ % WINDOW] = false;
    if (w->sent < w->acked)
        w->sent = w->acked;
}

void writer_receive(struct cluster *c, struct sim_conn *k, const struct buf *frame)
{
    struct writer *w = &c->writer[k->writer];
    int i = 0;
    if (w->probe.kind && w->probe.conn == k->id) {
        probe_hear(c, w, frame);
        return;
    }
    while (i < w->flights_n && w->flight[i].conn != k->id)
        i++;
    if (i == w->flights_n)
        return;
    const struct wire_produce_response *r = client_answer(c, frame, WIRE_PRODUCE, 9);
    if (!r)
        return;
    const struct wire_produce_response_partition *p = &r->responses[0].partition_responses[0];
    int number = w->flight[i].number;
    if (p->error_code)
        writer_failed(c, w, number, k->server, p);
    else
        writer_acked(c, w, number, p->base_offset);
    flight_remove(c, w, i);
}

void writer_closed(struct cluster *c, const struct sim_conn *k)
{
    struct writer *w = &c->writer[k->writer];
    if (w->probe.kind && w->probe.conn == k->id)
        w->probe = (struct probe){0};
    else if (w->conn == k->id || conn_has_flights(w, k->id))
        conn_lost(c, w, k->id);
}

void writer_open_all(struct cluster *c)
{
    static const int partition[WRITERS] = {0, 0, 1, DELETED, GOVERNED, SPLIT};
    c->ids = mem_zalloc(IDS_MAX, sizeof *c->ids);
    for (int i = 0; i < WRITERS; i++) {
        c->writer[i].partition = partition[i];
        c->writer[i].producer_id = -1;
        c->writer[i].fenced_epoch = -1;
        c->writer[i].offset = mem_zalloc(VALUES_MAX, sizeof *c->writer[i].offset);
    }
}
