/* The decisions about a site's role, and what the role forbids. Internal to the module. */
#ifndef DECIDE_DECIDE_SITE_H
#define DECIDE_DECIDE_SITE_H

#include "catalogue/links/links.h"
#include "decide/plan.h"

void decide_site(struct plan *p); /* REQUEST_SITE and REQUEST_SITE_COMMAND */

/* site_guard.c */
/* Rejects the plan if it changes what a standby copies, at a site that accepts no writes. */
void site_guard(struct plan *p);
/* Extends the lineage (site_rows.h) if the plan follows a restart. */
void site_note_restart(struct plan *p);

#endif
