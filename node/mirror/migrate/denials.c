/* Each round reads the topics' ACLs from every broker, because brokers learn of a change at
 * different times, and takes one step for each topic. */
#include "mirror/migrate/denials.h"

#include "mirror/migrate/acls.h"

#define CANNOT_DENY "link.cannot-deny"
#define PROBED_NAME "writ-link.probe" /* deleting its marker tests the permission, and no more */

enum denial_step { DENIAL_NONE, DENIAL_PROBE, DENIAL_CREATE, DENIAL_DELETE };

struct denied_topic {
    const struct view_topic *view;
    int32_t denials_n, markers_n; /* the brokers that show each */
    enum denial_step step;
    int32_t index; /* in the request of that step */
};

struct denials {
    struct job job;
    struct denied_topic *topic;
    size_t topics_n;
    struct task_reply *brokers, **lists, *created, *deleted;
    int32_t brokers_n;
    struct wire_create_acls_request *create;
    struct wire_delete_acls_request *remove; /* its first filter is the probe */
    int64_t swept_ms;
    bool is_urgent; /* a promotion or revert waits for the next round */
};

/* A topic whose source has grown in spite of the denial keeps it while the rest is copied. */
static bool wants_denial(const struct link_status *s)
{
    return s->handover.denies_writes &&
           (s->state == LINK_SEALED || s->state == LINK_PROMOTED ||
            (s->state == LINK_PROMOTING && s->denial == LINK_DENIAL_IN_FORCE));
}

static bool needs_probe(const struct link_status *s)
{
    return s->handover.denies_writes && s->state == LINK_PROMOTING &&
           s->denial == LINK_DENIAL_ABSENT;
}

static bool is_settled(const struct link_status *s)
{
    return s->denial == (wants_denial(s) ? LINK_DENIAL_IN_FORCE : LINK_DENIAL_ABSENT);
}

static bool concerns_denials(const struct link_status *s)
{
    return !s->is_forced && (s->handover.denies_writes || s->denial != LINK_DENIAL_ABSENT);
}

/* The last round's note, if it is about the topic's present status. */
static const struct job_note *current_note(const struct job *j, const struct view_topic *t)
{
    const struct job_note *note = map_get(&j->last_notes.by_topic, t->name);
    return note && note->followed_version == t->link->version ? note : NULL;
}

static struct job_note *note_of(struct denials *d, const struct view_topic *t)
{
    struct job_note *note = job_note(&d->job, t->name);
    note->followed_version = t->link->version;
    return note;
}

/* A denial that cannot be lifted is a fault, because it stops the producers at the source. */
static void note_obstacle(struct denials *d, const struct view_topic *t,
                          const struct mirror_problem *why)
{
    const struct link_status *s = &t->link->status;
    bool is_lasting = strcmp(why->code, "link.denied") == 0 ||
                      strcmp(why->code, "link.protocol") == 0 ||
                      strcmp(why->code, CANNOT_DENY) == 0;
    if (wants_denial(s) || needs_probe(s))
        mirror_problem_set(&note_of(d, t)->waiting, is_lasting ? CANNOT_DENY : why->code,
                           "writes cannot be denied at the source: %.300s", why->detail);
    else if (!is_settled(s))
        mirror_problem_set(&note_of(d, t)->problem, why->code,
                           "writes may still be denied at the source: %.300s", why->detail);
}

static struct mirror_problem problem_of_acl_error(int16_t error, const char *operation)
{
    struct mirror_problem p;
    if (error == WIRE_E_SECURITY_DISABLED)
        mirror_problem_set(&p, CANNOT_DENY, "it has no authorizer, and so no ACLs");
    else
        mirror_problem_of_error(&p, error, operation, "cluster", JOB_LINK);
    return p;
}

static void end_denials(struct denials *d)
{
    job_end_round(&d->job, d->is_urgent || d->topics_n == 0 ? MIRROR_MOVE_MS : MIRROR_WATCH_MS);
}

