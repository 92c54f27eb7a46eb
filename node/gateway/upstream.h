/* One connection from the gateway to a broker, on behalf of one caller. The node's own broker is
 * reached through a socket pair, any other through its replica listener (net/forward.h). */
#ifndef GATEWAY_UPSTREAM_H
#define GATEWAY_UPSTREAM_H

#include "events/loop/io.h"

/* `flags` are those of net/forward.h, and must be 0 for the node's own broker. */
struct upstream *upstream_open(struct gateway *g, int32_t node, const struct caller *caller,
                               unsigned flags, const struct upstream_handler *handler, void *arg);
struct upstream *upstream_open_foreign(struct gateway *g, const struct foreign_broker *to,
                                       const struct upstream_handler *handler, void *arg);
void upstream_send(struct upstream *u, struct slice bytes);
/* Nothing is received from an open connection while it is paused. */
void upstream_pause(struct upstream *u);
void upstream_resume(struct upstream *u);
void upstream_close(struct upstream *u);

#endif
