#define OPENSSL_SUPPRESS_DEPRECATED /* see sign.c */
#include "sign/tree.h"

#include <openssl/sha.h>
#include <sodium.h>

void sign_tree_leaf(const uint8_t jti[SIGN_JTI_BYTES], const uint8_t ctx[32], struct slice value,
                    uint8_t out[32])
{
    uint8_t head[1 + SIGN_JTI_BYTES + 32] = {0};
    SHA256_CTX h;
    memcpy(head + 1, jti, SIGN_JTI_BYTES);
    memcpy(head + 1 + SIGN_JTI_BYTES, ctx, 32);
    SHA256_Init(&h);
    SHA256_Update(&h, head, sizeof head);
    if (value.n > 0)
        SHA256_Update(&h, value.p, value.n);
    SHA256_Final(out, &h);
}

void sign_tree_node(const uint8_t left[32], const uint8_t right[32], uint8_t out[32])
{
    uint8_t text[1 + 32 + 32] = {1};
    SHA256_CTX h;
    memcpy(text + 1, left, 32);
    memcpy(text + 1 + 32, right, 32);
    SHA256_Init(&h);
    SHA256_Update(&h, text, sizeof text);
    SHA256_Final(out, &h);
}

void sign_tree_climb(const struct sign_path *path, unsigned from, unsigned to,
                     struct sign_branch *b)
{
    for (unsigned level = from; level < to; level++) {
        if (!sign_tree_has_sibling(path->leaves, path->index, level))
            memcpy(b->node[level + 1], b->node[level], 32);
        else if ((path->index >> level & 1) != 0)
            sign_tree_node(path->sibling[level], b->node[level], b->node[level + 1]);
        else
            sign_tree_node(b->node[level], path->sibling[level], b->node[level + 1]);
    }
}

enum sign_status sign_verify_root(const struct sign_envelope *e, const uint8_t root[32],
                                  const uint8_t public_key[32])
{
    uint8_t message[SIGN_HEADER_MAX_BYTES + 1 + 32];
    size_t n = e->protected_b64.n;
    memcpy(message, e->protected_b64.p, n);
    message[n] = '.';
    memcpy(message + n + 1, root, 32);
    return crypto_sign_ed25519_verify_detached(e->sig, message, n + 1 + 32, public_key) == 0
               ? SIGN_OK
               : SIGN_INVALID;
}
