/* The token that the node's setting link-token gives to one link. All connections of the node to
 * that source share it. */
#ifndef MIRROR_NODE_TOKEN_H
#define MIRROR_NODE_TOKEN_H

#include "events/loop/loop.h"
#include "policy/contract.h"

struct node_token;

/* Returns NULL unless the node has a token for this link and allows it to go to this source. If it
 * has one for another source, *mismatch is a static sentence that says what differs. The token
 * lives as long as the gateway. */
struct node_token *node_token_find(struct gateway *g, struct slice link,
                                   const struct link_source *source, const char **mismatch);

enum node_token_state { NODE_TOKEN_READY, NODE_TOKEN_PENDING, NODE_TOKEN_FAILED };

/* Valid until the loop's next callback. */
struct node_token_value {
    enum node_token_state state;
    struct slice token;
    struct slice ca; /* the authorities for the brokers, in PEM; empty: those of the system */
    uint64_t version;
    const char *why; /* unless it is ready */
};

/* Starts to read the token again if that is due. Ask again later while it is pending. */
struct node_token_value node_token_get(struct node_token *t);
/* A broker has accepted this version for a session, of which this is the half (KIP-368). */
void node_token_renew_by(struct node_token *t, uint64_t version, int64_t renew_ms);
void node_token_note_rejected(struct node_token *t, uint64_t version);

#endif
