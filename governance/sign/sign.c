/* OpenSSL's one-shot SHA256_* are deprecated in favour of EVP, which allocates for each digest;
 * here nothing may. */
#define OPENSSL_SUPPRESS_DEPRECATED
#include "sign/sign.h"

#include "base/base64.h"
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "sign/tree.h"

#include <openssl/sha.h>
#include <sodium.h>

/* Values up to here are verified from the stack; libsodium has no multi-part plain Ed25519, so a
 * message must lie in one piece. */
enum { SIGN_STACK_BYTES = 8192 };

static void hash_be32(SHA256_CTX *h, uint32_t v)
{
    uint8_t b[4];
    be32_put(b, v);
    SHA256_Update(h, b, sizeof b);
}

static void hash_lp(SHA256_CTX *h, struct slice s)
{
    if (s.p == NULL) {
        hash_be32(h, UINT32_MAX);
        return;
    }
    hash_be32(h, (uint32_t)s.n);
    SHA256_Update(h, s.p, s.n);
}

void sign_context(const struct sign_record *r, const struct slice *sh, size_t sh_n, uint8_t out[32])
{
    SHA256_CTX h;
    SHA256_Init(&h);
    SHA256_Update(&h, "ctx1", 4);
    hash_lp(&h, r->topic);
    hash_lp(&h, r->key);
    SHA256_Update(&h, r->value.p == NULL ? "\1" : "\0", 1);
    for (size_t i = 0; i < sh_n; i++) {
        uint32_t count = 0;
        for (size_t k = 0; k < r->headers_n; k++)
            count += slice_eq(r->headers[k].name, sh[i]);
        /* A name is never null; an empty one may come without a pointer. */
        hash_be32(&h, (uint32_t)sh[i].n);
        SHA256_Update(&h, sh[i].p, sh[i].n);
        hash_be32(&h, count);
        for (size_t k = 0; k < r->headers_n; k++) {
            if (slice_eq(r->headers[k].name, sh[i]))
                hash_lp(&h, r->headers[k].value);
        }
    }
    SHA256_Final(out, &h);
}

enum sign_status sign_check_context(const struct sign_envelope *e, const struct sign_record *r)
{
    uint8_t ctx[32];
    sign_context(r, e->sh, e->sh_n, ctx);
    return memcmp(ctx, e->ctx, sizeof ctx) == 0 ? SIGN_OK : SIGN_CONTEXT;
}

static size_t message_size(struct slice protected_b64, struct slice value)
{
    return protected_b64.n + 1 + value.n;
}

static void message_put(uint8_t *p, struct slice protected_b64, struct slice value)
{
    memcpy(p, protected_b64.p, protected_b64.n);
    p[protected_b64.n] = '.';
    if (value.n > 0)
        memcpy(p + protected_b64.n + 1, value.p, value.n);
}

static enum sign_status verify(const struct sign_envelope *e, struct slice value,
                               const uint8_t public_key[32], uint8_t *room)
{
    size_t n = message_size(e->protected_b64, value);
    message_put(room, e->protected_b64, value);
    return crypto_sign_ed25519_verify_detached(e->sig, room, n, public_key) == 0 ? SIGN_OK
                                                                                 : SIGN_INVALID;
}

enum sign_status sign_verify(const struct sign_envelope *e, struct slice value,
                             const uint8_t public_key[32])
{
    struct bytes scratch = {0};
    enum sign_status status = sign_verify_with(e, value, public_key, &scratch);
    bytes_free(&scratch);
    return status;
}

