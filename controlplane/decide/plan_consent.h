/* What somebody else has to agree to. Internal to the room. */
#ifndef DECIDE_PLAN_CONSENT_H
#define DECIDE_PLAN_CONSENT_H

#include "decide/plan.h"

/* A policy asks for a second person where records of this topic may be lost (deletion.approval). */
bool consent_for_loss(struct plan *p, struct slice topic);
void consent_ask_second(struct plan *p, const struct view_topic *t, const char *what);
/* After all of a request is planned: taking the second person away, or shortening the grace period
 * where one is asked for, needs one too. */
void consent_ask_policies(struct plan *p);
/* A document opens topics to somebody: each of another team needs that team's consent. topics: what
 * it opens, as grants name them; was: what it opened before. */
void consent_ask_owners(struct plan *p, enum document_kind kind, struct slice name,
                        struct slice team, const struct name_list *topics,
                        const struct name_list *was);
/* The same of a Grant, which has no team: who is no administrator may only give what its teams own,
 * or wait. was: as it is; NULL: it is new. */
void consent_ask_grant(struct plan *p, int index, const struct grant *now, const struct grant *was);
/* Is the Grant about topics alone, and who asks a member of the teams of all that it fits? */
bool consent_owns_grant(struct plan *p, const struct grant *g);
/* Says why who asks may not delete this Grant, or have it at all. */
void consent_refuse_grant(struct plan *p, int index, const struct grant *g);
/* A new team takes over names of groups from a team whose name begins its own. */
void consent_tell_new_team(struct plan *p, struct slice team);
/* plan_subjects.c: a new topic's team gets the subjects that are named after it. */
void consent_ask_subjects(struct plan *p, struct slice topic);
/* Does a subject that no team owns, and that the requester may not delete, have this prefix? */
bool consent_reaches_subjects(struct plan *p, struct slice prefix);
/* For a new topic that cannot wait for approval: if it has subjects already, no team owns them. */
void consent_leave_subjects(struct plan *p, struct slice topic, struct slice id);

#endif
