/* The caller of a request, as a decision sees it. Internal to the module. */
#ifndef DECIDE_PLAN_CALLER_H
#define DECIDE_PLAN_CALLER_H

#include "catalogue/tokens.h"
#include "catalogue/viewer.h"
#include "decide/plan.h"

/* The named token of the request; NULL: it came another way. */
const struct view_token *plan_token(const struct plan *p);
/* What the response may name. Owned by the plan. */
struct viewer *plan_viewer(struct plan *p);
bool plan_by_administrator(struct plan *p);
/* A policy changes a contract because the caller has registered a schema. */
static inline bool plan_is_by_policy(const struct request *r)
{
    return r->made_of && !r->proposal;
}
/* The caller may describe the topic, or names it in this request. */
bool plan_shows_topic(struct plan *p, struct slice name);

#endif
