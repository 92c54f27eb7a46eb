/* Webhooks: their documents, keys and state (catalogue/webhooks/webhooks.h). Internal to the
 * module. */
#ifndef DECIDE_DECIDE_WEBHOOK_H
#define DECIDE_DECIDE_WEBHOOK_H

#include "decide/plan.h"
#include "policy/webhooks/destination.h"

void plan_webhook(struct plan *p, int index, const struct document *d);
enum destination_verdict plan_webhook_verdict(const struct policy *const *policy, size_t n,
                                              const struct webhook *w);
void plan_webhook_delete(struct plan *p, int index, const struct webhook *w);
/* Generates the first keys and fixes the start. `old` is NULL for a new webhook. */
void plan_webhook_state(struct plan *p, const struct webhook *w, const struct view_document *old);
void plan_tell_webhooks_of(struct plan *p, struct slice topic); /* which is deleted */

#endif
