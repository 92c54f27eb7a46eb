#include "harness/jobs.h"

#include <stdio.h>

enum {
    BATCHES_LEAST = 25, /* are acknowledged in every history */
    BATCH_EVERY_US = 150000,
    WRONG_CLOCK_MS = 600000,
    LARGE_ONE_IN = 12, /* batches are so large that a small take gets only a part */
    LARGE_RECORDS = 12,
    LARGE_VALUE_BYTES = 750,
    TRANSACTION_STEP_ONE_IN = 10,
    FIND_COORDINATOR_VERSION = 3,
};

int64_t jobs_delay_ms(const struct jobs *j, int32_t attempt)
{
    return !j->has_delays ? 0 : attempt < JOBS_DELAYS ? 300 : 1500;
}

const char *jobs_retry(struct cluster *c, const struct jobs *j)
{
    return arena_printf(&c->arena, ",\"retry\":[\"%dms\",\"%dms\"]", (int)jobs_delay_ms(j, 1),
                        (int)jobs_delay_ms(j, 2));
}

const char *jobs_documents(struct cluster *c, const struct jobs *j, const char *more)
{
    const char *retention = j->has_retention ? ",\"retention\":{\"bytes\":10000}" : "";
    const char *retry = j->other_retry ? j->other_retry : jobs_retry(c, j);
    const char *letters = j->has_letters ? "" : ",\"dead_letters\":\"drop\"";
    if (j->is_compacted)
        retention = ",\"retention\":{\"cleanup\":\"compact\"},\"compaction\":{\"max_lag\":\"1s\"}";
    return arena_printf(
        &c->arena,
        "[{\"kind\":\"Producer\",\"name\":\"%s\",\"team\":\"ops\",\"topics\":[\"%s\"],"
        "\"principals\":[\"anonymous\"]},"
        "{\"kind\":\"Topic\",\"name\":\"%s\",\"team\":\"ops\",\"partitions\":%d,\"replicas\":3,"
        "\"min_insync_replicas\":2,\"value\":{\"format\":\"json\",\"schema\":{\"type\":\"object\"}}"
        ",\"key\":{\"partitioner\":\"any\"},\"queue\":{\"ordering\":\"%s\"%s}%s%s}%s]",
        j->topic, j->topic, j->topic, JOBS_PARTITIONS,
        j->is_ordered && !j->orders_by_group ? "key" : "none", letters, j->has_delays ? retry : "",
        retention, more);
}

/* ---- where things are ---- */

const struct view_topic *jobs_topic(const struct cluster *c, const struct jobs *j)
{
    const struct view *v = catalogue_view(c->truth);
    const struct view_topic *t = view_topic_by_name(v, slice_str(j->topic));
    view_unref(v); /* its catalogue keeps it */
    return t;
}

static const struct view_topic *topic_at(const struct cluster *c, int node, const char *name)
{
    const struct sim_node *n = &c->node[node];
    return node_runs(c, n) && n->serving ? view_topic_by_name(n->broker->view, slice_str(name))
                                         : NULL;
}

static int leader_of(const struct view_topic *t, int32_t partition)
{
    return t && t->partition[partition].leader > 0 ? t->partition[partition].leader - 1 : -1;
}

int jobs_leader(struct cluster *c, const struct jobs *j, int32_t partition)
{
    return leader_of(topic_at(c, (int)cluster_random(c, (uint64_t)c->nodes), j->topic), partition);
}

int jobs_coordinator(struct cluster *c, const struct jobs *j, struct line *l)
{
    struct wire_find_coordinator_request find = wire_find_coordinator_request_default;
    int node = (int)cluster_random(c, (uint64_t)c->nodes);
    const struct view_topic *t = topic_at(c, node, VIEW_GROUPS_TOPIC);
    find.key = slice_str(j->group);
    if (t)
        return leader_of(t, group_shard_of(find.key, t->partitions_n));
    if (node_runs(c, &c->node[node]))
        line_ask(c, l, node, WIRE_FIND_COORDINATOR, FIND_COORDINATOR_VERSION, &find);
    return -1;
}

/* ---- the producers ---- */

static void build_jobs(struct cluster *c, struct jobs *j, struct table_writer *w)
{
    struct wire_batch_builder builder;
    bool is_large = cluster_random(c, LARGE_ONE_IN) == 0;
    int64_t time_ms = c->now_us / 1000;
    if (j->has_wrong_clocks)
        time_ms += cluster_between(c, -1, 1) * WRONG_CLOCK_MS;
    wire_batch_builder_init(&builder, cluster_random(c, 4) ? WIRE_CODEC_NONE : WIRE_CODEC_SNAPPY);
    if (w == &j->txn.writer) {
        builder.attributes = WIRE_BATCH_TRANSACTIONAL;
        builder.producer_id = w->producer_id;
        builder.producer_epoch = w->epoch;
        builder.base_sequence = w->sequence;
    }
    w->n = is_large ? LARGE_RECORDS : (int32_t)cluster_between(c, 1, 4);
    for (int i = 0; i < w->n; i++) {
        int key = (int)cluster_between(c, !!j->is_compacted, cluster_random(c, 4) ? JOBS_KEYS : 3);
        const char *value = arena_printf(&c->arena, "{\"n\":%d,\"pad\":\"%*s\"}", ++j->numbers,
                                         is_large ? LARGE_VALUE_BYTES : 0, "");
        struct wire_record_header header = {SLICE_LIT("from"), SLICE_LIT("jobs")};
        wire_batch_builder_add(&builder, time_ms,
                               key ? slice_str(arena_printf(&c->arena, "%d", key)) : SLICE_NULL,
                               slice_str(value), &header, 1);
    }
    bytes_clear(&w->batch);
    int code = wire_batch_builder_finish(&builder, &w->batch, NULL);
    ASSERT(code == 0);
    wire_batch_builder_free(&builder);
}

