/* Recognizing errors by their codes and phrases. */
#include "base/problem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static const char *const message_with[PHRASE_COUNT] = {
    [PHRASE_CURL_NOT_TLS] = "OpenSSL/3.0.17: error:0A00010B:SSL routines::wrong version number",
    [PHRASE_CURL_CERTIFICATE_REQUIRED] = "SSL routines::tlsv13 alert certificate required, errno 0",
    [PHRASE_CURL_BAD_CERTIFICATE] = "SSL routines::sslv3 alert bad certificate, errno 0",
    [PHRASE_CURL_HANDSHAKE_FAILURE] = "SSL routines::sslv3 alert handshake failure, errno 0",
    [PHRASE_CERTIFICATE] = "its certificate is not accepted: self-signed certificate",
    [PHRASE_S3_NEEDS_MD5] = "Missing required header for this request: Content-Md5.",
    [PHRASE_YAML_BAD_ANCHOR] = "did not find expected alphabetic or numeric character",
    [PHRASE_YAML_BAD_BLOCK] = "did not find expected comment or line break",
    [PHRASE_YAML_BAD_TOKEN] = "found character that cannot start any token",
    [PHRASE_YAML_BAD_MAPPING] = "mapping values are not allowed in this context",
    [PHRASE_YAML_UNDEFINED_ALIAS] = "found undefined alias",
    [PHRASE_YAML_BAD_ESCAPE] = "found invalid Unicode character escape code",
    [PHRASE_SUBJECT_HAS_CONTRACT] = "The topic a has a contract, which controls this setting",
    [PHRASE_TOPIC_IS_KEPT] = "the topic a was deleted and is kept until 2026-01-31T09:30:00Z",
    [PHRASE_REFERENCE_UNKNOWN] = "Invalid schema: no schema reference found for subject",
    [PHRASE_VERSION_TAKEN] = "version 2 of a-value is a different schema",
    [PHRASE_TOKEN_REVOKED] = "it was revoked in this cluster",
    [PHRASE_TRY_AGAIN] = "the controller did not respond: try again",
    [PHRASE_MAX_PAUSE] = "see --max-pause",
    [PHRASE_AWAITS_UPLOADS] = "the disk is nearly full; waiting for uploads to the tier store",
    [PHRASE_AWAITS_PROMOTION] =
        ("topic.linked: the topic accepts records after its promotion (writ "
         "link promote); try again"),
    [PHRASE_NO_SUCH_HEADER] = "no such header: tenant",
    [PHRASE_NEIGHBOUR_REJECTED] =
        "its batch was rejected because of the record at index 3: payload.invalid",
    [PHRASE_CONSOLE_GUARD_ADVICE] = "it has records; if this is intended, accept \"loses-records\"",
    [PHRASE_CONSOLE_DELETED_KEYS] = "To redrive anyway, add --accept restores-deleted-keys",
    [PHRASE_CONSOLE_POSITION] = "line 2, column 3: no overload",
    [PHRASE_CONSOLE_TEAM] = "billing of the team payments reads it",
};

static void test_each_phrase_matches_only_its_message(void **state)
{
    (void)state;
    for (enum phrase p = 0; p < PHRASE_COUNT; p++) {
        assert_non_null(message_with[p]);
        assert_false(phrase_in_slice(p, SLICE_NULL));
        bool is_about_certificate =
            p == PHRASE_CURL_CERTIFICATE_REQUIRED || p == PHRASE_CURL_BAD_CERTIFICATE;
        for (enum phrase q = 0; q < PHRASE_COUNT; q++)
            assert_int_equal(phrase_in(q, message_with[p]),
                             q == p || (q == PHRASE_CERTIFICATE && is_about_certificate));
    }
}

static void test_where_a_phrase_may_be(void **state)
{
    (void)state;
    assert_false(phrase_in(PHRASE_AWAITS_UPLOADS,
                           "the disk is nearly full; waiting for uploads to the tier store again"));
    assert_false(phrase_in(PHRASE_NEIGHBOUR_REJECTED,
                           "not: its batch was rejected because of the record at index 3"));
    assert_false(phrase_in(PHRASE_CERTIFICATE, "Certificate"));
    assert_false(phrase_in_slice(PHRASE_CERTIFICATE, slice_of("a certificate", 12)));
}

static void test_transient_codes(void **state)
{
    (void)state;
    assert_true(problem_is_transient("subject.moved"));
    assert_true(problem_is_transient("controller.moved"));
    assert_false(problem_is_transient("outcome.unknown"));
    assert_false(problem_is_transient("id.taken"));
    assert_false(problem_is_transient("of.a-later-release"));
}

static void test_codes_of_a_response(void **state)
{
    (void)state;
    struct slice response =
        SLICE_LIT("{\"code\":\"a\",\"detail\":\"b\",\"errors\":[1,{},{\"code\":\"c\"}]}");
    assert_true(problem_has_code(response, "a"));
    assert_false(problem_has_code(response, "b"));
    assert_true(problem_has_code(response, "c"));
    assert_false(problem_has_code(SLICE_LIT("[\"a\"]"), "a"));
    assert_false(problem_has_code(SLICE_NULL, "a"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_phrase_matches_only_its_message),
                                       cmocka_unit_test(test_where_a_phrase_may_be),
                                       cmocka_unit_test(test_transient_codes),
                                       cmocka_unit_test(test_codes_of_a_response)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
