#include "mirror/migrate/revert_partition.h"

#include "base/minmax.h"
#include "mirror/groups.h"

enum { REVERT_FETCH_VERSION = 12 };

struct revert_commit {
    struct slice group;
    const struct task_reply *reply;
    struct revert_commit *next;
};

static void commit_positions(void *arg);
static void read_here(void *arg);
static void search_last_batch(void *arg);

static bool merges(const struct revert_partition *p)
{
    return p->topic->link->status.handover.merges;
}

static int32_t next_sequence(const struct revert_partition *p)
{
    return (int32_t)((p->source_offset - p->row.end_offset - p->foreign) & INT32_MAX);
}

/* Other producers have written the offsets from source_offset up to this one. */
static void pass_foreign(struct revert_partition *p, int64_t offset)
{
    p->foreign += offset - p->source_offset;
    p->source_offset = offset;
}

/* For a group that has read the local records below p->offset. A position below the source's start
 * would make its consumers reset, possibly to the end. */
static int64_t position_at_source(const struct revert_partition *p)
{
    return p->foreign > 0 ? max_i64(p->row.end_offset, p->source_start) : p->source_offset;
}

struct revert_commit *revert_commit(struct task *t, const struct revert_group *g,
                                    const struct wire_offset_fetch_response_partition *position,
                                    int64_t offset, struct revert_commit *others)
{
    struct revert_commit *c = TASK_NEW(t, struct revert_commit, 1);
    struct wire_offset_commit_request *body = mirror_commit_request(t, g->id, 1);
    body->topics_n = body->topics->partitions_n = 1;
    body->topics->name = g->positions->name;
    body->topics->partitions = TASK_NEW(t, struct wire_offset_commit_request_partition, 1);
    *body->topics->partitions = mirror_commit_item(position, offset);
    *c = (struct revert_commit){g->id, task_ask_source(t, g->coordinator, WIRE_OFFSET_COMMIT, body),
                                others};
    return c;
}

bool revert_commits_have_failed(const struct revert_commit *c, struct mirror_problem *why)
{
    for (; c; c = c->next) {
        const struct wire_offset_commit_response *r = c->reply->response;
        int16_t error = r && r->topics_n == 1 && r->topics->partitions_n == 1
                            ? r->topics->partitions->error_code
                            : WIRE_E_UNKNOWN_SERVER_ERROR;
        if (!error)
            continue;
        if (!r)
            *why = *c->reply->problem;
        else if (error == WIRE_E_UNKNOWN_MEMBER_ID || error == WIRE_E_REBALANCE_IN_PROGRESS)
            mirror_problem_set(why, "link.consuming",
                               "the group %.*s has members at the source; stop them",
                               SLICE_FMT(c->group));
        else
            mirror_problem_of_error(why, error, "Read", "group", c->group);
        return true;
    }
    return false;
}

/* For an error that only a change of the topic at the source removes; otherwise NULL. */
static const char *remedy_of(int16_t error)
{
    switch (error) {
    case WIRE_E_MESSAGE_TOO_LARGE:
        return "raise its max.message.bytes";
    case WIRE_E_RECORD_LIST_TOO_LARGE:
        return "raise its segment.bytes";
    case WIRE_E_INVALID_TIMESTAMP:
        return "raise its message.timestamp.before.max.ms or message.timestamp.after.max.ms";
    case WIRE_E_INVALID_RECORD:
        return "if a record has no key, remove compact from its cleanup.policy";
    default:
        return NULL;
    }
}

/* The following end the work if they return true. */

static bool reply_has_failed(struct revert_partition *p)
{
    if (!p->reply->problem)
        return false;
    p->problem = *p->reply->problem;
    p->done(p);
    return true;
}

static bool source_has_failed(struct revert_partition *p, int16_t error, const char *operation)
{
    if (!error)
        return false;
    if (remedy_of(error))
        mirror_problem_set(&p->problem, "link.source",
                           "the source rejects a record of %.*s with %s; %s there",
                           SLICE_FMT(p->topic->name), wire_error_name(error), remedy_of(error));
    else
        mirror_problem_of_error(&p->problem, error, operation, "topic", p->topic->name);
    p->done(p);
    return true;
}

