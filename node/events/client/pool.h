/* The gateway's bounded pool of broker connections. A connection serves one caller, one node and
 * one lane, and matches responses to requests by their order. */
#ifndef EVENTS_CLIENT_POOL_H
#define EVENTS_CLIENT_POOL_H

#include "base/buf.h"
#include "events/loop/loop.h"

struct pool;
struct attempt; /* a request that awaits its response */

/* A broker responds in order, so requests that take different times use different connections. */
enum pool_lane {
    LANE_PRODUCE,
    LANE_OTHER,
    LANE_EXCLUSIVE, /* one request at a time */
    LANE_WEBHOOK,   /* likewise, for idle webhooks, which have a limit of their own */
};

struct pool_handler {
    void (*response)(void *owner, struct buf *frame);
    void (*failed)(void *owner, const char *why, bool was_sent);
};

struct pool *pool_new(struct gateway *g);
void pool_free(struct pool *p); /* after all attempts have ended */

/* Sends a complete frame. One function of the handler follows later, unless the attempt is
 * abandoned. Returns NULL if no connection is available at the moment. */
struct attempt *pool_send(struct pool *p, const struct caller *caller, int32_t node,
                          enum pool_lane lane, struct slice frame,
                          const struct pool_handler *handler, void *owner);
/* Returns whether the request may have reached the broker. */
bool pool_abandon(struct attempt *a);
/* Gives up the connections to nodes that the cluster has fenced. */
void pool_view_changed(struct pool *p);

#endif
