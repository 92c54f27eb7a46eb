#include "catalogue/access/node_keys.h"

#include "base/codec.h"
#include "catalogue/internal.h"

#include <sodium.h>

_Static_assert(_Alignof(struct node_keys) == 1, "it is read in place, and has no padding");

static bool is_member(const struct view_node *n)
{
    return !view_node_is_gone(n) && !slice_eq_str(n->state, "joining");
}

const char *node_keys_row_name(int32_t node, struct arena *a)
{
    return arena_printf(a, "%s%d", meta_name(META_KEY_NODE_KEYS), node);
}

struct slice node_keys_read(struct catalogue *c, const struct view_node *n, struct arena *a)
{
    struct row r;
    if (!is_member(n) || !meta_get(c, node_keys_row_name(n->id, a), &r))
        return SLICE_NULL;
    struct slice keys = r.cell[META_CONTENT].b;
    if (keys.n != sizeof(struct node_keys) ||
        !slice_starts(keys, slice_of(n->link_key, sizeof n->link_key)))
        return SLICE_NULL;
    return arena_copy(a, keys);
}

const struct node_keys *node_keys_of(const struct view_node *n)
{
    return n && n->keys.n == sizeof(struct node_keys) ? (const struct node_keys *)n->keys.p : NULL;
}

const struct node_token *node_keys_token_for(const struct node_keys *keys,
                                             const uint8_t admin_sha256[SECRETS_BYTES])
{
    for (size_t i = 0; keys && i < NODE_TOKENS_MAX; i++)
        if (memcmp(keys->token[i].admin_sha256, admin_sha256, SECRETS_BYTES) == 0)
            return &keys->token[i];
    return NULL;
}

static uint64_t holder_of(const struct node_keys *keys)
{
    return be64_get(keys->link_key) | 1;
}

const struct node_token *view_node_token(const struct view *v, const uint8_t sha256[SECRETS_BYTES],
                                         uint64_t *holder)
{
    for (size_t i = 0; i < v->nodes_n; i++) {
        const struct node_keys *keys = node_keys_of(&v->node[i]);
        for (size_t k = 0; keys && k < NODE_TOKENS_MAX; k++) {
            if (crypto_verify_32(keys->token[k].sha256, sha256) != 0)
                continue;
            *holder = holder_of(keys);
            return &keys->token[k];
        }
    }
    return NULL;
}

bool view_has_token_holder(const struct view *v, uint64_t holder)
{
    for (size_t i = 0; i < v->nodes_n; i++) {
        const struct node_keys *keys = node_keys_of(&v->node[i]);
        if (keys && holder_of(keys) == holder)
            return true;
    }
    return false;
}

/* A member lacks keys only if it registered before the cluster's level rose, and is about to
 * send them. */
bool view_accepts_node(const struct view *v, int32_t node, const uint8_t tls_sha256[SECRETS_BYTES])
{
    if (!v->secrets.has_node_keys)
        return true;
    const struct view_node *n = view_node_by_id(v, node);
    if (!n || !is_member(n))
        return false;
    const struct node_keys *keys = node_keys_of(n);
    return !keys || memcmp(keys->tls_sha256, tls_sha256, SECRETS_BYTES) == 0;
}
