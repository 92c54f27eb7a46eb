/* Conditions that a plan reports when a change brings them about, and that writ doctor reports for
 * as long as they hold. */
#ifndef CATALOGUE_RISKS_H
#define CATALOGUE_RISKS_H

#include "catalogue/view.h"

/* Adds an error for each rule of the Policies that the topic's contract violates. The topic must
 * have a contract. */
void risk_check_policies(const struct policy *const *policies, size_t n, const struct view_topic *t,
                         struct document_errors *out);

/* `governance` is what applies to the topic's name. */
static inline bool risk_lacks_contract(const struct view_topic *t, enum governance governance)
{
    return !t->contract && t->kind == TOPIC_PLAIN && t->internal_team.n == 0 &&
           governance == GOVERNANCE_ON;
}

/* `nodes` counts those that can receive replicas. */
static inline bool risk_has_one_replica(int32_t replicas, int32_t nodes)
{
    return replicas == 1 && nodes > 1;
}

#endif
