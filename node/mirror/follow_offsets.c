/* Each round passes all offsets to the local coordinators, which store those that have changed and
 * that the group has not committed here itself. An offset is limited to the local end, because a
 * consumer beyond it would reset its position. Groups without offsets in the link's topics are left
 * out of most rounds (other_groups.h), but of none that a promotion waits for. */
#include "base/minmax.h"
#include "mirror/bounds.h"
#include "mirror/groups.h"
#include "mirror/jobs.h"
#include "mirror/other_groups.h"
#include "mirror/skipping_groups.h"

enum { GROUP_NAME_SHOWN_BYTES = 200 }; /* leaves room for the reason in a problem's detail */

struct followed_group {
    struct slice id;
    struct task_reply *coordinator; /* at the source, and later here */
    struct task_reply *offsets, *commit;
    bool is_other; /* a probe has found no offsets to copy */
    struct followed_group *next;
};

/* One request that finds out which of several groups have offsets in the link's topics. */
struct group_probe {
    int32_t broker;
    struct wire_offset_fetch_request body;
    struct task_reply *reply;
    struct group_probe *next;
};

struct follow_offsets {
    struct job job;
    struct offsets_progress *progress;
    /* The IDs of groups with offsets to copy. No broker lists one while its coordinator moves. */
    struct map known;
    struct other_groups others;

    struct group_probe *probes;
    struct task_reply *brokers, **lists, *topics;
    struct followed_group *groups;
    struct map groups_by_id;
    struct bounds ends;
    struct map ends_by_topic; /* arrays of struct bound * */
    struct map source_topics; /* by name, from `topics` */
    struct skipping_groups skipping;
    struct mirror_problem rejection;
    bool needs_stable, is_complete;
};

/* A write to the source after the promotion leaves the offsets of the copied records valid. */
static bool takes_offsets(const struct link_status *s)
{
    return s->state <= LINK_PROMOTED && !s->is_forced &&
           (s->cause == LINK_CAUSE_NONE || s->cause == LINK_CAUSE_WRITTEN);
}

static const struct view_topic *followed_topic(const struct follow_offsets *f, struct slice name)
{
    const struct view_topic *t = view_topic_by_name(f->job.view, name);
    return run_owns(f->job.run, t) && takes_offsets(&t->link->status) ? t : NULL;
}

static struct mirror_problem *miss(struct follow_offsets *f)
{
    f->is_complete = false;
    return &job_note(&f->job, JOB_LINK)->problem;
}

static const void *response_of(struct follow_offsets *f, const struct task_reply *reply)
{
    if (reply && reply->problem)
        *miss(f) = *reply->problem;
    return reply ? reply->response : NULL;
}

static bool is_sealed(const struct follow_offsets *f, struct slice topic)
{
    const struct view_topic *t = followed_topic(f, topic);
    return t && t->link->status.state == LINK_SEALED;
}

/* Returns NULL unless the error recurs until the group or its offset is changed. */
static const char *rejection_reason(int16_t error)
{
    switch (error) {
    case WIRE_E_OFFSET_METADATA_TOO_LARGE:
        return "their metadata is too large";
    case WIRE_E_INVALID_GROUP_ID:
        return "its name is too long";
    case WIRE_E_GROUP_ID_NOT_FOUND:
        return "a share group here has its name";
    default:
        return NULL;
    }
}

/* A rejection holds up only its own topic, so the round stays complete. */
static void miss_here(struct follow_offsets *f, struct slice group, struct slice topic,
                      int16_t error)
{
    const char *reason = rejection_reason(error);
    int name_bytes = (int)min_i64((int64_t)group.n, GROUP_NAME_SHOWN_BYTES);
    struct mirror_problem *problem = reason ? &f->rejection : miss(f);
    mirror_problem_set(problem, "link.local",
                       "the offsets of the group %.*s in %.*s cannot be stored: %s", name_bytes,
                       (const char *)group.p, SLICE_FMT(topic),
                       reason ? reason : wire_error_name(error));
    if (reason && is_sealed(f, topic))
        job_note(&f->job, topic)->waiting = *problem;
}

/* A transient failure matters only to a promotion, which waits for a complete round. An open
 * transaction holds up only its own topic. */
