#define OPENSSL_SUPPRESS_DEPRECATED /* for hash states that can be copied as structs */
#include "sasl/salted.h"

#include "base/check.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>

/* The state of a hash in progress. */
struct state {
    enum scram_hash hash;
    union {
        SHA256_CTX small;
        SHA512_CTX large;
    };
};

static void begin(struct state *s)
{
    if (s->hash == SCRAM_SHA_512)
        SHA512_Init(&s->large);
    else
        SHA256_Init(&s->small);
}

static void add(struct state *s, const void *p, size_t n)
{
    if (s->hash == SCRAM_SHA_512)
        SHA512_Update(&s->large, p, n);
    else
        SHA256_Update(&s->small, p, n);
}

static void end(struct state *s, uint8_t out[SCRAM_KEY_MAX])
{
    if (s->hash == SCRAM_SHA_512)
        SHA512_Final(out, &s->large);
    else
        SHA256_Final(out, &s->small);
}

/* The inner and outer hash of HMAC, each after absorbing its padded key. */
struct hmac {
    struct state inner, outer;
};

static void begin_hmac(struct hmac *h, enum scram_hash hash, struct slice key)
{
    uint8_t block[SHA512_CBLOCK] = {0};
    size_t n = hash == SCRAM_SHA_512 ? SHA512_CBLOCK : SHA256_CBLOCK;
    h->inner.hash = h->outer.hash = hash;
    if (key.n > n) {
        begin(&h->inner);
        add(&h->inner, key.p, key.n);
        end(&h->inner, block);
    } else if (key.n) {
        memcpy(block, key.p, key.n);
    }
    for (size_t i = 0; i < n; i++)
        block[i] ^= 0x36;
    begin(&h->inner);
    add(&h->inner, block, n);
    for (size_t i = 0; i < n; i++)
        block[i] ^= 0x36 ^ 0x5c;
    begin(&h->outer);
    add(&h->outer, block, n);
    OPENSSL_cleanse(block, sizeof block);
}

/* `of` is a copy of the inner hash that has absorbed the message. */
static void end_hmac(const struct hmac *h, struct state *of, uint8_t out[SCRAM_KEY_MAX])
{
    struct state outer = h->outer;
    end(of, out);
    add(&outer, out, scram_key_bytes(outer.hash));
    end(&outer, out);
}

void salted_password(const struct scram_keys *keys, struct slice password,
                     uint8_t out[SCRAM_KEY_MAX])
{
    static const uint8_t first[4] = {0, 0, 0, 1};
    struct hmac h;
    uint8_t u[SCRAM_KEY_MAX];
    size_t n = scram_key_bytes(keys->hash);
    ASSERT(n && keys->iterations > 0 && keys->salt_n <= SCRAM_SALT_MAX);
    begin_hmac(&h, keys->hash, password);
    struct state of = h.inner;
    add(&of, keys->salt, keys->salt_n);
    add(&of, first, sizeof first);
    end_hmac(&h, &of, u);
    memcpy(out, u, n);
    for (int32_t i = 1; i < keys->iterations; i++) {
        of = h.inner;
        add(&of, u, n);
        end_hmac(&h, &of, u);
        for (size_t k = 0; k < n; k++)
            out[k] ^= u[k];
    }
    OPENSSL_cleanse(&h, sizeof h);
    OPENSSL_cleanse(&of, sizeof of);
    OPENSSL_cleanse(u, sizeof u);
}
