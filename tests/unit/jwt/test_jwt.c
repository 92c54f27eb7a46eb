/* Tokens and keys: the examples of the RFCs, and every rule with a token that breaks only it. */
#include "jwt/jwt.h"

#include "base/codec.h"
#include "jwt/jws.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <sodium.h>

static const struct {
    const char *name, *keys, *text;
} examples[] = {
    {"RFC 7515, A.2",
     "{\"keys\":[{\"kty\":\"RSA\",\"n\":\"ofgWCuLjybRlzo0tZWJjNiuSfb4p4fAkd_"
     "wWJcyQoTbji9k0l8W26mPddxH"
     "mfHQp-Vaw-4qPCJrcS2mJPMEzP1Pt0Bm4d4QlL-yRT-SFd2lZS-pCgNMsD1W_YpRPEwOWvG6b32690r2jZ47so"
     "MZo9wGzjb_7OMg0LOL-bSf63kpaSHSXndS5z5rexMdbBYUsLA9e-KXBdQOS-UTo7WTBEMa2R2CapHg665xsmtd"
     "VMTBQY4uDZlxvb3qCo5ZwKh9kG4LT6_I5IhlJH7aGhyxXFvUK-DWNmoudF8NAco9_h9iaGNj8q2ethFkMLs91k"
     "zk2PAcDTW9gb54h4FRWyuXpoQ\",\"e\":\"AQAB\"}]}",
     "eyJhbGciOiJSUzI1NiJ9.eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtc"
     "GxlLmNvbS9pc19yb290Ijp0cnVlfQ.cC4hiUPoj9Eetdgtv3hF80EGrhuB__dzERat0XF9g2VtQgr9PJbu3XOi"
     "Zj5RZmh7AAuHIm4Bh-0Qc_lF5YKt_O8W2Fp5jujGbds9uJdbF9CUAr7t1dnZcAcQjbKBYNX4BAynRFdiuB--f_"
     "nZLgrnbyTyWzO75vRK5h6xBArLIARNPvkSjtQBMHlb1L07Qe7K0GarZRmB_eSN9383LcOLn6_dO--xi12jzDwu"
     "sC-eOkHWEsqtFZESc6BfI7noOPqvhJ1phCnvWh6IeYI2w9QOYEUipUTI8np6LbgGY9Fs98rqVt5AXLIhWkWywl"
     "VmtVrBp0igcN_IoypGlUPQGe77Rw"},
    {"RFC 7515, A.3",
     "{\"keys\":[{\"kty\":\"EC\",\"crv\":\"P-256\",\"x\":"
     "\"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU\",\""
     "y\":\"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0\"}]}",
     "eyJhbGciOiJFUzI1NiJ9.eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtc"
     "GxlLmNvbS9pc19yb290Ijp0cnVlfQ.DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djx"
     "La8ISlSApmWQxfKTUJqPP3-Kg6NU1Q"},
    {"RFC 7515, A.4",
     "{\"keys\":[{\"kty\":\"EC\",\"crv\":\"P-521\",\"x\":"
     "\"AekpBQ8ST8a8VcfVOTNl353vSrDCLLJXmPk06wTjxrrjcB"
     "pXp5EOnYG_NjFZ6OvLFV1jSfS9tsz4qUxcWceqwQGk\",\"y\":\"ADSmRA43Z1DSNx_RvcLI87cdL07l6jQyyBXMo"
     "xVg_l2Th-x3S1WDhjDly79ajL4Kkd0AZMaZmh9ubmf63e3kyMj2\"}]}",
     "eyJhbGciOiJFUzUxMiJ9.UGF5bG9hZA.AdwMgeerwtHoh-l192l60hp9wAHZFVJbLfD_UxMi70cwnZOYaRI1bK"
     "PWROc-mZZqwqT2SI-KGDKB34XO0aw_7XdtAG8GaSwFKdCAPZgoXD2YBJZCPEX3xKpRwcdOO8KpEHwJjyqOgzDO"
     "7iKvU8vcnwNrmxYbSW9ERBXukOXolLzeO_Jn"},
    {"RFC 8037, A.4",
     "{\"keys\":[{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"x\":\"11qYAYKxCrfVS_"
     "7TyWQHOg7hcvPapiMlrwIaaPcHURo"
     "\"}]}",
     "eyJhbGciOiJFZERTQSJ9.RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmc.hgyY0il_MGCjP0JzlnLWG1PPOt7-0"
     "9PGcvMg3AIbQR6dWbhijcNR4ki4iylGjg5BhVsPt9g7sVvpAr_MuM0KAg"},
};

