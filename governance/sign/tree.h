/* The Merkle tree of a signed group (RFC 9162, section 2.1), addressed by level. Level 0 holds the
 * leaves, and a node without a sibling moves up unchanged. Internal to the module. */
#ifndef SIGN_TREE_H
#define SIGN_TREE_H

#include "sign/sign.h"

/* The number of levels below the root. */
static inline unsigned sign_tree_height(uint32_t leaves)
{
    unsigned height = 0;
    while ((leaves - 1) >> height != 0)
        height++;
    return height;
}

static inline bool sign_tree_has_sibling(uint32_t leaves, uint32_t index, unsigned level)
{
    return ((index >> level) ^ 1) <= (leaves - 1) >> level;
}

void sign_tree_leaf(const uint8_t jti[SIGN_JTI_BYTES], const uint8_t ctx[32], struct slice value,
                    uint8_t out[32]);
void sign_tree_node(const uint8_t left[32], const uint8_t right[32], uint8_t out[32]);

/* The hashes from a leaf up to the root. */
struct sign_branch {
    uint8_t node[SIGN_HEIGHT_MAX + 1][32];
};

/* Computes the nodes above level `from`, up to and including level `to`. */
void sign_tree_climb(const struct sign_path *path, unsigned from, unsigned to,
                     struct sign_branch *b);

/* Verifies the envelope's signature over this root. */
enum sign_status sign_verify_root(const struct sign_envelope *e, const uint8_t root[32],
                                  const uint8_t public_key[32]);

#endif
