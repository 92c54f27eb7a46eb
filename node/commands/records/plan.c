#include "commands/records/plan.h"

#include "base/map.h"
#include "base/problem.h"
#include "cli/links/link_check.h"
#include "cli/omitted.h"
#include "commands/records/internal.h"
#include "commands/records/sample.h"
#include "policy/defaults.h"
#include "policy/delivery/quarantine.h"
#include "policy/delivery/retry.h"
#include "policy/masks/shown.h"
#include "policy/partitioner.h"
#include "policy/plan_code.h"

#include <stdlib.h>

enum { GROUPS_MAX = 500, SAMPLE_MAX = 1000000 };

struct planning {
    struct cli *c;
    uint64_t sample;                  /* 0: no sample requested */
    cJSON *groups;                    /* with committed offsets; NULL: not loaded yet */
    struct policy_list before, after; /* loaded only for a sample */
    struct map settled;               /* the topics that need no further sample */
    struct arena names;
    struct bytes impact;
    bool link_fails;
    bool loses; /* rejected because the topic holds records */
    int missed; /* exit code of a failed lookup, already reported */
};

static void add_impact(struct planning *p, enum plan_code code, const char *topic,
                       const char *detail, int64_t records)
{
    struct json_writer w;
    if (p->impact.n > 0)
        bytes_add_u8(&p->impact, ',');
    json_writer_init(&w, &p->impact);
    json_begin_object(&w);
    json_member_cstr(&w, "code", plan_code_name(code));
    json_member_cstr(&w, "kind", "Topic");
    json_member_cstr(&w, "name", topic);
    json_member_cstr(&w, "detail", detail);
    if (records >= 0)
        json_member_int(&w, "records", records);
    json_end_object(&w);
}

/* ---- consumer groups ---- */

static int load_groups(struct planning *p)
{
    struct bytes list = {0};
    struct answer first = {0};
    int rc = answer_any(p->c, "GET", "/v1/groups?limit=1", NULL, &first);
    if (rc == 0 && first.status != 403) /* else the flows say that groups are hidden */
        rc = answer_list(p->c, "/v1/groups", &list);
    answer_free(&first);
    cJSON *names = rc == 0 ? cJSON_ParseWithLength((const char *)list.p, list.n) : NULL;
    const cJSON *group;
    int n = 0;
    p->groups = cJSON_CreateArray();
    cJSON_ArrayForEach(group, names)
    {
        struct bytes path = {0};
        struct answer a = {0};
        bytes_add_str(&path, "/v1/groups");
        path_add(&path, answer_text(group, "name"));
        if (rc == 0 && n++ < GROUPS_MAX)
            rc = answer_any(p->c, "GET", bytes_cstr(&path), NULL, &a);
        if (rc == 0 && a.status == 200 && a.json) { /* else deleted meanwhile */
            cJSON_AddItemToArray(p->groups, a.json);
            a.json = NULL;
        }
        answer_free(&a);
        bytes_free(&path);
    }
    struct omissions omitted = {0};
    if (n > GROUPS_MAX)
        omissions_add(&omitted, OMITTED_UNEXAMINED, "groups", SLICE_NULL, (size_t)n - GROUPS_MAX);
    omitted_print(&omitted);
    cJSON_Delete(names);
    bytes_free(&list);
    return rc;
}

/* Returns the group's lag in the topic, or -1 if it does not read the topic. */
static double lag_of(const cJSON *group, const char *topic)
{
    const cJSON *offset;
    double lag = -1;
    cJSON_ArrayForEach(offset, cJSON_GetObjectItemCaseSensitive(group, "offsets"))
    {
        const cJSON *its = cJSON_GetObjectItemCaseSensitive(offset, "lag");
        if (strcmp(answer_text(offset, "topic"), topic) == 0)
            lag = (lag < 0 ? 0 : lag) + (cJSON_IsNumber(its) ? its->valuedouble : 0);
    }
    return lag;
}