static int judge_example(const char *keys_text, struct slice text)
{
    struct jwt_keys *keys;
    struct err err = {0};
    struct arena a;
    struct jws s;
    arena_init(&a, 0);
    assert_int_equal(jwt_keys_read(slice_str(keys_text), &keys, &err), 0);
    int rc = jws_read(text, &a, &s, &err);
    if (rc == 0)
        rc = jws_verify(&s, keys, &err);
    jwt_keys_free(keys);
    arena_free(&a);
    return rc;
}

static void test_examples_of_the_rfcs(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        char text[2048];
        struct slice whole = slice_str(examples[i].text);
        if (judge_example(examples[i].keys, whole) != 0)
            fail_msg("%s is refused", examples[i].name);
        /* One letter in each part, not the last, of which not all bits count. */
        for (size_t at = 2; at < whole.n - 2; at += 7) {
            memcpy(text, whole.p, whole.n);
            if (text[at] == '.')
                continue;
            text[at] = text[at] == 'A' ? 'B' : 'A';
            if (judge_example(examples[i].keys, slice_of(text, whole.n)) == 0)
                fail_msg("%s passes with another letter at %zu", examples[i].name, at);
        }
    }
}

/* ---- tokens of an issuer of the test's own ---- */

enum { NOW_S = 1700000000 };

static uint8_t secret[crypto_sign_SECRETKEYBYTES];
static struct jwt_rules *rules;

static int enter(void **state)
{
    uint8_t public_key[32];
    struct bytes text = {0};
    struct jwt_keys *keys;
    struct err err;
    struct jwt_terms terms = {.issuer = "https://issuer",
                              .audience = "writ",
                              .claim = "sub",
                              .scope = "",
                              .clock_skew_ms = 30000};
    (void)state;
    if (sodium_init() < 0 || crypto_sign_keypair(public_key, secret) != 0)
        return -1;
    bytes_add_str(&text, "{\"keys\":[{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"kid\":\"k1\",\"x\":\"");
    base64url_add(&text, slice_of(public_key, sizeof public_key));
    bytes_add_str(&text, "\"}]}");
    int rc = jwt_keys_read(bytes_slice(&text), &keys, &err);
    bytes_free(&text);
    if (rc == 0)
        rules = jwt_rules_new(&terms, keys);
    return rc;
}

static int leave(void **state)
{
    (void)state;
    jwt_rules_drop(rules);
    return 0;
}

static void sign(struct bytes *out, const char *header, const char *claims)
{
    uint8_t signature[64];
    bytes_clear(out);
    base64url_add(out, slice_str(header));
    bytes_add_u8(out, '.');
    base64url_add(out, slice_str(claims));
    (void)crypto_sign_detached(signature, NULL, out->p, out->n, secret);
    bytes_add_u8(out, '.');
    base64url_add(out, slice_of(signature, sizeof signature));
}

/* why NULL: it passes. */
static void expect(const char *header, const char *claims, int code, const char *why)
{
    struct bytes token = {0};
    struct jwt_who who;
    struct err err = {0};
    sign(&token, header, claims);
    int rc = jwt_verify(rules, bytes_slice(&token), (int64_t)NOW_S * 1000, &who, &err);
    if (rc != code || (why != NULL && strstr(err.msg, why) == NULL))
        fail_msg("%s %s: %d %s", header, claims, rc, err.msg);
    if (rc != 0)
        assert_string_equal(who.principal, "");
    bytes_free(&token);
}

