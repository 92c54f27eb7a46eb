/* What the hold of a whole cluster (hold.h) does besides keeping clients out. */
#ifndef CATALOGUE_VIEW_HOLD_H
#define CATALOGUE_VIEW_HOLD_H

#include "catalogue/links/topic_link.h"
#include "catalogue/view.h"

/* Does the hold also protect the restored records and the catalogue? */
static inline bool view_hold_protects(const struct view *v)
{
    return v->hold.cluster == HOLD_ALL;
}

static inline bool view_suspends_retention(const struct view *v, const struct view_topic *t)
{
    return link_suspends_retention(t->link) || (view_hold_protects(v) && !t->internal);
}

#endif