static bool finds_other_records(struct revert_partition *p, bool is_written)
{
    if (!is_written)
        return false;
    p->is_written = true;
    mirror_problem_set(&p->problem, "link.written", "the source has received other records");
    p->done(p);
    return true;
}

static struct wire_fetch_request *fetch_request(struct revert_partition *p, int64_t offset)
{
    struct wire_fetch_request *body = TASK_NEW(&p->task, struct wire_fetch_request, 1);
    struct wire_fetch_request_partition *asked =
        TASK_NEW(&p->task, struct wire_fetch_request_partition, 1);
    *asked = wire_fetch_request_partition_default;
    asked->partition = p->source_end->partition;
    asked->fetch_offset = offset;
    asked->partition_max_bytes = MIRROR_APPEND_BYTES;
    *body = wire_fetch_request_default;
    body->max_wait_ms = MIRROR_FETCH_WAIT_MS;
    body->needs_real = true;
    body->min_bytes = body->topics_n = 1;
    body->topics = TASK_NEW(&p->task, struct wire_fetch_request_topic, 1);
    *body->topics = (struct wire_fetch_request_topic){
        .topic = p->topic->name, .partitions = asked, .partitions_n = 1};
    return body;
}

static struct wire_fetch_response_partition fetched(const struct revert_partition *p)
{
    const struct wire_fetch_response *r = p->reply->response;
    if (r->responses_n == 1 && r->responses->partitions_n == 1)
        return *r->responses->partitions;
    return (struct wire_fetch_response_partition){.error_code = WIRE_E_UNKNOWN_SERVER_ERROR};
}

static void on_produced(void *arg)
{
    struct revert_partition *p = arg;
    const struct wire_produce_response *r = p->reply->response;
    struct wire_produce_response_partition result = {.error_code = WIRE_E_UNKNOWN_SERVER_ERROR};
    if (r && r->responses_n == 1 && r->responses->partition_responses_n == 1)
        result = *r->responses->partition_responses;
    if (result.error_code == 0 && result.base_offset > INT64_MAX - p->records_n)
        result.error_code = WIRE_E_UNKNOWN_SERVER_ERROR;
    if (reply_has_failed(p) || source_has_failed(p, result.error_code, "Write") ||
        finds_other_records(p, merges(p) ? result.base_offset < p->source_offset
                                         : result.base_offset != p->source_offset))
        return;
    pass_foreign(p, result.base_offset);
    p->offset = p->row.returning.to;
    p->source_offset += p->records_n;
    commit_positions(p);
}

static void produce_batch(struct revert_partition *p)
{
    struct task *t = &p->task;
    struct wire_produce_request *body = TASK_NEW(t, struct wire_produce_request, 1);
    struct wire_produce_request_partition *data =
        TASK_NEW(t, struct wire_produce_request_partition, 1);
    *data =
        (struct wire_produce_request_partition){p->source_end->partition, bytes_slice(&p->built)};
    *body = wire_produce_request_default;
    body->acks = -1;
    body->timeout_ms = MIRROR_APPEND_TIMEOUT_MS;
    body->topic_data_n = 1;
    body->topic_data = TASK_NEW(t, struct wire_produce_request_topic, 1);
    *body->topic_data = (struct wire_produce_request_topic){
        .name = p->topic->name, .partition_data = data, .partition_data_n = 1};
    p->reply = task_call_source(t, (struct source_request){.broker = p->source_end->leader,
                                                           .api_key = WIRE_PRODUCE,
                                                           .body = body,
                                                           .timeout_ms = MIRROR_FETCH_TIMEOUT_MS});
    task_then(t, on_produced);
}

