/* Evaluates compiled rules for one record. Internal to the module. */
#ifndef POLICY_RULE_RUN_H
#define POLICY_RULE_RUN_H

#include "policy/rules/rule_condition.h"
#include "policy/rules/rule_programs.h"

struct rule_input {
    const struct judge_context *ctx;
    const struct judge_record *rec;
    const struct rule_payload *payload; /* value and key; each only if it has a schema */
    const struct producer *signer;      /* NULL: the record is not signed */
    uint32_t unknown;                   /* variables, as bits: a rule that names one is skipped */
};

/* The enforced rules of a record share one run and its budget, and the shadow rules another. */
struct rule_run {
    struct rule_programs *programs;
    const struct rule_input *in;
    struct cel_run cel;
    uint32_t ready[RULE_DIALECTS]; /* variables, as bits */
    struct schema_cursor *temporary[RULE_DIALECTS][2];
    struct rule_programs *version; /* for the record's own schemas; NULL: no rule has needed it */
    struct rule_programs *temporary_version;
    enum {
        BINARY_KEYS_UNKNOWN,
        BINARY_KEYS_NONE,
        BINARY_KEYS_FOUND,
        BINARY_KEYS_DUPLICATE
    } binary_keys;
    struct rule_payload converted[2]; /* with strings in place of those keys */
    struct cel_value variable[RULE_DIALECTS][RULE_VARIABLES];
};

void rule_run_begin(struct rule_run *r, struct rule_programs *programs, const struct rule_input *in,
                    struct arena *scratch);
/* The variables, as bits, for whose lack the rule is skipped. */
static inline uint32_t rule_lacks(const struct rule_input *in, const struct rule_program *rule)
{
    uint32_t known = rule->tests_tombstone && !in->rec->value.p ? 1u << RULE_VALUE : 0;
    return rule->variables & in->unknown & ~known;
}

/* False: the record violates the rule, and *out is set. A rule that is skipped is met. */
bool rule_run_meets(struct rule_run *r, const struct rule_program *rule, struct verdict *out);
void rule_run_end(struct rule_run *r); /* the caller resets the scratch */

#endif
