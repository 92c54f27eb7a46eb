/* Verifies group signatures without repeating work. The result always equals that of sign_verify:
 * the cache holds only mathematical facts about a public key, and never whether the key is still
 * allowed to sign. */
#ifndef SIGN_CACHE_H
#define SIGN_CACHE_H

#include "sign/sign.h"

enum {
    SIGN_ROOTS_MAX = 8192, /* 32 bytes each */
    SIGN_RECENT_MAX = 64,  /* about 1.5 KiB each */
};

/* The roots whose signatures were verified. Any number of threads may share one. */
struct sign_roots;
struct sign_roots *sign_roots_new(void);
void sign_roots_free(struct sign_roots *roots);

/* One thread's most recent path in each of several groups. */
struct sign_cache;
/* `roots` is borrowed. If it is NULL, the cache has its own. */
struct sign_cache *sign_cache_new(struct sign_roots *roots);
void sign_cache_free(struct sign_cache *c);

/* The envelope must be of version 2. */
enum sign_status sign_cache_verify(struct sign_cache *c, const struct sign_envelope *e,
                                   struct slice value, const uint8_t public_key[32]);

struct sign_cache_stats {
    uint64_t verifications; /* of Ed25519 signatures */
    uint64_t levels;        /* tree levels that were computed, each at most one hash */
};
struct sign_cache_stats sign_cache_stats(const struct sign_cache *c);

#endif
