/* On the supervising node: keeps a Quota for each client quota of the source. */
#include "access/client_quotas.h"
#include "mirror/migrate/follow_documents.h"
#include "mirror/migrate/follow_rules.h"
#include "mirror/migrate/residents.h"
#include "policy/access/quota.h"
#include "wire/api.h"

enum { QUOTA_COUNT_MAX = 100000 }; /* of the limits that are not byte rates */

struct follow_quotas {
    struct job job;
    struct task_reply *reply;
    int64_t next_ms;
    uint64_t awaited_version; /* of the catalogue, after the last change */
    uint64_t equal_version;   /* of the view in the last round, if that found no differences */
    int64_t equal_ms;         /* when the last such round began; -1: there has been none */
    size_t quotas_n, left_out_n;
    struct mirror_problem problem;
    int64_t failing_ms; /* since when there has been one; -1: there is none */
};

/* ---- Conversion ---- */

static double quota_value(const struct wire_describe_client_quotas_response_value *v)
{
    double value;
    memcpy(&value, &v->value, sizeof value);
    return value;
}

const char *mirror_quota_text(const struct wire_describe_client_quotas_response_entry *entry,
                              struct arena *a)
{
    const char *text = "the quota of";
    for (int32_t i = 0; i < entry->entity_n && i < CLIENT_QUOTAS_ENTITIES; i++) {
        const struct wire_describe_client_quotas_response_entity *e = &entry->entity[i];
        text = arena_printf(a, "%s%s %s%.*s%s%.*s", text, i > 0 ? " and" : "",
                            e->entity_name.p ? "" : "the default ", SLICE_FMT(e->entity_type),
                            e->entity_name.p ? " " : "", SLICE_FMT(e->entity_name));
    }
    for (int32_t i = 0; i < entry->values_n && i < CLIENT_QUOTAS_LIMITS; i++)
        text = arena_printf(a, "%s%s%.*s=%.15g", text, i > 0 ? ", " : " (",
                            SLICE_FMT(entry->values[i].key), quota_value(&entry->values[i]));
    return entry->values_n > 0 ? arena_printf(a, "%s)", text) : text;
}

static bool is_valid_quota(const struct quota *q)
{
    struct document d = {.kind = DOCUMENT_QUOTA, .name = SLICE_LIT("q"), .quota = *q};
    struct bytes text = {0};
    struct json_doc json = {0};
    struct document_errors errors = {0};
    d.quota.name = d.name;
    document_write(&d, &text);
    struct document *parsed = json_parse(&json, bytes_slice(&text), NULL, NULL) == 0
                                  ? document_parse(&json, 0, &errors)
                                  : NULL;
    bool is_valid = parsed != NULL;
    document_free(parsed);
    document_errors_free(&errors);
    json_free(&json);
    bytes_free(&text);
    return is_valid;
}

/* Kafka's limits are fractions. One that is too large for a Quota limits nothing. */
const char *mirror_convert_quota(const struct wire_describe_client_quotas_response_entry *entry,
                                 struct quota *out)
{
    *out = client_quotas_none();
    for (int32_t i = 0; i < entry->entity_n; i++) {
        const struct wire_describe_client_quotas_response_entity *e = &entry->entity[i];
        struct slice name = client_quotas_own(e->entity_type, e->entity_name);
        if (!client_quotas_name(out, e->entity_type) || name.n == 0 ||
            !slice_eq(client_quotas_told(e->entity_type, name), e->entity_name))
            return "its name would stand for other clients here";
        client_quotas_name_set(out, e->entity_type, name);
    }
    if (quota_team(out).n)
        return "its name would stand for a team of this cluster";
    for (int32_t i = 0; i < entry->values_n; i++) {
        struct slice key = entry->values[i].key;
        bool is_bytes = slice_eq(key, client_quotas_key(0)) || slice_eq(key, client_quotas_key(1));
        double value = quota_value(&entry->values[i]);
        if (value < (is_bytes ? 9e15 : QUOTA_COUNT_MAX + 0.5))
            (void)client_quotas_set(out, key, value < 1 ? 1 : (int64_t)(value + 0.5));
    }
    return is_valid_quota(out) ? NULL : "no Quota can express it";
}

struct task_reply *mirror_ask_quotas(struct task *t)
{
    static const struct wire_describe_client_quotas_request all = {0};
    return task_ask_source(t, SOURCE_ANY_BROKER, WIRE_DESCRIBE_CLIENT_QUOTAS, &all);
}

bool mirror_quotas_have_failed(const struct task_reply *reply, struct mirror_problem *why)
{
    const struct wire_describe_client_quotas_response *r = reply->response;
    struct mirror_problem cause;
    if (r && r->error_code == 0)
        return false;
    if (r)
        mirror_problem_of_error(&cause, r->error_code, "DescribeConfigs", "cluster", SLICE_LIT(""));
    else
        cause = *reply->problem;
    mirror_problem_set(why, cause.code, "the quotas cannot be read: %s", cause.detail);
    return true;
}

/* ---- The job ---- */

static struct slice quota_entity_key(const struct quota *q, struct arena *a)
{
    return slice_str(arena_printf(a, "%zu:%zu:%.*s%.*s%.*s", q->principal.n, q->client_id.n,
                                  SLICE_FMT(q->principal), SLICE_FMT(q->client_id),
                                  SLICE_FMT(q->address)));
}

static void index_other_quotas(const struct rule_changes *c, struct map *others)
{
    const struct view *v = c->scope->view;
    size_t first = 0, n = view_documents_of(v, DOCUMENT_QUOTA, &first);
    for (size_t i = first; i < first + n; i++) {
        const struct view_document *d = view_document_at(v, i);
        if (!slice_eq(view_link_owner(v, d->kind, d->name), c->scope->link->name))
            map_put(others, quota_entity_key(&d->document->quota, c->arena),
                    (void *)&d->document->quota);
    }
}