/* Only the view shows whether the row was written or skipped. */
static void on_range_stored(void *arg)
{
    struct revert_partition *p = arg;
    const struct view_topic *now = view_topic_by_id(p->run->view, &p->topic->id);
    struct partition_link row = link_partition(now ? now->link : NULL, p->source_end->partition);
    if (reply_has_failed(p))
        return;
    if (p->run->view->version < p->reply->catalogue_version) {
        task_pause(&p->task, MIRROR_LINGER_MS, on_range_stored);
    } else if (row.version == p->row.version &&
               memcmp(&row.returning, &p->row.returning, sizeof row.returning) == 0) {
        produce_batch(p);
    } else {
        mirror_problem_set(&p->problem, "link.local", "the state of the topic has changed");
        p->done(p);
    }
}

static int send_batch(struct revert_partition *p, struct err *err)
{
    struct wire_batch_builder *b = &p->batch.builder;
    struct request_link_row *row;
    p->records_n = b->records_count;
    b->producer_id = p->topic->link->status.producer_id;
    b->producer_epoch = 0;
    b->base_sequence = next_sequence(p);
    bytes_clear(&p->built);
    int rc = wire_batch_builder_finish(b, &p->built, err);
    if (rc)
        return rc;
    if (p->repeats) {
        produce_batch(p);
        return 0;
    }
    struct request *r = run_update(p->run, p->topic, NULL, 1, &row);
    p->row.version++;
    p->row.returning = (struct link_return){p->offset, p->batch.next, p->source_offset, p->foreign};
    *row = (struct request_link_row){p->source_end->partition, -1, p->row};
    p->reply = task_ask_catalogue(&p->task, r);
    task_then(&p->task, on_range_stored);
    return 0;
}

static void on_read(void *arg)
{
    struct revert_partition *p = arg;
    struct err err = {0};
    if (reply_has_failed(p))
        return;
    struct wire_fetch_response_partition got = fetched(p);
    int64_t before = p->batch.next;
    int rc = got.error_code ? ERR_UNAVAILABLE : revert_batch_add(&p->batch, &got, &err);
    if (!rc && !p->batch.is_full && p->batch.next == before)
        rc = err_set(&err, ERR_UNAVAILABLE, "offset %lld cannot be read yet", (long long)before);
    else if (!rc && (p->batch.is_full || p->batch.next == p->batch.end) &&
             p->batch.builder.records_count > 0)
        rc = send_batch(p, &err);
    else if (!rc)
        task_then(&p->task, read_here);
    if (!rc)
        return;
    mirror_problem_of_local(&p->problem, got.error_code, slice_str(err.msg),
                            p->source_end->partition);
    p->done(p);
}

static void read_here(void *arg)
{
    struct revert_partition *p = arg;
    task_reset(&p->task);
    p->batch.next = max_i64(p->batch.next, p->local_start);
    if (p->batch.next >= p->batch.end) { /* the range has no record */
        p->offset = p->batch.end;
        task_then(&p->task, commit_positions);
        return;
    }
    struct wire_fetch_request *body = fetch_request(p, p->batch.next);
    body->isolation_level = 1;
    p->reply =
        task_call_broker(&p->task, (struct call_request){.topic = &p->topic->id,
                                                         .partition = p->source_end->partition,
                                                         .api_key = WIRE_FETCH,
                                                         .version = REVERT_FETCH_VERSION,
                                                         .body = body,
                                                         .waits = true});
    task_then(&p->task, on_read);
}

static void on_positions_committed(void *arg)
{
    struct revert_partition *p = arg;
    if (revert_commits_have_failed(p->commits, &p->problem) || p->offset >= p->local_end)
        p->done(p);
    else
        read_here(p);
}

