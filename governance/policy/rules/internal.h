/* The evaluation of rules, for the rest of the module. */
#ifndef POLICY_RULES_INTERNAL_H
#define POLICY_RULES_INTERNAL_H

#include "cel/function.h"
#include "cel/value.h"
#include "policy/judge.h"
#include "policy/rules/rule_run.h"

/* ---- judge_rules.c: The last step of judge.c: the rules of judge_context.rules. Internal to the
 * module. */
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

/* ---- rule_run.c: The variables `key`, if it has no schema, and `time`. */
void rule_plain_key(const struct contract *c, struct slice key, struct cel_value *out);
struct cel_value rule_time_value(int64_t time_ms);

/* ---- rule_confluent.c: The tests of strings that Confluent's executors add to CEL, for `dialect:
 * confluent`. */
extern const struct cel_overloads rule_confluent_functions;

/* ---- rule_variables.c: The variables `headers` and `writer` of rules. Their values borrow the
 * arguments. */
extern const struct cel_type rule_headers_type, rule_writer_type;

enum { RULE_ALL_HEADERS = 1 }; /* as the `aux` of the headers: also those that Writ adds */

struct cel_value rule_headers_value(const struct judge_record *rec);
/* `signer` is NULL if the record is not signed. */
struct cel_value rule_writer_value(struct cel_run *run, const struct judge_context *ctx,
                                   const struct producer *signer);

#endif
