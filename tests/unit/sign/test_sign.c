/* The envelope against the shared vectors (made by another implementation), RFC 8037's example,
 * and the keys and signatures that a careless verifier takes. */
#include "base/check.h"
#include "base/codec.h"
#include "base/json.h"
#include "base/mem.h"
#include "sign/cache.h"
#include "sign/decoder.h"
#include "sign/sign.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>
#include <sodium.h>

#define VECTORS "../../../governance/clients/vectors.json"

struct vectors {
    struct json_doc doc;
    struct bytes text;
    struct arena arena;
};

static void vectors_read(struct vectors *v)
{
    struct err err = {0};
    FILE *f = fopen(VECTORS, "rb");
    assert_non_null(f);
    memset(v, 0, sizeof *v);
    for (int c; (c = fgetc(f)) != EOF;)
        bytes_add_u8(&v->text, (uint8_t)c);
    (void)fclose(f);
    assert_int_equal(json_parse(&v->doc, bytes_slice(&v->text), NULL, &err), 0);
    arena_init(&v->arena, 0);
}

static void vectors_free(struct vectors *v)
{
    json_free(&v->doc);
    bytes_free(&v->text);
    arena_free(&v->arena);
}

static struct slice member(struct vectors *v, uint32_t obj, const char *name)
{
    uint32_t i = json_get(&v->doc, obj, name);
    assert_int_not_equal(i, JSON_NONE);
    return json_string(&v->doc, i, &v->arena);
}

/* Base64 text or null -> bytes or the null slice. */
static struct slice decoded(struct vectors *v, uint32_t i)
{
    struct bytes b = {0};
    if (json_type(&v->doc, i) == JSON_NULL)
        return SLICE_NULL;
    assert_true(base64_get(json_string(&v->doc, i, &v->arena), &b));
    struct slice kept = arena_copy(&v->arena, bytes_slice(&b));
    bytes_free(&b);
    if (kept.n == 0)
        kept = slice_of("", 0);
    return kept;
}

static struct sign_record record_at(struct vectors *v, uint32_t r)
{
    uint32_t list = json_get(&v->doc, r, "headers");
    struct sign_record rec = {.topic = member(v, r, "topic"),
                              .key = decoded(v, json_get(&v->doc, r, "key")),
                              .value = decoded(v, json_get(&v->doc, r, "value"))};
    struct sign_header *h = arena_zalloc(&v->arena, v->doc.node[list].count + 1, sizeof *h);
    for (uint32_t i = json_first(&v->doc, list); i != JSON_NONE;
         i = json_sibling(&v->doc, list, i)) {
        uint32_t name = json_first(&v->doc, i);
        h[rec.headers_n].name = json_string(&v->doc, name, &v->arena);
        h[rec.headers_n++].value = decoded(v, json_sibling(&v->doc, i, name));
    }
    rec.headers = h;
    return rec;
}

static struct sign_record record_of(struct vectors *v, uint32_t obj)
{
    return record_at(v, json_get(&v->doc, obj, "record"));
}

static void key_of(struct vectors *v, struct slice kid, uint8_t public_key[32], uint8_t secret[64])
{
    uint32_t list = json_get(&v->doc, 0, "keys");
    for (uint32_t i = json_first(&v->doc, list); i != JSON_NONE;
         i = json_sibling(&v->doc, list, i)) {
        uint8_t seed[32], derived[32];
        size_t n;
        if (!slice_eq(member(v, i, "kid"), kid))
            continue;
        assert_true(base64url_get(member(v, i, "seed"), seed, sizeof seed, &n));
        assert_true(base64url_get(member(v, i, "public"), public_key, 32, &n));
        crypto_sign_ed25519_seed_keypair(derived, secret, seed);
        assert_memory_equal(derived, public_key, 32);
        return;
    }
    fail_msg("no key %.*s", SLICE_FMT(kid));
}

