/* The first frame with which a node's gateway opens a connection to another node's replica
 * listener. It names the HTTP caller, and all later frames are that caller's Kafka requests. It has
 * no response, and needs VIEW_LEVEL_THIRD.
 *
 *   2 bytes    FORWARD_API_KEY
 *   2 bytes    version, 0
 *   49 bytes   struct caller_credential, so that the receiver notices a revocation itself
 *   the rest   the caller, as caller_write gives it */
#ifndef NET_FORWARD_H
#define NET_FORWARD_H

#include "base/bytes.h"
#include "policy/caller.h"

enum { FORWARD_API_KEY = 20000 };

void forward_write(const struct caller *caller, struct bytes *out); /* with the frame's length */
bool forward_read(struct slice frame, struct caller *out);          /* without it */

#endif
