/* An operator describes the group, redrives dead letters, and resets or deletes
 * the group. A change is repeated until it is confirmed, and its jobs are in doubt until then. */
#include "harness/jobs.h"
#include "harness/sim_admin.h"

#include "broker/queues/queues.h"
#include "harness/first_alarm.h"

enum {
    LOOK_US = 250000,
    OPERATION_EVERY_US = 1500000,
    MANAGE_ONE_IN = 3,
    REDRIVE_PRODUCER_ID = 2000000,
};

enum doubt { DOUBT_BEGINS, DOUBT_LASTS, DOUBT_ENDS };

static void job_doubt(struct job *job, enum doubt doubt)
{
    if (doubt == DOUBT_BEGINS)
        job->is_accepted = job->is_given_up = job->has_letter = false;
    job->extra_letters += doubt == DOUBT_LASTS; /* each request may begin a round */
    job->is_in_doubt = doubt != DOUBT_ENDS;
    job->confirmed = (struct job_confirmed){0};
    job->round++;
}

static void open_letters(const struct bytes *bytes, struct wire_batch *batch,
                         struct wire_record_iter *it)
{
    int code = wire_batch_parse(bytes_slice(bytes), batch, NULL);
    ASSERT(code == 0);
    wire_record_iter_init(it, batch->records, batch, false);
}

static void task_doubt(struct jobs *j, enum doubt doubt)
{
    struct jobs_operator *o = &j->admin;
    struct wire_batch batch;
    struct wire_record_iter it;
    struct wire_record letter;
    for (int32_t i = 0; jobs_are_being_reset(j) && i < JOBS_PARTITIONS; i++) {
        for (int64_t at = 0; at < JOBS_OFFSETS; at++) {
            struct job *job = job_at(j, i, at);
            job_doubt(job, doubt);
            if (doubt == DOUBT_ENDS && job->acquisitions == 0 && !job->was_given_up)
                job->extra_letters = 0;
            job->is_before_start &= at < o->reset_to[i];
            job->is_excused |= at < o->reset_to[i];
            if (doubt == DOUBT_ENDS && at < o->reset_to[i])
                job->confirmed.attempts = INT32_MAX; /* it must not come again */
        }
    }
    if (o->task != JOBS_REDRIVE)
        return;
    open_letters(&o->batch, &batch, &it);
    while (wire_record_next(&it, &letter, NULL) == 1) {
        struct job *job = job_at(j, o->partition, job_letter_offset(&letter));
        job->is_redriven = true;
        job_doubt(job, doubt);
    }
}

/* ---- requests ---- */

static bool ask_describe(struct cluster *c, struct jobs *j, int node)
{
    int32_t partitions[JOBS_PARTITIONS] = {0, 1};
    struct wire_describe_share_group_offsets_request_topic topic = {
        .topic_name = slice_str(j->topic),
        .partitions = partitions,
        .partitions_n = JOBS_PARTITIONS};
    struct wire_describe_share_group_offsets_request_group group = {
        .group_id = slice_str(j->group), .topics = &topic, .topics_n = 1};
    struct wire_describe_share_group_offsets_request req = {.groups = &group, .groups_n = 1};
    return line_ask(c, &j->admin.line, node, WIRE_DESCRIBE_SHARE_GROUP_OFFSETS, 1, &req);
}

static bool ask_redrive(struct cluster *c, struct jobs *j, int node)
{
    struct wire_queue_redrive_request req = {.group_id = slice_str(j->group),
                                             .topic = slice_str(j->topic),
                                             .partition = j->admin.partition,
                                             .records = bytes_slice(&j->admin.batch)};
    return line_ask(c, &j->admin.line, node, WIRE_QUEUE_REDRIVE, 0, &req);
}

static bool ask_reset(struct cluster *c, struct jobs *j, int node)
{
    struct wire_alter_share_group_offsets_request_partition partition[JOBS_PARTITIONS] = {0};
    struct wire_alter_share_group_offsets_request_topic topic = {.topic_name = slice_str(j->topic),
                                                                 .partitions = partition,
                                                                 .partitions_n = JOBS_PARTITIONS};
    struct wire_alter_share_group_offsets_request req = {
        .group_id = slice_str(j->group), .topics = &topic, .topics_n = 1};
    for (int32_t i = 0; i < JOBS_PARTITIONS; i++) {
        partition[i].partition_index = i;
        partition[i].start_offset = j->admin.reset_to[i];
    }
    return line_ask(c, &j->admin.line, node, WIRE_ALTER_SHARE_GROUP_OFFSETS, 0, &req);
}

