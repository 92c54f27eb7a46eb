/* Contracts: a Topic document against the topic that stands under its name. */
#include "base/check.h"
#include "base/codec.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/access/team_rights.h"
#include "catalogue/config.h"
#include "catalogue/findings/risks.h"
#include "catalogue/leaf.h"
#include "catalogue/schemas/conditions.h"
#include "catalogue/schemas/parsed_schemas.h"
#include "catalogue/view_defaults.h"
#include "decide/access/access.h"
#include "decide/access/approval.h"
#include "decide/access/plan_internal.h"
#include "decide/assign.h"
#include "decide/decide_deferral.h"
#include "decide/decisions.h"
#include "decide/links/plan_link.h"
#include "decide/masks/plan_personal.h"
#include "decide/placing.h"
#include "decide/plan_consent.h"
#include "decide/plan_rules.h"
#include "decide/plan_steps.h"
#include "decide/readers/plan_readers.h"
#include "decide/record_counts.h"
#include "decide/soft_delete.h"
#include "decide/tier/tier.h"
#include "policy/stated.h"
#include "schema/pydantic.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

/* --- rules ---------------------------------------------------------------------------------------
 */

static void check_references(struct plan *p, int index, const struct contract *k)
{
    if (!plan_has(p, DOCUMENT_TEAM, k->team)) {
        plan_violation(
            p, index, VIOLATION_REFERENCE_TEAM_UNKNOWN, "/team",
            "there is no team %.*s, neither in the catalogue nor in this set; if that is its "
            "name, add a document with kind: Team and name: %.*s",
            SLICE_FMT(k->team), SLICE_FMT(k->team));
    } else if (!plan_document(p, DOCUMENT_TEAM, k->team)) {
        struct row r = row_new(TABLE_TEAM);
        r.cell[TEAM_NAME].b = k->team;
        facts_exists(&p->facts, &r);
    }
}

static void check_name(struct plan *p, int index, struct slice name)
{
    char why[128];
    if (!plan_name_ok(name, why)) {
        plan_violation(p, index, VIOLATION_NAME_INVALID, "/name", "%s", why);
        return;
    }
    struct slice other = topic_collision(p, name);
    const char *kept = soft_delete_says(p, other);
    if (kept)
        plan_violation(p, index, VIOLATION_TOPIC_KEPT, "/name", "%s", kept);
    else if (other.p)
        plan_violation(p, index, VIOLATION_NAME_COLLISION, "/name",
                       "%.*s differs from the topic %.*s only in '.' and '_'", SLICE_FMT(name),
                       SLICE_FMT(other));
}

static void check_placement(struct plan *p, int index, const struct contract *k,
                            const struct view_topic *old)
{
    char why[160];
    bool more = !old || k->partitions > old->partitions_n ||
                (k->replicas > partition_replicas_wanted(&old->partition[0]) &&
                 k->replicas > old->replicas_wanted);
    if (more && !topic_replicas_ok(p, k->replicas, why))
        plan_violation(p, index, VIOLATION_REPLICAS_TOO_MANY, "/replicas", "%s", why);
    if (k->partitions > CATALOGUE_TOPIC_PARTITIONS_MAX)
        plan_violation(p, index, VIOLATION_LIMIT_PARTITIONS, "/partitions", "more than %d",
                       CATALOGUE_TOPIC_PARTITIONS_MAX);
    if (!old)
        return;
    if (k->partitions < old->partitions_n)
        plan_violation(
            p, index, VIOLATION_PARTITIONS_SHRINK, "/partitions",
            "the topic has %d partitions; the number cannot be decreased%s", old->partitions_n,
            old->link ? " (a link adds those of its source): put this number into the contract"
                      : "");
    if (old->contract && k->value.format != old->contract->value.format)
        plan_violation(p, index, VIOLATION_VALUE_FORMAT_CHANGED, "/value/format",
                       "a topic's format cannot change (it is %s); create a new topic",
                       schema_format_name(old->contract->value.format));
}

