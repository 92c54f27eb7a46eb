#include "policy/rules/rule_condition.h"

#include "base/mem.h"
#include "policy/rules/rule_run.h"

struct rule_condition {
    struct contract_rule rule;
    struct contract contract; /* with that as its only rule */
    struct rule_set *set;
    struct rule_programs *programs; /* the set's */
    struct arena scratch;
};

struct rule_condition *rule_condition_new(const struct contract *k, struct schema *value,
                                          struct schema *key, struct slice expression)
{
    struct rule_condition *c = MEM_NEW(struct rule_condition);
    c->rule = (struct contract_rule){
        .name = SLICE_LIT("when"), .expression = expression, .mode = RULE_ENFORCE};
    c->contract = *k;
    c->contract.rules = (struct rule_list){&c->rule, 1};
    c->contract.value.protovalidate = RULE_IGNORE;
    c->set = rule_set_new(&c->contract, NULL, 0);
    c->programs = rule_set_programs(c->set, value, key);
    arena_init(&c->scratch, 0);
    return c;
}

void rule_condition_free(struct rule_condition *c)
{
    if (!c)
        return;
    rule_set_unref(c->set);
    arena_free(&c->scratch);
    mem_free(c);
}

bool rule_condition_reads(const struct rule_condition *c, bool is_key)
{
    return c->programs->schema[is_key] && c->programs->item->variables & 1U << is_key;
}

enum verdict_code rule_condition_test(struct rule_condition *c, const struct judge_record *rec,
                                      const struct rule_payload payload[2])
{
    static const struct judge_context no_arrival;
    const struct rule_input in = {.ctx = &no_arrival, .rec = rec, .payload = payload};
    const struct rule_program *rule = c->programs->item;
    struct verdict verdict;
    struct rule_run run;
    if (rule->variables & (1U << RULE_NOW | 1U << RULE_WRITER))
        return VERDICT_RULE_ERROR;
    rule_run_begin(&run, c->programs, &in, &c->scratch);
    bool is_true = rule_run_meets(&run, rule, &verdict);
    rule_run_end(&run);
    arena_reset(&c->scratch);
    return is_true ? VERDICT_ACCEPTED : verdict.code;
}
