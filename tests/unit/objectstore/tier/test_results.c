/* The meaning of a bucket's responses, and the validation of the settings. */
#include "objectstore/tier/bucket_result.h"
#include "objectstore/tier/tierstore.h"

#include <setjmp.h>
#include <stdarg.h>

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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_responses),
                                       cmocka_unit_test(test_settings)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