static void miss_partition(struct follow_offsets *f, struct slice group, struct slice topic,
                           int16_t error)
{
    if (!is_sealed(f, topic))
        return;
    if (error == WIRE_E_UNSTABLE_OFFSET_COMMIT)
        mirror_problem_set(&job_note(&f->job, topic)->waiting, "link.offsets",
                           "the group %.*s has offsets of %.*s in an open transaction",
                           SLICE_FMT(group), SLICE_FMT(topic));
    else
        f->is_complete = false;
}

/* Only a complete round shows that a rejection has ended. */
static void keep_rejections(struct follow_offsets *f)
{
    for (struct map_iter it = {0}; map_next(&f->job.last_notes.by_topic, &it);) {
        const struct job_note *last = it.value;
        if (last->waiting.code && is_sealed(f, it.key))
            job_note(&f->job, it.key)->waiting = last->waiting;
    }
}

static void end_offsets(struct follow_offsets *f)
{
    const struct job_note *note = map_get(&f->job.notes.by_topic, JOB_LINK);
    if (f->is_complete) {
        *f->progress =
            (struct offsets_progress){.began_ms = f->job.began_ms, .groups_n = (int32_t)f->known.n};
    } else {
        f->progress->obstacle = note ? note->problem : (struct mirror_problem){0};
        keep_rejections(f);
    }
    if (!note && f->rejection.code)
        job_note(&f->job, JOB_LINK)->problem = f->rejection;
    map_free(&f->groups_by_id);
    map_free(&f->ends_by_topic);
    map_free(&f->source_topics);
    skipping_groups_free(&f->skipping);
    job_end_round(&f->job, f->needs_stable ? MIRROR_MOVE_MS : MIRROR_OFFSETS_MS);
}

static void note_skipping(void *arg)
{
    struct follow_offsets *f = arg;
    skipping_groups_note(&f->skipping);
    end_offsets(f);
}

static void on_committed(void *arg)
{
    struct follow_offsets *f = arg;
    for (const struct followed_group *g = f->groups; g; g = g->next) {
        const struct wire_offset_commit_response *r = response_of(f, g->commit);
        for (int32_t i = 0; r && i < r->topics_n; i++) {
            for (int32_t k = 0; k < r->topics[i].partitions_n; k++) {
                int16_t error = r->topics[i].partitions[k].error_code;
                if (error == WIRE_E_UNSTABLE_OFFSET_COMMIT)
                    miss_partition(f, g->id, r->topics[i].name, error);
                else if (error && error != WIRE_E_OPERATION_NOT_ATTEMPTED)
                    miss_here(f, g->id, r->topics[i].name, error);
            }
        }
    }
    if (skipping_groups_fetch(&f->skipping))
        task_then(&f->job.task, note_skipping);
    else
        note_skipping(f);
}

static void add_offsets(struct follow_offsets *f, const struct wire_offset_fetch_response_topic *in,
                        struct wire_offset_commit_request *body)
{
    const struct view_topic *t = followed_topic(f, in->name);
    struct bound *const *ends = map_get(&f->ends_by_topic, in->name);
    const struct wire_metadata_response_topic *source = map_get(&f->source_topics, in->name);
    if (!t || !source || source->error_code || run_is_recreated(t, source)) {
        miss_partition(f, body->group_id, in->name, 0);
        return;
    }
    struct wire_offset_commit_request_topic *out = &body->topics[body->topics_n++];
    out->name = in->name;
    out->partitions =
        TASK_NEW(&f->job.task, struct wire_offset_commit_request_partition, in->partitions_n);
    for (int32_t i = 0; i < in->partitions_n; i++) {
        const struct wire_offset_fetch_response_partition *p = &in->partitions[i];
        int32_t index = p->partition_index;
        if (index < 0 || index >= t->partitions_n)
            continue;
        int64_t end = ends ? ends[index]->offset : link_partition(t->link, index).end_offset;
        if (p->error_code || end < 0) {
            miss_partition(f, body->group_id, in->name, p->error_code);
        } else if (p->committed_offset >= 0) {
            out->partitions[out->partitions_n++] =
                mirror_commit_item(p, min_i64(p->committed_offset, end));
            skipping_groups_add_offset(&f->skipping, body->group_id, t, source, index,
                                       p->committed_offset);
        }
    }
}

