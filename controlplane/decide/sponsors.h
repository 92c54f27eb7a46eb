/* Tracks who authorized each identity, so that no one can act as their own second person. The
 * sponsors of a password, token, membership or administrator role are the principal that created
 * it and that principal's own sponsors at the time. Internal to the module. */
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

/* Returns why the approver does not count as a second person for the requester, or NULL if it
 * does. team: the team for which it approves; may be empty. strict: administrators and root are
 * not exempt. */
const char *sponsors_conflict(struct plan *p, struct slice team, bool strict);

#endif
