/* Decides which ACLs a client may see, since they reveal topics, groups and transactional IDs. */
#ifndef KAFKA_ACLS_VISIBLE_H
#define KAFKA_ACLS_VISIBLE_H

#include "access/acl.h"
#include "broker/sessions/conn.h"

/* A client sees the ACLs on resources that it may describe, those about itself, and those that
 * its teams may create. `all` is true for an administrator or if access_lists_all holds. */
bool acl_is_visible(const struct broker *b, const struct request_row *row, bool all,
                    const struct acl *acl);

#endif