static void commit_here(void *arg)
{
    struct follow_offsets *f = arg;
    struct task *t = &f->job.task;
    const struct wire_metadata_response *m = response_of(f, f->topics);
    for (int32_t i = 0; m && i < m->topics_n; i++)
        map_put(&f->source_topics, m->topics[i].name, &m->topics[i]);
    bounds_read(&f->ends);
    for (struct followed_group *g = f->groups; g; g = g->next) {
        const struct wire_find_coordinator_response *found = response_of(f, g->coordinator);
        if (!found)
            continue;
        const struct wire_offset_fetch_response *r = g->offsets->response;
        for (int32_t i = 0; found->error_code && i < r->topics_n; i++)
            if (followed_topic(f, r->topics[i].name))
                miss_here(f, g->id, r->topics[i].name, found->error_code);
        if (found->error_code)
            continue;
        struct wire_offset_commit_request *body = mirror_commit_request(t, g->id, r->topics_n);
        body->link_version = (int64_t)f->job.view->version;
        for (int32_t i = 0; i < r->topics_n; i++)
            add_offsets(f, &r->topics[i], body);
        g->commit =
            task_ask_node(t, found->node_id, WIRE_OFFSET_COMMIT, GROUPS_COMMIT_VERSION, body);
    }
    bounds_request(&f->skipping.source_starts);
    task_then(t, on_committed);
}

/* Returns whether the topic's offsets are copied. */
static bool need_ends(struct follow_offsets *f, struct slice name)
{
    const struct view_topic *t = followed_topic(f, name);
    if (!t || t->link->status.state == LINK_PROMOTED || map_get(&f->ends_by_topic, name))
        return t != NULL;
    struct bound **ends = TASK_NEW(&f->job.task, struct bound *, t->partitions_n);
    for (int32_t i = 0; i < t->partitions_n; i++)
        ends[i] = bounds_add_local(&f->ends, t, i);
    map_put(&f->ends_by_topic, name, ends);
    return true;
}

/* Offsets name their topic. If it still has its ID after they were read, they are not those of a
 * new topic with the same name. */
static void ask_topic_ids(struct follow_offsets *f)
{
    const struct view_topic **topic;
    size_t n = job_topics(&f->job, takes_offsets, &topic);
    struct wire_metadata_request *body = run_metadata(&f->job.task, n);
    for (size_t i = 0; i < n; i++)
        body->topics[body->topics_n++].name = topic[i]->name;
    f->topics = f->known.n > 0
                    ? task_ask_source(&f->job.task, SOURCE_ANY_BROKER, WIRE_METADATA, body)
                    : NULL;
}

static void on_offsets(void *arg)
{
    struct follow_offsets *f = arg;
    struct task *t = &f->job.task;
    f->ends = (struct bounds){.task = t, .kind = BOUNDS_LOCAL_END};
    for (struct followed_group *g = f->groups; g; g = g->next) {
        const struct wire_offset_fetch_response *r = response_of(f, g->offsets);
        bool is_needed = false;
        g->coordinator = NULL;
        if (!r)
            continue;
        if (r->error_code && r->error_code != WIRE_E_GROUP_ID_NOT_FOUND) {
            mirror_problem_of_error(miss(f), r->error_code, "Describe", "group", g->id);
            continue;
        }
        for (int32_t i = 0; i < r->topics_n; i++)
            is_needed |= need_ends(f, r->topics[i].name);
        if (!is_needed) {
            map_remove(&f->known, g->id);
            other_groups_note_read(&f->others, g->id);
            continue;
        }
        other_groups_remove(&f->others, g->id);
        map_put(&f->known, g->id, f);
        g->coordinator = task_ask_node(t, gateway_node_id(t->gateway), WIRE_FIND_COORDINATOR,
                                       GROUPS_FIND_VERSION, mirror_find_request(t, g->id));
    }
    ask_topic_ids(f);
    bounds_request(&f->ends);
    task_then(t, commit_here);
}

static void ask_offsets(struct follow_offsets *f, struct followed_group *g, int32_t broker)
{
    struct wire_offset_fetch_request *body = mirror_offsets_request(&f->job.task, g->id);
    body->require_stable = f->needs_stable;
    g->offsets = task_ask_source(&f->job.task, broker, WIRE_OFFSET_FETCH, body);
}

static bool is_other_group(const struct follow_offsets *f,
                           const struct wire_offset_fetch_response_group *found)
{
    for (int32_t i = 0; i < found->topics_n; i++)
        if (followed_topic(f, found->topics[i].name))
            return false;
    return found->error_code == 0 || found->error_code == WIRE_E_GROUP_ID_NOT_FOUND;
}

