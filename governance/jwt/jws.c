#include "jwt/jws.h"

#include "base/codec.h"
#include "base/json_value.h"

#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/rsa.h>

enum {
    SIGNATURE_MAX_BYTES = 1024, /* for the largest RSA key */
    UNNAMED_KEYS_MAX = 4,       /* keys tried for a token without a key ID */
};
const struct json_limits jws_json_limits = {.max_depth = 16, .max_nodes = 4096};

static bool decode(struct slice part, struct arena *a, struct slice *out)
{
    uint8_t *p = arena_alloc(a, part.n + 1);
    size_t n;
    if (!base64url_get(part, p, part.n + 1, &n))
        return false;
    *out = slice_of(p, n);
    return true;
}

static int read_header(struct slice text, struct arena *a, struct jws *out, struct err *err)
{
    struct json_doc d = {0};
    int rc = 0;
    if (json_parse(&d, text, &jws_json_limits, NULL) != 0 || json_type(&d, 0) != JSON_OBJECT) {
        json_free(&d);
        return err_set(err, ERR_DENIED, "the token's header is not a JSON object");
    }
    uint32_t alg = json_get(&d, 0, "alg"), kid = json_get(&d, 0, "kid");
    struct slice name = json_string_or_null(&d, alg, a);
    out->algorithm = jwt_algorithm_find(name);
    out->key_id = json_string_or_null(&d, kid, a);
    if (out->algorithm == NULL)
        rc = err_set(err, ERR_DENIED, "tokens signed with \"%.*s\" are not accepted",
                     (int)(name.n < 20 ? name.n : 20), (const char *)name.p);
    else if (json_get(&d, 0, "crit") != JSON_NONE)
        rc = err_set(err, ERR_DENIED, "the token has unsupported critical extensions");
    json_free(&d);
    return rc;
}

int jws_read(struct slice text, struct arena *a, struct jws *out, struct err *err)
{
    const uint8_t *first = memchr(text.p, '.', text.n), *end = text.p + text.n;
    const uint8_t *second = first ? memchr(first + 1, '.', (size_t)(end - first - 1)) : NULL;
    struct slice header;
    *out = (struct jws){0};
    if (second == NULL || memchr(second + 1, '.', (size_t)(end - second - 1)) != NULL)
        return err_set(err, ERR_DENIED,
                       "it is not a signed token: three parts separated by dots are expected");
    out->signed_text = slice_of(text.p, (size_t)(second - text.p));
    if (!decode(slice_of(text.p, (size_t)(first - text.p)), a, &header) ||
        !decode(slice_of(first + 1, (size_t)(second - first - 1)), a, &out->payload) ||
        !decode(slice_of(second + 1, (size_t)(end - second - 1)), a, &out->signature))
        return err_set(err, ERR_DENIED, "a part of the token is not base64url");
    return read_header(header, a, out, err);
}

/* ECDSA: JOSE concatenates r and s, but OpenSSL expects ASN.1. */
static int to_der(struct slice raw, size_t size, uint8_t out[SIGNATURE_MAX_BYTES])
{
    ECDSA_SIG *s = ECDSA_SIG_new();
    BIGNUM *r = BN_bin2bn(raw.p, (int)size, NULL), *v = BN_bin2bn(raw.p + size, (int)size, NULL);
    int n = 0;
    if (s != NULL && r != NULL && v != NULL && ECDSA_SIG_set0(s, r, v) == 1) {
        n = i2d_ECDSA_SIG(s, &out);
    } else {
        BN_free(r);
        BN_free(v);
    }
    ECDSA_SIG_free(s);
    return n;
}

static bool is_signed_by(const struct jws *s, EVP_PKEY *key)
{
    uint8_t der[SIGNATURE_MAX_BYTES];
    const struct jwt_algorithm *a = s->algorithm;
    struct slice signature = s->signature;
    if (signature.n == 0 || signature.n > sizeof der)
        return false;
    if (a->coordinate_size > 0) {
        if (signature.n != 2 * a->coordinate_size)
            return false;
        int n = to_der(signature, a->coordinate_size, der);
        if (n <= 0)
            return false;
        signature = slice_of(der, (size_t)n);
    }
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    EVP_PKEY_CTX *how = NULL;
    bool ok =
        ctx != NULL && EVP_DigestVerifyInit_ex(ctx, &how, a->digest, NULL, NULL, key, NULL) == 1 &&
        (!a->pss || (EVP_PKEY_CTX_set_rsa_padding(how, RSA_PKCS1_PSS_PADDING) == 1 &&
                     EVP_PKEY_CTX_set_rsa_pss_saltlen(how, RSA_PSS_SALTLEN_DIGEST) == 1)) &&
        EVP_DigestVerify(ctx, signature.p, signature.n, s->signed_text.p, s->signed_text.n) == 1;
    EVP_MD_CTX_free(ctx);
    ERR_clear_error();
    return ok;
}

int jws_verify(const struct jws *s, const struct jwt_keys *keys, struct err *err)
{
    size_t tried = 0;
    for (size_t i = 0; i < keys->n && tried < UNNAMED_KEYS_MAX; i++) {
        const struct jwt_key *k = &keys->key[i];
        if (!jwt_key_fits(k, s->algorithm) ||
            (s->key_id.p != NULL && !slice_eq(s->key_id, slice_of(k->id, k->id_n))))
            continue;
        tried++;
        if (is_signed_by(s, k->key))
            return 0;
    }
    return tried > 0 ? err_set(err, ERR_DENIED, "the token's signature is wrong")
                     : err_set(err, ERR_NOT_FOUND, "the issuer has no such key: \"%.*s\" for %s",
                               (int)(s->key_id.n < 100 ? s->key_id.n : 100),
                               (const char *)s->key_id.p, s->algorithm->name);
}
