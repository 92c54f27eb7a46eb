/* The tokens of teams, named team/TEAM/NAME. Each acts as one member, so that member is never its
 * second person, and it ends with the membership. Internal to the module. */
#ifndef DECIDE_TEAM_TOKENS_H
#define DECIDE_TEAM_TOKENS_H

#include "decide/plan.h"

/* Revokes the tokens of those who leave the team, and checks a change that a token requests. `was`
 * or `now` is NULL if the team is created or deleted. */
void team_tokens_follow(struct plan *p, int index, const struct team *was, const struct team *now);
/* Checks a contract that a token creates or changes. `old` may be NULL. */
void team_tokens_check_contract(struct plan *p, int index, const struct contract *k,
                                const struct view_topic *old);

#endif