/* A contract that changes `replicas` gives that number to all partitions. */
static void guard_replicas(struct plan *p, int index, const struct contract *k,
                           const struct view_topic *old)
{
    int32_t before = old->contract ? old->contract->replicas : 0;
    if (p->r->kind != REQUEST_APPLY || k->replicas == before)
        return;
    for (int32_t i = 0; i < old->partitions_n; i++)
        if (partition_replicas_wanted(&old->partition[i]) > before)
            before = partition_replicas_wanted(&old->partition[i]);
    if (k->replicas < before)
        (void)plan_guard(
            p, index, GUARD_LOWERS_REPLICAS, "/replicas",
            "the topic would go from %d replicas to %d, so copies of its records are "
            "deleted, and it survives fewer failures; to keep them, state replicas: %d",
            before, k->replicas, before);
}

static void check_policy(struct plan *p, int index, const struct document *d,
                         const struct request_prepared *pre)
{
    struct policy resolved = policy_resolve(p->policy, p->policies_n, d->name);
    struct document_errors errors = {0};
    policy_check(&resolved, &d->topic, &pre->json, &errors);
    plan_violations(p, index, &errors);
    plan_note_policies_checked(p);
}

/* The API's worker has compiled the schema and judged the examples; who brought none is served
 * here, and the result kept for apply. */
static const struct schema *check_schema(struct plan *p, int index,
                                         const struct request_document *d)
{
    const struct contract *k = &d->document->topic;
    if (d->schema || k->value.format == SCHEMA_BYTES)
        return d->schema;
    struct catalogue *c = p->c;
    struct compiled made = {.check_formats = k->value.check_formats};
    schema_key(k->value.format, k->value.schema_text, made.key);
    struct document_errors errors = {0};
    if (document_compile(d->document, &made.schema, &errors) != 0) {
        plan_violations(p, index, &errors);
        return NULL;
    }
    document_errors_free(&errors);
    if (c->compiled_n == COMPILED_MAX) {
        schema_unref(made.schema);
        return NULL;
    }
    c->compiled[c->compiled_n++] = made;
    return made.schema;
}

/* Is the new bound lower, -1 being none? */
static bool cuts(int64_t old, int64_t now)
{
    return now >= 0 && (old < 0 || now < old);
}

const char *topic_keeps_less(const struct view_topic *t, const struct view_topic *other)
{
    bool is_unlimited = other->cleanup == CLEANUP_COMPACT;
    if (t->cleanup != CLEANUP_DELETE && other->cleanup == CLEANUP_DELETE)
        return "retention.cleanup";
    if (t->cleanup == CLEANUP_COMPACT)
        return NULL;
    if (cuts(is_unlimited ? -1 : other->retention_ms, t->retention_ms))
        return "retention.time";
    return cuts(is_unlimited ? -1 : other->retention_bytes, t->retention_bytes) ? "retention.bytes"
                                                                                : NULL;
}

static void check_retention(struct plan *p, int index, const struct contract *k,
                            const struct view_topic *old)
{
    bool time = cuts(old->retention_ms, k->retention.time_ms);
    bool size = cuts(old->retention_bytes, k->retention.size_bytes);
    if ((!time && !size) || !plan_may_have_records(p, old))
        return;

    /* The oldest record's time is not reported, so a shorter time may delete any record. */
    struct record_count count = plan_count_records(p, old);
    if (!time && count.uncounted < 0 && count.bytes <= k->retention.size_bytes)
        return;
    const char *amount = "records that cannot be counted now";
    if (count.uncounted < 0)
        amount = arena_printf(&p->arena, "up to %" PRId64 " records", count.most_records);
    plan_impact(p, IMPACT_RECORDS_LOST, DOCUMENT_TOPIC, old->name, count.most_records,
                "a shorter retention may delete %s", amount);
    plan_guard(p, index, GUARD_LOSES_RECORDS, time ? "/retention/time" : "/retention/bytes",
               "a shorter retention may delete records: %s", plan_describe_records(p, old));
    consent_ask_second(p, old, "shorten the retention of");
}

/* --- writing -------------------------------------------------------------------------------------
 */

