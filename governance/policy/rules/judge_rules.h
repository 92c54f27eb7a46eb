/* The last step of judge.c: the rules of judge_context.rules. Internal to the module. */
#ifndef POLICY_JUDGE_RULES_H
#define POLICY_JUDGE_RULES_H

#include "policy/rules/rule_run.h"

struct rule_scratch {
    struct arena arena;
    struct rule_payload payload[2]; /* value and key, noted by the earlier steps */
    struct verdict *shadowed;       /* owned */
    size_t shadowed_n, shadowed_cap;
};

/* In both, `in.unknown` has the variables that earlier steps have found invalid. */

/* False: *out has the first enforced rule that the record violates. Otherwise sets s->shadowed. */
bool judge_rules(struct rule_input *in, struct rule_scratch *s, struct verdict *out);
/* Writes a step for each rule, at most RULE_SET_MAX + 1, and returns their number. */
size_t judge_rules_explain(struct rule_input in, struct rule_scratch *s, struct judge_step *steps);

#endif
