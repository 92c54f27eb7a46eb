/* One CEL expression with the variables and types of a contract's rules, for records that are
 * already stored. Such a record has no `now` and no `writer`. */
#ifndef POLICY_RULE_CONDITION_H
#define POLICY_RULE_CONDITION_H

#include "policy/judge.h"

/* A value or key, with the schema version that has accepted it. */
struct rule_payload {
    struct schema *schema;
    struct frame frame; /* as it was before validation */
    bool is_framed;
};

struct rule_condition; /* one thread at a time may use it */

/* The contract and the expression are borrowed. The schemas are the contract's, or NULL. */
struct rule_condition *rule_condition_new(const struct contract *k, struct schema *value,
                                          struct schema *key, struct slice expression);
void rule_condition_free(struct rule_condition *c); /* NULL is allowed */
/* Does rule_condition_test need the payload of the value, or of the key? */
bool rule_condition_reads(const struct rule_condition *c, bool is_key);
/* VERDICT_ACCEPTED if it is true, VERDICT_RULE_FAILED if it is false, and another code if it does
 * not compile or its evaluation fails. The payloads are those of the value and the key. */
enum verdict_code rule_condition_test(struct rule_condition *c, const struct judge_record *rec,
                                      const struct rule_payload payload[2]);

#endif
