/* Deleted consumer groups, for the audit log. Internal to the room. */
#ifndef CATALOGUE_DECIDE_GROUPS_H
#define CATALOGUE_DECIDE_GROUPS_H

#include "catalogue/plan.h"

void decide_groups_deleted(struct plan *p);
/* Records a reset of offsets or an aborted transaction, which a broker has carried out. */
void decide_audited(struct plan *p);

#endif
