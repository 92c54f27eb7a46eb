#include "mirror/migrate/survey.h"

#include "wire/append.h"

#include <stdlib.h>

static void read_ends(struct surveyed *t)
{
    for (int32_t i = 0; t->local_reply && i < t->view->partitions_n; i++) {
        const struct wire_append_response *r = t->local_reply[i]->response;
        if (!r)
            t->problem = *t->local_reply[i]->problem;
        else if (r->error_code)
            mirror_problem_of_local(&t->problem, r->error_code, r->error_message, i);
        else
            t->local_end[i] = r->base_offset;
    }
    for (int32_t i = 0; !t->problem.code && t->source && i < t->source->partitions_n; i++)
        (void)bound_has_failed(t->source_end[i], &t->problem);
}

static void on_ends(void *arg)
{
    struct survey *s = arg;
    bounds_read(&s->ends);
    for (size_t i = 0; i < s->topics_n; i++)
        read_ends(&s->topic[i]);
    s->done(s);
}

static int compare_name(const void *name, const void *topic)
{
    return slice_cmp(*(const struct slice *)name, ((const struct surveyed *)topic)->view->name);
}

static void ask_source_ends(struct survey *s, struct surveyed *t,
                            const struct wire_metadata_response_topic *m)
{
    if (m->error_code) {
        run_topic_problem(&t->problem, m->error_code, m->name);
        return;
    }
    t->source_end = TASK_NEW(&s->job.task, struct bound *, m->partitions_n);
    for (int32_t i = 0; i < m->partitions_n; i++) {
        const struct wire_metadata_response_partition *p = &m->partitions[i];
        if (p->partition_index < 0 || p->partition_index >= m->partitions_n ||
            t->source_end[p->partition_index])
            return;
        t->source_end[p->partition_index] =
            bounds_add(&s->ends, m->name, p->partition_index, p->leader_id, p->leader_epoch);
    }
    t->source = m;
}

static void on_survey_metadata(void *arg)
{
    struct survey *s = arg;
    const struct wire_metadata_response *r = s->metadata ? s->metadata->response : NULL;
    s->ends = (struct bounds){.task = &s->job.task, .kind = BOUNDS_SOURCE_END};
    for (int32_t i = 0; r && i < r->topics_n; i++) {
        struct surveyed *t =
            bsearch(&r->topics[i].name, s->topic, s->topics_n, sizeof *t, compare_name);
        if (t && !t->source_end)
            ask_source_ends(s, t, &r->topics[i]);
    }
    for (struct surveyed *t = s->topic; s->metadata && t < s->topic + s->topics_n; t++) {
        if (t->source || t->problem.code || t->view->link->status.is_forced)
            continue;
        if (r)
            run_topic_problem(&t->problem, WIRE_E_LEADER_NOT_AVAILABLE, t->view->name);
        else
            t->problem = *s->metadata->problem;
    }
    bounds_request(&s->ends);
    task_then(&s->job.task, on_ends);
}

static void ask_local_ends(struct survey *s, struct surveyed *t)
{
    struct task *task = &s->job.task;
    int32_t n = t->view->partitions_n;
    struct wire_append_request *body = TASK_NEW(task, struct wire_append_request, n);
    t->local_end = TASK_NEW(task, int64_t, n);
    t->local_reply = TASK_NEW(task, struct task_reply *, n);
    for (int32_t i = 0; i < n; i++) {
        body[i] = run_append(t->view, i);
        body[i].catalogue_version = (int64_t)t->view->link->version;
        t->local_reply[i] = task_ask_node(task, t->view->partition[i].leader, WIRE_APPEND,
                                          WIRE_APPEND_VERSION, &body[i]);
    }
}

/* The local ends are read first, so none is above the source's unless that has lost records. */
void survey_begin(struct survey *s, const struct view_topic **topic, size_t n, task_step *done)
{
    struct task *task = &s->job.task;
    struct wire_metadata_request *body = run_metadata(task, n);
    body->include_topic_authorized_operations = topic[0]->link->status.state == LINK_REVERTING;
    s->topic = TASK_NEW(task, struct surveyed, n);
    s->topics_n = n;
    s->done = done;
    for (size_t i = 0; i < n; i++) {
        s->topic[i].view = topic[i];
        if (link_forbids_writes(topic[i]->link) && !(s->skips_local && s->skips_local(s, topic[i])))
            ask_local_ends(s, &s->topic[i]);
        if (!topic[i]->link->status.is_forced)
            body->topics[body->topics_n++].name = topic[i]->name;
    }
    s->metadata =
        body->topics_n > 0 ? task_ask_source(task, SOURCE_ANY_BROKER, WIRE_METADATA, body) : NULL;
    task_then(task, on_survey_metadata);
}

/* The offset at the source from which no record was copied. */
static int64_t copied_end(const struct surveyed *t, int32_t partition)
{
    return run_is_recreated(t->view, t->source)
               ? 0
               : link_partition(t->view->link, partition).end_offset;
}

struct link_status survey_written_status(const struct surveyed *t, enum link_state state,
                                         int32_t partition)
{
    return run_status_with(t->view, state, LINK_CAUSE_WRITTEN, partition, copied_end(t, partition));
}

struct mirror_problem survey_find_mismatch(const struct surveyed *t)
{
    struct mirror_problem p = {0};
    if (run_is_recreated(t->view, t->source))
        mirror_problem_set(&p, "link.recreated", "the source has created the topic again");
    else if (t->source->partitions_n < t->view->partitions_n)
        mirror_problem_set(&p, "link.partitions",
                           "the topic has %d partitions here; add as many at the source",
                           t->view->partitions_n);
    return p;
}

int32_t survey_find_written(const struct surveyed *t)
{
    for (int32_t i = 0; i < t->source->partitions_n; i++) {
        struct partition_link row = link_partition(t->view->link, i);
        if (row.returning.to == 0 && t->source_end[i]->offset > copied_end(t, i))
            return i;
    }
    return -1;
}
