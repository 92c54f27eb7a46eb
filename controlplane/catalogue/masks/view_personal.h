/* Which topics are masked, and who is cleared to read their personal data
 * (docs/internals/access.md). Clearance permits nothing by itself: the caller must also be allowed
 * to read. */
#ifndef CATALOGUE_VIEW_PERSONAL_H
#define CATALOGUE_VIEW_PERSONAL_H

#include "catalogue/view.h"
#include "policy/access/caller.h"
#include "policy/masks/personal.h"

/* The topic whose contract describes the records of `t`: `t` itself, or the parent of a derived
 * topic. Either may be deleted and kept. NULL: `t` is NULL, or there is no such contract. */
const struct view_topic *view_contract_origin(const struct view *v, const struct view_topic *t);
/* The same if that contract has `personal.mode: mask`, whether or not it is enforced; else NULL. */
const struct view_topic *view_mask_origin(const struct view *v, const struct view_topic *t);

/* Does the contract have masks that are without effect, because access control is off? */
bool view_would_not_mask(const struct view *v, const struct contract *k);

/* Is the caller root, or does a Grant with `personal: true` cover the topic? A derived topic has
 * the clearance of its parent, unless a deny covers its own name. A named token has that of its
 * principal within its bounds. While access control is off, everyone is cleared. */
bool view_is_cleared(const struct view *v, const struct caller *c, const struct view_topic *t);
/* The same for the caller of a question, whose need and name are ignored. */
bool view_is_cleared_api(const struct access_question *q, const struct view_topic *t);
/* The same with the deciding rule, and as if access control were on. */
struct access_answer;
void view_decide_clearance(const struct access_question *q, const struct view_topic *t,
                           struct access_answer *out);
/* The same for a team as a whole, as its webhooks read. */
bool view_team_is_cleared(const struct view *v, struct slice team, const struct view_topic *t);

/* A registry's metadata can give tags to paths, as in {"tags": {"Order.email": ["PII"]}}. Masks do
 * not read them. Returns the first path that has one of `personal.tags`, or SLICE_NULL. */
struct slice personal_path_in_metadata(const struct personal *p, struct slice metadata,
                                       struct arena *a);

#endif
