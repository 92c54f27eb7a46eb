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
    if (!meta_get(c, node_keys_row_name(n->id, a), &r))
        return SLICE_NULL;
    return arena_copy(a, r.cell[META_CONTENT].b);
}

static const struct node_keys *recorded_keys(const struct view_node *n)
{
    return n && n->keys.n == sizeof(struct node_keys) ? (const struct node_keys *)n->keys.p : NULL;
}

const struct node_keys *node_keys_of(const struct view_node *n)
{
    const struct node_keys *keys = recorded_keys(n);
    if (!keys || !is_member(n) || memcmp(keys->link_key, n->link_key, sizeof n->link_key) != 0)
        return NULL;
    return keys;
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

static const struct node_token *find_token(const struct node_keys *keys,
                                           const uint8_t sha256[SECRETS_BYTES])
{
    for (size_t i = 0; keys && i < NODE_TOKENS_MAX; i++)
        if (crypto_verify_32(keys->token[i].sha256, sha256) == 0)
            return &keys->token[i];
    return NULL;
}

const struct node_token *view_node_token(const struct view *v, const uint8_t sha256[SECRETS_BYTES],
                                         uint64_t *holder)
{
    for (size_t i = 0; i < v->nodes_n; i++) {
        const struct node_keys *keys = node_keys_of(&v->node[i]);
        const struct node_token *token = find_token(keys, sha256);
        if (token) {
            *holder = holder_of(keys);
            return token;
        }
    }
    return NULL;
}

const struct view_node *view_former_token_holder(const struct view *v,
                                                 const uint8_t sha256[SECRETS_BYTES])
{
    for (size_t i = 0; i < v->nodes_n; i++)
        if (!node_keys_of(&v->node[i]) && find_token(recorded_keys(&v->node[i]), sha256))
            return &v->node[i];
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
