/* Join tokens (identity.h). */
#include "base/codec.h"
#include "link/identity.h"
#include "link/x509.h"

#include <openssl/sha.h>
#include <sodium.h>
#include <stdio.h>

enum { TOKEN_ID_BYTES = 16 };

/* The next part of a token: up to the dot, or to the end for the last. */
static bool part(struct slice *rest, bool last, struct slice *out)
{
    const uint8_t *dot = rest->n ? memchr(rest->p, '.', rest->n) : NULL;
    if (last != !dot)
        return false;
    out->p = rest->p;
    out->n = dot ? (size_t)(dot - rest->p) : rest->n;
    if (dot)
        *rest = slice_of(dot + 1, rest->n - out->n - 1);
    return true;
}

static bool exact(struct slice text, uint8_t *out, size_t bytes)
{
    size_t n;
    return base64url_get(text, out, bytes, &n) && n == bytes;
}

int link_token_read(const char *text, struct link_token *out, struct err *err)
{
    struct slice rest = slice_str(text), id, secret, digest;
    uint8_t raw[TOKEN_ID_BYTES];
    struct link_token t = {0};
    if (!part(&rest, false, &id) || !part(&rest, false, &secret) || !part(&rest, true, &digest))
        return err_set(err, ERR_INVALID,
                       "not a join token: three parts with dots between them are expected");
    if (!exact(id, raw, sizeof raw) || !exact(secret, t.secret, sizeof t.secret) ||
        !exact(digest, t.ca_digest, sizeof t.ca_digest))
        return err_set(err, ERR_INVALID,
                       "the join token is damaged or incomplete: copy the whole token again");
    snprintf(t.id, sizeof t.id, "%.*s", SLICE_FMT(id));
    *out = t;
    return 0;
}

static void cert_digest(X509 *cert, uint8_t out[16])
{
    uint8_t digest[SHA256_DIGEST_LENGTH] = {0};
    unsigned char *der = NULL;
    int n = cert ? i2d_X509(cert, &der) : 0;
    if (n > 0)
        SHA256(der, (size_t)n, digest);
    OPENSSL_free(der);
    memcpy(out, digest, 16);
}

void link_token_ca_digest(const char *ca_cert_pem, uint8_t out[16])
{
    X509 *cert = x509_cert_read(ca_cert_pem);
    cert_digest(cert, out);
    X509_free(cert);
}

size_t link_authorities(const char *ca_cert_pem, char out[2][25])
{
    X509 *ca[X509_AUTHORITIES_MAX];
    size_t n = x509_certs_read(ca_cert_pem, ca);
    for (size_t i = 0; i < n; i++) {
        uint8_t digest[16];
        struct bytes text = {0};
        cert_digest(ca[i], digest);
        base64url_add(&text, slice_of(digest, sizeof digest));
        snprintf(out[i], 25, "%s", bytes_cstr(&text));
        bytes_free(&text);
        X509_free(ca[i]);
    }
    return n;
}

void link_token_mac(const struct link_token *t, int who, struct slice body, uint8_t out[32])
{
    static const char domain[] = "writ join 1";
    crypto_generichash_state s;
    uint8_t side = (uint8_t)who;
    crypto_generichash_init(&s, t->secret, sizeof t->secret, 32);
    crypto_generichash_update(&s, (const uint8_t *)domain, sizeof domain);
    crypto_generichash_update(&s, &side, 1);
    crypto_generichash_update(&s, (const uint8_t *)t->id, sizeof t->id);
    crypto_generichash_update(&s, body.p, body.n);
    crypto_generichash_final(&s, out, 32);
}
