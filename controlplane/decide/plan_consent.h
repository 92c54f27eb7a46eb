/* Finds changes that need another person's approval. Internal to the module. */
#ifndef DECIDE_PLAN_CONSENT_H
#define DECIDE_PLAN_CONSENT_H

#include "decide/plan.h"

/* Does a policy require a second person before records of this topic may be lost
 * (deletion.approval)? */
bool consent_for_loss(struct plan *p, struct slice topic);
void consent_ask_second(struct plan *p, const struct view_topic *t, const char *what);
/* These report the names of other teams, and the future topics, that a document opens or closes.
 * `was` may be NULL. access/approval.h decides who must approve. */
void consent_report_producer(struct plan *p, const struct producer *was,
                             const struct producer *now);
void consent_report_grant(struct plan *p, const struct grant *g);
/* Reports Grants on group names that a new team takes over from a team whose name is a prefix of
 * its own. */
void consent_tell_new_team(struct plan *p, struct slice team);
/* plan_subjects.c: a new topic's team gets the subjects that are named after it. */
void consent_ask_subjects(struct plan *p, struct slice topic);
/* Iterates over the subjects of all contexts whose names have the prefix. *at begins as 0. Returns
 * NULL at the end, and if the plan's budget is exceeded. */
const struct view_subject *subjects_next_under(const struct plan *p, struct slice prefix,
                                               size_t *at);
/* Does a subject that no team owns, and that the requester may not delete, have this prefix? */
bool consent_reaches_subjects(struct plan *p, struct slice prefix);
/* For a new topic that cannot wait for approval: if it has subjects already, no team owns them. */
void consent_leave_subjects(struct plan *p, struct slice topic, struct slice id);

#endif