/* A group about which the response is silent or has an error is read by itself. */
static void read_probe(struct follow_offsets *f, const struct group_probe *p)
{
    const struct wire_offset_fetch_response *r = response_of(f, p->reply);
    if (!r)
        return;
    f->others.needs_single_reads = p->reply->version < SOURCE_FETCH_GROUPS_VERSION;
    for (int32_t i = 0; i < r->groups_n; i++) {
        struct followed_group *g = map_get(&f->groups_by_id, r->groups[i].group_id);
        if (g && !g->is_other && is_other_group(f, &r->groups[i])) {
            g->is_other = true;
            other_groups_note_read(&f->others, g->id);
        }
    }
    for (int32_t i = 0; i < p->body.groups_n; i++) {
        struct followed_group *g = map_get(&f->groups_by_id, p->body.groups[i].group_id);
        if (!g->is_other)
            ask_offsets(f, g, p->broker);
    }
}

static void on_unlisted_found(void *arg)
{
    struct follow_offsets *f = arg;
    for (const struct group_probe *p = f->probes; p; p = p->next)
        read_probe(f, p);
    for (struct followed_group *g = f->groups; g; g = g->next) {
        const struct wire_find_coordinator_response *r = response_of(f, g->coordinator);
        if (r && r->error_code)
            mirror_problem_of_error(miss(f), r->error_code, "Describe", "group", g->id);
        else if (r)
            ask_offsets(f, g, r->node_id);
    }
    task_then(&f->job.task, on_offsets);
}

/* NULL: the round has it already. */
static struct followed_group *add_group(struct follow_offsets *f, struct slice id)
{
    if (map_get(&f->groups_by_id, id))
        return NULL;
    struct followed_group *g = TASK_NEW(&f->job.task, struct followed_group, 1);
    g->id = arena_copy(&f->job.task.arena, id);
    g->next = f->groups;
    map_put(&f->groups_by_id, id, g);
    return f->groups = g;
}

/* A broker that takes only one group in a request ignores the list. */
static void add_to_probe(struct follow_offsets *f, const struct followed_group *g, int32_t broker)
{
    struct task *t = &f->job.task;
    struct group_probe *p = f->probes;
    if (!p || p->broker != broker || p->body.groups_n == MIRROR_GROUPS_PER_REQUEST) {
        p = TASK_NEW(t, struct group_probe, 1);
        *p = (struct group_probe){.broker = broker,
                                  .body = {.group_id = g->id, .require_stable = f->needs_stable},
                                  .next = f->probes};
        p->body.groups =
            TASK_NEW(t, struct wire_offset_fetch_request_group, MIRROR_GROUPS_PER_REQUEST);
        p->reply =
            task_call_source(t, (struct source_request){.broker = broker,
                                                        .api_key = WIRE_OFFSET_FETCH,
                                                        .max_version = SOURCE_FETCH_GROUPS_VERSION,
                                                        .body = &p->body});
        f->probes = p;
    }
    p->body.groups[p->body.groups_n++] =
        (struct wire_offset_fetch_request_group){.group_id = g->id, .topics_n = -1};
}

static void consider_group(struct follow_offsets *f, int32_t broker,
                           const struct wire_list_groups_response_group *listed)
{
    struct slice id = listed->group_id;
    bool is_known = map_get(&f->known, id) != NULL;
    if (!is_known && !other_groups_note_listed(&f->others, id, listed->group_state))
        return;
    struct followed_group *g = add_group(f, id);
    if (g && (is_known || f->others.needs_single_reads))
        ask_offsets(f, g, broker);
    else if (g)
        add_to_probe(f, g, broker);
}

static void find_unlisted(struct follow_offsets *f, struct slice id)
{
    struct task *t = &f->job.task;
    struct followed_group *g = add_group(f, id);
    if (g)
        g->coordinator = task_ask_source(t, SOURCE_ANY_BROKER, WIRE_FIND_COORDINATOR,
                                         mirror_find_request(t, g->id));
}

/* It changes when a topic begins to take offsets, or is replaced by a resync. */
static uint64_t digest_topics(struct follow_offsets *f)
{
    const struct view_topic **topic;
    uint64_t sum = 0;
    for (size_t n = job_topics(&f->job, takes_offsets, &topic); n > 0; n--)
        sum += hash_bytes(slice_of(topic[n - 1]->id.bytes, sizeof topic[n - 1]->id.bytes), 0);
    return sum;
}

