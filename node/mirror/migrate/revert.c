/* Takes promoted topics back to the source, one in each round. Everything that can be checked is
 * checked before the first record is produced, because until then a revert can be given up. */
#include "base/minmax.h"
#include "mirror/groups.h"
#include "mirror/jobs.h"
#include "mirror/migrate/revert_partition.h"
#include "mirror/migrate/survey.h"

enum { OPERATION_WRITE_BIT = 1 << 4 };

struct revert {
    struct survey survey;
    size_t next, topics_n;     /* of the reverting topics; only the last is followed by a pause */
    struct task_reply **lists; /* by node */
    struct task_reply *reply;
    struct revert_group *groups;
    struct revert_commit *commits;
    struct bounds starts, source_starts;
    struct bound **source_start;    /* by partition; NULL unless the revert merges */
    const struct bound *next_start; /* of the next partition to work on */
    struct revert_partition working[MIRROR_RETURNS_MAX];
    int working_n;
    int32_t written;        /* a partition that another producer has written to, or -1 */
    int64_t written_offset; /* of that producer's first record; -1: the first after the copy */
};

static const struct view_topic *topic_of(const struct revert *r)
{
    return r->survey.topic->view;
}

static struct mirror_problem *obstacle(struct revert *r)
{
    return &job_note(&r->survey.job, topic_of(r)->name)->waiting;
}

static const void *response_or_wait(struct revert *r, const struct task_reply *reply)
{
    if (reply && reply->problem)
        *obstacle(r) = *reply->problem;
    return reply ? reply->response : NULL;
}

static void end_reverting(void *arg)
{
    struct revert *r = arg;
    job_end_round(arg, r->next < r->topics_n ? 0 : MIRROR_MOVE_MS);
}

/* The next round follows at once, so it must see the new status. */
static void on_advanced(void *arg)
{
    struct revert *r = arg;
    struct job *j = &r->survey.job;
    const struct view_topic *now = view_topic_by_id(j->run->view, &topic_of(r)->id);
    if (!r->reply->problem && j->run->view->version < r->reply->catalogue_version) {
        task_pause(&j->task, MIRROR_LINGER_MS, on_advanced);
    } else if (now && now->link && now->link->version != topic_of(r)->link->version) {
        r->next--; /* the same topic again, or the one that takes its place */
        job_end_round(j, 0);
    } else {
        end_reverting(r);
    }
}

static void advance(struct revert *r, struct link_status status)
{
    struct job *j = &r->survey.job;
    r->reply = task_ask_catalogue(&j->task, run_update(j->run, topic_of(r), &status, 0, NULL));
    task_then(&j->task, on_advanced);
}

static bool has_produced(const struct view_topic *t)
{
    for (int32_t i = 0; i < t->partitions_n; i++)
        if (link_partition(t->link, i).returning.to > 0)
            return true;
    return false;
}

/* It fails if a row has changed since the round's view, which an older supervisor can cause. */
static void set_status_with_rows(struct job *j, const struct view_topic *t,
                                 struct link_status status)
{
    struct request_link_row *rows;
    struct request *request = run_update(j->run, t, &status, (size_t)t->partitions_n, &rows);
    for (int32_t i = 0; i < t->partitions_n; i++)
        rows[i] = run_next_row(t, i);
    (void)task_ask_catalogue(&j->task, request);
}

/* Ends the round and returns true if the topic has to wait. */
static bool must_wait(struct revert *r)
{
    struct job *j = &r->survey.job;
    const struct view_topic *t = topic_of(r);
    bool is_late = gateway_time_ms(j->run->gateway) > t->link->status.until_ms;
    enum link_state state = has_produced(t) ? LINK_REVERTING : LINK_PROMOTED;
    if (r->written < 0 && !obstacle(r)->code)
        return false;
    if (r->written_offset >= 0)
        set_status_with_rows(
            j, t, run_status_with(t, state, LINK_CAUSE_WRITTEN, r->written, r->written_offset));
    else if (r->written >= 0)
        set_status_with_rows(j, t, survey_written_status(r->survey.topic, state, r->written));
    else if (is_late && state == LINK_PROMOTED)
        set_status_with_rows(j, t, run_status(t, state));
    else if (is_late)
        job_note(j, t->name)->problem = *obstacle(r);
    task_then(&j->task, end_reverting);
    return true;
}

