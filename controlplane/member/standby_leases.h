/* The leases that the controller of a primary has granted to the nodes of standbys. Internal to the
 * module; see docs/internals/erasure.md. */
#ifndef MEMBER_STANDBY_LEASES_H
#define MEMBER_STANDBY_LEASES_H

#include "member/member.h"

enum { STANDBY_HOLDERS_MAX = 2 * MEMBER_NODES_MAX };

struct standby_holder {
    uint64_t cluster; /* as in struct site_lease_request */
    int32_t node;
    uint64_t copied_version;
    int64_t heard_ms; /* its lease ends SITE_LEASE_MS later */
};

struct standby_leases {
    int64_t began_ms; /* when this node became the controller */
    size_t holders_n;
    struct standby_holder holder[STANDBY_HOLDERS_MAX];
};

struct ask;
void standby_leases_begin(struct member *m);
void standby_leases_respond(struct member *m, struct ask *a); /* to REQUEST_SITE_LEASE */
/* Before a request is decided, and once its change has been applied. */
void standby_leases_before_change(const struct member *m, struct ask *a);
void standby_leases_after_change(const struct member *m, struct ask *a);
/* Is there no standby node left that could serve records without this change? */
bool standby_leases_enforce(const struct member *m, const struct ask *a);

#endif
