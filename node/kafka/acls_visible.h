/* Which ACLs a client may know of: they name topics, groups and transactional ids. */
#ifndef KAFKA_ACLS_VISIBLE_H
#define KAFKA_ACLS_VISIBLE_H

#include "access/acl.h"
#include "broker/conn.h"

/* Those about what it may describe, those about itself, and those that its teams may create. all:
 * it is an administrator, or access_lists_all. */
bool acl_is_visible(const struct broker *b, const struct request_row *row, bool all,
                    const struct acl *acl);

#endif
