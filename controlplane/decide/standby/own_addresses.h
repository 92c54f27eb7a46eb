/* Decisions about the addresses of this site (catalogue/standby/site_addresses.h). */
#ifndef DECIDE_OWN_ADDRESSES_H
#define DECIDE_OWN_ADDRESSES_H

#include "decide/plan.h"

void decide_site_addresses(struct plan *p); /* SITE_ADDRESSES */

/* Each site has its own Link to the other, so the documents of one site contain a Link that would
 * point the other at itself. Returns true if `d` is such a Link, which is then not applied. */
bool plan_skips_link(struct plan *p, int index, const struct document *d);
/* Does this stored document survive a prune, because a skipped Link stands in its place? */
bool plan_keeps_site_link(const struct plan *p, const struct view_document *d);

#endif