enum sign_status sign_verify_with(const struct sign_envelope *e, struct slice value,
                                  const uint8_t public_key[32], struct bytes *scratch)
{
    uint8_t stack[SIGN_STACK_BYTES];
    if (e->path.leaves > 0) {
        struct sign_branch b;
        unsigned height = sign_tree_height(e->path.leaves);
        sign_tree_leaf(e->jti, e->ctx, value, b.node[0]);
        sign_tree_climb(&e->path, 0, height, &b);
        return sign_verify_root(e, b.node[height], public_key);
    }
    size_t n = message_size(e->protected_b64, value);
    if (n <= sizeof stack)
        return verify(e, value, public_key, stack);
    bytes_clear(scratch);
    bytes_reserve(scratch, n);
    return verify(e, value, public_key, scratch->p);
}

bool sign_public_key_ok(const uint8_t public_key[32])
{
    /* On the curve, canonical, in the prime-order group, not of small order. */
    return crypto_core_ed25519_is_valid_point(public_key) == 1;
}

/* A JSON string; kid and header names may hold anything that is UTF-8. */
static void put_string(struct bytes *out, struct slice s)
{
    bytes_add_u8(out, '"');
    for (size_t i = 0; i < s.n; i++) {
        uint8_t c = s.p[i];
        if (c == '"' || c == '\\')
            bytes_printf(out, "\\%c", c);
        else if (c < 0x20)
            bytes_printf(out, "\\u%04x", c);
        else
            bytes_add_u8(out, c);
    }
    bytes_add_u8(out, '"');
}

/* `own` holds the members that only one version has. */
static void put_protected(struct bytes *out, bool group, struct slice kid, int64_t now_ms,
                          struct slice own, const struct slice *sh, size_t sh_n)
{
    bytes_printf(out, "{\"alg\":\"EdDSA\",\"b64\":false,\"crit\":[\"b64\"%s],\"kid\":",
                 group ? ",\"leaves\"" : "");
    put_string(out, kid);
    bytes_printf(out, ",\"iat\":%lld,%.*s", (long long)now_ms, SLICE_FMT(own));
    for (size_t i = 0; i < sh_n; i++) {
        bytes_add_str(out, i == 0 ? ",\"sh\":[" : ",");
        put_string(out, sh[i]);
    }
    bytes_add_str(out, sh_n > 0 ? "]}" : "}");
}

static int check_names(struct slice kid, const struct slice *sh, size_t sh_n, struct err *err)
{
    if (kid.n == 0 || !utf8_valid(kid))
        return err_set(err, ERR_INVALID, "a key id is <producer>/<key>, in UTF-8");
    if (sh_n > SIGN_SH_MAX)
        return err_set(err, ERR_LIMIT, "a signature covers at most %d headers", SIGN_SH_MAX);
    for (size_t i = 0; i < sh_n; i++) {
        if (!utf8_valid(sh[i]))
            return err_set(err, ERR_INVALID, "a header name is not UTF-8");
        for (size_t k = 0; k < i; k++) {
            if (slice_eq(sh[i], sh[k]))
                return err_set(err, ERR_INVALID, "header %.*s is named twice", SLICE_FMT(sh[i]));
        }
    }
    return 0;
}

static int put_jws(struct bytes *out, struct slice json, struct slice payload,
                   const uint8_t secret_key[64], struct err *err)
{
    struct bytes protected = {0}, message = {0};
    uint8_t sig[64];
    if (json.n > SIGN_PROTECTED_MAX_BYTES)
        return err_set(err, ERR_LIMIT, "key id and header names are too long: %zu bytes of %d",
                       json.n, SIGN_PROTECTED_MAX_BYTES);
    base64url_add_public(&protected, json);
    size_t n = message_size(bytes_slice(&protected), payload);
    bytes_reserve(&message, n);
    message_put(message.p, bytes_slice(&protected), payload);
    ASSERT(crypto_sign_ed25519_detached(sig, NULL, message.p, n, secret_key) == 0);
    bytes_add(out, protected.p, protected.n);
    bytes_add_str(out, "..");
    base64url_add_public(out, slice_of(sig, sizeof sig));
    bytes_free(&protected);
    bytes_free(&message);
    return 0;
}

