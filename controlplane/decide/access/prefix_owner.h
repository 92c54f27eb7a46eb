/* Enforces the `owner` of Policies. Internal to the module. */
#ifndef DECIDE_PREFIX_OWNER_H
#define DECIDE_PREFIX_OWNER_H

#include "decide/plan.h"

/* For a contract that is new or changed. old: the topic, or NULL. */
void prefix_check_contract(struct plan *p, int index, const struct contract *k,
                           const struct view_topic *old);
/* For a topic that a Kafka client creates, or that is undeleted. team: that of its contract, or
 * empty. Returns false with the reason in the result. */
bool prefix_allows_topic(struct plan *p, struct slice name, struct slice team);
/* Can a name that begins with this text be reserved for a team that the requester is not in? */
bool prefix_reaches_other_owner(struct plan *p, struct slice prefix);
void prefix_check_policy(struct plan *p, int index, const struct policy *policy);
void prefix_check_team_deletion(struct plan *p, int index, struct slice team);
/* Are all names that match the pattern reserved for teams of the requester? */
bool prefix_is_own(struct plan *p, struct slice pattern);

#endif