static enum sign_status judge(struct slice header, const struct sign_record *r,
                              const uint8_t public_key[32])
{
    struct sign_envelope e;
    char detail[128] = "";
    /* A copy of exact size, so that the sanitizer sees a read past its end. */
    uint8_t *copy = mem_alloc(header.n + 1);
    memcpy(copy, header.p, header.n);
    copy = mem_realloc(copy, header.n == 0 ? 1 : header.n);
    enum sign_status s = sign_decode(slice_of(copy, header.n), &e, detail);
    if (s != SIGN_OK)
        assert_true(detail[0] != '\0');
    if (s == SIGN_OK)
        s = sign_check_context(&e, r);
    if (s == SIGN_OK)
        s = sign_verify(&e, r->value, public_key);
    mem_free(copy);
    return s;
}

static void test_accepts_vectors(void **state)
{
    struct vectors v;
    uint8_t public_key[32], secret[64];
    unsigned seen = 0;
    (void)state;
    vectors_read(&v);
    uint32_t list = json_get(&v.doc, 0, "accept");
    for (uint32_t i = json_first(&v.doc, list); i != JSON_NONE; i = json_sibling(&v.doc, list, i)) {
        struct sign_record r = record_of(&v, i);
        key_of(&v, member(&v, i, "kid"), public_key, secret);
        enum sign_status s = judge(member(&v, i, "header"), &r, public_key);
        if (s != SIGN_OK)
            fail_msg("%.*s: status %d", SLICE_FMT(member(&v, i, "name")), s);
        seen++;
    }
    assert_true(seen >= 15);
    vectors_free(&v);
}

/* Ed25519 is deterministic: what sign_make writes equals what the other implementation wrote. */
static void test_makes_vectors(void **state)
{
    struct vectors v;
    uint8_t public_key[32], secret[64], jti[SIGN_JTI_BYTES];
    unsigned seen = 0;
    (void)state;
    vectors_read(&v);
    uint32_t list = json_get(&v.doc, 0, "accept");
    for (uint32_t i = json_first(&v.doc, list); i != JSON_NONE; i = json_sibling(&v.doc, list, i)) {
        struct sign_record r = record_of(&v, i);
        struct slice sh[SIGN_SH_MAX], kid = member(&v, i, "kid");
        size_t sh_n = 0, n;
        int64_t iat;
        struct bytes out = {0};
        struct err err = {0};
        if (json_type(&v.doc, json_get(&v.doc, i, "exact")) != JSON_TRUE)
            continue;
        uint32_t names = json_get(&v.doc, i, "sh");
        for (uint32_t k = json_first(&v.doc, names); k != JSON_NONE;
             k = json_sibling(&v.doc, names, k))
            sh[sh_n++] = json_string(&v.doc, k, &v.arena);
        assert_true(json_int64(&v.doc, json_get(&v.doc, i, "iat"), &iat));
        assert_true(base64url_get(member(&v, i, "jti"), jti, sizeof jti, &n));
        key_of(&v, kid, public_key, secret);
        assert_int_equal(sign_make(&r, kid, secret, iat, jti, sh, sh_n, &out, &err), 0);
        if (!slice_eq(bytes_slice(&out), member(&v, i, "header")))
            fail_msg("%.*s: another header", SLICE_FMT(member(&v, i, "name")));
        bytes_free(&out);
        seen++;
    }
    assert_true(seen >= 10);
    vectors_free(&v);
}

static void test_refuses_vectors(void **state)
{
    static const char *const names[] = {"ok", "malformed", "algorithm", "context", "invalid"};
    struct vectors v;
    uint8_t public_key[32], secret[64];
    unsigned seen = 0;
    (void)state;
    vectors_read(&v);
    uint32_t list = json_get(&v.doc, 0, "refuse");
    for (uint32_t i = json_first(&v.doc, list); i != JSON_NONE; i = json_sibling(&v.doc, list, i)) {
        struct sign_record r = record_of(&v, i);
        key_of(&v, member(&v, i, "kid"), public_key, secret);
        enum sign_status s = judge(member(&v, i, "header"), &r, public_key);
        if (!slice_eq_str(member(&v, i, "status"), names[s]))
            fail_msg("%.*s: %s", SLICE_FMT(member(&v, i, "name")), names[s]);
        seen++;
    }
    assert_true(seen >= 60);
    vectors_free(&v);
}

