/* This node's part of GET /v1/connection: its listeners, their authority and the token issuer. */
#ifndef MAIN_CONNECTION_H
#define MAIN_CONNECTION_H

#include "base/bytes.h"

/* admin_hooks.connection. It reads files, and must always be called on the same thread. */
void connection_describe(void *node, struct bytes *out);

#endif
