/* Before a partition is fetched from a leader, that leader must confirm that it has everything that
 * was copied (KIP-320). If it lacks something that was not, copy_gaps.c decides what happens. */
#include "mirror/copy/copy.h"

#include "base/minmax.h"

/* A compacted topic would lack the keys whose latest record is older. */
static bool begins_at_time(const struct copy_partition *p)
{
    return copy_row(p).version == 0 && p->topic->copier->run->document->start_ms > 0 &&
           p->topic->view->cleanup == CLEANUP_DELETE;
}

/* A leader that does not know the epoch has other records at its offsets. It may also have missed
 * the epoch because compaction has removed all of its records, but that looks the same. */
static bool has_diverged(const struct copy_partition *p,
                         const struct wire_offset_for_leader_epoch_response_partition *found)
{
    int32_t epoch = copy_row(p).source_epoch;
    if (copy_row(p).version == 0 || epoch < 0 || found->end_offset < 0)
        return false;
    return found->end_offset < p->next || (found->leader_epoch >= 0 && found->leader_epoch < epoch);
}

static void read_epochs(struct copy_lane *l, const struct wire_offset_for_leader_epoch_response *r)
{
    for (int32_t i = 0; i < r->topics_n; i++) {
        struct copy_topic *t = map_get(&l->copier->by_name, r->topics[i].topic);
        for (int32_t k = 0; k < r->topics[i].partitions_n; k++) {
            const struct wire_offset_for_leader_epoch_response_partition *found =
                &r->topics[i].partitions[k];
            struct copy_partition *p = copy_find(t, found->partition);
            if (!p || p->asked_by != l)
                continue;
            if (found->error_code)
                copy_fail_by_source(p, found->error_code, "Describe");
            else if (has_diverged(p, found))
                copy_stop(t, LINK_CAUSE_TRUNCATED, p->index, min_i64(found->end_offset, p->next));
            else
                p->phase = COPY_FETCHING;
        }
    }
}

/* A new leader's high watermark can be behind, so `end` alone shows no truncation. */
static void check_bounds(struct copy_partition *p, int64_t start, int64_t end, int64_t wanted)
{
    bool has_begun = copy_row(p).version > 0;
    int64_t position = copy_position(p);
    if (!has_begun && p->next > 0) {
        copy_stop(p->topic, LINK_CAUSE_NOT_EMPTY, p->index, p->next);
    } else if (!has_begun) {
        copy_want_row(p, copy_first_row(p, max_i64(start, min_i64(wanted, end))));
        p->phase = COPY_UNVALIDATED;
    } else if (start > position) {
        p->gap_from = position;
        p->gap_end = start;
        p->phase = COPY_UNVALIDATED;
    } else if (p->is_out_of_range && end < position) {
        copy_stop(p->topic, LINK_CAUSE_TRUNCATED, p->index, end);
    } else if (p->is_out_of_range) {
        copy_fail_by_source(p, WIRE_E_OFFSET_OUT_OF_RANGE, "Read");
    }
    p->is_out_of_range = false;
    p->refetches_last = p->last.end == position && start < position;
    p->asked_by = NULL;
    lag_observe(&p->lag, end, copy_now_ms(p->topic->copier));
}

/* A leader forgets the epochs below its log start. If that is the end of the copy, it responds in
 * the same way whether or not it has replaced copied records before it deleted them. The local
 * start shows which offsets were already deleted when the logs were last known to agree. */
static void check_deleted_epochs(struct copy_partition *p, int64_t start, const struct bound *local)
{
    struct partition_link row = copy_row(p);
    struct mirror_problem problem;
    if (p->phase != COPY_FETCHING || start != p->next || start <= row.first_offset ||
        row.source_epoch < 0 || row.source_epoch == p->source_epoch)
        return;
    if (bound_has_failed(local, &problem)) {
        copy_fail(p, &problem);
    } else if (local->offset < start) {
        p->gap_from = max_i64(local->offset, row.first_offset);
        p->gap_end = start;
        p->phase = COPY_UNVALIDATED;
    }
}