static struct sign_envelope envelope(const char *protected_b64, const char *sig)
{
    struct sign_envelope e = {.protected_b64 = slice_str(protected_b64)};
    size_t n;
    assert_true(base64url_get(slice_str(sig), e.sig, sizeof e.sig, &n));
    return e;
}

/* RFC 8037 appendix A.4 and A.5. Its payload is encoded, so that text is what is signed. */
static void test_rfc8037(void **state)
{
    uint8_t key[32];
    size_t n;
    (void)state;
    struct sign_envelope e = envelope(
        "eyJhbGciOiJFZERTQSJ9",
        "hgyY0il_MGCjP0JzlnLWG1PPOt7-09PGcvMg3AIbQR6dWbhijcNR4ki4iylGjg5BhVsPt9g7sVvpAr_MuM0KAg");
    assert_true(base64url_get(SLICE_LIT("11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"), key,
                              sizeof key, &n));
    assert_true(sign_public_key_ok(key));
    assert_int_equal(sign_verify(&e, SLICE_LIT("RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmc"), key),
                     SIGN_OK);
    assert_int_equal(sign_verify(&e, SLICE_LIT("RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmd"), key),
                     SIGN_INVALID);
}

/* Points of small order and their other encodings ("Taming the many EdDSAs", table 1). */
static void test_refuses_weak_keys(void **state)
{
    static const char *const weak[] = {
        "0100000000000000000000000000000000000000000000000000000000000000",
        "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "0000000000000000000000000000000000000000000000000000000000000000",
        "0000000000000000000000000000000000000000000000000000000000000080",
        "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05",
        "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc85",
        "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a",
        "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac03fa",
        "0100000000000000000000000000000000000000000000000000000000000080",
        "edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff",
        /* not on the curve */
        "0200000000000000000000000000000000000000000000000000000000000000",
    };
    (void)state;
    for (size_t i = 0; i < sizeof weak / sizeof weak[0]; i++) {
        uint8_t key[32];
        size_t n;
        assert_true(hex_get(slice_str(weak[i]), key, sizeof key, &n));
        if (sign_public_key_ok(key))
            fail_msg("accepted %s", weak[i]);
    }
}

/* Key and R the neutral element, S zero: S*B = R + h*A for every message, if nobody looks. */
static void test_refuses_universal_forgery(void **state)
{
    uint8_t key[32] = {1};
    struct sign_envelope e = {.protected_b64 = SLICE_LIT("e30")};
    (void)state;
    e.sig[0] = 1;
    assert_int_equal(sign_verify(&e, SLICE_LIT("anything"), key), SIGN_INVALID);
}

static void test_make_refuses(void **state)
{
    struct sign_record r = {.topic = SLICE_LIT("t"), .value = SLICE_LIT("v")};
    struct slice twice[] = {SLICE_LIT("a"), SLICE_LIT("a")};
    uint8_t secret[64], public_key[32], jti[SIGN_JTI_BYTES] = {0};
    char long_kid[600];
    struct bytes out = {0};
    struct err err;
    (void)state;
    memset(long_kid, 'x', sizeof long_kid);
    crypto_sign_ed25519_keypair(public_key, secret);
    assert_int_equal(sign_make(&r, SLICE_NULL, secret, 1, jti, NULL, 0, &out, &err), ERR_INVALID);
    assert_int_equal(sign_make(&r, SLICE_LIT("\xff"), secret, 1, jti, NULL, 0, &out, &err),
                     ERR_INVALID);
    assert_int_equal(sign_make(&r, SLICE_LIT("p/k"), secret, 1, jti, twice, 2, &out, &err),
                     ERR_INVALID);
    assert_int_equal(
        sign_make(&r, slice_of(long_kid, sizeof long_kid), secret, 1, jti, NULL, 0, &out, &err),
        ERR_LIMIT);
    assert_int_equal(out.n, 0);
    bytes_free(&out);
}

