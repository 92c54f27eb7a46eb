/* Finds the leaders of the copier's partitions at the source, and verifies its topics' IDs. */
#include "mirror/copy/copy.h"

static void set_leader(struct copy_partition *p, const struct wire_metadata_response_partition *m)
{
    struct mirror_problem problem;
    if (m->leader_id < 0) {
        copy_fail_by_source(p, WIRE_E_LEADER_NOT_AVAILABLE, "Describe");
    } else if (m->leader_epoch >= 0 && m->leader_epoch < copy_row(p).source_epoch) {
        mirror_problem_set(&problem, "link.source",
                           "partition %d has leader epoch %d at the source, but records of epoch "
                           "%d were copied: its metadata is outdated, or it has lost data",
                           p->index, m->leader_epoch, copy_row(p).source_epoch);
        copy_fail(p, &problem);
    } else if (p->source_leader < 0 || m->leader_epoch > p->source_epoch) {
        p->source_leader = m->leader_id;
        p->source_epoch = m->leader_epoch;
        p->asked_by = NULL;
        p->is_out_of_range = false;
        p->phase = p->phase == COPY_FETCHING ? COPY_UNVALIDATED : p->phase;
    }
}

static void fail_from(struct copy_topic *t, int32_t first, const struct mirror_problem *problem)
{
    for (int32_t i = first; i < t->partitions_n; i++)
        if (t->partition[i])
            copy_fail(t->partition[i], problem);
}

static void set_recreated(struct mirror_problem *problem)
{
    mirror_problem_set(problem, "link.source",
                       "a broker of the source has another ID for the topic");
}

/* For a moment, a broker may still show the topic that the linked one has replaced. */
static void note_recreated(struct copy_topic *t)
{
    struct mirror_problem problem;
    int64_t now_ms = copy_now_ms(t->copier);
    t->recreated_ms = t->recreated_ms ? t->recreated_ms : now_ms;
    if (now_ms - t->recreated_ms >= MIRROR_TROUBLE_MS)
        copy_stop(t, LINK_CAUSE_RECREATED, -1, -1);
    set_recreated(&problem);
    fail_from(t, 0, &problem);
}

static void read_leaders(struct copy_topic *t, const struct wire_metadata_response_topic *m)
{
    struct mirror_problem problem;
    if (m->error_code) {
        run_topic_problem(&problem, m->error_code, t->view->name);
        fail_from(t, 0, &problem);
    } else if (t->link && run_is_recreated(t->view, m)) {
        note_recreated(t);
    } else if (run_has_id(t->source_id) || !run_has_id(m->topic_id)) { /* or it is being stored */
        t->recreated_ms = 0;
        for (int32_t i = 0; i < m->partitions_n; i++) {
            struct copy_partition *p = copy_find(t, m->partitions[i].partition_index);
            if (p)
                set_leader(p, &m->partitions[i]);
        }
        mirror_problem_set(&problem, "link.missing", "the source has only %d partitions",
                           m->partitions_n);
        fail_from(t, m->partitions_n, &problem);
    } else { /* if that fails, the supervisor says why */
        for (int32_t i = 0; i < t->partitions_n; i++)
            if (t->partition[i] && t->partition[i]->phase >= COPY_UNVALIDATED)
                copy_set_problem(t->partition[i], NULL);
    }
}

static void on_leaders(void *arg)
{
    struct copier *c = arg;
    const struct wire_metadata_response *r = c->metadata_reply->response;
    for (int32_t i = 0; r && i < r->topics_n; i++) {
        const struct wire_metadata_response_topic *m = &r->topics[i];
        struct copy_topic *t =
            c->kind->has_same_ids
                ? map_get(&c->by_source_id, slice_of(m->topic_id, sizeof m->topic_id))
                : map_get(&c->by_name, m->name);
        if (t)
            read_leaders(t, m);
    }
    for (struct copy_partition *p = TAILQ_FIRST(&c->partitions); p && !r; p = TAILQ_NEXT(p, order))
        if (p->source_leader < 0)
            copy_set_problem(p, c->metadata_reply->problem);
    task_reset(&c->metadata);
    c->metadata_reply = NULL;
    c->metadata_ms = copy_now_ms(c);
    copy_wake(c);
}

void copy_ask_metadata(struct copier *c)
{
    int64_t interval_ms = c->wants_metadata ? MIRROR_RETRY_MS : MIRROR_METADATA_MS;
    if (c->metadata_reply || c->by_name.n == 0 || copy_now_ms(c) < c->metadata_ms + interval_ms)
        return;
    struct wire_metadata_request *body = run_metadata(&c->metadata, c->by_name.n);
    for (struct map_iter it = {0}; map_next(&c->by_name, &it);) {
        const struct copy_topic *t = it.value;
        struct wire_metadata_request_topic *asked = &body->topics[body->topics_n++];
        if (c->kind->has_same_ids)
            memcpy(asked->topic_id, t->source_id, sizeof asked->topic_id);
        else
            asked->name = arena_copy(&c->metadata.arena, it.key);
    }
    c->metadata_reply = task_ask_source(&c->metadata, SOURCE_ANY_BROKER, WIRE_METADATA, body);
    task_then(&c->metadata, on_leaders);
}

static bool is_asked(const struct copy_topic *t, int32_t index, const struct copy_lane *l)
{
    return t->partition[index] && t->partition[index]->asked_by == l;
}

void copy_ask_ids(struct copy_lane *l)
{
    struct wire_metadata_request *body = run_metadata(&l->task, l->copier->by_source_id.n);
    for (struct map_iter it = {0}; map_next(&l->copier->by_source_id, &it);) {
        const struct copy_topic *t = it.value;
        int32_t i = 0;
        while (i < t->partitions_n && !is_asked(t, i, l))
            i++;
        if (i < t->partitions_n)
            body->topics[body->topics_n++].name = arena_copy(&l->task.arena, t->view->name);
    }
    if (body->topics_n > 0)
        l->ids = task_ask_source(&l->task, l->broker, WIRE_METADATA, body);
}

void copy_check_ids(struct copy_lane *l)
{
    const struct wire_metadata_response *r = l->ids ? l->ids->response : NULL;
    struct mirror_problem problem;
    for (struct copy_partition *p = TAILQ_FIRST(&l->copier->partitions); p && l->ids && !r;
         p = TAILQ_NEXT(p, order))
        if (p->asked_by == l)
            copy_fail(p, l->ids->problem);
    for (int32_t i = 0; r && i < r->topics_n; i++) {
        const struct wire_metadata_response_topic *m = &r->topics[i];
        const struct copy_topic *t = map_get(&l->copier->by_name, m->name);
        if (!t || (!m->error_code && !run_is_recreated(t->view, m)))
            continue;
        if (m->error_code)
            run_topic_problem(&problem, m->error_code, m->name);
        else
            set_recreated(&problem);
        for (int32_t k = 0; k < t->partitions_n; k++)
            if (is_asked(t, k, l))
                copy_fail(t->partition[k], &problem);
    }
    l->ids = NULL;
}
