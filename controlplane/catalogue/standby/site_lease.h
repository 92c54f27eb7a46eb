/* The lease with which a primary confirms the catalogue of its standby. Each node of the standby
 * asks for its own. See docs/internals/erasure.md. */
#ifndef CATALOGUE_SITE_LEASE_H
#define CATALOGUE_SITE_LEASE_H

#include "catalogue/standby/site_page.h"

enum {
    SITE_LEASE_MS = 4000,      /* for the primary, from the moment at which it grants the lease */
    SITE_LEASE_USED_MS = 3800, /* for the standby, from its request; the rest allows for drift */
    SITE_LEASE_RENEW_MS = 1000,
};

struct site_lease_request {
    uint64_t cluster; /* a hash of the standby's cluster ID */
    int32_t node;
    uint64_t copied_version, copied_lineage; /* of the view that this node enforces */
};

/* The response is a page without rows. If site_page_read accepts it, the lease is valid for views
 * whose copied_version is at least page.next.version. Returns false if it grants no lease. */
struct catalogue;
bool catalogue_export_lease(struct catalogue *c, const struct site_lease_request *asked,
                            struct bytes *out);

#endif
