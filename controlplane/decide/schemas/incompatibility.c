#include "decide/schemas/incompatibility.h"

#include "policy/policy.h"

void plan_note_incompatibility(struct plan *p, struct slice topic, struct incompatibility c)
{
    size_t reported_n = p->out->violations.n - c.first_violation;
    if (reported_n == 0) /* the guard was overridden, or the list is full */
        return;
    c.has_more = c.conflicts_n > 0 && reported_n > c.conflicts_n;
    c.conflicts_n = c.conflicts_n < reported_n ? c.conflicts_n : reported_n;
    schema_level_parse(policy_resolve(p->policy, p->policies_n, topic).compatibility,
                       &c.policy_level);
    incompatibilities_add(&p->out->incompatibilities, &c);
}
