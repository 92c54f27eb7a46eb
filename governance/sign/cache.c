#define OPENSSL_SUPPRESS_DEPRECATED /* see sign.c */
#include "sign/cache.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "sign/tree.h"

#include <openssl/sha.h>
#include <stdatomic.h>

enum { WAYS = 4, WORDS = 4, SETS = SIGN_ROOTS_MAX / WAYS };

/* A slot holds the SHA-256 of a public key, a signature and the signed message. No lock is needed:
 * a reader that races with a writer sees a mixture of two digests, which matches neither, and
 * finding a message with that digest is as hard as any other preimage. */
struct sign_roots {
    _Atomic uint64_t slot[SETS][WAYS][WORDS];
    _Atomic uint32_t turn[SETS]; /* the oldest slot of a set is replaced */
};

struct recent {
    uint8_t public_key[32], sig[64];
    uint8_t protected_b64[SIGN_PROTECTED_MAX_BYTES / 3 * 4 + 4];
    size_t protected_n; /* 0: unused */
    struct sign_path path;
    struct sign_branch branch;
};

struct sign_cache {
    struct sign_roots *roots, *own_roots;
    struct sign_cache_stats stats;
    struct recent recent[SIGN_RECENT_MAX];
};

struct sign_roots *sign_roots_new(void)
{
    return MEM_NEW(struct sign_roots);
}

void sign_roots_free(struct sign_roots *roots)
{
    mem_free(roots);
}

struct sign_cache *sign_cache_new(struct sign_roots *roots)
{
    struct sign_cache *c = MEM_NEW(struct sign_cache);
    c->own_roots = roots == NULL ? sign_roots_new() : NULL;
    c->roots = roots == NULL ? c->own_roots : roots;
    return c;
}

void sign_cache_free(struct sign_cache *c)
{
    if (c == NULL)
        return;
    sign_roots_free(c->own_roots);
    mem_free(c);
}

struct sign_cache_stats sign_cache_stats(const struct sign_cache *c)
{
    return c->stats;
}

static bool roots_have(struct sign_roots *roots, const uint64_t digest[WORDS])
{
    for (size_t way = 0; way < WAYS; way++) {
        _Atomic uint64_t *slot = roots->slot[digest[0] % SETS][way];
        size_t i = 0;
        while (i < WORDS && atomic_load_explicit(&slot[i], memory_order_relaxed) == digest[i])
            i++;
        if (i == WORDS)
            return true;
    }
    return false;
}

static void roots_add(struct sign_roots *roots, const uint64_t digest[WORDS])
{
    size_t set = digest[0] % SETS;
    size_t way = atomic_fetch_add_explicit(&roots->turn[set], 1, memory_order_relaxed) % WAYS;
    for (size_t i = 0; i < WORDS; i++)
        atomic_store_explicit(&roots->slot[set][way][i], digest[i], memory_order_relaxed);
}

static bool root_is_signed(struct sign_cache *c, const struct sign_envelope *e,
                           const uint8_t root[32], const uint8_t public_key[32])
{
    uint64_t digest[WORDS];
    SHA256_CTX h;
    SHA256_Init(&h);
    SHA256_Update(&h, public_key, 32);
    SHA256_Update(&h, e->sig, sizeof e->sig);
    SHA256_Update(&h, root, 32);
    SHA256_Update(&h, e->protected_b64.p, e->protected_b64.n);
    SHA256_Final((uint8_t *)digest, &h);
    if (roots_have(c->roots, digest))
        return true;
    c->stats.verifications++;
    if (sign_verify_root(e, root, public_key) != SIGN_OK)
        return false;
    roots_add(c->roots, digest);
    return true;
}

static bool is_same_group(const struct recent *r, const struct sign_envelope *e,
                          const uint8_t public_key[32])
{
    return memcmp(r->sig, e->sig, sizeof r->sig) == 0 &&
           slice_eq(slice_of(r->protected_b64, r->protected_n), e->protected_b64) &&
           memcmp(r->public_key, public_key, sizeof r->public_key) == 0;
}

/* At `level`, the new branch and the verified one are siblings. They have the same root if each has
 * the other's node as its sibling and the paths are equal above. The whole path is compared,
 * because a consumer must be able to verify the record without this cache. */
static bool joins(const struct recent *r, const struct sign_path *path, const struct sign_branch *b,
                  unsigned level, unsigned height)
{
    return memcmp(b->node[level], r->path.sibling[level], 32) == 0 &&
           memcmp(path->sibling[level], r->branch.node[level], 32) == 0 &&
           memcmp(path->sibling + level + 1, r->path.sibling + level + 1,
                  (size_t)(height - level - 1) * 32) == 0;
}

enum sign_status sign_cache_verify(struct sign_cache *c, const struct sign_envelope *e,
                                   struct slice value, const uint8_t public_key[32])
{
    struct recent *r = &c->recent[be32_get(e->sig) % SIGN_RECENT_MAX];
    const struct sign_path *path = &e->path;
    struct sign_branch b;
    ASSERT(path->leaves > 0 && e->protected_b64.n <= sizeof r->protected_b64);
    unsigned level = 0, height = sign_tree_height(path->leaves);
    sign_tree_leaf(e->jti, e->ctx, value, b.node[0]);
    if (is_same_group(r, e, public_key) && path->index != r->path.index) {
        while ((path->index ^ r->path.index) >> (level + 1) != 0)
            level++;
        sign_tree_climb(path, 0, level, &b);
        c->stats.levels += level;
        if (joins(r, path, &b, level, height)) {
            r->path.index = path->index;
            memcpy(r->path.sibling, path->sibling, (size_t)(level + 1) * 32);
            memcpy(r->branch.node, b.node, (size_t)(level + 1) * 32);
            return SIGN_OK;
        }
    }
    sign_tree_climb(path, level, height, &b);
    c->stats.levels += height - level;
    if (!root_is_signed(c, e, b.node[height], public_key))
        return SIGN_INVALID;
    memcpy(r->public_key, public_key, sizeof r->public_key);
    memcpy(r->sig, e->sig, sizeof r->sig);
    memcpy(r->protected_b64, e->protected_b64.p, e->protected_b64.n);
    r->protected_n = e->protected_b64.n;
    r->path = *path;
    memcpy(r->branch.node, b.node, (size_t)(height + 1) * 32);
    return SIGN_OK;
}
