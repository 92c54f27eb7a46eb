/* The keys by which the cluster recognizes a node's data directory, apart from its link key.
 *
 * - The token in the directory's file `token` stands for one admin token. It permits the same, and
 *   ends with that admin token or with the node.
 * - The TLS key is the only one that the node may show on a replica connection. A certificate
 *   alone proves nothing, because every data directory has the key of the authority.
 *
 * The catalogue has only digests. They are recorded together with the node's link key, and count
 * only while the node is a member with that link key, so they end when it is removed or replaced.
 */
#ifndef CATALOGUE_NODE_KEYS_H
#define CATALOGUE_NODE_KEYS_H

#include "base/arena.h"
#include "catalogue/view.h"

enum { NODE_TOKENS_MAX = 2 }; /* for the current admin token and the previous one */

struct node_token {
    uint8_t admin_sha256[SECRETS_BYTES]; /* of the admin token that it stands for */
    uint8_t sha256[SECRETS_BYTES];
};

/* The bytes of view_node.keys, and the content of the row META_KEY_NODE_KEYS. A node sends its
 * token first, and leaves the other zero. */
struct node_keys {
    uint8_t link_key[SECRETS_BYTES];
    uint8_t tls_sha256[SECRETS_BYTES]; /* of the public key in its certificate */
    struct node_token token[NODE_TOKENS_MAX];
};

/* The name of the node's row in `meta`, allocated in the arena. */
const char *node_keys_row_name(int32_t node, struct arena *a);
/* Returns the value of view_node.keys, allocated in the arena. */
struct slice node_keys_read(struct catalogue *c, const struct view_node *n, struct arena *a);

/* These return pointers into the node or the view, or NULL, also for keys that no longer count. */
const struct node_keys *node_keys_of(const struct view_node *n);
const struct node_token *node_keys_token_for(const struct node_keys *keys,
                                             const uint8_t admin_sha256[SECRETS_BYTES]);
/* Also sets *holder to a number other than 0 that identifies the node's data directory. */
const struct node_token *view_node_token(const struct view *v, const uint8_t sha256[SECRETS_BYTES],
                                         uint64_t *holder);
bool view_has_token_holder(const struct view *v, uint64_t holder);
/* The node whose token this was, until another data directory registers with its ID, or NULL. */
const struct view_node *view_former_token_holder(const struct view *v,
                                                 const uint8_t sha256[SECRETS_BYTES]);

/* May a connection whose certificate has this name and key be taken for that node's? */
bool view_accepts_node(const struct view *v, int32_t node, const uint8_t tls_sha256[SECRETS_BYTES]);

#endif
