/* Records deleted consumer groups in the audit log. Internal to the module. */
#ifndef DECIDE_DECIDE_GROUPS_H
#define DECIDE_DECIDE_GROUPS_H

#include "decide/plan.h"

void decide_groups_deleted(struct plan *p);
/* Records a reset of offsets or an aborted transaction, which a broker has carried out. */
void decide_audited(struct plan *p);

#endif
