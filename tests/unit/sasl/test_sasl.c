/* Logins step by step: the examples of RFC 4616, 5802/7677 and 7628; SHA-512 and escaped names
 * against what Python's hashlib and hmac make of them; and messages that must not get in. */
#include "sasl/sasl.h"

#include <openssl/evp.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/codec.h"

#define NONCE "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"

static struct sasl s;
static struct bytes out;

static struct slice text(const char *t)
{
    return slice_str(t);
}

static enum sasl_next take(const char *message)
{
    bytes_clear(&out);
    return sasl_take(&s, text(message), &out);
}

static void begin(enum sasl_mechanism m)
{
    sasl_end(&s);
    sasl_begin(&s, m);
}

static int tidy(void **state)
{
    (void)state;
    sasl_end(&s);
    bytes_free(&out);
    return 0;
}

static struct scram_keys keys_of(enum scram_hash hash, const char *salt64, const char *password)
{
    struct scram_keys keys = {.hash = hash, .iterations = 4096};
    struct bytes salt = {0};
    assert_true(base64_get(text(salt64), &salt));
    memcpy(keys.salt, salt.p, salt.n);
    keys.salt_n = salt.n;
    bytes_free(&salt);
    scram_keys_of_password(&keys, text(password));
    return keys;
}

struct vector {
    enum sasl_mechanism mechanism;
    const char *password, *first, *user, *challenge, *final, *end;
};

static const struct vector rfc7677 = {
    SASL_SCRAM_SHA_256,
    "pencil",
    "n,,n=user,r=rOprNGfwEbeRWgbNEkqO",
    "user",
    "r=rOprNGfwEbeRWgbNEkqO" NONCE ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096",
    "c=biws,r=rOprNGfwEbeRWgbNEkqO" NONCE ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=",
    "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=",
};

static const struct vector sha_512 = {
    SASL_SCRAM_SHA_512,
    "pencil",
    "n,,n=user,r=rOprNGfwEbeRWgbNEkqO",
    "user",
    "r=rOprNGfwEbeRWgbNEkqO" NONCE ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096",
    "c=biws,r=rOprNGfwEbeRWgbNEkqO" NONCE ",p=gMGXRcevScNtxZ6/8lQYpGtnsNAc3mGcmNomv+xnoOMw+3R2xNJd"
    "MNnzMlTN8PPC6wdp6dybEmDYXYTxwnYPJQ==",
    "v=ZQnYEgWQMFmmsM8aQMF0nDDCy/AgCzkwk8CmMZYcMg0vSVlKDanekLtifDSeVGT4+5ZxXnJq199RVG2rR7N7Zw==",
};

static enum sasl_next run_scram(const struct vector *v, const char *password, bool known,
                                const char *final)
{
    enum scram_hash hash = v->mechanism == SASL_SCRAM_SHA_512 ? SCRAM_SHA_512 : SCRAM_SHA_256;
    struct scram_keys keys = keys_of(hash, "W22ZaJ0SNY7soEsUEjb6gQ==", password);
    begin(v->mechanism);
    assert_int_equal(take(v->first), SASL_LOOK_UP);
    assert_string_equal(s.user, v->user);
    assert_int_equal(sasl_found(&s, &keys, known, text(NONCE), &out), SASL_ANSWER);
    assert_string_equal(bytes_cstr(&out), v->challenge);
    return take(final);
}

static void test_scram_vectors(void **state)
{
    const struct vector *all[] = {&rfc7677, &sha_512};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(run_scram(all[i], "pencil", true, all[i]->final), SASL_DONE);
        assert_string_equal(bytes_cstr(&out), all[i]->end);
        assert_int_equal(take(all[i]->final), SASL_FAILED); /* it is over */
    }
}

