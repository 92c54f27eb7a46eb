/* Finds the mistakes in rules before they are stored. */
#include "policy/rules/rule_run.h"

#include "policy/plan_code.h"

#include <stdio.h>

/* `own` is the list of the document that is being checked. */
static void report_rule(struct document_errors *to, enum plan_code code,
                        const struct rule_program *rule, const struct rule_list *own,
                        const char *text)
{
    char pointer[64] = "/rules";
    for (size_t i = 0; i < own->n; i++)
        if (&own->item[i] == rule->entry->rule)
            (void)snprintf(pointer, sizeof pointer, "/rules/%zu/expression", i);
    document_errors_add(to, code, pointer, "%s, %s", rule->id, text);
}

static bool has_doubles(enum schema_format format)
{
    return format == SCHEMA_AVRO || format == SCHEMA_PROTOBUF;
}

static bool warning_applies(const struct contract *c, const struct rule_program *rule,
                            enum cel_problem_kind kind)
{
    if (kind == CEL_WARNING_DOUBLE)
        return !(rule->variables & 1u << RULE_VALUE && has_doubles(c->value.format)) &&
               !(rule->variables & 1u << RULE_KEY && has_doubles(contract_key_schema(c)));
    return kind != CEL_WARNING_OPTIONAL || !rule->guard;
}

static void report_warnings(struct rule_programs *p, const struct rule_program *rule,
                            struct document_errors *warnings)
{
    static const enum plan_code codes[] = {[CEL_WARNING_OPTIONAL] = WARNING_RULE_OPTIONAL,
                                           [CEL_WARNING_COSTLY] = WARNING_RULE_COSTLY,
                                           [CEL_WARNING_SYMBOL] = WARNING_RULE_SYMBOL,
                                           [CEL_WARNING_FIELD] = WARNING_RULE_FIELD,
                                           [CEL_WARNING_DOUBLE] = WARNING_RULE_TYPE};
    const struct cel_info *info = cel_program_info(rule->body);
    for (size_t i = 0; i < info->n_warnings; i++) {
        enum cel_problem_kind kind = info->warnings[i].kind;
        if (warning_applies(p->contract, rule, kind))
            report_rule(warnings, codes[kind], rule, &p->contract->rules,
                        rule_problem_text(&info->warnings[i], &p->arena));
    }
    for (unsigned kind = 0; kind < CEL_PROBLEM_KINDS; kind++)
        if (warning_applies(p->contract, rule, kind))
            warnings->omitted += info->n_omitted[kind];
}

/* Applies the enforced rules that read only the value. */
static bool example_meets_rules(struct rule_programs *p, struct slice value, struct verdict *out)
{
    const struct judge_context ctx = {.contract = p->contract};
    const struct judge_record rec = {.value = value, .size_bytes = value.n};
    const struct rule_payload payload[2] = {
        {.schema = p->schema[RULE_VALUE], .frame.payload = value}};
    const struct rule_input in = {&ctx, &rec, payload, NULL, ~(1u << RULE_VALUE)};
    struct rule_run run;
    struct arena scratch;
    bool meets = true;
    arena_init(&scratch, 0);
    rule_run_begin(&run, p, &in, &scratch);
    for (size_t i = 0; i < p->n && meets; i++)
        meets = p->item[i].is_shadow || rule_run_meets(&run, &p->item[i], out);
    rule_run_end(&run);
    arena_free(&scratch);
    return meets;
}

/* False: the example is not valid under the schema, which document_compile reports. */
static bool example_payload(const struct schema *schema, struct slice example, struct bytes *out)
{
    struct schema_problem problem;
    struct schema_scratch *scratch = schema_scratch_new();
    bytes_reserve(out, 1); /* an empty value is not null */
    if (!schema)
        bytes_add_slice(out, example);
    bool valid =
        !schema || (schema_encode(schema, example, out, &problem) == SCHEMA_VALID &&
                    schema_validate(schema, bytes_slice(out), scratch, NULL) == SCHEMA_VALID);
    schema_scratch_free(scratch);
    return valid;
}

static bool examples_meet_rules(struct rule_programs *p, struct document_errors *errors)
{
    const struct name_list *examples = &p->contract->value.examples;
    bool all = true;
    for (size_t i = 0; i < examples->n; i++) {
        struct bytes value = {0};
        struct verdict v;
        if (example_payload(p->schema[RULE_VALUE], examples->item[i], &value) &&
            !example_meets_rules(p, bytes_slice(&value), &v)) {
            char pointer[64];
            (void)snprintf(pointer, sizeof pointer, "/value/examples/%zu", i);
            document_errors_add(errors, VIOLATION_EXAMPLE_INVALID, pointer,
                                "the example violates %s%s%s: %s", v.rule, v.path[0] ? " at " : "",
                                v.path, v.detail);
            all = false;
        }
        bytes_free(&value);
    }
    return all;
}

bool rule_set_check(struct rule_set *s, struct schema *value, struct schema *key,
                    struct document_errors *errors, struct document_errors *warnings)
{
    if (!s)
        return true;
    struct rule_programs *p = rule_programs_new(s, value, key, errors);
    bool ok = true;
    for (const struct rule_program *rule = p->item; rule < p->item + p->n; rule++) {
        ok &= !rule->problem;
        if (rule->entry && rule->problem)
            report_rule(errors, VIOLATION_RULE_INVALID, rule, &s->contract->rules, rule->problem);
        else if (rule->entry && warnings)
            report_warnings(p, rule, warnings);
    }
    ok = ok && examples_meet_rules(p, errors);
    rule_programs_free(p);
    return ok;
}

bool rules_check_policy(const struct policy *policy, struct document_errors *errors)
{
    struct arena a;
    size_t effort = 0;
    bool ok = true;
    arena_init(&a, 0);
    for (size_t i = 0; i < policy->rules.n; i++) {
        const struct rule_entry e = {&policy->rules.item[i], policy};
        struct rule_program rule;
        rule_program_init(&rule, &e, CEL_T(DYN), CEL_T(DYN), &effort, false, &a);
        ok &= !rule.problem;
        if (rule.problem)
            report_rule(errors, VIOLATION_RULE_INVALID, &rule, &policy->rules, rule.problem);
        rule_program_free(&rule);
    }
    arena_free(&a);
    return ok;
}
