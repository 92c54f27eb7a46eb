/* The address guard of webhooks: where a node may connect on behalf of a team. */
#ifndef POLICY_DESTINATION_H
#define POLICY_DESTINATION_H

#include "policy/access/host.h"
#include "policy/contract.h"

struct destination_url {
    struct slice host; /* borrowed; an IPv6 address has no brackets */
    uint16_t port;
};

/* Accepts only URLs that every parser reads alike. Returns NULL, or a static reason. */
const char *destination_parse(struct slice url, struct destination_url *out);

/* The cluster's own listeners. Any of the ports at any of the addresses counts as one. */
struct destination_cluster {
    const struct host *address;
    size_t addresses_n;
    const uint16_t *port;
    size_t ports_n;
};

enum destination_verdict {
    DESTINATION_ALLOWED,
    DESTINATION_UNLISTED, /* no Policy names it */
    DESTINATION_PRIVATE,  /* its name is listed, but leads to a private network that is not */
    DESTINATION_RESERVED, /* link-local, a metadata service, multicast or unspecified */
    DESTINATION_CLUSTER,
};

/* Decides on one address that the URL's host has resolved to. `cluster` may be NULL. */
enum destination_verdict destination_check(const struct destination_rules *rules,
                                           const struct destination_cluster *cluster,
                                           const struct destination_url *url,
                                           const struct host *address);
/* Decides without resolving the host: DESTINATION_ALLOWED if some address might be allowed. */
enum destination_verdict destination_check_url(const struct destination_rules *rules,
                                               struct slice url);
/* A clause that follows the name of the destination. */
const char *destination_explain(enum destination_verdict verdict);

/* Is this a valid entry of a Policy's webhooks.hosts? */
bool destination_host_is_valid(struct slice entry);

#endif