/* A value beyond the stack's room: the caller's scratch grows once and is used again. */
static void test_scratch_is_reused(void **state)
{
    uint8_t secret[64], public_key[32], jti[SIGN_JTI_BYTES] = {7};
    struct bytes out = {0}, scratch = {0};
    struct sign_envelope e;
    uint8_t *value = mem_zalloc(1, 50000);
    struct sign_record r = {.topic = SLICE_LIT("t"), .value = slice_of(value, 50000)};
    (void)state;
    crypto_sign_ed25519_keypair(public_key, secret);
    assert_int_equal(sign_make(&r, SLICE_LIT("p/k"), secret, 1, jti, NULL, 0, &out, NULL), 0);
    assert_int_equal(sign_decode(bytes_slice(&out), &e, NULL), SIGN_OK);
    assert_int_equal(sign_verify_with(&e, r.value, public_key, &scratch), SIGN_OK);
    const uint8_t *room = scratch.p;
    assert_non_null(room);
    assert_int_equal(sign_verify_with(&e, r.value, public_key, &scratch), SIGN_OK);
    assert_ptr_equal(scratch.p, room);
    value[49999] ^= 1;
    assert_int_equal(sign_verify_with(&e, r.value, public_key, &scratch), SIGN_INVALID);
    bytes_free(&out);
    bytes_free(&scratch);
    mem_free(value);
}

/* ---- groups ---- */

#define EACH(v, i, list)                                                                           \
    for (uint32_t i = json_first(&(v).doc, list); i != JSON_NONE;                                  \
         i = json_sibling(&(v).doc, list, i))

static enum sign_status judge_cached(struct sign_cache *c, struct slice header,
                                     const struct sign_record *r, const uint8_t public_key[32])
{
    struct sign_envelope e;
    enum sign_status s = sign_decode(header, &e, NULL);
    if (s == SIGN_OK)
        s = sign_check_context(&e, r);
    return s == SIGN_OK ? sign_cache_verify(c, &e, r->value, public_key) : s;
}

/* Every threat is rejected, also directly after this valid record. */
static void reject_threats_after(struct vectors *v, struct slice header,
                                 const struct sign_record *valid, const uint8_t public_key[32])
{
    static const char *const names[] = {"ok", "malformed", "algorithm", "context", "invalid"};
    struct sign_cache *c = sign_cache_new(NULL);
    unsigned seen = 0;
    EACH(*v, i, json_get(&v->doc, 0, "group_threats"))
    {
        struct sign_record r = record_of(v, i);
        enum sign_status s = judge(member(v, i, "header"), &r, public_key);
        if (!slice_eq_str(member(v, i, "status"), names[s]))
            fail_msg("%.*s: %s", SLICE_FMT(member(v, i, "name")), names[s]);
        assert_int_equal(judge_cached(c, header, valid, public_key), SIGN_OK);
        assert_int_equal(judge_cached(c, member(v, i, "header"), &r, public_key), s);
        seen++;
    }
    assert_true(seen >= 40);
    sign_cache_free(c);
}

static void test_group_vectors(void **state)
{
    struct vectors v;
    unsigned attacked = 0;
    (void)state;
    vectors_read(&v);
    EACH(v, g, json_get(&v.doc, 0, "groups"))
    {
        uint8_t public_key[32], secret[64], jti[16][SIGN_JTI_BYTES];
        struct sign_record r[16];
        struct slice sh[SIGN_SH_MAX];
        struct bytes made[16] = {0};
        size_t n = 0, sh_n = 0, k = 0, got;
        int64_t iat;
        key_of(&v, member(&v, g, "kid"), public_key, secret);
        EACH(v, i, json_get(&v.doc, g, "records"))
        r[n++] = record_at(&v, i);
        EACH(v, i, json_get(&v.doc, g, "sh"))
        sh[sh_n++] = json_string(&v.doc, i, &v.arena);
        EACH(v, i, json_get(&v.doc, g, "jti"))
        assert_true(
            base64url_get(json_string(&v.doc, i, &v.arena), jti[k++], SIGN_JTI_BYTES, &got));
        assert_true(json_int64(&v.doc, json_get(&v.doc, g, "iat"), &iat));
        assert_int_equal(sign_make_group(r, n, member(&v, g, "kid"), secret, iat, (uint8_t *)jti,
                                         sh, sh_n, made, NULL),
                         0);
        k = 0;
        EACH(v, i, json_get(&v.doc, g, "headers"))
        {
            struct slice header = json_string(&v.doc, i, &v.arena);
            assert_true(slice_eq(bytes_slice(&made[k]), header));
            assert_int_equal(judge(header, &r[k], public_key), SIGN_OK);
            if (n == 7) {
                reject_threats_after(&v, header, &r[k], public_key);
                attacked++;
            }
            bytes_free(&made[k++]);
        }
    }
    assert_int_equal(attacked, 7);
    vectors_free(&v);
}

