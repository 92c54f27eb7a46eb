/* The admin token's digest and the node's own token in a bundle (identity.h). */
#include "base/check.h"
#include "base/codec.h"
#include "link/identity.h"
#include "link/x509.h"

#include <sodium.h>
#include <string.h>

void link_token_text(const uint8_t secret[32], char out[LINK_TOKEN_TEXT_SIZE])
{
    struct bytes text = {0};
    base64url_add(&text, slice_of(secret, 32));
    ASSERT(text.n == LINK_TOKEN_TEXT_SIZE - 1);
    memcpy(out, text.p, text.n);
    out[text.n] = '\0';
    sodium_memzero(text.p, text.n);
    bytes_free(&text);
}

void link_bundle_set_admin(struct link_bundle *b, const uint8_t secret[32])
{
    char token[LINK_TOKEN_TEXT_SIZE];
    link_token_text(secret, token);
    crypto_hash_sha256(b->admin_sha256, (const uint8_t *)token, strlen(token));
    sodium_memzero(token, sizeof token);
}

void link_bundle_set_secret(struct link_bundle *b, const uint8_t secret[32])
{
    link_bundle_set_admin(b, secret);
    memmove(b->secret, secret, sizeof b->secret);
    b->has_secret = true;
}

void link_node_token(const struct link_identity *id, const uint8_t admin_sha256[32],
                     char out[LINK_TOKEN_TEXT_SIZE])
{
    static const uint8_t purpose[crypto_generichash_blake2b_PERSONALBYTES] = "writ node token";
    uint8_t secret[32];
    crypto_generichash_blake2b_salt_personal(secret, sizeof secret, admin_sha256, 32,
                                             id->link_secret, sizeof id->link_secret, NULL,
                                             purpose);
    link_token_text(secret, out);
    sodium_memzero(secret, sizeof secret);
}

void link_bundle_token(const struct link_bundle *b, char out[LINK_TOKEN_TEXT_SIZE])
{
    if (b->has_secret)
        link_token_text(b->secret, out);
    else
        link_node_token(&b->identity, b->admin_sha256, out);
}

void link_identity_key_digest(const struct link_identity *id, uint8_t out[32])
{
    X509 *cert = x509_cert_read(id->cert_pem);
    if (!cert || X509_pubkey_digest(cert, EVP_sha256(), out, NULL) != 1)
        memset(out, 0, 32); /* no key has this digest */
    X509_free(cert);
}
