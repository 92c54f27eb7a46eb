#include "decide/plan_rules.h"

#include "catalogue/proofs/rule_history.h"
#include "decide/plan_caller.h"
#include "decide/plan_steps.h"
#include "decide/schemas/subject_plan.h"
#include "policy/rules/rule_effect.h"
#include "protovalidate/protovalidate.h"

/* The API's worker has done the costly part, which this thread must not repeat: the schema's
 * options, and the examples under the contract's own rules. */
void plan_rules_check(struct plan *p, const struct document *d, struct schema *schema,
                      struct document_errors *errors, struct document_errors *warnings)
{
    struct document own = *d;
    struct contract heir = d->topic;
    struct document_errors reported = {0};
    struct schema *made = NULL, *key = NULL;
    own.topic.value.protovalidate = heir.value.protovalidate = RULE_IGNORE;
    own.topic.value.examples.n = own.topic.key.examples.n = heir.rules.n = 0;
    struct rule_set *sets[] = {rule_set_new(&own.topic, NULL, 0),
                               rule_set_new(&heir, p->policy, p->policies_n)};
    bool ready = (sets[0] || sets[1]) &&
                 (schema || document_compile(&own, &made, &reported) == 0) &&
                 document_compile_key(&own, &key, &reported) == 0;
    for (size_t i = 0; i < 2; i++) {
        if (ready)
            (void)rule_set_check(sets[i], schema ? schema : made, key, errors, warnings);
        rule_set_unref(sets[i]);
    }
    schema_unref(made);
    schema_unref(key);
    document_errors_free(&reported);
}

static void rules_tell_warnings(struct plan *p, struct slice topic, struct document_errors *found)
{
    for (size_t i = 0; i < found->n; i++)
        plan_impact(p, plan_code_find(slice_str(found->item[i].code)), DOCUMENT_TOPIC, topic, -1,
                    "%s", found->item[i].detail);
    plan_omit(p, OMITTED_EXACTLY, "rule-warnings", topic, found->omitted);
    document_errors_free(found);
}

static bool rules_cover(const struct rule_set *s, const struct rule_entry *e)
{
    const struct rule_entry *had;
    size_t n = rule_set_entries(s, &had);
    return rule_is_covered(e->rule, had, n);
}

static void rules_tell(struct plan *p, const struct contract *k, const char *id,
                       enum rule_mode mode)
{
    if (plan_is_judged(p, k))
        plan_tell_rejected(p, k->name, mode == RULE_SHADOW ? MODE_SHADOW : k->mode, id,
                           "records that violate it");
}

/* A Policy accepts a producer's schema without review only if every rule keeps its meaning. */
static void rules_tell_change(struct plan *p, const struct contract *k, const char *id,
                              const struct rule_effect *e)
{
    const char *text = arena_printf(
        &p->arena, "%s reads %s, which the new schema %s", id, e->field,
        e->change == RULE_LOSES_FIELD ? "lacks, so records that violate it today may become valid"
        : e->change == RULE_GAINS_FIELD
            ? "adds, so records that are valid today may violate it"
            : "declares differently, so records may get other verdicts");
    if (p->apply->keeps_versions)
        plan_violation(p, -1, VIOLATION_RULE_AFFECTED, "", "%s", text);
    else
        plan_impact(p, IMPACT_RULE_AFFECTED, DOCUMENT_TOPIC, k->name, -1, "%s", text);
}

/* `now` and `was` have the schemas of the value and the key. */
static void rules_tell_effects(struct plan *p, const struct view_topic *old,
                               const struct contract *k, const struct rule_set *set,
                               struct schema *const now[2], struct schema *const was[2])
{
    const struct rule_entry *e;
    char id[RULE_ID_SIZE];
    struct arena a;
    arena_init(&a, 0);
    const struct rule_effect *effect = rule_set_effects(set, now, was, &a);
    for (size_t i = 0, n = rule_set_entries(set, &e); i < n; i++) {
        bool is_new = !rules_cover(old->rules, &e[i]);
        if (is_new && !effect[i].always_holds)
            rules_tell(p, k, rule_entry_id(&e[i], id), e[i].rule->mode);
        else if (!is_new && effect[i].change != RULE_READS_THE_SAME)
            rules_tell_change(p, k, rule_entry_id(&e[i], id), &effect[i]);
    }
    arena_free(&a);
}

/* By default, a contract enforces the options of every Protobuf schema, also of one that has none.
 */
static bool is_unused_default(const struct contract *k, const struct schema *schema)
{
    return k->value.format == SCHEMA_PROTOBUF && schema &&
           protovalidate_compare(schema, NULL, SLICE_NULL) == 0;
}

/* `schema` is the value's, or NULL if that is not compiled. `before` is the contract as it was,
 * with its schemas' texts, or NULL if they stay. */
