/* The requests of a job. The careless client gives up whatever is refused, and the careful one
 * repeats it. Neither gives up a transaction that it has begun. */
#include "harness/careless.h"
#include "harness/exact_txn.h"

#include "base/random.h"

enum {
    LONG_NAME_BYTES = 1000, /* of the careless client, which then needs fewer jobs */
    RUN_TIMEOUT_MS = 5000,
    RUN_TXN_VERSION = 3,
    RUN_COMMIT_VERSION = 8,
    RUN_OFFSETS_VERSION = 7,
    REFUSED_PAUSE_US = 10000,
    CLOCKS_APART_MS = 100, /* by their drift */
};

/* The step whose result a later one needs or examines. */
static const enum run_step needs[RUN_STEPS] = {
    [RUN_NEW_ID] = RUN_STEPS,
    [RUN_ADD_PARTITION] = RUN_NEW_ID,
    [RUN_END_TRANSACTION] = RUN_ADD_PARTITION,
    [RUN_NEW_GROUP] = RUN_STEPS,
    [RUN_PRODUCER_ID] = RUN_STEPS,
    [RUN_NEW_PRODUCER] = RUN_PRODUCER_ID,
    [RUN_END_AGAIN] = RUN_END_TRANSACTION,
    [RUN_FETCH_OFFSET] = RUN_NEW_GROUP,
    [RUN_PRODUCE_AGAIN] = RUN_NEW_PRODUCER,
};

static struct job_run *run_of(const struct job_runner *r)
{
    return &r->play->run[r->run];
}

/* Of the job's transactional ID and of its group. */
static const char *run_name(struct cluster *c, const struct job_runner *r)
{
    if (!run_of(r)->is_careless)
        return quoted(c, "careful-%d", r->run);
    char *name = arena_alloc(&c->arena, LONG_NAME_BYTES + 1);
    uint64_t rng = (uint64_t)r->run;
    for (int i = 0; i < LONG_NAME_BYTES; i++)
        name[i] = (char)('a' + random_below(&rng, 26));
    name[LONG_NAME_BYTES] = '\0';
    return name;
}

static void ask_coordinator(struct cluster *c, struct job_runner *r, int16_t api, int16_t version,
                            const void *request)
{
    bool of_group = api == WIRE_OFFSET_COMMIT || api == WIRE_OFFSET_FETCH;
    if (r->coordinator < 0)
        coordinator_find(c, &r->line, run_name(c, r), !of_group);
    else if (!line_ask(c, &r->line, r->coordinator, api, version, request))
        r->coordinator = -1;
}

static void ask_new_id(struct cluster *c, struct job_runner *r)
{
    struct wire_init_producer_id_request request = wire_init_producer_id_request_default;
    request.transactional_id = slice_str(run_name(c, r));
    request.transaction_timeout_ms = RUN_TIMEOUT_MS;
    ask_coordinator(c, r, WIRE_INIT_PRODUCER_ID, RUN_TXN_VERSION, &request);
}

static void ask_add_partition(struct cluster *c, struct job_runner *r)
{
    struct wire_add_partitions_to_txn_request request = wire_add_partitions_to_txn_request_default;
    struct wire_add_partitions_to_txn_request_topic topic =
        wire_add_partitions_to_txn_request_topic_default;
    int32_t partition = r->run % TAGGED_PARTITIONS;
    topic.name = slice_str(r->play->log.name);
    topic.partitions = &partition;
    topic.partitions_n = 1;
    request.transactional_id = slice_str(run_name(c, r));
    request.producer_id = run_of(r)->transactional_producer;
    request.producer_epoch = run_of(r)->epoch;
    request.topics = &topic;
    request.topics_n = 1;
    ask_coordinator(c, r, WIRE_ADD_PARTITIONS_TO_TXN, RUN_TXN_VERSION, &request);
}

static void ask_end_transaction(struct cluster *c, struct job_runner *r)
{
    struct wire_end_txn_request request = wire_end_txn_request_default;
    request.transactional_id = slice_str(run_name(c, r));
    request.producer_id = run_of(r)->transactional_producer;
    request.producer_epoch = run_of(r)->epoch;
    request.committed = true;
    ask_coordinator(c, r, WIRE_END_TXN, RUN_TXN_VERSION, &request);
}

static void ask_new_group(struct cluster *c, struct job_runner *r)
{
    struct wire_offset_commit_request request = wire_offset_commit_request_default;
    struct wire_offset_commit_request_topic topic = wire_offset_commit_request_topic_default;
    struct wire_offset_commit_request_partition partition =
        wire_offset_commit_request_partition_default;
    partition.committed_offset = r->run;
    topic.name = slice_str(r->play->log.name);
    topic.partitions = &partition;
    topic.partitions_n = 1;
    request.group_id = slice_str(run_name(c, r));
    request.topics = &topic;
    request.topics_n = 1;
    ask_coordinator(c, r, WIRE_OFFSET_COMMIT, RUN_COMMIT_VERSION, &request);
}

