/* What a standby copies besides records. */
#ifndef MIRROR_STANDBY_FOLLOWING_H
#define MIRROR_STANDBY_FOLLOWING_H

#include "mirror/job.h"

/* ---- follow_audit.c: Copies the audit logs that the primary has. See
 * docs/internals/standby.md. */
struct job *follow_audit_new(struct link_run *run);

/* ---- follow_catalogue.c: The job that passes the pages of the primary's catalogue to a standby's
 * controller. */
struct job *follow_catalogue_new(struct link_run *run);

#endif
