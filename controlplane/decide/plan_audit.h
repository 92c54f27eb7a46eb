/* The members of an audit record's detail that say who has gained or lost access, and who has
 * approved that. They must be understood after the documents are deleted. Internal to the module.
 */
#ifndef DECIDE_PLAN_AUDIT_H
#define DECIDE_PLAN_AUDIT_H

#include "decide/plan.h"

/* Adds a string to one of the lists in struct plan. */
void plan_audit_add(struct bytes *list, struct slice text);
/* `old` or `now` may be NULL. */
void plan_audit_document(struct plan *p, const struct document *old, const struct document *now);
/* For a pending change that the request ends, but is not about. */
void plan_audit_ended_change(struct plan *p, int32_t id);
/* For a plan whose changes are not made, because it waits for approval. */
void plan_audit_discard(struct plan *p);
/* Writes each member after a comma. */
void plan_audit_write(const struct plan *p, struct bytes *out);

#endif
