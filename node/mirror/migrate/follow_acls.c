/* Compares the source's ACLs with the link's Grants. The supervisor does so regularly, and stores
 * the differences. Every node does so before it copies records, which therefore never arrive before
 * an ACL that is older than they are. */
#include "mirror/migrate/acls.h"
#include "mirror/migrate/follow_documents.h"
#include "mirror/migrate/follow_rules.h"
#include "mirror/migrate/residents.h"

struct follow_acls {
    struct job job;
    struct task_reply *reply;
    bool is_wanted;
    int64_t earliest_ms, next_ms; /* of the next reading if it is wanted, and otherwise */
    uint64_t awaited_version;     /* of the catalogue, after the last change */

    /* The last comparison. */
    int64_t read_ms;       /* when it began; -1: there has been none */
    uint64_t view_version; /* that it used */
    uint64_t fingerprint;  /* of all that it depended on; 0: it found differences */
    struct map equal;      /* the topics whose Grants were right */
    int64_t equal_ms;      /* when the last one without differences began */
    int64_t differing_ms;  /* when the first of those with differences began; -1: none */
    size_t acls_n, left_out_n;
    struct mirror_problem conflict; /* with a resident; it holds no records */

    struct mirror_problem unread; /* why the last reading failed */
    struct mirror_problem unstored;
    int64_t failing_ms; /* since when there has been one of the two; -1: there is none */
};

static int64_t acls_now_ms(const struct follow_acls *f)
{
    return gateway_now_ms(f->job.run->gateway);
}

static void end_acls_round(struct follow_acls *f)
{
    if (!f->unread.code && !f->unstored.code)
        f->failing_ms = -1;
    else if (f->failing_ms < 0)
        f->failing_ms = f->job.began_ms;
    job_end_round(&f->job, RULES_TICK_MS);
}

static void on_grants_stored(void *arg)
{
    struct follow_acls *f = arg;
    f->unstored.code = NULL;
    if (f->reply->problem) {
        mirror_problem_set(&f->unstored, f->reply->problem->code,
                           "the source's ACLs cannot be stored: %s", f->reply->problem->detail);
    } else {
        f->awaited_version = f->reply->catalogue_version;
        f->earliest_ms = f->next_ms = 0;
    }
    end_acls_round(f);
}

/* The order of the ACLs does not matter. */
static uint64_t fingerprint_of(struct follow_acls *f, const struct link_scope *s,
                               const struct wire_describe_acls_response *r)
{
    uint64_t seed = gateway_seed(f->job.run->gateway), sum = link_scope_revision(s, DOCUMENT_GRANT);
    f->acls_n = 0;
    for (int32_t i = 0; i < r->resources_n; i++) {
        const struct wire_describe_acls_response_resource *on = &r->resources[i];
        int8_t kind[] = {on->resource_type, on->pattern_type};
        uint64_t of_resource = hash_bytes(on->resource_name, hash_bytes(slice_of(kind, 2), seed));
        for (int32_t k = 0; k < on->acls_n; k++, f->acls_n++) {
            int8_t what[] = {on->acls[k].operation, on->acls[k].permission_type};
            uint64_t of_host =
                hash_bytes(on->acls[k].host, hash_bytes(slice_of(what, 2), of_resource));
            sum += hash_bytes(on->acls[k].principal, of_host);
        }
    }
    for (size_t i = 0; i < s->view->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(s->view, i);
        enum link_relation relation = link_relation_of(t, s->link->name);
        if (relation != LINK_RELATION_NONE)
            sum += hash_bytes(t->name, seed + relation);
    }
    return (sum + residents_revision(s->view)) | 1;
}

static void note_equal_topics(struct follow_acls *f, const struct rule_changes *c)
{
    const struct view *v = f->job.view;
    map_free(&f->equal);
    map_init(&f->equal, gateway_seed(f->job.run->gateway));
    for (size_t i = 0; i < v->topics_n && !c->removes_imported; i++)
        if (link_relation_of(view_topic_at(v, i), f->job.run->name) == LINK_RELATION_FOLLOWED)
            map_put(&f->equal, view_topic_at(v, i)->name, f);
    for (size_t i = 0; i < c->n; i++)
        (void)map_remove(&f->equal, c->item[i].topic);
}