static void ask_committed_offset(struct cluster *c, struct job_runner *r)
{
    struct wire_offset_fetch_request request = wire_offset_fetch_request_default;
    struct wire_offset_fetch_request_topic topic = wire_offset_fetch_request_topic_default;
    int32_t partition = 0;
    topic.name = slice_str(r->play->log.name);
    topic.partition_indexes = &partition;
    topic.partition_indexes_n = 1;
    request.group_id = slice_str(run_name(c, r));
    request.topics = &topic;
    request.topics_n = 1;
    ask_coordinator(c, r, WIRE_OFFSET_FETCH, RUN_OFFSETS_VERSION, &request);
}

static void ask_producer_id(struct cluster *c, struct job_runner *r)
{
    struct wire_init_producer_id_request request = wire_init_producer_id_request_default;
    request.transactional_id = SLICE_NULL;
    line_ask(c, &r->line, (int)cluster_random(c, (uint64_t)c->nodes), WIRE_INIT_PRODUCER_ID,
             RUN_TXN_VERSION, &request);
}

static int leader_by_some_node(struct cluster *c, const char *topic, int32_t partition)
{
    const struct sim_node *n = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    const struct view_topic *t =
        n->serving ? view_topic_by_name(n->broker->view, slice_str(topic)) : NULL;
    return t && t->partition[partition].leader > 0 ? t->partition[partition].leader - 1 : -1;
}

static void ask_to_produce(struct cluster *c, struct job_runner *r)
{
    struct wire_produce_request request = wire_produce_request_default;
    struct wire_produce_request_topic topic = wire_produce_request_topic_default;
    struct wire_batch_builder builder;
    struct bytes batch = {0};
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    builder.producer_id = run_of(r)->idempotent_producer;
    builder.producer_epoch = 0;
    builder.base_sequence = 0;
    wire_batch_builder_add(&builder, run_of(r)->time_ms, SLICE_NULL,
                           slice_str(tagged_value(c, r->run, true)), NULL, 0);
    int code = wire_batch_builder_finish(&builder, &batch, NULL);
    ASSERT(code == 0);
    wire_batch_builder_free(&builder);
    struct wire_produce_request_partition partition = {.index = r->run % TAGGED_PARTITIONS,
                                                       .records = bytes_slice(&batch)};
    topic.name = slice_str(r->play->log.name);
    topic.partition_data = &partition;
    topic.partition_data_n = 1;
    request.acks = -1;
    request.timeout_ms = 2000;
    request.topic_data = &topic;
    request.topic_data_n = 1;
    line_ask(c, &r->line, leader_by_some_node(c, r->play->log.name, partition.index), WIRE_PRODUCE,
             EXACT_PRODUCE_VERSION, &request);
    bytes_free(&batch);
}

static int16_t run_error(int16_t api, const void *response)
{
    const struct wire_init_producer_id_response *init = response;
    const struct wire_add_partitions_to_txn_response *add = response;
    const struct wire_end_txn_response *end = response;
    const struct wire_offset_commit_response *commit = response;
    const struct wire_offset_fetch_response *fetch = response;
    const struct wire_produce_response *produce = response;
    switch (api) {
    case WIRE_INIT_PRODUCER_ID:
        return init->error_code;
    case WIRE_ADD_PARTITIONS_TO_TXN:
        return add->results[0].results[0].error_code;
    case WIRE_END_TXN:
        return end->error_code;
    case WIRE_OFFSET_COMMIT:
        return commit->topics[0].partitions[0].error_code;
    case WIRE_OFFSET_FETCH:
        return fetch->error_code;
    default:
        return produce->responses[0].partition_responses[0].error_code;
    }
}

static void next_run_step(struct cluster *c, struct job_runner *r)
{
    do {
        r->step++;
        if (r->step == RUN_END_AGAIN)
            r->run = 1 + (int32_t)cluster_random(c, (uint64_t)r->run);
    } while (r->step < RUN_STEPS && needs[r->step] != RUN_STEPS &&
             !run_of(r)->has_done[needs[r->step]]);
    if (r->step != RUN_ADD_PARTITION && r->step != RUN_END_TRANSACTION)
        r->coordinator = -1;
    r->play->careful_jobs += r->step == RUN_STEPS && !r->is_careless;
}

/* A change of history, which a disk snapshot can cause, moves later positions to its offset. */
static bool is_offset_of_run(const struct cluster *c, const struct job_runner *r, int64_t offset)
{
    const struct view *v = catalogue_view(c->truth);
    struct partition_history h =
        view_history(view_topic_by_name(v, slice_str(r->play->log.name)), 0);
    bool is_moved = false;
    for (int32_t i = 0; i < h.n; i++)
        is_moved |= offset >= 0 && offset < r->run && offset == h.change[i].offset;
    view_unref(v);
    return offset == r->run || is_moved;
}

/* Only the client that has filled the memory loses groups, and only idle ones. */
static bool has_expired_early(const struct cluster *c, const struct job_run *run, int64_t offset)
{
    int64_t idle_ms = c->now_us / 1000 - run->time_ms;
    return offset == -1 && run->is_careless && idle_ms >= GROUP_EVICT_IDLE_MS - CLOCKS_APART_MS;
}