static void put_history(struct plan *p, const struct row *topic, bool has_more)
{
    struct row r = row_new(TABLE_HISTORY);
    r.cell[HISTORY_TOPIC].b = topic->cell[TOPIC_ID].b;
    r.cell[HISTORY_VERSION].i = topic->cell[TOPIC_VERSION].i;
    r.cell[HISTORY_DOCUMENT].b = topic->cell[TOPIC_DOCUMENT].b;
    r.cell[HISTORY_SCHEMA].b = topic->cell[TOPIC_SCHEMA].b;
    r.cell[HISTORY_EXAMPLES].b = topic->cell[TOPIC_EXAMPLES].b;
    r.cell[HISTORY_SCHEMA_ID].i = topic->cell[TOPIC_SCHEMA_ID].i;
    r.cell[HISTORY_PRINCIPAL].b = p->r->principal;
    r.cell[HISTORY_TIME].i = p->r->now_ms;
    facts_put_any(&p->facts, &r);
    if (!has_more)
        return;
    if (!p->c->history)
        p->c->history = rows_query(&p->c->rows, "SELECT * FROM topic_history WHERE topic=?"
                                                " ORDER BY version DESC LIMIT -1 OFFSET ?");
    sqlite3_stmt *st = p->c->history;
    rows_bind_slice(st, 1, r.cell[HISTORY_TOPIC].b, false);
    sqlite3_bind_int(st, 2, CATALOGUE_HISTORY_MAX - 1);
    while (rows_step(st)) {
        struct row old;
        rows_column_row(st, TABLE_HISTORY, &old);
        facts_delete_any(&p->facts, &old);
    }
    sqlite3_reset(st);
}

/* A contract takes over from the settings that were given through Kafka. */
static void drop_configs(struct plan *p, const struct view_topic *old)
{
    for (size_t i = 0; i < old->config_n; i++) {
        struct row r = config_row(topic_id_slice(&old->id), old->config[i].name, SLICE_NULL);
        facts_delete_any(&p->facts, &r);
    }
}

static struct slice digest_cell(const struct text_part *part)
{
    return part->text.p ? slice_of(part->digest, DIGEST_BYTES) : SLICE_LIT("");
}

/* With this digest, the audit chain commits to the contract's text (proof/explain.c). */
static void audit_digest(struct plan *p, struct slice name, struct slice digest)
{
    enum { DIGESTS_MAX = 1000 }; /* of one change, so that its entry stays small */
    if (p->digests_n++ >= DIGESTS_MAX)
        return;
    bytes_printf(&p->digests, "%s\"%.*s\":\"", p->digests.n ? "," : "", SLICE_FMT(name));
    hex_add(&p->digests, digest);
    bytes_add_u8(&p->digests, '"');
}

/* Returns the number of its values' schema. */
static int32_t put_topic(struct plan *p, const struct request_document *rd,
                         const struct view_topic *old, struct request_prepared *pre)
{
    const struct document *d = rd->document;
    bool has_schema = d->topic.value.format != SCHEMA_BYTES;
    struct row r = old ? topic_row_of(p, old) : row_new(TABLE_TOPIC);
    if (!old) {
        struct topic_id id = topic_new_id(p, d->name);
        r.cell[TOPIC_NAME].b = d->name;
        r.cell[TOPIC_ID].b = arena_copy(&p->arena, slice_of(id.bytes, sizeof id.bytes));
        r.cell[TOPIC_VERSION].i = topic_first_version(p, d->name);
        r.cell[TOPIC_CREATED].i = r.cell[TOPIC_UPDATED].i = p->r->now_ms;
        plan_set_topic_id(p, id);
        topic_put_claim(p, d->name);
    } else {
        plan_set_topic_id(p, old->id);
        drop_configs(p, old);
    }
    r.cell[TOPIC_TEAM].b = d->topic.team;
    r.cell[TOPIC_DOCUMENT].b = pre->skeleton;
    r.cell[TOPIC_CONTENT].b = slice_of(pre->content, DIGEST_BYTES);
    bool same_schema =
        old && old->schema_id && slice_eq(r.cell[TOPIC_SCHEMA].b, digest_cell(&pre->schema));
    r.cell[TOPIC_SCHEMA].b = digest_cell(&pre->schema);
    r.cell[TOPIC_EXAMPLES].b = digest_cell(&pre->examples);
    int32_t id = !has_schema ? 0 : same_schema ? old->schema_id : contract_value_id(p, rd);
    r.cell[TOPIC_SCHEMA_ID].i = id;
    facts_put(&p->facts, &r, old ? leaf_of(old)->rev : 0);
    prepared_compress(pre);
    plan_text(p, &pre->schema);
    plan_text(p, &pre->examples);
    contract_version(p, rd, old, &pre->schema, id);
    put_history(p, &r, old != NULL);
    audit_digest(p, d->name, r.cell[TOPIC_CONTENT].b);
    return id;
}

