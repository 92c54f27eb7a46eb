/* The first step of a start: which node of which cluster this process is. */
#ifndef MAIN_START_IDENTITY_H
#define MAIN_START_IDENTITY_H

#include "main/node.h"

/* Opens the data directory, and fills in the node's bundle and peers. While it waits for a cluster,
 * a pending SIGTERM or SIGINT ends it. */
int start_identity(struct node *n, struct err *err);

#endif