/* The margin is for the batch's header, and for records that compression enlarges. */
static size_t batch_bytes(const struct wire_describe_configs_response *configs)
{
    int64_t limit = MIRROR_APPEND_BYTES;
    for (int32_t i = 0; i < configs->results->configs_n; i++)
        if (slice_eq_str(configs->results->configs[i].name, "max.message.bytes"))
            limit = min_i64(limit, slice_to_int(configs->results->configs[i].value, INT32_MAX));
    return (size_t)max_i64(limit - limit / 8 - 2 * WIRE_BATCH_HEADER_BYTES, 1);
}

static void on_returned(struct revert_partition *p);

static void return_next(struct revert *r, struct revert_partition *p)
{
    const struct surveyed *t = r->survey.topic;
    const struct bound *start = r->next_start;
    if (!start || obstacle(r)->code)
        return;
    r->next_start = start->next;
    r->working_n++;
    *p = (struct revert_partition){
        .run = r->survey.job.run,
        .topic = t->view,
        .groups = r->groups,
        .source_end = t->source_end[start->partition],
        .local_start = start->offset,
        .source_start = r->source_start ? r->source_start[start->partition]->offset : 0,
        .local_end = t->local_end[start->partition],
        .batch_bytes = batch_bytes(r->reply->response),
        .done = on_returned,
        .owner = r};
    revert_partition_begin(p);
}

static void on_returned(struct revert_partition *p)
{
    struct revert *r = p->owner;
    if (p->problem.code)
        *obstacle(r) = p->problem;
    if (p->is_written) {
        r->written = p->source_end->partition;
        r->written_offset = p->source_offset;
    }
    revert_partition_end(p);
    r->working_n--;
    return_next(r, p);
    if (r->working_n > 0 || must_wait(r))
        return;
    advance(r, run_status(topic_of(r), LINK_REVERTED));
}

static void return_partitions(void *arg)
{
    struct revert *r = arg;
    const struct wire_describe_configs_response *configs = response_or_wait(r, r->reply);
    int16_t error = configs && configs->results_n == 1 ? configs->results->error_code
                                                       : WIRE_E_UNKNOWN_SERVER_ERROR;
    if (configs && error)
        mirror_problem_of_error(obstacle(r), error, "DescribeConfigs", "topic", topic_of(r)->name);
    bounds_read(&r->starts);
    for (const struct bound *start = r->starts.first; start; start = start->next)
        (void)bound_has_failed(start, obstacle(r));
    bounds_read(&r->source_starts);
    for (const struct bound *start = r->source_starts.first; start; start = start->next)
        (void)bound_has_failed(start, obstacle(r));
    (void)revert_commits_have_failed(r->commits, obstacle(r));
    if (must_wait(r))
        return;
    map_remove(&r->survey.job.last_notes.by_topic, topic_of(r)->name); /* this can take long */
    r->next_start = r->starts.first;
    for (int i = 0; i < MIRROR_RETURNS_MAX; i++)
        return_next(r, &r->working[i]);
}

/* Positions among the copied records are final. Committing the others as far as the promotion shows
 * that the source will accept them. */
static void commit_old_positions(struct revert *r, const struct revert_group *g)
{
    for (int32_t i = 0; i < g->positions->partitions_n; i++) {
        const struct wire_offset_fetch_response_partition *p = &g->positions->partitions[i];
        struct partition_link row = link_partition(topic_of(r)->link, p->partition_index);
        if (p->committed_offset >= 0 &&
            (p->committed_offset <= row.end_offset || row.returning.to == 0))
            r->commits = revert_commit(&r->survey.job.task, g, p,
                                       min_i64(p->committed_offset, row.end_offset), r->commits);
    }
}

/* Is it the group's own position, and has it yet to read some of the copied records? */
static bool is_among_copies(const struct revert *r,
                            const struct wire_offset_fetch_response_partition *p)
{
    return p->committed_offset >= 0 &&
           p->committed_offset < link_partition(topic_of(r)->link, p->partition_index).end_offset;
}

/* The group has either continued at the source, or was rewound here on purpose. Kafka does not tell
 * when an offset was committed, so only the operator knows which position is right. */