/* Call it after put_topic. */
static void put_placement(struct plan *p, const struct contract *k, const struct view_topic *old)
{
    struct slice id = arena_copy(&p->arena, topic_id_slice(&p->topic_id));
    topic_put_partitions(p, id, old, k->partitions, k->replicas);
    bool resized = old && (!old->contract || old->contract->replicas != k->replicas);
    if (resized || (old && old->min_insync_replicas != k->min_insync_replicas))
        placing_topic(p, old, k->min_insync_replicas, resized ? k->replicas : 0);
}

void topic_put_contract(struct plan *p, const struct document *d, const struct view_topic *old)
{
    ASSERT(old->contract && d->topic.partitions == old->contract->partitions);
    struct document borrowed = *d;
    struct request_prepared *pre = prepared_new(d);
    (void)put_topic(p, &(struct request_document){.document = &borrowed}, old, pre);
    prepared_free(pre);
}

static void adopted(struct plan *p, const struct contract *k, const struct view_topic *old)
{
    struct view_topic now = *old;
    struct bytes changes = {0};
    now.contract = k;
    leaf_settings(&now);
    for (size_t i = 0; i < old->config_n; i++) {
        const struct view_config *own = &old->config[i];
        if (config_differs(own->name, old, &now))
            bytes_printf(&changes, "%s%.*s=%.*s",
                         changes.n ? ", " : "; the contract replaces its settings ",
                         SLICE_FMT(own->name), SLICE_FMT(own->value));
    }
    plan_impact(p, IMPACT_TOPIC_ADOPTED, DOCUMENT_TOPIC, old->name,
                plan_count_records(p, old).most_records,
                "the topic gets a contract; its existing records were never validated%s",
                bytes_cstr(&changes));
    bytes_free(&changes);
}

/* A contract that nobody judges by looks like one that is in force. */
static void tell_idle(struct plan *p, const struct contract *k)
{
    if (k->mode != MODE_OFF &&
        policy_governance(p->policy, p->policies_n, k->name, p->v->governance) == GOVERNANCE_OFF)
        plan_impact(p, IMPACT_CONTRACT_IDLE, DOCUMENT_TOPIC, k->name, -1,
                    "governance is off for this name: the contract is stored but not enforced; a "
                    "Policy with governance: optional enforces it");
}

static void tell_unenforced(struct plan *p, const struct request_document *rd)
{
    const struct contract *k = &rd->document->topic;
    if (!plan_examines(p, IMPACT_RULE_UNENFORCED, p->impacts < CATALOGUE_IMPACTS_MAX))
        return;
    struct conditions list = conditions_missing(p->v, k, rd->schema, &p->arena);
    for (size_t i = 0; i < list.n; i++)
        plan_impact(p, IMPACT_RULE_UNENFORCED, DOCUMENT_TOPIC, k->name, -1,
                    "the broker does not enforce the condition %.*s of the schema's ruleSet: %s",
                    SLICE_FMT(list.item[i].rule.name),
                    list.item[i].obstacle ? list.item[i].obstacle
                                          : "writ adopt --rules copies it into the contract");
}

static void add_grants(struct plan *p, const struct producer *producer)
{
    for (size_t i = 0; i < producer->topics.n; i++)
        map_put(&p->grants, producer->topics.item[i], p);
}

/* What the producers will be granted, in one map: a folder may bring thousands of topics, and the
 * cluster have thousands of producers. */
static void load_grants(struct plan *p)
{
    size_t from, n = view_documents_of(p->v, DOCUMENT_PRODUCER, &from);
    for (size_t i = 0; i < p->apply->documents_n; i++)
        if (p->apply->documents[i].document->kind == DOCUMENT_PRODUCER)
            add_grants(p, &p->apply->documents[i].document->producer);
    for (size_t i = from; i < from + n; i++) {
        const struct view_document *d = view_document_at(p->v, i);
        if (!plan_document(p, DOCUMENT_PRODUCER, d->name) &&
            !plan_goes(p, DOCUMENT_PRODUCER, d->name))
            add_grants(p, &d->document->producer);
    }
    p->grants_known = true;
}

