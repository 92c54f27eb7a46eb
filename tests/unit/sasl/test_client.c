/* The client side of SASL, with the examples of RFC 4616 and RFC 7677. */
#include "sasl/client.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define OWN   "rOprNGfwEbeRWgbNEkqO"
#define NONCE "r=" OWN "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
#define SALT  ",s=W22ZaJ0SNY7soEsUEjb6gQ=="

static struct sasl_credential credential;
static struct sasl_client client;
static struct bytes out;

static void begin(enum sasl_mechanism mechanism, const char *user, const char *password)
{
    sasl_client_end(&client);
    bytes_clear(&out);
    credential = (struct sasl_credential){
        .mechanism = mechanism, .user = slice_str(user), .password = slice_str(password)};
    sasl_client_begin(&client, &credential, SLICE_LIT(OWN), &out);
}

static enum sasl_next take(const char *message)
{
    bytes_clear(&out);
    return sasl_client_take(&client, slice_str(message), &out);
}

static void test_examples(void **state)
{
    (void)state;
    begin(SASL_PLAIN, "tim", "tanstaaftanstaaf");
    assert_true(slice_eq(bytes_slice(&out), SLICE_LIT("\0tim\0tanstaaftanstaaf")));
    assert_int_equal(take(""), SASL_DONE);
    begin(SASL_SCRAM_SHA_512, "a,b=", "pencil");
    assert_string_equal(bytes_cstr(&out), "n,,n=a=2Cb=3D,r=" OWN);
    begin(SASL_SCRAM_SHA_256, "user", "pencil");
    assert_int_equal(take(NONCE SALT ",i=4096"), SASL_ANSWER);
    assert_string_equal(bytes_cstr(&out),
                        "c=biws," NONCE ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
    assert_int_equal(take("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="), SASL_DONE);
}

static void test_bad_challenges_get_no_proof(void **state)
{
    (void)state;
    const char *const bad[] = {"",
                               "v=",
                               (NONCE SALT),
                               (NONCE SALT ",i=4095"),
                               (NONCE SALT ",i=16385"),
                               (NONCE ",s=,i=4096"),
                               (NONCE ",s=!,i=4096"),
                               ("r=" OWN SALT ",i=4096"),
                               ("r=x" OWN SALT ",i=4096"),
                               ("m=x," NONCE SALT ",i=4096")};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        begin(SASL_SCRAM_SHA_256, "user", "pencil");
        assert_int_equal(take(bad[i]), SASL_FAILED);
        assert_int_equal(out.n, 0);
    }
}

static void test_bad_signatures(void **state)
{
    (void)state;
    const char *const bad[] = {"", "v=", "v=6rri", "e=invalid-proof",
                               "v=7rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        begin(SASL_SCRAM_SHA_256, "user", "pencil");
        assert_int_equal(take(NONCE SALT ",i=4096"), SASL_ANSWER);
        assert_int_equal(take(bad[i]), SASL_FAILED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_examples),
        cmocka_unit_test(test_bad_challenges_get_no_proof),
        cmocka_unit_test(test_bad_signatures),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
