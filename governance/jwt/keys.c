/* Converts JWK Sets (RFC 7517) to OpenSSL keys. */
#include "jwt/keys.h"

#include "base/codec.h"
#include "base/json.h"
#include "base/json_value.h"
#include "base/mem.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/param_build.h>

enum {
    RSA_LEAST_BYTES = 256, /* RFC 7518, 3.3 */
    RSA_MOST_BYTES = 1024, /* verification cost is quadratic in the size */
    EXPONENT_MOST_BYTES = 8,
};

static const struct jwt_algorithm algorithms[] = {
    {.name = "RS256", .type = "RSA", .digest = "SHA256"},
    {.name = "RS384", .type = "RSA", .digest = "SHA384"},
    {.name = "RS512", .type = "RSA", .digest = "SHA512"},
    {.name = "PS256", .type = "RSA", .digest = "SHA256", .pss = true},
    {.name = "PS384", .type = "RSA", .digest = "SHA384", .pss = true},
    {.name = "PS512", .type = "RSA", .digest = "SHA512", .pss = true},
    {"ES256", "EC", "P-256", "P-256", "SHA256", 32, false},
    {"ES384", "EC", "P-384", "P-384", "SHA384", 48, false},
    {"ES512", "EC", "P-521", "P-521", "SHA512", 66, false},
    {.name = "EdDSA", .type = "OKP", .curve = "Ed25519"},
    {.name = "Ed25519", .type = "OKP", .curve = "Ed25519"}, /* RFC 9864's name for the above */
};
enum { ALGORITHMS = sizeof algorithms / sizeof algorithms[0] };

const struct jwt_algorithm *jwt_algorithm_find(struct slice name)
{
    for (size_t i = 0; i < ALGORITHMS; i++)
        if (slice_eq_str(name, algorithms[i].name))
            return &algorithms[i];
    return NULL;
}

bool jwt_key_fits(const struct jwt_key *k, const struct jwt_algorithm *a)
{
    return (k->only == NULL || k->only == a) && strcmp(k->type, a->type) == 0 &&
           (a->curve == NULL || strcmp(k->curve, a->curve) == 0);
}

/* Decodes a base64url member. */
static struct slice member_bytes(const struct json_doc *d, uint32_t at, const char *name,
                                 struct arena *a)
{
    uint32_t i = json_get(d, at, name);
    if (json_type(d, i) != JSON_STRING)
        return SLICE_NULL;
    struct slice text = json_string(d, i, a);
    size_t n = 0;
    uint8_t *p = arena_alloc(a, text.n + 1);
    return base64url_get(text, p, text.n + 1, &n) ? slice_of(p, n) : SLICE_NULL;
}

static EVP_PKEY *from_parameters(const char *type, OSSL_PARAM_BLD *build)
{
    EVP_PKEY *key = NULL;
    OSSL_PARAM *list = OSSL_PARAM_BLD_to_param(build);
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_name(NULL, type, NULL);
    if (list == NULL || ctx == NULL || EVP_PKEY_fromdata_init(ctx) != 1 ||
        EVP_PKEY_fromdata(ctx, &key, EVP_PKEY_PUBLIC_KEY, list) != 1)
        key = NULL;
    EVP_PKEY_CTX_free(ctx);
    OSSL_PARAM_free(list);
    return key;
}

static EVP_PKEY *read_rsa(const struct json_doc *d, uint32_t at, struct arena *a)
{
    struct slice n = member_bytes(d, at, "n", a), e = member_bytes(d, at, "e", a);
    while (n.n > 0 && n.p[0] == 0) /* some issuers write a leading sign byte */
        n = slice_of(n.p + 1, n.n - 1);
    if (n.n < RSA_LEAST_BYTES || n.n > RSA_MOST_BYTES || e.n == 0 || e.n > EXPONENT_MOST_BYTES)
        return NULL;
    BIGNUM *bn = BN_bin2bn(n.p, (int)n.n, NULL), *be = BN_bin2bn(e.p, (int)e.n, NULL);
    OSSL_PARAM_BLD *build = OSSL_PARAM_BLD_new();
    EVP_PKEY *key = NULL;
    if (bn != NULL && be != NULL && build != NULL && BN_is_odd(be) && !BN_is_one(be) &&
        OSSL_PARAM_BLD_push_BN(build, OSSL_PKEY_PARAM_RSA_N, bn) == 1 &&
        OSSL_PARAM_BLD_push_BN(build, OSSL_PKEY_PARAM_RSA_E, be) == 1)
        key = from_parameters("RSA", build);
    OSSL_PARAM_BLD_free(build);
    BN_free(bn);
    BN_free(be);
    return key;
}

