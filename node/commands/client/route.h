/* Finds a way to a node: its own address, or one of the servers that the command was given. */
#ifndef KAFKACLIENT_ROUTE_H
#define KAFKACLIENT_ROUTE_H

#include "commands/client/kafka.h"

/* Opens n->stream, and sets n->no_route. */
int route_connect(struct kafka *k, struct kafka_node *n, struct err *err);
/* Sends a frame, and receives one without its length. On failure, errno is the cause or 0. */
bool route_exchange(struct stream *s, struct slice request, int64_t timeout_ms,
                    struct bytes *response);

#endif
