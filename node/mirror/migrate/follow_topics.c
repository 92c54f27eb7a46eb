#include "events/loop/state.h"
#include "mirror/bounds.h"
#include "mirror/jobs.h"
#include "mirror/migrate/follow_rules.h"
#include "mirror/migrate/settings.h"

struct followed {
    const struct wire_metadata_response_topic *source;
    const struct view_topic *local; /* NULL: there is none */
    const struct bound *ends;       /* if it is not linked yet: the first of its partitions */
    const struct wire_describe_configs_response_result *configs;
    struct task_reply *described; /* of the request that begins with this topic, or NULL */
    struct task_reply *changed;
};

struct follow_topics {
    struct job job;
    struct task_reply *reply;
    struct followed *topic;
    size_t topics_n;
    struct bounds ends;
    size_t resume; /* where the last round ran out of requests; 0: it did not */
};

static void note_followed(struct follow_topics *f, const struct followed *t)
{
    const struct topic_link *link = t->local ? t->local->link : NULL;
    if (!link || link->status.state != LINK_PROMOTING)
        return;
    struct job_note *note = job_note(&f->job, t->source->name);
    if (rules_are_current(f->job.run, t->local))
        note->followed_version = link->version;
    else
        mirror_problem_set(&note->waiting, "link.rules",
                           "the ACLs, quotas or schemas are being copied once more");
}

static void on_followed(void *arg)
{
    struct follow_topics *f = arg;
    bool has_progress = false;
    for (const struct followed *t = f->topic; t < f->topic + f->topics_n; t++) {
        if (!t->changed || job_has_failed(&f->job, t->source->name, t->changed))
            continue;
        has_progress = true;
        note_followed(f, t);
    }
    job_end_round(&f->job, f->resume > 0 && has_progress ? 0 : MIRROR_TOPICS_MS);
}

static bool may_link(struct follow_topics *f, const struct followed *t)
{
    const struct bound *end = t->ends;
    for (int32_t i = 0; end && i < t->local->partitions_n; i++, end = end->next) {
        if (end->offset == 0)
            continue;
        struct mirror_problem *problem = &job_note(&f->job, t->source->name)->problem;
        if (!bound_has_failed(end, problem))
            mirror_problem_set(problem, "link.not-empty",
                               "a topic of this name has been written to here; delete it, or "
                               "leave it out of the link");
        return false;
    }
    return true;
}

static bool differs(const struct followed *t, const struct request_link *wanted)
{
    return !t->local || !t->local->link || wanted->config_n > 0 ||
           wanted->partitions > t->local->partitions_n ||
           (run_has_id(wanted->source_id) && !run_has_id(t->local->link->source_id));
}

/* A topic is never created without its settings: the default retention could delete its records. */
static void follow_one(struct follow_topics *f, struct followed *t)
{
    struct link_run *run = f->job.run;
    struct view_config *config = NULL;
    if (t->configs && t->configs->error_code)
        mirror_problem_of_error(&job_note(&f->job, t->source->name)->problem,
                                t->configs->error_code, "DescribeConfigs", "topic",
                                t->source->name);
    if (!t->configs || t->configs->error_code || !may_link(f, t))
        return;
    struct request *r = run_request(run, LINK_FOLLOW);
    r->link.text = arena_copy(&r->arena, t->source->name);
    r->link.partitions = t->source->partitions_n;
    r->link.replicas = run->gateway->config.default_replicas;
    memcpy(r->link.source_id, t->source->topic_id, sizeof r->link.source_id);
    if (!t->local || !t->local->contract || !t->local->link) /* a contract is checked once */
        r->link.config_n =
            mirror_setting_changes(f->job.view, t->configs, t->local, &r->arena, &config);
    r->link.config = config;
    if (differs(t, &r->link)) {
        t->changed = task_ask_catalogue(&f->job.task, r);
        return;
    }
    request_free(r);
    note_followed(f, t);
}

static void assign_configs(struct follow_topics *f)
{
    struct map by_name;
    map_init(&by_name, gateway_seed(f->job.run->gateway));
    for (struct followed *t = f->topic; t < f->topic + f->topics_n; t++) {
        if (t->described && !job_has_failed(&f->job, JOB_LINK, t->described)) {
            struct wire_describe_configs_response *r = t->described->response;
            for (int32_t i = 0; i < r->results_n; i++)
                map_put(&by_name, r->results[i].resource_name, &r->results[i]);
        }
        t->configs = map_get(&by_name, t->source->name);
    }
    map_free(&by_name);
}