static void check_position(struct revert *r, const struct revert_group *g,
                           const struct wire_offset_fetch_response_partition *there)
{
    for (int32_t i = 0; i < g->positions->partitions_n; i++) {
        const struct wire_offset_fetch_response_partition *here = &g->positions->partitions[i];
        if (here->partition_index != there->partition_index || !is_among_copies(r, here))
            continue;
        if (there->error_code)
            mirror_problem_of_error(obstacle(r), there->error_code, "Describe", "group", g->id);
        else if (there->committed_offset > here->committed_offset)
            mirror_problem_set(
                obstacle(r), "link.rewinds",
                "the group %.*s would move back from offset %lld at the source to %lld, its offset "
                "here (partition %d); reset the one that is wrong to the other",
                SLICE_FMT(g->id), (long long)there->committed_offset,
                (long long)here->committed_offset, here->partition_index);
    }
}

static void check_positions(struct revert *r, const struct revert_group *g)
{
    const struct wire_offset_fetch_response *found = response_or_wait(r, g->reply);
    if (found && found->error_code && found->error_code != WIRE_E_GROUP_ID_NOT_FOUND)
        mirror_problem_of_error(obstacle(r), found->error_code, "Describe", "group", g->id);
    for (int32_t i = 0; found && i < found->topics_n; i++) {
        const struct wire_offset_fetch_response_topic *t = &found->topics[i];
        for (int32_t k = 0; slice_eq(t->name, topic_of(r)->name) && k < t->partitions_n; k++)
            check_position(r, g, &t->partitions[k]);
    }
}

/* Retention may have deleted the first of the records that other producers have written. */
static void ask_source_starts(struct revert *r)
{
    struct task *task = &r->survey.job.task;
    const struct surveyed *t = r->survey.topic;
    r->source_starts = (struct bounds){.task = task, .kind = BOUNDS_SOURCE_START};
    r->source_start = NULL;
    if (!t->view->link->status.handover.merges)
        return;
    r->source_start = TASK_NEW(task, struct bound *, t->view->partitions_n);
    for (int32_t i = 0; i < t->view->partitions_n; i++)
        r->source_start[i] = bounds_add(&r->source_starts, t->view->name, i,
                                        t->source_end[i]->leader, t->source_end[i]->leader_epoch);
    bounds_request(&r->source_starts);
}

static void on_source_positions(void *arg)
{
    struct revert *r = arg;
    struct task *t = &r->survey.job.task;
    for (const struct revert_group *g = r->groups; g; g = g->next)
        check_positions(r, g);
    if (must_wait(r))
        return;
    r->commits = NULL;
    for (const struct revert_group *g = r->groups; g; g = g->next)
        commit_old_positions(r, g);
    r->starts = (struct bounds){.task = t, .kind = BOUNDS_LOCAL_START};
    for (int32_t i = 0; i < topic_of(r)->partitions_n; i++)
        bounds_add_local(&r->starts, topic_of(r), i);
    bounds_request(&r->starts);
    ask_source_starts(r);
    struct wire_describe_configs_request *body = run_configs(t, 1);
    body->resources[body->resources_n++].resource_name = topic_of(r)->name;
    r->reply = task_ask_source(t, SOURCE_ANY_BROKER, WIRE_DESCRIBE_CONFIGS, body);
    task_then(t, return_partitions);
}

static bool may_rewind(const struct revert *r, const struct revert_group *g)
{
    for (int32_t i = 0; i < g->positions->partitions_n; i++)
        if (is_among_copies(r, &g->positions->partitions[i]))
            return true;
    return false;
}

static void on_coordinators(void *arg)
{
    struct revert *r = arg;
    struct task *t = &r->survey.job.task;
    for (struct revert_group *g = r->groups; g; g = g->next) {
        const struct wire_find_coordinator_response *found = response_or_wait(r, g->reply);
        if (found && found->error_code)
            mirror_problem_of_error(obstacle(r), found->error_code, "Read", "group", g->id);
        g->coordinator = found ? found->node_id : -1;
    }
    if (must_wait(r))
        return;
    for (struct revert_group *g = r->groups; g; g = g->next)
        g->reply = may_rewind(r, g) ? task_ask_source(t, g->coordinator, WIRE_OFFSET_FETCH,
                                                      mirror_offsets_request(t, g->id))
                                    : NULL;
    task_then(t, on_source_positions);
}

