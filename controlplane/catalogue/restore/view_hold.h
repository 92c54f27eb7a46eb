/* What the hold of a whole cluster (hold.h) does besides keeping clients out. */
#ifndef CATALOGUE_VIEW_HOLD_H
#define CATALOGUE_VIEW_HOLD_H

#include "catalogue/links/topic_link.h"
#include "catalogue/view.h"
#include "policy/access/caller.h"

/* Does the hold also protect the restored records and the catalogue? */
static inline bool view_hold_protects(const struct view *v)
{
    return v->hold.cluster == HOLD_ALL;
}

/* Is the cluster held, and may the caller's credential have been revoked by a change that the
 * catalogue lacks? Never true for the admin token, which belongs to this cluster alone. */
bool view_hold_doubts_caller(const struct view *v, const struct caller *c);

static inline bool view_suspends_retention(const struct view *v, const struct view_topic *t)
{
    return link_suspends_retention(t->link) || (view_hold_protects(v) && !t->internal);
}

#endif