/* ---- The results of changes ---- */

static int16_t creation_error(const struct denials *d, int32_t index)
{
    const struct wire_create_acls_response *r = d->created->response;
    if (r->results_n != d->create->creations_n)
        return WIRE_E_UNKNOWN_SERVER_ERROR;
    return r->results[index].error_code ? r->results[index].error_code
                                        : r->results[index + 1].error_code;
}

static int16_t deletion_error(const struct denials *d, int32_t index)
{
    const struct wire_delete_acls_response *r = d->deleted->response;
    if (r->filter_results_n != d->remove->filters_n)
        return WIRE_E_UNKNOWN_SERVER_ERROR;
    const struct wire_delete_acls_response_result *result = &r->filter_results[index];
    return result->error_code || result->matching_acls_n == 0 ? result->error_code
                                                              : result->matching_acls->error_code;
}

static void read_change(struct denials *d, const struct denied_topic *t)
{
    const struct task_reply *reply = t->step == DENIAL_CREATE ? d->created : d->deleted;
    if (reply->problem) {
        note_obstacle(d, t->view, reply->problem);
        return;
    }
    int16_t error =
        t->step == DENIAL_CREATE ? creation_error(d, t->index) : deletion_error(d, t->index);
    struct mirror_problem why = problem_of_acl_error(error, "Alter");
    if (error)
        note_obstacle(d, t->view, &why);
    else if (t->step == DENIAL_PROBE)
        (void)note_of(d, t->view);
    d->is_urgent |= !error;
}

static void on_acls_changed(void *arg)
{
    struct denials *d = arg;
    for (const struct denied_topic *t = d->topic; t < d->topic + d->topics_n; t++)
        if (t->step != DENIAL_NONE)
            read_change(d, t);
    end_denials(d);
}

/* ---- Choosing the steps ---- */

static void set_denial(struct denials *d, const struct view_topic *t, enum link_denial denial)
{
    struct link_status status = t->link->status;
    status.denial = denial;
    job_set_status(&d->job, t, status);
    d->is_urgent = true;
}

/* With allow.everyone.if.no.acl.found, a topic's first ACL would also stop its consumers. Without
 * that setting, only super users can write to such a topic, and no ACL stops those. */
static bool lacks_acls(struct denials *d, const struct view_topic *t)
{
    const struct wire_describe_acls_response *r = d->lists[0]->response;
    struct mirror_problem why;
    for (int32_t i = 0; i < r->resources_n; i++)
        if (mirror_acl_covers(&(struct acl){.pattern = r->resources[i].pattern_type,
                                            .name = r->resources[i].resource_name},
                              t->name))
            return false;
    mirror_problem_set(&why, CANNOT_DENY,
                       "no ACL there covers the topic, so a first one would either have no effect "
                       "or also lock out its consumers");
    note_obstacle(d, t, &why);
    return true;
}

static void step_to_denial(struct denials *d, struct denied_topic *t)
{
    const struct view_topic *v = t->view;
    struct wire_create_acls_request *body = d->create;
    if (t->denials_n == d->brokers_n) {
        set_denial(d, v, LINK_DENIAL_IN_FORCE);
    } else if (t->denials_n > 0 || body->creations_n == 2 * MIRROR_DENIALS_PER_ROUND) {
        d->is_urgent = true;
    } else if (lacks_acls(d, v)) {
        return;
    } else if (v->link->status.denial == LINK_DENIAL_ABSENT) {
        set_denial(d, v, LINK_DENIAL_POSSIBLE);
    } else {
        t->step = DENIAL_CREATE;
        t->index = body->creations_n;
        body->creations[body->creations_n++] = denial_creation(v->name, DENIAL_MARKER);
        body->creations[body->creations_n++] = denial_creation(v->name, DENIAL_EVERYONE);
    }
}