struct group {
    uint8_t public_key[32], secret[64], jti[SIGN_GROUP_MAX][SIGN_JTI_BYTES];
    struct sign_record r[SIGN_GROUP_MAX];
    struct bytes header[SIGN_GROUP_MAX];
    size_t n;
};

static struct group *group_new(size_t n, uint8_t seed)
{
    struct group *g = MEM_NEW(struct group);
    crypto_sign_ed25519_seed_keypair(g->public_key, g->secret, (uint8_t[32]){seed});
    for (g->n = 0; g->n < n; g->n++) {
        be32_put(g->jti[g->n], (uint32_t)g->n);
        g->r[g->n] =
            (struct sign_record){.topic = SLICE_LIT("t"), .value = slice_of(g->jti[g->n], 4)};
    }
    assert_int_equal(sign_make_group(g->r, n, SLICE_LIT("p/k"), g->secret, 1, (uint8_t *)g->jti,
                                     NULL, 0, g->header, NULL),
                     0);
    return g;
}

static void group_free(struct group *g)
{
    for (size_t i = 0; i < g->n; i++)
        bytes_free(&g->header[i]);
    mem_free(g);
}

static enum sign_status judge_member(struct sign_cache *c, const struct group *g, size_t i)
{
    return judge_cached(c, bytes_slice(&g->header[i]), &g->r[i], g->public_key);
}

/* After any record, a change to any hash of any other record's path is detected. */
static void test_cache_compares_whole_paths(void **state)
{
    (void)state;
    for (size_t n = 1; n <= 11; n++) {
        struct group *g = group_new(n, 1);
        struct sign_cache *c = sign_cache_new(NULL);
        for (size_t pair = 0; pair < n * n; pair++) {
            size_t i = pair % n;
            struct sign_envelope e;
            assert_int_equal(judge_member(c, g, pair / n), SIGN_OK);
            assert_int_equal(sign_decode(bytes_slice(&g->header[i]), &e, NULL), SIGN_OK);
            for (size_t level = 0; level < SIGN_HEIGHT_MAX; level++) {
                if (sodium_is_zero(e.path.sibling[level], 32))
                    continue;
                e.path.sibling[level][31] ^= 1;
                assert_int_equal(sign_cache_verify(c, &e, g->r[i].value, g->public_key),
                                 SIGN_INVALID);
                e.path.sibling[level][31] ^= 1;
            }
            assert_int_equal(sign_cache_verify(c, &e, SLICE_LIT("other"), g->public_key),
                             SIGN_INVALID);
            assert_int_equal(judge_member(c, g, i), SIGN_OK);
        }
        sign_cache_free(c);
        group_free(g);
    }
}

static void test_root_is_verified_once(void **state)
{
    struct group *g = group_new(SIGN_GROUP_MAX, 1), *other = group_new(1, 2);
    struct sign_roots *roots = sign_roots_new();
    struct sign_cache *a = sign_cache_new(roots), *b = sign_cache_new(roots);
    (void)state;
    for (size_t i = 0; i < g->n; i++) {
        assert_int_equal(judge_member(a, g, i), SIGN_OK);
        assert_int_equal(judge_member(b, g, i * 389 % g->n), SIGN_OK);
    }
    assert_int_equal(sign_cache_stats(a).verifications, 1);
    assert_int_equal(sign_cache_stats(b).verifications, 0);
    assert_true(sign_cache_stats(a).levels <= g->n); /* instead of ten for each record */
    /* The same key ID with another public key, as after a producer is deleted and created again. */
    assert_int_equal(judge_cached(a, bytes_slice(&g->header[5]), &g->r[5], other->public_key),
                     SIGN_INVALID);
    sign_cache_free(a);
    sign_cache_free(b);
    sign_roots_free(roots);
    group_free(other);
    group_free(g);
}

