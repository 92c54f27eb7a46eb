/* Presents Grants as Kafka ACLs. One document expands to several ACLs, and each ACL that Kafka's
 * tools create becomes its own Grant. The codes are Kafka's (org.apache.kafka.common.acl). */
#ifndef ACCESS_ACL_H
#define ACCESS_ACL_H

#include "base/bytes.h"
#include "policy/access/access.h"
#include "policy/contract.h"

enum {
    ACL_ANY = 1, /* in a filter: wildcard for any code field */
    ACL_PATTERN_MATCH = 2,
    ACL_PATTERN_LITERAL = 3,
    ACL_PATTERN_PREFIXED = 4,
    ACL_OPERATION_ALL = 2,
    ACL_DENY = 2,
    ACL_ALLOW = 3,
};
#define ACL_CLUSTER_NAME "kafka-cluster"
#define ACL_GRANT_PREFIX "acl." /* name prefix of Grants created from ACLs */

struct acl {
    int8_t resource, pattern, operation, permission;
    struct slice name; /* "*": all */
    /* A principal has the form "User:alice". In a filter, SLICE_NULL matches any name, principal
     * or host. */
    struct slice principal, host;
};

/* Visits each ACL of a Grant or Producer; other kinds have none. Strings are valid only during
 * the callback. */
void acl_unfold(const struct document *d, void (*visit)(void *arg, const struct acl *acl),
                void *arg);
/* Does the ACL match the filter? */
bool acl_matches(const struct acl *filter, const struct acl *acl);
/* Returns why the ACL is invalid, or NULL if it is valid. */
const char *acl_wrong(const struct acl *acl);
/* acl_write_grant writes the equivalent Grant as JSON. Its name depends only on the ACL. */
enum { ACL_GRANT_NAME_BYTES = 40 };
void acl_write_grant(const struct acl *acl, struct bytes *out, char name[ACL_GRANT_NAME_BYTES]);

#endif
