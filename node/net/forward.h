/* The first frame with which a node's gateway opens a connection to another node's replica
 * listener. It names the HTTP caller, and all later frames are that caller's Kafka requests. It has
 * no response.
 *
 *   2 bytes    FORWARD_API_KEY
 *   2 bytes    flags
 *   49 bytes   struct caller_credential, so that the receiver notices a revocation itself
 *   the rest   the caller, as caller_write gives it */
#ifndef NET_FORWARD_H
#define NET_FORWARD_H

#include "base/bytes.h"
#include "policy/access/caller.h"

enum { FORWARD_API_KEY = 20000 };

/* For the relayed connection of a command. See struct broker_visitor. */
enum forward_flag {
    FORWARD_BY_API = 1,
    FORWARD_BACKS_UP = 2,
    FORWARD_BEYOND_LIMIT = 4,
    FORWARD_FLAGS = 7,
};

/* The frame is written with its length, and read without it. */
void forward_write(const struct caller *caller, unsigned flags, struct bytes *out);
bool forward_read(struct slice frame, struct caller *out, unsigned *flags);

#endif
