/* Who stands behind an identity, so that nobody is their own second person. The sponsors of a
 * password, a token, a membership or an administrator's role are the principal that created it and
 * that principal's own sponsors at the time. Internal to the module. */
#ifndef DECIDE_SPONSORS_H
#define DECIDE_SPONSORS_H

#include "decide/plan.h"

/* Each records what the request does. was or now is NULL if the team is created or deleted. */
void sponsors_note_team(struct plan *p, const struct team *was, const struct team *now);
void sponsors_note_grant(struct plan *p, const struct grant *g);
void sponsors_note_password(struct plan *p, struct slice user);
void sponsors_forget_user(struct plan *p, struct slice user);
void sponsors_note_token(struct plan *p, struct slice name);
void sponsors_forget_token(struct plan *p, struct slice name);

/* Why the approver of the request is not a second person for its requester; NULL if it is one.
 * team: for which it approves, may be empty. strict: administrators and root are no exception. */
const char *sponsors_conflict(struct plan *p, struct slice team, bool strict);

#endif