static void put_reader(const cJSON *group, double lag, struct bytes *text)
{
    bytes_printf(text, "%s%s", text->n ? ", " : "read by the groups ", answer_text(group, "name"));
    if (lag > 0)
        bytes_printf(text, " (has not read %.0f records yet)", lag);
}

/* Appends the groups that the caller may not describe. The flows name them to the topic's owners,
 * and tell everyone else that they exist. */
static int put_other_readers(struct planning *p, const char *topic, struct bytes *text,
                             bool *has_hidden)
{
    struct bytes path = {0};
    struct answer a = {0};
    bytes_add_str(&path, "/v1/flows");
    query_add(&path, "topic", topic);
    int rc = answer_any(p->c, "GET", bytes_cstr(&path), NULL, &a);
    const cJSON *flows = cJSON_GetArrayItem(output_member(a.json, "items"), 0), *group;
    cJSON_ArrayForEach(group, output_member(flows, "groups"))
    {
        const cJSON *lag = output_member(group, "lag");
        if (!cJSON_IsTrue(output_member(group, "restricted")))
            continue;
        put_reader(group, cJSON_IsNumber(lag) ? lag->valuedouble : 0, text);
        if (!cJSON_IsNumber(lag)) /* it may have been deleted */
            bytes_printf(text, " (last seen at %s)", answer_text(group, "last_seen"));
    }
    *has_hidden = cJSON_IsTrue(output_member(flows, "groups_hidden"));
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

static void put_hidden_readers(struct bytes *text)
{
    bytes_printf(text, "%s groups that are hidden from you", text->n ? ", and by" : "read by");
}

/* Appends "read by the groups billing, search", or nothing if there are no readers. */
static int put_readers(struct planning *p, const char *topic, struct bytes *text, bool *has_hidden)
{
    const cJSON *group;
    int rc = p->groups ? 0 : load_groups(p);
    cJSON_ArrayForEach(group, p->groups)
    {
        double lag = lag_of(group, topic);
        if (lag >= 0)
            put_reader(group, lag, text);
    }
    return rc == 0 ? put_other_readers(p, topic, text, has_hidden) : rc;
}

/* ---- sampling the last records ---- */

/* Returns NULL if the topic has no contract. */
static struct document *load_contract(struct planning *p, struct slice name)
{
    struct bytes path = {0};
    struct answer a = {0};
    struct json_doc doc = {0};
    struct json_limits limits = {.max_depth = 128};
    bytes_add_str(&path, "/v1/topics");
    path_add(&path, arena_printf(&p->names, "%.*s", SLICE_FMT(name)));
    int rc = answer_any(p->c, "GET", bytes_cstr(&path), NULL, &a);
    bool found =
        rc == 0 && a.status == 200 && json_parse(&doc, bytes_slice(&a.body), &limits, NULL) == 0;
    struct document *d = found ? listed_document(&doc, 0) : NULL;
    p->missed = rc ? rc : p->missed;
    json_free(&doc);
    answer_free(&a);
    bytes_free(&path);
    return d;
}

static const struct contract *contract_of(const void *document, struct slice topic)
{
    (void)topic;
    return document ? &((const struct document *)document)->topic : NULL;
}

/* The request's document as the cluster would store it. */
static struct document *document_named(struct planning *p, const struct json_doc *request,
                                       const char *kind, struct slice name)
{
    struct document_errors errors = {0};
    struct document *found = NULL;
    struct defaults_source defaults = {
        .policies = p->after.item, .policies_n = p->after.n, .stored = contract_of};
    struct document *stored = strcmp(kind, "Topic") == 0 ? load_contract(p, name) : NULL;
    defaults.arg = stored;
    uint32_t list = json_get(request, 0, "documents");
    for (uint32_t i = json_first(request, list); i != JSON_NONE && !found;
         i = json_sibling(request, list, i)) {
        if (json_string_is(request, json_get(request, i, "kind"), slice_str(kind)) &&
            json_string_is(request, json_get(request, i, "name"), name))
            found = document_parse_with_defaults(request, i, &defaults, &errors);
    }
    document_free(stored);
    document_errors_free(&errors);
    return found;
}

/* Returns false if the topic was settled before. */
static bool settle(struct planning *p, struct slice topic)
{
    return map_put(&p->settled, arena_copy(&p->names, topic), p) == NULL;
}

/* Takes the contract, which may be NULL. */
static int tell_sample(struct planning *p, struct document *now)
{
    struct sample_report report = {0};
    if (!now)
        return 0;
    const char *topic = arena_printf(&p->names, "%.*s", SLICE_FMT(now->name));
    int rc = sample_topic(p->c, now, &p->after, p->sample, &report);
    if (rc == 0)
        add_impact(p, IMPACT_SAMPLE, topic, bytes_cstr(&report.summary), report.refused);
    else if (rc == CLI_REFUSED)
        (void)cli_fail(CLI_REFUSED,
                       "--sample could not read the records of %s; the plan itself works without "
                       "--sample, as it must with a team's token",
                       topic);
    for (size_t i = 0; rc == 0 && i < report.rules_n; i++) {
        struct sample_rule *rule = &report.rule[i];
        add_impact(p, IMPACT_SAMPLE_RULE, topic, bytes_cstr(&rule->summary),
                   rule->tried ? rule->failed : -1);
    }
    for (const char *line = bytes_cstr(&report.shown), *end; (end = strchr(line, '\n'));
         line = end + 1)
        add_impact(p, IMPACT_SAMPLE_PERSONAL, topic,
                   arena_printf(&p->names, "%.*s", (int)(end - line), line), -1);
    sample_report_free(&report);
    document_free(now);
    return rc;
}

static bool changes_policy(const cJSON *change)
{
    return strcmp(answer_text(change, "kind"), "Policy") == 0 &&
           strcmp(answer_text(change, "action"), "unchanged") != 0;
}

static int load_policies(struct planning *p, const cJSON *list, const struct json_doc *request)
{
    const cJSON *change;
    int rc = policy_list_load(&p->before, p->c);
    policy_list_copy(&p->after, &p->before);
    cJSON_ArrayForEach(change, list)
    {
        struct slice name = slice_str(answer_text(change, "name"));
        if (!changes_policy(change))
            continue;
        policy_list_remove(&p->after, name);
        policy_list_add(&p->after, document_named(p, request, "Policy", name));
    }
    return rc;
}

/* Samples the topics under the Policy's prefix that get new rules. `policy` may be NULL. */
static void sample_under(struct planning *p, const struct policy *policy)
{
    struct bytes path = {0}, items = {0};
    struct json_doc doc = {0};
    if (!policy)
        return;
    bytes_add_str(&path, "/v1/topics");
    if (policy->prefix.n)
        query_add(&path, "prefix", arena_printf(&p->names, "%.*s", SLICE_FMT(policy->prefix)));
    int rc = answer_list(p->c, bytes_cstr(&path), &items);
    p->missed = rc ? rc : p->missed;
    bool listed = rc == 0 && json_parse(&doc, bytes_slice(&items), NULL, NULL) == 0;
    for (uint32_t i = listed ? json_first(&doc, 0) : JSON_NONE;
         i != JSON_NONE && rc != CLI_UNREACHABLE; i = json_sibling(&doc, 0, i)) {
        struct slice name = json_raw(&doc, json_get(&doc, i, "name"));
        if (policy_list_adds_rules(&p->before, &p->after, name) && settle(p, name))
            rc = tell_sample(p, listed_document(&doc, i));
        p->missed = rc ? rc : p->missed;
    }
    json_free(&doc);
    bytes_free(&items);
    bytes_free(&path);
}

/* ---- the plan ---- */

static int tell_readers(struct planning *p, const char *topic)
{
    struct bytes text = {0};
    bool has_hidden = false;
    int rc = put_readers(p, topic, &text, &has_hidden);
    if (has_hidden)
        put_hidden_readers(&text);
    if (rc == 0 && text.n > 0)
        add_impact(p, IMPACT_READERS, topic, bytes_cstr(&text), -1);
    bytes_free(&text);
    return rc;
}

static bool changes(const cJSON *change, const char *pointer)
{
    const cJSON *field;
    cJSON_ArrayForEach(field, cJSON_GetObjectItemCaseSensitive(change, "fields"))
    {
        if (strcmp(answer_text(field, "pointer"), pointer) == 0)
            return true;
    }
    return false;
}

/* True if the change affects which records the topic accepts. A first contract lists no changed
 * fields, and counts as such a change. */
static bool changes_rules(const cJSON *change)
{
    const cJSON *fields = cJSON_GetObjectItemCaseSensitive(change, "fields"), *field;
    cJSON_ArrayForEach(field, fields)
    {
        if (sample_depends_on(answer_text(field, "pointer")))
            return true;
    }
    return cJSON_GetArraySize(fields) == 0;
}

/* New records can put hidden values into shown places while the contract stays the same. */
static void sample_unchanged(struct planning *p, const char *topic, const struct json_doc *request)
{
    struct document *d = document_named(p, request, "Topic", slice_str(topic));
    if (!d || !personal_has_lists(&d->topic.personal) || !settle(p, d->name)) {
        document_free(d);
        return;
    }
    int rc = tell_sample(p, d);
    p->missed = rc ? rc : p->missed;
}

/* Does the change affect a sample through the age of records, or the partitions of their keys? */
static bool changes_age_or_layout(struct planning *p, const cJSON *change,
                                  const struct json_doc *request)
{
    bool of_layout = changes(change, "/key/partitioner") || changes(change, "/key/window");
    bool of_age = changes(change, "/timestamp/past");
    if (!p->sample || !(of_layout || of_age))
        return false;
    struct document *d =
        document_named(p, request, "Topic", slice_str(answer_text(change, "name")));
    bool is_enforced = d && (of_age || contract_rejects_misplaced(&d->topic));
    document_free(d);
    return is_enforced;
}

static void look_at(struct planning *p, const cJSON *change, const struct json_doc *request)
{
    const char *topic = answer_text(change, "name"), *action = answer_text(change, "action");
    bool gone = strcmp(action, "delete") == 0;
    if (strcmp(answer_text(change, "kind"), "Topic") != 0 || strcmp(action, "create") == 0)
        return;
    if (strcmp(action, "unchanged") == 0) {
        if (p->sample > 0)
            sample_unchanged(p, topic, request);
        return;
    }
    bool rules = !gone && (changes_rules(change) || changes_age_or_layout(p, change, request));
    int rc = 0;
    if (rules || gone || changes(change, "/retention/time") || changes(change, "/retention/bytes"))
        rc = tell_readers(p, topic);
    if (rc == 0 && rules && p->sample > 0)
        rc = tell_sample(p, document_named(p, request, "Topic", slice_str(topic)));
    if (rules || gone)
        (void)settle(p, slice_str(topic));
    p->missed = rc ? rc : p->missed;
}

static void look_at_all(struct planning *p, const cJSON *list, const struct json_doc *request)
{
    const cJSON *change;
    if (p->sample > 0)
        p->missed = load_policies(p, list, request);
    cJSON_ArrayForEach(change, list) look_at(p, change, request);
    cJSON_ArrayForEach(change, list)
    {
        struct slice name = slice_str(answer_text(change, "name"));
        if (!changes_policy(change))
            continue;
        sample_under(p, policy_list_find(&p->after, name));
        /* Where its rules end, those that they replaced apply again. */
        sample_under(p, policy_list_find(&p->before, name));
    }
}

/* A link does not validate what it copies, so even an unchanged contract is sampled. */
static void sample_linked(struct planning *p, const cJSON *impacts, const struct json_doc *request)
{
    const cJSON *impact;
    cJSON_ArrayForEach(impact, impacts)
    {
        struct slice name = slice_str(answer_text(impact, "name"));
        if (!p->sample || !plan_code_is(answer_text(impact, "code"), IMPACT_LINK_CONTRACT) ||
            !settle(p, name))
            continue;
        int rc = tell_sample(p, document_named(p, request, "Topic", name));
        p->missed = rc ? rc : p->missed;
    }
}

static void add_observed_user(void *planning, const char *topic, const char *detail)
{
    add_impact(planning, IMPACT_DEPRECATED_OBSERVED, topic, detail, -1);
}

/* The controller knows which documents use a deprecated topic, but not which clients do. */
static void tell_observed_users(struct planning *p, const cJSON *impacts)
{
    const cJSON *impact;
    cJSON_ArrayForEach(impact, impacts)
    {
        if (!plan_code_is(answer_text(impact, "code"), IMPACT_TOPIC_DEPRECATED))
            continue;
        int rc = observed_users_tell(p->c, answer_text(impact, "name"), OBSERVED_ALL,
                                     add_observed_user, p);
        p->missed = rc ? rc : p->missed;
    }
}

/* ---- the clients of a topic that becomes stricter ---- */

static bool has_impact(const cJSON *plan, enum plan_code code, const char *topic)
{
    const cJSON *impact;
    cJSON_ArrayForEach(impact, cJSON_GetObjectItemCaseSensitive(plan, "impact"))
    {
        if (plan_code_is(answer_text(impact, "code"), code) &&
            strcmp(answer_text(impact, "name"), topic) == 0)
            return true;
    }
    return false;
}

static void add_writer(void *planning, const char *topic, const char *detail)
{
    struct planning *p = planning;
    add_impact(p, IMPACT_PRODUCERS_REJECTED, topic,
               arena_printf(&p->names, "%s%s", detail,
                            p->sample ? "" : "; --sample N validates the last records"),
               -1);
}

/* Returns the first of the topic's derived topics that the group reads, or NULL. */
static const char *derived_topic_of(const cJSON *group, const char *topic)
{
    const cJSON *offset;
    cJSON_ArrayForEach(offset, cJSON_GetObjectItemCaseSensitive(group, "offsets"))
    {
        const char *name = answer_text(offset, "topic");
        struct ladder_name l;
        if ((quarantine_name(slice_str(name), &l.topic) ||
             ladder_name_parse(slice_str(name), &l)) &&
            slice_eq_str(l.topic, topic))
            return name;
    }
    return NULL;
}

static int tell_derived_readers(struct planning *p, const char *topic)
{
    const cJSON *group;
    int rc = p->groups ? 0 : load_groups(p);
    cJSON_ArrayForEach(group, p->groups)
    {
        const char *derived = derived_topic_of(group, topic);
        if (derived)
            add_impact(
                p, IMPACT_DERIVED_UNLISTED, topic,
                arena_printf(&p->names,
                             "the group %s reads %s, and stops if it subscribes by a pattern",
                             answer_text(group, "name"), derived),
                -1);
    }
    return rc;
}

static void tell_affected_clients(struct planning *p, const cJSON *plan)
{
    const cJSON *change;
    cJSON_ArrayForEach(change, cJSON_GetObjectItemCaseSensitive(plan, "changes"))
    {
        const char *topic = answer_text(change, "name");
        int rc = 0;
        if (strcmp(answer_text(change, "kind"), "Topic") != 0 ||
            strcmp(answer_text(change, "action"), "update") != 0)
            continue;
        if (has_impact(plan, IMPACT_PRODUCERS_REJECTED, topic) ||
            has_impact(plan, IMPACT_KEY_PARTITIONER, topic))
            rc = observed_users_tell(p->c, topic, OBSERVED_WRITERS, add_writer, p);
        if (rc == 0 && has_impact(plan, IMPACT_DERIVED_UNLISTED, topic))
            rc = tell_derived_readers(p, topic);
        p->missed = rc ? rc : p->missed;
    }
}

/* Appends our items to the "impact" array of the node's response, leaving its other bytes
 * unchanged. */
static void put_impact(struct planning *p, struct bytes *body)
{
    struct json_doc doc = {0};
    struct json_limits limits = {.max_depth = 128};
    struct bytes out = {0};
    if (p->impact.n > 0 && json_parse(&doc, bytes_slice(body), &limits, NULL) == 0) {
        uint32_t list = json_get(&doc, 0, "impact");
        if (json_type(&doc, list) == JSON_ARRAY) {
            size_t end = doc.node[list].start + doc.node[list].length - 1;
            bytes_add(&out, body->p, end);
            bytes_add_str(&out, doc.node[list].count > 0 ? "," : "");
            bytes_add_slice(&out, bytes_slice(&p->impact));
            bytes_add(&out, body->p + end, body->n - end);
            bytes_clear(body);
            bytes_add_slice(body, bytes_slice(&out));
        }
    }
    json_free(&doc);
    bytes_free(&out);
}

static int answer(void *of, const char *method, const char *path, const struct bytes *body,
                  struct answer *out)
{
    struct planning *p = of;
    struct json_doc request = {0};
    struct json_limits limits = {.max_depth = 128};
    p->c->instead = NULL;
    int rc = answer_any(p->c, method, path, body, out);
    if (rc == 0 && out->status == 200 &&
        json_parse(&request, bytes_slice(body), &limits, NULL) == 0) {
        look_at_all(p, cJSON_GetObjectItemCaseSensitive(out->json, "changes"), &request);
        sample_linked(p, cJSON_GetObjectItemCaseSensitive(out->json, "impact"), &request);
        tell_observed_users(p, cJSON_GetObjectItemCaseSensitive(out->json, "impact"));
        tell_affected_clients(p, out->json);
        int links = cli_check_links(p->c, &request, out, &p->impact, &p->link_fails);
        p->missed = links ? links : p->missed;
        put_impact(p, &out->body);
    }
    json_free(&request);
    cJSON_Delete(out->json); /* the caller parses the extended body */
    out->json = NULL;
    return rc;
}

int plan_run(struct cli *c)
{
    struct planning p = {.c = c};
    const char *sample = cli_value(c, "sample");
    if (sample != NULL && (!cli_is_number(sample) || (p.sample = strtoul(sample, NULL, 10)) == 0 ||
                           p.sample > SAMPLE_MAX))
        return cli_usage(c, "--sample must be a number from 1 to %d, not %s", SAMPLE_MAX, sample);
    arena_init(&p.names, 0);
    map_init(&p.settled, 0);
    c->instead = answer;
    c->of = &p;
    int rc = cli_plan(c);
    if (rc == 0 && p.link_fails) {
        (void)fflush(stdout);
        rc = cli_fail(CLI_REFUSED, "a Link would not work; correct the errors in the plan");
    }
    c->instead = NULL;
    cJSON_Delete(p.groups);
    policy_list_free(&p.after);
    policy_list_free(&p.before);
    map_free(&p.settled);
    arena_free(&p.names);
    bytes_free(&p.impact);
    return rc ? rc : p.missed;
}

/* ---- deleting a topic ---- */

static int answer_delete(void *of, const char *method, const char *path, const struct bytes *body,
                         struct answer *out)
{
    struct planning *p = of;
    p->c->instead = NULL;
    int rc = answer_any(p->c, method, path, body, out);
    p->loses = rc == 0 && out->status >= 400 &&
               problem_has_code(bytes_slice(&out->body), plan_code_name(GUARD_LOSES_RECORDS));
    cJSON_Delete(out->json);
    out->json = NULL;
    return rc;
}

int delete_run(struct cli *c)
{
    struct planning p = {.c = c};
    struct bytes text = {0};
    c->instead = answer_delete;
    c->of = &p;
    int rc = cli_delete(c);
    c->instead = NULL;
    bool has_hidden = false;
    bool knows_readers = p.loses && put_readers(&p, c->argument[1], &text, &has_hidden) == 0;
    if (has_hidden)
        put_hidden_readers(&text);
    if (knows_readers && text.n > 0)
        (void)fprintf(stderr, "It is %s.\n", bytes_cstr(&text));
    cJSON_Delete(p.groups);
    bytes_free(&text);
    return rc;
}