/* By its name, or by one of the prefixes that end in a star. */
static bool is_granted(struct plan *p, struct slice topic)
{
    uint8_t *prefix = arena_alloc(&p->arena, topic.n + 1);
    if (!p->grants_known)
        load_grants(p);
    bool found = map_get(&p->grants, topic) != NULL;
    for (size_t n = 0; n <= topic.n && !found; n++) {
        prefix[n] = '*';
        found = map_get(&p->grants, slice_of(prefix, n + 1)) != NULL;
        prefix[n] = n < topic.n ? topic.p[n] : 0;
    }
    return found;
}

/* Who gives a topic in use its first contract mostly forgets those who write to it. */
void topic_tell_nobody(struct plan *p, const struct contract *k)
{
    if (plan_is_judged(p, k) &&
        plan_examines(p, IMPACT_GRANT_NONE, p->impacts < CATALOGUE_IMPACTS_MAX) &&
        !is_granted(p, k->name))
        plan_impact(
            p, IMPACT_GRANT_NONE, DOCUMENT_TOPIC, k->name, -1,
            "no Producer is granted this topic, so every record %s%s; for clients that do not "
            "sign, grant it to one with %s",
            p->v->access && team_rights_cover(k) && !k->signing.required ? "from outside its team "
                                                                         : "",
            k->mode == MODE_SHADOW       ? "will count as a contract violation"
            : k->mode == MODE_QUARANTINE ? "will go to the quarantine"
                                         : "will be rejected",
            p->v->access ? "their logins as its principals" : "principals: [anonymous]");
}

/* One replica is a choice for one node; among several it is mostly a field that was left out. */
static void tell_replicas(struct plan *p, const struct contract *k, const struct view_topic *old)
{
    int32_t serving, nodes = assign_eligible(plan_assign(p), &serving);
    if (risk_has_one_replica(k->replicas, nodes) &&
        (!old || partition_replicas_wanted(&old->partition[0]) > 1))
        plan_impact(p, IMPACT_REPLICAS_ONE, DOCUMENT_TOPIC, k->name, -1,
                    "has one replica in a cluster of %d nodes: it cannot be read or written while "
                    "its node is down, and there is no second copy",
                    nodes);
}

static void put_stated(struct plan *p, const struct contract *now, const struct document *was)
{
    struct bytes text = {0};
    if (!view_allows(p->v, FEATURE_STATED_FIELDS))
        return;
    contract_write_stated(now, was ? &was->topic : NULL, &text);
    struct row r =
        topic_state_row(topic_id_slice(&p->topic_id), TOPIC_STATE_STATED, bytes_slice(&text));
    facts_put_any(&p->facts, &r);
    bytes_free(&text);
}

/* The topic's whole contract, with the fields that its author has stated. NULL: it has none. */
static const struct document *stored_document(struct plan *p, const struct view_topic *t)
{
    if (!t || !t->contract)
        return NULL;
    struct document *d = arena_alloc(&p->arena, sizeof *d);
    *d = *parsed_document(p->apply->parsed, t, &p->arena);
    view_topic_read_stated(p->v, t, &d->topic);
    return d;
}