static void wait_for_groups(struct revert *r, int16_t error)
{
    if (error)
        mirror_problem_set(obstacle(r), "link.local", "the groups' offsets cannot be read: %s",
                           wire_error_name(error));
}

static void read_positions(struct revert *r, struct revert_group *g)
{
    const struct wire_offset_fetch_response *found = response_or_wait(r, g->reply);
    wait_for_groups(r, found ? found->error_code : 0);
    for (int32_t i = 0; found && i < found->topics_n; i++) {
        const struct wire_offset_fetch_response_topic *t = &found->topics[i];
        if (!slice_eq(t->name, topic_of(r)->name))
            continue;
        for (int32_t k = 0; k < t->partitions_n; k++) {
            wait_for_groups(r, t->partitions[k].error_code);
            g->positions = t->partitions[k].committed_offset >= 0 ? t : g->positions;
        }
        if (g->has_members)
            mirror_problem_set(obstacle(r), "link.consuming",
                               "the group %.*s has members here; stop them", SLICE_FMT(g->id));
    }
}

static void on_positions(void *arg)
{
    struct revert *r = arg;
    struct task *t = &r->survey.job.task;
    for (struct revert_group **at = &r->groups; *at;) {
        read_positions(r, *at);
        if ((*at)->positions)
            at = &(*at)->next;
        else
            *at = (*at)->next;
    }
    if (must_wait(r))
        return;
    for (struct revert_group *g = r->groups; g; g = g->next)
        g->reply = task_ask_source(t, SOURCE_ANY_BROKER, WIRE_FIND_COORDINATOR,
                                   mirror_find_request(t, g->id));
    task_then(t, on_coordinators);
}

static void ask_positions(struct revert *r, int32_t node,
                          const struct wire_list_groups_response_group *listed)
{
    struct task *t = &r->survey.job.task;
    struct revert_group *g = TASK_NEW(t, struct revert_group, 1);
    struct wire_offset_fetch_request *body = mirror_offsets_request(t, listed->group_id);
    body->require_stable = body->omits_copied = true;
    g->id = listed->group_id;
    g->has_members = !slice_eq_str(listed->group_state, "Empty");
    g->reply = task_ask_node(t, node, WIRE_OFFSET_FETCH, GROUPS_FETCH_VERSION, body);
    g->next = r->groups;
    r->groups = g;
}

static void on_local_groups(void *arg)
{
    struct revert *r = arg;
    struct job *j = &r->survey.job;
    r->groups = NULL;
    for (size_t i = 0; i < j->view->nodes_n; i++) {
        const struct wire_list_groups_response *list = response_or_wait(r, r->lists[i]);
        wait_for_groups(r, list ? list->error_code : 0);
        if (list && list->unstable_group.n > 0) {
            mirror_problem_set(obstacle(r), "link.offsets",
                               "the group %.*s has offsets of %.*s in an open transaction here",
                               SLICE_FMT(list->unstable_group), SLICE_FMT(topic_of(r)->name));
            continue;
        }
        for (int32_t k = 0; list && k < list->groups_n; k++)
            if (mirror_selects_group(j->run, &list->groups[k]))
                ask_positions(r, j->view->node[i].id, &list->groups[k]);
    }
    task_then(&j->task, on_positions);
}

/* Each node is told which partitions of the groups' topic it must cover, so no group is missed. */
static void list_local_groups(struct revert *r)
{
    struct job *j = &r->survey.job;
    const struct view_topic *log = view_topic_by_name(j->view, SLICE_LIT(VIEW_GROUPS_TOPIC));
    int32_t n = log ? log->partitions_n : 0, covered = 0;
    r->lists = TASK_NEW(&j->task, struct task_reply *, j->view->nodes_n);
    for (size_t i = 0; i < j->view->nodes_n; i++) {
        struct wire_list_groups_request *body =
            TASK_NEW(&j->task, struct wire_list_groups_request, 1);
        body->stable_topic = topic_of(r)->name;
        body->shards = TASK_NEW(&j->task, int32_t, n);
        for (int32_t k = 0; k < n; k++)
            if (log->partition[k].leader == j->view->node[i].id)
                body->shards[body->shards_n++] = k;
        covered += body->shards_n;
        if (body->shards_n > 0)
            r->lists[i] = task_ask_node(&j->task, j->view->node[i].id, WIRE_LIST_GROUPS,
                                        GROUPS_LIST_VERSION, body);
    }
    wait_for_groups(r, covered < n ? WIRE_E_COORDINATOR_NOT_AVAILABLE : 0);
    task_then(&j->task, on_local_groups);
}

