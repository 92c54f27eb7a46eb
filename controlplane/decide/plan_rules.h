/* Checks rules against contracts when either changes, and reports what they will reject. */
#ifndef DECIDE_PLAN_RULES_H
#define DECIDE_PLAN_RULES_H

#include "decide/plan.h"

/* Adds to `errors` what keeps the rules from applying to a contract, and its warnings to
 * `warnings`, which may be NULL. `schema` is its value's, or NULL if that is not compiled. */
void plan_rules_check(struct plan *p, const struct document *d, struct schema *schema,
                      struct document_errors *errors, struct document_errors *warnings);
/* A new or changed contract. `old` may be NULL. */
void plan_rules_contract(struct plan *p, int index, const struct request_document *d,
                         const struct view_topic *old);
/* A topic whose contract stays, under the Policies as they will be. */
void plan_rules_topic(struct plan *p, const struct view_topic *t);
/* A contract that returns from deletion or a backup, and must not be kept out by a Policy. Returns
 * a sentence about a rule that does not fit it, or NULL. */
const char *plan_rules_returning(struct plan *p, const struct document *d);
/* A Policy from a backup must not stop the topics in use. Returns why it would, or NULL. */
const char *plan_rules_obstacle(struct plan *p, const struct policy *policy);
/* A new or changed Policy: reports where one of its rules and another Policy's have the same name,
 * so that an enforced rule is replaced. `old` may be NULL. */
void plan_rules_policy(struct plan *p, const struct policy *policy,
                       const struct view_document *old);
/* This version of a Policy, which may be NULL, is replaced or deleted. */
void plan_rules_end(struct plan *p, const struct view_document *policy);

#endif
