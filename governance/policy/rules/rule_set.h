/* The rules in force for one contract: its own, those of the Policies that match its name, and the
 * options of its schema (value.protovalidate). A set compiles them at its first
 * record. Any number of threads may use it at once. To apply it, put it into
 * judge_context.rules. */
#ifndef POLICY_RULE_SET_H
#define POLICY_RULE_SET_H

#include "policy/contract.h"
#include "policy/limits.h"
#include "policy/verdict.h"

enum {
    RULE_SET_MAX = POLICY_RULES_MAX + POLICY_INHERITED_RULES_MAX,
    RULE_ID_SIZE = sizeof((struct verdict *)0)->rule,
};

struct rule_entry {
    const struct contract_rule *rule;
    const struct policy *policy; /* NULL: the contract's own */
};

/* "rules#NAME" or "policy.POLICY#NAME"; returns out. */
const char *rule_entry_id(const struct rule_entry *e, char out[RULE_ID_SIZE]);

/* Does one of the entries demand the same, at least as strictly? */
bool rule_is_covered(const struct contract_rule *rule, const struct rule_entry *by, size_t n);

/* The rules that a topic gets from Policies, by the length of the prefix and then the Policy's
 * name. Returns their number, or POLICY_INHERITED_RULES_MAX + 1 if they do not fit. */
size_t rules_inherited(const struct policy *const *policies, size_t n, struct slice topic,
                       struct rule_entry out[POLICY_INHERITED_RULES_MAX]);

/* One reference; NULL: there are no rules. The contract and the Policies are borrowed. */
struct rule_set *rule_set_new(const struct contract *c, const struct policy *const *policies,
                              size_t n);
/* These three accept NULL. */
struct rule_set *rule_set_ref(struct rule_set *s);
void rule_set_unref(struct rule_set *s);
/* The rules in the order of their evaluation: the inherited ones first. */
size_t rule_set_entries(const struct rule_set *s, const struct rule_entry **out);

/* Checks the set against the contract's compiled schemas (NULL: it has none) and its examples.
 * Errors are rule.invalid, rule.unsupported and example.invalid. Warnings, which may be NULL, are
 * rule.optional and the like. The pointer is /rules/I/expression, or /rules for an inherited
 * rule. False if there is an error. */
bool rule_set_check(struct rule_set *s, struct schema *value, struct schema *key,
                    struct document_errors *errors, struct document_errors *warnings);
/* Checks a Policy's rules as far as that is possible without a contract. */
bool rules_check_policy(const struct policy *policy, struct document_errors *errors);

#endif