/* RFC 5802, section 6: a client that could bind the channel, at a server that cannot. */
static void test_scram_unused_binding(void **state)
{
    struct vector v = rfc7677;
    (void)state;
    v.first = "y,,n=user,r=rOprNGfwEbeRWgbNEkqO";
    v.final =
        "c=eSws,r=rOprNGfwEbeRWgbNEkqO" NONCE ",p=FoqiHTtQEDE8lz1CdaEe3tK4mS+iMDTl77SPyDS53DY=";
    assert_int_equal(run_scram(&v, "pencil", true, v.final), SASL_DONE);
    assert_string_equal(bytes_cstr(&out), "v=dI4KpiQJwBr1+V+K6U1dA6l6I4I9DUNXWND4pcpRU3U=");
    assert_int_equal(run_scram(&v, "pencil", true, rfc7677.final), SASL_FAILED); /* repeats "n,," */
}

/* A wrong password, a user who does not exist, and a proof that was changed look the same. */
static void test_scram_wrong(void **state)
{
    char final[512];
    (void)state;
    assert_int_equal(run_scram(&rfc7677, "pencils", true, rfc7677.final), SASL_FAILED);
    assert_string_equal(s.why, "user or password is wrong");
    assert_int_equal(out.n, 0);
    assert_int_equal(run_scram(&rfc7677, "pencil", false, rfc7677.final), SASL_FAILED);
    assert_string_equal(s.why, "user or password is wrong");
    snprintf(final, sizeof final, "%s", rfc7677.final);
    *strstr(final, "p=d") = 'x';
    assert_int_equal(run_scram(&rfc7677, "pencil", true, final), SASL_FAILED);
    snprintf(final, sizeof final, "%s", rfc7677.final);
    strstr(final, "p=d")[2] = 'e';
    assert_int_equal(run_scram(&rfc7677, "pencil", true, final), SASL_FAILED);
    snprintf(final, sizeof final, "%s", rfc7677.final);
    *strstr(final, "hNlF") = 'H'; /* the nonce of another login */
    assert_int_equal(run_scram(&rfc7677, "pencil", true, final), SASL_FAILED);
    assert_non_null(strstr(s.why, "another login"));
    snprintf(final, sizeof final, "%s", rfc7677.final);
    final[2] = 'e', final[3] = 'S', final[4] = 'w',
    final[5] = 's'; /* "y,,": another header than that of the first message */
    assert_int_equal(run_scram(&rfc7677, "pencil", true, final), SASL_FAILED);
}

/* librdkafka before 2.7 says its own part of the nonce twice, and proves that. */
static void test_nonce_twice(void **state)
{
    static const char final[] = "c=biws,r=rOprNGfwEbeRWgbNEkqOrOprNGfwEbeRWgbNEkqO" NONCE
                                ",p=1Y75+q7XaCGJj/r6vyQWwoNxSzV5ksS8xhp5Lqyriec=";
    (void)state;
    assert_int_equal(run_scram(&rfc7677, "pencil", true, final), SASL_DONE);
}

static void test_scram_first(void **state)
{
    (void)state;
    begin(SASL_SCRAM_SHA_256); /* extensions such as tokenauth are not looked at */
    assert_int_equal(take("n,a=a=3Db=2C,n=a=3Db=2C,r=abc,tokenauth=true"), SASL_LOOK_UP);
    assert_string_equal(s.user, "a=b,");
    static const char *const bad[] = {
        "",
        "n",
        "n,",
        "n,,",
        "n,,n=",
        "n,,n=user",
        "n,,n=user,r=",
        "n,,n=user,r=a\x7f",
        "n,,n=us=er,r=abc",
        "n,,n=user=3,r=abc",
        "n,,m=needed,n=user,r=abc",
        "n,a=other,n=user,r=abc",
        "n,b=user,n=user,r=abc",
        "x,,n=user,r=abc",
        "p=tls-unique,,n=user,r=abc",
        "n,,n=\xff,r=abc",
        "n,,n=a\nb,r=abc",
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        begin(SASL_SCRAM_SHA_256);
        if (take(bad[i]) != SASL_FAILED)
            fail_msg("taken: %s", bad[i]);
        assert_non_null(s.why);
    }
    char *most = test_malloc(SASL_SCRAM_MAX + 2);
    memset(most, 'a', SASL_SCRAM_MAX + 1);
    memcpy(most, "n,,n=user,r=", 12);
    most[SASL_SCRAM_MAX + 1] = 0;
    begin(SASL_SCRAM_SHA_256);
    assert_int_equal(take(most), SASL_FAILED);
    most[SASL_SCRAM_MAX] = 0;
    begin(SASL_SCRAM_SHA_256);
    assert_int_equal(take(most), SASL_LOOK_UP);
    test_free(most);
}

