/* Addresses, responses and the credentials file. */
#include "objectstore/s3/address.h"
#include "objectstore/s3/credential_sources.h"
#include "objectstore/s3/response.h"
#include "objectstore/s3/web_identity.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static void expect_urls(const char *where, const char *endpoint, const char *region,
                        const char *object, const char *listing)
{
    struct s3_address a;
    struct bytes url = {0};
    assert_int_equal(s3_address_init(&a, where, endpoint, region, NULL), 0);
    bytes_add_str(&url, a.server);
    s3_address_add_object(&a, "c/x", &url);
    assert_string_equal(bytes_cstr(&url), object);
    bytes_clear(&url);
    s3_address_add_listing(&a, "c/", "c/x", SLICE_NULL, 5, &url);
    assert_string_equal(bytes_cstr(&url), listing);
    bytes_free(&url);
}

static void test_addresses(void **state)
{
    struct s3_address a;
    struct err err;
    (void)state;
    assert_int_equal(unsetenv("AWS_ENDPOINT_URL") | unsetenv("AWS_ENDPOINT_URL_S3"), 0);
    expect_urls("b/p/", NULL, "eu-west-1", "https://b.s3.eu-west-1.amazonaws.com/p/c/x",
                "/?list-type=2&max-keys=5&prefix=p%2Fc%2F&start-after=p%2Fc%2Fx");
    expect_urls("b.c", "", "cn-north-1", "https://s3.cn-north-1.amazonaws.com.cn/b.c/c/x",
                "/b.c?list-type=2&max-keys=5&prefix=c%2F&start-after=c%2Fx");
    expect_urls(
        "b/a +", "http://h:9/in%20here/", "r", "http://h:9/in%20here/b/a%20%2B/c/x",
        "/in%20here/b?list-type=2&max-keys=5&prefix=a%20%2B%2Fc%2F&start-after=a%20%2B%2Fc%2Fx");
    assert_int_equal(s3_address_init(&a, "/p", "", "r", &err), ERR_INVALID);
    assert_int_equal(s3_address_init(&a, "b", "h:9", "r", &err), ERR_INVALID);
    assert_int_equal(s3_address_init(&a, "b", "http://u:hunter2@h", "r", &err), ERR_INVALID);
    assert_null(strstr(err.msg, "hunter2"));
}

static void collect(void *arg, struct slice key)
{
    bytes_printf(arg, "[%.*s]", SLICE_FMT(key));
}

static void test_listings(void **state)
{
    static const char page[] =
        "<?xml version=\"1.0\"?>\n<ListBucketResult "
        "xmlns=\"http://x/y/\"><Prefix/><KeyCount>2</KeyCount>"
        "<IsTruncated>true</IsTruncated><Contents><KeyId>no</KeyId><Key>a&amp;&#x41;&#66;&no;&</"
        "Key>"
        "</Contents>\n<Contents><Key>&lt;/Key&gt;&#xfc;</Key></Contents>"
        "<NextContinuationToken>t+/=</NextContinuationToken></ListBucketResult>";
    struct bytes keys = {0}, token = {0};
    (void)state;
    assert_true(s3_listing_parse(slice_str(page), collect, &keys, &token));
    assert_string_equal(bytes_cstr(&keys), "[a&AB&no;&][</Key>\xc3\xbc]");
    assert_string_equal(bytes_cstr(&token), "t+/=");
    for (size_t n = 0; n < sizeof page - 1; n++)
        assert_false(s3_listing_parse(slice_of(page, n), collect, &keys, &token));
    assert_true(s3_listing_parse(SLICE_LIT("<ListBucketResult/>"), collect, &keys, &token));
    assert_int_equal(token.n, 0);
    assert_false(s3_listing_parse(/* version 1 of the operation */
                                  SLICE_LIT("<ListBucketResult><IsTruncated>true</IsTruncated></"
                                            "ListBucketResult>"),
                                  collect, &keys, &token));
    bytes_free(&keys);
    bytes_free(&token);
}

static void test_errors(void **state)
{
    struct s3_error e;
    (void)state;
    s3_error_parse(
        &e, 400,
        SLICE_LIT("<Error><Code>RequestTimeout</Code><Message>a\n&#27;b</Message></Error>"));
    assert_string_equal(e.message, "a  b");
    assert_true(s3_error_is_transient(&e));
    s3_error_parse(&e, 404, SLICE_NULL);
    assert_true(s3_error_is(&e, ""));
    assert_false(s3_error_is_transient(&e));
}

static void test_profiles(void **state)
{
    static const char text[] = "[other]\r\naws_access_key_id=o\r\n"
                               "# [default]\n[ default ] ; ours\n"
                               "AWS_Access_Key_ID = id # old\r\nregion = x\n"
                               "aws_secret_access_key\t=  s#e;c=\n[last]\naws_session_token = t";
    struct s3_keys keys = {0};
    struct err err;
    (void)state;
    assert_int_equal(s3_profile_parse(slice_str(text), "default", &keys, &err), 0);
    assert_int_equal(s3_profile_parse(slice_str(text), "other", &keys, &err), ERR_INVALID);
    assert_string_equal(err.msg, "the section [other] has no aws_secret_access_key");
    assert_int_equal(s3_profile_parse(SLICE_NULL, "default", &keys, &err), ERR_INVALID);
    assert_string_equal(keys.access_key, "id");
    assert_string_equal(keys.secret_key, "s#e;c=");
    assert_null(keys.session_token);
    s3_keys_clear(&keys);
}

static void test_temporary_credentials(void **state)
{
    static const char text[] = "<R><Credentials><SessionToken>t&#43;</SessionToken>"
                               "<SecretAccessKey>s</SecretAccessKey><AccessKeyId>a</AccessKeyId>"
                               "<Expiration>1970-01-01T00:01:00.123456Z</Expiration></Credentials>";
    struct s3_keys keys = {0};
    (void)state;
    for (size_t n = 0; n < sizeof text - 1; n++)
        assert_false(s3_web_identity_parse(slice_of(text, n), &keys));
    assert_true(s3_web_identity_parse(slice_str(text), &keys));
    assert_string_equal(keys.session_token, "t+");
    assert_int_equal(keys.expires_ms, 60123);
    s3_keys_clear(&keys);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_addresses), cmocka_unit_test(test_listings),
        cmocka_unit_test(test_errors), cmocka_unit_test(test_profiles),
        cmocka_unit_test(test_temporary_credentials)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
