/* Changes of a standby's checkpoint (catalogue/standby/checkpoint.h). */
#ifndef DECIDE_CHECKPOINT_H
#define DECIDE_CHECKPOINT_H

#include "catalogue/links/links.h"
#include "decide/plan.h"

/* Discards a checkpoint that does not describe the logs any more once the site has this status. */
void checkpoint_follow_role(struct plan *p, const struct site_status *next);

#endif
