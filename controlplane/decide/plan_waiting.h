/* A change that waits for approval: it is stored with its effect, and is applied only while it
 * still has that effect. Internal to the module. */
#ifndef DECIDE_PLAN_WAITING_H
#define DECIDE_PLAN_WAITING_H

#include "decide/plan.h"

/* One action of a request that another person must approve. */
struct need {
    enum document_kind kind; /* the document that causes it */
    struct slice name;
    struct slice team;              /* whose members can approve; empty: only administrators */
    const struct view_topic *topic; /* the affected topic; may be NULL */
    const char *what;
    const char *shown; /* replaces `what` if that has hidden names; may be NULL */
    bool strict;       /* deletion.approval: independent */
    /* Its approval is recorded even if the approver does not count as a second person for another
     * need. */
    bool is_collected;
};
void waiting_need(struct plan *p, const struct need *n);
/* These add a line to the summary of a plan that waits: first, or as "also: ..." at its end. */
void waiting_prepend_line(struct plan *p, const char *line);
void waiting_add_remark(struct plan *p, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* May the plan be carried out? If it must wait for approval, its facts are replaced with those
 * of the pending change. Returns false with the reason in the result. */
bool waiting_settle(struct plan *p);
/* Was this deletion shown as a part of the change that is being approved? */
bool waiting_deletes(struct plan *p, enum document_kind kind, struct slice name);
/* Withdraws the changes that were requested with the user's password, when it is replaced or
 * removed. */
void waiting_withdraw(struct plan *p, struct slice user);
/* Withdraws the changes that the principal (or team:NAME) has requested, or
 * that would give it a permission. */
void waiting_withdraw_naming(struct plan *p, struct slice principal);

void changes_expire(struct plan *p);

#endif