/* Passwords up to and beyond a block of each hash, against OpenSSL's own function. */
static void test_salting(void **state)
{
    uint8_t password[150], salted[SCRAM_KEY_MAX];
    (void)state;
    for (size_t n = 0; n <= sizeof password; n++) {
        const EVP_MD *digest = n % 2 ? EVP_sha512() : EVP_sha256();
        struct scram_keys keys = {.hash = n % 2 ? SCRAM_SHA_512 : SCRAM_SHA_256,
                                  .iterations = 1 + (int32_t)n % 5,
                                  .salt_n = n % (SCRAM_SALT_MAX + 1)};
        struct scram_keys wanted = keys;
        if (n)
            password[n - 1] = (uint8_t)(n * 37);
        memset(keys.salt, (int)n, keys.salt_n);
        assert_int_equal(PKCS5_PBKDF2_HMAC((const char *)password, (int)n, keys.salt,
                                           (int)keys.salt_n, keys.iterations, digest,
                                           (int)scram_key_bytes(keys.hash), salted),
                         1);
        assert_true(scram_keys_of_salted(&wanted, slice_of(salted, scram_key_bytes(keys.hash))));
        scram_keys_of_password(&keys, slice_of(password, n));
        assert_memory_equal(keys.stored_key, wanted.stored_key, scram_key_bytes(keys.hash));
        assert_memory_equal(keys.server_key, wanted.server_key, scram_key_bytes(keys.hash));
    }
}

/* As Kafka's clients set credentials: they send the salted password. */
static void test_salted(void **state)
{
    struct scram_keys keys = {.hash = SCRAM_SHA_256, .iterations = 4096};
    struct scram_keys wanted = keys_of(SCRAM_SHA_256, "W22ZaJ0SNY7soEsUEjb6gQ==", "pencil");
    uint8_t salted[32];
    size_t n;
    (void)state;
    assert_true(hex_get(text("c4a49510323ab4f952cac1fa99441939e78ea74d6be81ddf7096e87513dc615d"),
                        salted, sizeof salted, &n)); /* hashlib.pbkdf2_hmac */
    assert_true(scram_keys_of_salted(&keys, slice_of(salted, n)));
    assert_memory_equal(keys.stored_key, wanted.stored_key, 32);
    assert_memory_equal(keys.server_key, wanted.server_key, 32);
    assert_false(scram_keys_of_salted(&keys, slice_of(salted, 31)));
    keys.hash = (enum scram_hash)3;
    assert_false(scram_keys_of_salted(&keys, slice_of(salted, n)));
    assert_true(scram_password_is(&wanted, text("pencil")));
    assert_false(scram_password_is(&wanted, text("pencil ")));
    assert_false(scram_password_is(&wanted, text("")));
}

static void test_nobody(void **state)
{
    struct scram_keys a, b, other;
    (void)state;
    scram_keys_of_nobody(&a, SCRAM_SHA_512, text("secret"), text("ann"));
    scram_keys_of_nobody(&b, SCRAM_SHA_512, text("secret"), text("ann"));
    scram_keys_of_nobody(&other, SCRAM_SHA_512, text("secret"), text("bob"));
    assert_memory_equal(&a, &b, sizeof a);
    assert_memory_not_equal(a.salt, other.salt, a.salt_n);
    assert_int_equal(a.salt_n, SCRAM_NEW_SALT_BYTES);
}