/* A batch ends at the next position, so that the position's offset at the source is known. */
static void commit_positions(void *arg)
{
    struct revert_partition *p = arg;
    struct revert_batch *b = &p->batch;
    task_reset(&p->task);
    p->commits = NULL;
    p->repeats = p->offset < p->row.returning.to;
    *b = (struct revert_batch){b->builder, p->offset, p->local_end, p->batch_bytes, false};
    for (const struct revert_group *g = p->groups; g; g = g->next) {
        for (int32_t i = 0; i < g->positions->partitions_n; i++) {
            const struct wire_offset_fetch_response_partition *at = &g->positions->partitions[i];
            int64_t offset = min_i64(at->committed_offset, p->local_end);
            if (at->partition_index != p->source_end->partition)
                continue;
            if (offset == p->offset)
                p->commits = revert_commit(&p->task, g, at, position_at_source(p), p->commits);
            else if (offset > p->offset)
                b->end = min_i64(b->end, offset);
        }
    }
    if (p->repeats) {
        b->end = p->row.returning.to;
        b->max_bytes = SIZE_MAX;
    }
    task_then(&p->task, on_positions_committed);
}

static void continue_after(struct revert_partition *p, const struct wire_batch *last)
{
    pass_foreign(p, last->base_offset);
    p->offset = p->row.returning.to;
    p->source_offset = wire_batch_last_offset(last) + 1;
    if (!finds_other_records(p, !merges(p) && p->source_offset < p->source_end->offset))
        commit_positions(p);
}

/* The source has grown since the last range was stored: by that batch, or by other records. */
static void on_searched(void *arg)
{
    struct revert_partition *p = arg;
    struct wire_batch batch;
    int64_t before = p->searched;
    if (reply_has_failed(p))
        return;
    struct wire_fetch_response_partition got = fetched(p);
    for (struct slice in = got.records; !got.error_code && !wire_batch_parse(in, &batch, NULL);
         in = slice_from(in, batch.bytes.n)) {
        if (batch.base_offset >= INT64_MAX - INT32_MAX) { /* its end could overflow */
            got.error_code = WIRE_E_UNKNOWN_SERVER_ERROR;
            break;
        }
        if (batch.producer_id == p->topic->link->status.producer_id &&
            batch.base_offset >= p->source_offset) {
            continue_after(p, &batch);
            return;
        }
        if (finds_other_records(p, !merges(p)))
            return;
        p->searched = max_i64(p->searched, wire_batch_last_offset(&batch) + 1);
    }
    if (!got.error_code && p->searched == before)
        got.error_code = WIRE_E_OFFSET_NOT_AVAILABLE;
    if (!source_has_failed(p, got.error_code, "Read"))
        task_then(&p->task, search_last_batch);
}

static void search_last_batch(void *arg)
{
    struct revert_partition *p = arg;
    task_reset(&p->task);
    if (p->source_end->offset <= p->searched) { /* revert.c has excluded a loss of records */
        commit_positions(p);
        return;
    }
    p->reply =
        task_call_source(&p->task, (struct source_request){.broker = p->source_end->leader,
                                                           .api_key = WIRE_FETCH,
                                                           .max_version = REVERT_FETCH_VERSION,
                                                           .body = fetch_request(p, p->searched)});
    task_then(&p->task, on_searched);
}

static void find_progress(void *arg)
{
    struct revert_partition *p = arg;
    const struct link_return *last = &p->row.returning;
    p->offset = last->to > 0 ? last->from : p->row.end_offset;
    p->source_offset = last->to > 0 ? last->source_offset : p->row.end_offset;
    p->foreign = last->foreign;
    if (last->to == 0 && merges(p))
        pass_foreign(p, p->source_end->offset);
    p->searched = max_i64(p->source_offset, p->source_start);
    search_last_batch(p);
}

void revert_partition_begin(struct revert_partition *p)
{
    p->row = link_partition(p->topic->link, p->source_end->partition);
    wire_batch_builder_init(&p->batch.builder, WIRE_CODEC_NONE);
    task_init(&p->task, p->run->gateway, p->run->source, p);
    task_then(&p->task, find_progress);
}

void revert_partition_end(struct revert_partition *p)
{
    if (!p->run)
        return;
    task_reset(&p->task);
    wire_batch_builder_free(&p->batch.builder);
    bytes_free(&p->built);
    *p = (struct revert_partition){0};
}
