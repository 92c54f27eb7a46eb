/* Idempotent producers set and delete keys of a compacted topic; one of them seldom, so that its
 * last batch is replaced. A consumer reads from the beginning, again and again. */
#include "harness/table.h"
#include "harness/workload.h"

#include <stdio.h>

enum { SETUP_US = 500000, FETCH_VERSION = 12, BATCH_MAX = 5, SELDOM_US = 4000000 };

static int find_leader(struct cluster *c)
{
    const struct sim_node *n = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    const struct view_topic *t =
        node_runs(c, n) && n->serving
            ? view_topic_by_name(member_view(n->core), SLICE_LIT(TABLE_TOPIC))
            : NULL;
    return t && t->partition[0].leader > 0 ? t->partition[0].leader - 1 : -1;
}

/* ---- writing ---- */

/* Few keys are written often, most seldom: so a deleted one stays deleted for a while. */
static void make_batch(struct cluster *c, struct table_writer *w, bool transactional)
{
    struct wire_batch_builder bb;
    wire_batch_builder_init(&bb, cluster_random(c, 4) ? WIRE_CODEC_NONE : WIRE_CODEC_SNAPPY);
    bb.producer_id = w->producer_id;
    bb.attributes = transactional ? WIRE_BATCH_TRANSACTIONAL : 0;
    bb.producer_epoch = w->epoch;
    bb.base_sequence = w->sequence;
    w->n = 1 + (int32_t)cluster_random(c, BATCH_MAX);
    w->first_value = c->table->values + 1;
    for (int i = 0; i < w->n; i++) {
        bool seldom = cluster_random(c, 12) == 0;
        int32_t key = (int32_t)cluster_random(c, seldom ? TABLE_KEYS : 6);
        int32_t value = ++c->table->values;
        struct wire_record_header h = {SLICE_LIT("v"), slice_of(&value, sizeof value)};
        wire_batch_builder_add(&bb, c->now_us / 1000, slice_of(&key, sizeof key),
                               seldom && cluster_random(c, 2) ? SLICE_NULL : h.value, &h, 1);
    }
    int code = wire_batch_builder_finish(&bb, &w->batch, NULL);
    ASSERT(code == 0);
    wire_batch_builder_free(&bb);
}

static void writer_heard(struct cluster *c, struct line *l, void *answer)
{
    struct table_writer *w = (struct table_writer *)l;
    const struct wire_produce_response *r = answer;
    const struct wire_produce_response_partition *p =
        r ? &r->responses[0].partition_responses[0] : NULL;
    line_pause(c, l);
    if (p && p->error_code && !wire_error_is_retriable(p->error_code))
        cluster_violation(c, "a producer of the table is told %d", p->error_code);
    if (!p || p->error_code)
        return;
    table_check_ack(c, p->base_offset, w->first_value);
    c->result->acked += (uint64_t)w->n;
    w->sequence += w->n;
    bytes_clear(&w->batch);
    if (w == c->table->writer)
        l->at.wait_until_us = c->now_us + cluster_between(c, 0, SELDOM_US);
}

void table_produce(struct cluster *c, struct table_writer *w, const char *topic, int node,
                   struct slice transactional_id)
{
    struct wire_produce_request req = wire_produce_request_default;
    struct wire_produce_request_topic t = wire_produce_request_topic_default;
    struct wire_produce_request_partition p = wire_produce_request_partition_default;
    req.transactional_id = transactional_id;
    p.index = w->partition;
    p.records = bytes_slice(&w->batch);
    t.name = slice_str(topic);
    t.partition_data = &p;
    t.partition_data_n = 1;
    req.acks = -1;
    req.timeout_ms = 2000;
    req.topic_data = &t;
    req.topic_data_n = 1;
    line_ask(c, &w->line, node, WIRE_PRODUCE, EXACT_PRODUCE_VERSION, &req);
}

void table_send(struct cluster *c, struct table_writer *w, struct slice transactional_id)
{
    if (!w->batch.n)
        make_batch(c, w, transactional_id.p != NULL);
    table_produce(c, w, TABLE_TOPIC, find_leader(c), transactional_id);
}

/* ---- reading ---- */

static void reader_heard(struct cluster *c, struct line *l, void *answer)
{
    const struct wire_fetch_response *r = answer;
    const struct wire_fetch_response_partition *p =
        r && r->responses_n ? &r->responses[0].partitions[0] : NULL;
    int64_t next = p && !p->error_code ? table_check_read(c, p->records) : -1;
    if (p && p->error_code == WIRE_E_KAFKA_STORAGE_ERROR)
        cluster_violation(c, "offset %lld cannot be read", (long long)c->table->read_offset);
    if (next >= 0 && next <= c->table->read_offset)
        cluster_violation(c, "a consumer does not get past %lld", (long long)c->table->read_offset);
    /* Any offset: also one within a batch that has grown. */
    c->table->read_offset =
        next >= 0 ? next : (int64_t)cluster_random(c, (uint64_t)c->table->n + 1);
    line_pause(c, l);
}