static bool has_same_limits(const struct quota *a, const struct quota *b)
{
    for (size_t i = 0; i < CLIENT_QUOTAS_LIMITS; i++)
        if (client_quotas_get(a, i) != client_quotas_get(b, i))
            return false;
    return true;
}

/* A Quota that is not the link's has precedence. */
static void want_quotas(struct follow_quotas *f, struct rule_changes *c,
                        const struct wire_describe_client_quotas_response *r)
{
    struct map others = {0};
    struct residents residents;
    residents_open(&residents, c->scope, c->arena);
    index_other_quotas(c, &others);
    f->quotas_n = f->left_out_n = 0;
    for (int32_t i = 0; i < r->entries_n; i++, f->quotas_n++) {
        struct document d = {.kind = DOCUMENT_QUOTA};
        const struct quota *q = &d.quota;
        bool is_left_out = mirror_convert_quota(&r->entries[i], &d.quota) != NULL;
        f->left_out_n += is_left_out;
        if (is_left_out || !link_scope_follows(c->scope, &d))
            continue;
        struct slice key = quota_entity_key(q, c->arena);
        struct slice who = q->principal.n   ? q->principal
                           : q->client_id.n ? q->client_id
                                            : q->address;
        const struct quota *other = map_get(&others, key);
        const char *why = other ? NULL : residents_quota_conflict(&residents, q);
        f->left_out_n += why != NULL;
        if (why)
            mirror_problem_set(&f->problem, "link.conflict", "%s is left out: %s",
                               mirror_quota_text(&r->entries[i], c->arena), why);
        else if (!other)
            rule_changes_want(c, &d, key, slice_eq_str(who, "*") ? SLICE_LIT("default") : who,
                              false);
        else if (!has_same_limits(other, q))
            mirror_problem_set(&f->problem, "link.conflict",
                               "%s is not followed, because the Quota %.*s gives the same clients "
                               "other limits; delete that Quota, or make the two equal",
                               mirror_quota_text(&r->entries[i], c->arena), SLICE_FMT(other->name));
    }
    map_free(&others);
    residents_close(&residents);
    rule_changes_finish(c);
}

static void end_quotas_round(struct follow_quotas *f)
{
    if (!f->problem.code)
        f->failing_ms = -1;
    else if (f->failing_ms < 0)
        f->failing_ms = f->job.began_ms;
    job_end_round(&f->job, MIRROR_RETRY_MS);
}

static void on_quotas_stored(void *arg)
{
    struct follow_quotas *f = arg;
    if (f->reply->problem) {
        mirror_problem_set(&f->problem, f->reply->problem->code,
                           "the source's quotas cannot be stored: %s", f->reply->problem->detail);
    } else {
        f->awaited_version = f->reply->catalogue_version;
        f->next_ms = 0;
    }
    end_quotas_round(f);
}

static void on_quotas_read(void *arg)
{
    struct follow_quotas *f = arg;
    struct job *j = &f->job;
    struct rule_changes c = {.kind = DOCUMENT_QUOTA, .arena = &j->task.arena};
    f->problem.code = NULL;
    f->equal_version = 0;
    f->next_ms = gateway_now_ms(j->run->gateway) + RULES_QUOTAS_MS;
    if (mirror_quotas_have_failed(f->reply, &f->problem)) {
        end_quotas_round(f);
        return;
    }
    c.scope = link_scope_of(j->view, j->run->document, c.arena);
    want_quotas(f, &c, f->reply->response);
    struct bytes text = {0};
    if (c.n > 0)
        rule_changes_write(&c, RULES_CHANGES_PER_REQUEST, &text);
    rule_changes_free(&c);
    if (text.n == 0) {
        f->equal_version = j->view->version;
        f->equal_ms = f->problem.code ? f->equal_ms : j->began_ms;
        end_quotas_round(f);
        return;
    }
    f->reply = task_ask_catalogue(&j->task, rules_request(j->run, LINK_QUOTAS, bytes_slice(&text)));
    bytes_free(&text);
    task_then(&j->task, on_quotas_stored);
}

static void begin_quotas_round(void *arg)
{
    struct follow_quotas *f = arg;
    struct job *j = &f->job;
    if (j->began_ms < f->next_ms || j->view->version < f->awaited_version || !rules_supervises(j) ||
        link_is_finished(j->view, j->run->name)) {
        job_end_round(j, MIRROR_RETRY_MS);
        return;
    }
    f->reply = mirror_ask_quotas(&j->task);
    task_then(&j->task, on_quotas_read);
}

struct follow_quotas *follow_quotas_new(struct link_run *run)
{
    struct follow_quotas *f = job_new(run, sizeof *f, begin_quotas_round);
    f->job.is_paused = rules_pause_job;
    f->equal_ms = f->failing_ms = -1;
    return f;
}

bool follow_quotas_are_current(struct follow_quotas *f, const struct view_topic *t)
{
    bool is_current = f->equal_version >= t->link->version;
    if (!is_current && !f->problem.code)
        f->next_ms = 0;
    return is_current;
}

void follow_quotas_report(const struct follow_quotas *f, struct mirror_rule_report *out)
{
    int64_t now_ms = gateway_now_ms(f->job.run->gateway);
    out->age_ms = f->equal_ms < 0 ? -1 : now_ms - f->equal_ms;
    out->read_n = f->quotas_n;
    out->left_out_n = f->left_out_n;
    if (f->failing_ms >= 0 && now_ms - f->failing_ms >= MIRROR_TROUBLE_MS)
        out->problem = f->problem;
}
