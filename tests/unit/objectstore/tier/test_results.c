/* The meaning of a bucket's responses, and the validation of the settings. */
#include "objectstore/s3/encryption.h"
#include "objectstore/tier/bucket_result.h"
#include "objectstore/tier/tierstore.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static void test_responses(void **state)
{
    static const struct {
        enum tier_op_kind kind;
        int http;
        const char *code;
        enum tier_status status;
        const char *says;
    } cases[] = {
        {TIER_OP_GET, 404, "NoSuchKey", TIER_MISSING, "get in s3://b/p: 404 NoSuchKey: "},
        {TIER_OP_GET, 404, NULL, TIER_UNAVAILABLE, "check tier-endpoint"},
        {TIER_OP_GET, 404, "NoSuchBucket", TIER_UNAVAILABLE, "create the bucket"},
        {TIER_OP_DELETE, 404, "NoSuchBucket", TIER_UNAVAILABLE, "create the bucket"},
        {TIER_OP_DELETE, 404, "NoSuchKey", TIER_OK, ""},
        {TIER_OP_DELETE, 204, NULL, TIER_OK, ""},
        {TIER_OP_LIST, 404, "NoSuchKey", TIER_UNAVAILABLE, "NoSuchKey"},
        {TIER_OP_LIST, 200, "InternalError", TIER_UNAVAILABLE, "ListObjectsV2"},
        {TIER_OP_GET, 200, NULL, TIER_UNAVAILABLE, "ignores the header Range"},
        {TIER_OP_GET, 416, "InvalidRange", TIER_DAMAGED, "shorter"},
        {TIER_OP_GET, 403, "InvalidObjectState", TIER_DENIED, "archived"},
        {TIER_OP_PUT, 403, "RequestTimeTooSkewed", TIER_DENIED, "clock"},
        {TIER_OP_PUT, 400, "ExpiredToken", TIER_DENIED, "expired"},
        {TIER_OP_PUT, 301, "PermanentRedirect", TIER_UNAVAILABLE,
         "tier-region to far instead of r"},
        {TIER_OP_PUT, 307, NULL, TIER_UNAVAILABLE, "check tier-region"},
        {TIER_OP_PUT, 503, "SlowDown", TIER_SLOW, "throttles"},
        {TIER_OP_PUT, 429, NULL, TIER_SLOW, "throttles"},
        {TIER_OP_PUT, 503, "ServiceUnavailable", TIER_UNAVAILABLE, "503"},
        {TIER_OP_PUT, 403, "QuotaExceeded", TIER_FULL, "quota"},
        {TIER_OP_PUT, 400, "XMinioAdminBucketQuotaExceeded", TIER_FULL, "quota"},
        {TIER_OP_PUT, 200, "InternalError", TIER_UNAVAILABLE, "200 InternalError"},
        {TIER_OP_DELETE, 200, "AccessDenied", TIER_UNAVAILABLE, "200 AccessDenied"},
        {TIER_OP_PUT, 507, NULL, TIER_FULL, "full"},
        {TIER_OP_PUT, 500, "InternalError", TIER_UNAVAILABLE, "or is full (text)"},
    };
    struct s3_address a;
    (void)state;
    assert_int_equal(s3_address_init(&a, "b/p", "http://127.0.0.1", "r", NULL), 0);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct outgoing_response response = {.status = cases[i].http};
        struct tier_op op = {.kind = cases[i].kind, .position = 5, .size_bytes = 5};
        struct bytes continuation = {0};
        if (cases[i].code != NULL)
            bytes_printf(
                &response.body,
                "<Error><Code>%s</Code><Message>text</Message><Region>far</Region></Error>",
                cases[i].code);
        assert_int_equal(bucket_result(&a, &response, &op, &continuation), BUCKET_DONE);
        if (op.status != cases[i].status || strstr(op.message, cases[i].says) == NULL)
            fail_msg("case %zu: %s: %s", i, tier_status_name(op.status), op.message);
        bytes_free(&response.body);
    }
}

static void test_settings(void **state)
{
    static const struct {
        const char *location, *endpoint, *region, *says; /* NULL: valid */
    } cases[] = {
        {"/srv/data2", NULL, NULL, NULL},
        {"/srv", NULL, NULL, NULL},
        {"/srv/data/../tier", NULL, NULL, NULL},
        {"/srv/data", NULL, NULL, "inside the data directory"},
        {"/../srv//x/.././data/tier/", NULL, NULL, "inside the data directory"},
        {"gs://b", NULL, NULL, "tier-store: it must be"},
        {"s3://b/a b/", "https://h/x", "eu-1", NULL},
        {"s3://", "https://h", NULL, "tier-store: s3:// is not"},
        {"s3://key:hunter2@b", "https://h", NULL, "tier-store: a bucket's name"},
        {"s3://b/a//b", "https://h", NULL, "tier-store: the prefix"},
        {"s3://b/..", "https://h", NULL, "tier-store: the prefix"},
        {"s3://b", "h:9000", NULL, "tier-endpoint: it must begin"},
        {"s3://b", "https://key:hunter2@h", NULL, "tier-endpoint: the endpoint must not"},
        {"s3://b", "https://key:hunter2/x@h", NULL, "tier-endpoint: the endpoint must not"},
        {"s3://b", "https://h", "a/b", "tier-region: "},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct err err = {0};
        const struct tierstore_config config = {.location = cases[i].location,
                                                .endpoint = cases[i].endpoint,
                                                .region = cases[i].region,
                                                .data = "/srv/data/"};
        int rc = tierstore_check(&config, &err);
        if (cases[i].says == NULL ? rc != 0 : rc != ERR_INVALID || !strstr(err.msg, cases[i].says))
            fail_msg("case %zu: %s", i, err.msg);
        assert_null(strstr(err.msg, "hunter2"));
    }
}