static void rules_tell_new(struct plan *p, const struct view_topic *old, const struct document *d,
                           struct schema *schema, const struct contract *before,
                           const struct rule_set *set)
{
    const struct contract *k = &d->topic;
    struct document_errors reported = {0};
    struct schema *made = NULL, *key = NULL;
    if ((schema || document_compile(d, &made, &reported) == 0) &&
        document_compile_key(d, &key, &reported) == 0) {
        struct schema *now[] = {schema ? schema : made, key}, *was[] = {now[0], key};
        if (before && !slice_eq(before->value.schema_text, k->value.schema_text))
            (void)view_topic_schema(old, &was[0]);
        if (before && contract_key_changes(before, k))
            (void)view_topic_key_schema(old, &was[1]);
        rules_tell_effects(p, old, k, set, now, was);
    }
    enum rule_mode imported = old->contract ? old->contract->value.protovalidate : RULE_IGNORE;
    if (k->value.protovalidate > imported && !is_unused_default(k, schema ? schema : made))
        rules_tell(p, k, "value.protovalidate", k->value.protovalidate);
    schema_unref(made);
    schema_unref(key);
    document_errors_free(&reported);
}

/* What a schema's own options add to the rules, or take from them. */
static void rules_tell_options(struct plan *p, const struct contract *k, const struct schema *now,
                               const struct view_topic *old)
{
    enum rule_mode before = old && old->contract ? old->contract->value.protovalidate : RULE_IGNORE;
    struct schema *was = NULL;
    if (before == RULE_IGNORE || !view_topic_schema(old, &was) || !was)
        return;
    unsigned changes = protovalidate_compare(now, was, SLICE_NULL);
    if (changes & PROTOVALIDATE_ADDED && before >= k->value.protovalidate)
        rules_tell(p, k, "a new or changed buf.validate option", k->value.protovalidate);
    if (changes & PROTOVALIDATE_REMOVED)
        plan_impact(p, WARNING_RULE_OPTIONS, DOCUMENT_TOPIC, k->name, -1,
                    "a buf.validate option is removed or changed, so records that violate it today "
                    "may become valid");
}

void plan_rules_contract(struct plan *p, int index, const struct request_document *d,
                         const struct view_topic *old)
{
    const struct contract *k = &d->document->topic;
    struct document_errors errors = {0}, warnings = {0};
    struct rule_set *now = rule_set_new(k, p->policy, p->policies_n);
    (void)marks_add(&p->marks, MARK_RULES_CHECKED, k->name);
    if (!now)
        return;
    plan_rules_check(p, d->document, d->schema, &errors, &warnings);
    plan_violations(p, index, &errors);
    rules_tell_warnings(p, k->name, &warnings);
    if (old)
        rules_tell_new(p, old, d->document, d->schema,
                       old->rules ? &view_topic_document(old, &p->arena)->topic : NULL, now);
    if (k->value.protovalidate != RULE_IGNORE && d->schema)
        rules_tell_options(p, k, d->schema, old);
    rule_set_unref(now);
}

/* Checks only the inherited rules. */
static void rules_check_stored(struct plan *p, const struct view_topic *t,
                               const struct rule_set *set)
{
    struct document_errors errors = {0}, warnings = {0}, reported = {0};
    struct arena a;
    arena_init(&a, 0);
    struct document d = *view_topic_document(t, &a);
    struct schema *schema = atomic_load(&leaf_of(t)->body->schema), *made = NULL;
    if (!schema && document_compile(&d, &made, &reported) == 0)
        schema = made;
    document_errors_free(&reported);
    d.topic.rules.n = 0;
    plan_rules_check(p, &d, schema, &errors, &warnings);
    for (size_t i = 0; i < errors.n; i++) {
        const struct document_error *e = &errors.item[i];
        enum plan_code code = plan_code_find(slice_str(e->code));
        if (code == VIOLATION_EXAMPLE_INVALID)
            plan_impact(p, IMPACT_POLICY_EXISTING, DOCUMENT_TOPIC, t->name, -1,
                        "would not be accepted now: %s %s (%s)", e->pointer, e->detail, e->code);
        else if (plan_shows_topic(p, t->name))
            plan_violation(p, -1, code, "", "Topic %.*s: %s", SLICE_FMT(t->name), e->detail);
        else if (mark_once(&p->reported_hidden_rule))
            plan_violation(p, -1, code, "", "a rule does not fit a topic that you may not see");
    }
    rules_tell_warnings(p, t->name, &warnings);
    rules_tell_new(p, t, &d, schema, NULL, set);
    schema_unref(made);
    document_errors_free(&errors);
    arena_free(&a);
}

/* Another copy demands nothing new, but counts towards the limit on patterns. */
static size_t rules_inherited_copies(const struct rule_set *s, const struct rule_entry *e)
{
    const struct rule_entry *all;
    size_t n = 0;
    for (size_t i = rule_set_entries(s, &all); i-- > 0;)
        n += all[i].policy && slice_eq(all[i].rule->expression, e->rule->expression);
    return n;
}

