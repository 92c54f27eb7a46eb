/* Finds changes that need another person's approval. Internal to the module. */
#ifndef DECIDE_PLAN_CONSENT_H
#define DECIDE_PLAN_CONSENT_H

#include "decide/plan.h"

/* Does a policy require a second person before records of this topic may be lost
 * (deletion.approval)? */
bool consent_for_loss(struct plan *p, struct slice topic);
void consent_ask_second(struct plan *p, const struct view_topic *t, const char *what);
/* A document grants access to topics, and each topic of another team needs that team's approval.
 * topics: the patterns that it opens, as in grants; was: those that it opened before. */
void consent_ask_owners(struct plan *p, enum document_kind kind, struct slice name,
                        struct slice team, const struct name_list *topics,
                        const struct name_list *was);
/* Likewise for a Grant, which has no team. A non-administrator may grant only what their teams
 * own; anything else waits for approval. was: the current Grant, or NULL if it is new. */
void consent_ask_grant(struct plan *p, int index, const struct grant *now, const struct grant *was);
/* Is the Grant limited to topics, with the requester in the team of every topic that it matches? */
bool consent_owns_grant(struct plan *p, const struct grant *g);
/* Reports why the requester may not delete this Grant, or may not manage it at all. */
void consent_refuse_grant(struct plan *p, int index, const struct grant *g);
/* Reports Grants on group names that a new team takes over from a team whose name is a prefix of
 * its own. */
void consent_tell_new_team(struct plan *p, struct slice team);
/* plan_subjects.c: a new topic's team gets the subjects that are named after it. */
void consent_ask_subjects(struct plan *p, struct slice topic);
/* Does a subject that no team owns, and that the requester may not delete, have this prefix? */
bool consent_reaches_subjects(struct plan *p, struct slice prefix);
/* For a new topic that cannot wait for approval: if it has subjects already, no team owns them. */
void consent_leave_subjects(struct plan *p, struct slice topic, struct slice id);

#endif
