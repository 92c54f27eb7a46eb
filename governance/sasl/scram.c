#include "sasl/scram.h"

#include "base/check.h"
#include "sasl/salted.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

static const EVP_MD *digest_of(enum scram_hash hash)
{
    return hash == SCRAM_SHA_512 ? EVP_sha512() : EVP_sha256();
}

size_t scram_key_bytes(enum scram_hash hash)
{
    switch (hash) {
    case SCRAM_SHA_256:
        return 32;
    case SCRAM_SHA_512:
        return 64;
    }
    return 0;
}

void scram_hmac(enum scram_hash hash, struct slice key, struct slice text,
                uint8_t out[SCRAM_KEY_MAX])
{
    static const uint8_t none[1] = {0};
    unsigned n = 0;
    const void *done = HMAC(digest_of(hash), key.n ? key.p : none, (int)key.n,
                            text.n ? text.p : none, text.n, out, &n);
    ASSERT(done && n == scram_key_bytes(hash));
}

static void hash_of(enum scram_hash hash, const uint8_t *in, uint8_t out[SCRAM_KEY_MAX])
{
    unsigned n = 0;
    int done = EVP_Digest(in, scram_key_bytes(hash), out, &n, digest_of(hash), NULL);
    ASSERT(done == 1 && n == scram_key_bytes(hash));
}

bool scram_keys_of_salted(struct scram_keys *keys, struct slice salted)
{
    uint8_t client_key[SCRAM_KEY_MAX];
    if (!scram_key_bytes(keys->hash) || salted.n != scram_key_bytes(keys->hash))
        return false;
    scram_hmac(keys->hash, salted, SLICE_LIT("Client Key"), client_key);
    hash_of(keys->hash, client_key, keys->stored_key);
    scram_hmac(keys->hash, salted, SLICE_LIT("Server Key"), keys->server_key);
    OPENSSL_cleanse(client_key, sizeof client_key);
    return true;
}

void scram_keys_of_password(struct scram_keys *keys, struct slice password)
{
    uint8_t salted[SCRAM_KEY_MAX];
    salted_password(keys, password, salted);
    (void)scram_keys_of_salted(keys, slice_of(salted, scram_key_bytes(keys->hash)));
    OPENSSL_cleanse(salted, sizeof salted);
}

bool scram_password_is(const struct scram_keys *keys, struct slice password)
{
    struct scram_keys tried = *keys;
    scram_keys_of_password(&tried, password);
    bool same = CRYPTO_memcmp(tried.stored_key, keys->stored_key, scram_key_bytes(keys->hash)) == 0;
    OPENSSL_cleanse(&tried, sizeof tried);
    return same;
}

void scram_keys_of_nobody(struct scram_keys *keys, enum scram_hash hash, struct slice secret,
                          struct slice user)
{
    uint8_t made[SCRAM_KEY_MAX];
    memset(keys, 0, sizeof *keys);
    keys->hash = hash;
    keys->iterations = SCRAM_ITERATIONS_MIN;
    keys->salt_n = SCRAM_NEW_SALT_BYTES;
    scram_hmac(hash, secret, user, made);
    memcpy(keys->salt, made, SCRAM_NEW_SALT_BYTES);
    /* Derive keys that match no known password. */
    scram_hmac(hash, secret, slice_of(made, SCRAM_NEW_SALT_BYTES), keys->stored_key);
    scram_hmac(hash, secret, slice_of(keys->stored_key, scram_key_bytes(hash)), keys->server_key);
}

/* ClientKey = proof XOR HMAC(StoredKey, AuthMessage), and its hash must be the stored key. */
bool scram_proof_is(const struct scram_keys *keys, struct slice auth_message, struct slice proof)
{
    uint8_t key[SCRAM_KEY_MAX], stored[SCRAM_KEY_MAX];
    size_t n = scram_key_bytes(keys->hash);
    if (proof.n != n)
        return false;
    scram_hmac(keys->hash, slice_of(keys->stored_key, n), auth_message, key);
    for (size_t i = 0; i < n; i++)
        key[i] ^= proof.p[i];
    hash_of(keys->hash, key, stored);
    OPENSSL_cleanse(key, sizeof key);
    return CRYPTO_memcmp(stored, keys->stored_key, n) == 0;
}