/* RFC 4616 section 4. */
static void test_plain(void **state)
{
    (void)state;
    begin(SASL_PLAIN);
    assert_int_equal(sasl_take(&s, SLICE_LIT("\0tim\0tanstaaftanstaaf"), &out), SASL_PASSWORD);
    assert_string_equal(s.user, "tim");
    assert_true(slice_eq_str(s.secret, "tanstaaftanstaaf"));
    assert_int_equal(sasl_checked(&s, true, SLICE_NULL, &out), SASL_DONE);
    assert_string_equal(s.user, "tim");
    begin(SASL_PLAIN);
    assert_int_equal(sasl_take(&s, SLICE_LIT("tim\0tim\0x"), &out), SASL_PASSWORD);
    assert_int_equal(sasl_checked(&s, false, SLICE_NULL, &out), SASL_FAILED);
    assert_string_equal(s.why, "user or password is wrong");
    static const struct slice bad[] = {
        SLICE_LIT(""),
        SLICE_LIT("tim"),
        SLICE_LIT("\0tim"),
        SLICE_LIT("\0tim\0"),
        SLICE_LIT("\0\0x"),
        SLICE_LIT("\0tim\0x\0"),
        SLICE_LIT("Ursel\0Kurt\0xipj3plmq"), /* the RFC's second example: for somebody else */
        SLICE_LIT("\0t\x01m\0x"),
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        begin(SASL_PLAIN);
        assert_int_equal(sasl_take(&s, bad[i], &out), SASL_FAILED);
    }
}

/* RFC 7628 section 4. */
static void test_oauth(void **state)
{
    (void)state;
    begin(SASL_OAUTHBEARER);
    assert_int_equal(take("n,a=user@example.com,\001host=server.example.com\001port=143\001"
                          "auth=Bearer vF9dft4qmTc2Nvb3RlckBhbHRhdmlzdGEuY29tCg==\001\001"),
                     SASL_TOKEN);
    assert_true(slice_eq_str(s.secret, "vF9dft4qmTc2Nvb3RlckBhbHRhdmlzdGEuY29tCg=="));
    assert_true(slice_eq_str(s.asked, "user@example.com"));
    assert_int_equal(sasl_checked(&s, true, text("ann"), &out), SASL_DONE);
    assert_string_equal(s.user, "ann");
    assert_int_equal(out.n, 0);

    begin(SASL_OAUTHBEARER); /* refused: the client hears it, and answers before the end */
    assert_int_equal(take("n,,\001auth=bearer  a.b.c\001\001"), SASL_TOKEN);
    assert_true(slice_eq_str(s.secret, "a.b.c"));
    assert_int_equal(sasl_checked(&s, false, SLICE_NULL, &out), SASL_ANSWER);
    assert_string_equal(bytes_cstr(&out), "{\"status\":\"invalid_token\"}");
    assert_int_equal(take("\001"), SASL_FAILED);
    static const char *const bad[] = {
        "",
        "n,,",
        "n,,\001\001",
        "n,,\001auth=Bearer a",
        "n,,\001auth=Bearer a\001",
        "n,,\001auth=Bearer a\001\001x",
        "n,,\001auth=Bearer \001\001",
        "n,,\001auth=Basic a\001\001",
        "n,,\001auth=Bearer a b\001\001",
        "n,,\001auth=Bearer a\001auth=Bearer b\001\001",
        "p=x,,\001auth=Bearer a\001\001",
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        begin(SASL_OAUTHBEARER);
        if (take(bad[i]) != SASL_FAILED)
            fail_msg("taken: %s", bad[i]);
    }
}

static void test_names(void **state)
{
    enum sasl_mechanism m;
    (void)state;
    for (int i = 0; i < SASL_MECHANISMS; i++) {
        assert_true(sasl_mechanism_find(text(sasl_mechanism_name((enum sasl_mechanism)i)), &m));
        assert_int_equal(m, i);
    }
    assert_false(sasl_mechanism_find(text("GSSAPI"), &m));
    assert_false(sasl_mechanism_find(text("scram-sha-256"), &m));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_scram_vectors),
        cmocka_unit_test(test_scram_wrong),
        cmocka_unit_test(test_scram_unused_binding),
        cmocka_unit_test(test_nonce_twice),
        cmocka_unit_test(test_scram_first),
        cmocka_unit_test(test_salted),
        cmocka_unit_test(test_nobody),
        cmocka_unit_test(test_plain),
        cmocka_unit_test(test_oauth),
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_salting),
    };
    return cmocka_run_group_tests(tests, NULL, tidy);
}