static void read_tick(struct cluster *c)
{
    struct wire_fetch_request req = wire_fetch_request_default;
    struct wire_fetch_request_topic t = wire_fetch_request_topic_default;
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    if (!line_is_free(c, &c->table->reader))
        return;
    p.fetch_offset = c->table->read_offset;
    p.partition_max_bytes = (int32_t)cluster_random(c, 8000);
    t.topic = SLICE_LIT(TABLE_TOPIC);
    t.partitions = &p;
    t.partitions_n = 1;
    req.max_bytes = 1 << 20;
    req.topics = &t;
    req.topics_n = 1;
    line_ask(c, &c->table->reader, find_leader(c), WIRE_FETCH, FETCH_VERSION, &req);
}

/* ---- the play ---- */

/* Asked for until it is there: faults have begun. */
static void set_up(struct cluster *c)
{
    struct table *t = c->table;
    char text[512];
    const struct view *v = catalogue_view(c->truth);
    t->made = view_topic_by_name(v, SLICE_LIT(TABLE_TOPIC)) != NULL;
    view_unref(v);
    if (t->made || c->now_us < t->setup_us || c->leader < 0 || !c->node[c->leader].core ||
        !node_runs(c, &c->node[c->leader]))
        return;
    t->setup_us = c->now_us + SETUP_US;
    (void)snprintf(
        text, sizeof text,
        "[{\"kind\":\"Topic\",\"name\":\"" TABLE_TOPIC "\",\"team\":\"ops\",\"value\":{"
        "\"format\":\"bytes\"},\"replicas\":3,\"min_insync_replicas\":2,\"mode\":\"off\","
        "\"retention\":{\"cleanup\":\"compact\"},\"compaction\":{\"max_lag\":\"1s\","
        "\"min_lag\":\"%dms\",\"delete_retention\":\"%lldms\"}}]",
        t->retention_ms ? TABLE_MIN_LAG_MS : 0, (long long)t->retention_ms);
    client_apply(c, text);
}

static void table_open(struct cluster *c)
{
    c->options.revoke_ms = 0;
    c->options.clock_ms = 0; /* times are over when the clocks say so */
    c->options.duration_ms *= 2;
    c->faults_end_us = c->now_us + (int64_t)c->options.duration_ms * 1000;
    c->table = MEM_NEW(struct table);
    c->table->retention_ms = (int64_t[]){0, 0, 2500, TABLE_LONG_MS}[cluster_random(c, 4)];
    c->table->txn = (struct table_txn){.name = "table", .topic = TABLE_TOPIC, .send = table_send};
    c->table->reader.heard = reader_heard;
    for (int i = 0; i < TABLE_WRITERS; i++)
        c->table->writer[i] =
            (struct table_writer){.line.heard = writer_heard, .producer_id = 1000000 + i};
}

static void table_free(struct cluster *c)
{
    for (int i = 0; i < TABLE_WRITERS; i++)
        bytes_free(&c->table->writer[i].batch);
    bytes_free(&c->table->txn.writer.batch);
    mem_free(c->table->fact);
    mem_free(c->table->owed);
    mem_free(c->table);
}

static void table_tick(struct cluster *c)
{
    if (!c->table->made) {
        set_up(c);
        return;
    }
    for (int i = 0; i < TABLE_WRITERS; i++) {
        struct table_writer *w = &c->table->writer[i];
        if (line_is_free(c, &w->line) && (!c->ending || w->batch.n))
            table_send(c, w, SLICE_NULL);
    }
    table_txn_tick(c, &c->table->txn);
    read_tick(c);
}

/* Nobody writes any more, and still each replica gets to one record for each key that lives. */
static bool table_is_whole(struct cluster *c, char *why, size_t size)
{
    const char *lack = c->table->made && exact_is_in_sync(c) ? NULL : "replicas are not in sync";
    for (int i = 0; i < TABLE_WRITERS; i++)
        lack = c->table->writer[i].batch.n ? "a batch is not acknowledged" : lack;
    for (int i = 0; i < c->nodes && !lack; i++)
        lack = table_left_over(c, &c->node[i]);
    (void)snprintf(why, size, "%s", lack ? lack : "");
    return !lack;
}

const struct workload workload_compact = {
    .option = "--compact",
    .open = table_open,
    .tick = table_tick,
    .is_done = table_is_whole,
    .stepped = table_follow,
    .close = table_free,
};
