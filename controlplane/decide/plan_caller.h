/* The caller of a request, as a decision sees it. Internal to the module. */
#ifndef DECIDE_PLAN_CALLER_H
#define DECIDE_PLAN_CALLER_H

#include "catalogue/access/tokens.h"
#include "catalogue/access/viewer.h"
#include "decide/plan.h"

/* The named token of the request; NULL if the caller authenticated in another way. */
const struct view_token *plan_token(const struct plan *p);
/* False, with the outcome set, if the named token of the caller or of the approver was revoked
 * after the authentication. Its bounds and sponsors are no longer known then. Requests carry only a
 * token's name, so a new token of that name counts as the same. Bookkeeping and reports of damage
 * pass, because the audit log must record what the caller has already done. */
bool plan_token_holds(struct plan *p);
/* The team whose token has made the request; else empty. */
struct slice plan_token_team(const struct plan *p);
/* Determines what the response may reveal to the caller. Owned by the plan. */
struct viewer *plan_viewer(struct plan *p);
bool plan_by_administrator(struct plan *p);
/* Is the caller root on a node of writ dev (catalogue/development.h)? */
bool plan_by_developer(const struct plan *p);
/* Is a policy changing a contract because the caller has registered a schema? */
static inline bool plan_is_by_policy(const struct request *r)
{
    return r->kind == REQUEST_APPLY && r->apply.made_of && !r->apply.proposal;
}
/* True if the caller may describe the topic, or names it in this request. */
bool plan_shows_topic(struct plan *p, struct slice name);
/* decide_access.c: is the resource outside every prune scope, because the caller may not see it? */
bool plan_prune_skips(struct plan *p, enum document_kind kind, struct slice name);

#endif
