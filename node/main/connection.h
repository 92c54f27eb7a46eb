/* This node's part of GET /v1/connection: its listeners, their authority and the token issuer. */
#ifndef MAIN_CONNECTION_H
#define MAIN_CONNECTION_H

#include "base/arena.h"
#include "base/bytes.h"

struct config;
struct connect_description;
struct node;

/* admin_hooks.connection. It reads files, and must always be called on the same thread. */
void connection_describe(void *node, struct bytes *out);
/* Sets only the Kafka listeners. Callable from any thread. */
void connection_describe_kafka(const struct node *n, struct arena *a,
                               struct connect_description *d);
/* The file ca.crt beside the listeners' certificate, which may have its authority. */
const char *connection_authority_path(const struct config *c, struct arena *a);

#endif
