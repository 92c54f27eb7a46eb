/* A change that waits for approval: it is stored with its effect, and is applied only while it
 * still has that effect. Internal to the module. */
#ifndef DECIDE_PLAN_WAITING_H
#define DECIDE_PLAN_WAITING_H

#include "decide/plan.h"

/* One thing that a request does and that somebody else must approve. */
struct need {
    enum document_kind kind; /* the document that does it */
    struct slice name;
    struct slice team;              /* whose members can approve; empty: only administrators */
    const struct view_topic *topic; /* that it concerns; may be NULL */
    const char *what;
    const char *shown; /* instead of `what`, if that names something hidden; may be NULL */
    bool strict;       /* deletion.approval: independent */
};
void waiting_need(struct plan *p, const struct need *n);

/* May the plan be carried out? If it must wait, its facts become those of the waiting change.
 * False: the result says why not. */
bool waiting_settle(struct plan *p);
/* The user's password is replaced or removed, which ends the changes that were requested with it.
 */
void waiting_withdraw(struct plan *p, struct slice user);

void decide_change_refuse(struct plan *p);
void changes_expire(struct plan *p);

#endif