/* Returns the request that stores the differences, or NULL. */
static struct request *compare_acls(struct follow_acls *f, const struct link_scope *s,
                                    const struct wire_describe_acls_response *r)
{
    struct arena *a = &f->job.task.arena;
    struct rule_changes c = {.scope = s, .kind = DOCUMENT_GRANT, .arena = a};
    struct findings left_out = {.arena = a, .per_code_max = 1};
    struct request *request = NULL;
    struct bytes text = {0};
    if (mirror_want_grants(&c, r, &left_out))
        note_equal_topics(f, &c);
    else
        mirror_problem_set(&f->unread, "link.acls",
                           "the source's ACLs give more than %d permissions on the link's topics; "
                           "remove acls from follow, and write Grants with prefixes",
                           RULES_PERMISSIONS_MAX);
    if (c.n > 0 || f->unread.code)
        f->fingerprint = 0;
    if (c.n > 0 && rules_supervises(&f->job)) {
        rule_changes_write(&c, RULES_CHANGES_PER_REQUEST, &text);
        request = rules_request(f->job.run, LINK_ACLS, bytes_slice(&text));
    }
    f->conflict.code = NULL;
    if (c.conflict)
        mirror_problem_set(&f->conflict, "link.conflict", "%s", c.conflict);
    f->left_out_n = left_out.by_detail.n;
    findings_free(&left_out);
    rule_changes_free(&c);
    bytes_free(&text);
    return request;
}

static void on_acls_read(void *arg)
{
    struct follow_acls *f = arg;
    struct job *j = &f->job;
    struct request *request = NULL;
    f->unread.code = NULL;
    if (!mirror_acls_have_failed(f->reply, &f->unread)) {
        const struct link_scope *s = link_scope_of(j->view, j->run->document, &j->task.arena);
        uint64_t before = f->fingerprint;
        f->fingerprint = fingerprint_of(f, s, f->reply->response);
        request = f->fingerprint != before ? compare_acls(f, s, f->reply->response) : NULL;
    }
    if (!f->unread.code) {
        f->read_ms = j->began_ms;
        f->view_version = j->view->version;
        f->equal_ms = f->fingerprint ? j->began_ms : f->equal_ms;
        f->differing_ms = f->fingerprint ? -1 : f->differing_ms < 0 ? j->began_ms : f->differing_ms;
    }
    int64_t extra_ms = (int64_t)f->acls_n / RULES_ACLS_PER_MS;
    f->earliest_ms = j->began_ms + RULES_ACLS_LEAST_MS + extra_ms;
    f->next_ms = acls_now_ms(f) + RULES_ACLS_MS + extra_ms;
    if (!request) {
        f->unstored.code = NULL;
        end_acls_round(f);
        return;
    }
    f->reply = task_ask_catalogue(&j->task, request);
    task_then(&j->task, on_grants_stored);
}

static void begin_acls_round(void *arg)
{
    struct follow_acls *f = arg;
    struct job *j = &f->job;
    bool is_due = j->began_ms >= f->earliest_ms && j->view->version >= f->awaited_version &&
                  (f->is_wanted || (j->began_ms >= f->next_ms && rules_supervises(j)));
    if (is_due && link_is_finished(j->view, j->run->name)) {
        f->next_ms = j->began_ms + RULES_ACLS_MS;
        is_due = f->is_wanted = false;
    }
    if (!is_due) {
        job_end_round(j, RULES_TICK_MS);
        return;
    }
    f->is_wanted = false;
    f->reply = mirror_ask_acls(&j->task);
    task_then(&j->task, on_acls_read);
}

static void close_acls(struct job *j)
{
    map_free(&((struct follow_acls *)j)->equal);
}

struct follow_acls *follow_acls_new(struct link_run *run)
{
    struct follow_acls *f = job_new(run, sizeof *f, begin_acls_round);
    f->job.close = close_acls;
    f->job.is_paused = rules_pause_job;
    f->read_ms = f->equal_ms = f->differing_ms = f->failing_ms = -1;
    return f;
}

enum rules_verdict follow_acls_judge(struct follow_acls *f, struct slice topic, int64_t since_ms,
                                     struct mirror_problem *why)
{
    bool is_read = f->read_ms > since_ms, is_equal = map_get(&f->equal, topic) != NULL;
    if (is_read && is_equal)
        return RULES_PASS;
    f->is_wanted = true;
    if (f->unread.code)
        *why = f->unread;
    else if (!is_equal && f->differing_ms >= 0 && f->read_ms - f->differing_ms >= RULES_OVERDUE_MS)
        mirror_problem_set(why, "link.acls",
                           "its records wait until its Grants equal the source's ACLs");
    else
        return RULES_PENDING;
    return RULES_FAIL;
}

bool follow_acls_are_current(struct follow_acls *f, const struct view_topic *t)
{
    bool is_current = f->fingerprint && !f->unread.code && f->view_version >= t->link->version;
    f->is_wanted |= !is_current;
    return is_current;
}

void follow_acls_report(const struct follow_acls *f, struct mirror_rule_report *out)
{
    out->age_ms = f->equal_ms < 0 ? -1 : acls_now_ms(f) - f->equal_ms;
    out->read_n = f->acls_n;
    out->left_out_n = f->left_out_n;
    if (f->failing_ms >= 0 && acls_now_ms(f) - f->failing_ms >= MIRROR_TROUBLE_MS)
        out->problem = f->unread.code ? f->unread : f->unstored;
    else if (f->conflict.code)
        out->problem = f->conflict;
}