static void on_described(void *arg)
{
    struct follow_topics *f = arg;
    size_t i = 0;
    bounds_read(&f->ends);
    assign_configs(f);
    for (size_t sent = 0; i < f->topics_n && sent < MIRROR_FOLLOWS_PER_ROUND; i++) {
        struct followed *t = &f->topic[(f->resume + i) % f->topics_n];
        follow_one(f, t);
        sent += t->changed != NULL;
    }
    f->resume = i < f->topics_n ? f->resume + i : 0;
    task_then(&f->job.task, on_followed);
}

static void consider(struct follow_topics *f, const struct wire_metadata_response_topic *m)
{
    struct job *j = &f->job;
    const struct view_topic *local = view_topic_by_name(j->view, m->name);
    local = local && !local->deleted ? local : NULL;
    /* A topic that became unlisted while it was being copied is still followed. */
    bool is_copied = local && local->link && run_owns(j->run, local);
    if (m->error_code ||
        !link_selects_listed(j->run->document, m->name, m->is_internal && !is_copied))
        return;
    if (local && local->link) { /* the copier reports one that was created again */
        if (!run_owns(j->run, local) && local->link->link.n > 0)
            mirror_problem_set(&job_note(j, m->name)->problem, "link.taken",
                               "the topic belongs to the link %.*s", SLICE_FMT(local->link->link));
        else if (!run_owns(j->run, local) && local->link->status.state == LINK_REVERTED)
            mirror_problem_set(&job_note(j, m->name)->problem, "link.taken",
                               "an earlier link has reverted the topic; delete it here to have it "
                               "copied again, or leave it out of the link");
        if (!run_owns(j->run, local) || !link_copies(local->link) || run_is_recreated(local, m))
            return;
    } else if (view_link_skips(j->view, j->run->name, m->name)) {
        return;
    }
    struct followed *t = &f->topic[f->topics_n++];
    *t = (struct followed){.source = m, .local = local};
    for (int32_t i = 0; local && !local->link && i < local->partitions_n; i++)
        t->ends = bounds_add_local(&f->ends, local, i);
}

static void ask_configs(struct follow_topics *f)
{
    struct task *task = &f->job.task;
    struct wire_describe_configs_request *body = NULL;
    for (size_t i = 0; i < f->topics_n; i++) {
        if (!body || body->resources_n == MIRROR_CONFIGS_PER_REQUEST) {
            body = run_configs(task, MIRROR_CONFIGS_PER_REQUEST);
            f->topic[i].described =
                task_ask_source(task, SOURCE_ANY_BROKER, WIRE_DESCRIBE_CONFIGS, body);
        }
        body->resources[body->resources_n++].resource_name = f->topic[i].source->name;
    }
}

static void on_pinned(void *arg)
{
    struct follow_topics *f = arg;
    (void)job_has_failed(&f->job, JOB_LINK, f->reply);
    job_end_round(&f->job, MIRROR_TOPICS_MS);
}

static void pin(struct follow_topics *f, struct slice cluster_id)
{
    struct job *j = &f->job;
    if (slice_eq(cluster_id, j->view->cluster_id)) {
        mirror_problem_set(&job_note(j, JOB_LINK)->problem, "link.self",
                           "the link's servers belong to this cluster");
        job_end_round(j, MIRROR_TOPICS_MS);
        return;
    }
    struct request *r = run_request(j->run, LINK_PIN);
    r->link.text = arena_copy(&r->arena, cluster_id);
    f->reply = task_ask_catalogue(&j->task, r);
    task_then(&j->task, on_pinned);
}

static void on_topics(void *arg)
{
    struct follow_topics *f = arg;
    struct job *j = &f->job;
    const struct wire_metadata_response *r = f->reply->response;
    if (job_has_failed(j, JOB_LINK, f->reply)) {
        job_end_round(j, MIRROR_OFFSETS_MS);
        return;
    }
    if (j->run->state.cluster_id.n == 0) {
        pin(f, r->cluster_id);
        return;
    }
    f->topic = TASK_NEW(&j->task, struct followed, r->topics_n + 1);
    f->topics_n = 0;
    f->ends = (struct bounds){.task = &j->task, .kind = BOUNDS_LOCAL_END};
    for (int32_t i = 0; i < r->topics_n; i++)
        consider(f, &r->topics[i]);
    ask_configs(f);
    bounds_request(&f->ends);
    task_then(&j->task, on_described);
}

static void list_topics(void *arg)
{
    struct follow_topics *f = arg;
    struct wire_metadata_request *body = run_metadata(&f->job.task, 0);
    body->topics_n = -1; /* all */
    f->reply = task_ask_source(&f->job.task, SOURCE_ANY_BROKER, WIRE_METADATA, body);
    task_then(&f->job.task, on_topics);
}

struct job *follow_topics_new(struct link_run *run)
{
    return job_new(run, sizeof(struct follow_topics), list_topics);
}
