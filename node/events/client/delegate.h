/* A request that one loop sends through the pool of the first. A caller therefore needs the same
 * connections to brokers, however many loops serve it. */
#ifndef EVENTS_CLIENT_DELEGATE_H
#define EVENTS_CLIENT_DELEGATE_H

#include "events/client/pool.h"

struct delegated;

struct delegate_handler {
    struct pool_handler pool;
    void (*busy)(void *owner); /* no connection was available */
};

/* As pool_send, where `pool` is that of the first loop. The handler runs on `g`. */
struct delegated *delegate_send(struct gateway *g, struct pool *pool, const struct caller *caller,
                                int32_t node, enum pool_lane lane, struct slice frame,
                                const struct delegate_handler *handler, void *owner);
void delegate_abandon(struct delegated *d); /* the request may have reached the broker */

#endif