static void step_from_denial(struct denials *d, struct denied_topic *t)
{
    struct wire_delete_acls_request *body = d->remove;
    if (t->markers_n > 0 && body->filters_n <= MIRROR_DENIALS_PER_ROUND) {
        t->step = DENIAL_DELETE;
        t->index = body->filters_n;
        body->filters[body->filters_n++] =
            denial_filter(t->view->name, t->denials_n > 0 ? DENIAL_EVERYONE : DENIAL_MARKER);
        d->swept_ms = 0; /* the next round looks again, whatever the topic's status says */
    } else if (t->markers_n == 0 && !is_settled(&t->view->link->status)) {
        set_denial(d, t->view, LINK_DENIAL_ABSENT);
    } else if (t->markers_n == 0 && needs_probe(&t->view->link->status) &&
               !lacks_acls(d, t->view)) {
        t->step = DENIAL_PROBE;
    }
}

/* The responses took time, and no ACL may be changed for a status that has been replaced. */
static bool is_up_to_date(const struct job *j, const struct view_topic *t)
{
    const struct view_topic *now = view_topic_by_id(j->run->view, &t->id);
    return gateway_view_is_confirmed(j->run->gateway) && now && now->link &&
           now->link->version == t->link->version;
}

static void take_steps(struct denials *d)
{
    struct task *task = &d->job.task;
    bool deletes = false;
    d->create = TASK_NEW(task, struct wire_create_acls_request, 1);
    d->create->creations =
        TASK_NEW(task, struct wire_create_acls_request_creation, 2 * MIRROR_DENIALS_PER_ROUND);
    d->remove = TASK_NEW(task, struct wire_delete_acls_request, 1);
    d->remove->filters =
        TASK_NEW(task, struct wire_delete_acls_request_filter, MIRROR_DENIALS_PER_ROUND + 1);
    d->remove->filters[d->remove->filters_n++] =
        denial_filter(SLICE_LIT(PROBED_NAME), DENIAL_MARKER);
    for (struct denied_topic *t = d->topic; t < d->topic + d->topics_n; t++) {
        if (!is_up_to_date(&d->job, t->view))
            d->is_urgent = true;
        else if (wants_denial(&t->view->link->status))
            step_to_denial(d, t);
        else
            step_from_denial(d, t);
        deletes |= t->step == DENIAL_DELETE || t->step == DENIAL_PROBE;
    }
    if (d->create->creations_n > 0)
        d->created = task_ask_source(task, SOURCE_ANY_BROKER, WIRE_CREATE_ACLS, d->create);
    if (deletes)
        d->deleted = task_ask_source(task, SOURCE_ANY_BROKER, WIRE_DELETE_ACLS, d->remove);
    task_then(task, on_acls_changed);
}

/* ---- Reading the ACLs ---- */

static void count_acls(struct denials *d, struct wire_describe_acls_response *r)
{
    struct map by_name;
    map_init(&by_name, gateway_seed(d->job.run->gateway));
    for (int32_t i = 0; i < r->resources_n; i++)
        if (r->resources[i].pattern_type == ACL_PATTERN_LITERAL)
            map_put(&by_name, r->resources[i].resource_name, &r->resources[i]);
    for (struct denied_topic *t = d->topic; t < d->topic + d->topics_n; t++) {
        t->denials_n += denial_is_listed(map_get(&by_name, t->view->name), DENIAL_EVERYONE);
        t->markers_n += denial_is_listed(map_get(&by_name, t->view->name), DENIAL_MARKER);
    }
    map_free(&by_name);
}

static void on_denials_failed(void *arg)
{
    end_denials(arg);
}

/* A source without an authorizer denies nothing, so there is nothing to lift. */
static void fail_denials(struct denials *d, struct mirror_problem why, int16_t error)
{
    for (const struct denied_topic *t = d->topic; t < d->topic + d->topics_n; t++) {
        const struct link_status *s = &t->view->link->status;
        if (error == WIRE_E_SECURITY_DISABLED && !wants_denial(s) && !is_settled(s))
            set_denial(d, t->view, LINK_DENIAL_ABSENT);
        else
            note_obstacle(d, t->view, &why);
    }
    task_then(&d->job.task, on_denials_failed);
}

