#include "decide/decisions.h"
#include "policy/stated.h"

#include "base/check.h"
#include "base/log.h"
#include "catalogue/config.h"
#include "catalogue/schemas/adoption.h"
#include "catalogue/schemas/conditions.h"
#include "catalogue/view_defaults.h"
#include "decide/plan_rules.h"
#include "decide/plan_steps.h"
#include "policy/fields.h"

static const char action[] = "topic.adopt";

/* Reports a failed adoption. Where contracts are optional, the topic continues without one. */
static void fail(struct plan *p, struct slice name, const struct document_error *why, bool fatal)
{
    const struct policy *policy = view_adopting(p->v, name);
    if (fatal)
        outcome_set(p->out, ERR_DENIED, "topic.governed",
                    "the policy %.*s cannot give %.*s a contract: %s: %s (%s)",
                    SLICE_FMT(policy->name), SLICE_FMT(name), why->pointer, why->detail, why->code);
    else
        log_event(LOG_WARN, "catalogue", "a policy cannot give a topic a contract",
                  LOG_S("topic", name), LOG_S("policy", policy->name), LOG_T("at", why->pointer),
                  LOG_T("why", why->detail));
}

/* The contract has no author, so only its numbers of replicas can count as stated. */
static void infer_stated(struct contract *k, const struct defaults_source *defaults,
                         const struct adoption *of)
{
    int32_t usual = defaults_replicas(defaults, k->name, NULL);
    if (of->replica_choice == REPLICAS_LEFT)
        usual = k->replicas;
    else if (of->replica_choice == REPLICAS_CHOSEN)
        usual = DEFAULT_REPLICAS;
    contract_read_stated(k, SLICE_NULL, usual);

    /* A setting that equals today's default must not rise with the replicas. */
    if (k->replicas < DEFAULT_REPLICAS &&
        config_own_number(of->settings, "min.insync.replicas") > 0 &&
        !contract_has_policy_default(k, "min_insync_replicas"))
        field_set_add(&k->stated, contract_field_index(contract_field("min_insync_replicas")));
}

/* Runs all checks that are possible before writing to the plan. The caller frees out's members. */
static void prepare(struct plan *p, struct slice text, const struct adoption *of,
                    struct request_document *out, struct document_errors *errors)
{
    struct json_doc doc = {0};
    struct bytes whole = {0};
    struct schema *key = NULL;
    int rc = json_parse(&doc, text, NULL, NULL);
    ASSERT(rc == 0);
    struct defaults_source defaults = view_defaults(p->v);
    struct document *d = out->document = document_parse_with_defaults(&doc, 0, &defaults, errors);
    json_free(&doc);
    if (!d)
        return;
    if (of)
        infer_stated(&d->topic, &defaults, of);
    document_compile(d, &out->schema, errors);
    document_compile_key(d, &key, errors);
    schema_unref(key);
    plan_rules_check(p, d, out->schema, errors, NULL);
    if (!plan_has(p, DOCUMENT_TEAM, d->topic.team))
        document_errors_add(errors, VIOLATION_REFERENCE_TEAM_UNKNOWN, "/team",
                            "there is no team %.*s", SLICE_FMT(d->topic.team));
    struct policy rules = policy_resolve(p->policy, p->policies_n, d->name);
    document_write(d, &whole);
    rc = json_parse(&doc, bytes_slice(&whole), NULL, NULL);
    ASSERT(rc == 0);
    policy_check(&rules, &d->topic, &doc, errors);
    json_free(&doc);
    bytes_free(&whole);
}

/* The policy acts on behalf of the team, regardless of who sent the request. */
static void apply(struct plan *p, const struct request_document *d)
{
    const struct request *asked = p->r;
    struct request by_policy = *asked;
    struct slice name = d->document->name;
    by_policy.owner_checked = false;
    plan_substitute_request(p, &by_policy);
    plan_topic(p, -1, d);
    struct topic_id id = p->topic_id;
    plan_quarantine(p, -1, &d->document->topic);
    plan_substitute_request(p, asked);
    p->out->topic_id = id;
    plan_set_topic_id(p, id);
    plan_set_action(p, action);
    plan_set_target(p, slice_str(arena_printf(&p->arena, "Topic/%.*s", SLICE_FMT(name))));
    plan_add_detail(p, ",\"policy\":\"%.*s\"", SLICE_FMT(view_adopting(p->v, name)->name));
    if (p->out->violations.n && p->out->code == ERR_OK)
        fail(p, name, &p->out->violations.item[0], true);
}

