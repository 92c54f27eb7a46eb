/* Audits the reading of records in browser sessions. */
#ifndef GATEWAY_READ_AUDIT_H
#define GATEWAY_READ_AUDIT_H

#include "gateway/exchange.h"

/* Does nothing for other callers. */
void read_audit_note(struct exchange *x, struct slice topic);

#endif