int sign_make(const struct sign_record *r, struct slice kid, const uint8_t secret_key[64],
              int64_t now_ms, const uint8_t jti[SIGN_JTI_BYTES], const struct slice *sh,
              size_t sh_n, struct bytes *out, struct err *err)
{
    struct bytes own = {0}, json = {0};
    uint8_t ctx[32];
    int rc = check_names(kid, sh, sh_n, err);
    if (rc != 0)
        return rc;
    sign_context(r, sh, sh_n, ctx);
    bytes_add_str(&own, "\"jti\":\"");
    base64url_add_public(&own, slice_of(jti, SIGN_JTI_BYTES));
    bytes_add_str(&own, "\",\"ctx\":\"");
    base64url_add_public(&own, slice_of(ctx, sizeof ctx));
    bytes_add_u8(&own, '"');
    put_protected(&json, false, kid, now_ms, bytes_slice(&own), sh, sh_n);
    rc = put_jws(out, bytes_slice(&json), r->value, secret_key, err);
    bytes_free(&own);
    bytes_free(&json);
    return rc;
}

struct member {
    uint8_t node[32]; /* of the current level, at this index */
    uint8_t proof[2 + SIGN_JTI_BYTES + 32 + 32 * SIGN_HEIGHT_MAX];
    size_t proof_n;
};

/* Appends each member's path to its proof, and leaves the root in m[0].node. */
static void build_tree(struct member *m, size_t n)
{
    for (size_t level = 0, width = n; width > 1; level++, width = (width + 1) / 2) {
        for (size_t i = 0; i < n; i++) {
            size_t sibling = (i >> level) ^ 1;
            if (sibling < width) {
                memcpy(m[i].proof + m[i].proof_n, m[sibling].node, 32);
                m[i].proof_n += 32;
            }
        }
        for (size_t i = 0; i + 1 < width; i += 2)
            sign_tree_node(m[i].node, m[i + 1].node, m[i / 2].node);
        if (width % 2 != 0)
            memcpy(m[width / 2].node, m[width - 1].node, 32);
    }
}

int sign_make_group(const struct sign_record *r, size_t n, struct slice kid,
                    const uint8_t secret_key[64], int64_t now_ms, const uint8_t *jti,
                    const struct slice *sh, size_t sh_n, struct bytes *out, struct err *err)
{
    struct bytes own = {0}, json = {0}, jws = {0};
    if (n == 0 || n > SIGN_GROUP_MAX)
        return err_set(err, ERR_LIMIT, "a group has 1 to %d records", SIGN_GROUP_MAX);
    int rc = check_names(kid, sh, sh_n, err);
    if (rc != 0)
        return rc;
    struct member *m = mem_zalloc(n, sizeof *m);
    for (size_t i = 0; i < n; i++) {
        uint8_t *id = m[i].proof + 2, *ctx = id + SIGN_JTI_BYTES;
        be16_put(m[i].proof, (uint16_t)i);
        memcpy(id, jti + i * SIGN_JTI_BYTES, SIGN_JTI_BYTES);
        sign_context(&r[i], sh, sh_n, ctx);
        sign_tree_leaf(id, ctx, r[i].value, m[i].node);
        m[i].proof_n = 2 + SIGN_JTI_BYTES + 32;
    }
    build_tree(m, n);
    bytes_printf(&own, "\"leaves\":%zu", n);
    put_protected(&json, true, kid, now_ms, bytes_slice(&own), sh, sh_n);
    rc = put_jws(&jws, bytes_slice(&json), slice_of(m[0].node, 32), secret_key, err);
    for (size_t i = 0; rc == 0 && i < n; i++) {
        bytes_add(&out[i], jws.p, jws.n);
        bytes_add_u8(&out[i], '~');
        base64url_add_public(&out[i], slice_of(m[i].proof, m[i].proof_n));
    }
    mem_free(m);
    bytes_free(&own);
    bytes_free(&json);
    bytes_free(&jws);
    return rc;
}
