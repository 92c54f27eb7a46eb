/* Kafka's ACLs as a view of Grants: one document unfolds into several, and one ACL that Kafka's
 * tools create is a Grant of its own. Codes are Kafka's (org.apache.kafka.common.acl). */
#ifndef ACCESS_ACL_H
#define ACCESS_ACL_H

#include "base/bytes.h"
#include "policy/access.h"
#include "policy/contract.h"

enum {
    ACL_ANY = 1, /* of a filter, for each of the codes below */
    ACL_PATTERN_MATCH = 2,
    ACL_PATTERN_LITERAL = 3,
    ACL_PATTERN_PREFIXED = 4,
    ACL_OPERATION_ALL = 2,
    ACL_DENY = 2,
    ACL_ALLOW = 3,
};
#define ACL_CLUSTER_NAME "kafka-cluster"
#define ACL_GRANT_PREFIX "acl." /* of the names of such Grants */

struct acl {
    int8_t resource, pattern, operation, permission;
    struct slice name; /* "*": all */
    /* "User:alice"; of a filter also SLICE_NULL: any, as for the others. */
    struct slice principal, host;
};

/* Visits all of a Grant or Producer; other kinds have none. Texts last for the visit. */
void acl_unfold(const struct document *d, void (*visit)(void *arg, const struct acl *acl),
                void *arg);
/* Does the filter take it? */
bool acl_matches(const struct acl *filter, const struct acl *acl);
/* Why there can be no such ACL; NULL: there can. */
const char *acl_wrong(const struct acl *acl);
/* The Grant that says the same, as JSON; its name hangs on nothing but the ACL. */
enum { ACL_GRANT_NAME_BYTES = 40 };
void acl_write_grant(const struct acl *acl, struct bytes *out, char name[ACL_GRANT_NAME_BYTES]);

#endif