static void on_groups(void *arg)
{
    struct follow_offsets *f = arg;
    struct task *t = &f->job.task;
    const struct wire_metadata_response *m = f->brokers->response;
    f->probes = NULL;
    other_groups_begin(&f->others, f->job.began_ms, digest_topics(f), f->needs_stable);
    for (int32_t i = 0; i < m->brokers_n; i++) {
        const struct wire_list_groups_response *r = response_of(f, f->lists[i]);
        if (r && r->error_code)
            mirror_problem_of_error(miss(f), r->error_code, "Describe", "cluster", JOB_LINK);
        for (int32_t k = 0; r && k < r->groups_n; k++)
            if (mirror_selects_group(f->job.run, &r->groups[k]))
                consider_group(f, m->brokers[i].node_id, &r->groups[k]);
    }
    for (struct map_iter it = {0}; map_next(&f->known, &it);)
        find_unlisted(f, it.key);
    for (struct map_iter it = {0}; map_next(&f->others.by_id, &it);)
        if (other_group_is_due(&f->others, it.value))
            find_unlisted(f, it.key);
    task_then(t, on_unlisted_found);
}

/* No broker lists the groups of a partition without a leader, and none reports an error. The
 * response has no partitions if the link's user may not describe the topic. */
static void check_coordinators(struct follow_offsets *f, const struct wire_metadata_response *m)
{
    for (int32_t i = 0; i < m->topics_n; i++)
        for (int32_t k = 0; k < m->topics[i].partitions_n; k++)
            if (m->topics[i].partitions[k].leader_id < 0)
                mirror_problem_of_error(miss(f), WIRE_E_LEADER_NOT_AVAILABLE, "Describe", "topic",
                                        m->topics[i].name);
}

static void on_brokers(void *arg)
{
    struct follow_offsets *f = arg;
    struct task *t = &f->job.task;
    const struct wire_metadata_response *m = response_of(f, f->brokers);
    if (!m) {
        end_offsets(f);
        return;
    }
    check_coordinators(f, m);
    f->lists = TASK_NEW(t, struct task_reply *, m->brokers_n);
    for (int32_t i = 0; i < m->brokers_n; i++)
        f->lists[i] = task_ask_source(t, m->brokers[i].node_id, WIRE_LIST_GROUPS,
                                      &wire_list_groups_request_default);
    task_then(t, on_groups);
}

static void begin_offsets(void *arg)
{
    struct follow_offsets *f = arg;
    struct task *t = &f->job.task;
    const struct view_topic **topic;
    size_t n = job_topics(&f->job, takes_offsets, &topic);
    f->groups = NULL;
    f->is_complete = true;
    f->rejection.code = NULL;
    f->needs_stable = false;
    map_init(&f->groups_by_id, gateway_seed(t->gateway));
    map_init(&f->source_topics, gateway_seed(t->gateway));
    map_init(&f->ends_by_topic, gateway_seed(t->gateway));
    skipping_groups_begin(&f->skipping, &f->job);
    for (size_t i = 0; i < n; i++)
        f->needs_stable |= topic[i]->link->status.state == LINK_SEALED;
    if (n == 0 || f->job.run->document->groups.n == 0) {
        end_offsets(f);
        return;
    }
    struct wire_metadata_request *body = run_metadata(t, 1);
    if (f->needs_stable)
        body->topics[body->topics_n++].name = SLICE_LIT(VIEW_GROUPS_TOPIC);
    f->brokers = task_ask_source(t, SOURCE_ANY_BROKER, WIRE_METADATA, body);
    task_then(t, on_brokers);
}

static void close_offsets(struct job *j)
{
    struct follow_offsets *f = (struct follow_offsets *)j;
    map_free(&f->known);
    other_groups_free(&f->others);
    skipping_groups_free(&f->skipping);
    map_free(&f->source_topics);
    map_free(&f->groups_by_id);
    map_free(&f->ends_by_topic);
}

struct job *follow_offsets_new(struct link_run *run, struct offsets_progress *progress)
{
    struct follow_offsets *f = job_new(run, sizeof *f, begin_offsets);
    f->job.close = close_offsets;
    f->progress = progress;
    *progress = (struct offsets_progress){.began_ms = -1};
    map_init(&f->known, gateway_seed(run->gateway));
    other_groups_init(&f->others, gateway_seed(run->gateway));
    return &f->job;
}
