/* The impacts of how a Link logs in and of where its copy begins. */
#ifndef DECIDE_PLAN_LINK_SOURCE_H
#define DECIDE_PLAN_LINK_SOURCE_H

#include "decide/links/plan_link.h"

/* `old` is NULL for a new Link. */
void link_tell_start(struct plan *p, const struct link_document *old,
                     const struct link_document *now);
/* For a Link that is new, or whose source has changed. */
void link_tell_login(struct plan *p, bool exists, const struct link_document *l);

#endif
