/* Denials of writes at a link's source. */
#ifndef MIRROR_MIGRATE_DENIALS_H
#define MIRROR_MIGRATE_DENIALS_H

#include "mirror/job.h"
#include "wire/message.h"

/* ---- denials.c: The job that creates and deletes the ACLs of denial_acls.c, until each topic's
 * `denial` is what its state and its options call for. */
struct job *denials_new(struct link_run *run);
/* For a topic whose promotion denies writes: returns true, with the reason, while it may not take
 * its next step. Before it is sealed, the source must be known to accept the ACLs, and before it is
 * promoted, they must be in force. */
bool denials_hold_up(const struct job *denials, const struct view_topic *t,
                     struct mirror_problem *why);

/* ---- denial_acls.c: The ACLs by which a link denies writes to a topic at its source. Both are on
 * the topic's exact name, and deny Write from any host:
 *
 * * the denial to User:* the marker to DENIAL_MARKER, which is nobody's name
 *
 * * The marker shows that the denial is a link's and not an administrator's. It is created first
 * and deleted last. Neither ACL may be copied to this cluster, where the producers must write. */
#define DENIAL_EVERYONE "User:*"
#define DENIAL_MARKER   "User:writ-link.promoted"

/* Does the resource, which may be NULL, have such an ACL for this principal? */
bool denial_is_listed(const struct wire_describe_acls_response_resource *on, const char *principal);
/* Is the resource's ACL with this index one that a link has created? */
bool denial_owns_acl(const struct wire_describe_acls_response_resource *on, int32_t index);

struct wire_create_acls_request_creation denial_creation(struct slice topic, const char *principal);
struct wire_delete_acls_request_filter denial_filter(struct slice topic, const char *principal);

#endif