static void on_validated(void *arg)
{
    struct copy_lane *l = arg;
    struct mirror_problem problem;
    copy_check_ids(l);
    if (l->reply->response)
        read_epochs(l, l->reply->response);
    bounds_read(&l->starts);
    bounds_read(&l->ends);
    bounds_read(&l->times);
    bounds_read(&l->local_starts);
    const struct bound *local = l->local_starts.first;
    const struct bound *next_time = l->times.first; /* some of the partitions, in the same order */
    for (const struct bound *start = l->starts.first, *end = l->ends.first; start;
         start = start->next, end = end->next, local = local->next) {
        struct copy_partition *p =
            copy_find(map_get(&l->copier->by_name, start->topic), start->partition);
        const struct bound *time = next_time && next_time->partition == start->partition &&
                                           slice_eq(next_time->topic, start->topic)
                                       ? next_time
                                       : NULL;
        next_time = time ? time->next : next_time;
        if (!p || p->asked_by != l || p->phase != COPY_FETCHING)
            continue;
        if (bound_has_failed(start, &problem) || bound_has_failed(end, &problem) ||
            (time && bound_has_failed(time, &problem)))
            copy_fail(p, &problem);
        else
            check_bounds(p, start->offset, end->offset,
                         time && begins_at_time(p) ? time->offset : 0);
        check_deleted_epochs(p, start->offset, local);
    }
    copy_lane_end(l);
}

static bool is_due(const struct copy_partition *p, const struct copy_lane *l)
{
    return p && p->source_leader == l->broker && p->phase == COPY_UNVALIDATED && copy_is_ready(p);
}

static void ask_about(struct copy_lane *l, struct copy_topic *t,
                      struct wire_offset_for_leader_epoch_request *body)
{
    struct wire_offset_for_leader_epoch_request_topic *asked = NULL;
    for (int32_t i = 0; i < t->partitions_n; i++) {
        struct copy_partition *p = t->partition[i];
        if (!is_due(p, l))
            continue;
        if (!asked) {
            asked = &body->topics[body->topics_n++];
            asked->topic = arena_copy(&l->task.arena, t->view->name);
            asked->partitions = TASK_NEW(
                &l->task, struct wire_offset_for_leader_epoch_request_partition, t->partitions_n);
        }
        asked->partitions[asked->partitions_n++] =
            (struct wire_offset_for_leader_epoch_request_partition){
                i, p->source_epoch, (int32_t)max_i64(copy_row(p).source_epoch, 0)};
        bounds_add(&l->starts, asked->topic, i, l->broker, p->source_epoch);
        bounds_add(&l->ends, asked->topic, i, l->broker, p->source_epoch);
        if (begins_at_time(p))
            bounds_add(&l->times, asked->topic, i, l->broker, p->source_epoch);
        bounds_add_local(&l->local_starts, t->view, i)->topic = asked->topic;
        p->asked_by = l;
    }
}

void copy_validate(struct copy_lane *l)
{
    struct copier *c = l->copier;
    struct task *t = &l->task;
    const struct copy_partition *p = TAILQ_FIRST(&c->partitions);
    while (p && !is_due(p, l))
        p = TAILQ_NEXT(p, order);
    if (!p)
        return;
    struct wire_offset_for_leader_epoch_request *body =
        TASK_NEW(t, struct wire_offset_for_leader_epoch_request, 1);
    body->replica_id = -1;
    body->topics = TASK_NEW(t, struct wire_offset_for_leader_epoch_request_topic, c->by_name.n);
    l->starts = (struct bounds){.task = t, .kind = BOUNDS_SOURCE_START};
    l->ends = (struct bounds){.task = t, .kind = BOUNDS_SOURCE_END};
    l->local_starts = (struct bounds){.task = t, .kind = BOUNDS_LOCAL_START};
    l->times = (struct bounds){
        .task = t, .kind = BOUNDS_SOURCE_TIME, .time_ms = c->run->document->start_ms};
    for (struct map_iter it = {0}; map_next(&c->by_name, &it);)
        ask_about(l, it.value, body);
    copy_ask_ids(l);
    l->reply = task_ask_source(t, l->broker, WIRE_OFFSET_FOR_LEADER_EPOCH, body);
    bounds_request(&l->local_starts);
    bounds_request(&l->starts);
    bounds_request(&l->ends);
    bounds_request(&l->times); /* after the ends, so that it has seen every record below them */
    l->is_busy = true;
    task_then(t, on_validated);
}
