/* Groups and transactional IDs are deleted by their coordinators, not by the catalogue, and only
 * the node that received the call knows the caller and the reason. */
#ifndef ADMIN_DELETION_AUDIT_H
#define ADMIN_DELETION_AUDIT_H

#include "admin/internal.h"

/* Reports the call to the audit log if it was such a deletion. */
void deletion_audit(struct admin *a, const struct flight *f, const struct api_response *r);

#endif