static void on_acls_listed(void *arg)
{
    struct denials *d = arg;
    for (int32_t i = 0; i < d->brokers_n; i++) {
        struct wire_describe_acls_response *r = d->lists[i]->response;
        if (!r || r->error_code) {
            fail_denials(
                d, r ? problem_of_acl_error(r->error_code, "Describe") : *d->lists[i]->problem,
                r ? r->error_code : 0);
            return;
        }
        count_acls(d, r);
    }
    take_steps(d);
}

static void list_acls(void *arg)
{
    static const struct wire_describe_acls_request of_topics = {.resource_type_filter =
                                                                    ACCESS_TOPIC,
                                                                .pattern_type_filter = ACL_ANY,
                                                                .operation = ACL_ANY,
                                                                .permission_type = ACL_ANY};
    struct denials *d = arg;
    struct task *task = &d->job.task;
    const struct wire_metadata_response *m = d->brokers->response;
    if (!m || m->brokers_n <= 0) {
        fail_denials(d,
                     m ? problem_of_acl_error(WIRE_E_LEADER_NOT_AVAILABLE, "Describe")
                       : *d->brokers->problem,
                     0);
        return;
    }
    d->brokers_n = m->brokers_n;
    d->lists = TASK_NEW(task, struct task_reply *, m->brokers_n);
    for (int32_t i = 0; i < m->brokers_n; i++)
        d->lists[i] = task_ask_source(task, m->brokers[i].node_id, WIRE_DESCRIBE_ACLS, &of_topics);
    task_then(task, on_acls_listed);
}

/* A sweep finds a denial that an earlier supervisor's delayed request has created. */
static bool has_work(struct denials *d, const struct view_topic *t, bool sweeps)
{
    const struct link_status *s = &t->link->status;
    const struct job_note *last = current_note(&d->job, t);
    bool is_probed = needs_probe(s) && last && !last->waiting.code;
    if (is_probed)
        (void)note_of(d, t);
    return !is_settled(s) || (needs_probe(s) && !is_probed) || (sweeps && !wants_denial(s));
}

static void begin_denials(void *arg)
{
    struct denials *d = arg;
    struct job *j = &d->job;
    const struct view_topic **topic;
    size_t n = job_topics(j, concerns_denials, &topic);
    bool sweeps = d->swept_ms == 0 || j->began_ms - d->swept_ms >= MIRROR_DENIAL_SWEEP_MS;
    d->swept_ms = sweeps ? j->began_ms : d->swept_ms;
    d->topic = TASK_NEW(&j->task, struct denied_topic, n + 1);
    d->topics_n = 0;
    d->is_urgent = false;
    for (size_t i = 0; i < n; i++)
        if (has_work(d, topic[i], sweeps))
            d->topic[d->topics_n++].view = topic[i];
    if (d->topics_n == 0) {
        end_denials(d);
        return;
    }
    d->brokers =
        task_ask_source(&j->task, SOURCE_ANY_BROKER, WIRE_METADATA, run_metadata(&j->task, 0));
    task_then(&j->task, list_acls);
}

struct job *denials_new(struct link_run *run)
{
    return job_new(run, sizeof(struct denials), begin_denials);
}

bool denials_hold_up(const struct job *denials, const struct view_topic *t,
                     struct mirror_problem *why)
{
    const struct link_status *s = &t->link->status;
    const struct job_note *note = current_note(denials, t);
    if (!s->handover.denies_writes || s->is_forced || s->denial == LINK_DENIAL_IN_FORCE ||
        (needs_probe(s) && note && !note->waiting.code))
        return false;
    if (note && (note->waiting.code || note->problem.code))
        *why = note->waiting.code ? note->waiting : note->problem;
    else
        mirror_problem_set(why, "link.denying", "the ACLs at the source are being %s",
                           s->state == LINK_SEALED ? "created" : "checked");
    return true;
}
