#include "mirror/skipping_groups.h"

#include "base/minmax.h"
#include "wire/aborted.h"

enum {
    GROUP_NAME_SHOWN_BYTES = 120, /* leaves room for the remedy in a problem's detail */
    FETCH_OFFSETS_MAX = 10000,    /* a group that is further behind is assumed to skip records */
    FETCH_BYTES = 64 << 10,
    FETCH_BY_NAME_VERSION = 12,
};

/* The lowest committed offset of a partition, if it is below the one at which the copy began. */
struct early_offset {
    struct slice group;
    int64_t offset, first_copied;
    const struct bound *source_start;
    const struct task_reply *fetch; /* of the offsets between the two; NULL: not requested */
    struct early_offset *next;
};

void skipping_groups_begin(struct skipping_groups *s, struct job *job)
{
    *s = (struct skipping_groups){
        .job = job, .source_starts = {.task = &job->task, .kind = BOUNDS_SOURCE_START}};
    map_init(&s->by_topic, gateway_seed(job->run->gateway));
}

static int32_t source_leader(const struct wire_metadata_response_topic *source, int32_t partition)
{
    for (int32_t i = 0; i < source->partitions_n; i++)
        if (source->partitions[i].partition_index == partition)
            return source->partitions[i].leader_id;
    return -1;
}

void skipping_groups_add_offset(struct skipping_groups *s, struct slice group,
                                const struct view_topic *t,
                                const struct wire_metadata_response_topic *source,
                                int32_t partition, int64_t offset)
{
    int64_t first_copied = link_partition(t->link, partition).first_offset;
    if (offset >= first_copied || t->link->status.state == LINK_PROMOTED)
        return;
    struct early_offset **lowest = map_get(&s->by_topic, t->name);
    if (!lowest) {
        lowest = TASK_NEW(&s->job->task, struct early_offset *, t->partitions_n);
        map_put(&s->by_topic, t->name, (void *)lowest);
    }
    struct early_offset *e = lowest[partition];
    if (!e) {
        e = TASK_NEW(&s->job->task, struct early_offset, 1);
        e->offset = first_copied;
        e->first_copied = first_copied;
        e->source_start =
            bounds_add(&s->source_starts, t->name, partition, source_leader(source, partition), -1);
        e->next = s->offsets;
        s->offsets = e;
        lowest[partition] = e;
    }
    if (offset < e->offset) {
        e->group = group;
        e->offset = offset;
    }
}

static const struct task_reply *fetch_from(struct task *t, const struct bound *at, int64_t offset)
{
    struct wire_fetch_request *body = TASK_NEW(t, struct wire_fetch_request, 1);
    struct wire_fetch_request_partition *p = TASK_NEW(t, struct wire_fetch_request_partition, 1);
    *p = wire_fetch_request_partition_default;
    p->partition = at->partition;
    p->fetch_offset = offset;
    p->partition_max_bytes = FETCH_BYTES;
    *body = wire_fetch_request_default;
    body->max_bytes = FETCH_BYTES;
    body->isolation_level = 1;
    body->needs_real = true;
    body->topics = TASK_NEW(t, struct wire_fetch_request_topic, 1);
    body->topics[body->topics_n++] =
        (struct wire_fetch_request_topic){.topic = at->topic, .partitions = p, .partitions_n = 1};
    return task_call_source(t, (struct source_request){.broker = at->leader,
                                                       .api_key = WIRE_FETCH,
                                                       .max_version = FETCH_BY_NAME_VERSION,
                                                       .body = body});
}

bool skipping_groups_fetch(struct skipping_groups *s)
{
    bool has_asked = false;
    bounds_read(&s->source_starts);
    for (struct early_offset *e = s->offsets; e; e = e->next) {
        e->offset = max_i64(e->offset, e->source_start->offset);
        if (e->source_start->offset < 0 || e->offset >= e->first_copied ||
            e->first_copied - e->offset > FETCH_OFFSETS_MAX)
            continue;
        e->fetch = fetch_from(&s->job->task, e->source_start, e->offset);
        has_asked = true;
    }
    return has_asked;
}

/* Has the source shown that there are only markers and aborted records? A consumer commits the
 * offset after its last record, so it can stay before them forever. */
static bool skips_no_record(const struct early_offset *e)
{
    const struct wire_fetch_response *r = e->fetch ? e->fetch->response : NULL;
    if (!r || r->responses_n != 1 || r->responses[0].partitions_n != 1 ||
        r->responses[0].partitions[0].error_code)
        return false;
    const struct wire_fetch_response_partition *got = &r->responses[0].partitions[0];
    struct records_aborted aborted = {0};
    struct wire_batch batch;
    bool has_reached_copy = false;
    records_aborted_take(&aborted, got);
    for (struct slice in = got->records;
         !has_reached_copy && wire_batch_parse(in, &batch, NULL) == 0;
         in = slice_from(in, batch.bytes.n)) {
        if (batch.base_offset < e->first_copied && !records_are_void(&aborted, &batch) &&
            batch.records_count > 0)
            break;
        has_reached_copy = batch.base_offset >= e->first_copied - wire_batch_offsets(&batch);
    }
    records_aborted_free(&aborted);
    return has_reached_copy;
}

void skipping_groups_note(struct skipping_groups *s)
{
    for (const struct early_offset *e = s->offsets; e; e = e->next) {
        const struct bound *start = e->source_start;
        bool is_deleted = start->offset >= e->first_copied; /* at the source too */
        if (is_deleted || skips_no_record(e))
            continue;
        struct mirror_problem *waiting = &job_note(s->job, start->topic)->waiting;
        if (bound_has_failed(start, waiting))
            continue;
        mirror_problem_set(waiting, "link.start-skips",
                           "the group %.*s would skip the offsets %lld to %lld of partition %d, "
                           "which are not copied because they are older than the Link's field "
                           "\"start\"; let it catch up at the source, or reset it there",
                           (int)min_i64((int64_t)e->group.n, GROUP_NAME_SHOWN_BYTES),
                           (const char *)e->group.p, (long long)e->offset,
                           (long long)e->first_copied - 1, start->partition);
    }
}

void skipping_groups_free(struct skipping_groups *s)
{
    map_free(&s->by_topic);
}