static void plan_changed(struct plan *p, int index, const struct request_document *rd,
                         const struct view_topic *old, struct request_prepared *pre)
{
    const struct document *d = rd->document, *was = stored_document(p, old);
    if (!document_fits_release_0_7(d) && !plan_needs(p, FEATURE_TOPIC_ACCESS))
        return;
    if (!view_allows(p->v, FEATURE_DECIMAL_STRINGS) &&
        pydantic_has_decimal(d->topic.value.schema_text) && !plan_needs(p, FEATURE_DECIMAL_STRINGS))
        return;
    if (!old)
        check_name(p, index, d->name);
    plan_check_stored(p, index, pre->skeleton, true);
    check_references(p, index, &d->topic);
    check_placement(p, index, &d->topic, old);
    check_policy(p, index, d, pre);
    const struct schema *schema = check_schema(p, index, rd);
    plan_guard_schema_mistakes(p, index, d, schema, old);
    if (old) {
        guard_replicas(p, index, &d->topic, old);
        check_retention(p, index, &d->topic, old);
    }
    compaction_check_contract(p, index, &d->topic, old);
    tiering_check_contract(p, index, &d->topic, old);
    link_check_contract(p, index, &d->topic, old);
    if (old && old->contract)
        plan_owner(p, index, old->contract->team);
    if (!old || !old->contract || !slice_eq(old->contract->team, d->topic.team))
        plan_owner(p, index, d->topic.team);
    prefix_check_contract(p, index, &d->topic, old);
    internal_check_contract(p, index, &d->topic, old);
    team_tokens_check_contract(p, index, &d->topic, old);
    logins_report_opened(p, &d->topic, old);
    approval_note(p, NULL, d);
    int32_t schema_id = put_topic(p, rd, old, pre);
    put_placement(p, &d->topic, old);
    put_stated(p, &d->topic, was);
    plan_change(p, old ? "update" : "create", DOCUMENT_TOPIC, d->name, was, d);
    if (old && !old->contract)
        adopted(p, &d->topic, old);
    plan_schemas(p, index, d, schema, schema_id, old);
    readers_check_contract(p, index, &d->topic, schema, old);
    plan_rules_contract(p, index, rd, old);
    personal_check_contract(p, index, &d->topic, schema, old);
    if (!old || !old->contract) {
        topic_tell_nobody(p, &d->topic);
        former_access_check_contract(p, index, &d->topic, old);
    }
    if (!old || view_is_of_application(old)) /* Grants did not apply to an internal topic */
        plan_tell_opened(p, &d->topic);
    if (!old)
        consent_ask_subjects(p, d->name);
    tell_replicas(p, &d->topic, old);
    plan_once(p, &d->topic, old);
    deferral_plan(p, &d->topic, old);
    plan_tell_queues(p, index, &d->topic, old);
    plan_future_limit(p, old, &d->topic);
    if (plan_count(p, DOCUMENT_TOPIC) > CATALOGUE_TOPICS_MAX)
        plan_violation(p, index, VIOLATION_LIMIT_TOPICS, "", "more than %d topics",
                       CATALOGUE_TOPICS_MAX);
}

/* Equal texts are the usual case. A text of an earlier release differs although it means the same.
 */
static bool is_unchanged(struct plan *p, const struct contract *now,
                         const struct request_prepared *pre, const struct view_topic *old)
{
    if (memcmp(leaf_of(old)->content, pre->content, DIGEST_BYTES) != 0)
        return contract_restates(now, &stored_document(p, old)->topic);
    struct contract was = *old->contract;
    view_topic_read_stated(p->v, old, &was);
    return !contract_releases_replicas(now, &was);
}

void plan_topic(struct plan *p, int index, const struct request_document *rd)
{
    const struct view_topic *old = view_topic_live(p->v, rd->document->name);
    if (old && old->internal) { /* as a new one it has no possible name */
        plan_violation(p, index, VIOLATION_NAME_INVALID, "/name",
                       "%.*s is an internal topic and cannot have a contract",
                       SLICE_FMT(rd->document->name));
        return;
    }
    struct request_prepared *made = rd->prepared ? NULL : prepared_new(rd->document);
    struct request_prepared *pre = rd->prepared ? rd->prepared : made;
    bool governed = old && old->contract;
    bool same = governed && is_unchanged(p, &rd->document->topic, pre, old);
    struct document kept = *rd->document; /* the request's own stays as its sender made it */
    struct request_document now = *rd;
    if (governed && !same &&
        topic_keep_texts(p, &kept, &parsed_document(p->apply->parsed, old, &p->arena)->topic)) {
        prepared_free(made);
        pre = made = prepared_new(&kept);
        now.document = &kept;
        same = is_unchanged(p, &kept.topic, pre, old);
    }
    if (same)
        plan_change(p, "unchanged", DOCUMENT_TOPIC, rd->document->name, NULL, NULL);
    else
        plan_changed(p, index, &now, old, pre);
    if (!same || p->r->dry_run) {
        tell_idle(p, &rd->document->topic);
        tell_unenforced(p, rd);
        link_tell_unvalidated(p, old);
    }
    prepared_free(made); /* what was written has been copied into the entry */
}