static void test_group_sizes(void **state)
{
    struct group *g = group_new(64, 1);
    struct bytes single = {0};
    (void)state;
    assert_int_equal(
        sign_make(g->r, SLICE_LIT("p/k"), g->secret, 1, g->jti[0], NULL, 0, &single, NULL), 0);
    assert_in_range(g->header[0].n, single.n, single.n + 300);
    assert_int_equal(
        sign_make_group(g->r, 0, SLICE_LIT("p/k"), g->secret, 1, g->jti[0], NULL, 0, &single, NULL),
        ERR_LIMIT);
    assert_int_equal(sign_make_group(g->r, SIGN_GROUP_MAX + 1, SLICE_LIT("p/k"), g->secret, 1,
                                     g->jti[0], NULL, 0, &single, NULL),
                     ERR_LIMIT);
    bytes_free(&single);
    group_free(g);
}

/* The header is overwritten afterwards, so the next member must not depend on it. */
static void decode_member(struct sign_decoder *d, const struct group *g, size_t i)
{
    char *copy = mem_strndup((const char *)g->header[i].p, g->header[i].n);
    assert_int_equal(sign_decoder_next(d, slice_str(copy), NULL), SIGN_OK);
    assert_int_equal(d->envelope.path.index, i);
    assert_memory_equal(d->envelope.jti, g->jti[i], SIGN_JTI_BYTES);
    assert_int_equal(sign_check_context(&d->envelope, &g->r[i]), SIGN_OK);
    assert_int_equal(sign_verify(&d->envelope, g->r[i].value, g->public_key), SIGN_OK);
    memset(copy, 0, g->header[i].n);
    mem_free(copy);
}

/* No record is decoded with what the previous one left, whether that was valid or not. */
static void test_decoder_forgets_other_headers(void **state)
{
    (void)state;
    struct group *a = group_new(5, 1), *b = group_new(3, 2);
    struct sign_decoder d = {0};
    struct bytes altered = {0};
    decode_member(&d, a, 0);
    decode_member(&d, a, 4);
    decode_member(&d, b, 1);
    for (size_t at = 0; at < a->header[1].n; at++) {
        for (const char *change = "A_~!"; *change != '\0'; change++) {
            struct sign_envelope e;
            decode_member(&d, a, 2);
            bytes_clear(&altered);
            bytes_add_slice(&altered, bytes_slice(&a->header[1]));
            altered.p[at] = (uint8_t)*change;
            enum sign_status want = sign_decode(bytes_slice(&altered), &e, NULL);
            for (int again = 0; again < 2; again++)
                assert_int_equal(sign_decoder_next(&d, bytes_slice(&altered), NULL), want);
            if (want == SIGN_OK) {
                assert_memory_equal(d.envelope.sig, e.sig, sizeof e.sig);
                assert_true(slice_eq(d.envelope.protected_b64, e.protected_b64));
            }
        }
    }
    bytes_clear(&altered);
    assert_int_equal(
        sign_make(&b->r[0], SLICE_LIT("p/k"), b->secret, 1, b->jti[0], NULL, 0, &altered, NULL), 0);
    decode_member(&d, a, 2);
    assert_int_equal(sign_decoder_next(&d, bytes_slice(&altered), NULL), SIGN_OK);
    assert_int_equal(d.envelope.path.leaves, 0);
    decode_member(&d, a, 3);
    bytes_free(&altered);
    group_free(a);
    group_free(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_accepts_vectors),
        cmocka_unit_test(test_makes_vectors),
        cmocka_unit_test(test_refuses_vectors),
        cmocka_unit_test(test_rfc8037),
        cmocka_unit_test(test_refuses_weak_keys),
        cmocka_unit_test(test_refuses_universal_forgery),
        cmocka_unit_test(test_make_refuses),
        cmocka_unit_test(test_scratch_is_reused),
        cmocka_unit_test(test_group_vectors),
        cmocka_unit_test(test_cache_compares_whole_paths),
        cmocka_unit_test(test_root_is_verified_once),
        cmocka_unit_test(test_group_sizes),
        cmocka_unit_test(test_decoder_forgets_other_headers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