static void run_succeeded(struct cluster *c, struct job_runner *r, const void *response)
{
    const struct wire_init_producer_id_response *init = response;
    const struct wire_offset_fetch_response *fetch = response;
    const struct wire_produce_response *produce = response;
    struct job_run *run = run_of(r);
    if (r->step == RUN_NEW_ID) {
        run->transactional_producer = init->producer_id;
        run->epoch = init->producer_epoch;
    } else if (r->step == RUN_PRODUCER_ID) {
        run->idempotent_producer = init->producer_id;
    } else if (r->line.api == WIRE_PRODUCE) {
        tagged_told(c, &r->play->log, r->run % TAGGED_PARTITIONS,
                    produce->responses[0].partition_responses[0].base_offset, r->run);
    } else if (r->step == RUN_FETCH_OFFSET &&
               !has_expired_early(c, run, fetch->topics[0].partitions[0].committed_offset) &&
               !is_offset_of_run(c, r, fetch->topics[0].partitions[0].committed_offset)) {
        cluster_violation(c, "the group of job %d has lost its committed offset", r->run);
    }
    run->has_done[r->step] = true;
    if (r->is_careless) {
        r->play->accepted[r->step]++;
        if (r->step != RUN_NEW_GROUP) /* its idle groups keep making room for new ones */
            r->play->refused_in_a_row[r->step] = 0;
    }
    next_run_step(c, r);
}

/* A timeout ends a transaction, and so does a lost InitProducerId that arrives late. */
static bool may_be_fenced(const struct job_runner *r, int16_t error)
{
    return (error == WIRE_E_PRODUCER_FENCED || error == WIRE_E_INVALID_PRODUCER_EPOCH ||
            error == WIRE_E_INVALID_TXN_STATE) &&
           (r->step == RUN_ADD_PARTITION || r->step == RUN_END_TRANSACTION ||
            (r->step == RUN_END_AGAIN && run_of(r)->has_lost));
}

static void run_failed(struct cluster *c, struct job_runner *r, int16_t error)
{
    bool is_new = r->step == RUN_NEW_ID || r->step == RUN_NEW_GROUP || r->step == RUN_NEW_PRODUCER;
    r->coordinator = -1;
    r->line.at.wait_until_us = c->now_us + REFUSED_PAUSE_US;
    if (may_be_fenced(r, error)) {
        next_run_step(c, r);
    } else if (!wire_error_is_retriable(error) && error != WIRE_E_CONCURRENT_TRANSACTIONS) {
        cluster_violation(c, "job %d gets error %d in step %d", r->run, error, r->step);
    } else if (r->is_careless && is_new) {
        r->play->refused_in_a_row[r->step] += c->ending;
        next_run_step(c, r);
    }
}

static void runner_heard(struct cluster *c, struct line *l, void *response)
{
    struct job_runner *r = (struct job_runner *)l;
    if (l->api == WIRE_FIND_COORDINATOR) {
        r->coordinator = coordinator_heard(c, l, response);
    } else {
        int16_t error = response ? run_error(l->api, response) : WIRE_E_NETWORK_EXCEPTION;
        cluster_trace(c, "%s job %d, step %d: %s", r->is_careless ? "careless" : "careful", r->run,
                      r->step, wire_error_name(error));
        run_of(r)->has_lost |= !response;
        if (error)
            run_failed(c, r, error);
        else
            run_succeeded(c, r, response);
    }
    if (response)
        job_runner_tick(c, r, false);
}

void job_runner_tick(struct cluster *c, struct job_runner *r, bool may_begin)
{
    static void (*const ask[RUN_STEPS])(struct cluster *, struct job_runner *) = {
        [RUN_NEW_ID] = ask_new_id,
        [RUN_ADD_PARTITION] = ask_add_partition,
        [RUN_END_TRANSACTION] = ask_end_transaction,
        [RUN_NEW_GROUP] = ask_new_group,
        [RUN_PRODUCER_ID] = ask_producer_id,
        [RUN_NEW_PRODUCER] = ask_to_produce,
        [RUN_END_AGAIN] = ask_end_transaction,
        [RUN_FETCH_OFFSET] = ask_committed_offset,
        [RUN_PRODUCE_AGAIN] = ask_to_produce,
    };
    if (!line_is_free(c, &r->line))
        return;
    if (r->step == RUN_STEPS && may_begin) {
        r->run = tagged_new_tag(&r->play->log);
        r->step = RUN_NEW_ID;
        *run_of(r) = (struct job_run){.is_careless = r->is_careless, .time_ms = c->now_us / 1000};
    }
    if (r->step < RUN_STEPS)
        ask[r->step](c, r);
}

void job_runners_open(struct careless *play)
{
    for (int i = 0; i <= CARELESS_RUNNERS; i++) {
        bool is_careless = i < CARELESS_RUNNERS;
        const char *address = is_careless ? CARELESS_HOST ":1000" : "10.0.0.3:1000";
        play->runner[i] = (struct job_runner){.line = {.heard = runner_heard, .address = address},
                                              .play = play,
                                              .is_careless = is_careless,
                                              .step = RUN_STEPS,
                                              .coordinator = -1};
    }
}