#define HEADER "{\"alg\":\"EdDSA\",\"kid\":\"k1\"}"
#define SAYS   "\"iss\":\"https://issuer\",\"aud\":\"writ\",\"sub\":\"alice\""
#define ENDS   ",\"exp\":1700000100"

static void test_claims(void **state)
{
    static const struct {
        const char *claims, *why;
    } cases[] = {
        {"{" SAYS ENDS "}", NULL},
        {"{" SAYS ENDS ",\"nbf\":1700000029.5,\"iat\":1700000000}", NULL},
        {"{" SAYS ",\"exp\":1699999971}", NULL}, /* within the clocks' difference */
        {"{" SAYS ",\"exp\":1699999970}", "expired"},
        {"{" SAYS "}", "no expiry time"},
        {"{" SAYS ",\"exp\":\"1700000100\"}", "no expiry time"},
        {"{" SAYS ",\"exp\":1e300}", "no expiry time"},
        {"{" SAYS ",\"exp\":-1}", "no expiry time"},
        {"{" SAYS ENDS ",\"nbf\":1700000031}", "not valid yet"},
        {"{" SAYS ENDS ",\"iat\":1700000031}", "not valid yet"},
        {"{" SAYS ENDS ",\"nbf\":null}", "is not a time"},
        {"{\"iss\":\"https://issuer/\",\"aud\":\"writ\",\"sub\":\"a\"" ENDS "}", "another issuer"},
        {"{\"aud\":\"writ\",\"sub\":\"a\"" ENDS "}", "another issuer"},
        {"{\"iss\":\"https://issuer\",\"aud\":\"writer\",\"sub\":\"a\"" ENDS "}", "audience"},
        {"{\"iss\":\"https://issuer\",\"aud\":[\"a\",\"writ\"],\"sub\":\"a\"" ENDS "}", NULL},
        {"{\"iss\":\"https://issuer\",\"aud\":[[\"writ\"]],\"sub\":\"a\"" ENDS "}", "audience"},
        {"{\"iss\":\"https://issuer\",\"sub\":\"a\"" ENDS "}", "audience"},
        {"{\"iss\":\"https://issuer\",\"aud\":\"writ\"" ENDS "}", "not a name"},
        {"{\"iss\":\"https://issuer\",\"aud\":\"writ\",\"sub\":\"\"" ENDS "}", "not a name"},
        {"{\"iss\":\"https://issuer\",\"aud\":\"writ\",\"sub\":7" ENDS "}", "not a name"},
        {"{\"iss\":\"https://issuer\",\"aud\":\"writ\",\"sub\":\"a\\u0000b\"" ENDS "}", "control"},
        {"{\"sub\":\"bob\"," SAYS ENDS "}", "not a JSON"}, /* twice the same member */
        {"[]", "not a JSON"},
        {"", "not a JSON"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        expect(HEADER, cases[i].claims, cases[i].why ? ERR_DENIED : 0, cases[i].why);
}

static void test_headers(void **state)
{
    static const char claims[] = "{" SAYS ENDS "}";
    (void)state;
    expect("{\"alg\":\"EdDSA\"}", claims, 0, NULL);
    expect("{\"alg\":\"EdDSA\",\"kid\":\"k2\"}", claims, ERR_NOT_FOUND, "\"k2\"");
    expect("{\"alg\":\"ES256\",\"kid\":\"k1\"}", claims, ERR_NOT_FOUND, "for ES256");
    expect("{\"alg\":\"none\"}", claims, ERR_DENIED, "\"none\" are not accepted");
    expect("{\"alg\":\"HS256\",\"kid\":\"k1\"}", claims, ERR_DENIED, "\"HS256\" are not accepted");
    expect("{\"alg\":\"eddsa\",\"kid\":\"k1\"}", claims, ERR_DENIED, "not accepted");
    expect("{\"kid\":\"k1\"}", claims, ERR_DENIED, "not accepted");
    expect("{\"alg\":\"EdDSA\",\"crit\":[\"b64\"],\"b64\":false}", claims, ERR_DENIED, "critical");
    expect("{\"alg\":\"none\",\"alg\":\"EdDSA\"}", claims, ERR_DENIED, "not a JSON");
}

static void test_forms(void **state)
{
    static const char *const cases[] = {"",    ".",        "..",           "...",
                                        "a.b", "e30.e30.", "e30=.e30.e30", "a b.c.d"};
    struct bytes token = {0};
    struct jwt_who who;
    struct err err;
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        assert_int_equal(jwt_verify(rules, slice_str(cases[i]), 0, &who, &err), ERR_DENIED);
    sign(&token, HEADER, "{" SAYS ENDS "}");
    assert_int_equal(jwt_verify(rules, bytes_slice(&token), (int64_t)NOW_S * 1000, &who, &err), 0);
    assert_string_equal(who.principal, "alice");
    assert_int_equal(who.expires_ms, 1700000100000);
    bytes_add_str(&token, ".e30");
    assert_int_equal(jwt_verify(rules, bytes_slice(&token), (int64_t)NOW_S * 1000, &who, &err),
                     ERR_DENIED);
    bytes_reserve(&token, JWT_TOKEN_MAX_BYTES);
    memset(token.p, 'a', JWT_TOKEN_MAX_BYTES + 1);
    assert_int_equal(jwt_verify(rules, slice_of(token.p, JWT_TOKEN_MAX_BYTES + 1), 0, &who, &err),
                     ERR_DENIED);
    assert_non_null(strstr(err.msg, "16384 bytes"));
    bytes_free(&token);
}

static void test_scope(void **state)
{
    static const struct {
        const char *member;
        bool has;
    } cases[] = {{"\"scope\":\"openid kafka\"", true}, {"\"scope\":\"kafka\"", true},
                 {"\"scp\":[\"a\",\"kafka\"]", true},  {"\"scp\":\"kafka a\"", true},
                 {"\"scope\":\"kafka2\"", false},      {"\"scope\":\"\"", false},
                 {"\"scope\":{\"kafka\":1}", false},   {"\"x\":1", false}};
    struct jwt_terms terms = {
        .issuer = "https://issuer", .audience = "writ", .claim = "sub", .scope = "kafka"};
    struct bytes token = {0};
    struct jwt_keys *keys;
    struct jwt_who who;
    struct err err;
    char claims[300];
    (void)state;
    assert_int_equal(jwt_keys_read(slice_str(examples[3].keys), &keys, &err), 0);
    struct jwt_rules *r = jwt_rules_new(&terms, keys);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        (void)snprintf(claims, sizeof claims, "{" SAYS ENDS ",%s}", cases[i].member);
        sign(&token, HEADER, claims);
        /* Of another issuer: what passes the claims fails at the key. */
        assert_int_equal(jwt_verify(r, bytes_slice(&token), (int64_t)NOW_S * 1000, &who, &err),
                         cases[i].has ? ERR_NOT_FOUND : ERR_DENIED);
    }
    jwt_rules_drop(r);
    bytes_free(&token);
}

static void test_an_email_address_must_not_be_unverified(void **state)
{
    static const struct {
        const char *claim, *member;
        bool is_accepted;
    } cases[] = {{"email", "\"email_verified\":true", true},
                 {"email", "\"x\":1", true},
                 {"email", "\"email_verified\":false", false},
                 {"email", "\"email_verified\":\"false\"", false},
                 {"sub", "\"email_verified\":false", true}};
    struct bytes token = {0};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct jwt_terms terms = {
            .issuer = "https://issuer", .audience = "writ", .claim = cases[i].claim, .scope = ""};
        struct jwt_keys *keys;
        struct jwt_who who;
        struct err err;
        char claims[300];
        assert_int_equal(jwt_keys_read(slice_str(examples[3].keys), &keys, &err), 0);
        struct jwt_rules *r = jwt_rules_new(&terms, keys);
        (void)snprintf(claims, sizeof claims, "{" SAYS ENDS ",\"email\":\"a@example.com\",%s}",
                       cases[i].member);
        sign(&token, HEADER, claims);
        /* The key is another issuer's, so acceptable claims fail there. */
        assert_int_equal(jwt_verify(r, bytes_slice(&token), (int64_t)NOW_S * 1000, &who, &err),
                         cases[i].is_accepted ? ERR_NOT_FOUND : ERR_DENIED);
        jwt_rules_drop(r);
    }
    bytes_free(&token);
}

