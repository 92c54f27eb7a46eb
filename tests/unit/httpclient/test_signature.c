/* The expected signature was computed by botocore. */
#include "httpclient/signature.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void test_a_known_signature(void **state)
{
    const char *header[] = {"x-amz-date: 20260102T030405Z", "A-b:  one \t two ",
                            "Host: example.test", "X-Amz-Content-SHA256: e3b0", "A:1"};
    const struct outgoing_s3 s3 = {"key", "s/e+c", "eu-west-1", NULL};
    struct signed_request r = {
        .method = "GET",
        .target = "/bucket?continuation-token=a%2Bb%2F%3D&list-type=2&prefix=a%20b%2F",
        .header = header,
        .headers_n = sizeof header / sizeof *header,
        .payload_hash = "e3b0",
        .date = "20260102T030405Z"};
    struct bytes line = {0};
    (void)state;
    assert_int_equal(signature_add(&r, &s3, &line, NULL), 0);
    assert_string_equal(
        bytes_cstr(&line),
        "Authorization: AWS4-HMAC-SHA256 Credential=key/20260102/eu-west-1/s3/aws4_request, "
        "SignedHeaders=a;a-b;host;x-amz-content-sha256;x-amz-date, Signature="
        "44d1ea05ef0d95a0c2cb73cfef1e506d5af54fa3b215856f40294ecf72874f25");
    header[4] = "a: 2";
    assert_int_equal(signature_add(&r, &s3, &line, NULL), ERR_INVALID);
    bytes_free(&line);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_known_signature)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
