/* Changes that move keys. The same key is then written to another partition or as other bytes, so
 * that in a compacted topic its new values and tombstones no longer replace its stored value.
 * Internal to the module. */
#ifndef DECIDE_PLAN_KEYS_H
#define DECIDE_PLAN_KEYS_H

#include "decide/plan.h"

/* Examines a changed contract, except for its key schema. `old` may have no contract, and is NULL
 * for a new topic. */
void keys_check_contract(struct plan *p, int index, const struct contract *now,
                         const struct view_topic *old);
/* Reports and guards that the contract writes keys as other bytes, because of the clause `why`. */
void keys_report_other_bytes(struct plan *p, int index, const struct contract *now,
                             const char *pointer, const char *why);

/* Kafka's and the registry's requests cannot accept a guard. These reject the plan, say how to go
 * on, and return false. */
bool keys_allow_partitions(struct plan *p, const struct view_topic *t);
bool keys_allow_registration(struct plan *p); /* of a new version of p->r->subject */

#endif
