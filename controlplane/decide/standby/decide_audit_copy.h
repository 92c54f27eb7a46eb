/* The audit logs of other sites (catalogue/standby/audit_copies.h). Internal to the module. */
#ifndef DECIDE_DECIDE_AUDIT_COPY_H
#define DECIDE_DECIDE_AUDIT_COPY_H

#include "decide/plan.h"

/* A shell that keeps an audit log responds by itself. Without one, the result has no page. */
void decide_audit_read(struct plan *p);
void decide_audit_copy(struct plan *p);

#endif