/* Some violations appear only while the contract is applied, and a plan cannot take back what it
 * has written. This applies the contract to a plan that is discarded. */
static void rehearse(const struct plan *p, const struct request_document *d,
                     struct document_errors *errors)
{
    struct result result = {0};
    struct plan trial;
    plan_open(&trial, p->c, p->r, &result);
    apply(&trial, d);
    plan_close(&trial);
    document_errors_free(errors);
    *errors = result.violations;
    result.violations = (struct document_errors){0};
    result_free(&result);
}

/* Is this a violation that cannot be checked until a schema is registered? */
static bool needs_schema(const struct document_error *e)
{
    return plan_code_is(e->code, VIOLATION_POLICY_FORMAT) ||
           plan_code_is(e->code, VIOLATION_POLICY_REQUIRED);
}

/* Applies the contract if it has a value schema, and otherwise only checks it. Returns true if
 * this decides the request. `of` is NULL if the topic has a contract already. */
static bool adopt(struct plan *p, struct slice name, struct slice text, const struct adoption *of)
{
    struct request_document d = {0};
    struct document_errors errors = {0};
    bool complete = adoption_version(p->v, name, false) && adoption_is_allowed(p->v, name);
    bool required = !view_name_ungoverned(p->v, name);
    size_t first = 0;
    prepare(p, text, of, &d, &errors);
    if (complete && !required && !errors.n)
        rehearse(p, &d, &errors);
    while (!complete && first < errors.n && needs_schema(&errors.item[first]))
        first++;
    bool good = first == errors.n;
    if (good && complete)
        apply(p, &d);
    else if (!good && (complete || required))
        fail(p, name, &errors.item[first], required);
    document_errors_free(&errors);
    schema_unref(d.schema);
    document_free(d.document);
    return good ? complete : required;
}

/* A condition that cannot be copied must not keep the topic from getting its contract. */
static struct rule_list copy_conditions(struct plan *p, struct slice name)
{
    enum rule_mode mode = adoption_rule_mode(p->v, name);
    if (mode == RULE_IGNORE)
        return (struct rule_list){0};
    struct conditions list = conditions_of_topic(p->v, name, &p->arena);
    for (size_t i = 0; i < list.n; i++)
        if (list.item[i].obstacle)
            log_event(LOG_WARN, "catalogue", "a condition of an adopted schema is not enforced",
                      LOG_S("topic", name), LOG_S("condition", list.item[i].rule.name),
                      LOG_T("why", list.item[i].obstacle));
    return conditions_append((struct rule_list){0}, list, mode, &p->arena);
}

static bool adopt_topic(struct plan *p, struct adoption of)
{
    struct bytes text = {0};
    struct json_writer w;
    of.by_policy = true;
    of.rules = copy_conditions(p, of.settings->name);
    json_writer_init(&w, &text);
    adoption_write(p->v, &of, &p->arena, &w);
    bool decided = adopt(p, of.settings->name, bytes_slice(&text), &of);
    bytes_free(&text);
    return decided;
}

/* Stores a default that the policies override, so that the later contract does not change the
 * topic. */
static bool add_default_text(struct view_config *config, size_t *n, const char *name,
                             const char *value)
{
    for (size_t i = 0; i < *n; i++)
        if (slice_eq_str(config[i].name, name) && config[i].value.p)
            return false;
    config[(*n)++] = (struct view_config){slice_str(name), slice_str(value)};
    return true;
}

static void add_default(struct plan *p, struct view_config *config, size_t *n, const char *name,
                        int64_t value)
{
    (void)add_default_text(config, n, name, arena_printf(&p->arena, "%lld", (long long)value));
}