/* Nothing is sent twice: whatever the log commits is a job. */
static void produce_jobs(struct cluster *c, struct jobs *j, struct table_writer *w,
                         struct slice transactional_id)
{
    struct wire_produce_request req = wire_produce_request_default;
    struct wire_produce_request_topic t = wire_produce_request_topic_default;
    struct wire_produce_request_partition p = wire_produce_request_partition_default;
    build_jobs(c, j, w);
    p.index = transactional_id.p ? 0 : (int32_t)cluster_random(c, JOBS_PARTITIONS);
    p.records = bytes_slice(&w->batch);
    t.name = slice_str(j->topic);
    t.partition_data = &p;
    t.partition_data_n = 1;
    req.transactional_id = transactional_id;
    req.acks = -1;
    req.timeout_ms = 1000;
    req.topic_data = &t;
    req.topic_data_n = 1;
    line_ask(c, &w->line, jobs_leader(c, j, p.index), WIRE_PRODUCE, EXACT_PRODUCE_VERSION, &req);
}

static void produce_in_transaction(struct cluster *c, struct table_writer *w, struct slice id)
{
    produce_jobs(c, OWNER_OF(w, struct jobs, txn.writer), w, id);
}

static void jobs_produced(struct cluster *c, struct line *l, void *answer)
{
    struct jobs *j = OWNER_OF(l, struct jobs, writer.line);
    const struct wire_produce_response *r = answer;
    int error = r ? r->responses[0].partition_responses[0].error_code : WIRE_E_REQUEST_TIMED_OUT;
    if (error && !wire_error_is_retriable((int16_t)error))
        cluster_violation(c, "%s: a producer gets error %d", j->topic, error);
    j->batches += !error;
    int64_t every_us = j->has_few_jobs ? 2 * BATCH_EVERY_US : BATCH_EVERY_US;
    l->at.wait_until_us = c->now_us + cluster_between(c, 0, c->ending ? 0 : every_us);
}

/* ---- the history ---- */

struct jobs *jobs_new(struct cluster *c, const char *topic, const char *group)
{
    static const enum jobs_task plan[] = {JOBS_DESCRIBE,       JOBS_DESCRIBE,    JOBS_REDRIVE,
                                          JOBS_REDRIVE,        JOBS_REDRIVE,     JOBS_RESET,
                                          JOBS_DELETE_OFFSETS, JOBS_DELETE_GROUP};
    struct jobs *j = MEM_NEW(struct jobs);
    c->options.clock_ms = c->options.drift_ppm = 0; /* delays are as exact as clocks agree */
    j->topic = topic;
    j->group = group;
    (void)snprintf(j->letters_topic, sizeof j->letters_topic, "%s.dead.%s", topic, group);
    j->is_ordered = cluster_random(c, 2);
    j->orders_by_group = cluster_random(c, 2);
    j->has_delays = cluster_random(c, 4) != 0;
    j->has_letters = cluster_random(c, 4) != 0;
    j->has_retention = cluster_random(c, 3) == 0;
    j->is_compacted = cluster_random(c, 5) == 0;
    j->attempts = j->has_delays ? JOBS_DELAYS + 1 : QUEUE_ATTEMPTS;
    j->writer.line.heard = jobs_produced;
    j->txn = (struct table_txn){.name = topic, .topic = topic, .send = produce_in_transaction};
    j->admin.plan = plan[cluster_random(c, sizeof plan / sizeof *plan)];
    j->admin.due_us = c->now_us + cluster_between(c, 3000000, 9000000);
    jobs_observe(c, j);
    return j;
}

void jobs_free(struct cluster *c, struct jobs *j)
{
    workload_report(c, "%s: offsets %lld, deliveries %u, dead letters %u, operations %u", j->topic,
                    (long long)j->partition[0].end + j->partition[1].end, j->deliveries, j->letters,
                    j->operations);
    jobs_forget(j);
    for (int i = 0; i < JOBS_PARTITIONS; i++)
        bytes_free(&j->partition[i].letters);
    bytes_free(&j->writer.batch);
    bytes_free(&j->txn.writer.batch);
    bytes_free(&j->admin.batch);
    mem_free(j);
}

void jobs_tick(struct cluster *c, struct jobs *j)
{
    if (line_is_free(c, &j->writer.line) && (!c->ending || j->batches < BATCHES_LEAST))
        produce_jobs(c, j, &j->writer, SLICE_NULL);
    if (cluster_random(c, TRANSACTION_STEP_ONE_IN) == 0)
        table_txn_tick(c, &j->txn);
    jobs_operator_tick(c, j);
}

bool jobs_are_done(const struct jobs *j, char *why, size_t size)
{
    (void)snprintf(why, size, "%s: %d batches are acknowledged, and the operator has task %d",
                   j->topic, j->batches, j->admin.task);
    if (j->batches < BATCHES_LEAST || j->admin.task != JOBS_DESCRIBE)
        return false;
    for (int i = 0; i < JOBS_PARTITIONS; i++) {
        const struct jobs_partition *p = &j->partition[i];
        (void)snprintf(why, size, "%s/%d: the group has finished %lld of %lld offsets", j->topic, i,
                       (long long)j->admin.finished[i], (long long)p->end);
        if (j->admin.finished[i] != p->end || p->has_open_transaction)
            return false;
    }
    return true;
}