static bool ask_delete_offsets(struct cluster *c, struct jobs *j, int node)
{
    struct wire_delete_share_group_offsets_request_topic topic = {.topic_name =
                                                                      slice_str(j->topic)};
    struct wire_delete_share_group_offsets_request req = {
        .group_id = slice_str(j->group), .topics = &topic, .topics_n = 1};
    return line_ask(c, &j->admin.line, node, WIRE_DELETE_SHARE_GROUP_OFFSETS, 0, &req);
}

static bool ask_delete_group(struct cluster *c, struct jobs *j, int node)
{
    struct slice group = slice_str(j->group);
    struct wire_delete_groups_request req = {.groups_names = &group, .groups_names_n = 1};
    return line_ask(c, &j->admin.line, node, WIRE_DELETE_GROUPS, 2, &req);
}

/* ---- responses ---- */

static void hear_description(struct cluster *c, struct jobs *j,
                             const struct wire_describe_share_group_offsets_response_group *group)
{
    const struct sim_conn *k = net_find(c, j->admin.conn);
    if (group->error_code || group->topics_n == 0 || k->server != true_coordinator(c, j->group))
        return;
    for (int32_t i = 0; i < group->topics[0].partitions_n; i++) {
        const struct wire_describe_share_group_offsets_response_partition *p =
            &group->topics[0].partitions[i];
        int64_t *finished = &j->admin.finished[p->partition_index];
        if (p->error_code)
            continue;
        if (*finished > 0 && p->start_offset < *finished)
            cluster_violation(c, "%s/%d: the group goes back from %lld to %lld", j->topic,
                              p->partition_index, (long long)*finished, (long long)p->start_offset);
        jobs_check_finished(c, j, p->partition_index, p->start_offset);
        if (p->lag == 0 || p->start_offset < j->partition[p->partition_index].end)
            *finished = p->start_offset;
    }
}

static int task_error(enum jobs_task task, const void *answer)
{
    const struct wire_queue_redrive_response *redrive = answer;
    const struct wire_alter_share_group_offsets_response *reset = answer;
    const struct wire_delete_share_group_offsets_response *offsets = answer;
    const struct wire_delete_groups_response *group = answer;
    switch (task) {
    case JOBS_REDRIVE:
        return redrive->error_code;
    case JOBS_RESET:
        return reset->error_code ? reset->error_code : reset->responses[0].partitions[0].error_code;
    case JOBS_DELETE_OFFSETS:
        return offsets->error_code ? offsets->error_code : offsets->responses[0].error_code;
    case JOBS_DELETE_GROUP:
        return group->results[0].error_code;
    default:
        UNREACHABLE();
    }
}

/* A coordinator does not find a group whose deletion is still being written, and may yet be lost.
 */
static bool is_durably_deleted(struct cluster *c, const struct jobs *j)
{
    const struct sim_node *n = &c->node[net_find(c, j->admin.conn)->server];
    const struct group_shard *shard = NULL;
    return j->admin.task >= JOBS_DELETE_OFFSETS && n->serving &&
           n->at == true_coordinator(c, j->group) &&
           broker_group(n->broker, slice_str(j->group), &shard) == 0 &&
           group_shard_stored(shard) == group_shard_written(shard);
}

/* A group without members is not deleted while retries or dead letters wait for it. */
static bool has_failed_records(struct cluster *c, const struct jobs *j)
{
    const struct sim_node *n = &c->node[net_find(c, j->admin.conn)->server];
    const struct group_shard *shard = NULL;
    struct group_fact fact;
    return j->admin.task == JOBS_DELETE_GROUP && n->serving &&
           broker_group(n->broker, slice_str(j->group), &shard) == 0 &&
           group_find_fact(shard, slice_str(j->group), &fact) && fact.members_n == 0;
}

static void operator_heard(struct cluster *c, struct line *l, void *answer)
{
    struct jobs *j = OWNER_OF(l, struct jobs, admin.line);
    struct jobs_operator *o = &j->admin;
    l->at.wait_until_us = c->now_us + LOOK_US;
    if (!answer || l->api == WIRE_FIND_COORDINATOR)
        return;
    if (l->api == WIRE_QUEUE_MANAGE) {
        jobs_manage_heard(c, j, answer);
        if (o->manage.has_next)
            l->at.wait_until_us = c->now_us;
        return;
    }
    if (o->task == JOBS_DESCRIBE) {
        hear_description(c, j,
                         ((struct wire_describe_share_group_offsets_response *)answer)->groups);
        return;
    }
    int error = task_error(o->task, answer);
    cluster_trace(c, "%s: task %d of the operator has the result %d", j->topic, o->task, error);
    if (error == WIRE_E_NON_EMPTY_GROUP && has_failed_records(c, j))
        o->task = JOBS_DELETE_OFFSETS;
    if (!error && o->task >= JOBS_DELETE_OFFSETS && c->now_us < o->workers_until_us)
        cluster_violation(c, "%s: the queues of running HTTP workers are deleted", j->topic);
    if (error && !(error == WIRE_E_GROUP_ID_NOT_FOUND && is_durably_deleted(c, j)))
        return;
    task_doubt(j, DOUBT_ENDS);
    for (int i = 0; jobs_are_being_reset(j) && i < c->nodes; i++)
        o->reset_ms[i] = node_steady_ms(c, &c->node[i]);
    o->due_us =
        jobs_are_being_reset(j) ? INT64_MAX : c->now_us + cluster_between(c, 0, OPERATION_EVERY_US);
    o->task = JOBS_DESCRIBE;
    j->operations++;
}