bool adoption_at_creation(struct plan *p, struct view_config *config, size_t *config_n)
{
    const struct request *r = p->r;
    struct view_topic settings, standard = {0};
    if (!view_adopting(p->v, r->name))
        return false;
    config_defaults(&standard);
    adoption_defaults(p->v, r->name, &settings);
    if (settings.retention_ms != standard.retention_ms)
        add_default(p, config, config_n, "retention.ms", settings.retention_ms);
    if (settings.cleanup != standard.cleanup &&
        add_default_text(config, config_n, "cleanup.policy",
                         adoption_cleanup_name(settings.cleanup)))
        (void)add_default_text(config, config_n, CONFIG_COMPACTION, "on");
    if (settings.retention_bytes != standard.retention_bytes)
        add_default(p, config, config_n, "retention.bytes", settings.retention_bytes);
    if ((settings.min_insync_replicas != standard.min_insync_replicas ||
         view_has_default(p->v, r->name, "min_insync_replicas")) &&
        settings.min_insync_replicas <= r->topic.replicas)
        add_default(p, config, config_n, "min.insync.replicas", settings.min_insync_replicas);
    for (size_t i = 0; i < *config_n; i++)
        if (config[i].value.p)
            config_apply(&config[i], &settings);
    settings.config = config;
    settings.config_n = *config_n;
    return adopt_topic(p, (struct adoption){.settings = &settings,
                                            .partitions = r->topic.partitions,
                                            .replicas = r->topic.replicas,
                                            .replica_choice = r->topic.leaves_replicas
                                                                  ? REPLICAS_LEFT
                                                                  : REPLICAS_UNRECORDED});
}

static void adopt_key(struct plan *p, const struct view_topic *t)
{
    static const enum contract_key_format formats[] = {[SCHEMA_JSON] = KEY_JSON,
                                                       [SCHEMA_AVRO] = KEY_AVRO,
                                                       [SCHEMA_PROTOBUF] = KEY_PROTOBUF,
                                                       [SCHEMA_MSGPACK] = KEY_MSGPACK};
    const struct view_version *key = adoption_version(p->v, t->name, true);
    struct document d = *view_topic_document(t, &p->arena);
    struct bytes text = {0};
    d.topic.key.format = formats[key->schema->format];
    d.topic.key.framing = FRAMING_CONFLUENT;
    d.topic.key.schema_text = adoption_schema(p->v, key, &p->arena);
    document_write(&d, &text);
    adopt(p, t->name, bytes_slice(&text), NULL);
    bytes_free(&text);
}

void adoption_at_registration(struct plan *p)
{
    const struct request_subject *r = p->r->subject;
    struct slice name;
    bool is_key;
    plan_add_body(p, "\"adopted\":true}");
    if (!adoption_topic_of(r->context, r->subject, &name, &is_key) ||
        !adoption_is_due(p->v, name, is_key))
        return;
    const struct view_topic *t = view_topic_live(p->v, name);
    if (t->contract)
        adopt_key(p, t);
    else
        adopt_topic(p, adoption_of(p->v, name, &p->arena));
}

void adoption_check_policy(struct plan *p, int index, const struct policy *policy)
{
    if (!plan_has(p, DOCUMENT_TEAM, policy->adopt.team))
        plan_violation(p, index, VIOLATION_REFERENCE_TEAM_UNKNOWN, "/adopt/team",
                       "there is no team %.*s, neither in the catalogue nor in this set",
                       SLICE_FMT(policy->adopt.team));
    if (policy_governance(p->policy, p->policies_n, policy->prefix, p->v->governance) ==
        GOVERNANCE_OFF)
        plan_impact(p, IMPACT_CONTRACT_IDLE, DOCUMENT_POLICY, policy->name, -1,
                    "governance is off for this prefix, so no topic is adopted; set governance to "
                    "on or optional");
    struct policy rules = policy_resolve(p->policy, p->policies_n, policy->prefix);
    if (rules.personal_closed == 1 && !p->v->access)
        plan_impact(p, IMPACT_CONTRACT_IDLE, DOCUMENT_POLICY, policy->name, -1,
                    "personal.closed masks adopted topics, and masks need access control, so no "
                    "topic with this prefix is adopted until you run writ access on");
    if (rules.personal_modes.n > 0 && rules.personal_closed != 1)
        plan_impact(p, IMPACT_CONTRACT_IDLE, DOCUMENT_POLICY, policy->name, -1,
                    "personal.modes demands an answer that only a person can give, so no topic "
                    "with this prefix is adopted automatically; use writ adopt");
    struct contract any = {
        .name = slice_str(arena_printf(&p->arena, "%.*s*", SLICE_FMT(policy->prefix))),
        .mode = slice_eq_str(policy->adopt.mode, "quarantine") ? MODE_QUARANTINE
                : slice_eq_str(policy->adopt.mode, "shadow")   ? MODE_SHADOW
                                                               : MODE_ENFORCE};
    topic_tell_nobody(p, &any);
}
