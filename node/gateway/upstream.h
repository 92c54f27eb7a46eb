/* One connection from the gateway to a broker, on behalf of one caller. The node's own broker is
 * reached through a socket pair, any other through its replica listener (net/forward.h). */
#ifndef GATEWAY_UPSTREAM_H
#define GATEWAY_UPSTREAM_H

#include "base/buf.h"
#include "gateway/loop.h"

struct upstream;

/* Never called from within the functions below. Each may close the connection. */
struct upstream_handler {
    void (*opened)(void *arg);
    void (*frame)(void *arg, struct buf *frame); /* without its length; borrowed */
    void (*failed)(void *arg, const char *why);  /* must close the connection */
};

struct upstream *upstream_open(struct gateway *g, int32_t node, const struct caller *caller,
                               const struct upstream_handler *handler, void *arg);
/* Copies the bytes, and sends them at the end of this iteration of the loop. */
void upstream_send(struct upstream *u, struct slice bytes);
void upstream_close(struct upstream *u);

#endif