/* ---- what to do next ---- */

static void take_letters(struct jobs_operator *o, struct bytes *letters)
{
    struct wire_batch_builder builder;
    struct wire_batch batch;
    struct wire_record_iter it;
    struct wire_record letter;
    wire_batch_builder_init(&builder, WIRE_CODEC_NONE);
    builder.producer_id = REDRIVE_PRODUCER_ID + o->redrives++;
    builder.producer_epoch = 0;
    builder.base_sequence = 0;
    open_letters(letters, &batch, &it);
    while (wire_record_next(&it, &letter, NULL) == 1)
        wire_batch_builder_copy(&builder, &batch, &letter, NULL, 0);
    bytes_clear(&o->batch);
    int code = wire_batch_builder_finish(&builder, &o->batch, NULL);
    ASSERT(code == 0);
    wire_batch_builder_free(&builder);
    bytes_clear(letters);
}

static void begin_task(struct cluster *c, struct jobs *j)
{
    struct jobs_operator *o = &j->admin;
    o->partition = (int32_t)cluster_random(c, JOBS_PARTITIONS);
    struct bytes *letters = &j->partition[o->partition].letters;
    if (j->deliveries == 0 || (o->plan == JOBS_REDRIVE && letters->n == 0))
        return;
    o->task = o->plan;
    if (o->task == JOBS_REDRIVE)
        take_letters(o, letters);
    for (int i = 0; o->task == JOBS_RESET && i < JOBS_PARTITIONS; i++)
        o->reset_to[i] = cluster_between(c, 0, j->partition[i].end);
    if (o->task >= JOBS_REDRIVE)
        memset(o->finished, 0, sizeof o->finished);
    task_doubt(j, DOUBT_BEGINS);
}

/* No alarm names the topic unless records can leave its log. */
static void check_alarm(struct cluster *c, const struct jobs *j)
{
    const struct sim_node *n = &c->node[cluster_random(c, (uint64_t)c->nodes)];
    char text[256];
    if (n->serving && first_alarm(queues_alarm, n->broker, text, sizeof text) &&
        strstr(text, j->topic) && !j->has_retention &&
        j->partition[0].start + j->partition[1].start == 0)
        cluster_violation(c, "a false alarm: %s", text);
}

static void ask_for_task(struct cluster *c, struct jobs *j)
{
    static bool (*const request[])(struct cluster *, struct jobs *, int) = {
        ask_describe, ask_redrive, ask_reset, ask_delete_offsets, ask_delete_group};
    struct jobs_operator *o = &j->admin;
    if (o->task == JOBS_DESCRIBE && c->now_us >= o->due_us && !c->ending)
        begin_task(c, j);
    bool is_for_leader = o->task == JOBS_REDRIVE;
    int node = is_for_leader ? jobs_leader(c, j, o->partition) : jobs_coordinator(c, j, &o->line);
    if (request[o->task](c, j, node)) {
        o->workers_until_us = j->workers_until_us;
        task_doubt(j, DOUBT_LASTS);
        check_alarm(c, j);
    }
}

void jobs_operator_tick(struct cluster *c, struct jobs *j)
{
    struct jobs_operator *o = &j->admin;
    o->line.heard = operator_heard;
    /* A request on a connection that it has given up must not follow the one that succeeds. */
    if (!line_is_free(c, &o->line) || (!o->line.at.conn && net_find(c, o->conn)))
        return;
    if (o->manage.has_next ||
        (o->task == JOBS_DESCRIBE && !c->ending && cluster_random(c, MANAGE_ONE_IN) == 0))
        jobs_manage_ask(c, j);
    else
        ask_for_task(c, j);
    o->conn = o->line.at.conn;
    if (o->conn)
        net_find(c, o->conn)->visitor.caller = sim_admin_caller();
}
