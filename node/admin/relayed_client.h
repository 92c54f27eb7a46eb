/* A connection that has switched to the Kafka protocol and is meant for another node's broker. */
#ifndef ADMIN_RELAYED_CLIENT_H
#define ADMIN_RELAYED_CLIENT_H

#include "policy/access/caller.h"

struct relayed_client {
    int fd; /* owned by whoever receives this struct */
    int32_t node;
    struct caller caller;
    bool backs_up, beyond_limit; /* as in broker_visitor */
};

#endif