void plan_rules_topic(struct plan *p, const struct view_topic *t)
{
    struct rule_set *now = t->contract ? rule_set_new(t->contract, p->policy, p->policies_n) : NULL;
    const struct rule_entry *e;
    size_t n = rule_set_entries(now, &e);
    bool has_new = n >= POLICY_INHERITED_RULES_MAX; /* there may be too many */
    for (size_t i = 0; i < n && !has_new; i++)
        has_new = !rules_cover(t->rules, &e[i]) ||
                  rules_inherited_copies(now, &e[i]) > rules_inherited_copies(t->rules, &e[i]);
    if (has_new && !plan_goes(p, DOCUMENT_TOPIC, t->name) &&
        marks_add(&p->marks, MARK_RULES_CHECKED, t->name))
        rules_check_stored(p, t, now);
    rule_set_unref(now);
}

static const char *rules_first_misfit(struct plan *p, const struct document *d)
{
    struct document_errors errors = {0};
    struct document heir = *d;
    heir.topic.rules.n = heir.topic.value.examples.n = 0;
    plan_rules_check(p, &heir, NULL, &errors, NULL);
    const char *why = errors.n ? arena_strdup(&p->arena, slice_str(errors.item[0].detail)) : NULL;
    document_errors_free(&errors);
    return why;
}

const char *plan_rules_returning(struct plan *p, const struct document *d)
{
    const char *why = rules_first_misfit(p, d);
    return why ? arena_printf(&p->arena,
                              "a Policy's rule does not fit the contract, so new records get "
                              "rule.error until one of them is changed: %s",
                              why)
               : NULL;
}

const char *plan_rules_obstacle(struct plan *p, const struct policy *policy)
{
    const struct policy **before = p->policy;
    const char *why = NULL;
    struct arena a;
    if (policy->rules.n == 0)
        return NULL;
    arena_init(&a, 0);
    const size_t before_n = p->policies_n;
    const struct policy **with =
        (const struct policy **)arena_zalloc(&p->arena, before_n + 1, sizeof(void *));
    for (size_t i = 0; i < before_n; i++)
        with[i] = before[i];
    with[before_n] = policy;
    plan_set_policies(p, with, before_n + 1);
    for (size_t i = view_topic_find(p->v, policy->prefix); i < p->v->topics_n && !why; i++) {
        const struct view_topic *t = view_topic_at(p->v, i);
        if (!slice_starts(t->name, policy->prefix))
            break;
        why = t->contract ? rules_first_misfit(p, view_topic_document(t, &a)) : NULL;
        if (why)
            why = arena_printf(&p->arena, "a rule does not fit the topic %.*s: %s",
                               SLICE_FMT(t->name), why);
        arena_reset(&a);
    }
    plan_set_policies(p, before, before_n);
    arena_free(&a);
    return why;
}

static const struct contract_rule *rules_find(const struct policy *policy, struct slice name)
{
    for (size_t i = 0; i < policy->rules.n; i++)
        if (slice_eq(policy->rules.item[i].name, name))
            return &policy->rules.item[i];
    return NULL;
}

static void rules_tell_replaced(struct plan *p, struct rule_entry a, struct rule_entry b)
{
    bool is_longer = a.policy->prefix.n > b.policy->prefix.n;
    const struct rule_entry *by = is_longer ? &a : &b, *replaced = is_longer ? &b : &a;
    char by_id[RULE_ID_SIZE], id[RULE_ID_SIZE];
    if (replaced->rule->mode != RULE_ENFORCE)
        return;
    const char *text = arena_printf(
        &p->arena, "%s replaces %s, which is not enforced under the prefix \"%.*s\"",
        rule_entry_id(by, by_id), rule_entry_id(replaced, id), SLICE_FMT(by->policy->prefix));
    if (marks_add(&p->marks, MARK_RULE_REPLACED, slice_str(text)))
        plan_impact(p, IMPACT_RULE_REPLACED, DOCUMENT_POLICY, by->policy->name, -1, "%s", text);
}

void plan_rules_policy(struct plan *p, const struct policy *policy, const struct view_document *old)
{
    const struct policy *was = old ? &old->document->policy : NULL;
    bool stays = was && slice_eq(was->prefix, policy->prefix);
    for (size_t i = 0; i < policy->rules.n; i++) {
        struct rule_entry own = {&policy->rules.item[i], policy};
        const struct contract_rule *had = stays ? rules_find(was, own.rule->name) : NULL;
        if (had && had->mode == own.rule->mode)
            continue;
        for (size_t j = 0; j < p->policies_n && work_spend(p->work, WORK_LOOKUP); j++) {
            const struct policy *other = p->policy[j];
            bool nests = slice_starts(other->prefix, policy->prefix) !=
                         slice_starts(policy->prefix, other->prefix);
            const struct contract_rule *same = nests ? rules_find(other, own.rule->name) : NULL;
            if (same)
                rules_tell_replaced(p, own, (struct rule_entry){same, other});
        }
    }
}

void plan_rules_end(struct plan *p, const struct view_document *policy)
{
    if (!policy || policy->document->policy.rules.n == 0)
        return;
    if (mark_once(&p->checked_rule_history))
        rule_history_trim(p->c, &p->facts);
    rule_history_add(&p->facts, policy, p->r->now_ms, &p->arena);
}