#define MD5_TAG   "ETag: \"000102030405060708090A0B0C0D0E0F\"\r\n"
#define OTHER_TAG "ETag: \"ff0102030405060708090a0b0c0d0e0f\"\r\n"

static void test_confirmations(void **state)
{
    static const uint8_t md5[16] = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15};
    static const struct s3_address a = {.name = "b"};
    static const struct {
        enum tier_op_kind kind;
        int http;
        const char *fields, *body;
        bool confirms;
    } cases[] = {
        {TIER_OP_PUT, 200, MD5_TAG, "", true},
        {TIER_OP_PUT, 200, "etag: 000102030405060708090a0b0c0d0e0f\r\n", "", true},
        {TIER_OP_PUT, 200, OTHER_TAG "x-amz-server-side-encryption: aws:kms\r\n", "", true},
        {TIER_OP_PUT, 200, OTHER_TAG "x-amz-server-side-encryption: AES256\r\n", "", false},
        {TIER_OP_PUT, 200, "x-amz-server-side-encryption: aws:kms\r\n", "", false},
        {TIER_OP_PUT, 200, OTHER_TAG, "", false},
        {TIER_OP_PUT, 200, MD5_TAG, "\n<!DOCTYPE html>", false},
        {TIER_OP_PUT, 204, "", "", false},
        {TIER_OP_DELETE, 204, "", "", true},
        {TIER_OP_DELETE, 200, MD5_TAG, "", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct outgoing_response response = {.status = cases[i].http,
                                             .fields = slice_str(cases[i].fields)};
        struct tier_op op = {.kind = cases[i].kind};
        bytes_add_str(&response.body, cases[i].body);
        (void)bucket_result(&a, &response, &op, &(struct bytes){0});
        if (op.status != TIER_OK || bucket_has_confirmed(&response, &op, md5) != cases[i].confirms)
            fail_msg("case %zu", i);
        bytes_free(&response.body);
    }
}

static void test_addressing(void **state)
{
    static const struct {
        const char *where, *endpoint, *style, *url; /* NULL: invalid */
    } cases[] = {
        {"b/p", "https://h:9", "virtual", "https://b.h:9/p/x /?"},
        {"b", "http://h/in", "virtual", "http://b.h/in/x /in/?"},
        {"b", "http://h", "path", "http://h/b/x /b?"},
        {"b", "", "path", "https://s3.r.amazonaws.com/b/x /b?"},
        {"a.b", "", "virtual", "https://a.b.s3.r.amazonaws.com/x /?"},
        {"b", "http://127.0.0.1:9", "virtual", NULL},
        {"b", "http://[::1]", "virtual", NULL},
        {"B_", "http://h", "virtual", NULL},
        {"b", "http://h", "host", NULL},
    };
    (void)state;
    assert_int_equal(unsetenv("AWS_ENDPOINT_URL") | unsetenv("AWS_ENDPOINT_URL_S3"), 0);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct s3_address a;
        struct bytes url = {0};
        assert_int_equal(s3_address_init(&a, cases[i].where, cases[i].endpoint, "r", NULL), 0);
        int rc = s3_address_set_style(&a, cases[i].style, NULL);
        bytes_add_str(&url, a.server);
        s3_address_add_object(&a, "x", &url);
        bytes_add_u8(&url, ' ');
        s3_address_add_listing(&a, "", "", SLICE_NULL, 1, &url);
        if (cases[i].url == NULL ? rc != ERR_INVALID
                                 : !slice_starts(bytes_slice(&url), slice_str(cases[i].url)))
            fail_msg("case %zu: %s", i, bytes_cstr(&url));
        bytes_free(&url);
    }
}

#define SSE          "x-amz-server-side-encryption"
#define SSE_KEY(key) SSE ": aws:kms\r\n" SSE "-aws-kms-key-id: " key "\r\n"

static void test_encryption(void **state)
{
    static const char *const cases[][2] = {
        /* NULL: invalid */
        {"", ""},
        {"AES256", SSE ": AES256\r\n"},
        {"aws:kms", SSE ": aws:kms\r\n"},
        {"arn:aws:kms:r:1:key/k", SSE_KEY("arn:aws:kms:r:1:key/k")},
        {"1234abcd-12ab-34cd-56ef-1234567890ab", SSE_KEY("1234abcd-12ab-34cd-56ef-1234567890ab")},
        {"alias/writ", SSE_KEY("alias/writ")},
        {"kms:mine", SSE_KEY("mine")},
        {"aes256", NULL},
        {"kms:", NULL},
        {"alias/a\r\nb: c", NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bytes fields = {0};
        assert_int_equal(s3_encryption_check(cases[i][0], NULL), cases[i][1] ? 0 : ERR_INVALID);
        if (cases[i][1] == NULL)
            continue;
        s3_encryption_add_fields(cases[i][0], &fields);
        assert_string_equal(bytes_cstr(&fields), cases[i][1]);
        bytes_free(&fields);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_responses), cmocka_unit_test(test_settings),
        cmocka_unit_test(test_confirmations), cmocka_unit_test(test_addressing),
        cmocka_unit_test(test_encryption)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