static EVP_PKEY *read_ec(const struct json_doc *d, uint32_t at, const struct jwt_algorithm *of,
                         struct arena *a)
{
    struct slice x = member_bytes(d, at, "x", a), y = member_bytes(d, at, "y", a);
    size_t size = of->coordinate_size;
    uint8_t point[1 + 2 * 66] = {4}; /* not compressed */
    if (x.n != size || y.n != size)
        return NULL;
    memcpy(point + 1, x.p, size);
    memcpy(point + 1 + size, y.p, size);
    OSSL_PARAM_BLD *build = OSSL_PARAM_BLD_new();
    EVP_PKEY *key = NULL;
    if (build != NULL &&
        OSSL_PARAM_BLD_push_utf8_string(build, OSSL_PKEY_PARAM_GROUP_NAME, of->group, 0) == 1 &&
        OSSL_PARAM_BLD_push_octet_string(build, OSSL_PKEY_PARAM_PUB_KEY, point, 1 + 2 * size) == 1)
        key = from_parameters("EC", build);
    OSSL_PARAM_BLD_free(build);
    return key;
}

static EVP_PKEY *read_okp(const struct json_doc *d, uint32_t at, struct arena *a)
{
    struct slice x = member_bytes(d, at, "x", a);
    return x.n == 32 ? EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, x.p, x.n) : NULL;
}

/* Returns the first algorithm for this key type and curve, or NULL if they are unsupported. */
static const struct jwt_algorithm *kind_of(struct slice type, struct slice curve)
{
    for (size_t i = 0; i < ALGORITHMS; i++) {
        const struct jwt_algorithm *a = &algorithms[i];
        if (slice_eq_str(type, a->type) && (a->curve == NULL || slice_eq_str(curve, a->curve)))
            return a;
    }
    return NULL;
}

static bool is_for_signatures(const struct json_doc *d, uint32_t at, struct arena *a)
{
    uint32_t use = json_get(d, at, "use"), operations = json_get(d, at, "key_ops");
    if (use != JSON_NONE && !slice_eq_str(json_get_string(d, at, "use", a), "sig"))
        return false;
    if (json_type(d, operations) != JSON_ARRAY)
        return operations == JSON_NONE;
    for (uint32_t i = json_first(d, operations); i != JSON_NONE; i = json_sibling(d, operations, i))
        if (json_type(d, i) == JSON_STRING && json_string_is(d, i, SLICE_LIT("verify")))
            return true;
    return false;
}

static void read_key(struct jwt_keys *keys, const struct json_doc *d, uint32_t at, struct arena *a)
{
    if (json_type(d, at) != JSON_OBJECT || !is_for_signatures(d, at, a))
        return;
    const struct jwt_algorithm *kind =
        kind_of(json_get_string(d, at, "kty", a), json_get_string(d, at, "crv", a));
    const struct jwt_algorithm *only = NULL;
    if (json_get(d, at, "alg") != JSON_NONE) {
        only = jwt_algorithm_find(json_get_string(d, at, "alg", a));
        if (only == NULL)
            return;
    }
    if (kind == NULL)
        return;
    struct slice id = json_get_string(d, at, "kid", a);
    struct jwt_key *k = &keys->key[keys->n];
    *k = (struct jwt_key){.only = only,
                          .type = kind->type,
                          .curve = kind->curve,
                          .key = kind->group != NULL   ? read_ec(d, at, kind, a)
                                 : kind->curve != NULL ? read_okp(d, at, a)
                                                       : read_rsa(d, at, a)};
    if (k->key == NULL)
        return;
    k->id = id.n > 0 ? mem_strndup((const char *)id.p, id.n) : NULL;
    k->id_n = id.n;
    keys->n++;
}

int jwt_keys_read(struct slice text, struct jwt_keys **out, struct err *err)
{
    struct json_doc d = {0};
    struct json_limits limits = {.max_depth = 16, .max_nodes = 16384, .allow_duplicates = false};
    struct arena a;
    if (text.n > JWT_KEYS_MAX_BYTES)
        return err_set(err, ERR_INVALID, "the keys have more than %d bytes", JWT_KEYS_MAX_BYTES);
    int rc = json_parse(&d, text, &limits, err);
    uint32_t list =
        rc == 0 && json_type(&d, 0) == JSON_OBJECT ? json_get(&d, 0, "keys") : JSON_NONE;
    if (rc != 0 || json_type(&d, list) != JSON_ARRAY) {
        json_free(&d);
        return err_set(err, ERR_INVALID,
                       "it is not a JWK Set: an object with \"keys\" is expected");
    }
    struct jwt_keys *keys = MEM_NEW(struct jwt_keys);
    arena_init(&a, 0);
    for (uint32_t i = json_first(&d, list); i != JSON_NONE && keys->n < JWT_KEYS_MAX;
         i = json_sibling(&d, list, i))
        read_key(keys, &d, i, &a);
    ERR_clear_error();
    arena_free(&a);
    json_free(&d);
    if (keys->n == 0) {
        jwt_keys_free(keys);
        return err_set(err, ERR_INVALID, "none of its keys can be used");
    }
    *out = keys;
    return 0;
}

void jwt_keys_free(struct jwt_keys *k)
{
    for (size_t i = 0; k != NULL && i < k->n; i++) {
        EVP_PKEY_free(k->key[i].key);
        mem_free(k->key[i].id);
    }
    mem_free(k);
}

size_t jwt_keys_count(const struct jwt_keys *k)
{
    return k->n;
}