static void on_producer_id(void *arg)
{
    struct revert *r = arg;
    const struct wire_init_producer_id_response *found = response_or_wait(r, r->reply);
    struct link_status status = topic_of(r)->link->status;
    if (found && found->error_code)
        mirror_problem_of_error(obstacle(r), found->error_code, "IdempotentWrite", "cluster",
                                JOB_LINK);
    status.producer_id = found ? found->producer_id : -1;
    if (must_wait(r))
        return;
    advance(r, status);
}

static void check_source(struct revert *r, const struct surveyed *t)
{
    int32_t allowed = t->source->topic_authorized_operations; /* negative: not reported */
    const struct link_status *s = &t->view->link->status;
    r->written = s->handover.merges ? -1 : survey_find_written(t);
    *obstacle(r) = survey_find_mismatch(t);
    if (!obstacle(r)->code && s->denial != LINK_DENIAL_ABSENT)
        mirror_problem_set(obstacle(r), "link.denying",
                           "the ACLs that deny writes at the source are being deleted");
    if (!obstacle(r)->code && allowed >= 0 && !(allowed & OPERATION_WRITE_BIT))
        mirror_problem_of_error(obstacle(r), WIRE_E_TOPIC_AUTHORIZATION_FAILED, "Write", "topic",
                                t->view->name);
    for (int32_t i = 0; !obstacle(r)->code && i < t->view->partitions_n; i++) {
        struct partition_link row = link_partition(t->view->link, i);
        if (t->source_end[i]->offset < max_i64(row.end_offset, row.returning.source_offset))
            mirror_problem_set(obstacle(r), "link.truncated",
                               "the source has lost the last records of partition %d", i);
    }
}

static void on_surveyed(void *arg)
{
    struct revert *r = arg;
    struct task *t = &r->survey.job.task;
    r->written = -1;
    r->written_offset = -1;
    *obstacle(r) = r->survey.topic->problem;
    if (!obstacle(r)->code)
        check_source(r, r->survey.topic);
    if (must_wait(r))
        return;
    if (topic_of(r)->link->status.producer_id >= 0) {
        list_local_groups(r);
        return;
    }
    struct wire_init_producer_id_request *body =
        TASK_NEW(t, struct wire_init_producer_id_request, 1);
    *body = wire_init_producer_id_request_default;
    body->transactional_id = SLICE_NULL;
    r->reply = task_ask_source(t, SOURCE_ANY_BROKER, WIRE_INIT_PRODUCER_ID, body);
    task_then(t, on_producer_id);
}

static bool is_reverting(const struct link_status *s)
{
    return s->state == LINK_REVERTING && s->cause == LINK_CAUSE_NONE;
}

static void begin_reverting(void *arg)
{
    struct revert *r = arg;
    struct job *j = &r->survey.job;
    const struct view_topic **topic;
    size_t n = job_topics(j, is_reverting, &topic);
    r->topics_n = n;
    if (n == 0) {
        end_reverting(r);
        return;
    }
    size_t turn = r->next < n ? r->next : 0;
    r->next = turn + 1;
    for (size_t i = 0; i < n; i++) {
        const struct job_note *last = map_get(&j->last_notes.by_topic, topic[i]->name);
        if (last && i != turn)
            *job_note(j, topic[i]->name) = *last;
    }
    survey_begin(&r->survey, &topic[turn], 1, on_surveyed);
}

static void close_revert(struct job *j)
{
    for (int i = 0; i < MIRROR_RETURNS_MAX; i++)
        revert_partition_end(&((struct revert *)j)->working[i]);
}

struct job *revert_new(struct link_run *run)
{
    struct job *j = job_new(run, sizeof(struct revert), begin_reverting);
    j->close = close_revert;
    return j;
}