static void test_keys(void **state)
{
#define X   "\"x\":\"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo\""
#define KEY "{\"kty\":\"OKP\",\"crv\":\"Ed25519\"," X
    static const struct {
        const char *text;
        size_t n; /* 0: refused */
    } cases[] = {
        {"{\"keys\":[" KEY "}]}", 1},
        {"{\"keys\":[" KEY ",\"use\":\"sig\",\"alg\":\"EdDSA\"}," KEY
         ",\"key_ops\":[\"verify\"]}]}",
         2},
        /* Others are passed over: for encryption, for signing only, with a shared secret, weak. */
        {"{\"keys\":[" KEY "}," KEY ",\"use\":\"enc\"}," KEY ",\"key_ops\":[\"sign\"]}," KEY
         ",\"alg\":\"HS256\"},{\"kty\":\"oct\",\"k\":\"AAAA\"},{\"kty\":\"RSA\",\"n\":\"AQAB\","
         "\"e\":\"AQAB\"},7]}",
         1},
        {"{\"keys\":[{\"kty\":\"EC\",\"crv\":\"P-256\",\"x\":\"AA\",\"y\":\"AA\"}]}", 0},
        /* No point of the curve. */
        {"{\"keys\":[{\"kty\":\"EC\",\"crv\":\"P-256\"," X
         ",\"y\":\"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo\"}]}",
         0},
        {"{\"keys\":[]}", 0},
        {"{\"keys\":{}}", 0},
        {"{}", 0},
        {"[]", 0},
        {"", 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct jwt_keys *keys;
        struct err err = {0};
        int rc = jwt_keys_read(slice_str(cases[i].text), &keys, &err);
        if ((rc == 0) != (cases[i].n > 0))
            fail_msg("%s: %d %s", cases[i].text, rc, err.msg);
        if (rc != 0)
            continue;
        assert_int_equal(jwt_keys_count(keys), cases[i].n);
        jwt_keys_free(keys);
    }
}

static void test_groups(void **state)
{
    static const struct {
        const char *claim, *json;
        int groups_n; /* -1: rejected */
    } cases[] = {
        {"", "{\"\":[\"a\"],\"groups\":7}", 0},
        {"groups", "{}", 0},
        {"groups", "{\"groups\":\"a b\"}", 1},
        {"groups", "{\"groups\":[\"a\",7]}", -1},
        {"groups", "{\"groups\":{\"a\":1}}", -1},
        {"groups", "{\"hasgroups\":true}", -1},
        {"https://example.com/g", "{\"https://example.com/g\":[\"a\",\"\"]}", 2},
        {"a.b.c.roles", "{\"a\":{\"b.c\":{\"roles\":[\"a\"]}}}", 1},
        {"a.", "{\"a\":{}}", 0},
    };
    struct jwt_profile p;
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        int rc = jwt_profile_parse(slice_str(cases[i].json), cases[i].claim, &p, NULL);
        assert_int_equal(rc ? -1 : (int)p.groups_n, cases[i].groups_n);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_examples_of_the_rfcs),
        cmocka_unit_test(test_claims),
        cmocka_unit_test(test_headers),
        cmocka_unit_test(test_forms),
        cmocka_unit_test(test_scope),
        cmocka_unit_test(test_groups),
        cmocka_unit_test(test_an_email_address_must_not_be_unverified),
        cmocka_unit_test(test_keys),
    };
    return cmocka_run_group_tests(tests, enter, leave);
}
